package node

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/node/journey"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// traceAnswerTimeout limits how long a member's trace request waits for the chat's goroutine.
	traceAnswerTimeout = 5 * time.Second
	// traceDialTimeout limits the wait for a link to a member who is online but not connected to this device yet.
	traceDialTimeout = time.Second
	// unsettledIndex is the placeholder for the log index of a message that has not settled.
	unsettledIndex = math.MaxUint64
)

// Trace asks a chat's devices how and when a message reached them, and combines their answers into one timeline.
// Devices in low-power sleep are asked only if wake is true. Trace blocks for a few seconds if a device does not
// respond.
func (cs *chats) Trace(ctx context.Context, id demes.ChatID, message demes.EventID, wake bool) (demes.Trace, error) {
	if _, err := cs.find(id); err != nil {
		return demes.Trace{}, err
	}
	done, err := cs.traceLimiter.Acquire(ctx)
	if errors.Is(err, journey.ErrTooOften) {
		err = demes.Problem(demes.CodeTooMany, "Too many journeys are being asked for", "Try again in a moment.")
	}
	if err != nil {
		return demes.Trace{}, err
	}
	defer done()
	asking, err := readChat(ctx, cs, id, func(r *runner, c *chat.Chat) (journey.Collector, error) { return r.planTrace(c, message, wake) })
	if err != nil {
		return demes.Trace{}, err
	}
	return asking.Collect(ctx), ctx.Err()
}

// planTrace prepares to ask the chat's devices how and when a message reached them. The result lists the devices
// to query, and holds this device's own delivery records. Devices in low-power sleep are queried only if wake is
// true.
func (r *runner) planTrace(c *chat.Chat, id demes.EventID, wake bool) (journey.Collector, error) {
	v, err := r.messages.Lookup(c, id)
	switch {
	case err != nil:
	case v.Deleted:
		err = demes.Problem(demes.CodeUnknownMessage, "This message is gone", "A message that was deleted or has disappeared has no journey.")
	case c.Facts().IsKeeper() || c.Facts().Gone() || c.Facts().Phase() == demes.PhaseLeft:
		err = demes.Problem(demes.CodeNotAllowed, "Only members can ask for a message’s journey", "This device is a server, or is not in the chat any more.")
	case r.consent.IsRequest(r.id):
		err = demes.Problem(demes.CodeNotAllowed, "Accept the chat to see a message’s journey", "Asking for it would tell the others that you have looked.")
	}
	if err != nil {
		return journey.Collector{}, err
	}
	index, err := r.indexOf(id)
	a := journey.Collector{
		Question: journey.Question{Chat: r.id, Message: id, Asker: r.me.Device}, Own: r.traces.Report(id), Key: r.me.Key,
		Clock: r.clock, Wall: func() time.Time { return time.UnixMilli(r.now().Wall) }, Dial: r.dialTrace,
	}
	a.Own.SetWrittenAt(r.toTraceClock(v.SentAt))
	for _, m := range c.View().Members {
		d, _ := demes.ParseDeviceID(m.Device) // this node wrote it
		a.Devices = append(a.Devices, journey.Device{ID: d, Name: m.Name, Skip: r.traceSkipReason(d, m, id, index, wake)})
	}
	if !c.Facts().State().Includes(id.Device) {
		a.Devices = append(a.Devices, journey.Device{ID: id.Device, Name: v.Author.Name, Skip: demes.GapLeft})
	}
	slices.SortStableFunc(a.Devices, func(a, b journey.Device) int { return cmp.Compare(a.Name, b.Name) })
	return a, err
}

// toTraceClock converts a wall-clock time of this device to the monotonic clock with which message deliveries are
// timed. It assumes that the wall clock has not been adjusted in the meantime.
func (r *runner) toTraceClock(wall time.Time) time.Duration {
	return r.clock.Now() - time.UnixMilli(r.now().Wall).Sub(wall)
}

// indexOf returns a message's index in the Raft log, or 0 if the index is no longer known. For a message that is
// not committed yet, it returns the sentinel unsettledIndex.
func (r *runner) indexOf(id demes.EventID) (uint64, error) {
	if _, pending := r.chat.Views().Find(id); pending {
		return unsettledIndex, nil
	}
	entry, _, err := r.store.Event(r.id, id)
	return entry.Index, err
}

// traceSkipReason returns why device d should not be asked how and when a message reached it, or "" if it should
// be asked. index is the message's log index.
func (r *runner) traceSkipReason(d demes.DeviceID, m demes.MemberView, id demes.EventID, index uint64, wake bool) demes.GapReason {
	state, self := r.chat.Facts().State(), d == r.me.Device
	sealed := index != unsettledIndex || id.Seq <= r.heldSeq(id.Device)
	switch {
	case !sealed && self:
		return demes.GapNotSealed
	case m.Keeper && state.Keepers[d].SinceIndex > index, !m.Keeper && state.Members[d].SinceIndex > index:
		return demes.GapJoinedLater
	case self:
		return ""
	case m.Revoked, !m.Keeper && r.chat.Roster().IsOut(d):
		return demes.GapLeft
	case r.chat.Roster().Blocks(d):
		return demes.GapBlocked
	case m.Incompatible && m.Release == demes.ReleaseOlder:
		return demes.GapOlder
	case !m.Online:
		return demes.GapOffline
	case !sealed:
		return demes.GapNotArrived
	case m.Asleep && !wake:
		return demes.GapAsleep
	}
	return ""
}

// dialTrace asks a device how and when a message reached it, and returns the stream on which the response arrives.
// If the device is not connected, dialTrace first waits briefly for a connection.
func (r *runner) dialTrace(ctx context.Context, to demes.DeviceID, request *wire.JourneyAsk) (wire.Exchange, error) {
	soon, cancel := context.WithTimeout(ctx, traceDialTimeout)
	defer cancel()
	if !r.links.Await(soon, to) {
		return nil, journey.ErrOffline
	}
	if r.drive == nil {
		return nil, errNoFiles
	}
	return r.drive.RequestTrace(ctx, r.id, to, request)
}

// serveTrace responds to a peer that asks when this device received and forwarded a message. Such requests are
// rate limited.
func (cs *chats) serveTrace(from demes.DeviceID, id demes.ChatID, request *wire.JourneyAsk, with wire.Exchange) error {
	r := cs.runner(id)
	if r == nil || r.feed.Hidden() {
		return wire.ErrInvalid
	}
	if !cs.traceLimiter.AllowRequest(from) {
		return journey.Refuse(with, wire.JourneyAnswer_BUSY)
	}
	ctx, cancel := context.WithTimeout(context.Background(), traceAnswerTimeout)
	defer cancel()
	q := journey.Question{Chat: id, Message: wire.GetRef(request.GetMessage()), Asker: from}
	account, err := submitToRunner(ctx, r, nil, func(c *chat.Chat) (journey.Report, error) { return r.traceReport(c, q) })
	if err != nil {
		return err
	}
	return journey.Serve(with, q, account, cs.me.Key, cs.clock)
}

// traceReport returns this device's delivery records of a message, for a peer that has requested them. If the
// records are unavailable or private, the report gives the reason instead. An error means that no response must be
// sent.
func (r *runner) traceReport(c *chat.Chat, q journey.Question) (journey.Report, error) {
	if c.Roster().IsOut(q.Asker) || c.Facts().Gone() {
		return journey.Report{}, chat.ErrStranger
	}
	account := r.traces.Report(q.Message)
	if r.hiding.Withholds(account.Steps) || !c.Contents().Standing(q.Asker).Allows(policy.Exchange) { // the same response for both, so that a block is not revealed
		return journey.Report{Lack: wire.JourneyAnswer_HIDDEN}, nil
	}
	if q.Message.Seq > r.heldSeq(q.Message.Device) {
		return journey.Report{Lack: wire.JourneyAnswer_NOT_ARRIVED}, nil
	}
	v, known, findErr := r.messages.Find(c, q.Message)
	index, err := r.indexOf(q.Message)
	switch {
	case !known:
		account = journey.Report{Lack: wire.JourneyAnswer_FORGOTTEN}
	case index < c.Facts().State().MayReadFrom(q.Asker):
		account = journey.Report{Lack: wire.JourneyAnswer_BEFORE_YOU}
	case v.Deleted && !v.DeletedHere && !v.Discarded: // a deletion that is local to this user must not be revealed
		account = journey.Report{Lack: wire.JourneyAnswer_DELETED}
	default:
		account.SetWrittenAt(r.toTraceClock(v.SentAt))
	}
	return account, errors.Join(findErr, err)
}
