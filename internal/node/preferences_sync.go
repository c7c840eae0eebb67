package node

import (
	"bytes"
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/feature/preferences"
	"github.com/demes-chat/demes/internal/wire"
)

// prefsInfo is the HPKE info string for encrypted chat preferences.
const prefsInfo = "demes desk"

// A chat's preferences (draft, stars, notifications) are synchronized between the user's devices
// (spec/contents.md#preferences). Like the read mark, they travel in the chat's own frames, so they reach exactly the
// devices that are in the chat.

// draftDebounce is how long a draft must stay unchanged before it is announced to other devices, in milliseconds.
const draftDebounce = 3_000

// prefsSync tracks which version of a chat's preferences was announced to each of the user's other devices.
type prefsSync struct {
	announced map[demes.DeviceID]preferences.Version // by connected device; zero: none yet
	draft     uint64                                 // the draft's version at the last check
	quietAt   int64                                  // Mono ms when the draft's debounce ends; 0: it has ended
	mailed    mailedPrefs
}

// sharesPrefs reports whether the user's preferences for this chat (draft, stars, notifications) may be
// synchronized with device d. That requires d to be a connected, unrevoked member that belongs to the same user.
func (r *runner) sharesPrefs(d demes.DeviceID) bool {
	return r.isOwnOtherDevice(d) && r.chat.Peers().IsConnected(d)
}

// isOwnOtherDevice reports whether d is another unrevoked device of the user, and both are members of the chat.
func (r *runner) isOwnOtherDevice(d demes.DeviceID) bool {
	c := r.chat
	if r.feed.Hidden() || c.Facts().Gone() || c.Facts().IsKeeper() {
		return false
	}
	isOtherMember := d != c.Facts().Self() && c.Facts().State().IsMember(d)
	return isOtherMember && c.Roster().IsMine(d) && !c.Roster().IsRevoked(d)
}

// resetPrefsSync forgets which version of the user's chat preferences was announced to device d, so that the
// current version is announced again. It does nothing unless d is another of the user's devices.
func (r *runner) resetPrefsSync(d demes.DeviceID) {
	if !r.sharesPrefs(d) {
		return
	}
	if r.prefs.announced == nil {
		r.prefs.announced = map[demes.DeviceID]preferences.Version{}
	}
	// This runs whenever d reports its log progress, because d may have missed an update.
	r.prefs.announced[d] = preferences.Version{}
}

// announcePrefs sends the user's other devices a hash of the user's preferences for this chat, so that they can
// detect a difference. It sends each version once.
func (r *runner) announcePrefs() {
	state, now := &r.prefs, r.now().Mono
	version, drafting, known := r.feed.PrefsVersion()
	if version.Draft != state.draft {
		state.draft, state.quietAt = version.Draft, now+draftDebounce
	}
	if !drafting || state.quietAt <= now || len(state.announced) == 0 {
		state.quietAt = 0
	}
	for d, told := range state.announced {
		// If only the message draft has changed, the hash is delayed while the user is typing or the recipient is in
		// low-power sleep.
		draftWaits := state.quietAt != 0 || r.chat.Hosts().IsAsleep(d)
		switch {
		case !r.sharesPrefs(d):
			delete(state.announced, d)
		case !known || !r.chat.Peers().SameLine(d):
		case told == version:
		case told.Rest == version.Rest && draftWaits: // only the draft has changed
		default:
			state.announced[d] = version
			hash := version.Hash()
			r.sendPrefs(d, &wire.Desk{Hash: hash[:]})
		}
	}
}

func (r *runner) sendPrefs(to demes.DeviceID, d *wire.Desk) {
	r.send(session.Outgoing{To: to, Frame: &wire.Frame{Chat: r.id[:], Line: r.chat.Facts().State().Head.Line, Kind: &wire.Frame_Desk{Desk: d}}})
}

// handlePrefs handles one message of the exchange by which two of the user's devices merge their preferences for a
// chat. It sends the next message, if any.
//
// The exchange has four steps. Device A sends the hash of its preferences. If B's hash differs, B sends its public
// key. A sends its preferences encrypted to B's key, plus its own public key. B merges them, and sends the result
// encrypted to A's key.
func (r *runner) handlePrefs(from demes.DeviceID, msg *wire.Desk) (err error) {
	if len(msg.GetHash()) > 0 && r.sharesPrefs(from) {
		r.chat.Mailbox().Dispatches().MarkDelivered(from, prefsTopic, wire.HashOf(msg.GetHash()))
	}
	version, _, known := r.feed.PrefsVersion()
	if hash := version.Hash(); !r.sharesPrefs(from) || !known || bytes.Equal(msg.GetHash(), hash[:]) {
		return nil
	}
	answer := &wire.Desk{}
	if sealed := msg.GetSealed(); len(sealed) > 0 {
		err = r.mergePrefs(sealed)
	} else {
		answer.Key, err = r.envelopes.Key()
	}
	if key := msg.GetKey(); err == nil && len(key) > 0 {
		answer.Sealed, err = wire.SealEnvelope(key, prefsInfo, r.feed.EncodePrefs())
	}
	if err == nil && len(answer.GetKey())+len(answer.GetSealed()) > 0 {
		r.sendPrefs(from, answer)
	}
	return err
}

// mergePrefs decrypts the chat preferences received from another of the user's devices, and merges them into the
// local ones.
func (r *runner) mergePrefs(sealed []byte) error {
	plain, err := r.envelopes.Unseal(prefsInfo, sealed)
	if err != nil {
		return err
	}
	r.reconciler.Invalidate() // the other device may not have read the log as far
	return r.feed.MergePrefs(r.chat, plain)
}

// Star stars or unstars a message. Only the user's own devices learn of it.
func (cs *chats) Star(ctx context.Context, id demes.ChatID, message demes.EventID, on bool) error {
	_, err := readChat(ctx, cs, id, func(r *runner, c *chat.Chat) (bool, error) { return true, r.feed.Star(c, message, on) })
	return err
}

// Starred lists the starred messages of a chat, newest first. With the zero id, it lists those of all chats.
func (cs *chats) Starred(ctx context.Context, id demes.ChatID) ([]demes.HitView, error) {
	return cs.collectHits(ctx, id, func(r *runner, c *chat.Chat) ([]demes.HitView, error) { return r.feed.Starred(c) })
}
