// Package parts decides which small files of a chat travel in file letters (spec/mail.md#files-in-letters).
//
// A file is already encrypted with a key that only its message holds, and its id verifies it, so one letter serves all
// members. A letter has one part of a file: a chunk, which is verified, stored, requested and repeated by itself.
//
//	parts.go    the Planner and what it is given
//	read.go     applying received file letters
//	record.go   what the mailbox has carried of each file; service.go has the open requests
//	unwanted.go requests that this device withdraws
//	origin.go   what the chat says about a file's message
//	due.go      what has to be posted
//	post.go     the next letter
//
// A Planner runs beside its chat, because it looks at every file. The caller passes received letters to Step. It calls
// Review after that, when the drive has changed and at the Deadline. It posts what that returns, and calls Done.
package parts

import (
	"crypto/ed25519"
	"encoding/json"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/platform/timing"
)

const (
	hour = 3_600_000
	day  = 24 * hour
)

// File is a file of the chat that fits into letters.
type File struct {
	ID      demes.Hash
	Message demes.EventID // a message that references it; one of this device, if there is any
	Here    bool          // this device stores all of it
	NoRoom  bool          // it does not fit into this device's quotas

	IsHidden bool  // its messages are deleted on this device, which keeps it for others
	Bytes    int64 // its size, for a hidden one
	MayBeOwn bool  // the author of Message is no current device of another account
}

// Progress says how far a file is on its way to the mailbox.
type Progress struct {
	Waits   demes.FileWait
	Percent int // of its bytes, which the mailbox has; 0 unless some wait to be posted

	IsPosted bool // the mailbox has had all its parts; only for a file of this account
}

// Outcome says what a Drive has done with a part.
type Outcome int

// The outcomes.
const (
	Stored  Outcome = iota
	Refused         // for good, as by a quota
	Early           // it may be stored after a change of the drive, such as the arrival of its message
	Failed          // the disk is full or failing, which can pass at any time
)

// Drive stores the files of one chat, and knows who holds them.
type Drive interface {
	Files() (files []File, isReady bool) // in any order
	Has(id demes.Hash) bool
	HeldParts(id demes.Hash) (mask uint32)
	ReadPart(id demes.Hash, index int) (chunks.Part, error)
	StorePart(part chunks.Part) Outcome // the part is verified

	IsPeer(d demes.DeviceID) bool
	// OfflineWithout returns the members' devices that cannot be reached, and are not known to hold any of the files.
	OfflineWithout(ids ...demes.Hash) []demes.DeviceID
	HasSource(id demes.Hash) bool // a holder can be reached
	IsHeldByAny(id demes.Hash, devices []demes.DeviceID) bool
	RecordReceipt(from demes.DeviceID, holds, lacks []demes.Hash)
	SetStatus(map[demes.Hash]Progress)
}

// Budget limits the bytes of files that a device posts in a day.
type Budget interface {
	Left(isRepetition bool) int64
	Spend(size int64, isRepetition bool) bool
}

// Config is what a Planner works with.
type Config struct {
	Chat   demes.ChatID
	Key    ed25519.PrivateKey
	Drive  Drive
	Budget Budget
	// LookUp asks the chat about some files, and about devices that have made requests. It returns nil if that fails.
	LookUp func(files []File, askers []demes.DeviceID) *Lookup
	Rand   func() uint64

	MaxFile, DailyBytes int64
}

// Planner tracks which files of one chat are in its mailbox. It is not safe for concurrent use.
type Planner struct {
	Config
	self demes.DeviceID
	wall timing.Wall
	mono timing.Mono

	stored  storedFiles
	origins map[demes.Hash]Origin // cached once the message is out

	early   []earlyPart // oldest first
	earlyAt timing.Mono // when the last of them came, or failed to be stored
	checked bool        // the relays were checked for losses since they were last unreachable
	lastOwn timing.Wall // the highest number of this device's letters that were read until then

	poster
}

// storedFiles is the part of a Planner that survives a restart, as JSON.
type storedFiles struct {
	Files map[string]*fileRecord `json:",omitempty"` // by id
	Last  timing.Wall            `json:",omitempty"` // the number of this device's last file letter that a relay took
	Spent map[demes.DeviceID]int `json:",omitempty"` // bytes of the service budget, since each one's last request

	Unwanted []unwanted `json:",omitempty"` // sorted by id
}

// New returns the Planner of a chat. stored is a result of Stored; if it is unreadable, files are posted and requested
// once more.
func New(cfg Config, stored []byte) *Planner {
	m := &Planner{Config: cfg, self: demes.DeviceID(cfg.Key.Public().(ed25519.PublicKey)), origins: map[demes.Hash]Origin{}}
	if json.Unmarshal(stored, &m.stored) != nil || m.stored.Files == nil {
		m.stored.Files = map[string]*fileRecord{}
	}
	return m
}

// At sets the time of the next call.
func (m *Planner) At(now demes.Now) *Planner {
	m.wall, m.mono = timing.Wall(now.Wall), timing.Mono(now.Mono)
	return m
}

// Stored returns what the caller has to persist, or nil.
func (m *Planner) Stored() (raw []byte) {
	if len(m.stored.Files)+len(m.stored.Unwanted) > 0 {
		raw, _ = json.Marshal(m.stored) // never fails
	}
	return raw
}

// get returns a copy of a file's record, which is zero if there is none.
func (m *Planner) get(id demes.Hash) fileRecord {
	if r := m.stored.Files[id.String()]; r != nil {
		return *r
	}
	return fileRecord{}
}

// edit returns a file's record for modification, and creates it if needed.
func (m *Planner) edit(id demes.Hash) *fileRecord {
	if m.stored.Files[id.String()] == nil {
		m.stored.Files[id.String()] = &fileRecord{}
	}
	return m.stored.Files[id.String()]
}
