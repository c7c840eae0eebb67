package storekey

import "strings"

// Rejoin says what happens to a chat's value when the device enters the chat again, also after a restore.
type Rejoin uint8

const (
	// KeptOnRejoin leaves the value on the disk. Its owner may merge or overwrite it.
	KeptOnRejoin Rejoin = iota + 1
	// DeletedOnRejoin is for a value that belongs to one membership.
	DeletedOnRejoin
)

// Chat is the key of a value in one chat's own table.
type Chat struct{ name string }

// NewChat declares a value that every chat can have.
func NewChat(name string, owner Owner, rejoin Rejoin) Chat {
	chatKeys.add(declaration{name: name, owner: owner, rejoin: rejoin})
	return Chat{name}
}

// StoredChat returns the key for a name that was read from a disk. It declares nothing.
func StoredChat(name string) Chat { return Chat{name} }

// String returns the stored name.
func (k Chat) String() string { return k.name }

// Compare orders keys by name.
func (k Chat) Compare(other Chat) int { return strings.Compare(k.name, other.name) }

// IsInBackup reports whether the value is copied into backups.
func (k Chat) IsInBackup() bool { return chatKeys.find(k.name).owner == OfChat }

// IsDeletedOnRejoin reports whether the value ends with the device's membership.
func (k Chat) IsDeletedOnRejoin() bool { return chatKeys.find(k.name).rejoin == DeletedOnRejoin }

// MarshalText returns the stored name.
func (k Chat) MarshalText() ([]byte, error) { return []byte(k.name), nil }

// UnmarshalText is like StoredChat.
func (k *Chat) UnmarshalText(name []byte) error {
	k.name = string(name)
	return nil
}

// ChatPrefix stands for all of a chat's keys with one prefix, such as one for each member.
type ChatPrefix struct{ prefix string }

// NewChatPrefix is NewChat for all names with a prefix.
func NewChatPrefix(prefix string, owner Owner, rejoin Rejoin) ChatPrefix {
	chatKeys.add(declaration{name: prefix, isPrefix: true, owner: owner, rejoin: rejoin})
	return ChatPrefix{prefix}
}

// With returns the key that has the suffix.
func (p ChatPrefix) With(suffix string) Chat { return Chat{p.prefix + suffix} }

// Cut returns a key's suffix, if it has the prefix.
func (p ChatPrefix) Cut(k Chat) (suffix string, ok bool) { return strings.CutPrefix(k.name, p.prefix) }

// Has reports whether a key has the prefix.
func (p ChatPrefix) Has(k Chat) bool { return strings.HasPrefix(k.name, p.prefix) }
