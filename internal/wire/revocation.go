package wire

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
)

// MaxNews limits each list in one AccountNews.
const MaxNews = 256

// AccountDevice is a device of an account. A device alone would not do: any account can certify any key.
type AccountDevice struct {
	Account demes.AccountID
	Device  demes.DeviceID
}

// Certified returns whom a certificate names, without checking it.
func Certified(c *DeviceCert) AccountDevice {
	return AccountDevice{demes.AccountID(HashOf(c.GetAccount())), Device(c.GetDevice())}
}

// BareCert returns a certificate without the unknown fields that its signature does not cover.
func BareCert(c *DeviceCert) *DeviceCert {
	return &DeviceCert{Version: c.GetVersion(), Account: c.GetAccount(), Device: c.GetDevice(), N: c.GetN(), Signature: c.GetSignature()}
}

func revocationBody(revoked *DeviceCert) []byte {
	return slices.Concat(revoked.GetAccount(), revoked.GetDevice())
}

// SealRevocation signs that a device no longer belongs to its account. key and by are those of
// another device of the account.
func SealRevocation(key ed25519.PrivateKey, by, revoked *DeviceCert) *Revocation {
	return &Revocation{Revoked: BareCert(revoked), By: BareCert(by), Signature: Sign(key, LabelRevocation, revocationBody(revoked))}
}

// OpenRevocation checks that a device has revoked another one of its own account. It returns the
// revocation with nothing but what is signed.
func OpenRevocation(r *Revocation) (*Revocation, error) {
	revoked, by := r.GetRevoked(), r.GetBy()
	if !bytes.Equal(revoked.GetAccount(), by.GetAccount()) || bytes.Equal(revoked.GetDevice(), by.GetDevice()) {
		return nil, fmt.Errorf("revocation is not by another device of the account: %w", ErrInvalid)
	}
	for _, cert := range []*DeviceCert{revoked, by} {
		if _, _, err := OpenCert(cert); err != nil {
			return nil, fmt.Errorf("revocation: %w", err)
		}
	}
	if !Verify(by.GetDevice(), LabelRevocation, revocationBody(revoked), r.GetSignature()) {
		return nil, fmt.Errorf("revocation: %w", ErrSignature)
	}
	return &Revocation{Revoked: BareCert(revoked), By: BareCert(by), Signature: r.GetSignature()}, nil
}
