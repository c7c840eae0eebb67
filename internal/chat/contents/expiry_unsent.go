package contents

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
)

// An only voter settles its own contents at once, although nobody has them. Their timers wait for a reader too.

// unsentValue is the storage key of the sequence number of the first unsentContent.
var unsentValue = storekey.NewChat("untimed", storekey.OfDevice, storekey.KeptOnRejoin)

// unsentContent is a committed content of this device whose timer has not begun.
type unsentContent struct {
	seq      uint64
	position uint64 // of the message, or for an amend of the last message before it
	after    int64  // its timer, in ms
}

// awaitsReader reports whether an entry is this device's, and has yet to reach anybody who is to read it.
func (ts *Timers) awaitsReader(entry *journal.Entry) bool {
	isOwn := entry.Event.ID.Device == ts.facts.Self()
	return isOwn && ts.isOnlyHere(ts.positionOf(entry))
}

func (ts *Timers) positionOf(entry *journal.Entry) uint64 {
	if entry.Position != 0 {
		return entry.Position
	}
	return ts.facts.State().Position
}

// isOnlyHere reports whether no other device has the message at a position, although somebody is to read it.
func (ts *Timers) isOnlyHere(position uint64) bool {
	state := ts.facts.State()
	hasReader := len(state.Members) > 1
	for _, invite := range state.Invites {
		hasReader = hasReader || invite.Guest != demes.AccountID{} && invite.NotAfter > ts.facts.Now().Wall
	}
	return hasReader && ts.reads.IsOnlyHere(position)
}

func (ts *Timers) isUnsent(id demes.EventID) bool {
	return id.Device == ts.facts.Self() && slices.ContainsFunc(ts.unsent, func(u unsentContent) bool { return u.seq == id.Seq })
}

func (ts *Timers) addUnsent(entry *journal.Entry) {
	ts.unsent = append(ts.unsent, unsentContent{entry.Event.ID.Seq, ts.positionOf(entry), ts.timerOf(entry)})
	if len(ts.unsent) == 1 {
		ts.saveUnsent()
	}
}

func (ts *Timers) saveUnsent() {
	var first []byte
	if len(ts.unsent) > 0 {
		first = journal.Number(ts.unsent[0].seq)
	}
	ts.out.Put(unsentValue, first)
}

// restoreUnsent finds the contents whose timers have not begun.
func (ts *Timers) restoreUnsent(values journal.Values) {
	for seq := journal.ReadNumber(values[unsentValue]); seq != 0; seq++ {
		entry, isStored, _ := ts.facts.Store().Event(ts.facts.ChatID(), demes.EventID{Device: ts.facts.Self(), Seq: seq}) // an error ends the chat
		if !isStored {
			return
		}
		isUntimed := entry.Index != 0 && len(entry.Event.Plain) > 1 && entry.Event.ExpiresMs == 0
		if after := ts.timerOf(&entry); isUntimed && after > 0 {
			ts.unsent = append(ts.unsent, unsentContent{seq, ts.positionOf(&entry), after})
		}
	}
}

// startSent starts the timers of the contents that have reached somebody, or all if this device can send no more.
func (ts *Timers) startSent(maySend bool) {
	if len(ts.unsent) == 0 || !ts.facts.IsDurable() {
		return // they are read from the disk
	}
	sent := 0
	for _, u := range ts.unsent {
		if maySend && ts.isOnlyHere(u.position) {
			break
		}
		sent++
		id := demes.EventID{Device: ts.facts.Self(), Seq: u.seq}
		entry, isStored, _ := ts.facts.Store().Event(ts.facts.ChatID(), id) // an error ends the chat
		if isStored && len(entry.Event.Plain) > 1 && ts.contents.batchedTombstone(id) == nil {
			ts.startOwn(entry.Event, ts.facts.Now().Wall+u.after)
			ts.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: id})
		}
	}
	if sent > 0 {
		ts.unsent = ts.unsent[sent:]
		ts.saveUnsent()
	}
}
