package node

import (
	"crypto/hpke"
	"errors"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// HPKE's info for revealed contents, and for a desk.
	envelopeInfo     = "demes revealed"
	deskInfo         = "demes desk"
	envelopeKeyBytes = 1216
)

// envelopes encrypt the contents that members pass on to each other (docs/protocol.md#revealing), and desks, so that
// the keys of a connection do not open them. The chat sees them as plaintext. Only its goroutine uses them.
type envelopes struct {
	own   hpke.PrivateKey           // made at the first question, and never stored
	peers map[demes.DeviceID][]byte // the key in each one's last question
}

func envelopeKEM() hpke.KEM { return hpke.MLKEM768X25519() }

// close returns a frame as it is sent.
func (e *envelopes) close(to demes.DeviceID, f *wire.Frame) (*wire.Frame, error) {
	out := func() *wire.Frame { return &wire.Frame{Chat: f.GetChat(), Line: f.GetLine()} }
	if ask := f.GetRevealAsk(); ask != nil {
		key, err := e.key()
		if err != nil {
			return nil, err
		}
		f = out()
		f.Kind = &wire.Frame_RevealAsk{RevealAsk: &wire.RevealAsk{From: ask.GetFrom(), To: ask.GetTo(), Pending: ask.GetPending(), Key: key}}
	} else if answer := f.GetRevealed(); answer != nil && len(e.peers[to]) > 0 {
		sealed, err := sealFor(e.peers[to], envelopeInfo, wire.Marshal(&wire.Revealed{Contents: answer.GetContents()}))
		if err != nil {
			return nil, fmt.Errorf("encrypt revealed contents: %w", err)
		}
		f = out()
		f.Kind = &wire.Frame_Revealed{Revealed: &wire.Revealed{From: answer.GetFrom(), To: answer.GetTo(), Removals: answer.GetRemovals(), Sealed: sealed}}
	}
	return f, nil
}

// key returns the key to which others encrypt their answers.
func (e *envelopes) key() (_ []byte, err error) {
	if e.own == nil {
		if e.own, err = envelopeKEM().GenerateKey(); err != nil {
			return nil, fmt.Errorf("make a key for answers: %w", err)
		}
	}
	return e.own.PublicKey().Bytes(), nil
}

// unseal decrypts an answer.
func (e *envelopes) unseal(info string, sealed []byte) ([]byte, error) {
	if e.own == nil {
		return nil, errors.New("contents that nobody has asked for")
	}
	return hpke.Open(e.own, hpke.HKDFSHA256(), hpke.AES128GCM(), []byte(info), sealed)
}

func sealFor(key []byte, info string, plain []byte) ([]byte, error) {
	public, err := envelopeKEM().NewPublicKey(key)
	if err != nil {
		return nil, err
	}
	return hpke.Seal(public, hpke.HKDFSHA256(), hpke.AES128GCM(), []byte(info), plain)
}

// open prepares a frame of a member for the chat, in place.
func (e *envelopes) open(from demes.DeviceID, f *wire.Frame) error {
	if ask := f.GetRevealAsk(); ask != nil {
		if size := len(ask.GetKey()); size != 0 && size != envelopeKeyBytes {
			return fmt.Errorf("key for revealed contents: %w", wire.ErrInvalid)
		}
		if e.peers == nil {
			e.peers = map[demes.DeviceID][]byte{}
		}
		e.peers[from] = ask.GetKey() // an older release has none
	}
	answer := f.GetRevealed()
	if len(answer.GetSealed()) == 0 {
		return nil
	}
	inner := &wire.Revealed{}
	plain, err := e.unseal(envelopeInfo, answer.GetSealed())
	if err == nil {
		err = wire.Unmarshal(plain, inner)
	}
	if err != nil {
		return fmt.Errorf("decrypt revealed contents: %w", err)
	}
	answer.Contents, answer.Sealed = inner.GetContents(), nil
	return nil
}
