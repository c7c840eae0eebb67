package keys

import (
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// A device that is out has the epoch's keys until its removal takes effect, and again when lines merge. Contents cannot
// wait for that, because the commit may have to follow them in this device's log. So their MLS message is encrypted
// once more, to those keys of the tree that no such device has (spec/members.md#restricted-payloads).
//
// The outer layer keeps those devices out. The inner one authenticates the author, and its key is deleted on use.

// restrictedContext separates these ciphertexts from others that are encrypted to the tree.
var restrictedContext = []byte("DeMes 1 restricted")

// Header is what a content's payload shows without keys. Nothing in it is verified.
type Header struct {
	Epoch        uint64 // of its MLS message; 0 also if it is encrypted for nobody
	IsRestricted bool
}

// Inspect reads the header of a content's payload. It fails unless that is an encrypted application message.
func Inspect(payload []byte) (Header, error) {
	if wire.IsRestricted(payload) {
		r, err := wire.ReadRestricted(payload)
		return Header{Epoch: r.GetEpoch(), IsRestricted: true}, err
	}
	header, err := mls.Inspect(payload)
	if err != nil {
		return Header{}, err
	}
	if header.WireFormat != mls.WirePrivate || header.ContentType != mls.ContentApplication {
		return Header{}, errors.New("no application message")
	}
	return Header{Epoch: header.Epoch}, nil
}

// restrict wraps an MLS message of the current epoch so that the devices that are out cannot open it.
func (k *Keys) restrict(message []byte) ([]byte, error) {
	tree := k.facts.State().Group
	var excluded []mls.LeafIndex
	for i, leaf := range tree.Members {
		d := ledger.LeafDevice(leaf)
		if d != k.facts.Self() && k.roster.IsOut(d) && !k.facts.Config().Planted.Has(planted.Inclusive) {
			excluded = append(excluded, i)
		}
	}
	first, second := k.facts.Config().Salt(), k.facts.Config().Salt()
	key := slices.Concat(first[:], second[:])
	sealedKey, err := tree.EncryptExcept(excluded, restrictedContext, key)
	if err != nil {
		return nil, fmt.Errorf("restrict message: %w", err)
	}
	aead, err := outerAEAD(key)
	if err != nil {
		return nil, fmt.Errorf("restrict message: %w", err)
	}
	sealed := aead.Seal(nil, nil, message, nil)
	return wire.PutRestricted(&wire.Restricted{Epoch: k.group.Epoch(), Key: sealedKey, Message: sealed}), nil
}

// Unwrap returns the MLS message in a content's payload. A restricted payload needs the tree keys of its epoch, and
// fails for a device that was left out.
func Unwrap(group *mls.Group, payload []byte) ([]byte, error) {
	if !wire.IsRestricted(payload) {
		return payload, nil
	}
	r, err := wire.ReadRestricted(payload)
	if err != nil {
		return nil, err
	}
	if len(r.GetMessage()) > demes.MaxMessagePayload {
		return nil, fmt.Errorf("restricted message of %d bytes: %w", len(r.GetMessage()), wire.ErrTooLarge)
	}
	key, err := group.DecryptSubset(restrictedContext, r.GetKey())
	if err != nil {
		return nil, err
	}
	aead, err := outerAEAD(key)
	if err != nil {
		return nil, err
	}
	return aead.Open(nil, nil, r.GetMessage(), nil)
}

func outerAEAD(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
