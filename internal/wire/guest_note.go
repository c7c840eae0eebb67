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

// A guest note is a PushNote that only its guest and the chat's server can read (spec/server.md#guests).

// SealGuestNote encrypts a note for a server.
func SealGuestNote(own ed25519.PrivateKey, server demes.DeviceID, chat demes.ChatID, note *PushNote) ([]byte, error) {
	aead, err := guestNoteCipher(own, server, chat)
	if err != nil {
		return nil, err
	}
	return aead.Seal(nil, nil, Marshal(note), nil), nil
}

// OpenGuestNote decrypts a note on either of its two devices.
func OpenGuestNote(own ed25519.PrivateKey, other demes.DeviceID, chat demes.ChatID, sealed []byte) (*PushNote, error) {
	aead, err := guestNoteCipher(own, other, chat)
	if err != nil {
		return nil, err
	}
	plain, err := aead.Open(nil, nil, sealed, nil)
	if err != nil {
		return nil, fmt.Errorf("guest note: %w", ErrInvalid)
	}
	note := &PushNote{}
	return note, Unmarshal(plain, note)
}

func guestNoteCipher(own ed25519.PrivateKey, other demes.DeviceID, chat demes.ChatID) (cipher.AEAD, error) {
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
