package view

import (
	"cmp"
	"encoding/json"
	"errors"
	"log/slog"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
)

// retryRead is the wait before a view is built again for which the store could not be read, in milliseconds.
const retryRead = 2_000

// eventReset tells pages to load anew what they show.
const eventReset = "reset"

// readValue decodes a value of the profile. A damaged one counts as empty, because no later read
// would do better. After any other error the value may still be there, and must not be replaced.
func readValue(store Store, log *slog.Logger, name string, into any) error {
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

// showUnreadable has a view say that a part of it could not be read, and plans to publish a better one.
func (f *Feed) showUnreadable(v *demes.ChatView, err error) {
	why := &demes.Error{Code: demes.CodeStorage, Title: "The chat cannot be read", Detail: "Check that the disk works. DeMes keeps trying."}
	errors.As(err, &why)
	v.Problem = cmp.Or(v.Problem, why.View())
	if !isDamage(err) {
		f.waiting.members = true
		f.waiting.due = session.Earlier(f.waiting.due, f.cfg.Now().Mono+retryRead)
	}
}

// find returns a message for a live event. If it cannot be read, listeners are told that they have
// missed something.
func (f *Feed) find(c *chat.Chat, id demes.EventID) (v demes.MessageView, known bool) {
	v, known, err := f.messages.Find(c, id)
	if err != nil && !f.waiting.reset {
		f.cfg.Log.Warn("a message cannot be read for a live event", "chat", f.id.Short(), "err", err)
		f.waiting.reset = true
		f.updateSoon()
	}
	return v, known
}
