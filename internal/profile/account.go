package profile

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Names of the flags that record the user's backup and recovery actions.
var (
	// has written the 24 words down
	valueWordsSaved = storekey.NewProfile("words-saved", storekey.OfDevice, storekey.DeletedOnRestore)
	// has exported the account
	valueBackupSaved = storekey.NewProfile("backup-saved", storekey.OfDevice, storekey.DeletedOnRestore)
	// has restored the account from its words
	valueRecovered = storekey.NewProfile("recovered", storekey.OfDevice, storekey.DeletedOnRestore)
)

// CheckEmpty returns a user-facing error if the profile already has an account, which must not be overwritten.
func CheckEmpty(values Values) error {
	for _, value := range []storekey.Profile{valueAccount, valueDevice, valueCert, valueReplace} {
		held, err := values.Value(value)
		if err != nil {
			return err
		}
		if len(held) > 0 {
			return demes.Problem(demes.CodeProfileExists, "This profile has an account already", "Use a new profile.")
		}
	}
	return nil
}

// InUseError returns the user-facing error for a profile whose account cannot be replaced because it has chats.
func InUseError() error {
	return demes.Problem(demes.CodeProfileExists, "This profile has chats already", "Use a new profile.")
}

// Recover installs an account in an empty profile, given the seed decoded from its recovery phrase. A new device
// key and certificate are created at the first start.
func Recover(values Values, seed []byte, name string) error {
	if name != "" {
		var err error
		if name, err = CleanName(name); err != nil {
			return err
		}
	}
	if err := CheckEmpty(values); err != nil {
		return err
	}
	return install(values, func(d Draft) error {
		d[valueName], d[valueWordsSaved], d[valueRecovered] = []byte(name), []byte{1}, []byte{1}
		return d.setAccount(seed)
	})
}

func (d Draft) setAccount(seed []byte) error {
	if len(seed) != ed25519.SeedSize {
		return fmt.Errorf("an account of %d bytes", len(seed))
	}
	d[valueAccount] = seed
	return nil
}

// Enrol initializes an empty profile as an additional device of account. added holds the certificate and account
// data that an existing device sent. key is the new device's private key.
func Enrol(values Values, account demes.AccountID, key ed25519.PrivateKey, added *wire.DeviceAdded) error {
	device, certified, err := wire.OpenCert(added.GetCert())
	if err != nil || device != demes.DeviceID(key.Public().(ed25519.PublicKey)) || certified != account {
		return errUnfitAnswer
	}
	b, err := parseExport(added.GetAccount())
	if err != nil {
		return errUnfitAnswer
	}
	return install(values, func(d Draft) error {
		d[valueName], d[valueCert], d[valueDevice] = []byte(b.Name), wire.Marshal(added.GetCert()), key.Seed()
		return b.stage(d)
	})
}

var errUnfitAnswer = demes.Problem(demes.CodeRefused, "Your other device sent an answer that does not fit", "Update DeMes on both, and make a new link.")

// accountExport is the plaintext of an exported account: the user's identity, and how to find the chats again. It
// has no device key and no chat state, because two devices with the same keys would break each other's encryption.
type accountExport struct {
	Version int    `json:"version"`
	Seed    string `json:"seed"` // base64
	Name    string `json:"name"`
	Document
}

const exportVersion = 1

// CheckExport returns a user-facing error if the account cannot be exported: this device lacks the account's seed,
// or the passphrase is unacceptable.
func (p *Profile) CheckExport(passphrase string) error {
	if p.Seed() == nil {
		return NoWordsError()
	}
	return identity.CheckPassphrase(passphrase)
}

// Export returns the account as a file encrypted with the passphrase. chats lists the account's chats, so that an
// importing device can rejoin them.
func (p *Profile) Export(passphrase string, chats []Return) ([]byte, error) {
	raw, err := p.exportable(p.Seed(), chats, func(d *Document) error { return d.loadPreferences(p.values) })
	if err != nil {
		return nil, err
	}
	sealed, err := identity.Seal(identity.PurposeAccount, passphrase, raw, rand.Reader)
	if err == nil {
		_ = p.values.SetValue(valueBackupSaved, []byte{1}) // it only ends a reminder, and a full disk must not prevent a backup
	}
	return sealed, err
}

// Exportable returns the account as unencrypted JSON, for a backup. That has the preferences with each chat.
func (p *Profile) Exportable(chats []Return) ([]byte, error) {
	return p.exportable(p.Seed(), chats, func(*Document) error { return nil })
}

// ExportForDevice is like Exportable, for a further device. It has no seed, and neither portrait nor preferences: those
// follow with the chats, encrypted to that device.
func (p *Profile) ExportForDevice(chats []Return) ([]byte, error) {
	return p.exportable(nil, chats, func(d *Document) error {
		d.Portrait = nil
		return nil
	})
}

// SeedlessExport is like Exportable, for a reader who has the 24 words. It has the lasting
// preferences, and no portrait: the chats bring that.
func (p *Profile) SeedlessExport(chats []Return, withStars bool) ([]byte, error) {
	return p.exportable(nil, chats, func(d *Document) error {
		d.Portrait = nil
		err := d.loadPreferences(p.values)
		if !withStars {
			for chat, chosen := range d.Preferences {
				chosen.Stars = nil
				d.Preferences[chat] = chosen
			}
		}
		return err
	})
}

func (p *Profile) exportable(seed []byte, chats []Return, adjust func(*Document) error) ([]byte, error) {
	d, err := loadDocument(p.values, chats)
	if err == nil {
		err = adjust(&d)
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(accountExport{Version: exportVersion, Seed: base64.StdEncoding.EncodeToString(seed), Name: p.Name(), Document: d})
}

// View returns the account and device IDs and the backup and recovery flags, for display.
func (p *Profile) View() (demes.AccountView, error) {
	v := demes.AccountView{Account: p.Account.String(), Device: p.Device.String(), DeviceNumber: p.Cert.GetN(), HasWords: p.HasWords()}
	for name, into := range map[storekey.Profile]*bool{valueWordsSaved: &v.WordsSaved, valueBackupSaved: &v.BackupSaved, valueRecovered: &v.Recovered, valueRestoreBegun: &v.RestoreCutShort} {
		set, err := p.values.Value(name)
		if err != nil {
			return v, err
		}
		*into = len(set) > 0
	}
	return v, nil
}

// Exported is a decrypted and validated account export.
type Exported struct {
	content accountExport
	seed    []byte
	byWords bool // the user has entered the seed
}

// OpenExport decrypts an exported account file with the passphrase and validates it.
func OpenExport(sealed []byte, passphrase string) (*Exported, error) {
	raw, err := identity.Open(identity.PurposeAccount, passphrase, sealed)
	if err != nil {
		return nil, err
	}
	return ReadExport(raw)
}

// ReadExport parses and validates the unencrypted JSON of an account export.
func ReadExport(raw []byte) (*Exported, error) {
	b, err := parseExport(raw)
	if err != nil {
		return nil, err
	}
	seed, err := base64.StdEncoding.DecodeString(b.Seed)
	if err != nil {
		return nil, badExportError(err)
	}
	if len(seed) != ed25519.SeedSize {
		return nil, badExportError(fmt.Errorf("a seed of %d bytes", len(seed)))
	}
	return &Exported{content: b, seed: seed}, nil
}

// ReadSeedlessExport is like ReadExport, for the result of SeedlessExport and the seed from the 24 words.
func ReadSeedlessExport(raw, seed []byte) (*Exported, error) {
	b, err := parseExport(raw)
	if err != nil {
		return nil, err
	}
	return &Exported{content: b, seed: seed, byWords: true}, nil
}

// Document returns the account's facts.
func (e *Exported) Document() *Document { return &e.content.Document }

// HasSettings reports whether the export includes the user's settings. Exports from older releases do not.
func (e *Exported) HasSettings() bool { return e.content.Settings != nil }

// Import installs the exported account in an empty profile. At its first start the profile gets a new device,
// which rejoins the account's chats.
func (e *Exported) Import(values Values) error {
	if err := CheckEmpty(values); err != nil {
		return err
	}
	return install(values, func(d Draft) error {
		d[valueName] = []byte(e.content.Name)
		if e.byWords {
			d[valueWordsSaved], d[valueRecovered] = []byte{1}, []byte{1}
		} else {
			d[valueBackupSaved] = []byte{1}
		}
		return errors.Join(e.content.stage(d), d.setAccount(e.seed))
	})
}

// parseExport decodes and validates an account export, except for its seed. Validation is needed because another
// version or program may have written the file.
func parseExport(raw []byte) (b accountExport, err error) {
	err = json.Unmarshal(raw, &b) // it reads the version even if another field has another type
	if b.Version > exportVersion || err == nil && b.Version != exportVersion {
		return b, demes.Problem(demes.CodeBadInput, "The file was made by another version of DeMes", "Update DeMes, then import it again.")
	}
	if err == nil {
		err = readFirstReleaseChats(raw, b.Chats)
	}
	if err == nil && !wire.ValidName(b.Name) {
		err = errors.New("no name")
	}
	if err == nil {
		err = b.check()
	}
	if err != nil {
		return b, badExportError(err)
	}
	return b, nil
}

// readFirstReleaseChats decodes the chat list of an account export that the program's first release wrote, and
// stores it in chats. That old format uses other field names, lists all members, and omits the cipher suite, which
// was the same for all chats.
func readFirstReleaseChats(raw []byte, chats []Return) error {
	var first struct {
		Chats []struct {
			ID      string          `json:"id"`
			Members []ReturnContact `json:"members"`
		} `json:"chats"`
	}
	if err := json.Unmarshal(raw, &first); err != nil {
		return err
	}
	for i, c := range first.Chats[:min(len(first.Chats), len(chats))] {
		if chats[i].Chat == "" {
			slices.SortStableFunc(c.Members, func(a, b ReturnContact) int { return min(len(b.Addresses), 1) - min(len(a.Addresses), 1) })
			chats[i].Chat, chats[i].Suite, chats[i].Contacts = c.ID, uint32(mls.XWing), c.Members[:min(len(c.Members), MaxReturnContacts)]
		}
	}
	return nil
}

func badExportError(cause error) error {
	return &demes.Error{Code: demes.CodeBadInput, Title: "The file holds no account", Detail: "Choose a backup or an account file.", Cause: cause}
}
