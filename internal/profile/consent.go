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
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// valueConsent names the profile value that holds the blocked accounts and the chat requests, as JSON.
var valueConsent = storekey.NewProfile("consent", storekey.OfAccount, storekey.DeletedOnRestore)

const (
	// MaxBlocked limits the block entries, including lifted blocks.
	MaxBlocked = 1_000
	// maxRequests bounds the requests: one for each chat, and as many for joins that have failed.
	maxRequests = 2 * MaxChats
)

// choices is the persisted state of Consent. The devices of an account exchange it, and merging in any order gives
// the same result.
type choices struct {
	Blocks   map[string]block   `json:"blocks,omitempty"`   // by account
	Requests map[string]request `json:"requests,omitempty"` // by chat
	Hidden   hidden             `json:"hidden,omitzero"`
}

// block is the user's latest decision to block or unblock an account.
type block struct {
	Name   string `json:"name,omitempty"`
	At     int64  `json:"at"` // Unix ms; the later decision wins
	Lifted bool   `json:"lifted,omitempty"`
}

// request is a chat that somebody else has added the user to. Acceptance is permanent.
type request struct {
	By       demes.PersonView `json:"by"`
	At       int64            `json:"at"` // Unix ms
	Accepted bool             `json:"accepted,omitempty"`
}

// Consent stores the accounts that the user has blocked, the chat invitations, and the privacy settings. A chat
// invitation, or request, is a chat that somebody else added the user to. Consent is safe for concurrent use.
type Consent struct {
	values Values
	self   demes.AccountID
	chats  Chats

	mu      sync.Mutex // serializes updates
	current atomic.Pointer[consentSnapshot]
}

// Chats reports the local status of a chat.
type Chats interface {
	// Has reports whether the chat is in the user's list.
	Has(id demes.ChatID) bool
	// IsDeleted reports whether the user has deleted the chat.
	IsDeleted(id demes.ChatID) bool
}

// consentSnapshot is an immutable version of the choices, indexed for lookup.
type consentSnapshot struct {
	choices
	version uint64
	blocked map[demes.AccountID]bool
	open    map[demes.ChatID]demes.PersonView
}

// OpenConsent loads a profile's blocked accounts, chat invitations and privacy settings. self is the profile's
// account.
func OpenConsent(values Values, self demes.AccountID, chats Chats) (*Consent, error) {
	raw, err := values.Value(valueConsent)
	if err != nil {
		return nil, err
	}
	stored, err := parseChoices(raw)
	if err != nil {
		return nil, &demes.Error{Code: demes.CodeProfileDamaged, Title: "The list of blocked people is damaged", Cause: err,
			Detail: "Keep the data folder, and make a new profile from your 24 words: demes account recover"}
	}
	c := &Consent{values: values, self: self, chats: chats}
	c.current.Store(stored.snapshot(1))
	return c, nil
}

// parseChoices decodes and validates the JSON of a user's blocked accounts, chat invitations and privacy settings.
// It may come from the profile, an export or another device. Empty input is valid.
func parseChoices(raw []byte) (all choices, err error) {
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
		id, err := demes.ParseAccountID(account)
		validID := err == nil && id.String() == account
		validName := b.Name == "" || wire.ValidName(b.Name)
		if !validID || !validName {
			return all, fmt.Errorf("a block of %q", account)
		}
	}
	for chat, r := range all.Requests {
		id, err := demes.ParseChatID(chat)
		validChat := err == nil && id.String() == chat
		_, accountErr := demes.ParseAccountID(r.By.Account)
		if !validChat || accountErr != nil || !wire.ValidName(r.By.Name) {
			return all, fmt.Errorf("a request for %q", chat)
		}
	}
	return all, nil
}

// snapshot returns an immutable index of the blocked accounts and of the chats that await the user's acceptance,
// tagged with version.
func (all choices) snapshot(version uint64) *consentSnapshot {
	out := &consentSnapshot{choices: all, version: version, blocked: map[demes.AccountID]bool{}, open: map[demes.ChatID]demes.PersonView{}}
	for account, b := range all.Blocks {
		if id, _ := demes.ParseAccountID(account); !b.Lifted { // all ids were checked
			out.blocked[id] = true
		}
	}
	for chat, r := range all.Requests {
		if !r.Accepted {
			out.open[parseValidChatID(chat)] = r.By
		}
	}
	return out
}

// parseValidChatID parses a chat ID that has already been validated.
func parseValidChatID(text string) demes.ChatID {
	id, _ := demes.ParseChatID(text)
	return id
}

// IsBlocked reports whether the user has blocked a person.
func (c *Consent) IsBlocked(account demes.AccountID) bool { return c.current.Load().blocked[account] }

// BlockedAs returns the display name that an account had when the user blocked it.
func (c *Consent) BlockedAs(account demes.AccountID) string {
	return c.current.Load().Blocks[account.String()].Name
}

// IsRequest reports whether the chat is a pending chat request: somebody else added the user to it, and the user
// has not accepted yet.
func (c *Consent) IsRequest(id demes.ChatID) bool { return c.RequestedBy(id) != nil }

// RequestedBy returns the person who added the user to the chat, while the chat awaits the user's acceptance.
// Otherwise it returns nil.
func (c *Consent) RequestedBy(id demes.ChatID) *demes.PersonView {
	if by, open := c.current.Load().open[id]; open {
		return new(by)
	}
	return nil
}

// Blocked returns the blocked accounts, sorted by name.
func (c *Consent) Blocked() []demes.BlockedView {
	out := []demes.BlockedView{}
	for account, b := range c.current.Load().Blocks {
		if !b.Lifted {
			out = append(out, demes.BlockedView{Account: account, Name: b.Name, Since: time.UnixMilli(b.At).UTC()})
		}
	}
	slices.SortFunc(out, func(a, b demes.BlockedView) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Account, b.Account))
	})
	return out
}

// SetBlocked blocks or unblocks an account. name is its current display name and may be empty.
func (c *Consent) SetBlocked(account demes.AccountID, name string, blocked bool, now demes.Now) error {
	if account == c.self && blocked {
		return demes.Problem(demes.CodeBadInput, "You cannot block yourself", "To shut out a device of your own, revoke it: demes device revoke")
	}
	return c.update(func(all *choices) error {
		if c.IsBlocked(account) == blocked {
			return nil
		}
		if blocked && len(c.current.Load().blocked) >= MaxBlocked {
			return demes.Problem(demes.CodeTooMany, "Too many people are blocked", "Unblock somebody whom you share no chat with any more.")
		}
		next := block{At: max(now.Wall, all.Blocks[account.String()].At+1), Lifted: !blocked} // supersedes the previous entry despite clock skew
		if blocked {
			next.Name = name
		}
		all.Blocks[account.String()] = next
		return nil
	})
}

// Request records that another person is adding the user to a chat, which now awaits the user's acceptance. An
// existing record is left unchanged.
func (c *Consent) Request(id demes.ChatID, by demes.PersonView, now demes.Now) error {
	return c.update(func(all *choices) error {
		if _, known := all.Requests[id.String()]; !known {
			all.Requests[id.String()] = request{By: by, At: now.Wall}
		}
		return nil
	})
}

// Accept records that the user has accepted a chat to which somebody else added them.
func (c *Consent) Accept(id demes.ChatID) error {
	return c.update(func(all *choices) error {
		if r, known := all.Requests[id.String()]; known {
			r.Accepted = true
			all.Requests[id.String()] = r
		}
		return nil
	})
}

// Forget deletes the record of who added the user to a chat. It is called when the chat has been deleted.
func (c *Consent) Forget(id demes.ChatID) error {
	return c.update(func(all *choices) error { delete(all.Requests, id.String()); return nil })
}

// Version returns a counter that grows with each change to the blocked accounts, chat invitations or privacy
// settings. It is never 0.
func (c *Consent) Version() uint64 { return c.current.Load().version }

// Encode returns the blocked accounts, chat invitations and privacy settings as JSON for another device, or nil if
// there are none.
func (c *Consent) Encode() []byte { return c.current.Load().encode() }

// encode returns the blocked accounts, chat invitations and privacy settings as JSON, or nil if there are none.
func (all choices) encode() []byte {
	if len(all.Blocks)+len(all.Requests) == 0 && all.Hidden == (hidden{}) {
		return nil
	}
	raw, _ := json.Marshal(all) // strings and numbers never fail
	return raw
}

// Merge adds the blocked accounts, chat invitations and privacy settings from another of the user's devices to the
// local ones. raw is their JSON encoding.
func (c *Consent) Merge(raw []byte) error {
	theirs, err := parseChoices(raw)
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
			if c.chats.IsDeleted(parseValidChatID(chat)) {
				continue
			}
			mine, known := all.Requests[chat]
			if !known {
				mine = r
				mine.Accepted = c.chats.Has(parseValidChatID(chat)) // the user has joined it on this device
			}
			mine.Accepted = mine.Accepted || r.Accepted
			all.Requests[chat] = mine
		}
		return nil
	})
}

// update applies change to a copy of the blocked accounts, chat invitations and privacy settings. It enforces the
// size limits, and persists the result before it takes effect.
func (c *Consent) update(change func(*choices) error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.current.Load()
	next := choices{Blocks: map[string]block{}, Requests: map[string]request{}, Hidden: before.Hidden}
	maps.Copy(next.Blocks, before.Blocks)
	maps.Copy(next.Requests, before.Requests)
	if err := change(&next); err != nil {
		return err
	}
	trim(next.Blocks, MaxBlocked, func(_ string, b block) (bool, int64) { return !b.Lifted, b.At })
	trim(next.Requests, maxRequests, func(chat string, r request) (bool, int64) { return c.chats.Has(parseValidChatID(chat)), r.At })
	if maps.Equal(next.Blocks, before.Blocks) && maps.Equal(next.Requests, before.Requests) && next.Hidden == before.Hidden {
		return nil
	}
	if err := c.values.SetValue(valueConsent, next.encode()); err != nil {
		return err
	}
	c.current.Store(next.snapshot(before.version + 1))
	return nil
}

// trim evicts entries from the map until at most limit remain. It evicts unimportant entries first, oldest first.
// The callback reports whether an entry is important, and returns its timestamp.
func trim[T any](all map[string]T, limit int, weigh func(string, T) (matters bool, at int64)) {
	if len(all) <= limit {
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
	for _, key := range keys[:len(all)-limit] {
		delete(all, key)
	}
}
