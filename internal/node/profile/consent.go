package profile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// valueConsent is the profile's value with the blocked people and the requests, as JSON.
	valueConsent = "consent"
	// MaxBlocked bounds the people who are blocked, together with those who were.
	MaxBlocked = 1_000
	// maxRequests bounds the requests: one for each chat, and as many for joins that have failed.
	maxRequests = 2 * MaxChats
	// partEntries is how many blocks or requests another device is told at once. They fit into a JoinAsk.
	partEntries = 100
)

// choices is what Consent stores. The devices of an account tell each other theirs, and merging
// them in any order gives the same result.
type choices struct {
	Blocks   map[string]block   `json:"blocks,omitempty"`   // by account
	Requests map[string]request `json:"requests,omitempty"` // by chat
	Hidden   hidden             `json:"hidden,omitzero"`
}

// block is the user's last word about a person.
type block struct {
	Name   string `json:"name,omitempty"`
	At     int64  `json:"at"` // Unix ms; the later word counts
	Lifted bool   `json:"lifted,omitempty"`
}

// request is a chat into which somebody has put the user. Once it is accepted, it stays so.
type request struct {
	By       demes.PersonView `json:"by"`
	At       int64            `json:"at"` // Unix ms
	Accepted bool             `json:"accepted,omitempty"`
}

// Consent knows whom the user has blocked, which chats are requests, and what the user hides from
// members. Any goroutine may use it.
type Consent struct {
	values Values
	self   demes.AccountID
	chats  Chats

	mu  sync.Mutex // held by who changes something
	now atomic.Pointer[consented]
}

// Chats says what this device has of a chat.
type Chats interface {
	// Has reports whether the chat is in the user's list.
	Has(id demes.ChatID) bool
	// IsDeleted reports whether the user has deleted the chat.
	IsDeleted(id demes.ChatID) bool
}

// consented is one version of the choices. Nobody changes it.
type consented struct {
	choices
	version uint64
	blocked map[demes.AccountID]bool
	open    map[demes.ChatID]demes.PersonView
}

// OpenConsent reads the choices of a profile. self is its account.
func OpenConsent(values Values, self demes.AccountID, chats Chats) (*Consent, error) {
	raw, err := values.Value(valueConsent)
	if err != nil {
		return nil, err
	}
	stored, err := readChoices(raw)
	if err != nil {
		return nil, &demes.Error{Code: demes.CodeProfileDamaged, Title: "The list of blocked people is damaged", Cause: err,
			Detail: "Keep the data folder, and make a new profile from your 24 words: demes account recover"}
	}
	c := &Consent{values: values, self: self, chats: chats}
	c.now.Store(stored.index(1))
	return c, nil
}

// readChoices reads the value of a profile, of an account file or of another device.
func readChoices(raw []byte) (all choices, err error) {
	if len(raw) == 0 {
		return all, nil
	}
	if err := json.Unmarshal(raw, &all); err != nil {
		return all, err
	}
	if len(all.Blocks) > MaxBlocked || len(all.Requests) > maxRequests {
		return all, errors.New("too many blocks or requests")
	}
	if max(all.Hidden.Read, all.Hidden.LastSeen) > maxToggle {
		return all, errors.New("a setting is out of range")
	}
	for account, b := range all.Blocks {
		if id, err := demes.ParseAccountID(account); err != nil || id.String() != account || b.Name != "" && !wire.ValidName(b.Name) {
			return all, fmt.Errorf("a block of %q", account)
		}
	}
	for chat, r := range all.Requests {
		id, err := demes.ParseChatID(chat)
		if _, bad := demes.ParseAccountID(r.By.Account); err != nil || bad != nil || id.String() != chat || !wire.ValidName(r.By.Name) {
			return all, fmt.Errorf("a request for %q", chat)
		}
	}
	return all, nil
}

func (all choices) index(version uint64) *consented {
	out := &consented{choices: all, version: version, blocked: map[demes.AccountID]bool{}, open: map[demes.ChatID]demes.PersonView{}}
	for account, b := range all.Blocks {
		if id, _ := demes.ParseAccountID(account); !b.Lifted { // all ids were checked
			out.blocked[id] = true
		}
	}
	for chat, r := range all.Requests {
		if !r.Accepted {
			out.open[chatOf(chat)] = r.By
		}
	}
	return out
}

// chatOf reads an id that was checked.
func chatOf(text string) demes.ChatID {
	id, _ := demes.ParseChatID(text)
	return id
}

// IsBlocked reports whether the user has blocked a person.
func (c *Consent) IsBlocked(account demes.AccountID) bool { return c.now.Load().blocked[account] }

// BlockedAs returns what a blocked person was called at that time.
func (c *Consent) BlockedAs(account demes.AccountID) string {
	return c.now.Load().Blocks[account.String()].Name
}

// IsRequest reports whether a chat is a request.
func (c *Consent) IsRequest(id demes.ChatID) bool { return c.RequestedBy(id) != nil }

// RequestedBy returns who has put the user into a chat; nil if it is no request.
func (c *Consent) RequestedBy(id demes.ChatID) *demes.PersonView {
	if by, open := c.now.Load().open[id]; open {
		return new(by)
	}
	return nil
}

// Blocked lists the people who are blocked, by their names.
func (c *Consent) Blocked() []demes.BlockedView {
	out := []demes.BlockedView{}
	for account, b := range c.now.Load().Blocks {
		if !b.Lifted {
			out = append(out, demes.BlockedView{Account: account, Name: b.Name, Since: time.UnixMilli(b.At).UTC()})
		}
	}
	slices.SortFunc(out, func(a, b demes.BlockedView) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Account, b.Account))
	})
	return out
}

// SetBlocked blocks a person, or ends that. name may be empty.
func (c *Consent) SetBlocked(account demes.AccountID, name string, blocked bool, now demes.Now) error {
	if account == c.self && blocked {
		return demes.Problem(demes.CodeBadInput, "You cannot block yourself", "To shut out a device of your own, revoke it: demes device revoke")
	}
	return c.update(func(all *choices) error {
		if c.IsBlocked(account) == blocked {
			return nil
		}
		if blocked && len(c.now.Load().blocked) >= MaxBlocked {
			return demes.Problem(demes.CodeTooMany, "Too many people are blocked", "Unblock somebody whom you share no chat with any more.")
		}
		next := block{At: max(now.Wall, all.Blocks[account.String()].At+1), Lifted: !blocked} // whatever the clocks of other devices say
		if blocked {
			next.Name = name
		}
		all.Blocks[account.String()] = next
		return nil
	})
}

// Request notes that somebody is putting the user into a chat.
func (c *Consent) Request(id demes.ChatID, by demes.PersonView, now demes.Now) error {
	return c.update(func(all *choices) error {
		if _, known := all.Requests[id.String()]; !known {
			all.Requests[id.String()] = request{By: by, At: now.Wall}
		}
		return nil
	})
}

// Accept notes that the user wants to be in a chat.
func (c *Consent) Accept(id demes.ChatID) error {
	return c.update(func(all *choices) error {
		if r, known := all.Requests[id.String()]; known {
			r.Accepted = true
			all.Requests[id.String()] = r
		}
		return nil
	})
}

// Forget drops who has put the user into a chat: it is deleted.
func (c *Consent) Forget(id demes.ChatID) error {
	return c.update(func(all *choices) error { delete(all.Requests, id.String()); return nil })
}

// Version returns a number that grows with each change, and is never 0.
func (c *Consent) Version() uint64 { return c.now.Load().version }

// Encode returns all choices, for a new device.
func (c *Consent) Encode() []byte { return c.now.Load().encode() }

// encode returns nil if there are no choices.
func (all choices) encode() []byte {
	if len(all.Blocks)+len(all.Requests) == 0 && all.Hidden == (hidden{}) {
		return nil
	}
	raw, _ := json.Marshal(all) // strings and numbers never fail
	return raw
}

// Parts returns all choices in small parts, for Merge on another device.
func (c *Consent) Parts() (out [][]byte) {
	all := c.now.Load()
	if all.Hidden != (hidden{}) {
		out = append(out, choices{Hidden: all.Hidden}.encode())
	}
	for _, part := range split(all.Blocks) {
		out = append(out, choices{Blocks: part}.encode())
	}
	for _, part := range split(all.Requests) {
		out = append(out, choices{Requests: part}.encode())
	}
	return out
}

func split[T any](all map[string]T) (parts []map[string]T) {
	for keys := range slices.Chunk(slices.Sorted(maps.Keys(all)), partEntries) {
		part := map[string]T{}
		for _, key := range keys {
			part[key] = all[key]
		}
		parts = append(parts, part)
	}
	return parts
}

// Merge adds the choices of another device of this account.
func (c *Consent) Merge(raw []byte) error {
	theirs, err := readChoices(raw)
	if err != nil {
		return fmt.Errorf("read choices of another device: %w", err)
	}
	return c.update(func(all *choices) error {
		all.Hidden = all.Hidden.merged(theirs.Hidden)
		for account, b := range theirs.Blocks {
			mine, known := all.Blocks[account]
			if later := b.At > mine.At || b.At == mine.At && mine.Lifted; (!known || later) && account != c.self.String() {
				all.Blocks[account] = b
			}
		}
		for chat, r := range theirs.Requests {
			if c.chats.IsDeleted(chatOf(chat)) {
				continue
			}
			mine, known := all.Requests[chat]
			if !known {
				mine = r
				mine.Accepted = c.chats.Has(chatOf(chat)) // the user has joined it here
			}
			mine.Accepted = mine.Accepted || r.Accepted
			all.Requests[chat] = mine
		}
		return nil
	})
}

// update changes the choices, and stores them before they take effect.
func (c *Consent) update(change func(*choices) error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.now.Load()
	next := choices{Blocks: map[string]block{}, Requests: map[string]request{}, Hidden: before.Hidden}
	maps.Copy(next.Blocks, before.Blocks)
	maps.Copy(next.Requests, before.Requests)
	if err := change(&next); err != nil {
		return err
	}
	trim(next.Blocks, MaxBlocked, func(_ string, b block) (bool, int64) { return !b.Lifted, b.At })
	trim(next.Requests, maxRequests, func(chat string, r request) (bool, int64) { return c.chats.Has(chatOf(chat)), r.At })
	if maps.Equal(next.Blocks, before.Blocks) && maps.Equal(next.Requests, before.Requests) && next.Hidden == before.Hidden {
		return nil
	}
	if err := c.values.SetValue(valueConsent, next.encode()); err != nil {
		return err
	}
	c.now.Store(next.index(before.version + 1))
	return nil
}

// trim deletes entries until there are at most so many: first those that do not matter, and the
// oldest of these.
func trim[T any](all map[string]T, most int, weigh func(string, T) (matters bool, at int64)) {
	if len(all) <= most {
		return
	}
	keys := slices.SortedFunc(maps.Keys(all), func(a, b string) int {
		aMatters, aAt := weigh(a, all[a])
		bMatters, bAt := weigh(b, all[b])
		switch {
		case aMatters == bMatters:
			return cmp.Or(cmp.Compare(aAt, bAt), cmp.Compare(a, b))
		case aMatters:
			return 1
		}
		return -1
	})
	for _, key := range keys[:len(all)-most] {
		delete(all, key)
	}
}
