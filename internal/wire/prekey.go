package wire

import (
	"crypto/ed25519"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
)

// A prekey is a join request for no particular chat, in a letter (spec/members.md#prekeys).

// MaxPrekey bounds the letter of a prekey, in bytes.
const MaxPrekey = 8 << 10

// PrekeyScope is the scope of the credential in a prekey's key package.
const PrekeyScope = "any chat"

// OpenPrekey verifies a prekey, and returns its letter, its request and its device.
func OpenPrekey(raw []byte) (*LetterBody, *JoinBody, demes.DeviceID, error) {
	if len(raw) > MaxPrekey {
		return nil, nil, demes.DeviceID{}, fmt.Errorf("prekey: %w", ErrTooLarge)
	}
	letter, sender, err := OpenLetter(raw, demes.ChatID{})
	if err != nil {
		return nil, nil, demes.DeviceID{}, err
	}
	body, device, err := OpenJoin(letter.GetJoin().GetRequest())
	if err != nil || device != sender || !body.GetPrekey() {
		return nil, nil, demes.DeviceID{}, fmt.Errorf("prekey: %w", ErrInvalid)
	}
	return letter, body, device, nil
}

// PrekeyID returns the name of a prekey in an offer.
func PrekeyID(letter []byte) []byte {
	sum := demes.Sum(letter)
	return sum[:8]
}

// Bind makes a prekey's request one for a chat, with an invite.
func (x *JoinRequest) Bind(chat demes.ChatID, invite ed25519.PrivateKey) {
	x.Chat, x.InviteKey = chat[:], invite.Public().(ed25519.PublicKey)
	x.InviteSignature = Sign(invite, LabelJoinInvite, boundBytes(x))
}

// boundBytes returns what the invite key signs of a prekey's request.
func boundBytes(r *JoinRequest) []byte { return slices.Concat(r.GetChat(), r.GetBody()) }
