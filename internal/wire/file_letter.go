package wire

import (
	"crypto/ed25519"
	"fmt"

	"github.com/demes-chat/demes"
)

// MaxFileIDs limits the receipts of a file letter, and its requests.
const MaxFileIDs = 256

// OpenedFileLetter is a verified file letter with its signer.
type OpenedFileLetter struct {
	*FileLetter
	From demes.DeviceID
}

// SealFileLetter signs a file letter. It has its own label, so that it cannot pass for a letter.
func SealFileLetter(key ed25519.PrivateKey, body *FileLetter) []byte {
	raw := Marshal(body)
	return Marshal(&Letter{Body: raw, Device: key.Public().(ed25519.PublicKey), Signature: Sign(key, LabelFileLetter, raw)})
}

// OpenFileLetter verifies a file letter of a chat.
func OpenFileLetter(raw []byte, chat demes.ChatID) (OpenedFileLetter, error) {
	m, body := &Letter{}, &FileLetter{}
	if Unmarshal(raw, m) != nil || !Verify(m.GetDevice(), LabelFileLetter, m.GetBody(), m.GetSignature()) {
		return OpenedFileLetter{}, fmt.Errorf("file letter: %w", ErrSignature)
	}
	err := Unmarshal(m.GetBody(), body)
	tooManyIDs := max(len(body.GetHolds()), len(body.GetWants()), len(body.GetUnconfirmed())) > MaxFileIDs
	if err != nil || tooManyIDs || demes.ChatID(HashOf(body.GetChat())) != chat {
		return OpenedFileLetter{}, fmt.Errorf("file letter: %w", ErrInvalid)
	}
	return OpenedFileLetter{body, Device(m.GetDevice())}, nil
}

// NumberOfOwn returns the number of a letter or file letter of a chat if the device self has signed it, or else 0.
func NumberOfOwn(raw []byte, chat demes.ChatID, self demes.DeviceID) int64 {
	if m := (&Letter{}); Unmarshal(raw, m) != nil || Device(m.GetDevice()) != self {
		return 0
	}
	if l, err := OpenFileLetter(raw, chat); err == nil {
		return int64(l.GetNumber())
	}
	body, _, _ := OpenLetter(raw, chat) // an invalid letter has no body, and so no number
	return int64(body.GetNumber())
}
