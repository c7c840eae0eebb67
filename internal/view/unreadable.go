package view

import (
	"cmp"
	"encoding/json"
	"errors"
	"log/slog"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/storekey"
)

// readRetryDelay is the delay before rebuilding a view after a store read error, in milliseconds.
const readRetryDelay = 2_000

// eventReset is the live event that makes the UI reload everything it displays.
const eventReset = "reset"

// readValue decodes the JSON stored under name in the profile's key-value store. A corrupt value is logged and
// treated as empty, since a retry would not help. Other errors are returned: the value may still be intact and
// must not be overwritten.
func readValue(store Store, log *slog.Logger, name storekey.Profile, into any) error {
	raw, err := store.Value(name)
	if err != nil && !isDamage(err) {
		return err
	}
	if err == nil && len(raw) > 0 {
		err = json.Unmarshal(raw, into)
	}
	if err != nil {
		log.Warn("a damaged value of the profile is dropped", "name", name, "err", err)
	}
	return nil
}

func isDamage(err error) bool { return errors.Is(err, &demes.Error{Code: demes.CodeProfileDamaged}) }

// handleReadError stores err, a failure to read the store, in v for the UI to show. Unless the data is corrupt, it
// also schedules another attempt to build the chat's UI state.
func (f *Feed) handleReadError(v *demes.ChatView, err error) {
	why := &demes.Error{Code: demes.CodeStorage, Title: "The chat cannot be read", Detail: "Check that the disk works. DeMes keeps trying."}
	errors.As(err, &why)
	v.Problem = cmp.Or(v.Problem, why.View())
	if !isDamage(err) {
		f.pending.members = true
		f.pending.due = session.Earlier(f.pending.due, f.cfg.Now().Mono+readRetryDelay)
	}
}

// find returns a message in its UI form, for publishing. On a read error, known is false and a full UI reload is
// scheduled.
func (f *Feed) find(c *chat.Chat, id demes.EventID) (v demes.MessageView, known bool) {
	v, known, err := f.messages.Find(c, id)
	if err != nil && !f.pending.reset {
		f.cfg.Log.Warn("a message cannot be read for a live event", "chat", f.id.Short(), "err", err)
		f.pending.reset = true
		f.scheduleUpdate()
	}
	return v, known
}
