package profile_test

import (
	"crypto/ed25519"
	"errors"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// deviceOf opens a new device of the account whose seed begins with a byte.
func deviceOf(t *testing.T, account byte) (*profile.Profile, profile.Draft) {
	t.Helper()
	values, seed := profile.Draft{}, [ed25519.SeedSize]byte{account}
	err := profile.Recover(values, seed[:], "Ben")
	p, opening := profile.Open(values, "", demes.Now{Wall: 1e12})
	if err := errors.Join(err, opening); err != nil {
		t.Fatal(err)
	}
	return p, values
}

func openRevocations(t *testing.T, values profile.Values) *profile.Revocations {
	t.Helper()
	r, err := profile.OpenRevocations(values)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func anybody(demes.AccountID) bool { return true }

func revokes(by, whom *profile.Profile) *wire.Revocation {
	return wire.SealRevocation(by.Key, by.Cert, whom.Cert)
}

func TestOnlyAnAccountRevokesItsDevices(t *testing.T) {
	laptop, _ := deviceOf(t, 1)
	phone, _ := deviceOf(t, 1)
	tablet, _ := deviceOf(t, 1)
	other, _ := deviceOf(t, 2)
	madeUp := other.Certify(other.Device, demes.Now{})
	madeUp.Account = laptop.Account[:]
	moved := revokes(phone, tablet)
	moved.Revoked = laptop.Cert
	for what, forged := range map[string]*wire.Revocation{
		"nothing":                          {},
		"by another account":               revokes(other, laptop),
		"with somebody else's certificate": wire.SealRevocation(other.Key, phone.Cert, laptop.Cert),
		"with a made-up certificate":       wire.SealRevocation(other.Key, madeUp, laptop.Cert),
		"with the signature of another":    moved,
		"of a key certified for the trick": wire.SealRevocation(other.Key, other.Cert, other.Certify(laptop.Device, demes.Now{})),
	} {
		r := openRevocations(t, profile.Draft{})
		_, _ = r.Merge([]*wire.Revocation{forged}, anybody)
		if r.Has(laptop.Account, laptop.Device) {
			t.Errorf("%s: the laptop is revoked", what)
		}
	}
	values := profile.Draft{}
	r := openRevocations(t, values)
	learned, err := r.Merge([]*wire.Revocation{revokes(phone, laptop)}, anybody)
	if err := errors.Join(err, r.Save()); err != nil || !learned || !openRevocations(t, values).Has(laptop.Account, laptop.Device) {
		t.Errorf("a true revocation is not there after a restart: learned %v, %v", learned, err)
	}
}

func TestARevokedDeviceRevokesNobody(t *testing.T) {
	first, _ := deviceOf(t, 1)
	stolen, _ := deviceOf(t, 1)
	phone, values := deviceOf(t, 1)
	own := openRevocations(t, values)
	_, err := own.Merge([]*wire.Revocation{revokes(stolen, first)}, anybody)
	if err := errors.Join(err, own.Revoke(phone, stolen.Cert)); err != nil {
		t.Fatal(err)
	}
	ana := openRevocations(t, profile.Draft{})
	for _, news := range [][]*wire.Revocation{{revokes(phone, stolen)}, {revokes(stolen, phone)}, own.All()} {
		if _, err := ana.Merge(news, anybody); err != nil {
			t.Fatal(err)
		}
	}
	if ana.Has(phone.Account, phone.Device) {
		t.Error("the stolen device has revoked the phone afterwards")
	}
	if !ana.Has(first.Account, first.Device) {
		t.Error("what the device had revoked before it was stolen does not count")
	}
}

func TestRevocationsOfOneAccountLeaveRoomForOthers(t *testing.T) {
	flooder, _ := deviceOf(t, 2)
	r := openRevocations(t, profile.Draft{})
	for i := range profile.MaxRevocations + 1 {
		cert := flooder.Certify(demes.DeviceID{byte(i), byte(i >> 8)}, demes.Now{})
		if _, err := r.Merge([]*wire.Revocation{wire.SealRevocation(flooder.Key, flooder.Cert, cert)}, anybody); err != nil {
			t.Fatal(err)
		}
	}
	laptop, _ := deviceOf(t, 1)
	phone, _ := deviceOf(t, 1)
	if learned, err := r.Merge(slices.Repeat([]*wire.Revocation{revokes(phone, laptop)}, wire.MaxNews+1), anybody); learned || err == nil {
		t.Errorf("too many at once: learned %v, %v", learned, err)
	}
	if learned, err := r.Merge(slices.Repeat([]*wire.Revocation{revokes(phone, laptop)}, wire.MaxNews), anybody); !learned || len(r.All()) != profile.MaxRevocations+1 {
		t.Errorf("learned %v, %v; %d are stored, want %d and one", learned, err, len(r.All()), profile.MaxRevocations)
	}
}

func TestOnlyOwnDevicesAreNamed(t *testing.T) {
	laptop, _ := deviceOf(t, 1)
	other, _ := deviceOf(t, 2)
	names, err := profile.OpenDeviceNames(laptop, "tower")
	if err != nil {
		t.Fatal(err)
	}
	sent := []*wire.DeviceName{{Cert: other.Cert, Name: "not Ann's", AtMs: 2e12}}
	if _, err := names.Merge(sent); err != nil || names.Of(other.Device) != "" {
		t.Errorf("another person's device is called %q, %v", names.Of(other.Device), err)
	}
}

func TestABackupHasRevocationsAndNames(t *testing.T) {
	identity.SealCheaply()
	laptop, values := deviceOf(t, 1)
	phone, _ := deviceOf(t, 1)
	_, err := profile.OpenDeviceNames(laptop, "tower")
	if err := errors.Join(err, openRevocations(t, values).Revoke(laptop, phone.Cert)); err != nil {
		t.Fatal(err)
	}
	if v, err := laptop.View(); err != nil || v.BackupSaved || !v.Recovered {
		t.Errorf("after the words: %+v, %v", v, err)
	}
	sealed, err := laptop.Export("a long passphrase", nil)
	if err != nil {
		t.Fatal(err)
	}
	if v, err := laptop.View(); err != nil || !v.BackupSaved {
		t.Errorf("after the export: %+v, %v", v, err)
	}
	file, err := profile.OpenExport(sealed, "a long passphrase")
	if err != nil {
		t.Fatal(err)
	}
	fresh := profile.Draft{}
	err = file.Import(fresh)
	next, opening := profile.Open(fresh, "", demes.Now{})
	if err := errors.Join(err, opening); err != nil {
		t.Fatal(err)
	}
	names, err := profile.OpenDeviceNames(next, "new")
	if err != nil || names.Of(laptop.Device) != "tower" || !openRevocations(t, fresh).Has(phone.Account, phone.Device) {
		t.Errorf("the new device lacks the laptop's name or the phone's revocation: %v", err)
	}
}
