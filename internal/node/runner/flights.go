package runner

import (
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/inspect/otlp"
	"github.com/demes-chat/demes/internal/node/journey"
	"github.com/demes-chat/demes/internal/node/spans"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxFlights limits how many unsettled messages of a chat are timed. Some never settle, so all are dropped when
	// the limit is reached.
	maxFlights = 8192
	// shrinkThreshold is the size beyond which the map of flights is released once it is empty.
	shrinkThreshold = 64
	// catchUpWindow is how long after a connection began its messages are treated as backlog, in milliseconds.
	catchUpWindow = 2_000
)

// Exporter sends the spans of messages to an OpenTelemetry collector.
type Exporter interface {
	// Add queues a span for export. It does not block.
	Add(otlp.Span)
	// Totals returns how many spans the collector has accepted, and how many were dropped.
	Totals() (sent, dropped uint64)
}

// flights times a chat's in-flight messages, from their encryption or arrival until they settle (commit). It turns
// trace records into the node's metrics and into spans. Only the chat's goroutine uses it.
type flights struct {
	cfg    *Config
	stats  *counters
	open   map[demes.EventID]*flight
	grown  bool // open has held more than shrinkThreshold entries
	waited bool // the chat's latest frame is part of a catch-up
	clocks spans.Clocks
}

// flight holds the timings of one message on this device.
type flight struct {
	start  time.Time      // when it was encrypted, or arrived
	from   demes.DeviceID // zero: it is this device's own
	waited bool
	shown  time.Time // zero: not yet

	reported bool          // the fields below are set; that needs the event, which a trace record lacks
	queued   time.Duration // from sending to encryption, if it is this device's own
	part     *spans.Part   // nil: it is not exported
}

// observeFrame notes whether a received frame is catch-up traffic, which must not distort latency estimates. Any
// frame that arrives soon after a connect counts as catch-up; connectedFor is the time since the last connect, in
// ms.
func (all *flights) observeFrame(f *wire.Frame, connectedFor int64) {
	all.waited = f.GetSettled().GetAnswer() || connectedFor < catchUpWindow
}

// observeStep measures how long this device takes to display a message. It starts a timer when the given record
// says that the message was encrypted or received. It reports the elapsed time when a later record says that the
// message was displayed.
func (all *flights) observeStep(c *chat.Chat, n journey.Record) {
	switch n.What {
	case journey.Sealed, journey.Received:
		cameBack := n.What == journey.Received && n.Message.Device == all.cfg.Me.Device // to a restored profile
		if f := all.open[n.Message]; cameBack || f != nil && f.reported {
			return
		}
		if all.open == nil || len(all.open) >= maxFlights {
			all.open = map[demes.EventID]*flight{}
		}
		all.open[n.Message] = &flight{start: n.At, from: n.Peer, waited: all.waited}
		all.grown = all.grown || len(all.open) > shrinkThreshold
	case journey.Shown:
		if f := all.open[n.Message]; f != nil {
			f.shown = n.At
			if e := c.Facts().Pending().Get(n.Message); e != nil { // otherwise it settles in this turn
				all.reportFlight(c, f, e)
			}
		}
	}
}

// observeSettled stops timing a message once it is committed, and records the latency as a metric and a tracing
// span.
func (all *flights) observeSettled(c *chat.Chat, e *demes.Event) {
	f := all.open[e.ID]
	if f == nil {
		return
	}
	delete(all.open, e.ID)
	if len(all.open) == 0 && all.grown {
		all.open, all.grown = nil, false
	}
	took := time.Since(f.start)
	all.reportFlight(c, f, e)
	all.stats.delaysOf(f).settled.Add(f.queued + took)
	if f.part != nil && !all.isHidden(c, f) {
		all.cfg.Export.Add(f.part.Settle(took))
	}
}

// reportFlight records in the metrics how long a message took to be displayed, and exports the message's tracing
// spans up to that point. Only the first call for a message has an effect.
func (all *flights) reportFlight(c *chat.Chat, f *flight, e *demes.Event) {
	if f.reported {
		return
	}
	f.reported = true
	if f.from.IsZero() {
		f.queued = max(0, all.sinceSending(e, f.start))
	}
	if !f.shown.IsZero() {
		all.stats.delaysOf(f).shown.Add(f.queued + f.shown.Sub(f.start))
	}
	if all.cfg.Export != nil && !all.isHidden(c, f) {
		all.exportFlight(c, f, e)
	}
}

// isHidden reports whether a message's timings must be kept from the other members for privacy. Such timings are
// not exported to OpenTelemetry either, since members may be able to read the collector.
func (all *flights) isHidden(c *chat.Chat, f *flight) bool {
	return c.Roster().IsSilent() || all.cfg.Hiding.Withholds([]journey.Step{{At: all.cfg.Clock.At(f.start)}})
}

// exportFlight exports the OpenTelemetry spans for sending or receiving a message on this device. The spans omit
// the recipients and transmission times, which would reveal when those peers were online.
func (all *flights) exportFlight(c *chat.Chat, f *flight, e *demes.Event) {
	after, clock := f.queued, spans.Agreed
	if !f.from.IsZero() {
		author, hosting := e.ID.Device, c.Hosting()
		way := time.Duration(hosting.RoundTripUs(f.from, author)+hosting.RoundTripUs(all.cfg.Me.Device, f.from)) * time.Microsecond / 2
		after, clock = all.clocks.Latency(author, spans.Arrival{At: f.start, Lag: all.sinceSending(e, f.start), Transit: way, Waited: f.waited})
	}
	part, possible := spans.Of(e, all.cfg.Me.Device, after)
	if !possible {
		return
	}
	f.part = &part
	if f.from.IsZero() {
		all.cfg.Export.Add(part.Send(f.shown.Sub(f.start), all.role(c)))
		all.cfg.Export.Add(part.Seal())
		return
	}
	all.cfg.Export.Add(part.Deliver(f.from, all.role(c), clock))
	if !f.shown.IsZero() {
		all.cfg.Export.Add(part.Show(f.shown.Sub(f.start)))
	}
}

// role returns this device's role in the chat, as a tracing attribute: "keeper" (storage-only peer), "host" (Raft
// leader) or "member".
func (all *flights) role(c *chat.Chat) string {
	switch {
	case all.cfg.IsKeeper:
		return "keeper"
	case c.Hosts().Raft().IsHost():
		return "host"
	}
	return "member"
}

// sinceSending returns the time from an event's send timestamp until the given system time. It compensates for any
// skew that a test has added to the node's wall clock.
func (all *flights) sinceSending(e *demes.Event, at time.Time) time.Duration {
	// The skew is measured against the system clock, because the node's clock has only millisecond resolution.
	before, wall, after := time.Now().UnixMilli(), all.cfg.Now().Wall, time.Now().UnixMilli()
	skew := wall - min(max(wall, before), after)
	return at.Sub(time.UnixMilli(e.SentAt - skew))
}
