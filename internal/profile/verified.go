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
var valueVerified = storekey.NewProfile("verified", storekey.OfAccount, storekey.DeletedOnRestore)

const (
	// maxVerified bounds those accounts, and maxDevices the devices of one; nobody
	// compares more in person.
	maxVerified = 10_000
	maxDevices  = 8_000 // eight in each of a thousand chats
)

// mark records that the user compared an account's safety number, or has taken that back.
type mark struct {
	Devices []string  `json:"devices"` // the account's devices in all chats at that time; see fingerprint
	At      time.Time `json:"at"`      // the later decision wins
	Lifted  bool      `json:"lifted,omitempty"`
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

// Encode returns the marks as JSON for another device of this account, or nil if there are none.
func (s *Verified) Encode() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return encodeMarks(s.marks)
}

func encodeMarks(marks map[string]mark) []byte {
	if len(marks) == 0 {
		return nil
	}
	raw, _ := json.Marshal(marks) // their times are from the clock or from JSON
	return raw
}

// parseMarks decodes the JSON list of verified accounts from a profile or an export, and enforces its size limits.
func parseMarks(raw []byte) (map[string]mark, error) {
	marks := map[string]mark{}
	if len(raw) == 0 {
		return marks, nil
	}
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
	if !marked || m.Lifted {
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
	m, marked := s.marks[account]
	verified = s.isVerified(account)
	return verified, marked && !m.Lifted && !verified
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
	return s.decide(account, m)
}

// Unmark takes back an account's verification, and persists that.
func (s *Verified) Unmark(account string, at time.Time) error {
	return s.decide(account, mark{At: at, Lifted: true})
}

// decide persists the user's decision. It supersedes the previous one despite clock skew.
func (s *Verified) decide(account string, m mark) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	old, isKnown := s.marks[account]
	if m.Lifted && (!isKnown || old.Lifted) {
		return nil
	}
	if isKnown && !m.At.After(old.At) {
		m.At = old.At.Add(time.Millisecond)
	}
	if !isKnown && s.countMarked() >= maxVerified {
		return demes.Problem(demes.CodeTooMany, "Too many people are verified", "Remove the verification of somebody whom you share no chat with any more.")
	}
	return s.put(map[string]mark{account: m})
}

func (s *Verified) countMarked() (count int) {
	for _, m := range s.marks {
		if !m.Lifted {
			count++
		}
	}
	return count
}

// Merge adopts the later decisions of another of the user's devices, and reports whether there were any. Of two
// simultaneous ones, the lifted mark wins.
func (s *Verified) Merge(raw []byte) (changed bool, err error) {
	theirs, err := parseMarks(raw)
	if err != nil {
		return false, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(theirs, func(account string, m mark) bool {
		old := s.marks[account]
		winsTie := m.At.Equal(old.At) && m.Lifted && !old.Lifted
		return !m.At.After(old.At) && !winsTie
	})
	if len(theirs) == 0 {
		return false, nil
	}
	return true, s.put(theirs)
}

// put persists marks before they take effect. Beyond the limit, it evicts the lifted ones first. s.mu must be held.
func (s *Verified) put(more map[string]mark) error {
	marks := maps.Clone(s.marks)
	maps.Copy(marks, more)
	trim(marks, maxVerified, func(_ string, m mark) (bool, int64) { return !m.Lifted, m.At.UnixMilli() })
	if err := s.values.SetValue(valueVerified, encodeMarks(marks)); err != nil {
		return err
	}
	s.marks = marks
	for account := range more {
		delete(s.seen, account)
	}
	return nil
}
