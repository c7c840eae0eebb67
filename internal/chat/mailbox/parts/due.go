package parts

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// Times are in ms.
const (
	// requestDelay is the age of a message at which its missing file is requested. Until then, its author is
	// probably posting it.
	requestDelay = 120_000
	// receiptDelay batches receipts and requests, and lets waiting messages be applied first.
	receiptDelay = 3_000
	// holderDelay is how long a holder leaves a request to the file's author, at least.
	holderDelay = 4_000
	// maxAsks ends the requests about a file: eight until the backoff has reached a week, and then weekly ones.
	maxAsks = 8 + session.ServiceTimeout/wire.WeekMs
)

// requestBackoff spaces the requests for a file of which no part arrives.
var requestBackoff = timing.Backoff[timing.Wall]{Min: hour, Max: 7 * day}

// queryBackoff spaces the requests for receipts, which may have been lost or have expired.
var queryBackoff = timing.Backoff[timing.Wall]{Min: 2 * day, Max: 7 * day}

// dueFile is a small file with its message.
type dueFile struct {
	File
	Origin
	parts    []int // the indexes of those to post
	repeated bool  // they were posted before, or are another member's
}

// partSize returns how many bytes of the file are in a part.
func (f dueFile) partSize(index int) int64 { return min(chunks.Size, f.Size-int64(index)*chunks.Size) }

// agenda is what a device has to post about the files of a chat.
type agenda struct {
	posts    []dueFile // in order: first posts before repetitions, then the fewest parts, then the newest message
	receipts []demes.Hash
	requests []demes.Hash
	queries  []demes.Hash // own files whose receipts are requested
	reviewAt timing.Wall  // when time alone adds to the agenda; 0: not within an hour
}

// travels reports whether the mailbox carries a file at all.
func (m *Planner) travels(o Origin) bool {
	return o.IsListed && !o.HasReduced && o.Size <= m.MaxFile
}

// plan returns what is due for the given files.
func (m *Planner) plan(files []File) (a agenda) {
	for _, small := range files {
		f, r := dueFile{File: small, Origin: m.origins[small.ID]}, m.get(small.ID)
		if f.Here && m.needsReceipt(f, r) && len(a.receipts) < wire.MaxFileIDs {
			a.receipts = append(a.receipts, f.ID)
		}
		switch {
		case !m.travels(f.Origin):
		case f.Here:
			m.addPost(&a, f, r)
			if len(a.queries) < wire.MaxFileIDs && m.needsQuery(f, r) {
				a.queries = append(a.queries, f.ID)
			}
		case m.needsRequest(f, r):
			a.addRequest(f, m.wall)
		}
	}
	slices.SortFunc(a.posts, func(x, y dueFile) int {
		switch {
		case x.repeated == y.repeated:
			return cmp.Or(len(x.parts)-len(y.parts), cmp.Compare(y.SentAt, x.SentAt), cmp.Compare(x.Size, y.Size), slices.Compare(x.ID[:], y.ID[:]))
		case x.repeated:
			return 1
		}
		return -1
	})
	return a
}

// addRequest adds a request for a file, or schedules a review if its message is younger than requestDelay.
func (a *agenda) addRequest(f dueFile, now timing.Wall) {
	at := f.SentAt + requestDelay
	switch {
	case at <= now:
		if len(a.requests) < wire.MaxFileIDs {
			a.requests = append(a.requests, f.ID)
		}
	case a.reviewAt == 0 || at < a.reviewAt:
		a.reviewAt = at
	}
}

// addPost adds the parts of a stored file that an offline member has requested, or that this device owes one.
func (m *Planner) addPost(a *agenda, f dueFile, r fileRecord) {
	parts := r.parts()[:chunks.Count(f.Size)]
	isRequested := r.isAwaited()
	mayBeOwed := len(f.Readers) > 0 && (m.isRecent(f.Origin) || f.IsImport)
	if !isRequested && !mayBeOwed {
		return
	}
	lacking := m.Drive.OfflineWithout(f.ID, f.Original)
	var repeats []int
	for i, p := range parts {
		needs := func(d demes.DeviceID) bool {
			hasRequested := p.isRequested() && p.Requester == d.String()
			needsNewCopy := m.awaitsPart(r, d, i) && m.isRunningOut(p.Posted)
			return hasRequested || needsNewCopy || m.isOwedTo(f, d, p.Posted)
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
	f.IsOut = f.IsOut || isRequested
	if len(f.parts) > 0 {
		a.posts = append(a.posts, f)
	}
}

// isOwedTo reports whether a part has to be posted for a device that has not confirmed the file, given its last
// post. The pause between two posts is a week, or the age of the message at the last one if that is longer.
func (m *Planner) isOwedTo(f dueFile, d demes.DeviceID, posted timing.Wall) bool {
	reader, isReader := f.Readers[d]
	isImportForGuest := f.IsImport && m.wall-reader.Joined < maxFileAge
	isCurrent := m.isRecent(f.Origin) || isImportForGuest
	if !isReader || !isCurrent {
		return false
	}
	isStale := m.isRunningOut(posted) && m.wall-posted >= posted-f.SentAt
	lacksSecret := posted/wire.WeekMs < min(reader.Joined, m.wall)/wire.WeekMs // a guest gets no earlier week's
	return isStale || lacksSecret
}

// needsReceipt reports whether this device has to name a stored file in holds: in response to a letter, because its last
// response is running out, or to confirm the receipts that it has requested.
func (m *Planner) needsReceipt(f dueFile, r fileRecord) bool {
	_, isAwaited := r.openRequests()
	needsNewCopy := isAwaited && m.isRunningOut(r.ReceiptAt)
	hasAllReceipts := r.Querying && len(m.unconfirmedReaders(f, r)) == 0
	return r.lastPrompt() > r.Confirmed || needsNewCopy || hasAllReceipts
}

// needsQuery reports whether the receipt of a reader is overdue, for a file of this account. A device that was added
// later has not seen the earlier receipts.
func (m *Planner) needsQuery(f dueFile, r fileRecord) bool {
	if f.Audience == nil || m.wall-max(r.Confirmed, r.Asked) < queryBackoff.Delay(r.Asks) {
		return false
	}
	return slices.ContainsFunc(m.unconfirmedReaders(f, r), func(reader Reader) bool {
		return r.Asks < maxAsks || reader.Joined > r.Asked
	})
}

// unconfirmedReaders returns the readers who may have a file without this device knowing: from the mailbox, from
// another holder, or from a backup.
func (m *Planner) unconfirmedReaders(f dueFile, r fileRecord) (readers []Reader) {
	for _, d := range m.Drive.OfflineWithout(f.ID, f.Original) {
		reader := f.Audience[d]
		wantsIt := f.IsImport || reader.Joined < f.SentAt+maxFileAge
		wentByLink := !m.isRecent(f.Origin) && m.wall-f.SentAt < session.ServiceTimeout // it is too old to be posted
		mayHaveIt := (r.Confirmed != 0 || wentByLink) && wantsIt
		mayBeRestored := reader.Joined != 0 && reader.Person != nil && !m.isHeldBy(reader.Person, f)
		if reader.ReadsMail && (mayHaveIt || mayBeRestored) {
			readers = append(readers, reader)
		}
	}
	return readers
}

// isHeldBy reports whether one of some devices is known to hold a file or its original.
func (m *Planner) isHeldBy(devices []demes.DeviceID, f dueFile) bool {
	return m.Drive.IsHeldByAny(f.ID, devices) || m.Drive.IsHeldByAny(f.Original, devices)
}

// needsRequest reports whether a missing file has to be requested by mail.
func (m *Planner) needsRequest(f dueFile, r fileRecord) bool {
	isTooSoon := m.wall-r.Asked < requestBackoff.Delay(r.Asks-1)
	isWanted := m.isWanted(f.Origin) && r.Asks < maxAsks
	if f.NoRoom || isTooSoon || !isWanted {
		return false
	}
	return !m.Drive.Has(f.Original) && !m.Drive.HasSource(f.ID)
}

// isPosted reports whether this device has posted or read every part of a file.
func (m *Planner) isPosted(f File) bool {
	o := m.origins[f.ID]
	if !f.Here || !m.travels(o) {
		return false
	}
	parts := m.get(f.ID).parts()[:chunks.Count(o.Size)]
	return !slices.ContainsFunc(parts, func(p partRecord) bool { return p.Posted == 0 })
}

// postStatus returns what each of this account's small files waits for. It
// also lists the missing files that do not come by mail. Nobody waits for a repetition.
func (m *Planner) postStatus(files []File, a agenda) map[demes.Hash]Progress {
	status := map[demes.Hash]Progress{}
	for _, f := range files {
		if m.needsConnection(f, m.origins[f.ID]) {
			status[f.ID] = Progress{Waits: demes.WaitsForConnection}
		} else if f.MayBeOwn || f.Message.Device == m.self {
			status[f.ID] = Progress{IsPosted: m.isPosted(f)}
		}
	}
	days := forecast{today: m.Budget.Left(false), tomorrow: m.DailyBytes}
	for _, f := range a.posts {
		if !f.repeated {
			status[f.ID] = Progress{Waits: days.book(f), Percent: f.postedPercent()}
		}
	}
	return status
}

// postedPercent returns the share of a file's bytes that is not due.
func (f dueFile) postedPercent() int {
	posted := f.Size
	for _, index := range f.parts {
		posted -= f.partSize(index)
	}
	return int(100 * max(posted, 0) / max(f.Size, 1))
}

// needsConnection reports whether the mailbox does not bring a file to this device, or from it to any other.
func (m *Planner) needsConnection(f File, o Origin) bool {
	if !o.IsListed {
		return false
	}
	isGivenUp := !m.isWanted(o) || m.get(f.ID).Asks >= maxAsks
	return !m.travels(o) || !f.Here && isGivenUp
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
