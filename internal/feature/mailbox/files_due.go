package mailbox

import (
	"cmp"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/files/replicate"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// repostInterval is the shortest pause before a file is posted again while a member lacks it. Relays delete it
	// after two weeks.
	repostInterval = 7 * day
	// secretLifetime is how long a box posts with one secret. A guest gets no earlier ones.
	secretLifetime = 7 * day
	// requestDelay is the age of a message at which its missing file is requested. Until then, its author is
	// probably posting it.
	requestDelay = 2 * time.Minute
	// receiptDelay batches receipts and requests, and lets waiting messages be applied first.
	receiptDelay = 3 * time.Second
	// holderDelay is how long a holder leaves a request to the file's author, at least.
	holderDelay = 4 * time.Second
	// maxAsks ends the requests about a file: eight until the backoff has reached a week, and then weekly ones.
	maxAsks = 8 + session.ServiceTimeout/wire.WeekMs
)

// requestBackoff spaces the requests for a file of which no part arrives.
var requestBackoff = timing.Backoff[time.Duration]{Min: time.Hour, Max: 7 * day}

// queryBackoff spaces the requests for receipts, which may have been lost or have expired.
var queryBackoff = timing.Backoff[time.Duration]{Min: 2 * day, Max: 7 * day}

// dueFile is a small file with its message.
type dueFile struct {
	replicate.SmallFile
	origin
	parts    []int // the indexes of those to post
	repeated bool  // they were posted before, or are another member's
}

// partSize returns how many bytes of the file are in a part.
func (f dueFile) partSize(index int) int64 { return min(chunks.Size, f.size-int64(index)*chunks.Size) }

// agenda is what a device has to post about the files of a chat.
type agenda struct {
	posts    []dueFile // in order: first posts before repetitions, then the fewest parts, then the newest message
	receipts []demes.Hash
	requests []demes.Hash
	queries  []demes.Hash // own files whose receipts are requested
	reviewAt time.Time    // when time alone adds to the agenda; zero: not within an hour
}

// isInvolved reports whether this device may have to post or request a file, so that its origin is needed.
func (m *fileMail) isInvolved(f replicate.SmallFile) bool {
	return !f.Here || f.MayBeOwn || m.get(f.ID).isAwaited()
}

// travels reports whether the mailbox carries a file at all.
func (m *fileMail) travels(o origin) bool {
	return o.listed && !o.hasReduced && o.size <= m.limits.maxFile()
}

// plan returns what is due for the given files. origins has those for which isInvolved is true.
func (m *fileMail) plan(files []replicate.SmallFile, origins map[demes.Hash]origin) (a agenda) {
	for _, small := range files {
		f, r := dueFile{SmallFile: small, origin: origins[small.ID]}, m.get(small.ID)
		if f.Here && m.needsReceipt(f, r) && len(a.receipts) < wire.MaxFileIDs {
			a.receipts = append(a.receipts, f.ID)
		}
		switch {
		case !m.travels(f.origin):
		case f.Here:
			m.addPost(&a, f, r)
			if len(a.queries) < wire.MaxFileIDs && m.needsQuery(f, r) {
				a.queries = append(a.queries, f.ID)
			}
		case m.needsRequest(f, r):
			a.addRequest(f)
		}
	}
	slices.SortFunc(a.posts, func(x, y dueFile) int {
		switch {
		case x.repeated == y.repeated:
			return cmp.Or(len(x.parts)-len(y.parts), y.sentAt.Compare(x.sentAt), cmp.Compare(x.size, y.size), slices.Compare(x.ID[:], y.ID[:]))
		case x.repeated:
			return 1
		}
		return -1
	})
	return a
}

// addRequest adds a request for a file, or schedules a review if its message is younger than requestDelay.
func (a *agenda) addRequest(f dueFile) {
	at := f.sentAt.Add(requestDelay)
	switch {
	case !at.After(time.Now()):
		if len(a.requests) < wire.MaxFileIDs {
			a.requests = append(a.requests, f.ID)
		}
	case a.reviewAt.IsZero() || at.Before(a.reviewAt):
		a.reviewAt = at
	}
}

// addPost adds the parts of a stored file that an offline member has requested, or that this device owes one.
func (m *fileMail) addPost(a *agenda, f dueFile, r fileRecord) {
	parts := r.parts()[:chunks.Count(f.size)]
	isRequested := r.isAwaited()
	mayBeOwed := len(f.readers) > 0 && (f.isRecent() || f.isImport)
	if !isRequested && !mayBeOwed {
		return
	}
	lacking := m.drive.OfflineWithout(m.chat, f.ID, f.original)
	var repeats []int
	for i, p := range parts {
		needs := func(d demes.DeviceID) bool {
			hasRequested := p.isRequested() && p.Requester == d.String()
			needsNewCopy := m.awaitsPart(r, d, i) && m.isRunningOut(p.Posted)
			return hasRequested || needsNewCopy || f.isOwedTo(d, time.UnixMilli(p.Posted))
		}
		switch {
		case !slices.ContainsFunc(lacking, needs):
		case p.Posted != 0 || f.Message.Device != m.self:
			repeats = append(repeats, i)
		default:
			f.parts = append(f.parts, i)
		}
	}
	if len(f.parts) == 0 {
		f.parts, f.repeated = repeats, true
	}
	f.out = f.out || isRequested
	if len(f.parts) > 0 {
		a.posts = append(a.posts, f)
	}
}

// isOwedTo reports whether a part has to be posted for a device that has not confirmed the file, given its last
// post. The pause between two posts is repostInterval, or the age of the message at the last one if that is longer.
func (f dueFile) isOwedTo(d demes.DeviceID, posted time.Time) bool {
	reader, isReader := f.readers[d]
	isImportForGuest := f.isImport && time.Since(reader.joined) < maxFileAge
	isCurrent := f.isRecent() || isImportForGuest
	if !isReader || !isCurrent || f.size > reader.limit {
		return false
	}
	isStale := time.Since(posted) >= max(repostInterval, posted.Sub(f.sentAt))
	lacksSecret := weekOf(posted) < min(weekOf(reader.joined), weekOf(time.Now()))
	return isStale || lacksSecret
}

func weekOf(t time.Time) int64 { return t.UnixMilli() / secretLifetime.Milliseconds() }

// needsReceipt reports whether this device has to name a stored file in holds: in response to a letter, because its last
// response is running out, or to confirm the receipts that it has requested.
func (m *fileMail) needsReceipt(f dueFile, r fileRecord) bool {
	_, isAwaited := r.openRequests()
	needsNewCopy := isAwaited && m.isRunningOut(r.ReceiptAt)
	hasAllReceipts := r.Querying && len(m.unconfirmedReaders(f, r)) == 0
	return r.lastPrompt() > r.Confirmed || needsNewCopy || hasAllReceipts
}

// needsQuery reports whether the receipt of a reader is overdue, for a file of this account. A device that was added
// later has not seen the earlier receipts.
func (m *fileMail) needsQuery(f dueFile, r fileRecord) bool {
	if f.audience == nil || time.Since(time.UnixMilli(max(r.Confirmed, r.Asked))) < queryBackoff.Delay(r.Asks) {
		return false
	}
	return slices.ContainsFunc(m.unconfirmedReaders(f, r), func(reader fileReader) bool {
		return r.Asks < maxAsks || reader.joined.UnixMilli() > r.Asked
	})
}

// unconfirmedReaders returns the readers who may have a file without this device knowing: from the mailbox, or from a
// backup.
func (m *fileMail) unconfirmedReaders(f dueFile, r fileRecord) (readers []fileReader) {
	for _, d := range m.drive.OfflineWithout(m.chat, f.ID, f.original) {
		reader := f.audience[d]
		wantsIt := f.isImport || reader.joined.Before(f.sentAt.Add(maxFileAge))
		wasMailed := r.Confirmed != 0 && wantsIt
		mayBeRestored := !reader.joined.IsZero() && reader.person != nil && !m.isHeldBy(reader.person, f)
		responds := reader.readsMail && reader.limit > demes.MaxMailedFile // earlier releases do not
		if responds && (wasMailed || mayBeRestored) {
			readers = append(readers, reader)
		}
	}
	return readers
}

// isHeldBy reports whether one of some devices is known to hold a file or its original.
func (m *fileMail) isHeldBy(devices []demes.DeviceID, f dueFile) bool {
	return m.drive.IsHeldByAny(m.chat, f.ID, devices) || m.drive.IsHeldByAny(m.chat, f.original, devices)
}

// needsRequest reports whether a missing file has to be requested by mail.
func (m *fileMail) needsRequest(f dueFile, r fileRecord) bool {
	isTooSoon := time.Since(time.UnixMilli(r.Asked)) < requestBackoff.Delay(r.Asks-1)
	isWanted := f.isWanted() && r.Asks < maxAsks
	if f.NoRoom || isTooSoon || !isWanted {
		return false
	}
	return !m.drive.Blobs.Has(f.original) && !m.drive.HasSource(m.chat, f.ID)
}

// postStatus returns what each of this device's small files waits for, if left bytes may still be posted today. It
// also lists the missing files that do not come by mail. Nobody waits for a repetition.
func (m *fileMail) postStatus(files []replicate.SmallFile, origins map[demes.Hash]origin, a agenda, left int64) map[demes.Hash]replicate.PostStatus {
	status := map[demes.Hash]replicate.PostStatus{}
	for _, f := range files {
		if m.needsConnection(f, origins[f.ID]) {
			status[f.ID] = replicate.PostStatus{Waits: demes.WaitsForConnection}
		} else if f.Message.Device == m.self {
			status[f.ID] = replicate.PostStatus{}
		}
	}
	days := forecast{today: left, tomorrow: m.limits.daily()}
	for _, f := range a.posts {
		if !f.repeated {
			status[f.ID] = replicate.PostStatus{Waits: days.book(f), Percent: f.postedPercent()}
		}
	}
	return status
}

// postedPercent returns the share of a file's bytes that is not due.
func (f dueFile) postedPercent() int {
	posted := f.size
	for _, index := range f.parts {
		posted -= f.partSize(index)
	}
	return int(100 * max(posted, 0) / max(f.size, 1))
}

// needsConnection reports whether the mailbox does not bring a file to this device, or to a reader that lacks it.
func (m *fileMail) needsConnection(f replicate.SmallFile, o origin) bool {
	switch {
	case !o.listed:
		return false
	case !m.travels(o):
		return true
	case !f.Here:
		return !o.isWanted() || m.get(f.ID).Asks >= maxAsks
	case o.size <= demes.MaxMailedFile || len(o.readers) == 0:
		return false
	}
	return slices.ContainsFunc(m.drive.OfflineWithout(m.chat, f.ID), func(d demes.DeviceID) bool {
		reader, isReader := o.readers[d]
		return isReader && o.size > reader.limit
	})
}

// forecast has the bytes that are left of two days' budgets.
type forecast struct{ today, tomorrow int64 }

// book charges a file's parts in order, each to the first day that has room, and returns when the last is posted.
func (fc *forecast) book(f dueFile) demes.FileWait {
	wait := demes.WaitsForPosting
	for _, index := range f.parts {
		switch size := f.partSize(index); {
		case wait == demes.WaitsForPosting && size <= fc.today:
			fc.today -= size
		case size <= fc.tomorrow:
			fc.tomorrow -= size
			wait = demes.WaitsForTomorrow
		default:
			return demes.WaitsForLater
		}
	}
	return wait
}
