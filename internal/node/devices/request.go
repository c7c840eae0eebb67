package devices

import (
	"context"
	"crypto/ed25519"
	"errors"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/text/pasted"
	"github.com/demes-chat/demes/internal/wire"
)

// Network is the subset of node.Transport that a new device needs.
type Network interface {
	Join(ctx context.Context, contact wire.Target, ask []byte) (answer []byte, from demes.DeviceID, err error)
}

// Request is a new device's request to join the account that issued a device link. Linker is the responding side.
type Request struct {
	link *wire.DeviceLink
	key  ed25519.PrivateKey
	code string // which the user compares on both devices
	ask  *wire.JoinAsk
}

// NewRequest builds a new device's request to join an account, from a pairing link that the user pasted. key is
// the new device's private key and label its initial name. Errors are user-facing.
func NewRequest(link string, key ed25519.PrivateKey, label string) (*Request, error) {
	link, err := pasted.DeviceLink(link)
	if err != nil {
		return nil, err
	}
	read, err := wire.GetDeviceLink(link)
	if err != nil {
		return nil, err
	}
	device := demes.DeviceID(key.Public().(ed25519.PublicKey))
	ask := &wire.DeviceAsk{Proof: wire.ProveDevice(read, device), Label: label}
	r := &Request{link: read, key: key, code: wire.DeviceCode(read, device), ask: &wire.JoinAsk{Device: ask}}
	// By mail, the code is shown before the maker has answered, so nobody else may be able to compute it.
	if r.namesRelays() {
		ask.PrivateCode = true
		r.code, err = wire.PrivateDeviceCode(read, device, key, wire.Device(read.GetContacts()[0].GetDevice()))
	}
	if err != nil {
		return nil, demes.Problem(demes.CodeLinkMalformed, "This device link is damaged", "Part of it is missing. Copy it again, whole.")
	}
	return r, nil
}

// Enrol completes pairing on the new device: it stores the received certificate and account data in an empty
// profile.
func (r *Request) Enrol(values profile.Values, added *wire.DeviceAdded) error {
	return profile.Enrol(values, demes.AccountID(wire.HashOf(r.link.GetAccount())), r.key, added)
}

// Await repeats this new device's pairing request until the account's existing device accepts or refuses it. It
// gives up after join.ReachTimeout without a response. The optional callback show receives the pairing code, which
// the user must compare on both devices. pause is called between requests. mail may be nil.
func (r *Request) Await(ctx context.Context, network Network, mail join.Mail, show func(code string), pause func(context.Context) error) (*wire.DeviceAdded, error) {
	shown, silent, began := false, 0, time.Now()
	for {
		hold := time.Duration(0)
		if shown {
			hold = longHold
		}
		added, _, err := r.poll(ctx, network, mail, hold)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case errors.Is(err, &demes.Error{Code: demes.CodeUnreachable}):
			silent++
			hasWaited := !shown && (r.UsesMail(mail) || time.Since(began) >= join.ReachTimeout) // a poll by mail takes that long
			if hasWaited || silent > int(join.ReachTimeout/join.MinRetryDelay) {
				return nil, err
			}
		case err != nil || added != nil:
			return added, err
		default:
			silent = 0
			if !shown && show != nil {
				show(r.code)
			}
			shown = true
		}
		if err := pause(ctx); err != nil {
			return nil, err
		}
	}
}

// parseResponse returns the account data in the response to a device pairing request, or a user-facing error. A
// nil response means that none arrived. Both results are nil while the user has yet to confirm the pairing.
func parseResponse(a *wire.JoinAnswer) (*wire.DeviceAdded, error) {
	switch {
	case a == nil || demes.Code(a.GetCode()) == demes.CodeTooMany:
		return nil, demes.Problem(demes.CodeUnreachable, "Your other device cannot be reached", "Check that DeMes is running there, and put both devices in the same Wi-Fi. Then make a new link.")
	case a.GetState() == wire.JoinAnswer_WELCOME && a.GetAdded() != nil:
		return a.GetAdded(), nil
	case a.GetState() == wire.JoinAnswer_WAITING:
		return nil, nil
	case a.GetCode() == codeDeclined:
		return nil, demes.Problem(demes.CodeRefused, "Your other device has declined this request", "Get a new code there, and scan it or paste its link.")
	}
	return nil, demes.Problem(demes.CodeRefused, "Your other device refuses this link",
		"A link works for ten minutes and for one device. It also ends when DeMes is restarted there. Do not confirm a device that waits there now, and make a new link.")
}

// send sends the pairing request to the account's existing device, trying each address in turn. It returns the
// first response, or nil if there is none. The transport authenticates the responder.
func (r *Request) send(ctx context.Context, network Network) *wire.JoinAnswer {
	maker := r.link.GetContacts()[0]
	for _, address := range maker.GetAddresses() {
		asking, cancel := context.WithTimeout(ctx, join.AttemptTimeout)
		raw, from, err := network.Join(asking, wire.Target{Address: address, Device: maker.GetDevice()}, wire.Marshal(r.ask))
		cancel()
		a := &wire.JoinAnswer{}
		if err == nil && from == wire.Device(maker.GetDevice()) && wire.Unmarshal(raw, a) == nil {
			return a
		}
	}
	return nil
}
