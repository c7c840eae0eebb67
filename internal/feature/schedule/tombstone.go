package schedule

import (
	"encoding/binary"
	"errors"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/profile/preferences"
	"github.com/demes-chat/demes/internal/view"
)

// The user's devices sync their preferences only while they are connected to each other, and a backup has stale
// preferences. So the device that sends or cancels a scheduled message also writes a tombstone to the log, which
// reaches the others through any member. It is an ordinary deletion of an event that never exists, so earlier
// releases replicate it too (spec/contents.md#scheduled-messages).

// firstReserved is the lowest sequence number that stands for a scheduled message. No log gets that long.
const firstReserved = 1 << 51

// reservedID derives a placeholder event id for a scheduled message, from a range that real events never use. To
// mark the message as sent or cancelled, the device logs a deletion event that targets this placeholder.
func reservedID(device demes.DeviceID, message string) demes.EventID {
	sum := demes.Sum([]byte(message))
	return demes.EventID{Device: device, Seq: firstReserved + binary.BigEndian.Uint64(sum[:])%firstReserved}
}

// writeTombstone queues a log event that marks a scheduled message as sent or cancelled. The user's other devices
// learn of it through the log.
func writeTombstone(c *chat.Chat, message string) error {
	return c.Outbox().Delete(reservedID(c.Facts().Self(), message))
}

// hasTombstone reports whether one of the user's devices has sent or cancelled a scheduled message.
func hasTombstone(c *chat.Chat, message string) bool {
	return slices.ContainsFunc(c.Roster().Devices(), func(d demes.DeviceID) bool {
		return c.Roster().IsMine(d) && c.Views().HasDeletion(reservedID(d, message))
	})
}

// keyOf returns the idempotency key with which a scheduled message is sent.
func keyOf(message string) string { return "scheduled " + message }

// Reconcile clears the stored texts of scheduled messages that the chat's log shows as sent or cancelled, and
// marks them as finished. sentWithKey looks up a sent message by idempotency key; it is needed because older
// releases logged no marker for a sent message. Reconcile must run on the chat's goroutine.
func Reconcile(c *chat.Chat, f *view.Feed, sentWithKey func(key string) (demes.EventID, bool)) error {
	desk, err := f.Prefs()
	if err != nil {
		return err
	}
	ended := slices.DeleteFunc(desk.Scheduled(), func(message string) bool {
		_, sent := sentWithKey(keyOf(message))
		return !sent && !hasTombstone(c, message)
	})
	if len(ended) == 0 {
		return nil
	}
	return markOver(c, f, ended...)
}

// WriteOwedTombstones queues the tombstones of messages that were cancelled while the log was not writable, as after
// a restore. It reports whether it has queued any; the caller must then persist them, and call it again without
// mayWrite, which only clears the marks of those that are written.
func WriteOwedTombstones(c *chat.Chat, f *view.Feed, mayWrite bool) (queued bool, _ error) {
	desk, err := f.Prefs()
	if err != nil {
		return false, err
	}
	for _, message := range slices.Sorted(maps.Keys(desk.Later)) {
		switch {
		case !desk.Later[message].Unlogged:
		case hasTombstone(c, message):
			err = errors.Join(err, setUnlogged(c, f, message, false))
		case mayWrite && writeTombstone(c, message) == nil:
			queued = true
		}
	}
	return queued, err
}

// setUnlogged marks a scheduled message as cancelled, and records whether its tombstone is still to be written.
func setUnlogged(c *chat.Chat, f *view.Feed, message string, unlogged bool) error {
	return f.EditPrefs(c, func(d preferences.Preferences, now preferences.Stamp) (preferences.Preferences, error) {
		over := preferences.Later{Over: true, Unlogged: unlogged, At: now.After(d.Later[message].At)}
		return d.WithLater(map[string]preferences.Later{message: over}), nil
	})
}

// markOver marks scheduled messages as finished (sent or cancelled) and erases their texts. Both are stored in the
// user's preferences for the chat.
func markOver(c *chat.Chat, f *view.Feed, messages ...string) error {
	return f.EditPrefs(c, func(d preferences.Preferences, now preferences.Stamp) (preferences.Preferences, error) {
		over := map[string]preferences.Later{}
		for _, message := range messages {
			if !d.Later[message].Over {
				over[message] = preferences.Later{Over: true, At: now.After(d.Later[message].At)}
			}
		}
		return d.WithLater(over), nil
	})
}
