package voting

import (
	"maps"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/journal"
)

// Record is what a device persists about a line (log branch) that it has left, so that it never votes twice there.
// Term is the newest term in which it may have voted. Last is the last index that it may have acknowledged.
type Record struct{ Term, Last uint64 }

// voteGivenUp is the record of a device that has permanently given up its vote: no host record can restore it.
var voteGivenUp = Record{math.MaxUint64, math.MaxUint64}

// ForgotVote reports whether this Raft voter has lost stored data, and so may have forgotten how it voted. Data is
// lost if the local log ends before the given position, which another member saw it reach.
func (v *Voting) ForgotVote(remembered demes.Head) bool {
	return v.hosts.Raft().Group() != nil && remembered.Line == v.facts.State().Head.Line && remembered.Index > v.facts.State().Head.Index
}

// GiveUpVote permanently stops this device from voting in the current Raft group, because it may have forgotten
// how it voted.
func (v *Voting) GiveUpVote() {
	v.SaveRecord(v.facts.State().Head.Line, voteGivenUp)
	v.EnterLine(nil, false)
}

// LeaveLine persists this device's last Raft term and log index when it leaves a Raft group; line is the group's
// ID. The record prevents double voting if the device later becomes a voter in that group again
// (spec/log.md#votes).
func (v *Voting) LeaveLine(line uint64) {
	was := v.left[line]
	if g := v.hosts.Raft().Group(); g != nil {
		was = Record{max(was.Term, g.Term()), max(was.Last, g.LastIndex())}
	}
	v.SaveRecord(line, was)
}

// SaveRecord persists the last term and log index that this device reached in a Raft group, to prevent double
// voting if it returns there. line is the group's ID.
func (v *Voting) SaveRecord(line uint64, was Record) {
	if v.left == nil {
		v.left = map[uint64]Record{}
	}
	v.left[line] = was
	v.hosts.Raft().SetGaveUp(v.left[v.facts.State().Head.Line] == voteGivenUp)
	v.out.Put(ValueRecords, WriteRecords(v.left))
}

// Restore loads, after a restart, the last term and log index that this device reached in each Raft group that it
// has left. These records prevent double voting.
func (v *Voting) Restore(values journal.Values) { v.left = ReadRecords(values[ValueRecords]) }

// WriteRecords encodes this device's voting records (last term and index, keyed by Raft group ID) for storage.
func WriteRecords(all map[uint64]Record) (left []byte) {
	for _, line := range slices.Sorted(maps.Keys(all)) {
		left = slices.Concat(left, journal.Number(line), journal.Number(all[line].Term), journal.Number(all[line].Last))
	}
	return left
}

// ReadRecords decodes this device's stored voting records (last term and index), keyed by Raft group ID.
func ReadRecords(left []byte) map[uint64]Record {
	out := map[uint64]Record{}
	for ; len(left) >= 24; left = left[24:] {
		out[journal.ReadNumber(left[:8])] = Record{journal.ReadNumber(left[8:16]), journal.ReadNumber(left[16:24])}
	}
	return out
}

// StoredVote returns the line in which a stored chat votes, with the record that it leaves behind there.
func StoredVote(saved *journal.Saved) (line uint64, record Record, votes bool) {
	if len(saved.Values[valueHard]) == 0 {
		return 0, Record{}, false
	}
	line = journal.ReadNumber(saved.Values[ValueLine])
	record.Term, record.Last = council.VotedTermAndIndex(ReadRaft(saved, line))
	return line, record, true
}
