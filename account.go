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
	// Recovered: the account came here by its 24 words, which bring chats only from a server.
	Recovered bool `json:"recovered,omitempty"`
	// ServerFile is nil unless a chat has a server.
	ServerFile *ServerFileView `json:"server_file,omitempty"`
	// Revoked: another device has removed this one from the account. It can only show what it has.
	Revoked bool `json:"revoked,omitempty"`
	// Unreachable: in the last 45 minutes, the device and this one were online together and could not connect.
	Unreachable bool `json:"unreachable,omitempty"`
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
	// Unreachable: in the last 45 minutes, the device and this one were online together and could not connect.
	Unreachable bool `json:"unreachable,omitempty"`
}

// PendingDevice wants to be a device of the account: both screens show the code.
type PendingDevice struct {
	Device  string `json:"device"`
	Label   string `json:"label"` // what it calls itself
	Address string `json:"address"`
	Code    string `json:"code"`
	Move    bool   `json:"move,omitempty" doc:"It has used the link of a move, so it also gets the 24 words once it is confirmed."`
}

// DevicesView lists the devices of the account.
type DevicesView struct {
	Devices []DeviceView   `json:"devices"`           // oldest first
	Pending *PendingDevice `json:"pending,omitempty"` // waits for the user's word
	CanAdd  bool           `json:"can_add"`           // this device can add and renew devices: it has the account's words
	// Awaited: the user has confirmed a new device, which has not asked since. It is added when it does.
	Awaited       bool   `json:"awaited,omitempty"`
	ConfirmedCode string `json:"confirmed_code,omitempty" doc:"The code of the device that the user has confirmed, until its link expires."`
	// CanMail: a new device can leave its request in a mailbox.
	CanMail bool `json:"can_mail,omitempty"`
	// LinkUntil is when the link for a device that is not online together with this one expires, while it is unused.
	LinkUntil *time.Time `json:"link_until,omitempty"`
	Unmailed  int        `json:"unmailed,omitempty" doc:"The number of chats with a mailbox in which no relay has a revocation yet that the members may lack. Do not say that DeMes can be closed."`
	// Move is set from when the user has confirmed the new device of a move.
	Move *MoveView `json:"move,omitempty"`
	// IncomingMove is the same on the new device.
	IncomingMove *MoveView `json:"incoming_move,omitempty" doc:"The move to this device, from when the old one has connected until it is revoked."`
}

// MoveView says how far the move from an old device to a new one is.
type MoveView struct {
	Device       string     `json:"device" doc:"The new one."`
	Linked       bool       `json:"linked,omitempty" doc:"The two are connected, which every step needs."`
	HasWords     bool       `json:"has_words,omitempty" doc:"The new one has the 24 words, so the move can be finished."`
	Waits        []MoveWait `json:"waits,omitempty"`
	OpenLinks    []string   `json:"open_links,omitempty" doc:"Only on the old one: the titles of the chats for which it has made invite links. These stop working."`
	Disappearing []string   `json:"disappearing,omitempty" doc:"Only on the old one: the titles of the chats that the user is no longer in, and that have disappearing messages. These do not move."`
	Finishing    bool       `json:"finishing,omitempty" doc:"The user has asked for the revocation of this device."`
	Done         bool       `json:"done,omitempty" doc:"The new device has revoked this one."`
}

// MoveWait is a chat that has not moved yet.
type MoveWait struct {
	Chat  string        `json:"chat"`
	Title string        `json:"title"`
	For   MoveWaitCause `json:"for" enum:"space,mailbox,history,files,unsent,vote,members"`
	Files int           `json:"files,omitempty" doc:"How many the new device has yet to fetch."`
	// People is a pointer, so that programs can compare two waits.
	People *[]string `json:"people,omitempty" doc:"With members: some of the names. One of them has to open DeMes."`
}

// Names returns the People, or nil.
func (w MoveWait) Names() []string {
	if w.People == nil {
		return nil
	}
	return *w.People
}

// MoveWaitCause says what a chat waits for in a move.
type MoveWaitCause string

// The causes.
const (
	MoveWaitsForSpace   MoveWaitCause = "space"   // the new device's disk is full
	MoveWaitsForMailbox MoveWaitCause = "mailbox" // the new device is a browser, and the chat has neither a server nor a mailbox
	MoveWaitsForHistory MoveWaitCause = "history" // the new device is not in the chat, or lacks messages
	MoveWaitsForFiles   MoveWaitCause = "files"   // the new device lacks files that the old one holds
	MoveWaitsForMembers MoveWaitCause = "members" // other people have to admit the new device, hear of it, or keep up a quorum without the old one
	MoveWaitsForUnsent  MoveWaitCause = "unsent"  // a message or file is only on the old device
	MoveWaitsForVote    MoveWaitCause = "vote"    // the old device has the only vote
)

// LockView says how a profile is protected.
type LockView struct {
	Locked        bool   `json:"locked"`
	HasPassphrase bool   `json:"has_passphrase"`
	Key           string `json:"key"` // where the database key is: "keychain", "passphrase" or "key-file"
}

// BlockedView is a person whom the user has blocked.
type BlockedView struct {
	Account string    `json:"account"`
	Name    string    `json:"name"` // when they were blocked; empty if it was not known
	Since   time.Time `json:"since"`
}

// BackupView says what this device does about backups with the history.
type BackupView struct {
	Running  *Progress       `json:"running,omitempty"` // of the backup that is being made, in about bytes
	Last     *BackupResult   `json:"last,omitempty"`    // the last one that was complete
	Failure  *BackupFailure  `json:"failure,omitempty"` // of the last attempt, unless one has succeeded since
	Schedule *BackupSchedule `json:"schedule,omitempty"`
	NextAt   *time.Time      `json:"next_at,omitempty"` // when the schedule is due
}

// BackupResult says what a backup has.
type BackupResult struct {
	At       time.Time `json:"at"`
	File     string    `json:"file,omitempty"` // where the schedule has put it
	Size     int64     `json:"size"`           // in bytes
	Chats    int       `json:"chats"`
	Messages int       `json:"messages"`
	Files    int       `json:"files"`
	// MissingFiles counts the files of its messages that were not on this device, or were damaged there.
	MissingFiles int `json:"missing_files,omitempty"`
	// OfServer marks a server's backup, which cannot count messages.
	OfServer bool `json:"of_server,omitempty"`
}

// BackupFailure says why a backup was not made.
type BackupFailure struct {
	At      time.Time   `json:"at"`
	Problem ProblemView `json:"problem"`
}

// BackupSchedule says when and where a node makes backups by itself.
type BackupSchedule struct {
	Every  string `json:"every"`  // BackupDaily or BackupWeekly
	Folder string `json:"folder"` // on the node's computer
	Keep   int    `json:"keep"`   // how many of the newest stay there
}

// How often backups are made, and how many are kept.
const (
	BackupDaily  = "daily"
	BackupWeekly = "weekly"

	BackupsKept    = 3 // unless the user chooses
	MaxBackupsKept = 100
)

// StorageView is how much of this device's disk all chats take. Limit and Used concern the files of messages.
type StorageView struct {
	Limit int64 `json:"limit"` // in bytes; when it is reached, this device fetches only files that its user opens
	Used  int64 `json:"used"`
	Free  int64 `json:"free"` // on the disk

	Imports  int64 `json:"imports,omitempty" doc:"The chats that were imported on this device. A shared one is also the file of a message, in used."`
	Database int64 `json:"database,omitempty" doc:"Messages, the search index and settings."`
	Total    int64 `json:"total,omitempty" doc:"The sum of used, imports, database and mailboxes."`

	Mailboxes int64              `json:"mailboxes,omitempty" doc:"The mail that waits on a server."`
	Keeper    *KeeperStorageView `json:"keeper,omitempty" doc:"Only on a keeper."`
	Room      Room               `json:"room,omitempty" enum:"low,full" doc:"Set on a keeper whose limit or disk is reached, or soon will be."`
}

// Chats returns what each chat takes on a keeper, or nil on another device.
func (v StorageView) Chats() []ChatStorageView {
	if v.Keeper == nil {
		return nil
	}
	return v.Keeper.Chats
}

// NotifyView is what a notification says. It lacks what NotifySettings hide.
type NotifyView struct {
	Title   string `json:"title"` // of the chat
	From    string `json:"from"`
	Text    string `json:"text"`    // of the last message, or its beginning; without one, what it brings, in English
	Message string `json:"message"` // its id
	Mention bool   `json:"mention"`
	Count   int    `json:"count"` // messages that came at once
	// Change is set if somebody has joined. From is that person then, and there is no message.
	Change *ChangeView `json:"change,omitempty"`
	// Disappears: the message has a timer. Do not give its text to anything that would keep it.
	Disappears bool `json:"disappears,omitempty"`
	// Uncaptioned counts the files of a message without a text, if Text describes them in English.
	Uncaptioned int `json:"uncaptioned,omitempty" doc:"The number of files, if text only describes them."`

	Kind       NotifyKind `json:"kind,omitempty" enum:"photo,video,voice,file,poll,app,call" doc:"What the message brings besides text."`
	DurationMs uint32     `json:"duration_ms,omitempty" doc:"Of a voice message."`
	Hidden     bool       `json:"hidden,omitempty" doc:"The user hides what messages say. If names are hidden too, title and from are empty."`
	Silent     bool       `json:"silent,omitempty" doc:"The user wants no sound."`
	Corrects   bool       `json:"corrects,omitempty" doc:"Nothing new has come: this takes the place of the chat's last notification, which is no longer true."`
}

// NotifyKind says what a message brings besides text.
type NotifyKind string

// The kinds. Files of several kinds are NotifyFile.
const (
	NotifyPhoto NotifyKind = "photo"
	NotifyVideo NotifyKind = "video"
	NotifyVoice NotifyKind = "voice"
	NotifyFile  NotifyKind = "file"
	NotifyPoll  NotifyKind = "poll"
	NotifyApp   NotifyKind = "app"
	NotifyCall  NotifyKind = "call"
)

// NotifyShow says how much a notification shows.
type NotifyShow string

// How much a notification can show.
const (
	ShowText    NotifyShow = "text"    // the chat, the sender and the message
	ShowName    NotifyShow = "name"    // the chat and the sender
	ShowNothing NotifyShow = "nothing" // only that there is something new
)

// NotifySettings hold for all notifications of this device, however they are shown.
type NotifySettings struct {
	Sound bool       `json:"sound"`
	Show  NotifyShow `json:"show" enum:"text,name,nothing" doc:"With text, a notification shows chat, sender and message. With name, it leaves out the message."`
}

// NotifyChange changes the settings that it names.
type NotifyChange struct {
	Sound *bool       `json:"sound,omitempty"`
	Show  *NotifyShow `json:"show,omitempty" enum:"text,name,nothing"`
}
