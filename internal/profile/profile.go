// Package profile persists a user's identity: the account, this device's key, the display name, verified accounts,
// revoked devices, and the chats to rejoin.
//
// A device belongs to an account in one of two ways: it holds the account's seed, which the user can write down as
// a 24-word recovery phrase, or another device has certified it.
package profile

import (
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"os/user"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// MaxChats bounds the chats of a profile: each costs a goroutine and its state.
const MaxChats = 1000

// Values is a profile's key-value store for small values. Setting an empty value deletes the key.
type Values interface {
	Value(name storekey.Profile) ([]byte, error)
	SetValue(name storekey.Profile, data []byte) error
}

// Names of the values that identify the profile's owner.
var (
	// the account's seed; not on a device that was added to an account
	valueAccount = storekey.NewProfile("account", storekey.OfAccount, storekey.DeletedOnRestore)
	// the seed of the device's key
	valueDevice = storekey.NewProfile("device", storekey.OfDevice, storekey.DeletedOnRestore)
	// the DeviceCert of that key
	valueCert = storekey.NewProfile("cert", storekey.OfDevice, storekey.DeletedOnRestore)
	// the display name
	valueName = storekey.NewProfile("name", storekey.OfAccount, storekey.DeletedOnRestore)

	// set until the user has chosen or confirmed the name
	valueNameGuessed = storekey.NewProfile("name-guessed", storekey.OfDevice, storekey.DeletedOnRestore)
)

// fallbackName is the display name used when the operating system provides none.
const fallbackName = "Somebody"

// Profile is this device's identity: its account, key and certificate. Only the display name changes at run time,
// and a move may bring the seed.
type Profile struct {
	Account demes.AccountID
	Device  demes.DeviceID
	Key     ed25519.PrivateKey // of the device
	Cert    *wire.DeviceCert   // by which the device belongs to the account

	values Values
	seed   atomic.Pointer[[]byte] // of the account; see Seed

	mu      sync.Mutex
	name    string
	guessed bool
	chosen  *wire.Profile // see valueChosenName; immutable

	choosing sync.Mutex // held by ChooseName
}

// Open loads a profile's account and device key, creating them if the profile is new. name sets the display name;
// if it is empty, the stored name or else the operating system's user name is used.
func Open(values Values, name string, now demes.Now) (*Profile, error) {
	for _, record := range []storekey.Profile{valueRenaming, valueReplace} {
		if err := redo(values, record); err != nil {
			return nil, err
		}
	}
	p := &Profile{values: values}
	cert, err := values.Value(valueCert)
	if err != nil {
		return nil, err
	}
	seed, err := openAccount(values, len(cert) > 0)
	if err != nil {
		return nil, err
	}
	p.seed.Store(&seed)
	if p.Key, err = openKey(values, valueDevice, "device"); err != nil {
		return nil, err
	}
	p.Device = demes.DeviceID(p.Key.Public().(ed25519.PublicKey))
	if len(cert) > 0 {
		err = p.readCert(cert)
	} else {
		err = p.makeCert(now)
	}
	if err != nil {
		return nil, err
	}
	return p, p.openName(name)
}

// openAccount loads the account's private key and returns its Ed25519 seed. It generates the key if the profile is
// new. certified is true if this device already has a certificate.
func openAccount(values Values, certified bool) (seed []byte, err error) {
	if certified {
		// A device added by pairing has a certificate but no account key, so the result is nil.
		if seed, err = values.Value(valueAccount); err != nil || len(seed) == 0 {
			return nil, err
		}
	} else if device, err := values.Value(valueDevice); err != nil {
		return nil, err
	} else if account, err := values.Value(valueAccount); err != nil {
		return nil, err
	} else if len(device) > 0 && len(account) == 0 {
		return nil, damagedKeysError("The account is missing.", nil)
	}
	key, err := openKey(values, valueAccount, "account")
	if err != nil {
		return nil, err
	}
	return key.Seed(), nil
}

// readCert parses and verifies the stored device certificate, and sets p.Account and p.Cert. The certificate must
// match the device key and, if present, the account's seed.
func (p *Profile) readCert(raw []byte) error {
	cert := &wire.DeviceCert{}
	if err := wire.Unmarshal(raw, cert); err != nil {
		return damagedKeysError("The device's certificate cannot be read.", err)
	}
	device, account, err := wire.OpenCert(cert)
	if err != nil {
		return damagedKeysError("The device's certificate is not valid.", err)
	}
	if device != p.Device {
		return damagedKeysError("The device's certificate is for another device.", nil)
	}
	if p.Seed() != nil && account != accountOf(p.Seed()) {
		return damagedKeysError("The device's certificate is of another account.", nil)
	}
	p.Account, p.Cert = account, cert
	return nil
}

// makeCert signs a certificate for this device with the account key, and persists it before it is used.
func (p *Profile) makeCert(now demes.Now) error {
	p.Account, p.Cert = accountOf(p.Seed()), p.Certify(p.Device, now)
	return p.values.SetValue(valueCert, wire.Marshal(p.Cert))
}

// Certify signs a certificate that binds device to this account. The profile must hold the account's seed. The
// certificate's number is the Unix time in seconds (at least 1), so a device recovered later gets a higher number
// without coordination.
func (p *Profile) Certify(device demes.DeviceID, now demes.Now) *wire.DeviceCert {
	return wire.SealCert(ed25519.NewKeyFromSeed(p.Seed()), device, uint64(max(now.Wall/1000, 1)))
}

func accountOf(seed []byte) demes.AccountID {
	return demes.AccountID(ed25519.NewKeyFromSeed(seed).Public().(ed25519.PublicKey))
}

func damagedKeysError(what demes.Words, cause error) error {
	return demes.ProblemOf(demes.CodeProfileDamaged, "The profile's keys are damaged",
		what+" Keep the data folder. Start with a new --profile, or restore your account from its 24 words: demes account recover").WithCause(cause)
}

// openKey loads an Ed25519 key from its stored seed, or generates and persists one if there is none. value is the
// seed's name in the store, and whose names the key in an error.
func openKey(values Values, value storekey.Profile, whose demes.Words) (ed25519.PrivateKey, error) {
	seed, err := values.Value(value)
	if err != nil {
		return nil, err
	}
	if len(seed) == ed25519.SeedSize {
		return ed25519.NewKeyFromSeed(seed), nil
	}
	if len(seed) != 0 {
		return nil, damagedKeysError("The "+whose+demes.Wordsf(" key has %d bytes.", len(seed)), nil)
	}
	seed = newSeed()
	return ed25519.NewKeyFromSeed(seed), values.SetValue(value, seed)
}

func newSeed() []byte {
	seed := make([]byte, ed25519.SeedSize)
	_, _ = rand.Read(seed) // never fails
	return seed
}

// RenewDevice replaces the stored device key with a new one, effective at the next start.
func (p *Profile) RenewDevice() error {
	// Without a certificate, the next start issues one for the stored key.
	if err := p.values.SetValue(valueCert, nil); err != nil {
		return err
	}
	return p.values.SetValue(valueDevice, newSeed())
}

// Seed returns the account's seed, or nil if this device does not have it.
func (p *Profile) Seed() []byte { return *p.seed.Load() }

// IsSeed reports whether some bytes are the seed of this account.
func (p *Profile) IsSeed(seed []byte) bool {
	return len(seed) == ed25519.SeedSize && accountOf(seed) == p.Account
}

// AdoptSeed persists the account's seed on a device that was added without it.
func (p *Profile) AdoptSeed(seed []byte, wordsSaved bool) error {
	if !p.IsSeed(seed) {
		return damagedKeysError("The device's certificate is of another account.", nil)
	}
	if wordsSaved {
		if err := p.values.SetValue(valueWordsSaved, []byte{1}); err != nil {
			return err
		}
	}
	if err := p.values.SetValue(valueAccount, seed); err != nil {
		return err
	}
	p.seed.Store(&seed)
	return nil
}

// HasWords reports whether this device holds the account's secret seed, which the words of the recovery phrase
// encode. Only such a device can show the phrase and add devices.
func (p *Profile) HasWords() bool { return p.Seed() != nil }

// Words returns the account's 24-word recovery phrase. The caller is responsible for access control.
func (p *Profile) Words() ([]string, error) {
	if p.Seed() == nil {
		return nil, NoWordsError()
	}
	return identity.Phrase(p.Seed())
}

// NoWordsError returns the user-facing error of a device that lacks the account's seed.
func NoWordsError() error {
	return demes.Problem(demes.CodeNoWords, "The account's words are not on this device",
		"Another device added this one to the account: look there, or on paper.")
}

// SetWordsSaved persists whether the user has written down the recovery phrase.
func (p *Profile) SetWordsSaved(saved bool) error {
	if !saved {
		return p.values.SetValue(valueWordsSaved, nil)
	}
	if p.Seed() == nil {
		return NoWordsError()
	}
	return p.values.SetValue(valueWordsSaved, []byte{1})
}

// openName initializes the display name to wanted or, if that is empty, to the stored name or else the operating
// system's user name.
func (p *Profile) openName(wanted string) error {
	stored, err := p.values.Value(valueName)
	if err := errors.Join(err, p.openChosenName()); err != nil {
		return err
	}
	if wanted == "" && wire.ValidName(string(stored)) {
		guessed, err := p.values.Value(valueNameGuessed)
		p.name, p.guessed = string(stored), len(guessed) > 0
		return err
	}
	if wanted != "" {
		return p.SetName(wanted)
	}
	p.name, p.guessed = SystemName(), true
	if err := p.values.SetValue(valueNameGuessed, []byte{1}); err != nil {
		return err
	}
	return p.values.SetValue(valueName, []byte(p.name))
}

// CleanName normalizes a display name for storage and transmission. It returns a user-facing error if the name is
// invalid.
func CleanName(name string) (string, error) { return wire.CleanLine("name", name, demes.MaxName) }

// SystemName returns the operating system's name for the current user, or fallbackName if none is usable.
func SystemName() string {
	u, err := user.Current()
	if err != nil || runtime.GOOS == "android" { // there Go calls everybody "android"
		return fallbackName
	}
	for _, candidate := range []string{u.Name, u.Username} {
		candidate, _, _ = strings.Cut(candidate, ",") // some systems add a telephone number
		if name, err := CleanName(candidate); err == nil {
			return name
		}
	}
	return fallbackName
}

// Name returns the user's display name.
func (p *Profile) Name() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.name
}

// IsNameGuessed reports whether the display name came from the operating system and the user has not confirmed it.
func (p *Profile) IsNameGuessed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.guessed
}

// SetName validates and persists a new display name. The caller must notify the chats.
func (p *Profile) SetName(name string) error {
	name, err := CleanName(name)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.values.SetValue(valueName, []byte(name)); err != nil {
		return err
	}
	p.name, p.guessed = name, false
	return p.values.SetValue(valueNameGuessed, nil)
}
