package chat

import (
	"bytes"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/snapshots"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// A chat is deleted in two steps (spec/members.md#deleting-a-chat). Delete erases its contents. The chat then
// keeps running, hidden, while the others need this device to complete its departure. Finally Remnant replaces it
// with the minimal state that keeps the device from equivocating if it rejoins.

var (
	// when the user deleted the chat, Unix ms
	valueDeleted = storekey.NewChat("deleted", storekey.OfChat, storekey.KeptOnRejoin)
	// this device, and the sequence number of its last settled event
	valueRemnant = storekey.NewChat("remnant", storekey.OfChat, storekey.DeletedOnRejoin)
)

// Delete leaves the chat and deletes all its message contents from this device at once. No further contents are
// stored, and the user's unsent messages are discarded.
func (c *Chat) Delete(now demes.Now) error {
	c.At(now)
	if c.deletedAt != 0 {
		return nil
	}
	if c.facts.IsKeeper() {
		return c.Leave(now) // returns the error that explains why a keeper cannot leave
	}
	c.deletedAt = max(now.Wall, 1)
	c.roster.MarkDeleted()
	c.out.Put(valueDeleted, journal.Number(uint64(c.deletedAt)))
	c.out.Batch().DeleteContents = true
	c.out.MakeStrict()
	c.outbox.ReadMarks().ResetRead() // it may have been held back
	c.outbox.DropContents()
	_ = c.Leave(now) // a device that cannot write is not needed
	return nil
}

// IsDeleted reports whether Delete was called on a stored chat.
func IsDeleted(saved *journal.Saved) bool { return len(saved.Values[valueDeleted]) > 0 }

// IsNeeded reports whether a chat that the user has deleted must keep running in the background. The other members
// need it until they have learned that this device left and have replaced it as a Raft voter.
func (c *Chat) IsNeeded() bool {
	return !c.facts.Gone() && !c.isLastMember() && c.facts.FatalError() == nil
}

// Remnant returns a write batch that erases a stored chat, leaving only a small record (the remnant). If this
// device later rejoins, that record prevents it from reusing a sequence number or voting twice in a Raft term.
func Remnant(saved *journal.Saved, log journal.Log, self demes.DeviceID) (*journal.Batch, error) {
	last, err := lastSettled(saved, log, self)
	if err != nil {
		return nil, err
	}
	votes := voting.ReadRecords(saved.Values[voting.ValueRecords])
	if line, last, voted := voting.StoredVote(saved); voted {
		votes[line] = last
	}
	// The remnant holds this device's uncommitted encrypted events and a few counters.
	return &journal.Batch{
		Chat: saved.Chat, DeleteAll: true,
		Put: append(session.OwnRoster(saved.Values, self), // so that the user's other devices can follow it back
			journal.Put{Key: valueRemnant, Data: slices.Concat(self[:], journal.Number(last))},
			journal.Put{Key: voting.ValueRecords, Data: voting.WriteRecords(votes)},
		),
		Events: slices.DeleteFunc(slices.Clone(saved.Tail), func(e *demes.Event) bool { return e.ID.Device != self }),
	}, nil
}

// IsRemnant reports whether saved is only the minimal record left after a chat was deleted.
func IsRemnant(saved *journal.Saved) bool { return len(saved.Values[valueRemnant]) > 0 }

// lastSettled returns the sequence number of device d's last committed event in a stored chat.
func lastSettled(saved *journal.Saved, log journal.Log, d demes.DeviceID) (seq uint64, _ error) {
	if number, is := bytes.CutPrefix(saved.Values[valueRemnant], d[:]); is {
		return journal.ReadNumber(number), nil
	}
	state, _ := snapshots.StoredState(saved) // a corrupt state lists no members
	for _, m := range state.GetMembers() {
		if wire.Device(m.GetDevice()) == d {
			seq = m.GetLastSeq()
		}
	}
	for _, gone := range state.GetGone() {
		if wire.Device(gone.GetDevice()) == d {
			seq = max(seq, gone.GetLastSeq())
		}
	}
	for ; ; seq++ { // the log may extend beyond the saved state
		if entry, known, err := log.Event(saved.Chat, demes.EventID{Device: d, Seq: seq + 1}); err != nil || !known || entry.Index == 0 {
			return seq, err
		}
	}
}

// CheckRemnant returns a user-facing error if it is unsafe to rejoin a chat that the user had deleted. saved is
// the remnant, the small record that the deletion left behind.
func (c *Chat) CheckRemnant(saved *journal.Saved) error {
	last, err := lastSettled(saved, c.facts.Store(), c.facts.Self())
	if err != nil {
		return err
	}
	// If the rejoined chat lacks events that this device committed earlier, the device would reuse their sequence
	// numbers.
	if seq, _ := c.facts.Pending().End(c.facts.State(), c.facts.Self()); seq < last {
		return demes.Problem(demes.CodeWrongPhase, "These members lack things that you wrote before you deleted the chat",
			"Use the link again when they have been online together with the others.")
	}
	return nil
}

// DeletedAt returns the time at which the user deleted the chat, in Unix ms, or 0 if it is not deleted.
func (c *Chat) DeletedAt() int64 { return c.deletedAt }
