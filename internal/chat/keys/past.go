package keys

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// A member who is behind encrypts for an epoch that has ended here. So the unused keys of an epoch stay until every
// member has passed it: this device then has all that anybody wrote in it (spec/members.md#keys). They include
// the tree keys, which restricted payloads need.

// Limits on the keys of past epochs.
const (
	MaxPastEpochs = 32
	PastKeysTTL   = 24 * 3_600_000    // ms, for those that every member has passed
	MaxPastAge    = 183 * PastKeysTTL // ms, for the others
)

// PastKeys are the keys of an earlier epoch, for messages that arrive late.
type PastKeys struct {
	epoch    uint64
	name     string // unique: epochs of different lines may have the same number
	untilMs  int64  // wall clock: PastKeysTTL after its end
	endIndex uint64 // of the commit that ended it; 0: unknown
	group    *mls.Group
	changed  bool // group has unsaved changes
}

// retainPast retains the keys of an epoch that is ending. endIndex is 0 if no commit ends it.
func (k *Keys) retainPast(group *mls.Group, endIndex uint64) {
	until, epoch, name := k.facts.Now().Wall+PastKeysTTL, group.Epoch(), ""
	for n := 0; name == "" || slices.ContainsFunc(k.past, func(p PastKeys) bool { return p.name == name }); n++ {
		name = fmt.Sprintf("%d-%d", epoch, n)
	}
	k.past = append(k.past, PastKeys{epoch: epoch, name: name, untilMs: until, endIndex: endIndex, group: group.FreezeWithTreeKeys(), changed: true})
	k.out.Put(pastDeadlines.With(name), slices.Concat(journal.Number(uint64(until)), journal.Number(endIndex)))
	for len(k.past) > MaxPastEpochs {
		k.deletePast(k.leastNeeded())
	}
	k.SchedulePrune()
}

// leastNeeded returns the position of the oldest past epoch in which no member is known to be, or else of the oldest.
func (k *Keys) leastNeeded() int {
	standings := k.standings()
	isUnused := func(p PastKeys) bool { return !standings[p.epoch] }
	return max(0, slices.IndexFunc(k.past[:len(k.past)-1], isUnused))
}

// standings returns the epochs that the other members have last been known to reach. One of whom nothing is known
// counts for the oldest past epoch.
func (k *Keys) standings() map[uint64]bool {
	standings := map[uint64]bool{}
	if k.facts.Gone() || len(k.past) == 0 {
		return standings
	}
	for d, m := range k.facts.State().Members {
		if d != k.facts.Self() && !m.Leaving {
			standings[max(k.reached[d], m.SinceEpoch, k.past[0].epoch)] = true
		}
	}
	return standings
}

// deadlines returns when each of the past epochs is deleted, in Unix ms.
func (k *Keys) deadlines() (all []int64) {
	var lowest uint64 = math.MaxUint64
	for epoch := range k.standings() {
		lowest = min(lowest, epoch)
	}
	for _, p := range k.past {
		if lowest > p.epoch || k.facts.Config().Planted.Has(planted.Premature) {
			all = append(all, p.untilMs)
		} else {
			all = append(all, p.untilMs-PastKeysTTL+MaxPastAge)
		}
	}
	return all
}

// Reached records that this device has all events that a member wrote before an epoch.
func (k *Keys) Reached(d demes.DeviceID, epoch uint64) {
	if len(k.past) == 0 || epoch <= max(k.reached[d], k.past[0].epoch) || !k.facts.State().IsMember(d) {
		return
	}
	k.reached[d] = epoch
	k.out.Put(reachedEpochs.With(d.String()), journal.Number(epoch))
	k.SchedulePrune()
}

// RecordHave is Reached for the epoch of a member's head, if this device has all that the member had written by then.
func (k *Keys) RecordHave(from demes.DeviceID, have *wire.Have) {
	head, state := wire.GetHead(have.GetHead()), k.facts.State()
	if len(k.past) == 0 || head.Line != state.Head.Line || head.Index > state.Head.Index {
		return
	}
	last, _ := k.facts.Pending().End(state, from)
	isLacking := func(raw *wire.Mark) bool { return wire.GetMark(raw).Device == from && raw.GetSeq() > last }
	if !slices.ContainsFunc(have.GetMarks(), isLacking) {
		k.Reached(from, k.epochAt(head.Index))
	}
}

// epochAt returns the epoch at a log index, or 0 if that is unknown.
func (k *Keys) epochAt(index uint64) uint64 {
	for _, p := range slices.Backward(k.past) {
		if p.endIndex != 0 && p.endIndex <= index {
			return p.epoch + 1
		}
	}
	return 0
}

// forgetReached deletes the records of Reached up to an epoch.
func (k *Keys) forgetReached(upTo uint64) {
	for _, d := range demes.SortedDevices(k.reached) {
		if k.reached[d] <= upTo {
			delete(k.reached, d)
			k.out.Put(reachedEpochs.With(d.String()), nil)
		}
	}
}

// DeleteOldestPast deletes the keys of the oldest retained epoch. There must be one.
func (k *Keys) DeleteOldestPast() { k.deletePast(0) }

func (k *Keys) deletePast(at int) {
	name := k.past[at].name
	k.past = slices.Delete(k.past, at, at+1)
	k.changes = append(k.changes, journal.SecretChange{Space: SpacePast + name, Reset: true})
	k.out.Put(pastDeadlines.With(name), nil)
	if len(k.past) == 0 {
		k.forgetReached(math.MaxUint64)
	} else {
		k.forgetReached(k.past[0].epoch)
	}
}

// Prune deletes the keys of past epochs whose retention time has expired.
func (k *Keys) Prune() {
	for at, deadline := range slices.Backward(k.deadlines()) {
		if deadline <= k.facts.Now().Wall {
			k.deletePast(at)
		}
	}
	k.SchedulePrune()
}

// SchedulePrune schedules the next pruning for when the first retained keys expire.
func (k *Keys) SchedulePrune() {
	k.pruneAt = 0
	if len(k.past) > 0 {
		k.pruneAt = slices.Min(k.deadlines())
	}
}

// PruneAt returns the time at which the first retained keys expire, in Unix ms, or 0 if none are retained.
func (k *Keys) PruneAt() int64 {
	if k.facts.Gone() && len(k.past) > 0 { // a letter can say so, without a commit
		return k.past[0].untilMs
	}
	return k.pruneAt
}

// LoadPast loads the retained keys of earlier MLS epochs. It is also called after rejoining a chat, so that the
// old keys are still deleted when they expire or have been used.
func (k *Keys) LoadPast(saved *journal.Saved) {
	for _, space := range slices.Sorted(maps.Keys(saved.Secrets)) {
		name, is := strings.CutPrefix(space, SpacePast)
		if !is {
			continue
		}
		number, _, _ := strings.Cut(name, "-")
		epoch, err1 := strconv.ParseUint(number, 10, 64)
		group, err2 := mls.Load(MlsRecords(saved.Secrets[space]), k.facts.Policy())
		if err1 != nil || err2 != nil {
			k.changes = append(k.changes, journal.SecretChange{Space: space, Reset: true})
			continue
		}
		value := saved.Values[pastDeadlines.With(name)]
		until, end := journal.ReadNumber(value), journal.ReadNumber(value[min(8, len(value)):])
		k.past = append(k.past, PastKeys{epoch: epoch, name: name, untilMs: int64(until), endIndex: end, group: group})
	}
	slices.SortFunc(k.past, func(a, b PastKeys) int {
		return cmp.Or(cmp.Compare(a.untilMs, b.untilMs), cmp.Compare(a.epoch, b.epoch))
	})
	for name, value := range saved.Values {
		text, is := reachedEpochs.Cut(name)
		if d, err := demes.ParseDeviceID(text); is && err == nil {
			k.reached[d] = journal.ReadNumber(value)
		}
	}
	k.SchedulePrune()
}
