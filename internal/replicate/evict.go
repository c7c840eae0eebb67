package replicate

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

// A keeper's first job is delivery. It keeps delivered files only while no other needs their space
// (spec/contents.md#files-on-keepers).

// A need says how much depends on a keeper's copy of a file. The lowest is evicted first.
type need int

const (
	heldByInstalled need = iota
	heldByBrowsers       // which can lose it
	heldByNobody
	requested   // again, after it was dropped
	undelivered // it is never evicted
)

// isArchive reports whether nobody waits for the file.
func (n need) isArchive() bool { return n < requested }

// needOf returns what depends on this keeper's copy of f. d.mu must be held.
func (d *Drive) needOf(f *file, chats map[demes.ChatID]Chat) need {
	held, isLacked := heldByNobody, false
	for _, chat := range f.chats() {
		if !chats[chat].Open {
			return undelivered // its members are not known yet
		}
		for device, peer := range chats[chat].Peers {
			switch by := (source{device, chat}); {
			case peer.Keeper:
			case !d.holds(by, f.id):
				isLacked = isLacked || peer.mayRead(f, by) && !f.doneWith[by]
			case peer.IsBrowser:
				held = min(held, heldByBrowsers)
			default:
				held = heldByInstalled
			}
		}
	}
	isRecent := time.Since(f.sentAt()) < MaxDebtAge
	isAwaited := isLacked || held == heldByNobody
	switch {
	case isRecent && isAwaited && !f.isDropped:
		return undelivered
	case d.isRequested(f):
		return requested
	}
	return held
}

// mayRead reports whether a member may read the message of a keeper's file: it has named it, has got the history, or
// was there.
func (p Peer) mayRead(f *file, as source) bool {
	hasNamed := f.sent[Message{as.chat, demes.EventID{Device: as.device}}]
	hasHistory := p.ReadsFrom < p.Since
	wasThere := p.JoinedMs <= f.sentAt().UnixMilli()
	isReader := hasNamed || hasHistory || wasThere
	return p.ReadsFrom != 0 && isReader
}

// recordRequest makes a keeper fetch a dropped file again for the member who asks for it.
func (d *Drive) recordRequest(by source, id demes.Hash) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f := d.files[id]
	isDroppedThere := f != nil && f.isDropped && f.isIn(by.chat)
	if !d.Keeper || !isDroppedThere {
		return
	}
	if f.requests == nil {
		f.requests = map[source]time.Time{}
	}
	if _, isRepeated := f.requests[by]; !isRepeated {
		d.notifyWatchers()
	}
	f.requests[by] = time.Now()
}

// isRequested reports whether a member still waits for a file that this keeper had dropped. d.mu must be held.
func (d *Drive) isRequested(f *file) bool {
	maps.DeleteFunc(f.requests, func(by source, at time.Time) bool { return d.holds(by, f.id) || time.Since(at) > MaxDebtAge })
	return len(f.requests) > 0
}

// ratedFile is a file with its need.
type ratedFile struct {
	*file
	need need
}

// eviction plans one scan of a keeper. d.mu must be held for its methods.
type eviction struct {
	drive *Drive
	chats map[demes.ChatID]Chat
	used  usage
	free  int64

	candidates []ratedFile // in the order of their eviction
	isRated    bool        // candidates is set
	evicted    []*file
}

// admitByEviction returns those of the wanted files that fit, and the files that the caller has to drop for them. A file
// that nobody waits for evicts none, and counts as dropped if it does not fit. d.mu must be held.
func (d *Drive) admitByEviction(wanted []*file, chats map[demes.ChatID]Chat, free int64) (admitted, evicted []*file) {
	if len(wanted) == 0 && free >= d.Limits.MinFree {
		return nil, nil
	}
	e := &eviction{drive: d, chats: chats, used: d.used(), free: free}
	if free < d.Limits.MinFree { // the rest of the disk is for messages
		e.evict(requested, func(*file) bool { return true }, func() bool { return e.free >= d.Limits.MinFree })
	}
	var rated []ratedFile
	for _, f := range wanted {
		rated = append(rated, ratedFile{f, d.needOf(f, chats)})
	}
	slices.SortStableFunc(rated, func(a, b ratedFile) int { return cmp.Compare(b.need, a.need) })
	for _, f := range rated {
		fits := !f.isDropping && e.reserve(f)
		hadNoRoom := f.noRoom
		f.noRoom = !fits && !f.need.isArchive()
		switch {
		case fits:
			admitted = append(admitted, f.file)
		case f.need.isArchive():
			d.markDropped(f.file)
		}
		if f.noRoom != hadNoRoom {
			d.notifyWatchers()
		}
	}
	return admitted, e.evicted
}

// reserve takes the space for f, and reports whether there is some.
func (e *eviction) reserve(f ratedFile) bool {
	d := e.drive
	if d.Blobs.HasPart(f.id) { // its space is counted already
		return true
	}
	fits := func() bool { return d.fitsQuota(f.file, e.used, e.free) }
	fitsChat := func(chat demes.ChatID) bool { return e.used.chat[chat]+f.size <= d.Limits.quotaOf(chat, e.used.homes) }
	chats := f.chats()
	helps := func(other *file) bool {
		return slices.ContainsFunc(chats, fitsChat) || slices.ContainsFunc(chats, other.isIn)
	}
	if !fits() && (f.need.isArchive() || !e.evict(f.need, helps, fits)) {
		return false
	}
	e.used.add(f.file)
	e.free -= f.size
	return true
}

// evict drops helpful files with a lower need until it is enough. If all are not enough, it drops none and returns false.
func (e *eviction) evict(below need, helps func(*file) bool, isEnough func() bool) bool {
	var chosen []*file
	for _, f := range e.rate() {
		if f.need >= below || isEnough() {
			break
		}
		if !f.isDropping && helps(f.file) {
			chosen = append(chosen, f.file)
			e.used.remove(f.file)
			e.free += f.size
		}
	}
	if !isEnough() {
		for _, f := range chosen {
			e.used.add(f)
			e.free -= f.size
		}
		return false
	}
	for _, f := range chosen {
		f.isDropping = true
	}
	e.evicted = append(e.evicted, chosen...)
	return true
}

// rate returns the stored files that may be evicted: the lowest need first, and then the oldest.
func (e *eviction) rate() []ratedFile {
	if e.isRated {
		return e.candidates
	}
	e.isRated = true
	for id, f := range e.drive.files {
		if f.round != nil || f.batched || !e.drive.Blobs.HasPart(id) {
			continue
		}
		if n := e.drive.needOf(f, e.chats); n != undelivered {
			e.candidates = append(e.candidates, ratedFile{f, n})
		}
	}
	slices.SortFunc(e.candidates, func(a, b ratedFile) int {
		return cmp.Or(cmp.Compare(a.need, b.need), a.sentAt().Compare(b.sentAt()))
	})
	return e.candidates
}
