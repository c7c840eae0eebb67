package wire

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"
	"fmt"

	"github.com/demes-chat/demes"
)

// A guest memo is a PushMemo that only its guest and the chat's server can read (spec/server.md#guests).

// SealGuestMemo encrypts a memo for a server.
func SealGuestMemo(own ed25519.PrivateKey, server demes.DeviceID, chat demes.ChatID, memo *PushMemo) ([]byte, error) {
	aead, err := guestMemoCipher(own, server, chat)
	if err != nil {
		return nil, err
	}
	return aead.Seal(nil, nil, Marshal(memo), nil), nil
}

// OpenGuestMemo decrypts a memo on either of its two devices.
func OpenGuestMemo(own ed25519.PrivateKey, other demes.DeviceID, chat demes.ChatID, sealed []byte) (*PushMemo, error) {
	aead, err := guestMemoCipher(own, other, chat)
	if err != nil {
		return nil, err
	}
	plain, err := aead.Open(nil, nil, sealed, nil)
	if err != nil {
		return nil, fmt.Errorf("guest memo: %w", ErrInvalid)
	}
	memo := &PushMemo{}
	return memo, Unmarshal(plain, memo)
}

func guestMemoCipher(own ed25519.PrivateKey, other demes.DeviceID, chat demes.ChatID) (cipher.AEAD, error) {
	shared, err := SharedSecret(own, other[:])
	if err != nil {
		return nil, err
	}
	key, err := hkdf.Key(sha256.New, shared, chat[:], "DeMes 1 guest note", 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
