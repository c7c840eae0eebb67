package node

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"log/slog"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/node/devices"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Enrolment holds the parameters for adding an empty profile to an existing account as a further device.
type Enrolment struct {
	Store         Store
	OpenTransport func(key ed25519.PrivateKey, handler Handler) (Transport, error)
	Link          string
	Label         string                      // this device's name until its user renames it
	Show          func(code string)           // displays the code once the other device awaits its user's confirmation
	Pause         func(context.Context) error // waits between two requests; nil: sleep for join.MinRetryDelay

	// ByMail is the user's consent to mailboxes. The request is then also left at the link's relays, and a later call
	// with the same store continues it.
	ByMail bool
	Mail   courier.Options
	Log    *slog.Logger // nil: none
}

// valueEnrolKey names the profile value that holds the seed of the device key while a request waits at relays.
var valueEnrolKey = storekey.NewProfile("enrolment key", storekey.OfDevice, storekey.KeptOnRestore)

// Enrol adds an empty profile to an existing account as a further device. It polls the device that issued the
// pairing link e.Link until the user confirms the pairing on that device. Enrol then stores the new device
// certificate and the chats to join, so that New can open the profile. Errors are user-facing.
func Enrol(ctx context.Context, e Enrolment) error {
	key, err := e.deviceKey()
	if err != nil {
		return err
	}
	request, err := devices.NewRequest(e.Link, key, e.Label)
	if err != nil {
		return err
	}
	if err := profile.CheckEmpty(e.Store); err != nil {
		return err
	}
	mail := courier.Open(courier.Config{Options: e.Mail, Store: e.Store, Key: key, Wake: func() {}, Log: e.Log})
	defer mail.Close()
	if err := e.prepareMail(mail, request, key); err != nil {
		return err
	}
	transport, err := e.OpenTransport(key, nopHandler{})
	if err != nil {
		return err
	}
	added, err := request.Await(ctx, transport, mail, e.Show, e.pause)
	if err := errors.Join(err, transport.Close()); err != nil {
		return err
	}
	if err := request.Enrol(e.Store, added); err != nil || !request.UsesMail(mail) {
		return err
	}
	return e.Store.SetValue(valueEnrolKey, nil)
}

// deviceKey returns the key with which an earlier call has asked by mail, or a new one.
func (e *Enrolment) deviceKey() (ed25519.PrivateKey, error) {
	seed, err := e.Store.Value(valueEnrolKey)
	if err != nil {
		return nil, err
	}
	if len(seed) == ed25519.SeedSize {
		return ed25519.NewKeyFromSeed(seed), nil
	}
	_, key, err := ed25519.GenerateKey(rand.Reader)
	return key, err
}

// prepareMail persists the user's consent to mailboxes, if it is given, and the key with which this device then asks.
func (e *Enrolment) prepareMail(mail *courier.Mailboxes, request *devices.Request, key ed25519.PrivateKey) error {
	if e.ByMail {
		if err := mail.ApplySettings(demes.NetworkChange{Mailboxes: &e.ByMail}, nil); err != nil {
			return err
		}
	}
	if !request.UsesMail(mail) {
		return nil
	}
	return e.Store.SetValue(valueEnrolKey, key.Seed())
}

func (e *Enrolment) pause(ctx context.Context) error {
	if e.Pause != nil {
		return e.Pause(ctx)
	}
	select {
	case <-time.After(join.MinRetryDelay):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// nopHandler is the handler of a device without an account: it ignores everything.
type nopHandler struct{}

func (nopHandler) Connected(demes.DeviceID, []string) {}

func (nopHandler) Found(demes.DeviceID, []string) {}

func (nopHandler) Disconnected(demes.DeviceID) {}

func (nopHandler) Reached(demes.DeviceID) {}

func (nopHandler) Foreign(demes.DeviceID, demes.Release) {}

func (nopHandler) Unreachable(demes.DeviceID) {}

func (nopHandler) Frame(demes.DeviceID, []byte) {}

func (nopHandler) Beat(demes.DeviceID, uint32, []*wire.Hosting) {}

func (nopHandler) Delay(demes.DeviceID, float64, bool, bool) {}

func (nopHandler) Packet(demes.DeviceID, []byte) {}

func (nopHandler) Files(_ demes.DeviceID, s wire.Stream) { _ = s.Close() }

func (nopHandler) AwaitDial(context.Context, demes.DeviceID) error { return nil }

func (nopHandler) HandleJoin(context.Context, demes.DeviceID, string, []byte) []byte {
	return join.Refusal(demes.CodeRefused)
}
