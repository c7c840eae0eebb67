package node

import (
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/inspect/otlp"
	"github.com/demes-chat/demes/internal/node/journey"
	"github.com/demes-chat/demes/internal/node/spans"
)

const (
	// maxFlights bounds the unsettled messages of a chat that are timed. Some never settle, so all
	// are forgotten then.
	maxFlights = 8192
	// fewFlights is how many a chat keeps room for when none is left.
	fewFlights = 64
	// catchUpTime is how long after a connection began it may bring what has waited, in milliseconds.
	catchUpTime = 2_000
)

// Exporter takes the spans of messages to a collector.
type Exporter interface {
	// Add takes a span. It does not block.
	Add(otlp.Span)
	// Totals returns how many spans the collector has taken, and how many were given up.
	Totals() (sent, dropped uint64)
}

// flights are the messages of a chat between their sealing or arrival and their settling. They
// turn the notes of journeys into the node's numbers, and into spans. Only the chat's goroutine uses them.
type flights struct {
	open   map[demes.EventID]*flight
	grown  bool // open has held more than fewFlights
	waited bool // the frame that the chat was handed last is part of a catch-up
	clocks spans.Clocks
}

// flight is one message on its way through this device.
type flight struct {
	here   time.Time      // when it was sealed, or arrived
	from   demes.DeviceID // zero: it is this device's own
	waited bool
	shown  time.Time // zero: not yet

	opened bool          // what follows is set: that needs the event, which a note does not have
	queued time.Duration // from sending to sealing, if it is this device's own
	part   *spans.Part   // nil: it is not exported
}

// timeFrame notes whether the messages of a frame have waited for this device.
func (r *runner) timeFrame(now demes.Now, f peerFrame) {
	young := now.Mono-r.contacts.connectedAt < catchUpTime
	r.flights.waited = f.frame.GetSettled().GetAnswer() || young
}

// timeNote takes a note of a message that is not settled.
func (r *runner) timeNote(n journey.Note) {
	all := &r.flights
	switch n.What {
	case journey.Sealed, journey.Received:
		cameBack := n.What == journey.Received && n.Message.Device == r.me.Device // to a restored profile
		if f := all.open[n.Message]; cameBack || f != nil && f.opened {
			return
		}
		if all.open == nil || len(all.open) >= maxFlights {
			all.open = map[demes.EventID]*flight{}
		}
		all.open[n.Message] = &flight{here: n.At, from: n.Peer, waited: all.waited}
		all.grown = all.grown || len(all.open) > fewFlights
	case journey.Shown:
		if f := all.open[n.Message]; f != nil {
			f.shown = n.At
			if e := r.chat.Facts().Pending().Get(n.Message); e != nil { // otherwise it settles in this turn
				r.openFlight(f, e)
			}
		}
	}
}

// timeSettled ends the flight of a message.
func (r *runner) timeSettled(e *demes.Event) {
	all := &r.flights
	f := all.open[e.ID]
	if f == nil {
		return
	}
	if delete(all.open, e.ID); len(all.open) == 0 && all.grown {
		all.open, all.grown = nil, false
	}
	took := time.Since(f.here)
	r.openFlight(f, e)
	r.stats.delaysOf(f).settled.add(f.queued + took)
	if f.part != nil && !r.hides(f) {
		r.export.Add(f.part.Settle(took))
	}
}

// openFlight counts and exports what has happened until a message was shown, once.
func (r *runner) openFlight(f *flight, e *demes.Event) {
	if f.opened {
		return
	}
	f.opened = true
	if f.from.IsZero() {
		f.queued = max(0, r.sinceSending(e, f.here))
	}
	if !f.shown.IsZero() {
		r.stats.delaysOf(f).shown.add(f.queued + f.shown.Sub(f.here))
	}
	if r.export != nil && !r.hides(f) {
		r.exportFlight(f, e)
	}
}

// hides reports whether members would not be told the times of a flight. They may read the collector.
func (r *runner) hides(f *flight) bool {
	return r.chat.Roster().IsSilent() || r.hiding.Covers([]journey.Step{{At: r.clock.At(f.here)}})
}

// exportFlight exports only this device's own times. Whom it sent a message to, and when, would tell
// when those were online.
func (r *runner) exportFlight(f *flight, e *demes.Event) {
	after, clock := f.queued, spans.Agreed
	if !f.from.IsZero() {
		author, hosting := e.ID.Device, r.chat.Hosting()
		way := time.Duration(hosting.RoundTripUs(f.from, author)+hosting.RoundTripUs(r.me.Device, f.from)) * time.Microsecond / 2
		after, clock = r.flights.clocks.Took(author, spans.Arrival{At: f.here, Lag: r.sinceSending(e, f.here), Way: way, Waited: f.waited})
	}
	part, possible := spans.Of(e, r.me.Device, after)
	if !possible {
		return
	}
	f.part = &part
	if f.from.IsZero() {
		r.export.Add(part.Send(f.shown.Sub(f.here), r.role()))
		r.export.Add(part.Seal())
		return
	}
	r.export.Add(part.Deliver(f.from, r.role(), clock))
	if !f.shown.IsZero() {
		r.export.Add(part.Show(f.shown.Sub(f.here)))
	}
}

// role is what this device is in the chat.
func (r *runner) role() string {
	switch {
	case r.keeper:
		return "keeper"
	case r.chat.Hosts().Raft().IsHost():
		return "host"
	}
	return "member"
}

// sinceSending compares an instant on the node's wall clock with the time of sending that an event
// states. That clock has only milliseconds, and tests set it wrong.
func (s *services) sinceSending(e *demes.Event, at time.Time) time.Duration {
	before, wall, after := time.Now().UnixMilli(), s.now().Wall, time.Now().UnixMilli()
	skew := wall - min(max(wall, before), after)
	return at.Sub(time.UnixMilli(e.SentAt - skew))
}
