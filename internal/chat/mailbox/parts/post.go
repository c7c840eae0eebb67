package parts

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// postBackoff spaces file letters while posting fails. Each attempt is charged to the daily budget.
var postBackoff = timing.Backoff[timing.Mono]{Min: 30_000, Max: hour}

// poster schedules the file letters of one chat, one at a time. A time of 0 means that nothing waits.
type poster struct {
	posting *Letter // nil: none is under way
	repeats bool    // the running or last post is a repetition

	backoff    timing.Mono
	retryAt    timing.Mono
	receiptsAt timing.Mono // when the waiting receipts and requests are posted
	respondAt  timing.Mono // when another member's file is posted on request
	reviewAt   timing.Mono // when time alone changes the agenda or the budget
}

// Letter is a signed file letter for the chat's newest box.
type Letter struct {
	Raw          []byte
	IsRepetition bool
	IsWithdrawn  bool // a later Review wants its post cancelled

	file     demes.Hash // zero for receipts and requests
	number   timing.Wall
	onPosted func()
}

// Review stores the received files whose messages have arrived, and tells the drive what files wait for. If mayPost is
// set and no letter is under way, it returns the next one, or nil. Set that only while the box is read to its end, and
// the chat has nothing else to post.
func (m *Planner) Review(mayPost bool) *Letter {
	files, isReady := m.currentFiles()
	if !isReady || !m.loadOrigins(files...) {
		return nil
	}
	slices.SortFunc(files, func(a, b File) int { return slices.Compare(a.ID[:], b.ID[:]) }) // the same input makes the same letter
	m.discardFuture()
	m.expireServices()
	a := m.plan(files)
	m.preemptRepetition(a)
	m.Drive.SetStatus(m.postStatus(files, a))
	m.reviewAt = 0
	if len(files) == 0 && !m.owesWithdrawal() {
		return nil
	}
	nextHour := m.wall - m.wall%hour + hour // the budget renews on the hour
	m.reviewAt = m.mono + timing.Mono(min(cmp.Or(a.reviewAt, nextHour), nextHour)-m.wall)
	if !mayPost || m.posting != nil || m.retryAt > m.mono {
		return nil
	}
	m.posting = m.nextLetter(a)
	return m.posting
}

// Deadline returns when Review must next be called, or 0.
func (m *Planner) Deadline() (next timing.Mono) {
	for _, at := range []timing.Mono{m.reviewAt, m.retryAt, m.receiptsAt, m.respondAt, m.earlyAt + receiptDelay} {
		if at > m.mono && (next == 0 || at < next) {
			next = at
		}
	}
	return next
}

// Done records whether a relay has taken the letter that is under way.
func (m *Planner) Done(isPosted bool) {
	l := m.posting
	m.posting = nil
	if isPosted {
		m.backoff, m.stored.Last = 0, l.number
		m.FoundOwn(l.number)
		l.onPosted()
	} else if !l.IsWithdrawn {
		m.backoff = postBackoff.Next(m.backoff)
		m.retryAt = m.mono + m.backoff
	}
}

// currentFiles stores the received parts that can be stored now, and returns the chat's files. It drops the records and
// the running post of files whose messages are deleted.
func (m *Planner) currentFiles() (files []File, isReady bool) {
	files, isReady = m.Drive.Files()
	if !isReady {
		m.earlyAt = m.mono
		return nil, false
	}
	known := map[demes.Hash]bool{}
	for _, f := range files {
		known[f.ID] = true
	}
	maps.DeleteFunc(m.origins, func(id demes.Hash, _ Origin) bool { return !known[id] })
	maps.DeleteFunc(m.stored.Files, func(text string, r *fileRecord) bool {
		id, err := demes.ParseHash(text)
		if err == nil && !known[id] {
			m.addUnwanted(id, r)
		}
		return err != nil || !known[id]
	})
	m.pruneUnwanted(known)
	if l := m.posting; l != nil && l.file != (demes.Hash{}) && !known[l.file] {
		l.IsWithdrawn = true
	}
	waiting := len(m.early)
	m.early = slices.DeleteFunc(m.early, func(f earlyPart) bool { return known[f.id] && m.tryStore(f) })
	if len(m.early) < waiting {
		return m.Drive.Files()
	}
	return files, true
}

// preemptRepetition withdraws a running repetition, or the backoff after a failed one, if a new file can be posted.
func (m *Planner) preemptRepetition(a agenda) {
	isNew := func(f dueFile) bool { return !f.repeated && m.mayPost(f) }
	if !m.repeats || !slices.ContainsFunc(a.posts, isNew) {
		return
	}
	m.repeats, m.backoff, m.retryAt = false, 0, 0
	if m.posting != nil {
		m.posting.IsWithdrawn = true
	}
}

// mayPost reports whether a file's message is out, and its next part fits into today's budget.
func (m *Planner) mayPost(f dueFile) bool {
	return f.IsOut && f.partSize(f.parts[0]) <= m.Budget.Left(f.repeated)
}

// nextLetter returns the agenda's receipts and requests if their delay has passed, or else a part of its first file that
// may go now.
func (m *Planner) nextLetter(a agenda) *Letter {
	if m.hasElapsed(&m.receiptsAt, len(a.receipts)+len(a.requests)+len(a.queries) > 0 || m.owesWithdrawal(), receiptDelay) {
		if !m.verifyAskers(a.receipts...) {
			return nil
		}
		return m.receiptsLetter(a)
	}
	isForeign := func(f dueFile) bool { return f.Message.Device != m.self }
	mayRespond := m.hasElapsed(&m.respondAt, slices.ContainsFunc(a.posts, isForeign), holderDelay+timing.Mono(m.Rand()%holderDelay))
	for _, f := range a.posts {
		if !m.mayPost(f) || isForeign(f) && !mayRespond {
			continue
		}
		if !m.verifyAskers(f.ID) {
			return nil
		}
		if l := m.partLetter(f, f.parts[0]); l != nil {
			return l
		}
	}
	return nil
}

// hasElapsed reports whether a condition has held for a delay. It keeps the deadline in at, which is 0 while the
// condition is false.
func (m *Planner) hasElapsed(at *timing.Mono, condition bool, delay timing.Mono) bool {
	if !condition {
		*at = 0
	} else if *at == 0 {
		*at = m.mono + delay
	}
	return condition && *at <= m.mono
}

// receiptsLetter returns the letter that says which files this device has received, and which it requests.
func (m *Planner) receiptsLetter(a agenda) *Letter {
	body, confirmed := &wire.FileLetter{}, map[demes.Hash]timing.Wall{}
	for _, id := range a.receipts {
		body.Holds, confirmed[id] = append(body.Holds, id[:]), m.get(id).lastPrompt()
	}
	for _, id := range a.requests {
		body.Wants = append(body.Wants, id[:])
		body.HeldParts = append(body.HeldParts, m.Drive.HeldParts(id))
	}
	for _, id := range a.queries {
		body.Unconfirmed = append(body.Unconfirmed, id[:])
	}
	onWithdrawn := m.addWithdrawals(body)
	m.receiptsAt = 0
	return m.seal(dueFile{}, body, func(number timing.Wall) {
		onWithdrawn(number)
		for id, posted := range confirmed {
			r := m.edit(id)
			r.Confirmed, r.ReceiptAt, r.Querying = posted, number, false
		}
		for _, id := range a.queries {
			m.edit(id).Querying = true
		}
		for _, id := range slices.Concat(a.requests, a.queries) {
			r := m.edit(id)
			r.Asked = number
			r.Asks++
		}
	})
}

// partLetter returns the letter with a part, and charges it to the daily budget. It returns nil if the file's message was
// deleted meanwhile, the file is unreadable or not of the stated size, or the budget is spent.
func (m *Planner) partLetter(f dueFile, index int) *Letter {
	delete(m.origins, f.ID)
	if !m.loadOrigins(f.File) || !m.origins[f.ID].IsListed {
		return nil
	}
	part, err := m.Drive.ReadPart(f.ID, index)
	if err != nil || part.Size != f.Size || !m.Budget.Spend(f.partSize(index), f.repeated) {
		return nil
	}
	return m.seal(f, letterWith(part), func(number timing.Wall) {
		r := m.edit(f.ID)
		p := r.editPart(index)
		p.Posted = max(p.Posted, p.Requested, number)
		r.Confirmed = r.lastPrompt()
		m.chargeServices(r, index, len(part.Sealed))
	})
}

// letterWith returns the file letter for a part. A file's only part has a shorter form.
func letterWith(p chunks.Part) *wire.FileLetter {
	if p.List.Len() == 1 {
		return &wire.FileLetter{Sealed: p.Sealed}
	}
	return &wire.FileLetter{Part: &wire.FilePart{List: p.List, Size: uint32(p.Size), Index: uint32(p.Index), Sealed: p.Sealed}}
}

// seal numbers and signs a file letter. onPosted gets its number once a relay has it.
func (m *Planner) seal(f dueFile, body *wire.FileLetter, onPosted func(number timing.Wall)) *Letter {
	number := max(m.wall, m.stored.Last+1)
	body.Chat, body.Number, m.repeats = m.Chat[:], uint64(number), f.repeated
	return &Letter{Raw: wire.SealFileLetter(m.Key, body), IsRepetition: f.repeated, file: f.ID, number: number, onPosted: func() { onPosted(number) }}
}
