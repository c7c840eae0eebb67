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

// An excerpt is the beginning of a message, which its author encrypts for the service workers of closed browsers
// (spec/server.md#excerpts). web/src/push/excerpt.ts opens it, with what WebCrypto has.

const (
	// MaxExcerptReaders bounds the browsers that read an excerpt, so that a memo fits one note. A chat with more gets none.
	MaxExcerptReaders = 128
	// ExcerptKeyTTL is the longest life of an excerpt key, in ms.
	ExcerptKeyTTL = 4 * WeekMs

	excerptKeyInfo  = "DeMes 1 preview reader"
	excerptKeySize  = 16 // of AES-128
	excerptJSONSize = 704
	gcmTagSize      = 16
	p256PointSize   = 65

	excerptBodySize      = ed25519.SignatureSize + excerptJSONSize + gcmTagSize
	sealedExcerptKeySize = p256PointSize + excerptKeySize + gcmTagSize
)

// Excerpt is the plaintext of an excerpt, as JSON. Its fields mean what those of demes.NotifyView do.
type Excerpt struct {
	SentMs      int64            `json:"sent_ms"`
	Text        string           `json:"text"`
	Kind        demes.NotifyKind `json:"kind,omitempty"`
	Uncaptioned int              `json:"uncaptioned,omitempty"`
}

// encode returns JSON of excerptJSONSize bytes. It cuts the text until that fits.
func (p Excerpt) encode() []byte {
	letters := []rune(p.Text)
	for {
		raw, _ := json.Marshal(p) // never fails
		if len(raw) <= excerptJSONSize {
			return append(raw, bytes.Repeat([]byte{' '}, excerptJSONSize-len(raw))...)
		}
		letters = letters[:len(letters)*15/16]
		p.Text = string(letters) + "…"
	}
}

func excerptKeyBody(k *ExcerptKey) []byte {
	return Marshal(&ExcerptKey{Device: k.GetDevice(), Key: k.GetKey(), NotAfterMs: k.GetNotAfterMs()})
}

// SignExcerptKey returns a device's statement of its excerpt key.
func SignExcerptKey(own ed25519.PrivateKey, key []byte, notAfterMs int64) *ExcerptKey {
	k := &ExcerptKey{Device: own.Public().(ed25519.PublicKey), Key: key, NotAfterMs: notAfterMs}
	k.Signature = Sign(own, LabelExcerptKey, excerptKeyBody(k))
	return k
}

// IsSigned reports whether a key is valid, and signed by its device.
func (x *ExcerptKey) IsSigned() bool {
	_, err := ecdh.P256().NewPublicKey(x.GetKey())
	return err == nil && Verify(x.GetDevice(), LabelExcerptKey, excerptKeyBody(x), x.GetSignature())
}

// SealExcerpts signs the excerpt of this device's message, and encrypts it for readers whose keys are verified. key must
// be random, and never be used again.
func SealExcerpts(own ed25519.PrivateKey, key [excerptKeySize]byte, chat demes.ChatID, seq uint64, p Excerpt, readers []*ExcerptKey) (*Excerpts, error) {
	id, plain := demes.EventID{Device: Device(own.Public().(ed25519.PublicKey)), Seq: seq}, p.encode()
	signature := Sign(own, LabelExcerpt, fmt.Appendf(nil, "%s/%s\x00%s", chat, id, plain))
	block, err := aes.NewCipher(key[:])
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	zeroNonce := make([]byte, aead.NonceSize())
	all := &Excerpts{Seq: seq, Body: aead.Seal(nil, zeroNonce, slices.Concat(signature, plain), nil)}
	for _, reader := range readers {
		sealed, err := sealExcerptKey(reader.GetKey(), key[:])
		if err != nil {
			return nil, fmt.Errorf("encrypt a preview: %w", err)
		}
		all.Readers = append(all.Readers, &Excerpts_Reader{Device: reader.GetDevice(), SealedKey: sealed})
	}
	return all, nil
}

func sealExcerptKey(point, key []byte) ([]byte, error) {
	public, err := hpke.DHKEM(ecdh.P256()).NewPublicKey(point)
	if err != nil {
		return nil, err
	}
	return hpke.Seal(public, hpke.HKDFSHA256(), hpke.AES128GCM(), []byte(excerptKeyInfo), key)
}

// IsWellFormed reports whether excerpts have the sizes that SealExcerpts gives them.
func (x *Excerpts) IsWellFormed() bool {
	isMalformed := func(r *Excerpts_Reader) bool {
		return len(r.GetDevice()) != len(demes.DeviceID{}) || len(r.GetSealedKey()) != sealedExcerptKeySize
	}
	return len(x.GetBody()) == excerptBodySize && len(x.GetReaders()) <= MaxExcerptReaders && !slices.ContainsFunc(x.GetReaders(), isMalformed)
}

// For returns what a reader's push carries, or nil if there is nothing for it.
func (x *Excerpts) For(d demes.DeviceID) []byte {
	for _, reader := range x.GetReaders() {
		if Device(reader.GetDevice()) == d {
			return slices.Concat(reader.GetSealedKey(), x.GetBody())
		}
	}
	return nil
}
