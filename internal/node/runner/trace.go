package runner

import (
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/journey"
	"github.com/demes-chat/demes/internal/wire"
)

// A chat's goroutine records a trace of the messages that enter and leave the chat. The chat itself is unaware of
// it.

// recordStep appends a record, such as "sent" or "received", to the timeline of a message's delivery. It also
// passes the record to the latency metrics.
func (r *Runner) recordStep(what journey.StepKind, id demes.EventID, peer demes.DeviceID, at time.Time) {
	timing := journey.Record{What: what, Message: id, Peer: peer, At: at}
	r.traces.Add(timing)
	r.flights.observeStep(r.chat, timing)
}

// HeldSeq returns the highest sequence number up to which this device has received all of an author's events in
// the chat.
func (r *Runner) HeldSeq(author demes.DeviceID) uint64 {
	seq, _ := r.chat.Facts().Pending().End(r.chat.Facts().State(), author)
	return seq
}

// step handles one frame from a peer. It passes the frame to the chat's state machine, and records the arrival
// time of each new message in it.
func (r *Runner) step(now demes.Now, f peerFrame) error {
	if r.chat.Facts().Knows(f.from) {
		if err := r.envelopes.Open(f.from, f.frame); err != nil {
			return err
		}
	}
	r.carried = slices.DeleteFunc(wire.AppendCarried(r.carried[:0], f.frame), func(id demes.EventID) bool {
		held := r.HeldSeq(id.Device)
		if id.Seq > held && r.chat.Facts().Knows(id.Device) {
			r.traces.Follow(id.Device, held)
		}
		return id.Seq <= held
	})
	if err := r.chat.Step(now, f.from, f.frame); err != nil {
		return err
	}
	r.flights.observeFrame(f.frame, now.Mono-r.contacts.connectedAt)
	for _, id := range r.carried {
		if r.chat.Facts().Knows(f.from) && r.chat.Facts().Knows(id.Device) { // the frame itself may have added the author
			r.recordStep(journey.Received, id, f.from, f.at)
			r.traces.Follow(id.Device, id.Seq-1)
		}
	}
	return nil
}

// output collects the I/O that the chat's state machine has requested: disk writes, frames to send and UI updates.
// It reports whether there is any. It also records when each new outgoing message was encrypted.
func (r *Runner) output() (session.Output, bool) {
	signed := r.HeldSeq(r.cfg.Me.Device)
	out, any := r.chat.Output()
	if out.Batch == nil {
		return out, any
	}
	for _, e := range out.Batch.Events {
		if e.Kind == demes.KindMessage && e.ID.Device == r.cfg.Me.Device && e.ID.Seq > signed {
			r.recordStep(journey.Sealed, e.ID, demes.DeviceID{}, time.Now())
			r.traces.Follow(e.ID.Device, signed)
		}
	}
	return out, any
}

// send sends a frame to a peer, and records the send time of each message in the frame. If the transport drops the
// frame, send notifies the chat.
func (r *Runner) send(f session.Outgoing) {
	var at time.Time
	r.carried = wire.AppendCarried(r.carried[:0], f.Frame)
	if len(r.carried) > 0 {
		at = time.Now() // after Send, the frame may already have arrived
	}
	frame, err := r.envelopes.Seal(f.To, f.Frame)
	if err != nil { // the request is retried
		r.cfg.Log.Debug("a frame was not sent", "chat", r.ID.Short(), "to", f.To.Short(), "err", err)
		return
	}
	if !r.cfg.Network.Send(f.To, wire.Marshal(frame)) {
		r.stats.linkDrops.Add(1)
		r.chat.Links().Dropped(r.cfg.Now(), f.To)
		return
	}
	for _, id := range r.carried {
		r.recordStep(journey.Sent, id, f.To, at)
	}
}

// recordShown records the current time as the display time of each new message in the given UI updates. Call it
// just before the updates are published.
func (r *Runner) recordShown(notices []session.Notice) {
	if r.cfg.IsKeeper {
		return
	}
	show := func(id demes.EventID) {
		if r.traces.IsUnshown(id) && id.Seq <= r.HeldSeq(id.Device) {
			r.traces.MarkShown(id)
			r.recordStep(journey.Shown, id, demes.DeviceID{}, time.Now())
		}
	}
	for _, n := range notices { // an author's settled messages are older than the pending ones
		for _, id := range n.Ids {
			show(id)
		}
	}
	for _, n := range notices {
		if n.Kind == session.NoticeMessage {
			show(n.Event)
		}
	}
}

// isUnshownMessage reports whether a UI notification is about an incoming, uncommitted message that has not been
// displayed yet.
func (r *Runner) isUnshownMessage(n session.Notice) bool {
	isIncoming := n.Kind == session.NoticeMessage && n.Event.Device != r.cfg.Me.Device
	return isIncoming && r.traces.IsUnshown(n.Event) && r.chat.Facts().Pending().Get(n.Event) != nil
}

// recordSettled records the commit time of each message that write batch b commits to the log. b may be nil.
func (r *Runner) recordSettled(b *journal.Batch) {
	if b == nil {
		return
	}
	for i := range b.Settled {
		if e := &b.Settled[i]; e.Position != 0 {
			r.recordStep(journey.Settled, e.Event.ID, demes.DeviceID{}, time.Now())
			r.flights.observeSettled(r.chat, e.Event)
		}
	}
}

// TraceOf returns this device's records of a message. Only the chat's goroutine may call it.
func (r *Runner) TraceOf(id demes.EventID) journey.Report { return r.traces.Report(id) }
