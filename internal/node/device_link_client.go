package node

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// Enrolment says how an empty profile becomes a further device of an account.
type Enrolment struct {
	Store         Store
	OpenTransport func(key ed25519.PrivateKey, handler Handler) (Transport, error)
	Link          string
	Label         string                      // what this device is called until its user renames it
	Show          func(code string)           // called when the other device waits for its user
	Pause         func(context.Context) error // waits between two questions; nil: for join.RepeatFirst
}

// Enrol asks the device that made a link until its user confirms this one. Then the profile has
// this device's certificate and the chats to join, and can be opened with New. Errors are for
// the user. The other device's side is deviceLinks.
func Enrol(ctx context.Context, e Enrolment) error {
	link, err := wire.GetDeviceLink(e.Link)
	if err != nil {
		return err
	}
	if err := profile.CheckEmpty(e.Store); err != nil {
		return err
	}
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	transport, err := e.OpenTransport(key, noHandler{})
	if err != nil {
		return err
	}
	added, err := e.repeat(ctx, transport, link, key)
	if err := errors.Join(err, transport.Close()); err != nil {
		return err
	}
	return profile.Enrol(e.Store, demes.AccountID(wire.HashOf(link.GetAccount())), key, added)
}

// repeat asks until the other device confirms or refuses, or is silent for join.ReachPatience.
func (e *Enrolment) repeat(ctx context.Context, transport Transport, link *wire.DeviceLink, key ed25519.PrivateKey) (*wire.DeviceAdded, error) {
	device := demes.DeviceID(key.Public().(ed25519.PublicKey))
	question := wire.Marshal(&wire.JoinAsk{Device: &wire.DeviceAsk{Proof: wire.ProveDevice(link, device), Label: e.Label}})
	shown, silent := false, 0
	for {
		added, err := readAdded(askDevice(ctx, transport, link, question))
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case errors.Is(err, &demes.Error{Code: demes.CodeUnreachable}):
			if silent++; silent > int(join.ReachPatience/join.RepeatFirst) {
				return nil, err
			}
		case err != nil || added != nil:
			return added, err
		default:
			if silent = 0; !shown && e.Show != nil {
				e.Show(wire.DeviceCode(link, device))
			}
			shown = true
		}
		if err := e.pause(ctx); err != nil {
			return nil, err
		}
	}
}

// readAdded reads the answer of the device that made the link; nil if it gave none. Without an
// error and a result, the user has still to confirm.
func readAdded(a *wire.JoinAnswer) (*wire.DeviceAdded, error) {
	switch {
	case a == nil || demes.Code(a.GetCode()) == demes.CodeTooMany:
		return nil, demes.Problem(demes.CodeUnreachable, "Your other device cannot be reached", "Check that DeMes is running there and online. Then make a new link: demes device add")
	case a.GetState() == wire.JoinAnswer_WELCOME && a.GetAdded() != nil:
		return a.GetAdded(), nil
	case a.GetState() == wire.JoinAnswer_WAITING:
		return nil, nil
	}
	return nil, demes.Problem(demes.CodeRefused, "Your other device refuses this link",
		"A link works for ten minutes and for one device. If you have not used it, somebody else has: do not confirm anything there, and make a new link: demes device add")
}

func (e *Enrolment) pause(ctx context.Context) error {
	if e.Pause != nil {
		return e.Pause(ctx)
	}
	select {
	case <-time.After(join.RepeatFirst):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// askDevice asks the device that made the link, at each of its addresses; nil if it does not
// answer. The transport proves who answers.
func askDevice(ctx context.Context, transport Transport, link *wire.DeviceLink, question []byte) *wire.JoinAnswer {
	maker := link.GetContacts()[0]
	for _, address := range maker.GetAddresses() {
		asking, cancel := context.WithTimeout(ctx, join.AttemptTime)
		raw, from, err := transport.Join(asking, wire.Target{Address: address, Device: maker.GetDevice()}, question)
		cancel()
		a := &wire.JoinAnswer{}
		if err == nil && from == wire.Device(maker.GetDevice()) && wire.Unmarshal(raw, a) == nil {
			return a
		}
	}
	return nil
}

// noHandler is the handler of a device without an account: it ignores everything.
type noHandler struct{}

func (noHandler) Connected(demes.DeviceID, []string)           {}
func (noHandler) Found(demes.DeviceID, []string)               {}
func (noHandler) Disconnected(demes.DeviceID)                  {}
func (noHandler) Reached(demes.DeviceID)                       {}
func (noHandler) Foreign(demes.DeviceID, demes.Release)        {}
func (noHandler) Frame(demes.DeviceID, []byte)                 {}
func (noHandler) Beat(demes.DeviceID, uint32, []*wire.Hosting) {}
func (noHandler) Delay(demes.DeviceID, float64, bool, bool)    {}
func (noHandler) Files(_ demes.DeviceID, s wire.Stream)        { _ = s.Close() }
func (noHandler) Joining(context.Context, demes.DeviceID, string, []byte) []byte {
	return refused(demes.CodeRefused)
}
