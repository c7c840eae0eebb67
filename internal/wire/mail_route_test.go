package wire

import (
	"bytes"
	"crypto/ed25519"
	"testing"

	"github.com/demes-chat/demes"
)

func TestOnlyTheTwoDevicesCanComputeAPrivateCode(t *testing.T) {
	var keys [3]ed25519.PrivateKey
	var ids [3]demes.DeviceID
	for i := range keys {
		keys[i] = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{byte(i)}, ed25519.SeedSize))
		ids[i] = demes.DeviceID(keys[i].Public().(ed25519.PublicKey))
	}
	const maker, device, other = 0, 1, 2
	link := &DeviceLink{Account: make([]byte, 32), Secret: make([]byte, 16), Contacts: []*Contact{{Device: ids[maker][:]}}}
	code := func(own, peer int) string {
		code, err := PrivateDeviceCode(link, ids[device], keys[own], ids[peer])
		if err != nil {
			t.Fatal(err)
		}
		return code
	}
	want := code(device, maker)
	if got := code(maker, device); got != want {
		t.Errorf("the maker shows %s, and the new device %s", got, want)
	}
	for _, got := range []string{DeviceCode(link, ids[device]), code(other, maker), code(other, device)} {
		if got == want {
			t.Errorf("another holder of the link computes the code %s", got)
		}
	}
}

func TestARouteAcceptsOnlyCertifiedDevicesOfItsAccounts(t *testing.T) {
	known, stranger := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, 32)), ed25519.NewKeyFromSeed(bytes.Repeat([]byte{2}, 32))
	device := func(seed byte) demes.DeviceID {
		return demes.DeviceID(ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, 32)).Public().(ed25519.PublicKey))
	}
	listed, further, revoked := device(3), device(4), device(5)
	route := MailRoute{
		Believes: []demes.DeviceID{listed}, BelievesAccounts: []demes.AccountID{demes.AccountID(known.Public().(ed25519.PublicKey))},
		IsRevoked: func(_ demes.AccountID, d demes.DeviceID) bool { return d == revoked },
	}
	forged := SealCert(stranger, further, 1)
	forged.Account = known.Public().(ed25519.PublicKey)
	for name, c := range map[string]struct {
		from demes.DeviceID
		cert *DeviceCert
		want bool
	}{
		"a listed device":              {listed, nil, true},
		"a further device":             {further, SealCert(known, further, 1), true},
		"no certificate":               {further, nil, false},
		"another device's certificate": {further, SealCert(known, listed, 1), false},
		"a stranger's device":          {further, SealCert(stranger, further, 1), false},
		"a forged certificate":         {further, forged, false},
		"a revoked device":             {revoked, SealCert(known, revoked, 1), false},
	} {
		if got := route.Accepts(c.from, c.cert); got != c.want {
			t.Errorf("%s: accepted is %v, want %v", name, got, c.want)
		}
	}
}
