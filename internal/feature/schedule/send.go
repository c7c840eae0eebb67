package schedule

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/profile/preferences"
	"github.com/demes-chat/demes/internal/view"
)

const (
	// maxPollInterval is the longest pause while a message is scheduled: the clock may jump, and another device may
	// change the time.
	maxPollInterval = 15 * time.Second
	// catchUpTime is how long a device runs before it sends anything, after a start or a suspend: the user
	// may have cancelled that on another device.
	catchUpTime = 20 * time.Second
	// nearDueInterval is the poll interval during the last catchUpTime before a message is due, so that a short
	// suspend is detected too.
	nearDueInterval = time.Second
	// maxLateness is how late a poll may be. A later one means that the computer was suspended.
	maxLateness = 2 * time.Second
)

// StartSchedule starts the goroutine that sends scheduled messages when they are due. The chats must be running.
func (s *Scheduler) StartSchedule() {
	ctx, stop := context.WithCancel(context.Background())
	s.stop = stop
	s.work.Go(func() { s.run(ctx) })
}

// StopSchedule stops the send loop and waits for it to exit.
func (s *Scheduler) StopSchedule() {
	s.stop()
	s.work.Wait()
}

// run sends scheduled messages as they become due, until ctx is done. After the computer wakes from sleep or its
// clock jumps, sending may wait for catchUpTime. The delay lets cancellations from the user's other devices
// arrive.
func (s *Scheduler) run(ctx context.Context) {
	awakeSince := s.now()
	for {
		polled := s.now()
		pause, waits := s.sendDue(ctx, polled, awakeSince)
		var timeout <-chan time.Time
		if waits {
			timeout = time.After(pause)
		}
		select {
		case <-ctx.Done():
			return
		case <-s.wake:
		case <-timeout:
		}
		wasSuspended := waits && s.now().Sub(polled) > pause+maxLateness
		clockWentBack := s.now().Before(awakeSince)
		if wasSuspended || clockWentBack {
			awakeSince = s.now()
		}
	}
}

// sendDue sends this device's scheduled messages that are due. It returns how long to pause before the next call,
// and whether any messages may still be waiting. awakeSince is when the program started or the computer last woke
// from sleep.
func (s *Scheduler) sendDue(ctx context.Context, now, awakeSince time.Time) (pause time.Duration, waits bool) {
	pause = maxPollInterval
	for _, id := range s.cfg.All() {
		all, err := s.Scheduled(ctx, id)
		if err != nil {
			waits = true // retry: nothing else wakes this goroutine when the chat is readable again
		}
		for _, m := range slices.DeleteFunc(all, func(m demes.MessageView) bool { return m.Elsewhere }) {
			waits = true
			if m.Problem != nil {
				continue
			}
			left := m.SendAt.Sub(now)
			if left > 0 {
				pause = min(pause, left, max(left-catchUpTime, nearDueInterval))
				continue
			}
			if err == nil { // after a failure, the later ones keep their order
				err = s.send(ctx, id, m.ID, now.Sub(awakeSince) >= catchUpTime)
			}
			if errors.Is(err, errNotYet) {
				pause = min(pause, nearDueInterval)
			}
		}
	}
	return pause, waits
}

// errNotYet postpones a scheduled message to the next poll.
var errNotYet = errors.New("the scheduled message is not to be sent now")

// send sends one scheduled message and marks it as sent. It saves a permanent rejection with the message, and
// returns other errors so that the caller can retry.
//
// ranLongEnough says whether a cancellation from the user's other devices has had time to arrive. While one may
// still be on its way, send returns errNotYet.
func (s *Scheduler) send(ctx context.Context, id demes.ChatID, message string, ranLongEnough bool) error {
	err := s.cfg.Send(ctx, id, keyOf(message), func(c *chat.Chat, f *view.Feed) (sent demes.EventID, _ error) {
		desk, err := f.Prefs()
		if err != nil {
			return sent, err
		}
		l := desk.Later[message]
		hasChanged := l.Device != c.Facts().Self().String() || l.SendAt.After(s.now()) || hasTombstone(c, message)
		mayMissCancellation := hasOtherDevices(c) && (!ranLongEnough || c.Peers().Behind())
		if hasChanged || mayMissCancellation {
			return sent, errNotYet
		}
		var replyTo *demes.EventID
		if target, err := demes.ParseEventID(l.ReplyTo); err == nil {
			replyTo = &target
		}
		sent, err = c.Outbox().SendText(l.Text, replyTo, keyOf(message))
		if err == nil {
			_ = writeTombstone(c, message) // fails only if the message has filled the outbox; the preferences still mark it as over
		}
		return sent, err
	})
	s.failures.Delete(message)
	if err == nil {
		return s.cfg.Chats.Read(ctx, id, func(c *chat.Chat, f *view.Feed) error { return markOver(c, f, message) })
	}
	var refusal *demes.Error
	if !errors.As(err, &refusal) {
		return err
	}
	if slices.Contains(transient, refusal.Code) {
		s.failures.Store(message, refusal)
		return err
	}
	return s.edit(ctx, id, message, func(_ *chat.Chat, _ preferences.Preferences, l *preferences.Later) error {
		if !l.Over {
			l.Refused = refusal.View()
		}
		return nil
	})
}

// transient lists the error codes that are worth a retry.
var transient = []demes.Code{demes.CodeShuttingDown, demes.CodeStorage, demes.CodeStorageFull}

// hasOtherDevices reports whether the user has another device in the chat.
func hasOtherDevices(c *chat.Chat) bool {
	state := c.Facts().State()
	return state.DevicesOf(state.AccountOf(c.Facts().Self())) > 1
}
