package servers

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	setupLinkTTL  = 24 * time.Hour
	maxSetupLinks = 16 // the oldest is evicted
	// MaxBrought limits the chats that one person has brought.
	MaxBrought = 64
	// pollInterval paces the short waits for a join and for an offer.
	pollInterval = 20 * time.Millisecond
)

var valueAdmissions = storekey.NewProfile("server admissions", storekey.OfDevice, storekey.KeptOnRestore)

// Keeper gives Admissions access to the server's chats.
type Keeper interface {
	// ChatsOf returns the chats in which a device is a member and not being removed, and its account.
	ChatsOf(ctx context.Context, d demes.DeviceID) ([]demes.ChatID, demes.AccountID)
	// Serves reports whether the server is in a chat.
	Serves(id demes.ChatID) bool
	// Release deletes a chat that the server is out of. It reports whether neither the chat nor a join of it is left.
	Release(ctx context.Context, id demes.ChatID) bool
	// IsDeleted reports whether a chat only waits to be purged.
	IsDeleted(id demes.ChatID) bool
	// Has reports whether the server stores a chat, also one that it is out of.
	Has(id demes.ChatID) bool
	// Join starts or retries a join through the connection of the device that has sent the link.
	Join(ctx context.Context, from demes.DeviceID, link *wire.Link) error
}

// admitted is stored as JSON under its field names. It is replaced, and never modified.
type admitted struct {
	Links   []setupLink
	Brought map[string]brought // by chat; any other chat is a home chat, unless it is dropped

	Decided map[string]decision `json:",omitempty"` // by chat; never deleted, so that an old ticket cannot undo one
}

// decision is the operator's last one about a chat: to add it, to move a home chat, or to drop it.
type decision struct {
	At        int64 // Unix ms; it only rises
	IsDropped bool  `json:",omitempty"`
}

// decide records a decision of the operator.
func (s *admitted) decide(id demes.ChatID, now int64, isDropped bool) {
	s.Decided[id.String()] = decision{At: max(now, s.Decided[id.String()].At+1), IsDropped: isDropped}
}

type setupLink struct {
	Hash     demes.Hash // of its secret
	NotAfter int64      // Unix ms
	// Its first use binds it to a chat and a device. It is deleted when the server is in that chat.
	Chat   string         `json:",omitempty"`
	Device demes.DeviceID `json:",omitzero"`
}

type brought struct {
	By  string // an account; empty for a former home chat
	Tag string
}

// Admissions decides which chats a server joins. It is safe for concurrent use.
type Admissions struct {
	values profile.Values
	keeper Keeper
	now    func() demes.Now

	mu    sync.Mutex // serializes changes; the chats' goroutines never take it
	state atomic.Pointer[admitted]
	tags  sync.Map // demes.ChatID by tag, of the home chats
}

// OpenAdmissions loads what a server has admitted.
func OpenAdmissions(values profile.Values, keeper Keeper, now func() demes.Now) (*Admissions, error) {
	a, state := &Admissions{values: values, keeper: keeper, now: now}, &admitted{}
	err := profile.LoadJSON(values, valueAdmissions, state)
	a.state.Store(state)
	return a, err
}

// BroughtBy returns the account that has brought a chat, or "" if the operator has.
func (a *Admissions) BroughtBy(id demes.ChatID) string { return a.state.Load().Brought[id.String()].By }

// IsHome reports whether a chat's members may bring further chats.
func (a *Admissions) IsHome(id demes.ChatID) bool {
	_, isBrought := a.state.Load().Brought[id.String()]
	return !isBrought && !a.IsDropped(id)
}

// IsDropped reports whether the operator has dropped a chat, and has not added it since.
func (a *Admissions) IsDropped(id demes.ChatID) bool {
	return a.state.Load().Decided[id.String()].IsDropped
}

// Drop records that the operator has dropped a chat.
func (a *Admissions) Drop(id demes.ChatID) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	next := a.edit()
	delete(next.Brought, id.String())
	next.Links = slices.DeleteFunc(next.Links, func(l setupLink) bool { return l.Chat == id.String() })
	next.decide(id, a.now().Wall, true)
	return a.commit(next)
}

// recordLink records a keeper's link as the earliest possible decision. Its ticket then outranks only that of a chat
// which was brought, also if a restored server gets the link again.
func (a *Admissions) recordLink(id demes.ChatID) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	next := a.edit()
	if next.Decided[id.String()].At == 0 && a.IsHome(id) {
		next.Decided[id.String()] = decision{At: 1}
	}
	return a.commit(next)
}

// MoveHome makes a chat a home chat in place of another. That one stays on the server, with its tag, like a brought chat.
func (a *Admissions) MoveHome(from demes.ChatID, fromTag string, to demes.ChatID) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	next := a.edit()
	promoted, wasBrought := next.Brought[to.String()]
	delete(next.Brought, to.String())
	next.Brought[from.String()] = brought{Tag: fromTag}
	next.decide(from, a.now().Wall, false)
	next.decide(to, a.now().Wall, false)
	err := a.commit(next)
	if err == nil && wasBrought {
		a.tags.Store(promoted.Tag, to)
	}
	return err
}

// ClaimTag reports whether a chat may have the mailbox of a tag. A founder can choose the tag, so a brought chat gets
// only the one with which it was admitted, and never that of a home chat.
func (a *Admissions) ClaimTag(id demes.ChatID, tag string) bool {
	if a.IsDropped(id) {
		return false
	}
	one, isBrought := a.state.Load().Brought[id.String()]
	if !isBrought {
		a.tags.Store(tag, id)
		return true
	}
	return one.Tag == tag && !a.isTagOfOtherHome(id, tag)
}

func (a *Admissions) isTagOfOtherHome(id demes.ChatID, tag string) bool {
	owner, isTaken := a.tags.Load(tag)
	return isTaken && owner != id
}

// edit returns a copy of the state without the links that are spent. a.mu must be held.
func (a *Admissions) edit() *admitted {
	old := a.state.Load()
	next := &admitted{Links: slices.Clone(old.Links), Brought: map[string]brought{}, Decided: map[string]decision{}}
	maps.Copy(next.Brought, old.Brought)
	maps.Copy(next.Decided, old.Decided)
	next.Links = slices.DeleteFunc(next.Links, func(l setupLink) bool {
		return l.NotAfter < a.now().Wall || l.Chat != "" && a.keeper.Serves(parseChat(l.Chat))
	})
	return next
}

// commit persists a state if it differs, and makes it the current one. a.mu must be held.
func (a *Admissions) commit(next *admitted) error {
	old := a.state.Load()
	if slices.Equal(old.Links, next.Links) && maps.Equal(old.Brought, next.Brought) && maps.Equal(old.Decided, next.Decided) {
		return nil
	}
	if err := profile.SaveJSON(a.values, valueAdmissions, next); err != nil {
		return err
	}
	a.state.Store(next)
	return nil
}

// NewSecret returns the secret of a new setup link, and its expiry in Unix ms.
func (a *Admissions) NewSecret() (secret []byte, notAfter int64, err error) {
	secret, notAfter = make([]byte, 16), a.now().Wall+setupLinkTTL.Milliseconds()
	_, _ = rand.Read(secret) // never fails
	a.mu.Lock()
	defer a.mu.Unlock()
	next := a.edit()
	next.Links = append(next.Links[max(0, len(next.Links)+1-maxSetupLinks):], setupLink{Hash: demes.Sum(secret), NotAfter: notAfter})
	return secret, notAfter, a.commit(next)
}

// Handle answers a device's request. It waits up to hold for the join, which keeps the device's connection open.
func (a *Admissions) Handle(ctx context.Context, hold time.Duration, from demes.DeviceID, ask *wire.ServeAsk) *wire.JoinAnswer {
	if code := a.admit(ctx, from, ask); code != "" {
		return &wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(code)}
	}
	ctx, cancel := context.WithTimeout(ctx, hold)
	defer cancel()
	for !a.keeper.Serves(chatOf(ask)) {
		if ask.GetLink() == nil || !timing.Sleep(ctx, pollInterval) {
			return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	_ = a.commit(a.edit()) // the next change deletes the spent link too
	return &wire.JoinAnswer{State: wire.JoinAnswer_WELCOME}
}

func chatOf(ask *wire.ServeAsk) demes.ChatID {
	return demes.ChatID(wire.HashOf(ask.GetLink().GetChat()))
}

// admit records a request and starts its join, or returns why it is refused. One without a link is only checked.
func (a *Admissions) admit(ctx context.Context, from demes.DeviceID, ask *wire.ServeAsk) demes.Code {
	chats, account := a.keeper.ChatsOf(ctx, from)
	a.mu.Lock()
	defer a.mu.Unlock()
	id, next := chatOf(ask), a.edit()
	link, isMember := next.findLink(from, ask), slices.Contains(chats, id)
	mayBring := len(ask.GetSetup()) == 0 && slices.ContainsFunc(chats, a.IsHome)
	switch {
	case link == nil && a.IsDropped(id):
		return demes.CodeRefused
	case link == nil && isMember:
		return ""
	case link == nil && !mayBring:
		return demes.CodeRefused
	case ask.GetLink() == nil:
		return ""
	case a.keeper.Serves(id) && !isMember:
		return demes.CodeTooMany // its join may have ended a moment ago, or the server lags behind the chat
	case link != nil:
		if link.Chat == "" {
			next.decide(id, a.now().Wall, false)
		}
		link.bind(id, from)
		delete(next.Brought, id.String())
	default:
		code := a.bring(ctx, next, id, brought{By: account.String(), Tag: ask.GetLink().GetServerTag()})
		if code != "" {
			return code
		}
	}
	err := a.commit(next)
	if err == nil && !isMember {
		err = a.keeper.Join(ctx, from, ask.GetLink())
	}
	if err != nil {
		return demes.CodeChatFull
	}
	return ""
}

// findLink returns the setup link that a request may use, or nil.
func (s *admitted) findLink(from demes.DeviceID, ask *wire.ServeAsk) *setupLink {
	hash := demes.Sum(ask.GetSetup())
	for i, l := range s.Links {
		isRetry := l.Device == from && (ask.GetLink() == nil || l.Chat == chatOf(ask).String())
		if l.Hash == hash && (l.Chat == "" || isRetry) {
			return &s.Links[i]
		}
	}
	return nil
}

func (l *setupLink) bind(id demes.ChatID, from demes.DeviceID) {
	if l.Chat == "" { // the voters may take days
		l.Chat, l.Device, l.NotAfter = id.String(), from, l.NotAfter+requestTTL.Milliseconds()
	}
}

// bring adds a chat to a state, or returns why it is refused.
func (a *Admissions) bring(ctx context.Context, next *admitted, id demes.ChatID, one brought) demes.Code {
	if !wire.ValidServerPass(one.Tag) || a.isTagOfOtherHome(id, one.Tag) { // a tag has the form of a pass
		return demes.CodeRefused
	}
	isSetUp := slices.ContainsFunc(next.Links, func(l setupLink) bool { return l.Chat == id.String() })
	if isSetUp || next.Brought[id.String()].Tag == one.Tag {
		return ""
	}
	maps.DeleteFunc(next.Brought, func(chat string, _ brought) bool { return a.keeper.Release(ctx, parseChat(chat)) })
	count := 0
	for chat, other := range next.Brought {
		if other.Tag == one.Tag || chat == id.String() {
			return demes.CodeRefused
		}
		if other.By == one.By && !a.keeper.IsDeleted(parseChat(chat)) {
			count++
		}
	}
	if count >= MaxBrought {
		return demes.CodeChatFull
	}
	next.Brought[id.String()] = one
	return ""
}
