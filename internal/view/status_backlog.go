package view

import (
	"maps"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
)

// maxTracked bounds the events of this device that are read for a status.
const maxTracked = 64

// confirmationTimeout is how long a connected device may take to confirm a message before the status says so, in ms.
const confirmationTimeout = 5_000

// backlog says where this device's undelivered messages are. Events leave in order, so the newest stands for all.
type backlog struct {
	isUnsent    bool
	isOverdue   bool // it has been unsent for confirmationTimeout
	isExpiring  bool // its timer runs
	isMailed    bool
	isAtKeeper  bool
	isUploading bool               // a keeper is fetching a file
	hasOnlyCopy bool               // of a file that needs a link
	lacking     []demes.PersonView // set once somebody else has it
	files       map[demes.FileWait]bool
}

// outgoing tracks the sequence numbers of this device's messages that may be undelivered. A chat without any costs no
// read.
type outgoing struct {
	scanned   uint64
	messages  []uint64 // ascending
	withFiles map[uint64]bool
}

// track records a message of this device that is new or has changed.
func (o *outgoing) track(m demes.MessageView) {
	seq := parseValidEventID(m.ID).Seq
	if at, isTracked := slices.BinarySearch(o.messages, seq); !isTracked && seq > o.scanned {
		o.messages = slices.Insert(o.messages, at, seq)
		o.messages = o.messages[max(0, len(o.messages)-maxTracked):]
	}
	if len(m.Files) > 0 {
		o.withFiles[seq] = true
	}
}

// reviewStatus schedules a new status if one of the messages is by this device.
func (f *Feed) reviewStatus(views ...demes.MessageView) {
	self := f.cfg.Me.Device.String()
	for _, m := range views {
		if m.Author.Device == self {
			f.outgoing.track(m)
			f.scheduleUpdateAfter(settleDelay)
		}
	}
}

// readBacklog returns the backlog, and stops tracking what has been delivered.
func (f *Feed) readBacklog(c *chat.Chat, v *demes.ChatView) backlog {
	o, b := &f.outgoing, backlog{files: map[demes.FileWait]bool{}}
	find := func(seq uint64) (demes.MessageView, bool) {
		m, known, _ := f.messages.Find(c, demes.EventID{Device: c.Facts().Self(), Seq: seq}) // the message list reports errors
		return m, known && !m.Deleted && m.State != demes.StateFailed
	}
	last := c.Outbox().NextSeq() - 1
	for seq := max(o.scanned, last-min(last, maxTracked)) + 1; seq <= last; seq++ {
		if slices.Contains(o.messages, seq) {
			continue
		}
		if m, counts := find(seq); counts {
			o.track(m)
		}
	}
	o.scanned = last
	for ; len(o.messages) > 0; o.messages = o.messages[:len(o.messages)-1] {
		newest, counts := find(o.messages[len(o.messages)-1])
		if !counts {
			continue
		}
		if !b.addMessage(c, v, newest) {
			o.messages = nil
		}
		b.isOverdue = b.isUnsent && f.hasTimedOut(newest)
		break
	}
	b.isUnsent = b.isUnsent || c.Mailbox().Writer().HasUnsignedChange()
	maps.DeleteFunc(o.withFiles, func(seq uint64, _ bool) bool {
		m, counts := find(seq)
		return !counts || !b.addFiles(m.Files, len(c.Facts().State().Keepers) > 0)
	})
	b.addFiles(f.owedFiles(c), false)
	return b
}

// hasTimedOut reports whether a message is older than confirmationTimeout. If not, it schedules an update for then.
func (f *Feed) hasTimedOut(m demes.MessageView) bool {
	left := m.SentAt.UnixMilli() + confirmationTimeout - f.cfg.Now().Wall
	if left > 0 {
		f.scheduleUpdateAfter(left)
	}
	return left <= 0
}

// owedFiles describes the files that this device still holds of its own deleted messages.
func (f *Feed) owedFiles(c *chat.Chat) (files []demes.FileView) {
	if f.cfg.Drive == nil {
		return nil
	}
	for id, size := range f.cfg.Drive.OwnOwedFiles(f.id) {
		file := demes.FileView{ID: id.String(), Size: size}
		f.messages.completeFile(c, &file, time.Time{}, true)
		if file.Here {
			files = append(files, file)
		}
	}
	return files
}

// addMessage records where the newest message is. It returns false once no status can be about it.
func (b *backlog) addMessage(c *chat.Chat, v *demes.ChatView, m demes.MessageView) (waits bool) {
	memberHolds := func(other demes.MemberView) bool {
		return other.Device != v.Me && !other.Keeper && other.Held >= *m.Position
	}
	delivered, lacking := countRecipients(c, m)
	isHeld := m.HeldBy > 1 || m.Position != nil && slices.ContainsFunc(v.Members, memberHolds)
	if isHeld || delivered > 0 {
		isLastText := len(m.Files) == 0 && isLast(c, m)
		if isLastText && delivered > 0 {
			b.lacking = lacking
		}
		return isLastText && len(lacking) > 0
	}
	id := parseValidEventID(m.ID)
	for _, keeper := range c.Servers().ActiveKeepers() {
		hasSettled := m.Position != nil && c.Reads().HeldBy(keeper) >= *m.Position
		b.isAtKeeper = b.isAtKeeper || hasSettled
	}
	for d, peer := range c.Peers().All() {
		isKeeper := c.Facts().State().Keepers[d] != nil && !c.Servers().IsReplaced(d)
		b.isAtKeeper = b.isAtKeeper || isKeeper && peer.Holds()[id.Device] >= id.Seq
	}
	b.isMailed, b.isExpiring = m.Mailed, m.ExpiresAt != nil
	b.isUnsent = !m.Mailed && (m.State == demes.StatePending || m.OnlyHere)
	return true
}

// countRecipients returns how many people have confirmed a message, and who has not.
func countRecipients(c *chat.Chat, m demes.MessageView) (delivered int, lacking []demes.PersonView) {
	audience, at := audienceOf(c, m)
	for _, p := range audience {
		if state := p.StateAt(at); state == demes.ReceiptWaiting {
			lacking = append(lacking, demes.PersonView{Account: p.Account.String(), Name: c.Roster().Name(p.Devices[0])})
		} else if state != demes.ReceiptJoinedLater {
			delivered++
		}
	}
	return delivered, lacking
}

// isLast reports whether nobody has written after a message.
func isLast(c *chat.Chat, m demes.MessageView) bool {
	isLater := func(e *demes.Event) bool {
		return e.Kind == demes.KindMessage && (m.Position != nil || e.SentAt > m.SentAt.UnixMilli())
	}
	for _, log := range c.Facts().Pending().Logs {
		if slices.ContainsFunc(log, isLater) {
			return false
		}
	}
	return m.Position == nil || *m.Position == c.Facts().State().Position
}

// addFiles records what files wait for. It returns false if none needs this device to stay open.
func (b *backlog) addFiles(files []demes.FileView, hasKeeper bool) (waits bool) {
	for _, file := range files {
		isUploading := file.Server == demes.ServerCopyUploading
		b.files[file.Waits] = true
		b.isUploading = b.isUploading || isUploading
		b.isAtKeeper = b.isAtKeeper && file.Keepers > 0
		isLeaving := isUploading || file.Waits.IsUnposted()
		awaitsKeeper := hasKeeper && file.Copies+file.Keepers == 1
		isOnlyCopy := file.Waits == demes.WaitsForConnection && file.Copies+file.Keepers == 1 && file.Reduced == nil
		b.hasOnlyCopy = b.hasOnlyCopy || isOnlyCopy
		waits = waits || isLeaving || awaitsKeeper || isOnlyCopy
	}
	return waits
}

// isFileLeaving reports whether a file is on its way to a keeper or the mailbox, today or later.
func (b *backlog) isFileLeaving() bool {
	return b.isUploading || b.files[demes.WaitsForPosting] || b.files[demes.WaitsForTomorrow] || b.files[demes.WaitsForLater]
}

// holdsFile reports whether a file has yet to leave this device.
func (b *backlog) holdsFile() bool { return b.isFileLeaving() || b.hasOnlyCopy }
