// Package schedule sends messages at a time that the user has chosen.
//
// A scheduled message is stored in the chat's preferences, so the user's other devices can list and change it.
// Only the device on which it was written sends it (send.go), and a tombstone in the log marks it as sent or
// cancelled (tombstone.go).
package schedule

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/profile/preferences"
	"github.com/demes-chat/demes/internal/view"
)

const (
	// OverdueAfter is how late a message may be and still be sent without the user's confirmation.
	OverdueAfter = time.Hour
	// maxLeadTime is how far ahead a message can be scheduled.
	maxLeadTime = 10 * 366 * 24 * time.Hour
)

// Config holds the dependencies that a node provides for scheduled messages.
type Config struct {
	Chats view.Chats
	All   func() []demes.ChatID
	// Send persists the message that write queues, unless one was already stored with the idempotency key.
	Send func(ctx context.Context, id demes.ChatID, key string, write func(*chat.Chat, *view.Feed) (demes.EventID, error)) error
	// Change runs change on a chat and returns once its effects are persisted.
	Change func(ctx context.Context, id demes.ChatID, change func(*chat.Chat, *view.Feed) error) error
	Now    func() demes.Now
}

// Scheduler manages the scheduled messages of all chats. Its methods return user-facing errors.
type Scheduler struct {
	cfg  Config
	wake chan struct{}
	stop context.CancelFunc
	work sync.WaitGroup

	failures sync.Map // message id to the *demes.Error of its last attempt; in memory, since the disk may be failing
}

// New returns a Scheduler. It sends nothing until StartSchedule is called.
func New(cfg Config) *Scheduler {
	return &Scheduler{cfg: cfg, wake: make(chan struct{}, 1), stop: func() {}}
}

func (s *Scheduler) now() time.Time { return time.UnixMilli(s.cfg.Now().Wall) }

// edit calls change on the stored record of a scheduled message, and persists the result with a new timestamp. If
// the message is unknown, the callback receives a zero record. The records are stored in the user's per-chat
// preferences.
func (s *Scheduler) edit(ctx context.Context, id demes.ChatID, message string, change func(*chat.Chat, preferences.Preferences, *preferences.Later) error) error {
	return s.cfg.Chats.Read(ctx, id, func(c *chat.Chat, f *view.Feed) error {
		return f.EditPrefs(c, func(d preferences.Preferences, now preferences.Stamp) (preferences.Preferences, error) {
			l := d.Later[message]
			if err := change(c, d, &l); err != nil {
				return d, err
			}
			l.At = now.After(d.Later[message].At)
			return d.WithLater(map[string]preferences.Later{message: l}), nil
		})
	})
}

// viewOf converts the scheduled message l to its UI form. It sets the result's Problem field if sending was
// refused or is overdue, or if the sending device has left the chat.
func (s *Scheduler) viewOf(c *chat.Chat, id string, l preferences.Later) demes.MessageView {
	self := c.Facts().Self()
	v := demes.MessageView{
		ID: id, Chat: c.Facts().ChatID().String(), Author: demes.Peer{Device: self.String(), Name: c.Roster().Name(self), Account: c.Roster().PersonOf(self).String()}, Mine: true, State: demes.StatePending, Members: len(c.Facts().State().Members),
		Text: l.Text, ReplyTo: l.ReplyTo, SentAt: l.SendAt, SendAt: &l.SendAt, Elsewhere: l.Device != self.String(), Problem: l.Refused.WithCodes(),
	}
	switch {
	case l.Over:
		v.State = demes.StateSent
	case v.Problem != nil:
	case isOrphan(c, l):
		v.Problem = demes.Problem(demes.CodeOverdue, "The device that was to send this is gone", "Give it a time again, or cancel it.").View()
	case s.now().Sub(l.SendAt) > OverdueAfter && v.Elsewhere:
		v.Problem = demes.Problem(demes.CodeOverdue, "Your other device has not said that it has sent this", "Open DeMes there.").View()
	case s.now().Sub(l.SendAt) > OverdueAfter:
		v.Problem = demes.Problem(demes.CodeOverdue, "DeMes was not running at this time", "Send it now, give it another time, or cancel it.").View()
		if failure, failed := s.failures.Load(id); failed {
			v.Problem = demes.ProblemOf(v.Problem.Code, failure.(*demes.Error).TitleWords(), v.Problem.DetailWords()).View()
		}
	}
	return v
}

// isOrphan reports whether the device that was to send a scheduled message has left the chat or been revoked.
func isOrphan(c *chat.Chat, l preferences.Later) bool {
	d, _ := demes.ParseDeviceID(l.Device) // zero is no member
	return d != c.Facts().Self() && (!c.Facts().State().IsMember(d) || c.Roster().IsRevoked(d))
}

// Scheduled returns the unsent scheduled messages of a chat, earliest first.
func (s *Scheduler) Scheduled(ctx context.Context, id demes.ChatID) ([]demes.MessageView, error) {
	return view.Query(ctx, s.cfg.Chats, id, func(c *chat.Chat, f *view.Feed) ([]demes.MessageView, error) {
		d, err := f.Prefs()
		out := []demes.MessageView{}
		for _, message := range d.Scheduled() {
			out = append(out, s.viewOf(c, message, d.Later[message]))
		}
		return out, err
	})
}

// checkTime rejects a send time that is more than a minute in the past, or more than maxLeadTime ahead.
func (s *Scheduler) checkTime(at time.Time) error {
	if ahead := at.Sub(s.now()); ahead < -time.Minute {
		return demes.Problem(demes.CodeBadInput, "This time has passed", "Choose a later one, or add a day.")
	} else if ahead > maxLeadTime {
		return demes.Problem(demes.CodeBadInput, "A message cannot be scheduled for this time", "Choose a time in the next ten years.")
	}
	return nil
}

// editAndWake edits a scheduled message with the given callback, and wakes the goroutine that sends due messages.
// It returns the updated message in its UI form.
func (s *Scheduler) editAndWake(ctx context.Context, id demes.ChatID, message string, do func(*chat.Chat, preferences.Preferences, *preferences.Later) error) (demes.MessageView, error) {
	v := new(demes.MessageView) // the chat may still write it after the context has ended
	if err := s.edit(ctx, id, message, func(c *chat.Chat, d preferences.Preferences, l *preferences.Later) error {
		err := do(c, d, l)
		*v = s.viewOf(c, message, *l)
		return err
	}); err != nil {
		return demes.MessageView{}, err
	}
	select {
	case s.wake <- struct{}{}:
	default:
	}
	return *v, nil
}

// Schedule schedules text to be sent by this device at the given time. Calls with the same non-empty key are
// idempotent.
func (s *Scheduler) Schedule(ctx context.Context, id demes.ChatID, text string, replyTo *demes.EventID, at time.Time, key string) (demes.MessageView, error) {
	message := demes.Sum([]byte(cmp.Or(key, rand.Text()))).String()[:20]
	return s.editAndWake(ctx, id, message, func(c *chat.Chat, d preferences.Preferences, l *preferences.Later) error {
		if l.At != 0 {
			return nil
		}
		if len(d.Scheduled()) >= preferences.MaxScheduled {
			return demes.ProblemOf(demes.CodeTooMany, "This chat has too many scheduled messages", demes.Wordsf("The limit is %d.", preferences.MaxScheduled))
		}
		*l = (preferences.Later{Device: c.Facts().Self().String(), SendAt: at.UTC(), Text: text})
		if replyTo != nil {
			l.ReplyTo = replyTo.String()
		}
		return cmp.Or(feature.CheckText(text), s.checkTime(at), c.Outbox().CheckWritable(), c.Outbox().CheckCurrent())
	})
}

var errUnknown = demes.Problem(demes.CodeUnknownMessage, "There is no such scheduled message", "It may have been sent or cancelled.")

// Reschedule changes the text or the send time of a scheduled message. A nil argument leaves that field unchanged.
// An overdue message is sent only after it gets a new time.
func (s *Scheduler) Reschedule(ctx context.Context, id demes.ChatID, message string, text *string, at *time.Time) (demes.MessageView, error) {
	return s.editAndWake(ctx, id, message, func(c *chat.Chat, _ preferences.Preferences, l *preferences.Later) error {
		if !isWaiting(c, message, *l) {
			return errUnknown
		}
		l.Text = *cmp.Or(text, &l.Text)
		if at == nil {
			return feature.CheckText(l.Text)
		}
		if err := c.Outbox().CheckSending(); err != nil && !at.After(s.now()) {
			return err
		}
		l.SendAt, l.Refused = at.UTC(), nil
		if isOrphan(c, *l) {
			l.Device = c.Facts().Self().String()
		}
		return cmp.Or(feature.CheckText(l.Text), s.checkTime(*at))
	})
}

// InheritScheduled makes this device the sender of the scheduled messages of another, in all chats.
func (s *Scheduler) InheritScheduled(ctx context.Context, from demes.DeviceID) error {
	for _, id := range s.cfg.All() {
		all, _ := s.Scheduled(ctx, id) // the messages of a chat that cannot be read show as orphans later
		for _, m := range all {
			_, err := s.editAndWake(ctx, id, m.ID, func(c *chat.Chat, _ preferences.Preferences, l *preferences.Later) error {
				if l.Device != from.String() || !isWaiting(c, m.ID, *l) {
					return errUnknown
				}
				l.Device = c.Facts().Self().String()
				return nil
			})
			if err != nil && !errors.Is(err, errUnknown) {
				return err
			}
		}
	}
	return nil
}

// isWaiting reports whether a scheduled message exists, and was neither sent nor cancelled.
func isWaiting(c *chat.Chat, message string, l preferences.Later) bool {
	return l.At != 0 && !l.Over && !hasTombstone(c, message)
}

// CancelScheduled cancels a scheduled message that has not been sent yet.
func (s *Scheduler) CancelScheduled(ctx context.Context, id demes.ChatID, message string) error {
	err := s.cfg.Change(ctx, id, func(c *chat.Chat, f *view.Feed) error {
		desk, err := f.Prefs()
		switch {
		case err != nil:
			return err
		case !isWaiting(c, message, desk.Later[message]):
			return errUnknown
		case c.Outbox().CheckWritable() != nil:
			return setUnlogged(c, f, message, true)
		}
		return writeTombstone(c, message)
	})
	if err != nil {
		return err
	}
	return s.cfg.Chats.Read(ctx, id, func(c *chat.Chat, f *view.Feed) error { return markOver(c, f, message) })
}
