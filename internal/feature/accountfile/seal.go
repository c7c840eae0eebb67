// Package accountfile keeps a person's account file at the servers of their chats, so that the 24 words alone bring
// the chats back (spec/server.md#account-files).
//
//	member:      Uploader ─ join protocol ─▶ Shelf: the server
//	new device:  Fetch ──── HTTP ──────────▶ Shelf
//
// The file has no key of any chat. The members still let the new device in.
package accountfile

import (
	"bytes"
	"compress/flate"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"io"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	version = 1
	// padding is the unit of a file's size, which then says little about the number of chats.
	padding = 4 << 10
)

var errTooLarge = errors.New("the account file is too large")

// Keys are derived from an account's seed.
type Keys struct {
	locator string // the last segment of the file's address
	aead    cipher.AEAD
}

// KeysOf returns the keys of an account.
func KeysOf(seed []byte) *Keys {
	derive := func(label string) []byte { return must(hkdf.Key(sha256.New, seed, nil, label, 32)) }
	return &Keys{
		locator: base64.RawURLEncoding.EncodeToString(derive("DeMes 1 account file locator")),
		aead:    must(cipher.NewGCMWithRandomNonce(must(aes.NewCipher(derive("DeMes 1 account file key"))))),
	}
}

// must is for calls that fail only with a key of the wrong length.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// hashOfLocator returns what a server stores of a locator.
func hashOfLocator(locator string) demes.Hash { return demes.Sum([]byte(locator)) }

// seal compresses, pads and encrypts the JSON of an account.
func (k *Keys) seal(plain []byte) ([]byte, error) {
	var packed bytes.Buffer
	w := must(flate.NewWriter(&packed, flate.DefaultCompression))
	_, _ = w.Write(plain) // a buffer takes everything
	_ = w.Close()
	overhead := 1 + k.aead.Overhead()
	size := (overhead + packed.Len() + padding - 1) / padding * padding
	if size > wire.MaxAccountFile {
		return nil, errTooLarge
	}
	packed.Write(make([]byte, size-overhead-packed.Len()))
	return k.aead.Seal([]byte{version}, nil, packed.Bytes(), []byte{version}), nil
}

// open returns the JSON in a file. Errors are user-facing.
func (k *Keys) open(sealed []byte) ([]byte, error) {
	if len(sealed) == 0 {
		return nil, errDamaged
	}
	packed, err := k.aead.Open(nil, nil, sealed[1:], sealed[:1])
	if err != nil {
		return nil, errDamaged
	}
	if sealed[0] != version {
		return nil, demes.Problem(demes.CodeBadInput, "The file was made by another version of DeMes", "Update DeMes, then import it again.")
	}
	plain, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(packed)), identity.MaxSealed))
	if err != nil {
		return nil, errDamaged
	}
	return plain, nil
}

var errDamaged = demes.Problem(demes.CodeNoAccountFile, "The server’s list of your chats is damaged", "Go on with the words alone, or use a backup file.")
