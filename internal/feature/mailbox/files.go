package mailbox

import (
	"bytes"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/mailbox/nostr"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/files/replicate"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Small files travel in file letters, which the chat's core never sees (spec/members.md#files-in-letters). A file is
// already encrypted with a key that only its message holds, and its id verifies it, so one letter serves all members.
// A letter has one part of a file: a chunk, which is verified, stored, requested and repeated by itself.

// maxEarlyBytes bounds the parts of one chat that wait in memory for their messages. The oldest is evicted, and is
// requested if its message arrives.
const maxEarlyBytes = DailyFileBytes

// fileMail tracks which files of one chat are in its mailbox, and applies received file letters. Only the courier's
// goroutine uses it.
type fileMail struct {
	chat   demes.ChatID
	self   demes.DeviceID
	drive  *replicate.Drive
	limits FileLimits
	store  Store
	log    *slog.Logger

	stored storedFiles
	saved  []byte      // stored, as it was last persisted
	early  []earlyPart // oldest first

	checked bool  // the relays were checked for losses since they were last unreachable
	lastOwn int64 // the highest number of this device's letters that were read until then
}

// storedFiles is the part of fileMail that survives a restart, as JSON.
type storedFiles struct {
	Files map[string]*fileRecord `json:",omitempty"` // by id
	Last  int64                  `json:",omitempty"` // the number of this device's last file letter that a relay took
	Spent map[demes.DeviceID]int `json:",omitempty"` // bytes of the service budget, since each one's last request
}

// earlyPart is a received part that is not stored yet.
type earlyPart struct {
	chunks.Part
	id     demes.Hash
	posted int64
	own    bool // this device posted it
}

// filesValue holds a chat's storedFiles.
var filesValue = storekey.NewPerChat("mailed files:", storekey.InBackup)

// Forget deletes the record of which files were posted to the mailbox of a deleted chat.
func (ms *Mailboxes) Forget(chat demes.ChatID) error {
	if raw, err := ms.cfg.Store.Value(filesValue.Of(chat)); err != nil || len(raw) == 0 {
		return err
	}
	return ms.cfg.Store.SetValue(filesValue.Of(chat), nil)
}

// load reads the persisted records. If they are unreadable, files are posted and requested once more.
func (m *fileMail) load() {
	m.saved, _ = m.store.Value(filesValue.Of(m.chat))
	if json.Unmarshal(m.saved, &m.stored) != nil || m.stored.Files == nil {
		m.stored.Files = map[string]*fileRecord{}
	}
}

// save persists the records if they have changed, and logs a failure.
func (m *fileMail) save() {
	var raw []byte
	if len(m.stored.Files) > 0 {
		raw, _ = json.Marshal(m.stored) // never fails
	}
	if bytes.Equal(raw, m.saved) {
		return
	}
	if err := m.store.SetValue(filesValue.Of(m.chat), raw); err != nil {
		m.log.Warn("files may be posted again after a restart", "chat", m.chat.Short(), "err", err)
		return
	}
	m.saved = raw
}

// get returns a copy of a file's record, which is zero if there is none.
func (m *fileMail) get(id demes.Hash) fileRecord {
	if r := m.stored.Files[id.String()]; r != nil {
		return *r
	}
	return fileRecord{}
}

// edit returns a file's record for modification, and creates it if needed.
func (m *fileMail) edit(id demes.Hash) *fileRecord {
	if m.stored.Files[id.String()] == nil {
		m.stored.Files[id.String()] = &fileRecord{}
	}
	return m.stored.Files[id.String()]
}

// split separates the file letters of a batch from the letters for the chat's core. It also records the newest
// letter of this device, of either kind.
func (m *fileMail) split(letters [][]byte) (others [][]byte, files []wire.OpenedFileLetter) {
	for _, raw := range letters {
		l, err := wire.OpenFileLetter(raw, m.chat)
		if err == nil {
			files = append(files, l)
		} else {
			others = append(others, raw)
		}
		if !m.checked && m.stored.Last != 0 {
			m.lastOwn = max(m.lastOwn, wire.NumberOfOwn(raw, m.chat, m.self))
		}
	}
	return others, files
}

// apply processes a file letter. Its part verifies itself, and so counts whoever has signed the letter. Receipts
// and requests count only from a member.
func (m *fileMail) apply(l wire.OpenedFileLetter) {
	number := int64(l.GetNumber())
	if number <= 0 || number > time.Now().Add(day).UnixMilli() {
		return
	}
	part := partIn(l.FileLetter)
	if id, err := part.Verify(); err == nil && part.Size <= demes.MaxMailedInParts {
		m.enqueue(earlyPart{Part: part, id: id, posted: number, own: l.From == m.self})
	}
	if _, isMember := m.drive.Network.Chat(m.chat).Peers[l.From]; !isMember {
		return
	}
	var holds, lacks []demes.Hash
	for _, id := range l.GetHolds() {
		holds = append(holds, wire.HashOf(id))
		m.get(wire.HashOf(id)).endService(l.From, number)
	}
	for _, raw := range l.GetUnconfirmed() {
		if id := wire.HashOf(raw); m.drive.Blobs.Has(id) {
			m.edit(id).Queried = max(m.get(id).Queried, number)
			m.beginService(id, l.From, fileRequest{At: number, Receipt: true})
		}
	}
	held := make([]uint32, len(l.GetWants())) // earlier releases list none
	copy(held, l.GetHeldParts())
	for i, raw := range l.GetWants() {
		id := wire.HashOf(raw)
		if !m.drive.Blobs.Has(id) {
			continue
		}
		wanted := m.drive.HeldParts(id) &^ held[i]
		m.beginService(id, l.From, fileRequest{At: number, Parts: wanted})
		if m.edit(id).recordRequest(l.From, number, wanted) {
			lacks = append(lacks, id)
		}
	}
	m.drive.RecordReceipt(m.chat, l.From, holds, lacks)
}

// partIn returns the unverified part in a file letter. It is zero if there is none.
func partIn(l *wire.FileLetter) chunks.Part {
	if list, size, err := chunks.Single(l.GetSealed()); err == nil {
		return chunks.Part{List: list, Size: size, Sealed: l.GetSealed()}
	}
	p := l.GetPart()
	return chunks.Part{List: p.GetList(), Size: int64(p.GetSize()), Index: int(p.GetIndex()), Sealed: p.GetSealed()}
}

// letterWith returns the file letter for a part. A file's only part has the form that earlier releases read.
func letterWith(p chunks.Part) *wire.FileLetter {
	if p.List.Len() == 1 {
		return &wire.FileLetter{Sealed: p.Sealed}
	}
	return &wire.FileLetter{Part: &wire.FilePart{List: p.List, Size: uint32(p.Size), Index: uint32(p.Index), Sealed: p.Sealed}}
}

// enqueue stores a received part, or else holds it in memory, within maxEarlyBytes.
func (m *fileMail) enqueue(f earlyPart) {
	if m.tryStore(f) {
		return
	}
	m.early = append(slices.DeleteFunc(m.early, func(old earlyPart) bool { return old.id == f.id && old.Index == f.Index }), f)
	size := 0
	for i, one := range slices.Backward(m.early) {
		size += max(len(one.Sealed), 4<<10) // tiny files are bounded too
		if size > maxEarlyBytes {
			m.early = slices.Delete(m.early, 0, i+1)
			return
		}
	}
}

// tryStore passes a received part to the drive. It returns false if that has to be retried.
func (m *fileMail) tryStore(f earlyPart) (done bool) {
	err := m.drive.StorePart(m.chat, f.Part)
	if errors.Is(err, replicate.ErrNotYet) {
		return false
	}
	if err != nil {
		m.log.Debug("a mailed file was not stored", "chat", m.chat.Short(), "err", err)
		return true
	}
	r := m.edit(f.id)
	p := r.editPart(f.Index)
	if f.posted > p.Posted {
		p.Posted, r.Asks = f.posted, 0
		m.chargeServices(r, f.Index, len(f.Sealed))
	}
	if f.own {
		r.Confirmed = max(r.Confirmed, f.posted)
	}
	return true
}

// storeEarly stores the waiting parts whose messages are among the chat's small files now.
func (m *fileMail) storeEarly(known map[demes.Hash]replicate.SmallFile) {
	m.early = slices.DeleteFunc(m.early, func(f earlyPart) bool {
		_, isKnown := known[f.id]
		return isKnown && m.tryStore(f)
	})
}

// checkForLoss forgets what was posted and requested, if the relays no longer have this device's last file letter
// or any later letter of it, before its time. Call it when they have been read to the end.
func (m *fileMail) checkForLoss() {
	if m.checked {
		return
	}
	m.checked = true
	hasExpired := time.Since(time.UnixMilli(m.stored.Last)) > nostr.EventTTL-day
	if m.lastOwn >= m.stored.Last || hasExpired {
		return
	}
	m.stored.Last = 0
	for _, r := range m.stored.Files {
		r.forgetLetters()
	}
}

// recheck schedules another check for lost letters.
func (m *fileMail) recheck() { m.checked, m.lastOwn = false, 0 }
