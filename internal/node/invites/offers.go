package invites

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// valueOffers is the store key for the open offers.
var valueOffers = storekey.NewProfile("offers", storekey.OfDevice, storekey.KeptOnRestore)

const (
	// maxOffers limits the open offers: a chat cannot have more open invites either.
	maxOffers = 256
	// OfferLifetime is how long an offer waits for a person who is offline. That of a private chat is then renewed.
	OfferLifetime = 90 * 24 * time.Hour
	// offerRetryInterval is the time until an offer is resent to a device that accepted it but has not joined yet.
	offerRetryInterval = time.Minute
	// prekeyTimeout is how long a server whose mailbox works has to hand out prekeys, in ms.
	prekeyTimeout = 10_000
	// admissionTimeout is how long a chat has to admit their devices, in ms.
	admissionTimeout = 30_000
)

// Status is the state of an invite.
type Status int

// The states of an invite.
const (
	Valid     Status = iota
	Cancelled        // permanently
	Renewable        // lapsed without the user's doing, as by the removal of somebody else, and this device may still invite
)

// Chat is the state of a chat that decides on its offers.
type Chat struct {
	IsOut      bool // this device has left it, was removed, or has no such chat
	IsUntitled bool
	People     map[demes.AccountID]Presence // the members' accounts
	NextIndex  uint64                       // in the log, after all events that this device knows

	IsRead       bool // its mailbox is read to the end
	AwaitsServer bool // one is about to be added, which moves the mailbox
	HasMessage   bool
	HasPostedAll bool // whoever is admitted finds the welcome and the messages
}

// Guest is a person who is added by name.
type Guest struct {
	Account demes.AccountID
	Name    string
	Devices int    // how many may use the invite
	AddedAt uint64 // the log index from which the person reads; 0: that of the invite

	MayHavePrekeys bool
}

// Prekeys are the letters with which a person's devices can be admitted while they are away.
type Prekeys struct {
	Letters    [][]byte
	IsComplete bool // each device has one
}

// AtFounding is the AddedAt of the people with whom a chat begins.
const AtFounding = 1

// Presence says how far a person has got into a chat.
type Presence int

// The degrees of Presence, in ascending order.
const (
	Absent   Presence = iota
	Admitted          // a device is a member
	Entered           // it has also given a sign of life
)

// Chats gives access to the chats that this device is in.
type Chats interface {
	// State returns the current state of a chat.
	State(ctx context.Context, id demes.ChatID) (Chat, error)
	// InviteByName creates an invite link to a chat for one person.
	InviteByName(ctx context.Context, id demes.ChatID, guest Guest, validFor time.Duration) (link string, err error)
	// Status returns the state of the invite with the given key, which was created for the invited account.
	Status(ctx context.Context, id demes.ChatID, key [32]byte, invited demes.AccountID) (Status, error)
	// InheritedStatus returns the state of the invites that other devices have made for a person.
	InheritedStatus(ctx context.Context, id demes.ChatID, invited demes.AccountID) (Status, error)
	// CancelUnused cancels an invite link of this device, if it is still open.
	CancelUnused(ctx context.Context, id demes.ChatID, link string)
	// Offer sends a join protocol request to a person who shares a chat with this device. It returns nil if all their
	// devices are offline or busy.
	Offer(ctx context.Context, to demes.AccountID, question []byte) *wire.JoinAnswer
	// Mail sends an invite link to such a person through a mailbox, if there is one. Repeating it posts nothing new.
	// With wakes, it also has that chat's server wake the person, once.
	Mail(ctx context.Context, to demes.AccountID, link *wire.Link, wakes bool) Mailing
	// Prekeys asks for a person's prekeys. It has to be called again until they are answered.
	Prekeys(ctx context.Context, of demes.AccountID) (_ Prekeys, isAnswered bool)
	// Admit gives a chat prekeys as if it had read them as requests in the box of an invite link.
	Admit(ctx context.Context, link *wire.Link, prekeys [][]byte)
	// Dismiss removes a person who was admitted in advance.
	Dismiss(ctx context.Context, id demes.ChatID, account demes.AccountID) error
	// Withdraw stops mailing a person the invite link to a chat.
	Withdraw(ctx context.Context, id demes.ChatID, to demes.AccountID)
	// Show refreshes a chat in the UI after one of its offers was closed.
	Show(ctx context.Context, id demes.ChatID)
}

// Config holds the dependencies of Offers.
type Config struct {
	Values    profile.Values
	Chats     Chats
	IsBlocked func(demes.AccountID) bool
	Sleeps    func(person fmt.Stringer) func() bool // returns a function that reports whether this device or one of the person's is asleep
	Hurry     func()                                // has Send called again at once
	Now       func() demes.Now
	Log       *slog.Logger
}

// offer is an invite for somebody whom this device knows from another chat.
type offer struct {
	Chat    string `json:"chat"`
	Account string `json:"account"`
	Name    string `json:"name"`
	Link    string `json:"link"`               // empty: inherited, and another device's link is in use
	AddedAt uint64 `json:"added_at,omitempty"` // see Guest; for a renewed link

	IsRenewed  bool `json:"renewed,omitempty"`  // the link is not the first one
	IsRepeated bool `json:"repeated,omitempty"` // another offer may have admitted the person

	WasAnnounced bool `json:"announced,omitempty"`

	// For a person with prekeys.
	WantsPrekeys bool     `json:"wants_prekeys,omitempty"` // the server has yet to answer
	IsPrepared   bool     `json:"prepared,omitempty"`      // the person is admitted without a visit
	IsComplete   bool     `json:"complete,omitempty"`      // with all devices
	Requests     [][]byte `json:"requests,omitempty"`      // the prekeys, until then
	Prekeys      [][]byte `json:"prekeys,omitempty"`       // their ids
}

func (one offer) isSameAs(other offer) bool {
	return one.Chat == other.Chat && one.Account == other.Account && one.Link == other.Link
}

// Offers is the persisted queue of direct invitations, each of which is delivered once a device of its invitee is
// online.
type Offers struct {
	cfg    Config
	sent   timing.Repeats // when each invite link was last delivered; only Send uses it
	mailed timing.Repeats // when each was last confirmed to be at a relay; only Send uses it

	admitting map[string]int64 // Mono ms since which each link's prekeys are fetched, or submitted; only Send uses it

	mu       sync.Mutex
	open     []offer
	mailings map[string]Mailing // by invite link
}

// OpenOffers loads the persisted queue of chat invitations that are to be delivered when their invitees come
// online.
func OpenOffers(cfg Config) (*Offers, error) {
	o := &Offers{cfg: cfg, admitting: map[string]int64{}, mailings: map[string]Mailing{}}
	raw, err := cfg.Values.Value(valueOffers)
	if err == nil && len(raw) > 0 {
		err = json.Unmarshal(raw, &o.open)
	}
	return o, err
}

// Add creates an invite to a chat with a use for each of a person's devices, and queues it for delivery. Any invite
// already queued for the same person and chat is replaced.
func (o *Offers) Add(ctx context.Context, id demes.ChatID, guest Guest) error {
	c, err := o.cfg.Chats.State(ctx, id)
	if err != nil {
		return err
	}
	if guest.MayHavePrekeys {
		guest.Devices++ // one use is left, so that the invitation can be cancelled
	}
	link, err := o.cfg.Chats.InviteByName(ctx, id, guest, OfferLifetime)
	if err != nil {
		return err
	}
	return o.put(offer{
		Chat: id.String(), Account: guest.Account.String(), Name: guest.Name, Link: link,
		AddedAt: cmp.Or(guest.AddedAt, c.NextIndex), IsRepeated: c.People[guest.Account] != Absent, WantsPrekeys: guest.MayHavePrekeys,
	})
}

func (o *Offers) put(one offer) error {
	return o.update(func(all []offer) []offer {
		return append(slices.DeleteFunc(all, func(old offer) bool { return old.Chat == one.Chat && old.Account == one.Account }), one)
	})
}

// Inherit records that another device has invited a person. This device renews that invitation if it lapses. Inherit
// does nothing if the person has an offer already.
func (o *Offers) Inherit(id demes.ChatID, to demes.PersonView) error {
	one := offer{Chat: id.String(), Account: to.Account, Name: to.Name, IsRepeated: true}
	if slices.ContainsFunc(o.all(), func(old offer) bool { return old.Chat == one.Chat && old.Account == one.Account }) {
		return nil
	}
	return o.put(one)
}

// privateInvitee returns the person for whom a private chat waits. isPrivate is false if the chat has a title, another
// person as a member, or not exactly one invitee.
func (o *Offers) privateInvitee(id demes.ChatID, c Chat) (invitee demes.AccountID, isPrivate bool) {
	invited := o.Of(id)
	if len(invited) != 1 {
		return invitee, false
	}
	invitee, err := demes.ParseAccountID(invited[0].Account)
	return invitee, err == nil && c.isPrivateWith(invitee)
}

// isPrivateWith reports whether a chat has no title, and no person but the user and the given account as a member.
func (c Chat) isPrivateWith(account demes.AccountID) bool {
	others := len(c.People)
	if c.People[account] != Absent {
		others--
	}
	return c.IsUntitled && others <= 1
}

// Forget deletes the queued invitations to a deleted chat.
func (o *Offers) Forget(id demes.ChatID) error {
	return o.drop(func(one offer) bool { return one.Chat == id.String() })
}

// Names returns the invitee's name for each queued invitation, keyed by the invite's public key.
func (o *Offers) Names() map[[32]byte]string {
	names := map[[32]byte]string{}
	for _, one := range o.all() {
		if key, err := Key(one.Link); err == nil {
			names[key] = one.Name
		}
	}
	return names
}

// all returns a copy of the queued invitations.
func (o *Offers) all() []offer {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.open)
}

// Of returns the people whose direct invitation to a chat is open. One may be a member already, who has not entered.
func (o *Offers) Of(chat demes.ChatID) (out []demes.PersonView) {
	for _, one := range o.all() {
		if one.Chat == chat.String() {
			out = append(out, demes.PersonView{Account: one.Account, Name: one.Name})
		}
	}
	return out
}

// drop deletes the queued invitations that match the predicate, and persists the rest.
func (o *Offers) drop(which func(offer) bool) error {
	return o.update(func(all []offer) []offer { return slices.DeleteFunc(all, which) })
}

// edit changes a queued invitation, unless it was replaced.
func (o *Offers) edit(one offer, change func(*offer)) error {
	return o.update(func(all []offer) []offer {
		if at := slices.IndexFunc(all, one.isSameAs); at >= 0 {
			change(&all[at])
		}
		return all
	})
}

// update applies change to a copy of the queued invitations, and persists the result. After an error, the queue is
// unchanged.
func (o *Offers) update(change func([]offer) []offer) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	next := change(slices.Clone(o.open))
	if len(next) > maxOffers {
		return demes.Problem(demes.CodeTooMany, "Too many people have not answered yet", "Wait until some of them have come online.")
	}
	raw, err := json.Marshal(next)
	if err == nil {
		err = o.cfg.Values.SetValue(valueOffers, raw)
	}
	if err != nil {
		return fmt.Errorf("store offers: %w", err)
	}
	o.open = next
	maps.DeleteFunc(o.mailings, func(link string, _ Mailing) bool {
		return !slices.ContainsFunc(next, func(one offer) bool { return one.Link == link })
	})
	return nil
}

// Send delivers the queued invitations to invitees who are online. It deletes invitations that are used, refused or
// cancelled, and expired ones unless their chat is private. It must be called periodically, from one goroutine.
func (o *Offers) Send(ctx context.Context) error {
	for _, one := range o.all() {
		id, _ := demes.ParseChatID(one.Chat)            // an invalid id matches no chat
		account, _ := demes.ParseAccountID(one.Account) // this device wrote it
		c, err := o.cfg.Chats.State(ctx, id)
		if err != nil {
			continue // the next call retries
		}
		_, isPrivate := o.privateInvitee(id, c)
		hasJoined := c.hasJoined(account, isPrivate || one.IsPrepared || one.IsRepeated)
		isOpen := !hasJoined && !c.IsOut
		if isOpen && o.advance(ctx, id, c, one, isPrivate) {
			continue
		}
		if isOpen && one.IsPrepared && o.cfg.Chats.Dismiss(ctx, id, account) != nil {
			continue // the next call retries
		}
		if hasJoined && !one.isInherited() || one.IsPrepared { // its link may have a use left
			o.cfg.Chats.CancelUnused(ctx, id, one.Link)
		}
		if err := o.drop(one.isSameAs); err != nil {
			return err
		}
		o.sent.Forget(one.Link)
		o.mailed.Forget(one.Link)
		o.cfg.Chats.Withdraw(ctx, id, account)
		o.cfg.Chats.Show(ctx, id)
	}
	return nil
}

// hasJoined reports whether the invitee is in the chat. In a private chat or by a prekey, that takes a sign of life: a person
// who was admitted by mail may never get a welcome that they believe, or may not have the offer yet.
func (c Chat) hasJoined(invitee demes.AccountID, needsSign bool) bool {
	if needsSign {
		return c.People[invitee] == Entered
	}
	return c.People[invitee] != Absent
}

// advance tries to deliver a queued invitation, and reports whether it should stay queued. If the invitation's
// link needs renewing, advance renews it and leaves the delivery to the next call.
func (o *Offers) advance(ctx context.Context, id demes.ChatID, c Chat, one offer, isPrivate bool) bool {
	account, _ := demes.ParseAccountID(one.Account) // this device wrote it
	// A new link to a private chat has a whole lifetime, and so has this device's first. Any other ends when the first one would.
	lifetime := OfferLifetime
	if !isPrivate && !one.isInherited() {
		lifetime = min(lifetime, one.timeLeft(o.cfg.Now()))
	}
	if lifetime <= 0 || o.cfg.IsBlocked(account) {
		return false
	}
	status, err := o.status(ctx, id, one, account)
	switch {
	case err == nil && status == Valid && one.WantsPrekeys:
		o.fetchPrekeys(ctx, c, account, one)
		return true
	case err != nil || status == Valid && c.AwaitsServer:
		return true
	case status == Valid && len(one.Requests) > 0:
		o.admit(ctx, c, account, one)
		return true
	case status == Valid:
		wakes := c.HasMessage && (c.HasPostedAll || !one.IsPrepared)
		return one.isInherited() || !o.sendOffer(ctx, account, one, isPrivate, wakes)
	case status == Renewable:
		guest := Guest{Account: account, Name: one.Name, Devices: 1, AddedAt: one.AddedAt}
		if isPrivate {
			guest.AddedAt = AtFounding
		}
		if err := o.renew(ctx, id, one, guest, lifetime); err != nil {
			o.cfg.Log.Warn("an offer has no new link yet", "err", err)
		}
		return true
	}
	return false
}

// isInherited reports whether this device has no link of its own for an offer.
func (one offer) isInherited() bool { return one.Link == "" }

// timeLeft returns the time until an offer's link expires. It is not positive if the offer has no valid link.
func (one offer) timeLeft(now demes.Now) time.Duration {
	link, err := wire.GetLink(one.Link)
	if err != nil {
		return 0
	}
	return time.Duration(link.GetNotAfterMs()-now.Wall) * time.Millisecond
}

// status returns the state of an offer's invite. One that has only expired is renewable.
func (o *Offers) status(ctx context.Context, id demes.ChatID, one offer, invited demes.AccountID) (Status, error) {
	if one.isInherited() {
		return o.cfg.Chats.InheritedStatus(ctx, id, invited)
	}
	key, _ := Key(one.Link) // an invalid link has no time left
	status, err := o.cfg.Chats.Status(ctx, id, key, invited)
	if status == Valid && one.timeLeft(o.cfg.Now()) <= 0 {
		return Renewable, err
	}
	return status, err
}

// renew replaces the link in a queued invitation by a new invite link.
func (o *Offers) renew(ctx context.Context, id demes.ChatID, one offer, guest Guest, lifetime time.Duration) error {
	link, err := o.cfg.Chats.InviteByName(ctx, id, guest, lifetime)
	if err != nil {
		return err
	}
	o.sent.Forget(one.Link)
	o.mailed.Forget(one.Link)
	return o.edit(one, func(next *offer) { next.Link, next.IsRenewed, next.Requests = link, true, nil })
}

// sendOffer sends an invitation to an online device of the invitee, unless it was delivered recently. It returns
// true only if that device refuses it.
func (o *Offers) sendOffer(ctx context.Context, to demes.AccountID, one offer, isPrivate, wakes bool) bool {
	if !o.sent.IsDue(one.Link, o.cfg.Now().Mono, offerRetryInterval, o.cfg.Sleeps(to)) {
		return false
	}
	link, _ := wire.GetLink(one.Link) // status has validated it
	link.Private, link.Prekeys = isPrivate, one.Prekeys
	answer := o.cfg.Chats.Offer(ctx, to, wire.Marshal(&wire.JoinAsk{Offer: link}))
	if answer == nil { // the next Send retries
		o.mail(ctx, to, one, link, wakes)
		return false
	}
	if answer.GetState() == wire.JoinAnswer_REFUSED {
		return true
	}
	o.sent.Sent(one.Link, o.cfg.Now().Mono)
	if o.mailingOf(one) < Posted {
		o.setMailing(ctx, one, Unneeded)
	}
	return false
}

// mail posts an invitation to a relay server, which stores it until the invitee comes online.
func (o *Offers) mail(ctx context.Context, to demes.AccountID, one offer, link *wire.Link, wakes bool) {
	now := o.cfg.Now().Mono
	hasNews := wakes && o.mailingOf(one) != Announced
	if !hasNews && !o.mailed.IsDue(one.Link, now, offerRetryInterval, o.cfg.Sleeps(to)) {
		return
	}
	mailing := o.cfg.Chats.Mail(ctx, to, link, wakes || one.WasAnnounced)
	if mailing >= Posted {
		o.mailed.Sent(one.Link, now)
	}
	if mailing == Announced && !one.WasAnnounced && o.edit(one, func(next *offer) { next.WasAnnounced = true }) != nil {
		return // the next call retries
	}
	o.setMailing(ctx, one, mailing)
}

func (o *Offers) mailingOf(one offer) Mailing {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.mailings[one.Link]
}

// setMailing records how far an invitation has got, and refreshes its chat in the UI if that has changed.
func (o *Offers) setMailing(ctx context.Context, one offer, mailing Mailing) {
	if o.mailingOf(one) == mailing {
		return
	}
	o.mu.Lock()
	o.mailings[one.Link] = mailing
	o.mu.Unlock()
	id, _ := demes.ParseChatID(one.Chat) // Send has found the chat
	o.cfg.Chats.Show(ctx, id)
}
