// Package backup writes and reads a person's backup: the account, and all chats with their messages and
// files (spec/formats.md#backups).
//
// A person's backup contains none of the keys with which a device encrypts or signs. Restoring it creates a new device of
// the account, which loads the chats as if they were left over from an earlier membership. A backup can therefore
// be restored twice, or while the original device is running.
//
//	encryption           key.go
//	archive format       backup.go
//	writing, reading     write.go, restore.go, imports.go
//	a keeper's backup    server.go
//	scheduled backups    schedule.go, folder.go
//	passphrase, schedule protection.go
package backup

import (
	"errors"
	"io/fs"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Entry names in the tar archive. It contains the account, then each chat with its files, then an end marker.
const (
	accountName  = "account.json"
	chatPrefix   = "chats/"   // the chat's id, "/", a number, ".json": a part
	filePrefix   = "files/"   // the file's id, ".", its size: its list of hashes, then its encrypted chunks
	importPrefix = "imports/" // the chat's id, "/", a number, ".zip": an import that was not shared
	endName      = "end.json"

	// version is the archive format version. In version 2 an event may lack its payload.
	version = 2
	// maxJSON limits the size in bytes of an archive entry that is read into memory. A part has a few hundred events.
	maxJSON = 128 << 20
)

// Extension is the file name extension of backups.
const Extension = ".demes-backup"

// account is the first entry of the archive.
type account struct {
	Version  int                         `json:"version"`
	Account  []byte                      `json:"account"`            // an exported account, unencrypted
	Settings map[storekey.Profile][]byte `json:"settings,omitempty"` // only older backups have them here

	Protection Protection `json:"protection,omitzero"`

	ServerKey []byte `json:"server_key,omitempty"` // in place of an account: the key of a keeper's database
}

// part is one archive entry with a portion of a chat's data.
type part struct {
	Begin    bool                        `json:"begin,omitempty"` // discard all earlier parts of this chat
	Log      []entry                     `json:"log,omitempty"`
	Held     [][]byte                    `json:"held,omitempty"` // events that have not settled
	Contents []content                   `json:"contents,omitempty"`
	Outdated []ref                       `json:"outdated,omitempty"`
	Values   journal.Values              `json:"values,omitempty"`  // of the chat
	Profile  map[storekey.Profile][]byte `json:"profile,omitempty"` // values of the profile about the chat
}

// entry is the JSON encoding of a settled log entry (journal.Entry).
type entry struct {
	Index    uint64 `json:"index"`
	Position uint64 `json:"position,omitempty"`
	Line     uint64 `json:"line,omitempty"`
	Term     uint64 `json:"term,omitempty"`
	Slot     uint64 `json:"slot,omitempty"`
	LogMs    int64  `json:"log_ms"`
	Hash     []byte `json:"hash"`
	Void     string `json:"void,omitempty"`
	Event    []byte `json:"event,omitempty"`
	Record   []byte `json:"record,omitempty"`
}

// content is the JSON encoding of an event's plaintext (journal.Content) that never expires.
type content struct {
	Event  ref    `json:"event"`
	Plain  []byte `json:"plain"`
	Amends bool   `json:"amends,omitempty"`
	Target *ref   `json:"target,omitempty"`
	SentMs int64  `json:"sent_ms,omitempty"`
}

// ref is the JSON encoding of a demes.EventID.
type ref struct {
	Device demes.DeviceID `json:"device"`
	Seq    uint64         `json:"seq"`
}

// partFromBatch converts a batch of chat events and plaintexts to the form in which a backup stores it.
func partFromBatch(b *journal.Batch) (p part) {
	for _, e := range b.Settled {
		one := entry{e.Index, e.Position, e.Line, e.Term, e.Slot, e.LogMs, e.Hash[:], e.Void, nil, e.Record}
		if e.Event != nil {
			one.Event = wire.Marshal(wire.PutEvent(e.Event))
		}
		p.Log = append(p.Log, one)
	}
	for _, e := range b.Events {
		p.Held = append(p.Held, wire.Marshal(wire.PutEvent(e)))
	}
	for _, c := range b.Contents {
		p.Contents = append(p.Contents, content{ref(c.Event), c.Plain, c.Amends, (*ref)(c.Target), c.SentMs})
	}
	for _, id := range b.Outdated {
		p.Outdated = append(p.Outdated, ref(id))
	}
	return p
}

// toBatch converts p, one archive entry of a chat's backup, into the store writes that restore its data.
func (p *part) toBatch(chat demes.ChatID) (b *journal.Batch, err error) {
	b = &journal.Batch{Chat: chat, DeleteAll: p.Begin, Relaxed: true, Imported: true}
	for _, e := range p.Log {
		one := journal.Entry{
			Index: e.Index, Position: e.Position, Line: e.Line, Term: e.Term, Slot: e.Slot, LogMs: e.LogMs, Hash: wire.HashOf(e.Hash), Void: e.Void, Record: e.Record,
		}
		if len(e.Event) > 0 {
			if one.Event, err = readEvent(e.Event); err != nil {
				return nil, err
			}
		}
		b.Settled = append(b.Settled, one)
	}
	for _, raw := range p.Held {
		e, err := readEvent(raw)
		if err != nil {
			return nil, err
		}
		b.Events = append(b.Events, e)
	}
	for _, c := range p.Contents {
		b.Contents = append(b.Contents, journal.Content{
			Event: demes.EventID(c.Event), Plain: c.Plain, Amends: c.Amends, Target: (*demes.EventID)(c.Target), SentMs: c.SentMs,
		})
	}
	for _, id := range p.Outdated {
		b.Outdated = append(b.Outdated, demes.EventID(id))
	}
	for name, data := range p.Values {
		b.Put = append(b.Put, journal.Put{Key: name, Data: data})
	}
	slices.SortFunc(b.Put, func(x, y journal.Put) int { return x.Key.Compare(y.Key) })
	return b, nil
}

// readEvent decodes a signed event from its archived wire encoding.
func readEvent(raw []byte) (*demes.Event, error) {
	signed := &wire.Event{}
	if err := wire.Unmarshal(raw, signed); err != nil {
		return nil, err
	}
	return wire.ReadEventAllowDropped(signed)
}

// wrapReadError converts an error from reading a backup into a user-facing error: a disk failure or a damaged
// backup. An error that is already user-facing is returned unchanged.
func wrapReadError(cause error) error {
	if known := (*demes.Error)(nil); errors.As(cause, &known) {
		return known
	}
	if errors.As(cause, new(*fs.PathError)) {
		return &demes.Error{Code: demes.CodeStorage, Title: "The disk with the backup cannot be read",
			Detail: "Nothing was restored. Check that it is connected and works, and try again.", Cause: cause}
	}
	return &demes.Error{Code: demes.CodeBadInput, Title: "The backup is damaged, or a part of it is missing",
		Detail: "Nothing was restored. Copy the file again, or choose an earlier backup.", Cause: cause}
}
