package journey

import (
	"context"
	"crypto/ed25519"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// stepsTimeout limits the request for a device's own steps, and hopsTimeout the request for its sends to other
	// devices.
	stepsTimeout = 2500 * time.Millisecond
	hopsTimeout  = 1500 * time.Millisecond
	// The first response is delayed by opening a stream and by the chat's goroutine. So up to maxProbes further
	// requests are sent, within probeWindow, only to measure the round trip.
	maxProbes   = 3
	probeWindow = 700 * time.Millisecond
	// maxReceivers limits the permits in a request: the devices of a chat, plus its keepers.
	maxReceivers = 264
	// maxAge limits the durations in a response, so that their sums do not overflow.
	maxAge = 10 * 365 * 24 * time.Hour
	// permitSize is the length of a permit, which is an Ed25519 signature.
	permitSize = ed25519.SignatureSize
)

// ErrOffline is returned by Collector.Dial for a device that cannot be reached.
var ErrOffline = errors.New("not connected")

// Device is a device that appears in a trace.
type Device struct {
	ID   demes.DeviceID
	Name string
	Skip demes.GapReason // why the device is not queried; empty if it is
}

// Collector gathers the trace of one message from the devices of a chat.
type Collector struct {
	Question
	Devices []Device // including the requester
	Own     Report   // the requester's own report
	Key     ed25519.PrivateKey
	Clock   *Clock
	Wall    func() time.Time
	// Dial opens a stream to a device and sends the first request. The stream is closed when ctx ends.
	Dial func(ctx context.Context, to demes.DeviceID, ask *wire.JourneyAsk) (wire.Exchange, error)
}

// witness is a device that is queried for a message trace, with its responses. Its times are on its own clock,
// with the first response at 0.
type witness struct {
	Device
	gap    demes.GapReason
	open   bool // it does not hide its times
	steps  []Step
	sent   []Step
	waited time.Duration // before it sealed the message
	permit []byte
	stream wire.Exchange // nil if no further requests are possible
	cancel func()        // closes the stream

	measured    bool
	zero        time.Duration // the device's time 0 on the requester's clock
	uncertainty time.Duration // the maximum error of zero
}

// Collect builds the delivery trace of a message: when each device sent, received and showed it. It queries the
// chat's devices concurrently and merges the responses that arrive in time.
func (a Collector) Collect(ctx context.Context) demes.Trace {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	all := make([]*witness, len(a.Devices))
	var work sync.WaitGroup
	for i, d := range a.Devices {
		w := &witness{Device: d, gap: d.Skip}
		all[i] = w
		switch {
		case d.Skip != "":
		case d.ID == a.Asker:
			a.collectOwn(w)
		default:
			work.Go(func() { a.requestSteps(ctx, w) })
		}
	}
	work.Wait()
	for _, w := range all {
		if permits := permitsFor(w, all); len(permits) > 0 && w.ID == a.Asker {
			w.sent = shifted(a.Own.permittedAttempts(a.Question, permits), -w.zero)
		} else if len(permits) > 0 && w.stream != nil {
			work.Go(func() { a.requestSends(w, permits) })
		}
	}
	work.Wait()
	return timeline(a.Question, all, a.Wall().Add(-a.Clock.Now()))
}

// collectOwn fills w with this device's own timings for the traced message: when it was created, received, shown
// and committed.
func (a Collector) collectOwn(w *witness) {
	w.zero, w.open, w.gap, w.permit = a.Clock.Now(), true, gapOf(a.Own.Lack), a.signPermit(a.Key)
	w.steps, w.waited = shifted(a.Own.localSteps(), -w.zero), a.Own.Waited
}

func shifted(steps []Step, by time.Duration) []Step {
	for i := range steps {
		steps[i].At += by
	}
	return steps
}

// requestSteps fetches a peer's timings for the traced message (received, shown, committed) and estimates the
// peer's clock offset. w identifies the peer and receives the results. On failure, w.gap holds the reason.
func (a Collector) requestSteps(ctx context.Context, w *witness) {
	ctx, w.cancel = context.WithCancel(ctx)
	defer time.AfterFunc(stepsTimeout, w.cancel).Stop()
	begun := a.Clock.Now()
	with, err := a.Dial(ctx, w.ID, &wire.JourneyAsk{Message: wire.PutRef(a.Message)})
	var answer *wire.JourneyAnswer
	w.stream = with
	if err == nil {
		answer, err = a.receive(w, begun)
	}
	if err == nil {
		err = w.applyResponse(answer, w.ID == a.Message.Device)
	}
	if err != nil {
		w.gap, w.open, w.stream = gapFromError(err), false, nil
		return
	}
	if w.gap != "" && w.gap != demes.GapRestarted && w.gap != demes.GapForgotten {
		w.stream = nil
	}
	// Send empty requests to measure the round trip, which refines the clock offset.
	for i := 0; i < maxProbes && w.stream != nil; i++ {
		if i > 0 && a.Clock.Now()-begun >= probeWindow {
			break
		}
		a.exchange(w, &wire.JourneyAsk{})
	}
}

// requestSends asks the peer w when it sent the traced message to other devices, and stores the times in w.sent.
// The peer discloses a send only if permits includes the receiver's signed consent.
func (a Collector) requestSends(w *witness, permits []*wire.JourneyPermit) {
	defer time.AfterFunc(hopsTimeout, w.cancel).Stop()
	timings := a.exchange(w, &wire.JourneyAsk{Permits: permits}).GetTimings()
	sent, err := decodeSteps(timings, maxAttempts*len(permits))
	if err == nil && !slices.ContainsFunc(sent, func(s Step) bool { return s.What != Sent }) {
		w.sent = sent
	}
}

// exchange sends a follow-up request for message timings on w's open stream, and returns the response. On error it
// returns nil and stops using the stream.
func (a Collector) exchange(w *witness, ask *wire.JourneyAsk) (answer *wire.JourneyAnswer) {
	asked := a.Clock.Now()
	err := w.stream.Send(wire.Marshal(ask))
	if err == nil {
		answer, err = a.receive(w, asked)
	}
	if err != nil {
		w.stream = nil
	}
	return answer
}

// receive reads the response to a request for message timings from w's stream. It uses the round-trip time,
// measured from sentAt, to refine the estimate of the remote device's clock offset. As in NTP, the fastest round
// trip determines the estimate.
func (a Collector) receive(w *witness, sentAt time.Duration) (*wire.JourneyAnswer, error) {
	raw, err := w.stream.Receive(maxMessage)
	half := (a.Clock.Now() - sentAt) / 2
	if err != nil {
		return nil, err
	}
	answer := &wire.JourneyAnswer{}
	if err := wire.Unmarshal(raw, answer); err != nil {
		return nil, err
	}
	if answer.GetSinceUs() > uint64(streamTimeout.Microseconds()) {
		return nil, wire.ErrInvalid
	}
	if !w.measured || half < w.uncertainty {
		w.measured, w.uncertainty = true, half
		w.zero = sentAt + half - time.Duration(answer.GetSinceUs())*time.Microsecond
	}
	return answer, nil
}

// applyResponse validates the timing records that a device reported for a message, and stores them in w. It
// returns an error if the records are in an impossible order. isAuthor is true if the device wrote the message.
func (w *witness) applyResponse(answer *wire.JourneyAnswer, isAuthor bool) error {
	steps, err := decodeSteps(answer.GetTimings(), 3)
	if err != nil {
		return err
	}
	for i, s := range steps {
		validArrival := i == 0 && s.isArrival() && (s.What == Sealed) == isAuthor
		fits := s.What == Shown || s.What == Settled || validArrival
		outOfOrder := i > 0 && s.What <= steps[i-1].What
		beforeArrival := i > 0 && steps[0].isArrival() && s.At < steps[0].At
		if !fits || outOfOrder || beforeArrival {
			return wire.ErrInvalid
		}
	}
	if answer.GetLack() == wire.JourneyAnswer_NONE && !slices.ContainsFunc(steps, Step.isArrival) {
		return wire.ErrInvalid
	}
	w.steps, w.gap = steps, gapOf(answer.GetLack())
	w.waited = time.Duration(min(answer.GetWaitedMs(), uint64(maxAge.Milliseconds()))) * time.Millisecond
	w.open = w.gap == "" || w.gap == demes.GapRestarted || w.gap == demes.GapForgotten
	if len(answer.GetPermit()) == permitSize {
		w.permit = answer.GetPermit()
	}
	return nil
}

// decodeSteps decodes the timing records that a peer reported for a message. The decoded times are negative
// offsets from the time of the peer's response. It fails if a record is invalid or the number of records exceeds
// the limit.
func decodeSteps(timings []*wire.JourneyTiming, limit int) (steps []Step, err error) {
	if len(timings) > limit {
		return nil, wire.ErrTooLarge
	}
	for _, n := range timings {
		if n.GetWhat() < uint32(Sealed) || n.GetWhat() > uint32(Settled) || n.GetAgeUs() > uint64(maxAge.Microseconds()) {
			return nil, wire.ErrInvalid
		}
		steps = append(steps, Step{What: StepKind(n.GetWhat()), Peer: wire.Device(n.GetPeer()), At: -time.Duration(n.GetAgeUs()) * time.Microsecond})
	}
	return steps, nil
}

// source returns the peer from which w's device says it received the message, or the zero ID if it named none.
func (w *witness) source() (from demes.DeviceID) {
	if len(w.steps) > 0 && w.steps[0].What == Received && w.steps[0].Peer != w.ID {
		from = w.steps[0].Peer
	}
	return from
}

// permitsFor returns the permits issued by the devices that received a message from the given sender. A permit is
// a signature that allows the sender to disclose when it sent the message to the signer.
func permitsFor(sender *witness, all []*witness) (permits []*wire.JourneyPermit) {
	for _, w := range all {
		if w.source() == sender.ID && w.permit != nil {
			permits = append(permits, &wire.JourneyPermit{Device: w.ID[:], Signature: w.permit})
		}
	}
	return permits
}

// gapOf converts the reason why a device has no timings for a message from its wire form to its UI form.
func gapOf(lack wire.JourneyAnswer_Lack) demes.GapReason {
	switch lack {
	case wire.JourneyAnswer_NONE:
		return ""
	case wire.JourneyAnswer_NOT_ARRIVED:
		return demes.GapNotArrived
	case wire.JourneyAnswer_RESTARTED:
		return demes.GapRestarted
	case wire.JourneyAnswer_FORGOTTEN:
		return demes.GapForgotten
	case wire.JourneyAnswer_DELETED:
		return demes.GapDeleted
	case wire.JourneyAnswer_BEFORE_YOU:
		return demes.GapBeforeYou
	case wire.JourneyAnswer_BUSY:
		return demes.GapBusy
	}
	return demes.GapHidden // also for reasons added by later releases
}

// gapFromError converts the error from requesting a device's message timings to the reason that the UI shows for
// the missing timings.
func gapFromError(err error) demes.GapReason {
	switch {
	case errors.Is(err, ErrOffline):
		return demes.GapOffline
	case errors.Is(err, wire.ErrInvalid), errors.Is(err, wire.ErrMalformed), errors.Is(err, wire.ErrTooLarge):
		return demes.GapContradictory
	}
	return demes.GapNoAnswer
}
