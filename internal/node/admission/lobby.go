package admission

import (
	"bytes"
	"context"
	"errors"
	"sync/atomic"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/storekey"
)

// OpenLobby lets anybody on this machine or the local network join one chat without an invite. It creates that
// chat if no existing one is suitable.
func (dr *Door) OpenLobby() error {
	ctx := context.Background()
	r, err := dr.findLobbyToOpen(ctx)
	if err != nil {
		return err
	}
	if r == nil {
		id, err := dr.cfg.ChatOps.FoundLobby(ctx, chat.UntitledGroup)
		if err != nil {
			return err
		}
		r = dr.cfg.Chats.Runner(id)
	}
	r.Part[*doorPart]().isOpen.Store(true)
	err = r.Mutate(ctx, func(c *chat.Chat, now demes.Now) error {
		c.At(now).Membership().JoinServer().OpenLobby(true)
		return nil
	})
	return errors.Join(err, dr.cfg.Store.SetValue(valueOpen, r.ID[:]))
}

// valueOpen is the store key for the id of the chat that OpenLobby has opened.
var valueOpen = storekey.NewProfile("open-lobby", storekey.OfDevice, storekey.KeptOnRestore)

// findLobbyToOpen selects the chat that the --open-lobby flag makes joinable without an invite. It returns nil if
// no chat is suitable.
func (dr *Door) findLobbyToOpen(ctx context.Context) (found *runner.Runner, err error) {
	last, err := dr.cfg.Store.Value(valueOpen)
	if err != nil {
		return nil, err
	}
	// Only chats to which this device can admit people qualify. Prefer the one opened in an earlier run, then the
	// newest that is still in its lobby (waiting room).
	for _, r := range dr.cfg.Chats.All() {
		var takes bool // only the chat's goroutine uses it
		phase, err := r.Query(ctx, func(c *chat.Chat, _ demes.Now) error {
			takes = c.Membership().JoinServer().MayDecideKnocks()
			return nil
		}, func(c *chat.Chat) (demes.Phase, error) {
			if !takes {
				return "", nil
			}
			return c.Facts().Phase(), nil
		})
		if err != nil {
			continue // a chat that has stopped lets nobody in
		}
		if takes := phase != ""; takes && bytes.Equal(last, r.ID[:]) {
			return r, nil
		}
		if phase == demes.PhaseLobby {
			found = r
		}
	}
	return found, nil
}

// Whether a chat accepts knocks, in ascending order of preference.
const (
	knocksNone  int32 = iota
	knocksLive        // the chat has started, and this user may invite
	knocksLobby       // the chat is in its lobby
)

// Part returns the part that tells other goroutines whether a chat accepts knocks.
func (dr *Door) Part(*runner.Runner) runner.Part { return &doorPart{} }

type doorPart struct {
	runner.NoPart
	knocks atomic.Int32
	isOpen atomic.Bool // to everybody, by OpenLobby
}

// Stored runs before the operations complete, because a knock may arrive right then.
func (p *doorPart) Stored(c *chat.Chat) {
	switch {
	case !c.Membership().JoinServer().MayDecideKnocks():
		p.knocks.Store(knocksNone)
	case c.Facts().Phase() == demes.PhaseLobby:
		p.knocks.Store(knocksLobby)
	default:
		p.knocks.Store(knocksLive)
	}
}

func (p *doorPart) Fail() { p.knocks.Store(knocksNone) }

func knocksOf(r *runner.Runner) int32 { return r.Part[*doorPart]().knocks.Load() }

// TakesKnocks reports whether any chat accepts join requests without an invite.
func (dr *Door) TakesKnocks() bool { return dr.chatForUninvited() != nil }

// chatForUninvited returns the chat that receives join requests from devices without an invite, or nil. It prefers
// a chat in its waiting-room phase, then the chat opened by --open-lobby, then any chat to which the user may
// invite. Among equals, the newest wins.
func (dr *Door) chatForUninvited() (best *runner.Runner) {
	rank := int32(0)
	for _, r := range dr.cfg.Chats.All() {
		takes := knocksOf(r)
		if takes == knocksNone {
			continue
		}
		own := 2 * takes
		if r.Part[*doorPart]().isOpen.Load() {
			own++
		}
		if own >= rank {
			best, rank = r, own
		}
	}
	return best
}
