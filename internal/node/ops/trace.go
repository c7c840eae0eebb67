package ops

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
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/journey"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/wire"
)

// TraceOpsConfig holds the dependencies of a TraceOps.
type TraceOpsConfig struct {
	Me      *profile.Profile
	Consent *profile.Consent
	Hiding  *journey.Hiding
	Store   journal.Store
	Chats   *runner.Set
	Links   *links.Table
	Drive   *replicate.Drive // nil: the node has no file store
	Clock   *journey.Clock
	Now     func() demes.Now
}

// TraceOps asks how a message has travelled, and answers other members.
type TraceOps struct {
	cfg     TraceOpsConfig
	limiter *journey.Limiter
}

// NewTraceOps returns a TraceOps with the given dependencies.
func NewTraceOps(cfg TraceOpsConfig) *TraceOps {
	return &TraceOps{cfg: cfg, limiter: journey.NewLimiter(cfg.Clock)}
}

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
func (o *TraceOps) Trace(ctx context.Context, id demes.ChatID, message demes.EventID, wake bool) (demes.Trace, error) {
	if _, err := o.cfg.Chats.Find(id); err != nil {
		return demes.Trace{}, err
	}
	done, err := o.limiter.Acquire(ctx)
	if errors.Is(err, journey.ErrTooOften) {
		err = demes.Problem(demes.CodeTooMany, "Too many journeys are being asked for", "Try again in a moment.")
	}
	if err != nil {
		return demes.Trace{}, err
	}
	defer done()
	asking, err := o.cfg.Chats.Read(ctx, id, func(r *runner.Runner, c *chat.Chat) (journey.Collector, error) {
		return o.planTrace(r, c, message, wake)
	})
	if err != nil {
		return demes.Trace{}, err
	}
	return asking.Collect(ctx), ctx.Err()
}

// planTrace prepares to ask the chat's devices how and when a message reached them. The result lists the devices
// to query, and holds this device's own delivery records. Devices in low-power sleep are queried only if wake is
// true.
func (o *TraceOps) planTrace(r *runner.Runner, c *chat.Chat, id demes.EventID, wake bool) (journey.Collector, error) {
	v, err := r.Messages.Lookup(c, id)
	switch {
	case err != nil:
	case v.Deleted:
		err = demes.Problem(demes.CodeUnknownMessage, "This message is gone", "A message that was deleted or has disappeared has no journey.")
	case c.Facts().IsKeeper() || c.Facts().Gone() || c.Facts().Phase() == demes.PhaseLeft:
		err = demes.Problem(demes.CodeNotAllowed, "Only members can ask for a message’s journey", "This device is a server, or is not in the chat any more.")
	case o.cfg.Consent.IsRequest(r.ID):
		err = demes.Problem(demes.CodeNotAllowed, "Accept the chat to see a message’s journey", "Asking for it would tell the others that you have looked.")
	}
	if err != nil {
		return journey.Collector{}, err
	}
	index, err := o.indexOf(c, id)
	a := journey.Collector{
		Question: journey.Question{Chat: r.ID, Message: id, Asker: o.cfg.Me.Device}, Own: r.TraceOf(id), Key: o.cfg.Me.Key,
		Clock: o.cfg.Clock, Wall: func() time.Time { return time.UnixMilli(o.cfg.Now().Wall) },
		Dial: func(ctx context.Context, to demes.DeviceID, request *wire.JourneyAsk) (wire.Exchange, error) {
			return o.dialTrace(ctx, r, to, request)
		},
	}
	a.Own.SetWrittenAt(o.toTraceClock(v.SentAt))
	for _, m := range c.Summary().Members {
		a.Devices = append(a.Devices, journey.Device{ID: m.Device, Name: m.Name, Skip: o.traceSkipReason(r, c, m, id, index, wake)})
	}
	if !c.Facts().State().Includes(id.Device) {
		a.Devices = append(a.Devices, journey.Device{ID: id.Device, Name: v.Author.Name, Skip: demes.GapLeft})
	}
	slices.SortStableFunc(a.Devices, func(a, b journey.Device) int { return cmp.Compare(a.Name, b.Name) })
	return a, err
}

// toTraceClock converts a wall-clock time of this device to the monotonic clock with which message deliveries are
// timed. It assumes that the wall clock has not been adjusted in the meantime.
func (o *TraceOps) toTraceClock(wall time.Time) time.Duration {
	return o.cfg.Clock.Now() - time.UnixMilli(o.cfg.Now().Wall).Sub(wall)
}

// indexOf returns a message's index in the Raft log, or 0 if the index is no longer known. For a message that is
// not committed yet, it returns the sentinel unsettledIndex.
func (o *TraceOps) indexOf(c *chat.Chat, id demes.EventID) (uint64, error) {
	if _, pending := c.Views().Find(id); pending {
		return unsettledIndex, nil
	}
	entry, _, err := o.cfg.Store.Event(c.Facts().ChatID(), id)
	return entry.Index, err
}

// traceSkipReason returns why a device should not be asked how and when a message reached it, or "" if it should
// be asked. index is the message's log index.
func (o *TraceOps) traceSkipReason(r *runner.Runner, c *chat.Chat, m summary.Member, id demes.EventID, index uint64, wake bool) demes.GapReason {
	d := m.Device
	state, self := c.Facts().State(), d == o.cfg.Me.Device
	sealed := index != unsettledIndex || id.Seq <= r.HeldSeq(id.Device)
	switch {
	case !sealed && self:
		return demes.GapNotSealed
	case m.IsKeeper && state.Keepers[d].SinceIndex > index, !m.IsKeeper && state.Members[d].SinceIndex > index:
		return demes.GapJoinedLater
	case self:
		return ""
	case m.IsRevoked, !m.IsKeeper && c.Roster().IsOut(d):
		return demes.GapLeft
	case c.Roster().Blocks(d):
		return demes.GapBlocked
	case m.IsTooOld:
		return demes.GapOlder
	case !m.IsOnline:
		return demes.GapOffline
	case !sealed:
		return demes.GapNotArrived
	case m.IsAsleep && !wake:
		return demes.GapAsleep
	}
	return ""
}

// dialTrace asks a device how and when a message reached it, and returns the stream on which the response arrives.
// If the device is not connected, dialTrace first waits briefly for a connection.
func (o *TraceOps) dialTrace(ctx context.Context, r *runner.Runner, to demes.DeviceID, request *wire.JourneyAsk) (wire.Exchange, error) {
	soon, cancel := context.WithTimeout(ctx, traceDialTimeout)
	defer cancel()
	if !o.cfg.Links.Await(soon, to) {
		return nil, journey.ErrOffline
	}
	if o.cfg.Drive == nil {
		return nil, ErrNoFiles
	}
	return o.cfg.Drive.RequestTrace(ctx, r.ID, to, request)
}

// ServeTrace responds to a peer that asks when this device received and forwarded a message. Such requests are
// rate limited.
func (o *TraceOps) ServeTrace(from demes.DeviceID, id demes.ChatID, request *wire.JourneyAsk, with wire.Exchange) error {
	r := o.cfg.Chats.Runner(id)
	if r == nil || r.IsDeleted() {
		return wire.ErrInvalid
	}
	if !o.limiter.AllowRequest(from) {
		return journey.Refuse(with, wire.JourneyAnswer_BUSY)
	}
	ctx, cancel := context.WithTimeout(context.Background(), traceAnswerTimeout)
	defer cancel()
	q := journey.Question{Chat: id, Message: wire.GetRef(request.GetMessage()), Asker: from}
	account, err := r.Query(ctx, nil, func(c *chat.Chat) (journey.Report, error) { return o.traceReport(r, c, q) })
	if err != nil {
		return err
	}
	return journey.Serve(with, q, account, o.cfg.Me.Key, o.cfg.Clock)
}

// traceReport returns this device's delivery records of a message, for a peer that has requested them. If the
// records are unavailable or private, the report gives the reason instead. An error means that no response must be
// sent.
func (o *TraceOps) traceReport(r *runner.Runner, c *chat.Chat, q journey.Question) (journey.Report, error) {
	if c.Roster().IsOut(q.Asker) || c.Facts().Gone() {
		return journey.Report{}, chat.ErrStranger
	}
	account := r.TraceOf(q.Message)
	if o.cfg.Hiding.Withholds(account.Steps) || !c.Contents().Standing(q.Asker).Allows(policy.Exchange) { // the same response for both, so that a block is not revealed
		return journey.Report{Lack: wire.JourneyAnswer_HIDDEN}, nil
	}
	if q.Message.Seq > r.HeldSeq(q.Message.Device) {
		return journey.Report{Lack: wire.JourneyAnswer_NOT_ARRIVED}, nil
	}
	v, known, findErr := r.Messages.Find(c, q.Message)
	index, err := o.indexOf(c, q.Message)
	switch {
	case !known:
		account = journey.Report{Lack: wire.JourneyAnswer_FORGOTTEN}
	case index < c.Facts().State().MayReadFrom(q.Asker):
		account = journey.Report{Lack: wire.JourneyAnswer_BEFORE_YOU}
	case v.Deleted && !v.DeletedHere && !v.Discarded: // a deletion that is local to this user must not be revealed
		account = journey.Report{Lack: wire.JourneyAnswer_DELETED}
	default:
		account.SetWrittenAt(o.toTraceClock(v.SentAt))
	}
	return account, errors.Join(findErr, err)
}
