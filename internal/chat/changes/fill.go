package changes

import (
	"fmt"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature/memberlog"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Reading is a cursor over a range of the stored log whose changes have yet to be derived: the history that a
// device has fetched, or entries that an older release stored.
type Reading struct {
	snapshot *memberlog.Snapshot // before next
	next, to uint64
	position uint64 // of the last message before next

	settingsOnly bool // store only the entries that change who may invite, or the number of copies
}

// Read returns a cursor with which Backfill scans the log range [from, to] for membership and settings changes.
// The first argument is the member list just before that range.
func (c *Changes) Read(before *memberlog.Snapshot, from, to uint64) *Reading {
	r := &Reading{snapshot: before, next: from, to: to}
	if from > 1 {
		r.position = c.PositionAt(from - 1)
	}
	return r
}

// Backfill derives and persists the membership and settings changes for log entries that were stored without them.
// Each call advances the cursor r by about maxEntries entries. done is true once r has covered its whole range.
func (c *Changes) Backfill(r *Reading, maxEntries int) (done bool, _ error) {
	for r.next <= r.to {
		if maxEntries <= 0 {
			return false, nil
		}
		entries, err := c.facts.Store().Settled(c.facts.ChatID(), r.next, wire.MaxBatch)
		if err != nil {
			return false, fmt.Errorf("read the changes of the log: %w", err)
		}
		if len(entries) == 0 {
			break // this device was not a member from here on
		}
		for i := range entries[:min(uint64(len(entries)), r.to-r.next+1)] {
			entry := &entries[i]
			changes, undo := r.snapshot.Apply(entry, r.position)
			if !r.settingsOnly || slices.ContainsFunc(changes, memberlog.IsSetting) {
				c.set(c.newRecord(entry, changes, undo))
			}
			r.next, r.position = entry.Index+1, max(r.position, entry.Position)
		}
		maxEntries -= len(entries)
	}
	c.notifyAll()
	return true, nil
}

// Rebuild derives from the whole stored log the changes that Restore found missing, and persists them. start is the
// earliest state that this device has retained.
func (c *Changes) Rebuild(start *ledger.State) error {
	settingsOnly := c.restored == formatWithoutSettings
	head, first := c.facts.State().Head.Index, c.facts.Log().First()
	var parts []*Reading
	switch began := start.Head.Index; {
	case c.facts.IsKeeper():
	case first <= 1:
		parts = append(parts, c.Read(&memberlog.Snapshot{}, 1, head))
	default:
		parts = append(parts, c.Read(&memberlog.Snapshot{}, 1, first-1)) // whatever remains of an earlier membership
		if !settingsOnly {                                               // a guess must not replace a stored record
			c.recordOwnJoin(start)
			parts = append(parts, c.Read(Guess(start, first), first, began))
		}
		parts = append(parts, c.Read(memberlog.Of(start), max(began+1, first), head))
	}
	for _, part := range parts {
		part.settingsOnly = settingsOnly
		if _, err := c.Backfill(part, math.MaxInt); err != nil {
			return err
		}
	}
	c.out.Put(valueComplete, []byte{formatCurrent})
	return nil
}

// Guess estimates who the chat's members were just before a log index, from a later state. It is needed for
// history that an older release fetched.
func Guess(later *ledger.State, index uint64) *memberlog.Snapshot {
	// The estimate uses the later names and roles, and lacks the accounts of members who have since left.
	r := memberlog.Of(later)
	r.TimerMs = 0
	for d, m := range r.Devices {
		m.Leaving = false
		if m.SinceIndex < index {
			r.Devices[d] = m
		} else {
			delete(r.Devices, d)
		}
	}
	for d, gone := range later.Gone {
		if gone.Index >= index && !gone.Keeper {
			r.Devices[d] = memberlog.Device{Name: gone.Name, Role: demes.RoleMember}
		}
	}
	return r
}
