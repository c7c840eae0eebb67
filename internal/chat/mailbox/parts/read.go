package parts

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// maxEarlyBytes bounds the parts of one chat that wait in memory for their messages. The oldest is evicted, and is
// requested if its message arrives.
const maxEarlyBytes = 8 << 20

// earlyPart is a received part that is not stored yet.
type earlyPart struct {
	chunks.Part
	id     demes.Hash
	posted timing.Wall
	own    bool // this device posted it
}

// Split separates the file letters of a chat from its other letters.
func Split(chat demes.ChatID, letters [][]byte) (others [][]byte, files []wire.OpenedFileLetter) {
	for _, raw := range letters {
		if l, err := wire.OpenFileLetter(raw, chat); err == nil {
			files = append(files, l)
		} else {
			others = append(others, raw)
		}
	}
	return others, files
}

// Step applies a file letter. Its part verifies itself, and so counts whoever has signed the letter. Receipts and
// requests count only from a member.
func (m *Planner) Step(l wire.OpenedFileLetter) {
	number := timing.Wall(l.GetNumber())
	if number <= 0 || number > m.wall+day {
		return
	}
	part := partIn(l.FileLetter)
	if id, err := part.Verify(); err == nil && part.Size <= demes.MaxMailedInParts {
		m.recordCopy(id, number)
		m.enqueue(earlyPart{Part: part, id: id, posted: number, own: l.From == m.self})
	}
	if !m.Drive.IsPeer(l.From) {
		return
	}
	var holds, lacks []demes.Hash
	for _, id := range l.GetHolds() {
		holds = append(holds, wire.HashOf(id))
		m.get(wire.HashOf(id)).endService(l.From, number)
	}
	for _, raw := range l.GetUnconfirmed() {
		if id := wire.HashOf(raw); m.Drive.Has(id) {
			m.edit(id).Queried = max(m.get(id).Queried, number)
			m.beginService(id, l.From, fileRequest{At: number, Receipt: true})
		}
	}
	held := make([]uint32, len(l.GetWants())) // the two lists may differ in length
	copy(held, l.GetHeldParts())
	for i, raw := range l.GetWants() {
		id := wire.HashOf(raw)
		if !m.Drive.Has(id) {
			continue
		}
		wanted := m.Drive.HeldParts(id) &^ held[i]
		m.beginService(id, l.From, fileRequest{At: number, Parts: wanted})
		if m.edit(id).recordRequest(l.From, number, wanted) {
			lacks = append(lacks, id)
		}
	}
	m.Drive.RecordReceipt(l.From, holds, lacks)
}

// partIn returns the unverified part in a file letter. It is zero if there is none.
func partIn(l *wire.FileLetter) chunks.Part {
	if list, size, err := chunks.Single(l.GetSealed()); err == nil {
		return chunks.Part{List: list, Size: size, Sealed: l.GetSealed()}
	}
	p := l.GetPart()
	return chunks.Part{List: p.GetList(), Size: int64(p.GetSize()), Index: int(p.GetIndex()), Sealed: p.GetSealed()}
}

// enqueue stores a received part, or else holds it in memory, within maxEarlyBytes.
func (m *Planner) enqueue(f earlyPart) {
	if m.tryStore(f) {
		return
	}
	m.early = append(slices.DeleteFunc(m.early, func(old earlyPart) bool { return old.id == f.id && old.Index == f.Index }), f)
	m.earlyAt = m.mono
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
func (m *Planner) tryStore(f earlyPart) (done bool) {
	switch m.Drive.StorePart(f.Part) {
	case Refused:
		return true
	case Early:
		return false
	case Failed:
		m.earlyAt = m.mono // schedules the retry, and holds back the box's position, so that a restart reads the part again
		return false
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

// AwaitsMessages reports whether a part is only in memory, and may be about to be stored: the disk has just failed, or
// its message may be about to reach the drive. A later message has its file requested.
func (m *Planner) AwaitsMessages() bool { return len(m.early) > 0 && m.mono < m.earlyAt+receiptDelay }

// FoundOwn records that the relays have a letter of this device, of either kind.
func (m *Planner) FoundOwn(number timing.Wall) { m.lastOwn = max(m.lastOwn, number) }

// Recheck makes the next Review of a box that is read check for lost letters again.
func (m *Planner) Recheck() { m.checked, m.lastOwn = false, 0 }

// CheckForLoss forgets what was posted and requested, if the relays no longer have this device's last file letter
// or any later letter of it, before its time. Call it when they have been read to the end.
func (m *Planner) CheckForLoss() {
	hasExpired := m.wall-m.stored.Last > session.LetterTTL-day
	if !m.checked && m.lastOwn < m.stored.Last && !hasExpired {
		m.stored.Last = 0
		for _, r := range m.stored.Files {
			r.forgetLetters()
		}
	}
	m.checked = true
}

// discardFuture forgets the file letters that this device has posted while its date was ahead. Their readers have
// ignored them, and would ignore all higher numbers too.
func (m *Planner) discardFuture() {
	latest := m.wall + day
	if m.stored.Last <= latest {
		return
	}
	m.stored.Last, m.lastOwn = 0, 0
	for _, r := range m.stored.Files {
		if max(r.lastPrompt(), r.Confirmed, r.Asked, r.ReceiptAt) > latest {
			r.forgetLetters()
			r.Confirmed = 0
		}
	}
}
