package mailbox

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/mailbox/parts"
	"github.com/demes-chat/demes/internal/chat/receipts"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// LookUpFiles answers the parts.Planner, which runs beside the chat: what the messages say about some files, and which
// of some devices are not served.
func (m *Mailbox) LookUpFiles(files []parts.File, askers []demes.DeviceID) *parts.Lookup {
	finder := &originFinder{facts: m.facts, contents: m.contents, receipts: m.receipts, readers: m.readers, writer: m.writer}
	found := &parts.Lookup{Origins: map[demes.Hash]parts.Origin{}, Unserved: slices.DeleteFunc(askers, m.readers.mayServe)}
	for _, f := range files {
		found.Origins[f.ID] = finder.find(f)
	}
	return found
}

// originFinder looks up the messages of files, during one call.
type originFinder struct {
	facts    *session.Facts
	contents *contents.Contents
	receipts *receipts.Receipts
	readers  *Readers
	writer   *Writer

	people receipts.Audience // of this account's messages; read when it is first needed
}

func (of *originFinder) find(f parts.File) parts.Origin {
	facts := of.facts
	v, found := of.contents.Views().Find(f.Message)
	entry, stored, _ := facts.Store().Event(facts.ChatID(), f.Message) // an error ends the chat
	if !found && (!stored || entry.Event == nil) {
		return parts.Origin{}
	}
	if !found {
		v = of.contents.Views().Message(entry)
	}
	o := originIn(v, f.ID)
	if f.IsHidden {
		o.IsListed, o.Size, o.Original = entry.Void == "", f.Bytes, f.ID
	}
	if author := facts.State().Members[f.Message.Device]; author != nil && author.IsBrowser() {
		o.HasReduced = false // no connection would ever bring the original
	}
	self := facts.State().Members[facts.Self()]
	o.IsHistory = self == nil || o.SentAt < timing.Wall(self.SinceMs)
	if v.Mine {
		o.Audience = of.readersOf(cmp.Or(entry.Index, facts.State().Head.Index))
		of.markAddressees(o.Audience, v.Position)
	}
	if f.Message.Device == facts.Self() {
		o.Readers = o.Audience
	}
	isSpread := v.HeldBy > 1
	for _, reader := range o.Readers {
		isSpread = isSpread || reader.Joined != 0
	}
	// A reader who finds a chunk before its message does not store it.
	isPosted := facts.Mail().Has(f.Message.Seq)
	isOfAnother := f.Message.Device != facts.Self()
	needsNoPost := func() bool { return isSpread && !of.writer.HasUnpostedNews() }
	o.IsOut = isOfAnother || isPosted || needsNoPost()
	return o
}

// originIn returns what a message says about the file with the given id.
func originIn(v demes.MessageView, id demes.Hash) parts.Origin {
	o := parts.Origin{SentAt: timing.Wall(v.SentAt.UnixMilli())}
	for _, file := range v.Files {
		original, _ := demes.ParseHash(file.ID) // this node wrote it
		if original == id {
			o.IsListed, o.Size, o.Original = true, file.Size, original
			o.HasReduced, o.IsImport = file.Reduced != nil, file.Type == demes.ImportType
		} else if file.Reduced != nil && file.Reduced.ID == id.String() {
			o.IsListed, o.Size, o.Original = true, file.Reduced.Size, original
		}
	}
	o.IsListed = o.IsListed && !v.Deleted && v.State != demes.StateFailed
	return o
}

// readersOf returns the members who may read the message at a log index, also in the history.
func (of *originFinder) readersOf(index uint64) map[demes.DeviceID]parts.Reader {
	state, readers := of.facts.State(), map[demes.DeviceID]parts.Reader{}
	for d, member := range state.Members {
		reader := parts.Reader{ReadsMail: of.readers.IsReadBy(d)}
		switch {
		case member.Leaving:
		case member.SinceIndex <= index:
			readers[d] = reader
		case state.MayReadFrom(d) <= index:
			reader.Joined = timing.Wall(member.SinceMs)
			readers[d] = reader
		}
	}
	return readers
}

// markAddressees marks the readers who count for the ticks of the message at a position, which is nil if it is pending.
func (of *originFinder) markAddressees(readers map[demes.DeviceID]parts.Reader, position *uint64) {
	if position == nil {
		return
	}
	if of.people == nil {
		of.people = of.receipts.Audience(of.facts.Self())
	}
	for _, person := range of.people {
		for _, d := range person.Devices {
			if reader, isReader := readers[d]; isReader && person.StateAt(*position) != demes.ReceiptJoinedLater {
				reader.Person = person.Devices
				readers[d] = reader
			}
		}
	}
}
