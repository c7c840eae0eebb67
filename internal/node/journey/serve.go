package journey

import (
	"crypto/ed25519"
	"encoding/binary"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxRounds limits the responses on one stream, and streamTimeout how long the stream stays open.
	maxRounds     = 2 + maxProbes
	streamTimeout = 10 * time.Second
	// maxMessage limits a request or response, in bytes. It has room for all devices of a chat and its keepers.
	maxMessage = 64 << 10
	// A device retransmits a message until it is acknowledged, with delays of up to 5 s. A send after a gap of more
	// than attemptGap starts a new attempt. Only the last maxAttempts per receiver are reported.
	attemptGap  = 8 * time.Second
	maxAttempts = 3
)

// Question identifies a trace request: the message, and the requesting device.
type Question struct {
	Chat    demes.ChatID
	Message demes.EventID
	Asker   demes.DeviceID
}

// permitPayload returns the bytes that a device signs to permit its peers to disclose when they sent it a message.
// The bytes are the IDs of the chat, the message and the requesting device.
func (q Question) permitPayload() []byte {
	return slices.Concat(q.Chat[:], q.Message.Device[:], binary.BigEndian.AppendUint64(nil, q.Message.Seq), q.Asker[:])
}

// signPermit signs this device's consent that peers may tell q.Asker when they sent q.Message to this device. key
// is this device's private key.
func (q Question) signPermit(key ed25519.PrivateKey) []byte {
	return wire.Sign(key, wire.LabelJourney, q.permitPayload())
}

// Report is one device's trace data for a message.
type Report struct {
	Steps  []Step // oldest first
	Lack   wire.JourneyAnswer_Lack
	Waited time.Duration // from writing to sealing; 0: less than a second, or the message is another device's
}

// SetWrittenAt records in the report how long the message waited between being written by the user and being
// encrypted. A wait of under a second is ignored. writtenAt must come from the same clock as the report's other
// times.
func (a *Report) SetWrittenAt(writtenAt time.Duration) {
	if i := slices.IndexFunc(a.Steps, func(s Step) bool { return s.What == Sealed }); i >= 0 && a.Steps[i].At-writtenAt >= time.Second {
		a.Waited = a.Steps[i].At - writtenAt
	}
}

// Report returns this device's timing records for a stored message. If the record of the message's arrival was
// lost, the result's Lack field says why: the record was evicted, or the node has restarted.
func (n *Recorder) Report(id demes.EventID) Report {
	a := Report{Steps: n.Steps(id)}
	switch {
	case slices.ContainsFunc(a.Steps, Step.isArrival):
	case n.dropped:
		a.Lack = wire.JourneyAnswer_FORGOTTEN
	default:
		a.Lack = wire.JourneyAnswer_RESTARTED
	}
	return a
}

// isArrival reports whether the timing record marks when the device first had the message, by creating or
// receiving it.
func (s Step) isArrival() bool { return s.What == Sealed || s.What == Received }

// localSteps returns the records of when this device created, received, showed and committed the report's message,
// at most one of each. Sends to peers are omitted.
func (a Report) localSteps() (steps []Step) {
	var of [Settled + 1]*Step
	taken := false // the chat may ignore a frame, so use the last Received before any other step
	for i, s := range a.Steps {
		if s.What != Received || !taken {
			of[s.What] = &a.Steps[i]
		}
		taken = taken || s.What != Received
	}
	for _, what := range []StepKind{Sealed, Received, Shown, Settled} {
		if of[what] != nil {
			steps = append(steps, *of[what])
		}
	}
	return steps
}

// attempts returns the records of this device's last maxAttempts attempts to send the report's message to the
// given peer. A burst of retransmissions counts as one attempt, and only its first send is returned.
func (a Report) attempts(to demes.DeviceID) (steps []Step) {
	var last time.Duration
	for _, s := range a.Steps {
		if s.What == Sent && s.Peer == to {
			if len(steps) == 0 || s.At-last > attemptGap {
				steps = append(steps, s)
			}
			last = s.At
		}
	}
	return steps[max(0, len(steps)-maxAttempts):]
}

// Refuse declines a peer's request for a message's delivery timings, and sends the peer the reason.
func Refuse(with wire.Exchange, why wire.JourneyAnswer_Lack) error {
	return with.Send(wire.Marshal(&wire.JourneyAnswer{Lack: why}))
}

// Serve handles a peer's request for a message's delivery trace: it sends this device's timing records, then
// responds to follow-up requests on the same stream. key is this device's private key.
func Serve(with wire.Exchange, q Question, a Report, key ed25519.PrivateKey, clock *Clock) error {
	own := a.localSteps()
	answer := &wire.JourneyAnswer{Lack: a.Lack, WaitedMs: uint64(a.Waited.Milliseconds())}
	if len(a.Steps) == 0 {
		return Refuse(with, a.Lack)
	}
	if slices.ContainsFunc(own, func(s Step) bool { return s.What == Received }) {
		answer.Permit = q.signPermit(key)
	}
	defer time.AfterFunc(streamTimeout, func() { _ = with.Close() }).Stop()
	first := clock.Now()
	answer.Timings = encodeSteps(own, first)
	// The follow-up requests are round-trip probes, and a query for the times at which this device sent the message.
	for round := 1; ; round++ {
		if err := with.Send(wire.Marshal(answer)); err != nil || round == maxRounds {
			return err
		}
		ask := &wire.JourneyAsk{}
		raw, err := with.Receive(maxMessage)
		if err == nil {
			err = wire.Unmarshal(raw, ask)
		}
		if err != nil {
			return err
		}
		answer = &wire.JourneyAnswer{Timings: encodeSteps(a.permittedAttempts(q, ask.GetPermits()), first)}
		answer.SinceUs = uint64((clock.Now() - first).Microseconds())
		if len(ask.GetPermits()) > 0 {
			return with.Send(wire.Marshal(answer))
		}
	}
}

// permittedAttempts returns the records of when this device sent the report's message to peers. A send time
// reveals when the receiver was online, so a peer is included only if its signed consent is among the given
// permits.
func (a Report) permittedAttempts(q Question, permits []*wire.JourneyPermit) (steps []Step) {
	seen := map[demes.DeviceID]bool{}
	for _, p := range permits[:min(len(permits), maxReceivers)] {
		to := wire.Device(p.GetDevice())
		if seen[to] {
			continue
		}
		seen[to] = true
		if attempts := a.attempts(to); len(attempts) > 0 && wire.Verify(to[:], wire.LabelJourney, q.permitPayload(), p.GetSignature()) {
			steps = append(steps, attempts...)
		}
	}
	return steps
}

// encodeSteps converts a message's timing records to wire form. Each time is encoded as an age relative to now,
// which reveals neither the device's clock nor its uptime.
func encodeSteps(steps []Step, now time.Duration) (timings []*wire.JourneyTiming) {
	for _, s := range steps {
		timing := &wire.JourneyTiming{What: uint32(s.What), AgeUs: uint64(max(now-s.At, 0).Microseconds())}
		if !s.Peer.IsZero() {
			timing.Peer = s.Peer[:]
		}
		timings = append(timings, timing)
	}
	return timings
}
