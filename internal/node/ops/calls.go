package ops

import (
	"context"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/calls"
	"github.com/demes-chat/demes/internal/feature/calls/browser"
	"github.com/demes-chat/demes/internal/feature/calls/call"
	"github.com/demes-chat/demes/internal/node/runner"
)

// CallOpsConfig holds the dependencies of a CallOps.
type CallOpsConfig struct {
	Chats   *runner.Set
	Network Network
	Calls   *calls.Calls
	Power   func() demes.Power
}

// CallOps connects the chats with voice and video calls, which run in package calls.
type CallOps struct {
	cfg CallOpsConfig
}

// NewCallOps returns a CallOps with the given dependencies.
func NewCallOps(cfg CallOpsConfig) *CallOps { return &CallOps{cfg: cfg} }

// callStepTimeout limits the wait for a chat to record a step of a call.
const callStepTimeout = 2 * time.Second

// Calls returns the ongoing voice and video calls in the user's chats.
func (o *CallOps) Calls() []demes.CallView { return o.cfg.Calls.All() }

// Call returns a chat's ongoing voice or video call. If there is none, the view has no participants.
func (o *CallOps) Call(id demes.ChatID) (demes.CallView, error) {
	if _, err := o.cfg.Chats.Find(id); err != nil {
		return demes.CallView{}, err
	}
	return o.cfg.Calls.View(id), nil
}

// JoinCall joins or starts a voice or video call in a chat, and answers the browser's WebRTC offer. This device
// stays in the call while that connection lasts. In the browser app there is no such connection.
func (o *CallOps) JoinCall(ctx context.Context, id demes.ChatID, offer demes.CallOffer) (demes.CallAnswer, error) {
	_, err := o.cfg.Chats.Query(ctx, id, nil, func(c *chat.Chat) (bool, error) { return true, c.Outbox().CheckCalling() })
	if err != nil {
		return demes.CallAnswer{}, err
	}
	if o.cfg.Calls.IsBrowser() {
		return o.enterCall(ctx, id, offer, nil)
	}
	source, err := o.cfg.Calls.Connect(ctx, id, offer.Offer)
	if err != nil {
		return demes.CallAnswer{}, err
	}
	joined, err := o.enterCall(ctx, id, offer, source)
	if err != nil {
		source.Close()
		return demes.CallAnswer{}, err
	}
	joined.Answer = source.Answer
	return joined, nil
}

// enterCall joins or starts a call on the chat's goroutine. source is nil in a browser.
func (o *CallOps) enterCall(ctx context.Context, id demes.ChatID, offer demes.CallOffer, source *browser.Source) (demes.CallAnswer, error) {
	var session call.Session // the chat's goroutine writes it
	err := o.cfg.Chats.Change(ctx, id, func(r *runner.Runner, c *chat.Chat, now demes.Now) (err error) {
		if source == nil && !c.Servers().OffersCalls() {
			return errNoCallServer
		}
		joining := calls.Joining{Room: o.room(r, c), Source: source, Pairs: offer.Pairs, Change: offer.CallChange, Message: offer.Message}
		if !offer.Resume {
			joining.Start = c.At(now).Features().Calls.Start
		}
		session, err = o.cfg.Calls.Join(id, joining)
		if err == nil {
			r.Part[*acceptPart]().accept(c) // a call needs connections to the others
		}
		return err
	})
	if err != nil {
		return demes.CallAnswer{}, err
	}
	return demes.CallAnswer{Session: session.String()}, nil
}

var errNoCallServer = demes.Problem(demes.CodeNotAllowed, "Calls in a browser need the chat's own server", "An admin can add one, or update it.")

// CallRelays returns the relays that a page may use for the pairs of a chat's call.
func (o *CallOps) CallRelays(ctx context.Context, id demes.ChatID) ([]demes.CallRelay, error) {
	return o.cfg.Chats.Read(ctx, id, func(_ *runner.Runner, c *chat.Chat) ([]demes.CallRelay, error) { return c.Servers().CallRelays(), nil })
}

// SendCallSignal passes the page's signal to another participant of a chat's call. own and to are sessions.
func (o *CallOps) SendCallSignal(id demes.ChatID, own, to string, signal demes.CallSignal) error {
	if _, err := o.cfg.Chats.Find(id); err != nil {
		return err
	}
	return o.cfg.Calls.SendSignal(id, own, to, signal)
}

// CallSignal returns the latest signal of the participant with a session.
func (o *CallOps) CallSignal(id demes.ChatID, from string) (demes.CallSignal, error) {
	if _, err := o.cfg.Chats.Find(id); err != nil {
		return demes.CallSignal{}, err
	}
	return o.cfg.Calls.Signal(id, from)
}

// IsInCall reports whether this device is in any call.
func (o *CallOps) IsInCall() bool { return o.cfg.Calls.IsInCall() }

// FeedCall lets the browser receive the audio and video of one other participant in a chat's call. It returns the
// WebRTC answer to the browser's offer. session identifies the participant.
func (o *CallOps) FeedCall(ctx context.Context, id demes.ChatID, session, offer string) (v demes.CallAnswer, err error) {
	if _, err = o.cfg.Chats.Find(id); err == nil {
		v.Session = session
		v.Answer, err = o.cfg.Calls.Feed(ctx, id, session, offer)
	}
	return v, err
}

// ChangeCall updates this device's state in a chat's call: whether it is muted, and which video it sends.
func (o *CallOps) ChangeCall(id demes.ChatID, change demes.CallChange) (v demes.CallView, err error) {
	if _, err = o.cfg.Chats.Find(id); err == nil {
		err = o.cfg.Calls.Change(id, change)
	}
	return o.cfg.Calls.View(id), err
}

// LeaveCall hangs up this device's voice or video call in a chat. sessionID is optional: pass the id from JoinCall
// to hang up only if that session is still the current one.
func (o *CallOps) LeaveCall(id demes.ChatID, sessionID string) error {
	if _, err := o.cfg.Chats.Find(id); err != nil {
		return err
	}
	return o.cfg.Calls.Leave(id, sessionID)
}

// DeclineCall declines the call that is ringing in a chat.
func (o *CallOps) DeclineCall(id demes.ChatID) error {
	if _, err := o.cfg.Chats.Find(id); err != nil {
		return err
	}
	return o.cfg.Calls.Decline(id)
}
