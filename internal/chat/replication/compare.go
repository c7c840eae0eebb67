package replication

import (
	"bytes"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// StepHave compares what another device has with what this one has, and sends what it lacks. The caller
// has noted its head.
func (r *Replication) StepHave(from demes.DeviceID, m *wire.Have) {
	p := r.s.Peer(from)
	behind := false
	theirs := map[demes.DeviceID]uint64{}
	for _, raw := range m.GetMarks() {
		mark := wire.GetMark(raw)
		theirs[mark.Device] = mark.Seq
		p.NoteHeld(demes.EventID{Device: mark.Device, Seq: mark.Seq})
		if seq, _ := r.s.Pending().End(r.s.State(), mark.Device); seq < mark.Seq && r.s.State().Members[mark.Device] != nil {
			behind = true
		}
	}
	if own := r.s.Pending().Get(demes.EventID{Device: r.s.Self(), Seq: m.GetRemembered()}); own != nil && own.Hash == wire.HashOf(m.GetRememberedHash()) {
		p.NoteHeld(own.ID) // it may have settled there, and then no mark names it
	} else if me := r.s.State().Members[r.s.Self()]; me != nil && m.GetRemembered() <= me.LastSeq {
		p.NoteHeld(demes.EventID{Device: r.s.Self(), Seq: m.GetRemembered()}) // a move may make it pending again
	}
	r.push(from, theirs)
	if !bytes.Equal(m.GetLines(), r.s.Lines().Digest()) && len(r.s.Lines().Known) > 0 {
		r.s.Send(from, &wire.Frame{Kind: &wire.Frame_Lines{Lines: r.s.Lines().Wire()}})
	}
	same := min(r.s.State().Head.Index, r.s.Lines().SharedUpTo(p.Head().Line, r.s.State().Head.Line)) // what both can have
	if !m.GetAnswer() || r.s.SettledBy(from)+r.s.Lag(from) < same {
		r.s.SendHave(from, true)
	} else if behind {
		r.s.SendHave(from, false)
	}
	if p.Head() == r.s.State().Head && r.s.IsDurable() {
		sent := r.peers.Of(from)
		sent.live, sent.cursor = true, p.Head().Index
	}
	if r.s.SettledBy(from) > r.s.State().Head.Index+r.s.Lag(r.s.Self()) {
		r.Request(from)
	}
}

// CompareWithin has version vectors compared with a device after some ms, unless that is planned sooner.
func (r *Replication) CompareWithin(d demes.DeviceID, wait int64) {
	r.peers.Of(d).compareBy(r.s.Now().Mono + wait)
}

// CompareAt returns when Compare is due, in Mono ms; 0: never.
func (r *Replication) CompareAt() (next int64) {
	for d, p := range r.peers.All() {
		if p.compareAt != 0 && r.s.IsConnected(d) && r.s.State().Includes(d) {
			next = session.Earlier(next, p.compareAt)
		}
	}
	return next
}

// Compare sends what this device has to the members with whom it is time to compare.
func (r *Replication) Compare() {
	for _, d := range r.s.ConnectedPeers() {
		if p := r.peers.Of(d); p.compareAt != 0 && p.compareAt <= r.s.Now().Mono {
			p.compareAt = 0
			r.s.SendHaveNow(d)
		}
	}
}
