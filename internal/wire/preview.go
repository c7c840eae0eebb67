package wire

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/hpke"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
)

// A preview is the beginning of a message, which its author encrypts for the service workers of closed browsers
// (spec/server.md#previews). web/src/cards/preview.ts opens it, with what WebCrypto has.

const (
	// MaxPreviewReaders bounds the readers of a preview. A chat with more gets none.
	MaxPreviewReaders = 32
	// PreviewKeyTTL is the longest life of a preview key, in ms.
	PreviewKeyTTL = 4 * WeekMs

	previewKeyInfo  = "DeMes 1 preview reader"
	previewKeySize  = 16 // of AES-128
	previewJSONSize = 704
	gcmTagSize      = 16
	p256PointSize   = 65

	previewBodySize      = ed25519.SignatureSize + previewJSONSize + gcmTagSize
	sealedPreviewKeySize = p256PointSize + previewKeySize + gcmTagSize
)

// Preview is the plaintext of a preview, as JSON. Its fields mean what those of demes.NotifyView do.
type Preview struct {
	SentMs      int64            `json:"sent_ms"`
	Text        string           `json:"text"`
	Kind        demes.NotifyKind `json:"kind,omitempty"`
	Uncaptioned int              `json:"uncaptioned,omitempty"`
}

// encode returns JSON of previewJSONSize bytes. It cuts the text until that fits.
func (p Preview) encode() []byte {
	letters := []rune(p.Text)
	for {
		raw, _ := json.Marshal(p) // never fails
		if len(raw) <= previewJSONSize {
			return append(raw, bytes.Repeat([]byte{' '}, previewJSONSize-len(raw))...)
		}
		letters = letters[:len(letters)*15/16]
		p.Text = string(letters) + "…"
	}
}

func previewKeyBody(k *PreviewKey) []byte {
	return Marshal(&PreviewKey{Device: k.GetDevice(), Key: k.GetKey(), NotAfterMs: k.GetNotAfterMs()})
}

// SignPreviewKey returns a device's statement of its preview key.
func SignPreviewKey(own ed25519.PrivateKey, key []byte, notAfterMs int64) *PreviewKey {
	k := &PreviewKey{Device: own.Public().(ed25519.PublicKey), Key: key, NotAfterMs: notAfterMs}
	k.Signature = Sign(own, LabelPreviewKey, previewKeyBody(k))
	return k
}

// IsSigned reports whether a key is valid, and signed by its device.
func (x *PreviewKey) IsSigned() bool {
	_, err := ecdh.P256().NewPublicKey(x.GetKey())
	return err == nil && Verify(x.GetDevice(), LabelPreviewKey, previewKeyBody(x), x.GetSignature())
}

// SealPreviews signs the preview of this device's message, and encrypts it for readers whose keys are verified. key must
// be random, and never be used again.
func SealPreviews(own ed25519.PrivateKey, key [previewKeySize]byte, chat demes.ChatID, seq uint64, p Preview, readers []*PreviewKey) (*Previews, error) {
	id, plain := demes.EventID{Device: Device(own.Public().(ed25519.PublicKey)), Seq: seq}, p.encode()
	signature := Sign(own, LabelPreview, fmt.Appendf(nil, "%s/%s\x00%s", chat, id, plain))
	block, err := aes.NewCipher(key[:])
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	zeroNonce := make([]byte, aead.NonceSize())
	all := &Previews{Seq: seq, Body: aead.Seal(nil, zeroNonce, slices.Concat(signature, plain), nil)}
	for _, reader := range readers {
		sealed, err := sealPreviewKey(reader.GetKey(), key[:])
		if err != nil {
			return nil, fmt.Errorf("encrypt a preview: %w", err)
		}
		all.Readers = append(all.Readers, &Previews_Reader{Device: reader.GetDevice(), SealedKey: sealed})
	}
	return all, nil
}

func sealPreviewKey(point, key []byte) ([]byte, error) {
	public, err := hpke.DHKEM(ecdh.P256()).NewPublicKey(point)
	if err != nil {
		return nil, err
	}
	return hpke.Seal(public, hpke.HKDFSHA256(), hpke.AES128GCM(), []byte(previewKeyInfo), key)
}

// IsWellFormed reports whether previews have the sizes that SealPreviews gives them.
func (x *Previews) IsWellFormed() bool {
	isMalformed := func(r *Previews_Reader) bool {
		return len(r.GetDevice()) != len(demes.DeviceID{}) || len(r.GetSealedKey()) != sealedPreviewKeySize
	}
	return len(x.GetBody()) == previewBodySize && len(x.GetReaders()) <= MaxPreviewReaders && !slices.ContainsFunc(x.GetReaders(), isMalformed)
}

// For returns what a reader's push carries, or nil if there is nothing for it.
func (x *Previews) For(d demes.DeviceID) []byte {
	for _, reader := range x.GetReaders() {
		if Device(reader.GetDevice()) == d {
			return slices.Concat(reader.GetSealedKey(), x.GetBody())
		}
	}
	return nil
}
