// Package spans turns what one device did with a message into its part of a trace.
//
//	send            the author: from sending to having it stored and shown
//	├─ seal         to having it encrypted and signed
//	├─ settle       from there to its place in the order
//	└─ deliver      each device that got it from the author: from sending to the arrival
//	   ├─ show      from the arrival to the view
//	   ├─ settle    from the arrival to its place in the order
//	   └─ deliver   each device that got it from that one
//
// Its one idea: the devices share nothing but the message. Ids are hashes of it, which only who
// has the message can compute. All times count from the time of sending that it states, and
// each deliver begins right then. So no child begins before its parent, whatever the clocks say.
// Only the length of a deliver has to be estimated (clocks.go).
package spans

import (
	"crypto/sha256"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/inspect/otlp"
)

// latest bounds the time of sending, in Unix ms, so that OTLP's nanoseconds can hold it: the year 2200.
const latest = 7_258_118_400_000

// Part is what one device adds to the trace of a message.
type Part struct {
	message demes.Hash
	trace   otlp.TraceID
	self    demes.DeviceID
	sentAt  time.Time // by the author's clock
	here    time.Time // when it was sealed or arrived here, by the same clock
}

// Of returns a device's part for a message that was sealed or arrived there so long after its
// sending. It reports false if the message states an impossible time.
func Of(e *demes.Event, self demes.DeviceID, after time.Duration) (Part, bool) {
	trace := sha256.Sum256(slices.Concat([]byte("demes message trace"), e.Hash[:]))
	sentAt := time.UnixMilli(e.SentAt)
	part := Part{message: e.Hash, trace: otlp.TraceID(trace[:]), self: self, sentAt: sentAt, here: sentAt.Add(max(0, after))}
	return part, e.SentAt > 0 && e.SentAt < latest
}

// id names a step of a device. The step "" is its send or deliver.
func (p Part) id(device demes.DeviceID, step string) otlp.SpanID {
	id := sha256.Sum256(slices.Concat([]byte("demes span"), p.message[:], device[:], []byte(step)))
	return otlp.SpanID(id[:])
}

// Send is the root. The message was shown so long after it was sealed.
func (p Part) Send(shown time.Duration, role string) otlp.Span {
	return otlp.Span{
		Trace: p.trace, ID: p.id(p.self, ""), Name: "send", Kind: otlp.Producer, Start: p.sentAt, End: p.here.Add(max(0, shown)),
		Attributes: []otlp.Attribute{{Key: "demes.role", Value: role}},
	}
}

// Deliver is the way to this device, whose last hop began at another.
func (p Part) Deliver(from demes.DeviceID, role string, clock Basis) otlp.Span {
	return otlp.Span{
		Trace: p.trace, ID: p.id(p.self, ""), Parent: p.id(from, ""), Name: "deliver", Kind: otlp.Consumer, Start: p.sentAt, End: p.here,
		Attributes: []otlp.Attribute{{Key: "demes.role", Value: role}, {Key: "demes.clock", Value: string(clock)}},
	}
}

// Seal is the author's time until the message was encrypted and signed.
func (p Part) Seal() otlp.Span { return p.step("seal", p.sentAt, p.here) }

// Show is the time from the arrival to the view.
func (p Part) Show(took time.Duration) otlp.Span {
	return p.step("show", p.here, p.here.Add(max(0, took)))
}

// Settle is the time from the sealing or the arrival until the message had its place.
func (p Part) Settle(took time.Duration) otlp.Span {
	return p.step("settle", p.here, p.here.Add(max(0, took)))
}

func (p Part) step(name string, start, end time.Time) otlp.Span {
	return otlp.Span{Trace: p.trace, ID: p.id(p.self, name), Parent: p.id(p.self, ""), Name: name, Kind: otlp.Internal, Start: start, End: end}
}
