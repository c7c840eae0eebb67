package wire

import (
	"crypto/ed25519"
	"fmt"

	"github.com/demes-chat/demes"
)

// MaxRemovalProofs is how many removal proofs a Have carries at most.
const MaxRemovalProofs = 32

// SealRemoval signs that a device's user removes a person.
func SealRemoval(key ed25519.PrivateKey, body *RemovalBody) *RemovalProof {
	raw := Marshal(body)
	return &RemovalProof{Body: raw, Device: key.Public().(ed25519.PublicKey), Signature: Sign(key, LabelRemoval, raw)}
}

// ReadRemoval reads a proof of a chat. It does not check the signature: most proofs are known already.
func ReadRemoval(proof *RemovalProof, chat demes.ChatID) (*RemovalBody, error) {
	if len(proof.GetBody()) > demes.MaxEventBody {
		return nil, fmt.Errorf("removal proof: %w", ErrTooLarge)
	}
	body := &RemovalBody{}
	if err := Unmarshal(proof.GetBody(), body); err != nil {
		return nil, err
	}
	if demes.ChatID(HashOf(body.GetChat())) != chat {
		return nil, fmt.Errorf("removal proof of another chat: %w", ErrInvalid)
	}
	return body, nil
}

// IsSignedRemoval reports whether a proof has the signature of the device that it names.
func IsSignedRemoval(proof *RemovalProof) bool {
	return Verify(proof.GetDevice(), LabelRemoval, proof.GetBody(), proof.GetSignature())
}
