package replicate

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// Limits sets which files a device fetches in the background, and how much disk space files may use. Sizes are in
// bytes.
type Limits struct {
	Small   int64 // files up to this size reach everybody
	Asleep  int64 // and up to this size also sleeping devices
	Total   int64 // the quota of all files
	Strict  bool  // Total also bounds what the user sends and opens
	MinFree int64 // the disk space that must stay free

	// AnnounceGrace is how long peers have to announce a new large file, before this device may conclude that there
	// are too few copies.
	AnnounceGrace time.Duration
}

// DefaultLimits are those of a laptop: pictures reach everybody, and a chat cannot fill the disk.
var DefaultLimits = Limits{Small: 5 << 20, Asleep: chunks.Size, Total: 20e9, MinFree: 1 << 30, AnnounceGrace: 5 * time.Second}

// chatQuota returns how many bytes the files of one chat may use.
func (l Limits) chatQuota() int64 { return l.Total / 4 }

// authorQuota returns how many bytes the files that one device has sent to one chat may use.
func (l Limits) authorQuota() int64 { return l.Total / 10 }

const (
	// maxJobs limits the files and batches that are fetched concurrently in the background.
	maxJobs = 4
	// scanInterval is the minimum time between two scans for work. It coalesces changes, such as an album that
	// arrives, into one announcement.
	scanInterval = time.Second
)

// fetchLoop fetches the files that this device should store, until the drive is closed.
func (d *Drive) fetchLoop() {
	semaphore := make(chan struct{}, maxJobs)
	for {
		news := d.watch()
		rest := time.NewTimer(scanInterval)
		if d.startJobs(d.jobsFor(d.filesToFetch(time.Now())), semaphore, rest.C) {
			select {
			case <-rest.C:
			case <-d.ctx.Done():
			}
		}
		if !pause(d.ctx, retryDelay, news) || d.ctx.Err() != nil { // the end of a job signals a change
			return
		}
	}
}

// startJobs runs each job in a goroutine as soon as the semaphore places has a free slot. It returns false if the
// timer over fires or the drive closes first.
func (d *Drive) startJobs(jobs []job, semaphore chan struct{}, over <-chan time.Time) bool {
	for _, j := range jobs {
		select {
		case semaphore <- struct{}{}:
		case <-over:
			return false
		case <-d.ctx.Done():
			return false
		}
		j.setBatched(true)
		d.work.Go(func() {
			defer func() { <-semaphore }()
			if j.isBatch() {
				j.fetchBatch()
			} else {
				d.prefetch(j.files[0])
			}
		})
	}
	return true
}

// pause blocks until the timeout elapses or changed is closed. It returns false if ctx ends first.
func pause(ctx context.Context, timeout time.Duration, changed <-chan struct{}) bool {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-changed:
	case <-ctx.Done():
		return false
	}
	return true
}

// prefetch makes one background attempt to fetch f. After a failure it delays the retry, and dials further holders
// if no connected member had the file.
func (d *Drive) prefetch(f *file) {
	ctx := d.prefetchContext(f)
	err := d.fetch(ctx, f)
	if errors.Is(err, errNoSource) {
		d.dialSleepingSenders(f)
		d.dialIndirectHolders(f)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if err != nil && ctx.Err() == nil {
		f.retryAt = time.Now().Add(retryDelay).UnixMilli()
	}
	d.notifyWatchers()
}

// filesToFetch returns the files that this device should fetch in the background now and has room for, the
// smallest first. It marks those that it has no room for. A keeper makes room.
func (d *Drive) filesToFetch(now time.Time) (out []*file) {
	free, err := d.Blobs.Free()
	if err != nil {
		return nil
	}
	chats := d.chats()
	for id, in := range chats {
		in.indirect = d.indirectMembers(id)
		chats[id] = in
	}
	d.mu.Lock()
	var evicted []*file
	if wanted := d.missingFiles(chats, now); d.Keeper {
		out, evicted = d.admitByEviction(wanted, chats, free)
	} else {
		out = d.admit(wanted, chats, free)
	}
	d.mu.Unlock()
	d.finishDrop(evicted)
	return out
}

// missingFiles returns the files that this device should fetch in the background now, the smallest first. d.mu must be
// held.
func (d *Drive) missingFiles(chats map[demes.ChatID]Chat, now time.Time) (wanted []*file) {
	for id, f := range d.files {
		isFetching := f.round != nil || f.batched
		switch {
		case isFetching || d.Blobs.Has(id) || d.isHidden(f):
		case f.isDropped && !d.isRequested(f):
		case d.waitsForWaking(f):
			if !f.noRoom && f.size > d.Limits.Small { // so the next in line makes the copy
				f.noRoom = true
				d.notifyWatchers()
			}
		case f.retryAt <= now.UnixMilli() && d.shouldReplicate(f, chats, now):
			wanted = append(wanted, f)
		}
	}
	slices.SortFunc(wanted, func(a, b *file) int { return cmp.Compare(a.size, b.size) })
	return wanted
}

// admit returns those of the wanted files that fit, and marks the others. d.mu must be held.
func (d *Drive) admit(wanted []*file, chats map[demes.ChatID]Chat, free int64) (out []*file) {
	if len(wanted) == 0 {
		return nil
	}
	used := d.used()
	for _, f := range wanted {
		begun := d.Blobs.HasPart(f.id) // its space is counted already
		f.noRoom = !begun && !d.fitsQuota(f, used, free)
		if f.noRoom {
			d.dialSuccessors(f, chats)
			continue
		}
		out = append(out, f)
		if !begun {
			used.add(f)
			free -= f.size
		}
	}
	return out
}

// shouldReplicate reports whether this device should fetch f although the user has not opened it: this device is a
// keeper, f is small or inherited, or f has too few copies and this device is next in line. d.mu must be held.
func (d *Drive) shouldReplicate(f *file, chats map[demes.ChatID]Chat, now time.Time) bool {
	if f.size <= d.Limits.Small || d.Keeper || f.isInherited() {
		return true
	}
	if now.Before(f.since.Add(d.Limits.AnnounceGrace)) || f.isRetired { // its copies are not known
		return false
	}
	for _, chat := range f.chats() {
		if d.isNext(chats[chat], chat, f.id) {
			return true
		}
	}
	return false
}

// isNext reports whether this device is among those that should make the missing copies of a file. Every device
// computes the same order: first the devices of people who have no copy yet, shuffled per file so that copies
// spread evenly. Devices without room are skipped. d.mu must be held.
func (d *Drive) isNext(in Chat, chat demes.ChatID, id demes.Hash) bool {
	have, people := 0, map[demes.AccountID]bool{}
	for device, peer := range in.Peers {
		if !peer.Keeper && d.holds(source{device, chat}, id) {
			have++
			people[peer.Account] = true
		}
	}
	missing := in.Copies - have
	if len(people) == 1 && !people[in.Mine] {
		missing = max(missing, 1) // all copies are with one person, who may leave
	}
	rank := func(device demes.DeviceID, of demes.AccountID) []byte {
		sum := demes.Sum(id[:], device[:])
		if people[of] {
			return append([]byte{1}, sum[:]...)
		}
		return append([]byte{0}, sum[:]...)
	}
	mine := rank(d.Self, in.Mine)
	for device, peer := range in.Peers {
		by := source{device, chat}
		if missing <= 0 {
			break
		}
		online := in.indirect[device] || d.Network.IsUp(device)
		canCopy := !peer.Keeper && !d.hasGot(by, id) && !d.lacksRoom(by, id)
		if canCopy && online && bytes.Compare(rank(device, peer.Account), mine) < 0 {
			missing--
		}
	}
	return missing > 0
}

// usage is the local disk usage of files: in total, by chat and by sender.
type usage struct {
	total  int64
	chat   map[demes.ChatID]int64
	author map[Message]int64 // Event.Seq is 0
	homes  []demes.ChatID    // see Config.HomeChats
}

// used returns the disk usage of the stored files. Partial files are counted at their full size. d.mu must be
// held.
func (d *Drive) used() usage {
	u := d.noUsage()
	for id, f := range d.files {
		if f.batched || d.Blobs.HasPart(id) {
			u.add(f)
		}
	}
	return u
}

func (d *Drive) noUsage() usage {
	u := usage{chat: map[demes.ChatID]int64{}, author: map[Message]int64{}}
	if d.Keeper && d.HomeChats != nil {
		u.homes = d.HomeChats()
	}
	return u
}

// add adds the size of f to the total, and once to each chat and author that sent it.
func (u *usage) add(f *file) { u.change(f, f.size) }

// remove undoes add.
func (u *usage) remove(f *file) { u.change(f, -f.size) }

func (u *usage) change(f *file, bytes int64) {
	u.total += bytes
	if len(f.sent) == 1 { // as nearly all
		for m := range f.sent {
			u.chat[m.Chat] += bytes
			u.author[authorOf(m)] += bytes
		}
		return
	}
	authors := map[Message]bool{}
	for m := range f.sent {
		authors[authorOf(m)] = true
	}
	for _, chat := range f.chats() {
		u.chat[chat] += bytes
	}
	for author := range authors {
		u.author[author] += bytes
	}
}

// authorOf returns m without its sequence number, as the key for the usage of its sender.
func authorOf(m Message) Message {
	return Message{Chat: m.Chat, Event: demes.EventID{Device: m.Event.Device}}
}

// fitsQuota reports whether a background fetch of f stays within the total, chat and author quotas, and leaves
// enough of the free disk space. A keeper has no author quota, because it does not know who sent a file. d.mu must
// be held.
func (d *Drive) fitsQuota(f *file, used usage, free int64) bool {
	l := d.Limits
	exceedsTotal := used.total+f.size > l.Total
	switch {
	case free-f.size < l.MinFree:
		return false
	case f.isInherited():
		return !exceedsTotal || !l.Strict // like a file that the user opens
	case exceedsTotal:
		return false
	}
	for m := range f.sent {
		if used.chat[m.Chat]+f.size <= l.quotaOf(m.Chat, used.homes) && (d.Keeper || used.author[authorOf(m)]+f.size <= l.authorQuota()) {
			return true
		}
	}
	return false
}

// Space is the quota and disk usage of files, in bytes.
type Space struct {
	Limit int64 // beyond it, nothing more is stored for others
	Used  int64
	Free  int64 // on the disk
}

// Space returns the quota, the bytes that files use, and the free disk space.
func (d *Drive) Space() (Space, error) {
	free, err := d.Blobs.Free()
	d.mu.Lock()
	defer d.mu.Unlock()
	return Space{Limit: d.Limits.Total, Used: d.used().total, Free: free}, err
}

// SetLimit sets the quota of all files, in bytes. It evicts no stored file.
func (d *Drive) SetLimit(total int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.Limits.Total = total
	d.notifyWatchers()
}

// checkSpaceFor returns an error if f, which the user wants to open, is not stored yet and does not fit on the
// disk.
func (d *Drive) checkSpaceFor(f *file) error {
	d.mu.Lock()
	size := f.size
	d.mu.Unlock()
	if d.Blobs.HasPart(f.id) {
		return nil
	}
	return d.CheckSpace(size)
}

// MaxFileSize returns the size of the largest file that can still be added, in bytes. The quota applies only if it
// is strict.
func (d *Drive) MaxFileSize() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.Limits.Strict {
		return chunks.MaxFile
	}
	return min(max(0, d.Limits.Total-d.used().total), chunks.MaxFile)
}

// CheckSpace returns an error for the user if a new file of the given size does not fit into a strict quota or on
// the disk.
func (d *Drive) CheckSpace(size int64) error {
	if size > d.MaxFileSize() {
		return demes.ProblemOf(demes.CodeStorageFull, "There is not enough space for this file",
			demes.Wordsf("All files together can take %s here. Delete messages with files, and try again.",
				demes.Value{Text: humanparse.SizeText(d.Limits.Total), Bytes: new(d.Limits.Total)}))
	}
	free, err := d.Blobs.Free()
	if err != nil || free-size >= d.Limits.MinFree {
		return nil // if the free space is unknown, the write will fail instead
	}
	return demes.Problem(demes.CodeStorageFull, "There is not enough space for this file",
		"Free some space and try again: DeMes leaves some of it to your messages and other programs.")
}
