package chat

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/snapshots"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Keys of the stored values.
var (
	// how many bytes a keeper retains
	valueRetainedSize = storekey.NewChat("shelf", storekey.OfChat, storekey.KeptOnRejoin)
	// when it last got an event, Unix ms
	valueLastEventAt = storekey.NewChat("shelf.heard", storekey.OfChat, storekey.KeptOnRejoin)
	// the log time at which the chat last had a timer
	valueTimedAt = storekey.NewChat("shelf.timed", storekey.OfChat, storekey.KeptOnRejoin)
)

// Retention limits of a keeper (keyless storage peer), per chat. Members retain everything.
const (
	MaxShelf        = 64 << 20               // bytes of settled log retained, the same as may be pending; the oldest entries are evicted first
	RetentionPeriod = session.ServiceTimeout // ms that a member can be offline and still receive everything
	timedRetention  = 30 * 24 * 3_600_000    // the same for what may have a timer
	PruneInterval   = 600_000                // ms between checks for entries that every member has
	pruneRetryDelay = 1_000                  // ms until the next check if the log is too large, or not stored yet
)

// retention prunes the settled log of a keeper (keyless storage peer). It deletes entries that every member has,
// and entries beyond the age or size limit.
type retention struct {
	facts  *session.Facts
	peers  *session.Peers
	hosts  *session.Hosts
	status *session.Status
	out    *session.Turn

	snapshots   *snapshots.Snapshots
	size        int   // bytes of the entries
	lastEventAt int64 // approximate Unix ms when the last event became pending
	timedAt     int64 // log time of the last entry before which, or after which, the chat had a timer; 0: none
	hadTimer    bool  // after the last entry
	pruneAt     int64 // Mono ms of the next pruning
}

// due returns the time at which this keeper (storage-only peer) next prunes its log, in monotonic ms. It returns 0
// on any other device.
func (h *retention) due() int64 {
	if !h.facts.IsKeeper() {
		return 0
	}
	return h.pruneAt
}

// restore loads the persisted log size and time of last activity after a restart.
func (h *retention) restore(values journal.Values) {
	h.size, h.lastEventAt = int(journal.ReadNumber(values[valueRetainedSize])), int64(journal.ReadNumber(values[valueLastEventAt]))
	h.timedAt, h.hadTimer = int64(journal.ReadNumber(values[valueTimedAt])), h.hasTimer()
}

func (h *retention) hasTimer() bool { return h.facts.State().Settings.DisappearAfter > 0 }

// recordTimer persists the log time while the chat has a timer, and when that is turned off.
func (h *retention) recordTimer() {
	if h.hasTimer() || h.hadTimer {
		h.timedAt = h.facts.State().LogMs
		h.out.Put(valueTimedAt, journal.Number(uint64(max(h.timedAt, 0))))
	}
	h.hadTimer = h.hasTimer()
}

// isExpired reports whether what arrived at a Unix time in ms is past its retention. A keeper cannot see a message's own
// timer, whose author may have missed for a while that the chat's was turned off.
func (h *retention) isExpired(at int64, mayBeTimed bool) bool {
	period := int64(RetentionPeriod)
	wasTimed := h.timedAt != 0 && at <= h.timedAt+timedRetention
	if mayBeTimed || wasTimed || h.hasTimer() {
		period = timedRetention
	}
	return h.facts.Now().Wall >= at+period
}

// recordActivity persists the arrival time of the latest uncommitted event, if this device is a keeper
// (storage-only peer). It writes at most once per PruneInterval.
func (h *retention) recordActivity() {
	if now := h.facts.Now().Wall; h.facts.IsKeeper() && (now >= h.lastEventAt+PruneInterval || now < h.lastEventAt) {
		h.lastEventAt = now
		h.out.Put(valueLastEventAt, journal.Number(uint64(now)))
	}
}

// dropAbandoned deletes all uncommitted events if no new event has arrived for their retention. The events cannot
// expire one by one, since no peer accepts an event without its predecessors.
func (h *retention) dropAbandoned() {
	if h.lastEventAt == 0 && h.facts.Pending().Len() > 0 { // an earlier release has stored them
		h.recordActivity()
	}
	maySetTimer := func(e *demes.Event) bool { return e.Kind == demes.KindSettings }
	if !h.isExpired(h.lastEventAt, slices.ContainsFunc(h.facts.Pending().InOrder(), maySetTimer)) {
		return
	}
	for _, d := range demes.SortedDevices(h.facts.Pending().Logs) {
		h.out.Batch().Drop = append(h.out.Batch().Drop, h.facts.Pending().Drop(d)...)
	}
}

// add adjusts the persisted byte count of the log by the given size, which is negative for deleted entries. It
// schedules early pruning if the log is too large. It does nothing unless this device is a keeper (storage-only
// peer).
func (h *retention) add(size int) {
	if !h.facts.IsKeeper() {
		return
	}
	h.recordTimer()
	h.size += size
	h.out.Put(valueRetainedSize, journal.Number(uint64(max(h.size, 0))))
	if h.size > MaxShelf {
		h.pruneAt = min(h.pruneAt, h.facts.Now().Mono+pruneRetryDelay)
	}
}

// sizeOf returns the size of a log entry in bytes, as counted against the log retention limit.
func sizeOf(entry journal.Entry) int {
	if entry.Event == nil {
		return len(entry.Record)
	}
	return entry.Event.Size()
}

// prune deletes the log entries that this keeper (storage-only peer) no longer needs to retain.
func (h *retention) prune() {
	h.pruneAt = h.facts.Now().Mono + PruneInterval
	if h.facts.IsSwitchingLine() || !h.facts.IsDurable() {
		h.pruneAt = h.facts.Now().Mono + pruneRetryDelay
		return
	}
	h.dropAbandoned()
	// Request the members' log positions for the next run. To save power, skip an up-to-date member if either side is
	// asleep.
	for _, d := range h.peers.ConnectedMembers() {
		if sleeps := h.hosts.IsAsleep(d) || h.hosts.IsAsleep(h.facts.Self()); !sleeps || h.peers.SettledBy(d) != h.facts.State().Head.Index {
			h.peers.SendHave(d, false)
		}
	}
	upTo, size := h.pruneBound()
	if upTo < h.facts.Log().First() || h.snapshots.Compact(upTo) != nil {
		return // nothing to delete, or a disk error; the next run retries
	}
	h.status.SetFirst(upTo + 1)
	h.out.Batch().DropSettled = upTo
	h.add(-size)
}

// pruneBound returns the last index of the log prefix that can be deleted, and the size of that prefix in bytes.
func (h *retention) pruneBound() (upTo uint64, size int) {
	everybody, most := h.heldByAll(), MaxShelf
	if h.size > most {
		most = MaxShelf / 4 * 3 // leave headroom, so that pruning is not due again immediately
	}
	for upTo = h.facts.Log().First() - 1; ; {
		entries, err := h.facts.Store().Settled(h.facts.ChatID(), upTo+1, wire.MaxBatch)
		if err != nil || len(entries) == 0 {
			return upTo, size
		}
		for _, entry := range entries {
			if entry.Index > everybody && !h.isExpired(entry.LogMs, false) && h.size-size <= most {
				return upTo, size
			}
			upTo, size = entry.Index, size+sizeOf(entry)
		}
	}
}

// heldByAll returns the index up to which every member is known to have the committed log.
func (h *retention) heldByAll() uint64 {
	index := h.facts.State().Head.Index
	for d, m := range h.facts.State().Members {
		if !m.Leaving {
			index = min(index, h.peers.SettledBy(d))
		}
	}
	return index
}
