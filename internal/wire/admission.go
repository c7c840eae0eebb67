package wire

import (
	"crypto/ed25519"
	"fmt"

	"github.com/demes-chat/demes"
)

// SealAdmission signs that a device was let in (spec/log.md#admissions).
func SealAdmission(key ed25519.PrivateKey, body *AdmissionBody) *Admission {
	raw := Marshal(body)
	return &Admission{Body: raw, Device: key.Public().(ed25519.PublicKey), Signature: Sign(key, LabelAdmission, raw)}
}

// OpenAdmission checks that an admission is signed, and is that of a device in a chat.
func OpenAdmission(m *Admission, chat demes.ChatID, device demes.DeviceID) (*AdmissionBody, error) {
	if len(m.GetBody()) > demes.MaxEventBody {
		return nil, fmt.Errorf("admission: %w", ErrTooLarge)
	}
	body := &AdmissionBody{}
	if err := Unmarshal(m.GetBody(), body); err != nil {
		return nil, err
	}
	if demes.ChatID(HashOf(body.GetChat())) != chat || Device(body.GetDevice()) != device || !Verify(m.GetDevice(), LabelAdmission, m.GetBody(), m.GetSignature()) {
		return nil, fmt.Errorf("admission: %w", ErrInvalid)
	}
	return body, nil
}

// AdvertProof returns what shows that a device has the found event of a chat. Only members are given
// that, and a link does not have it (spec/log.md#adverts).
func AdvertProof(found *Event, device demes.DeviceID) []byte {
	sum := demes.Sum([]byte("DeMes 1 card\x00"), device[:], found.GetPayload())
	return sum[:]
}
