package runner

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// owedPrefix starts the names of the chat's values that list the files of a message which is erased on this device.
var owedPrefix = storekey.NewChatPrefix("owed file:", storekey.OfDevice, storekey.KeptOnRejoin)

// maxLeaveDelay is for how long after its message a sole copy holds up the user's leave.
const maxLeaveDelay = 14 * 24 * time.Hour

// maxTimedDebtAge is for how long the files of a disappearing message are owed. A keeper retains its text as long.
const maxTimedDebtAge = 30 * 24 * time.Hour

// owedFiles are the files that the drive keeps of a deleted message (spec/contents.md#files-that-are-owed).
type owedFiles struct {
	debt  replicate.Debt
	files []sentFile
}

// debtSize is the encoded size of a replicate.Debt, in bytes.
const debtSize = 16

func (o owedFiles) encode() []byte {
	if len(o.files) == 0 {
		return nil
	}
	return slices.Concat(journal.Number(o.debt.Index), journal.Number(uint64(o.debt.Until.UnixMilli())), encodeFiles(o.files))
}

// restoreOwed registers the owed files in a chat's persisted state with the drive.
func (s *sentFiles) restoreOwed(saved *journal.Saved) {
	for name, data := range saved.Values {
		text, is := owedPrefix.Cut(name)
		event, err := demes.ParseEventID(text)
		if !is || err != nil || len(data) < debtSize {
			continue
		}
		debt := replicate.Debt{Index: binary.BigEndian.Uint64(data), Until: time.UnixMilli(int64(binary.BigEndian.Uint64(data[8:])))}
		s.owed[event] = owedFiles{debt, decodeFiles(data[debtSize:])}
		s.registerOwed(event)
	}
}

func (s *sentFiles) registerOwed(event demes.EventID) {
	for _, f := range s.owed[event].files {
		s.cfg.Drive.Owe(replicate.Message{Chat: s.chat, Event: event}, f.id, f.size, s.owed[event].debt)
	}
}

// keepOwed records in b those files of a message that readers still need. Call it before b deletes the message here.
func (s *sentFiles) keepOwed(b *journal.Batch, event demes.EventID) {
	if len(s.known[event]) == 0 || s.isStopped {
		return
	}
	o := owedFiles{debt: storedDebt(s.cfg.Store, s.chat, event)}
	for _, f := range s.known[event] {
		if s.cfg.Drive.IsOwed(replicate.Message{Chat: s.chat, Event: event}, f.id, o.debt) {
			o.files = append(o.files, f)
		}
	}
	s.setOwed(b, event, o)
}

// DebtOf returns who is owed the files of a message, and until when.
func (r *Runner) DebtOf(event demes.EventID) replicate.Debt {
	return storedDebt(r.cfg.Store, r.ID, event)
}

func storedDebt(store journal.Store, chat demes.ChatID, event demes.EventID) replicate.Debt {
	if entry, isStored, _ := store.Event(chat, event); isStored {
		return debtOf(entry, replicate.MaxDebtAge)
	}
	return replicate.Debt{Until: time.Now().Add(replicate.MaxDebtAge)}
}

// debtOf returns who is owed the files of a message, at most until it has an age.
func debtOf(entry journal.Entry, maxAge time.Duration) replicate.Debt {
	if entry.Event.ExpiresMs != 0 {
		maxAge = min(maxAge, maxTimedDebtAge)
	}
	return replicate.Debt{Index: entry.Index, Until: time.UnixMilli(entry.Event.SentAt).Add(maxAge)}
}

// setOwed replaces the owed files of a message, and appends the write to b.
func (s *sentFiles) setOwed(b *journal.Batch, event demes.EventID, o owedFiles) {
	if slices.Equal(o.files, s.owed[event].files) {
		return
	}
	s.recordChange(event)
	s.owed[event] = o
	if len(o.files) == 0 {
		delete(s.owed, event)
	}
	b.Put = append(b.Put, journal.Put{Key: owedPrefix.With(event.String()), Data: o.encode()})
}

// forgetEndedDebts appends to b the deletion of the owed files that the drive has dropped.
func (s *sentFiles) forgetEndedDebts(b *journal.Batch) {
	for _, ref := range s.cfg.Drive.DrainEndedDebts(s.chat) {
		o := s.owed[ref.Event]
		o.files = slices.DeleteFunc(slices.Clone(o.files), func(f sentFile) bool { return f.id == ref.File })
		s.setOwed(b, ref.Event, o)
	}
}

// HasSoleCopy reports whether a reader could get a file of a message up to some age only from the user's devices. A
// photo's reduced copy stands in for it.
func (r *Runner) HasSoleCopy(maxAge time.Duration) bool {
	if r.cfg.Drive == nil {
		return false
	}
	all := r.cfg.Drive.SoleCopies(r.ID)
	isSole := map[demes.Hash]bool{}
	for _, one := range all {
		isSole[one.File] = true
	}
	return slices.ContainsFunc(all, func(one replicate.Reference) bool {
		entry, isSigned, _ := r.cfg.Store.Event(r.ID, one.Event)
		if !isSigned {
			return r.cfg.Drive.HasReader(r.ID, replicate.Debt{Until: time.Now().Add(maxAge)})
		}
		age := maxAge
		if one.Event.Device != r.cfg.Me.Device {
			age = min(maxAge, maxLeaveDelay) // this device may never learn who has fetched it
		}
		hasStandIn := slices.ContainsFunc(wire.FilesIn(entry.Event.Plain), func(f *wire.File) bool {
			return wire.HashOf(f.GetId()) == one.File && wire.Reduced(f) != nil && !isSole[wire.HashOf(f.GetReducedId())]
		})
		return !hasStandIn && entry.Void == "" && r.cfg.Drive.HasReader(r.ID, debtOf(entry, age))
	})
}

// reviewLeave holds back the user's leave while a recent file has not left their devices. The leave takes all of them
// out, so nobody could fetch it afterwards. hasNewInput means that this turn may bring messages which the drive does
// not know yet.
func (r *Runner) reviewLeave(hasNewInput bool) {
	r.awaitedFiles = nil
	if r.cfg.Drive == nil || !r.chat.Outbox().HasUnsignedLeave() {
		return
	}
	if hasNewInput || r.inDrive.Load() == nil {
		r.chat.Outbox().HoldLeave(true)
		r.inbox.wake() // the next turn decides
		return
	}
	changes := r.cfg.Drive.Changes()
	isHeld := r.HasSoleCopy(maxLeaveDelay)
	if isHeld {
		r.awaitedFiles = changes
	}
	r.chat.Outbox().HoldLeave(isHeld)
}
