package replication

import (
	"bytes"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// StepHave compares a peer's version vector with the local one, sends the events that the peer lacks, and requests
// what this device lacks. The caller has already recorded the peer's log position.
func (r *Replication) StepHave(from demes.DeviceID, m *wire.Have) {
	if !m.GetAnswer() {
		r.progress.Of(from).endPause()
	}
	p := r.peers.Peer(from)
	behind := false
	theirs := map[demes.DeviceID]uint64{}
	for _, raw := range m.GetMarks() {
		mark := wire.GetMark(raw)
		theirs[mark.Device] = mark.Seq
		p.RecordHeld(demes.EventID{Device: mark.Device, Seq: mark.Seq})
		if seq, _ := r.facts.Pending().End(r.facts.State(), mark.Device); seq < mark.Seq && r.facts.State().Members[mark.Device] != nil {
			behind = true
		}
	}
	if own := r.facts.Pending().Get(demes.EventID{Device: r.facts.Self(), Seq: m.GetRemembered()}); own != nil && own.Hash == wire.HashOf(m.GetRememberedHash()) {
		p.RecordHeld(own.ID) // it may have settled there, and then no mark names it
	} else if me := r.facts.State().Members[r.facts.Self()]; me != nil && m.GetRemembered() <= me.LastSeq {
		p.RecordHeld(demes.EventID{Device: r.facts.Self(), Seq: m.GetRemembered()}) // a move may make it pending again
	}
	r.sendCarried(from, theirs)
	r.push(from, theirs)
	if !bytes.Equal(m.GetLines(), r.facts.Lines().Digest()) && len(r.facts.Lines().Known) > 0 {
		r.peers.Send(from, &wire.Frame{Kind: &wire.Frame_Lines{Lines: r.facts.Lines().Wire()}})
	}
	same := min(r.facts.State().Head.Index, r.facts.Lines().SharedUpTo(p.Head().Line, r.facts.State().Head.Line)) // what both can have
	if !m.GetAnswer() || r.peers.SettledBy(from)+r.peers.LagLimit(from) < same {
		r.peers.SendHave(from, true)
	} else if behind {
		r.peers.SendHave(from, false)
	}
	if p.Head() == r.facts.State().Head && r.facts.IsDurable() {
		sent := r.progress.Of(from)
		sent.live, sent.cursor = true, p.Head().Index
	}
	if r.peers.SettledBy(from) > r.facts.State().Head.Index+r.peers.LagLimit(r.facts.Self()) {
		r.Request(from)
	}
}

// CompareWithin schedules a comparison of version vectors with a device in wait ms, unless one is scheduled
// sooner.
func (r *Replication) CompareWithin(d demes.DeviceID, wait int64) {
	r.progress.Of(d).scheduleCompare(r.facts.Now().Mono + wait)
}

// CompareAt returns the time at which the next comparison of version vectors is due, in monotonic ms, or 0 if none
// is scheduled.
func (r *Replication) CompareAt() (next int64) {
	for d, p := range r.progress.All() {
		if p.compareAt != 0 && r.peers.IsConnected(d) && r.facts.State().Includes(d) {
			next = session.Earlier(next, p.compareAt)
		}
	}
	return next
}

// Compare sends this device's version vector to each connected peer whose comparison is due.
func (r *Replication) Compare() {
	for _, d := range r.peers.ConnectedPeers() {
		if p := r.progress.Of(d); p.compareAt != 0 && p.compareAt <= r.facts.Now().Mono {
			p.compareAt = 0
			r.peers.SendHaveNow(d)
		}
	}
}
