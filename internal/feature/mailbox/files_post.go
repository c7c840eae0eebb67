package mailbox

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/mailbox/nostr"
	"github.com/demes-chat/demes/internal/files/replicate"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// driveInterval is the minimum time between two wake-ups of a courier by changes of the drive.
const driveInterval = 500 * time.Millisecond

// fileBackoff spaces file letters while posting fails. Each attempt is charged to the daily budget.
var fileBackoff = timing.Backoff[time.Duration]{Min: 30 * time.Second, Max: time.Hour}

// filePoster schedules and posts the file letters of one chat, one at a time. Only the courier's goroutine uses it.
type filePoster struct {
	origins map[demes.Hash]origin             // cached once the message is out
	peers   map[demes.DeviceID]replicate.Peer // the members for whom origins is valid
	wasRead bool                              // origins reflects the letters that were waiting at the relays
	timer   *time.Timer                       // wakes the courier
	results chan func()                       // the continuation of the running post

	cancel  context.CancelFunc // of the running post; nil: there is none
	posting demes.Hash         // its file; zero for receipts and requests
	repeats bool               // the running or last post is a repetition

	backoff    time.Duration
	retryAt    time.Time
	receiptsAt time.Time // when the waiting receipts and requests are posted; zero: none waits
	respondAt  time.Time // when another member's file is posted on request; zero: none waits
}

// watchDrive wakes the courier when files, their holders or connections have changed, until ctx ends.
func (co *Courier) watchDrive(ctx context.Context) {
	for {
		changes := co.files.drive.Changes()
		co.signal()
		if !timing.Sleep(ctx, driveInterval) {
			return
		}
		select {
		case <-changes:
		case <-ctx.Done():
			return
		}
	}
}

// reviewFiles stores the received files whose messages have arrived, publishes what this device's files wait for,
// and starts the next file letter if the chat has nothing else to post.
func (co *Courier) reviewFiles(ctx context.Context) {
	m, p := co.files, &co.poster
	if m == nil || !co.snapshot().hasMailbox() {
		return
	}
	peers := m.drive.Network.Chat(co.id).Peers
	if !maps.Equal(peers, p.peers) || p.wasRead != co.reported.read {
		p.peers, p.wasRead = peers, co.reported.read
		maps.DeleteFunc(p.origins, func(_ demes.Hash, o origin) bool { return o.audience != nil })
	}
	files, ok := co.currentFiles()
	if !ok || !co.loadOrigins(ctx, files) {
		return
	}
	m.discardFuture()
	m.expireServices()
	a := m.plan(files, p.origins)
	co.preemptRepetition(a)
	m.drive.SetPostStatus(co.id, m.postStatus(files, p.origins, a, co.budgetLeft(false)))
	m.save()
	if len(files) == 0 {
		return
	}
	wakeAt := []time.Time{time.Now().Truncate(time.Hour).Add(time.Hour), a.reviewAt} // the budget renews on the hour
	textsFirst := co.busy || co.snapshot().due
	if co.isReadyForFiles() && !textsFirst {
		co.postNextFileLetter(ctx, a)
	}
	wakeAt = append(wakeAt, p.retryAt, p.receiptsAt, p.respondAt)
	wakeAt = slices.DeleteFunc(wakeAt, func(at time.Time) bool { return !at.After(time.Now()) })
	if len(wakeAt) > 0 {
		p.timer.Reset(time.Until(slices.MinFunc(wakeAt, time.Time.Compare)))
	}
}

// preemptRepetition cancels a running repetition, or the backoff after a failed one, if a new file can be posted.
func (co *Courier) preemptRepetition(a agenda) {
	p := &co.poster
	isNew := func(f dueFile) bool { return !f.repeated && co.mayPost(f) }
	if !p.repeats || !slices.ContainsFunc(a.posts, isNew) {
		return
	}
	p.repeats, p.backoff, p.retryAt = false, 0, time.Time{}
	if p.cancel != nil {
		p.cancel()
	}
}

// mayPost reports whether a file's message is out, and its next part fits into today's budget.
func (co *Courier) mayPost(f dueFile) bool {
	return f.out && f.partSize(f.parts[0]) <= co.budgetLeft(f.repeated)
}

// currentFiles stores the received files that can be stored now, and returns the chat's small files. It drops the
// records and the running post of files whose messages are deleted. ok is false while the drive is not ready.
func (co *Courier) currentFiles() (files []replicate.SmallFile, ok bool) {
	m, p := co.files, &co.poster
	files, ok = m.drive.SmallFiles(co.id)
	if !ok {
		return nil, false
	}
	known := map[demes.Hash]replicate.SmallFile{}
	for _, f := range files {
		known[f.ID] = f
	}
	isGone := func(id demes.Hash) bool { _, is := known[id]; return !is }
	maps.DeleteFunc(p.origins, func(id demes.Hash, _ origin) bool { return isGone(id) })
	maps.DeleteFunc(m.stored.Files, func(text string, _ *fileRecord) bool {
		id, err := demes.ParseHash(text)
		return err != nil || isGone(id)
	})
	if p.cancel != nil && p.posting != (demes.Hash{}) && isGone(p.posting) {
		p.cancel()
	}
	waiting := len(m.early)
	m.storeEarly(known)
	if len(m.early) < waiting {
		return m.drive.SmallFiles(co.id)
	}
	return files, true
}

// loadOrigins looks up the messages of the files that this device may have to post or request, unless they are
// cached. It returns false if the chat did not respond.
func (co *Courier) loadOrigins(ctx context.Context, files []replicate.SmallFile) bool {
	files = slices.DeleteFunc(slices.Clone(files), func(f replicate.SmallFile) bool {
		o, cached := co.poster.origins[f.ID]
		isTooOld := o.listed && !o.isRecent()
		isFinal := cached && (o.out || isTooOld)
		return isFinal || !co.files.isInvolved(f)
	})
	if len(files) == 0 {
		return true
	}
	found := map[demes.Hash]origin{}
	err := co.call(ctx, nil, func(c *chat.Chat) error {
		finder := newOriginFinder(c)
		for _, f := range files {
			found[f.ID] = finder.find(f)
		}
		return nil
	})
	if err == nil {
		maps.Copy(co.poster.origins, found)
	}
	return err == nil
}

// isReadyForFiles reports whether the relays were read to their end, and no file letter is running or in backoff.
func (co *Courier) isReadyForFiles() bool {
	isIdle := co.poster.cancel == nil && !co.poster.retryAt.After(time.Now())
	return isIdle && co.reported.read && len(co.boxes) > 0
}

// postNextFileLetter starts posting the agenda's receipts and requests if their delay has passed, or else its first
// file that may go now.
func (co *Courier) postNextFileLetter(ctx context.Context, a agenda) {
	p := &co.poster
	if hasElapsed(&p.receiptsAt, len(a.receipts)+len(a.requests)+len(a.queries) > 0, receiptDelay) {
		if co.verifyAskers(ctx, a.receipts...) {
			co.postReceipts(ctx, a)
		}
		return
	}
	isForeign := func(f dueFile) bool { return f.Message.Device != co.files.self }
	mayRespond := hasElapsed(&p.respondAt, slices.ContainsFunc(a.posts, isForeign), holderDelay+rand.N(holderDelay))
	for _, f := range a.posts {
		isMyTurn := mayRespond || !isForeign(f)
		if !co.mayPost(f) || !isMyTurn {
			continue
		}
		if !co.verifyAskers(ctx, f.ID) || co.postPart(ctx, f, f.parts[0]) {
			return
		}
	}
}

// hasElapsed reports whether a condition has held for a delay. It keeps the deadline in at, which is zero while the
// condition is false.
func hasElapsed(at *time.Time, condition bool, delay time.Duration) bool {
	if !condition {
		*at = time.Time{}
	} else if at.IsZero() {
		*at = time.Now().Add(delay)
	}
	return condition && !at.After(time.Now())
}

// postReceipts starts posting which files this device has received, and which it requests.
func (co *Courier) postReceipts(ctx context.Context, a agenda) {
	m, body, confirmed := co.files, &wire.FileLetter{}, map[demes.Hash]int64{}
	for _, id := range a.receipts {
		body.Holds, confirmed[id] = append(body.Holds, id[:]), m.get(id).lastPrompt()
	}
	for _, id := range a.requests {
		body.Wants = append(body.Wants, id[:])
		body.HeldParts = append(body.HeldParts, m.drive.HeldParts(id))
	}
	for _, id := range a.queries {
		body.Unconfirmed = append(body.Unconfirmed, id[:])
	}
	co.poster.receiptsAt = time.Time{}
	co.postFileLetter(ctx, dueFile{}, body, func(number int64) {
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

// postPart starts posting a part, and charges it to the daily budget. It returns false if the file's message was
// deleted meanwhile, the file is unreadable or not of the stated size, or the budget is spent.
func (co *Courier) postPart(ctx context.Context, f dueFile, index int) bool {
	m := co.files
	delete(co.poster.origins, f.ID)
	if !co.loadOrigins(ctx, []replicate.SmallFile{f.SmallFile}) || !co.poster.origins[f.ID].listed {
		return false
	}
	part, err := m.drive.ReadPart(f.ID, index)
	if err != nil || part.Size != f.size {
		m.log.Debug("a file was not posted", "chat", co.id.Short(), "err", err)
		return false
	}
	if !co.snapshot().hasNoBudget && !co.ms.budget.spend(f.partSize(index), f.repeated) {
		return false
	}
	co.postFileLetter(ctx, f, letterWith(part), func(number int64) {
		r := m.edit(f.ID)
		p := r.editPart(index)
		p.Posted = max(p.Posted, p.Requested, number)
		r.Confirmed = r.lastPrompt()
		m.chargeServices(r, index, len(part.Sealed))
	})
	return true
}

// postFileLetter signs a file letter and posts it to the chat's newest box in the background, beside any letter of
// the chat's core. Once a relay has it, the courier's goroutine calls posted with its number.
func (co *Courier) postFileLetter(ctx context.Context, file dueFile, body *wire.FileLetter, posted func(number int64)) {
	m, p, box := co.files, &co.poster, co.boxes[len(co.boxes)-1]
	number := max(time.Now().UnixMilli(), m.stored.Last+1)
	body.Chat, body.Number = co.id[:], uint64(number)
	raw := wire.SealFileLetter(co.ms.cfg.Key, body)
	secret := box.Secrets[max(0, len(box.Secrets)-2)] // the last one is next week's
	ctx, p.cancel = context.WithCancel(ctx)
	p.posting, p.repeats = file.ID, file.repeated
	post := box.mail.PostBulk
	if file.repeated {
		post = box.mail.PostRepetition
	}
	co.work.Go(func() {
		err := post(ctx, nostr.Secret(secret), raw)
		wasCanceled := ctx.Err() != nil
		p.results <- func() {
			p.cancel()
			p.cancel = nil
			if err == nil {
				p.backoff, m.stored.Last = 0, number
				m.lastOwn = max(m.lastOwn, number)
				posted(number)
				m.save()
			} else if !wasCanceled {
				m.log.Debug("a file letter was not posted", "chat", co.id.Short(), "err", err)
				p.backoff = fileBackoff.Next(p.backoff)
				p.retryAt = time.Now().Add(p.backoff)
			}
		}
	})
}
