package keys

import (
	"hash/crc32"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/mls"
)

// SaveOwn persists this device's staged MLS commit, which is retained until that commit or a competing one takes
// effect in the log. event is the hash of the log event that carries the commit.
func (k *Keys) SaveOwn(event demes.Hash, staged *mls.Staged) {
	k.own = &ownCommit{event: event, staged: staged}
	if stored, err := staged.MarshalBinary(); err == nil {
		k.changes = append(k.changes, journal.SecretChange{Space: SpaceOwn, Reset: true, Put: []journal.Value{
			{Name: "event", Data: event[:]}, {Name: "staged", Data: stored},
		}})
	}
}

// When a device renews its keys. Without renewal, the keys of a device that sends nothing would never change, and
// whoever has stolen them could keep reading. A device that has just joined renews early: until its first commit,
// its leaf costs every commit one more ciphertext.
const (
	FirstRefreshDelay = 60_000                 // ms after it joined
	RefreshInterval   = 7 * 24 * 3_600_000     // ms after its last commit
	RefreshJitter     = 10 * FirstRefreshDelay // ms of random delay, so that not all devices renew at once
)

// A device that stops before its delay has passed would never renew. So each start with an overdue key halves the
// delay, which stays random. That holds only while there are new messages, because a renewal breaks a chat's silence.
const (
	minRefreshDelay = 5_000 // ms, in which a device that has just started reads its mail
	maxLateStarts   = 8     // leaves less than 3 s above minRefreshDelay
)

// PlanRefresh schedules the next renewal of this device's leaf key.
func (k *Keys) PlanRefresh() {
	if k.group == nil {
		return
	}
	leaf := k.group.Leaf(k.group.Self())
	wait := max(RefreshInterval-k.ageOf(leaf), FirstRefreshDelay)
	if leaf.Source != mls.SourceCommit && len(k.facts.State().Members) > 1 {
		wait = FirstRefreshDelay
	}
	delay := wait + k.refreshJitter()
	if k.leaf.hurries {
		delay = minRefreshDelay + (delay-minRefreshDelay)>>k.leaf.lateStarts
	}
	k.SetRefreshAt(k.facts.Now().Mono + delay)
}

// ResumeRefresh is PlanRefresh after a restart. It counts the start if the renewal is overdue, and a message has
// settled since the last start that counted.
func (k *Keys) ResumeRefresh() {
	if k.group == nil {
		return
	}
	isOverdue := k.ageOf(k.group.Leaf(k.group.Self())) >= RefreshInterval
	position := k.facts.State().Position
	k.leaf.hurries = isOverdue && position != k.leaf.position
	if k.leaf.hurries {
		k.leaf.lateStarts, k.leaf.position = min(k.leaf.lateStarts+1, maxLateStarts), position
		k.out.Put(valueLeafLate, journal.Number(k.leaf.lateStarts))
		k.out.Put(valueLeafPosition, journal.Number(position))
	}
	k.PlanRefresh()
}

// leafAge records since when this device has had its leaf key. It is persisted, so that a restart does not delay
// the renewal.
type leafAge struct {
	sum        uint64 // of the public key
	sinceMs    int64  // wall clock
	lateStarts uint64 // how many starts have counted since the renewal is overdue
	position   uint64 // of the last message at the last of them
	hurries    bool   // this start has counted
}

// loadLeafAge loads the time at which this device got its current MLS leaf key.
func loadLeafAge(saved *journal.Saved) leafAge {
	return leafAge{
		sum:        journal.ReadNumber(saved.Values[valueLeafSum]),
		sinceMs:    int64(journal.ReadNumber(saved.Values[valueLeafSince])),
		lateStarts: journal.ReadNumber(saved.Values[valueLeafLate]),
		position:   journal.ReadNumber(saved.Values[valueLeafPosition]),
	}
}

// ageOf returns how long this device has had its MLS leaf key, in ms. The first call for a key persists the
// current time as its creation time.
func (k *Keys) ageOf(leaf *mls.LeafNode) int64 {
	now, sum := k.facts.Now().Wall, uint64(crc32.ChecksumIEEE(leaf.EncryptionKey))
	// The age also restarts at 0 if the clock was set back to before the creation time.
	if sum != k.leaf.sum || now < k.leaf.sinceMs {
		if k.leaf.lateStarts > 0 {
			k.out.Put(valueLeafLate, nil)
		}
		k.leaf = leafAge{sum: sum, sinceMs: now, position: k.leaf.position}
		k.out.Put(valueLeafSum, journal.Number(sum))
		k.out.Put(valueLeafSince, journal.Number(uint64(now)))
	}
	return now - k.leaf.sinceMs
}

// LeafAge returns how long this device has had its MLS leaf key, in ms, or 0 if it has no keys.
func (k *Keys) LeafAge() int64 {
	if k.group == nil {
		return 0
	}
	return k.ageOf(k.group.Leaf(k.group.Self()))
}

// refreshJitter returns a random delay for the key renewal, in ms.
func (k *Keys) refreshJitter() int64 { return int64(k.facts.Config().Rand() % RefreshJitter) }

// SetRefreshAt schedules the renewal of this device's MLS keys for the given time, in monotonic ms. 0 cancels the
// renewal until the next MLS commit.
func (k *Keys) SetRefreshAt(at int64) { k.refreshAt = at }

// ClaimRefresh reports whether this device's key renewal is due, and if so schedules the next attempt.
func (k *Keys) ClaimRefresh() (due bool) {
	due = k.refreshAt != 0 && k.refreshAt <= k.facts.Now().Mono
	if due {
		k.SetRefreshAt(k.facts.Now().Mono + ledger.RefreshGap + k.refreshJitter())
	}
	return due
}
