package profile

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// valueReturns names the profile value that lists the chats to rejoin, as JSON.
var valueReturns = storekey.NewProfile("returns", storekey.OfAccount, storekey.DeletedOnRestore)

// MaxReturnContacts limits the contacts listed per chat. The most active members may have left by the time an old
// export is imported.
const MaxReturnContacts = 16

// Return is a chat that this device has yet to join, without an invite, because its account is a member
// (spec/members.md#devices). Returns arise when a device is added to the account, renewed, or created from an
// export.
type Return struct {
	Chat     string          `json:"chat"`
	Suite    uint32          `json:"suite"`
	Title    string          `json:"title"`
	Replaces string          `json:"replaces,omitempty"` // the device that this one replaces
	Device   string          `json:"device,omitempty"`   // the device that was in the chat, and shares the contacts' secrets
	Again    bool            `json:"again,omitempty"`    // this device left the chat with its user, who has since rejoined
	Contacts []ReturnContact `json:"contacts"`
	// Offered is set if only another person claims that the account is in this chat (spec/members.md#revocations).
	Offered bool `json:"offered,omitempty"`
	// Relays and ReturnKey locate the chat's return box, if it has a mailbox (spec/mail.md#returning-by-mail).
	Relays    []string `json:"relays,omitempty"`
	ReturnKey []byte   `json:"return_key,omitempty"`
	Server    []byte   `json:"server,omitempty"` // the keeper that wakes a returning browser
	// NeededDevices are the encoded certificates of the user's voters, if the other voters are no majority.
	NeededDevices [][]byte `json:"needed_devices,omitempty"`
	// Invitee has the accounts whose offers are open, one after the other (spec/members.md#offers).
	Invitee []byte `json:"invitee,omitempty"`
}

// ReturnContact is a member to which the request to rejoin is sent.
type ReturnContact struct {
	Device    string   `json:"device"`
	Name      string   `json:"name,omitempty"` // empty: another device of this account
	Addresses []string `json:"addresses"`
	Secret    []byte   `json:"secret,omitempty"`  // rendezvous secret, to find the member if its addresses have changed
	Votes     bool     `json:"votes,omitempty"`   // in a chat with a mailbox: the device is in the council
	Account   []byte   `json:"account,omitempty"` // earlier releases store none
}

// NewReturn builds the persistent record of a chat that this device should rejoin, from a peer's description of
// the chat.
func NewReturn(one *wire.AddedChat) Return {
	out := Return{Chat: demes.ChatID(wire.HashOf(one.GetChat())).String(), Suite: one.GetSuite(), Title: one.GetTitle(), Again: one.GetAgain()}
	out.Relays, out.ReturnKey, out.Server = one.GetRelays(), one.GetReturnKey(), one.GetServer()
	out.Invitee = one.GetInvitee()
	for _, c := range one.GetContacts() {
		out.Contacts = append(out.Contacts, ReturnContact{Device: wire.Device(c.GetDevice()).String(), Name: c.GetName(), Addresses: c.GetAddresses(), Votes: c.GetVotes(), Account: c.GetAccount()})
	}
	return out
}

// Check validates the record of a chat to rejoin, which may come from a file. It checks the chat ID, the title,
// the replaced device and the members to contact.
func (r *Return) Check() error {
	if _, err := demes.ParseChatID(r.Chat); err != nil {
		return err
	}
	if r.Replaces != "" {
		if _, err := demes.ParseDeviceID(r.Replaces); err != nil {
			return err
		}
	}
	if !wire.ValidTitle(r.Title) || len(r.Contacts) > MaxReturnContacts {
		return fmt.Errorf("chat %s has no title, or %d contacts", r.Chat, len(r.Contacts))
	}
	for _, c := range r.Contacts {
		_, err := demes.ParseDeviceID(c.Device)
		validName := c.Name == "" || wire.ValidName(c.Name)
		if err != nil || !validName || !wire.ValidAddresses(c.Addresses) {
			return fmt.Errorf("chat %s has a contact that is no member: %q", r.Chat, c.Device)
		}
	}
	return nil
}

// ShareSecrets adds address-lookup secrets to r, the record of a chat to rejoin. With them, another of the user's
// devices can find the chat's members on the network. The secrets are derived from the device key in p, which must
// belong to a member of the chat.
func (r *Return) ShareSecrets(p *Profile) {
	r.Device = p.Device.String()
	for i := range r.Contacts {
		c := &r.Contacts[i]
		if d, err := demes.ParseDeviceID(c.Device); err == nil && d != p.Device {
			c.Secret, _ = wire.SharedSecret(p.Key, d[:]) // fails only for a key that nobody has
		}
	}
}

// Rendezvous returns the address lookups needed to rejoin a chat: one per member, up to the given limit.
// maxInterval is the longest delay between lookup attempts.
func (r *Return) Rendezvous(maxInterval time.Duration, limit int) (out []*wire.Rendezvous) {
	// The members do not know this device yet, so the lookups use the ID of the user's previous device.
	as, err := demes.ParseDeviceID(r.Device)
	if err != nil {
		return nil // that device was still returning to the chat itself
	}
	for _, c := range r.Contacts {
		if d, err := demes.ParseDeviceID(c.Device); err == nil && len(c.Secret) > 0 && len(out) < limit {
			out = append(out, &wire.Rendezvous{Device: d, Secret: c.Secret, As: as[:], MaxInterval: maxInterval})
		}
	}
	return out
}

// Returns is the persisted list of chats that this device has yet to rejoin.
type Returns struct {
	values Values
	mu     sync.Mutex
}

// OpenReturns returns a handle on the profile's list of chats to rejoin.
func OpenReturns(values Values) *Returns { return &Returns{values: values} }

// All loads the list of chats to rejoin.
func (r *Returns) All() (all []Return, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return getReturns(r.values)
}

// Has reports whether the chat is on the list of chats to rejoin.
func (r *Returns) Has(id demes.ChatID) (bool, error) {
	all, err := r.All()
	return slices.ContainsFunc(all, func(one Return) bool { return one.Chat == id.String() }), err
}

// Update atomically replaces the list of chats to rejoin with the result of change.
func (r *Returns) Update(change func([]Return) ([]Return, error)) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	all, err := getReturns(r.values)
	if err != nil {
		return err
	}
	if all, err = change(all); err != nil {
		return err
	}
	return setReturns(r.values, all)
}

// Add persists more chats to rejoin, replacing existing entries for the same chats.
func (r *Returns) Add(more ...Return) error {
	return r.Update(func(all []Return) ([]Return, error) { return AddReturns(all, more), nil })
}

// AddReturns merges two lists of chats to rejoin. An entry in more replaces any earlier entry for the same chat.
func AddReturns(all, more []Return) []Return {
	for _, one := range more {
		all = append(slices.DeleteFunc(all, func(old Return) bool { return old.Chat == one.Chat }), one)
	}
	return all
}

// Remove deletes a chat from the list of chats to rejoin.
func (r *Returns) Remove(chat string) error {
	return r.Update(func(all []Return) ([]Return, error) {
		return slices.DeleteFunc(all, func(one Return) bool { return one.Chat == chat }), nil
	})
}

func setReturns(values Values, all []Return) error {
	if len(all) == 0 {
		return values.SetValue(valueReturns, nil)
	}
	raw, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return values.SetValue(valueReturns, raw)
}

func getReturns(values Values) (all []Return, err error) {
	raw, err := values.Value(valueReturns)
	if err != nil || len(raw) == 0 {
		return nil, err
	}
	if err := json.Unmarshal(raw, &all); err != nil {
		return nil, &demes.Error{Code: demes.CodeProfileDamaged, Title: "The list of chats to return to is damaged", Cause: err,
			Detail: "Ask their members for invite links."}
	}
	return all, nil
}
