package profile

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueVerified names the profile value that holds the accounts whose safety number the user has compared, as
// JSON.
var valueVerified = storekey.NewProfile("verified", storekey.SavedByOwner, storekey.DeletedOnRestore)

const (
	// maxVerified bounds those accounts, and maxDevices the devices of one; nobody
	// compares more in person.
	maxVerified = 10_000
	maxDevices  = 8_000 // eight in each of a thousand chats
)

// mark records that the user compared an account's safety number.
type mark struct {
	Devices []string  `json:"devices"` // the account's devices in all chats at that time; see fingerprint
	At      time.Time `json:"at"`
}

// Verified stores the accounts whose safety numbers the user has compared. An account stays verified only while
// all its devices in every chat were present at the comparison: a later device may belong to somebody who has
// stolen the account.
type Verified struct {
	values Values

	mu    sync.Mutex // guards what follows
	marks map[string]mark
	seen  map[string]map[string][]string // the devices that marked accounts have now, by account and chat
}

// OpenVerified loads the profile's list of verified accounts.
func OpenVerified(values Values) (*Verified, error) {
	s := &Verified{values: values, marks: map[string]mark{}, seen: map[string]map[string][]string{}}
	raw, err := values.Value(valueVerified)
	if err != nil || len(raw) == 0 {
		return s, err
	}
	if s.marks, err = parseMarks(raw); err != nil {
		return nil, &demes.Error{Code: demes.CodeProfileDamaged, Title: "The list of verified people is damaged", Cause: err,
			Detail: "Keep the data folder, and make a new profile from your 24 words: demes account recover"}
	}
	return s, nil
}

// Encode returns the verified accounts as JSON for another device of this account, or nil if there are none or the
// encoding exceeds maxBytes.
func (s *Verified) Encode(maxBytes int) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	raw, err := json.Marshal(s.marks)
	if err != nil || len(s.marks) == 0 || len(raw) > maxBytes {
		return nil
	}
	return raw
}

// parseMarks decodes the JSON list of verified accounts from a profile or an export, and enforces its size limits.
func parseMarks(raw []byte) (map[string]mark, error) {
	marks := map[string]mark{}
	if err := json.Unmarshal(raw, &marks); err != nil {
		return nil, err
	}
	if len(marks) > maxVerified {
		return nil, errors.New("too many accounts")
	}
	for _, m := range marks {
		if len(m.Devices) > maxDevices {
			return nil, errors.New("too many devices")
		}
	}
	return marks, nil
}

// fingerprint returns the string that identifies a member's device in the user's list of verified devices. It
// changes when the device rejoins the chat, which forces the user to verify the device again.
func fingerprint(chat string, m *demes.MemberView) string {
	if m.RejoinedAt == nil {
		return m.Device
	}
	// The device has rejoined with new MLS keys, which anyone who stole the device key could have done.
	return fmt.Sprintf("%s in %s since %d", m.Device, chat, m.RejoinedAt.UnixMilli())
}

// devicesOf lists the fingerprints of an account's devices in a chat.
func devicesOf(account string, v *demes.ChatView) (out []string) {
	for i := range v.Members {
		if m := &v.Members[i]; m.Account == account {
			out = append(out, fingerprint(v.ID, m))
		}
	}
	return out
}

// Annotate sets the Verified flag of each member in the chat view whose safety number the user has verified.
func (s *Verified) Annotate(v *demes.ChatView) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.marks) == 0 {
		return
	}
	// Cache which devices each verified account has in this chat, because an account that gains a device must be
	// verified again.
	present := map[string][]string{}
	for i := range v.Members {
		m := &v.Members[i]
		if _, marked := s.marks[m.Account]; marked {
			present[m.Account] = append(present[m.Account], fingerprint(v.ID, m))
		}
	}
	for account := range s.marks {
		if s.seen[account] == nil {
			s.seen[account] = map[string][]string{}
		}
		s.seen[account][v.ID] = present[account]
	}
	for i := range v.Members {
		v.Members[i].Verified = s.isVerified(v.Members[i].Account)
	}
}

// isVerified reports whether the user has verified the account and it has gained no device since. s.mu must be
// held.
func (s *Verified) isVerified(account string) bool {
	m, marked := s.marks[account]
	if !marked {
		return false
	}
	for _, devices := range s.seen[account] {
		for _, d := range devices {
			if !slices.Contains(m.Devices, d) {
				return false
			}
		}
	}
	return true
}

// State returns an account's safety number verification status. changed is true if the user verified the account
// but it has gained a device since.
func (s *Verified) State(account string) (verified, changed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, marked := s.marks[account]
	verified = s.isVerified(account)
	return verified, marked && !verified
}

// Mark persists that the user has verified an account by comparing safety numbers. The verification covers only
// the devices that the account has now. The chats argument is searched for those devices, and must hold all of the
// user's chats.
func (s *Verified) Mark(account string, chats []demes.ChatView, at time.Time) error {
	m := mark{At: at}
	for i := range chats {
		m.Devices = append(m.Devices, devicesOf(account, &chats[i])...)
	}
	slices.Sort(m.Devices)
	m.Devices = slices.Compact(m.Devices)
	return s.update(account, func(marks map[string]mark) error {
		delete(marks, account)
		if len(marks) >= maxVerified {
			return demes.Problem(demes.CodeTooMany, "Too many people are verified", "Remove the verification of somebody whom you share no chat with any more.")
		}
		marks[account] = m
		return nil
	})
}

// Unmark removes an account's verification and persists the change.
func (s *Verified) Unmark(account string) error {
	return s.update(account, func(marks map[string]mark) error { delete(marks, account); return nil })
}

// update applies change to a copy of the verified accounts, and persists the result before it takes effect. It
// also clears the cached device list of account.
func (s *Verified) update(account string, change func(map[string]mark) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	marks := maps.Clone(s.marks)
	if err := change(marks); err != nil {
		return err
	}
	var raw []byte // empty deletes the value
	if len(marks) > 0 {
		var err error
		if raw, err = json.Marshal(marks); err != nil {
			return err
		}
	}
	if err := s.values.SetValue(valueVerified, raw); err != nil {
		return err
	}
	s.marks = marks
	delete(s.seen, account)
	return nil
}
