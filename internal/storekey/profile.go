package storekey

import (
	"strings"

	"github.com/demes-chat/demes"
)

// Restore says what happens to a profile's value when the profile gets another account, which does not bring that
// value along. The account can come from a backup, an export, its 24 words or another device.
type Restore uint8

const (
	// KeptOnRestore is for settings, and for what belongs to the device.
	KeptOnRestore Restore = iota + 1
	// DeletedOnRestore is for what belongs to the account that is replaced.
	DeletedOnRestore
)

// Profile is the key of a value in the profile's table.
type Profile struct{ name string }

// NewProfile declares a value that the profile has once.
func NewProfile(name string, owner Owner, restore Restore) Profile {
	profileKeys.add(declaration{name: name, owner: owner, restore: restore})
	return Profile{name}
}

// StoredProfile returns the key for a name that was read from a disk. It declares nothing.
func StoredProfile(name string) Profile { return Profile{name} }

// AllOf returns the keys that NewProfile has declared with an owner.
func AllOf(owner Owner) (keys []Profile) {
	for _, d := range profileKeys {
		if !d.isPrefix && d.owner == owner {
			keys = append(keys, Profile{d.name})
		}
	}
	return keys
}

// AllDeletedOnRestore returns the keys that are declared as DeletedOnRestore.
func AllDeletedOnRestore() (keys []Profile) {
	for _, d := range profileKeys {
		if d.restore == DeletedOnRestore {
			keys = append(keys, Profile{d.name})
		}
	}
	return keys
}

// String returns the stored name.
func (k Profile) String() string { return k.name }

// Compare orders keys by name.
func (k Profile) Compare(other Profile) int { return strings.Compare(k.name, other.name) }

// Owner returns whose the value is, or zero if nobody declares its name.
func (k Profile) Owner() Owner { return profileKeys.find(k.name).owner }

// IsInBackupOf reports whether the value is about the chat, and is copied into backups with it.
func (k Profile) IsInBackupOf(chat demes.ChatID) bool {
	d := profileKeys.find(k.name)
	isAboutChat := d.isPerChat && strings.HasPrefix(k.name, d.name+chat.String())
	return isAboutChat && d.owner != OfDevice
}

// MarshalText returns the stored name.
func (k Profile) MarshalText() ([]byte, error) { return []byte(k.name), nil }

// UnmarshalText is like StoredProfile.
func (k *Profile) UnmarshalText(name []byte) error {
	k.name = string(name)
	return nil
}

// ProfilePrefix stands for all of the profile's keys with one prefix.
type ProfilePrefix struct{ prefix string }

// NewProfilePrefix declares all names with a prefix. They are always OfDevice and KeptOnRestore.
func NewProfilePrefix(prefix string) ProfilePrefix {
	profileKeys.add(declaration{name: prefix, isPrefix: true, owner: OfDevice, restore: KeptOnRestore})
	return ProfilePrefix{prefix}
}

// With returns the key that has the suffix.
func (p ProfilePrefix) With(suffix string) Profile { return Profile{p.prefix + suffix} }

// Cut returns a key's suffix, if it has the prefix.
func (p ProfilePrefix) Cut(k Profile) (suffix string, ok bool) {
	return strings.CutPrefix(k.name, p.prefix)
}

// PerChat stands for values about a chat that are written outside its turns, and so are in the profile's table.
// They outlast a rejoin. The store deletes them with the chat, whose id is in their names.
type PerChat struct{ prefix string }

// NewPerChat declares the names that consist of the prefix, a chat's id, and any further words.
func NewPerChat(prefix string, owner Owner) PerChat {
	profileKeys.add(declaration{name: prefix, isPrefix: true, isPerChat: true, owner: owner, restore: KeptOnRestore})
	return PerChat{prefix}
}

// Of returns the key for a chat.
func (p PerChat) Of(chat demes.ChatID, words ...string) Profile {
	name := p.prefix + chat.String()
	for _, word := range words {
		name += " " + word
	}
	return Profile{name}
}
