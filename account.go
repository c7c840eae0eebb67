package demes

import "time"

// AccountView is a person's account as this device sees it.
type AccountView struct {
	Account      string `json:"account"`
	Device       string `json:"device"`
	DeviceNumber uint64 `json:"device_number"` // of two devices of an account, the newer one has the higher number
	HasWords     bool   `json:"has_words"`     // the account's 24 words can be shown on this device
	WordsSaved   bool   `json:"words_saved"`   // the user has said that they are written down
	// BackupSaved: the account was exported to a file on this device, or came from one.
	BackupSaved bool `json:"backup_saved,omitempty"`
	// HistorySaved: a backup with the messages was made on this device. BackupFailed: the last one of the schedule was not.
	HistorySaved bool `json:"history_saved,omitempty"`
	BackupFailed bool `json:"backup_failed,omitempty"`
	// RestoreCutShort: DeMes stopped while a backup was being restored here. Nothing of it was kept, and it can be repeated.
	RestoreCutShort bool `json:"restore_cut_short,omitempty"`
	// Recovered: the account came here by its 24 words, which bring no chats.
	Recovered bool `json:"recovered,omitempty"`
	// Revoked: another device has removed this one from the account. It can only show what it has.
	Revoked bool `json:"revoked,omitempty"`
}

// DeviceView is one device of the account that this node is of.
type DeviceView struct {
	Device   string     `json:"device"`
	This     bool       `json:"this,omitempty"`
	Online   bool       `json:"online"`
	AddedAt  time.Time  `json:"added_at"`            // when the account took it in
	LastSeen *time.Time `json:"last_seen,omitempty"` // when this node last knew it to be online
	Chats    int        `json:"chats"`               // of this node's chats, those in which it is
	// Name is what the user calls it. Only the account's own devices learn it; missing if this one has not.
	Name string `json:"name,omitempty"`
	// Revoked: it was removed from the account. Another device is listed until it is out of all chats.
	Revoked bool `json:"revoked,omitempty"`
}

// PendingDevice wants to be a device of the account: both screens show the code.
type PendingDevice struct {
	Device  string `json:"device"`
	Label   string `json:"label"` // what it calls itself
	Address string `json:"address"`
	Code    string `json:"code"`
}

// DevicesView lists the devices of the account.
type DevicesView struct {
	Devices []DeviceView   `json:"devices"`           // oldest first
	Pending *PendingDevice `json:"pending,omitempty"` // waits for the user's word
	CanAdd  bool           `json:"can_add"`           // this device can add and renew devices: it has the account's words
	// Awaited: the user has confirmed a new device, which has not asked since. It is added when it does.
	Awaited bool `json:"awaited,omitempty"`
}

// LockView says how a profile is protected.
type LockView struct {
	Locked        bool   `json:"locked"`
	HasPassphrase bool   `json:"has_passphrase"`
	Key           string `json:"key"` // where the database key is: "keychain", "passphrase" or "key-file"
}
