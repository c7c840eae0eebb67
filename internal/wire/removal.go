package wire

import (
	"crypto/ed25519"
	"fmt"

	"github.com/demes-chat/demes"
)

// MaxNotes is how many removal notes a Have carries at most.
const MaxNotes = 32

// SealRemoval signs that a device's user removes a person.
func SealRemoval(key ed25519.PrivateKey, body *RemovalBody) *RemovalNote {
	raw := Marshal(body)
	return &RemovalNote{Body: raw, Device: key.Public().(ed25519.PublicKey), Signature: Sign(key, LabelRemoval, raw)}
}

// ReadRemoval reads a note of a chat. It does not check the signature: most notes are known already.
func ReadRemoval(note *RemovalNote, chat demes.ChatID) (*RemovalBody, error) {
	if len(note.GetBody()) > demes.MaxEventBody {
		return nil, fmt.Errorf("removal note: %w", ErrTooLarge)
	}
	body := &RemovalBody{}
	if err := Unmarshal(note.GetBody(), body); err != nil {
		return nil, err
	}
	if demes.ChatID(HashOf(body.GetChat())) != chat {
		return nil, fmt.Errorf("removal note of another chat: %w", ErrInvalid)
	}
	return body, nil
}

// IsSignedRemoval reports whether a note has the signature of the device that it names.
func IsSignedRemoval(note *RemovalNote) bool {
	return Verify(note.GetDevice(), LabelRemoval, note.GetBody(), note.GetSignature())
}
