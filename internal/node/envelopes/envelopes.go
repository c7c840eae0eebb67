// Package envelopes encrypts reveals (plaintexts that members re-send to each other, spec/members.md#revealing)
// and the account's document to their requester, so that a connection's keys alone cannot decrypt them.
package envelopes

import (
	"crypto/hpke"
	"errors"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// envelopeInfo is the HPKE info string for revealed contents.
const envelopeInfo = "demes revealed"

// Envelopes adds a layer of HPKE encryption to the plaintexts that one chat exchanges with its peers. The chat's
// state machine sees only the decrypted frames. Only the chat's goroutine uses it.
type Envelopes struct {
	own   hpke.PrivateKey           // generated for the first request, and never persisted
	peers map[demes.DeviceID][]byte // the public key in each peer's last request
}

// Seal adds encryption to the exchange in which one member asks another to re-send the plaintext of messages. It
// returns the frame to send in place of f, and never modifies f.
//   - A request gets this device's public key.
//   - A response is encrypted to the requester's public key. Without a request it is an error.
//   - Any other frame is returned as it is.
func (e *Envelopes) Seal(to demes.DeviceID, f *wire.Frame) (*wire.Frame, error) {
	out := func() *wire.Frame { return &wire.Frame{Chat: f.GetChat(), Line: f.GetLine()} }
	if ask := f.GetRevealAsk(); ask != nil {
		key, err := e.Key()
		if err != nil {
			return nil, err
		}
		f = out()
		f.Kind = &wire.Frame_RevealAsk{RevealAsk: &wire.RevealAsk{From: ask.GetFrom(), To: ask.GetTo(), Pending: ask.GetPending(), Key: key}}
	} else if answer := f.GetRevealed(); answer != nil {
		sealed, err := wire.SealEnvelope(e.peers[to], envelopeInfo, wire.Marshal(&wire.Revealed{Contents: answer.GetContents()}))
		if err != nil {
			return nil, fmt.Errorf("encrypt revealed contents: %w", err)
		}
		f = out()
		f.Kind = &wire.Frame_Revealed{Revealed: &wire.Revealed{From: answer.GetFrom(), To: answer.GetTo(), Removals: answer.GetRemovals(), Sealed: sealed}}
	}
	return f, nil
}

// Key returns this device's HPKE public key, to which peers encrypt the plaintexts that it
// requests. It generates the key pair on first use.
func (e *Envelopes) Key() (_ []byte, err error) {
	if e.own == nil {
		if e.own, err = wire.NewEnvelopeKey(); err != nil {
			return nil, fmt.Errorf("make a key for answers: %w", err)
		}
	}
	return e.own.PublicKey().Bytes(), nil
}

// Unseal decrypts a response that a peer encrypted to this device's HPKE public key. info is the HPKE info string.
func (e *Envelopes) Unseal(info string, sealed []byte) ([]byte, error) {
	if e.own == nil {
		return nil, errors.New("contents that nobody has asked for")
	}
	return wire.OpenEnvelope(e.own, info, sealed)
}

// Open decrypts, in place, any message plaintexts that a peer has re-sent in frame f. If f is a request for
// plaintexts, Open instead saves the requester's public key, for encrypting the response.
func (e *Envelopes) Open(from demes.DeviceID, f *wire.Frame) error {
	if ask := f.GetRevealAsk(); ask != nil {
		if len(ask.GetKey()) != wire.EnvelopeKeyBytes {
			return fmt.Errorf("key for revealed contents: %w", wire.ErrInvalid)
		}
		if e.peers == nil {
			e.peers = map[demes.DeviceID][]byte{}
		}
		e.peers[from] = ask.GetKey()
	}
	answer := f.GetRevealed()
	if answer == nil {
		return nil
	}
	inner := &wire.Revealed{}
	plain, err := e.Unseal(envelopeInfo, answer.GetSealed())
	if err == nil {
		err = wire.Unmarshal(plain, inner)
	}
	if err != nil {
		return fmt.Errorf("decrypt revealed contents: %w", err)
	}
	answer.Contents, answer.Sealed = inner.GetContents(), nil
	return nil
}
