package wire

import (
	"crypto/ed25519"
	"crypto/hpke"
	"fmt"

	"github.com/demes-chat/demes"
)

// SealSlip signs a letter that has only a slip (spec/mail.md#slips).
func SealSlip(key ed25519.PrivateKey, chat demes.ChatID, slip *Slip) []byte {
	return SealLetter(key, &LetterBody{Chat: chat[:], Slip: slip})
}

// SealPersonal encrypts a signed slip for the personal box of a device. Former members can read that box, so the
// outer letter is signed with a throwaway key from the 32 random bytes of seed. It has the revocations unencrypted.
func SealPersonal(seed []byte, chat demes.ChatID, to demes.DeviceID, signed []byte, revocations []*Revocation) ([]byte, error) {
	throwaway := ed25519.NewKeyFromSeed(seed)
	key, err := personalKey(throwaway, to, chat)
	if err != nil {
		return nil, err
	}
	inner := &Letter{}
	if err := Unmarshal(signed, inner); err != nil {
		return nil, err
	}
	sealed, err := Enclose(key.PublicKey().Bytes(), inner)
	if err != nil {
		return nil, err
	}
	return SealLetter(throwaway, &LetterBody{Chat: chat[:], Revocations: revocations, Slip: &Slip{Kind: &Slip_Sealed{Sealed: sealed}}}), nil
}

// OpenPersonal decrypts and verifies a letter from this device's personal box. It returns the slip and its signer.
func OpenPersonal(own ed25519.PrivateKey, chat demes.ChatID, raw []byte) (*Slip, demes.DeviceID, error) {
	outer, throwaway, err := OpenLetter(raw, chat)
	if err != nil {
		return nil, demes.DeviceID{}, err
	}
	key, err := personalKey(own, throwaway, chat)
	if err != nil {
		return nil, demes.DeviceID{}, err
	}
	inner := &Letter{}
	if err := outer.GetSlip().GetSealed().Open(key, inner); err != nil {
		return nil, demes.DeviceID{}, err
	}
	body, from, err := OpenLetter(Marshal(inner), chat)
	return body.GetSlip(), from, err
}

// personalKey derives the key of a sealed slip from two signing keys. An MLS key would not do: a device that was away
// may not have the one that the others know.
func personalKey(own ed25519.PrivateKey, other demes.DeviceID, chat demes.ChatID) (hpke.PrivateKey, error) {
	shared, err := SharedSecret(own, other[:])
	if err != nil {
		return nil, fmt.Errorf("key of a slip: %w", err)
	}
	seed := demes.Sum([]byte("DeMes 1 slip\x00"), chat[:], shared)
	return EnvelopeKey(seed[:]), nil
}

// RevocationsIn returns the revocations in a letter, and its alleged sender. It verifies nothing: each revocation has
// a signature of its own.
func RevocationsIn(raw []byte) (demes.DeviceID, []*Revocation) {
	letter, body := &Letter{}, &LetterBody{}
	if Unmarshal(raw, letter) != nil || Unmarshal(letter.GetBody(), body) != nil {
		return demes.DeviceID{}, nil
	}
	return Device(letter.GetDevice()), body.GetRevocations()
}
