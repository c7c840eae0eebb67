package profile

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/profile/preferences"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// PreferencesValue holds a chat's preferences. A backup leaves out the stars of messages that it lacks.
var PreferencesValue = storekey.NewPerChat("desk ", storekey.OfAccount)

// Document has the facts of an account (spec/members.md#the-accounts-document). It is the content of an export, of the
// file at a server and of a new device's welcome, and its parts travel between a person's devices.
//
// Each field is optional. Merging documents in any order gives the same result, so an old copy undoes nothing.
type Document struct {
	Verified json.RawMessage `json:"verified,omitempty"`
	Consent  json.RawMessage `json:"consent,omitempty"`
	Chats    []Return        `json:"chats,omitempty"`
	// Revocations and DeviceNames are wire.AccountNews messages, and Portrait is a wire.Portrait.
	Revocations []byte `json:"revocations,omitempty"`
	DeviceNames []byte `json:"device_names,omitempty"`
	Portrait    []byte `json:"portrait,omitempty"`

	Preferences map[string]preferences.Preferences `json:"preferences,omitempty"` // by chat
	Settings    map[storekey.Profile][]byte        `json:"settings,omitempty"`    // only a new device adopts them
}

// values returns the fields that are copies of stored values, by their keys.
func (d *Document) values() map[storekey.Profile]*[]byte {
	return map[storekey.Profile]*[]byte{
		valueVerified:    (*[]byte)(&d.Verified),
		valueConsent:     (*[]byte)(&d.Consent),
		valueRevocations: &d.Revocations,
		valueDeviceNames: &d.DeviceNames,
		valuePortrait:    &d.Portrait,
	}
}

// loadDocument returns the stored facts and settings, with the given chats. A setting that was never chosen is empty.
func loadDocument(values Values, chats []Return) (d Document, err error) {
	d = Document{Chats: chats, Settings: map[storekey.Profile][]byte{}}
	for key, into := range d.values() {
		if *into, err = values.Value(key); err != nil {
			return d, err
		}
	}
	for _, key := range storekey.AllOf(storekey.Setting) {
		if d.Settings[key], err = values.Value(key); err != nil {
			return d, err
		}
	}
	return d, nil
}

// loadPreferences adds the lasting preferences of the document's chats.
func (d *Document) loadPreferences(values Values) error {
	d.Preferences = map[string]preferences.Preferences{}
	for _, one := range d.Chats {
		raw, err := values.Value(PreferencesValue.Of(parseValidChatID(one.Chat)))
		if err != nil {
			return err
		}
		var stored preferences.Preferences
		if json.Unmarshal(raw, &stored) != nil { // there are none, or its chat reports the damage
			continue
		}
		if lasting := stored.Stamped(0).Lasting(); !lasting.IsEmpty() {
			d.Preferences[one.Chat] = lasting
		}
	}
	return nil
}

// stage writes the document into a new profile. It leaves the values that the document lacks unchanged.
func (d *Document) stage(draft Draft) error {
	for key, value := range d.values() {
		if len(*value) > 0 {
			draft[key] = *value
		}
	}
	for _, key := range storekey.AllOf(storekey.Setting) {
		if len(d.Settings[key]) > 0 {
			draft[key] = d.Settings[key]
		}
	}
	for chat, chosen := range d.Preferences {
		if err := SaveJSON(draft, PreferencesValue.Of(parseValidChatID(chat)), chosen); err != nil {
			return err
		}
	}
	return setReturns(draft, d.Chats)
}

// StorePreferences persists the preferences of a chat that is not on this device, if the document lists that chat.
func (d *Document) StorePreferences(values Values, id demes.ChatID) error {
	if !slices.ContainsFunc(d.Chats, func(one Return) bool { return one.Chat == id.String() }) {
		return nil
	}
	var own preferences.Preferences
	if err := LoadJSON(values, PreferencesValue.Of(id), &own); err != nil {
		return err
	}
	return SaveJSON(values, PreferencesValue.Of(id), own.Merged(d.Preferences[id.String()]))
}

// Encode returns the document as JSON.
func (d *Document) Encode() []byte {
	raw, _ := json.Marshal(d) // all of it was stored or received as JSON
	return raw
}

// ReadDocument decodes and validates a document from another device.
func ReadDocument(raw []byte) (*Document, error) {
	d := &Document{}
	if err := json.Unmarshal(raw, d); err != nil {
		return nil, err
	}
	return d, d.check()
}

func (d *Document) check() error {
	if len(d.Chats) > MaxChats {
		return fmt.Errorf("%d chats", len(d.Chats))
	}
	_, marksErr := parseMarks(d.Verified)
	_, choicesErr := parseChoices(d.Consent)
	errs := []error{marksErr, choicesErr, wire.Unmarshal(d.Revocations, &wire.AccountNews{}), wire.Unmarshal(d.DeviceNames, &wire.AccountNews{})}
	for _, one := range d.Chats {
		errs = append(errs, one.Check())
	}
	for chat, chosen := range d.Preferences {
		_, err := demes.ParseChatID(chat)
		errs = append(errs, err, chosen.Check())
	}
	return errors.Join(errs...)
}

// RevokedDevices returns the revocations in a validated document.
func (d *Document) RevokedDevices() []*wire.Revocation { return newsOf(d.Revocations).GetRevocations() }

// NamedDevices returns the names in a validated document.
func (d *Document) NamedDevices() []*wire.DeviceName { return newsOf(d.DeviceNames).GetNames() }

func newsOf(valid []byte) *wire.AccountNews {
	news := &wire.AccountNews{}
	_ = wire.Unmarshal(valid, news)
	return news
}
