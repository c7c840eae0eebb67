package mailbox

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/receipts"
	"github.com/demes-chat/demes/internal/files/replicate"
)

// maxFileAge is for how long after its message a file is posted unrequested, and is requested by later members.
const maxFileAge = 30 * day

// origin is what the chat says about the message of a small file.
type origin struct {
	listed     bool // the message is readable and has the file: it is not deleted, expired or void
	out        bool // a relay or another device has the message, or it goes to a guest with the history
	hasReduced bool // a reduced copy travels in the file's place
	isImport   bool
	isHistory  bool // the message is older than this device's membership
	sentAt     time.Time
	size       int64
	original   demes.Hash                    // the photo of which the file is the reduced copy, or else the file itself
	audience   map[demes.DeviceID]fileReader // only for a message of this account
	readers    map[demes.DeviceID]fileReader // the same, only for a message of this device
}

// fileReader is a device that may read the message of a file.
type fileReader struct {
	joined    time.Time // zero if it was a member when the message settled
	readsMail bool
	person    []demes.DeviceID // all devices of its person; nil unless that person counts for the message's ticks
	limit     int64            // the largest file that its release reads in letters
}

// isRecent reports whether the message is younger than maxFileAge.
func (o origin) isRecent() bool { return time.Since(o.sentAt) < maxFileAge }

// isWanted reports whether this device requests the file if it lacks it. A newcomer does not fetch years of photos.
func (o origin) isWanted() bool { return o.isRecent() || o.isImport || !o.isHistory }

// originFinder looks up the messages of small files, during one call in the chat's goroutine.
type originFinder struct {
	chat     *chat.Chat
	prologue func() ([]demes.DeviceID, []demes.EventID) // memoized, because it reads the log
	people   func() receipts.Audience                   // of this account's messages; memoized
}

func newOriginFinder(c *chat.Chat) originFinder {
	people := func() receipts.Audience { return c.Receipts().Audience(c.Facts().Self()) }
	return originFinder{c, sync.OnceValues(c.Contents().Prologue().Audience), sync.OnceValue(people)}
}

func (of originFinder) find(f replicate.SmallFile) origin {
	facts := of.chat.Facts()
	v, found := of.chat.Views().Find(f.Message)
	entry, stored, _ := facts.Store().Event(facts.ChatID(), f.Message) // an error ends the chat
	if !found && (!stored || entry.Event == nil) {
		return origin{}
	}
	if !found {
		v = of.chat.Views().Message(entry)
	}
	o := originIn(v, f.ID)
	if author := facts.State().Members[f.Message.Device]; author != nil && author.IsBrowser() {
		o.hasReduced = false // no connection would ever bring the original
	}
	self := facts.State().Members[facts.Self()]
	o.isHistory = self == nil || o.sentAt.UnixMilli() < self.SinceMs
	o.out = f.Message.Device != facts.Self() || facts.Mail().Has(f.Message.Seq) || v.HeldBy > 1
	if v.Mine {
		o.audience = of.readersOf(f.Message, cmp.Or(entry.Index, facts.State().Head.Index))
		of.markAddressees(o.audience, v.Position)
	}
	if f.Message.Device == facts.Self() {
		o.readers = o.audience
	}
	for _, reader := range o.readers {
		o.out = o.out || !reader.joined.IsZero()
	}
	return o
}

// originIn returns what a message says about the file with the given id.
func originIn(v demes.MessageView, id demes.Hash) origin {
	o := origin{sentAt: v.SentAt}
	for _, file := range v.Files {
		original, _ := demes.ParseHash(file.ID) // this node wrote it
		if original == id {
			o.listed, o.size, o.original = true, file.Size, original
			o.hasReduced, o.isImport = file.Reduced != nil, file.Type == demes.ImportType
		} else if file.Reduced != nil && file.Reduced.ID == id.String() {
			o.listed, o.size, o.original = true, file.Reduced.Size, original
		}
	}
	o.listed = o.listed && !v.Deleted && v.State != demes.StateFailed
	return o
}

// readersOf returns the members who may read the message at a log index, also in the history or the prologue.
func (of originFinder) readersOf(message demes.EventID, index uint64) map[demes.DeviceID]fileReader {
	state, readers := of.chat.Facts().State(), map[demes.DeviceID]fileReader{}
	for d, member := range state.Members {
		reader := fileReader{limit: of.chat.Mailbox().FileLimit(d), readsMail: of.chat.Mailbox().IsReadBy(d)}
		switch {
		case member.Leaving:
		case member.SinceIndex <= index:
			readers[d] = reader
		case state.MayReadFrom(d) <= index || of.isInPrologueOf(d, message):
			reader.joined = time.UnixMilli(member.SinceMs)
			readers[d] = reader
		}
	}
	return readers
}

// markAddressees marks the readers who count for the ticks of the message at a position, which is nil if it is pending.
func (of originFinder) markAddressees(readers map[demes.DeviceID]fileReader, position *uint64) {
	if position == nil {
		return
	}
	for _, person := range of.people() {
		for _, d := range person.Devices {
			if reader, isReader := readers[d]; isReader && person.StateAt(*position) != demes.ReceiptJoinedLater {
				reader.person = person.Devices
				readers[d] = reader
			}
		}
	}
}

func (of originFinder) isInPrologueOf(d demes.DeviceID, message demes.EventID) bool {
	guests, messages := of.prologue()
	return slices.Contains(guests, d) && slices.Contains(messages, message)
}
