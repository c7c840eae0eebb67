package node

import (
	"bytes"
	"context"
	"errors"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/storekey"
)

// openLobby lets anybody on this machine or the local network join one chat without an invite. It creates that
// chat if no existing one is suitable.
func (cs *chats) openLobby() error {
	ctx := context.Background()
	r, err := cs.findLobbyToOpen(ctx)
	if err != nil {
		return err
	}
	if r == nil {
		v, err := cs.FoundChat(ctx, chat.UntitledGroup)
		if err != nil {
			return err
		}
		id, err := demes.ParseChatID(v.ID)
		if err != nil {
			return err
		}
		r = cs.runner(id)
	}
	r.open.Store(true)
	err = r.mutate(ctx, func(c *chat.Chat, now demes.Now) error {
		c.At(now).Membership().JoinServer().OpenLobby(true)
		return nil
	})
	return errors.Join(err, cs.store.SetValue(valueOpen, r.id[:]))
}

// valueOpen is the store key for the id of the chat that openLobby has opened.
var valueOpen = storekey.NewProfile("open-lobby", storekey.OfDevice, storekey.KeptOnRestore)

// findLobbyToOpen selects the chat that the --open-lobby flag makes joinable without an invite. It returns nil if
// no chat is suitable.
func (cs *chats) findLobbyToOpen(ctx context.Context) (found *runner, err error) {
	last, err := cs.store.Value(valueOpen)
	if err != nil {
		return nil, err
	}
	// Only chats to which this device can admit people qualify. Prefer the one opened in an earlier run, then the
	// newest that is still in its lobby (waiting room).
	for _, r := range cs.runners() {
		var takes bool // only the chat's goroutine uses it
		phase, err := submitToRunner(ctx, r, func(c *chat.Chat, _ demes.Now) error {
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
		if takes := phase != ""; takes && bytes.Equal(last, r.id[:]) {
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

// cacheKnockState caches whether the chat accepts join requests without an invite, so that other goroutines can
// read it.
func (r *runner) cacheKnockState(c *chat.Chat) {
	switch {
	case !c.Membership().JoinServer().MayDecideKnocks():
		r.knocks.Store(knocksNone)
	case c.Facts().Phase() == demes.PhaseLobby:
		r.knocks.Store(knocksLobby)
	default:
		r.knocks.Store(knocksLive)
	}
}

// chatForUninvited returns the chat that receives join requests from devices without an invite, or nil. It prefers
// a chat in its waiting-room phase, then the chat opened by --open-lobby, then any chat to which the user may
// invite. Among equals, the newest wins.
func (cs *chats) chatForUninvited() (best *runner) {
	rank := int32(0)
	for _, r := range cs.runners() {
		takes := r.knocks.Load()
		if takes == knocksNone {
			continue
		}
		own := 2 * takes
		if r.open.Load() {
			own++
		}
		if own >= rank {
			best, rank = r, own
		}
	}
	return best
}
