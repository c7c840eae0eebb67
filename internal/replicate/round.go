package replicate

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxSources is from how many members a file is fetched at the same time.
	maxSources = 4
	// maxTries is how many members are tried in one round: in a large chat most lack the file.
	maxTries = 16
	// minPipelined and maxPipelined bound the outstanding chunk requests to one member. 8 MB fill a link of 1 Gbit/s
	// over 60 ms. A slow member gets fewer, so that others can send the rest.
	minPipelined, maxPipelined = 8, 32
	// measureInterval is the period over which the arrival rate of chunks is measured.
	measureInterval = 250 * time.Millisecond
)

// requestWindow is the number of outstanding chunk requests to one member: twice the chunks that arrive in a
// quarter of a second.
type requestWindow struct {
	chunks   int
	since    time.Time
	received int
}

// recordChunk counts a received chunk, and resizes the window after each measureInterval.
func (a *requestWindow) recordChunk(now time.Time) {
	a.received++
	if now.Sub(a.since) >= measureInterval {
		a.chunks = min(max(2*a.received, minPipelined), maxPipelined)
		a.since, a.received = now, 0
	}
}

// round is one attempt to fetch what is missing of a file. It ends when nothing is missing, or
// when no connected member has more.
type round struct {
	drive  *Drive
	file   *file
	cancel context.CancelFunc
	done   chan struct{}
	users  int // who waits for it; guarded by drive.mu
	err    error

	mu      sync.Mutex
	disk    *blob.File // nil until a member has sent the list of chunks
	claimed map[int]bool
	reading int // the chunk that the user read when one was claimed last
	after   int // where to look for the next one to claim
	sources []source
	failed  error // of this device's disk, or because the file is larger than expected
}

// source is another device in a chat, which may have a file.
type source struct {
	device demes.DeviceID
	chat   demes.ChatID
}

// fetch joins the running attempt (round) to fetch f, or starts one, and blocks until it or ctx ends. The round is
// cancelled when its last waiter gives up.
func (d *Drive) fetch(ctx context.Context, f *file) error {
	d.mu.Lock()
	r := f.round
	if r == nil {
		if d.closed {
			d.mu.Unlock()
			return context.Canceled
		}
		if len(f.sent) == 0 {
			d.mu.Unlock()
			return errDeleted
		}
		r = &round{drive: d, file: f, done: make(chan struct{}), claimed: map[int]bool{}, sources: d.sourcesOf(f)}
		running, cancel := context.WithCancel(d.ctx)
		r.cancel, f.round = cancel, r
		d.work.Go(func() { r.run(running) })
	}
	r.users++
	d.mu.Unlock()
	select {
	case <-r.done:
		return r.err
	case <-ctx.Done():
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	r.users--
	if r.users == 0 {
		r.cancel()
	}
	return ctx.Err()
}

// stop cancels the round. It does nothing if r is nil.
func (r *round) stop() {
	if r != nil {
		r.cancel()
	}
}

// sourcesOf returns the connected members to request f from: first its known holders and its sender, then others
// at random. d.mu must be held.
func (d *Drive) sourcesOf(f *file) []source {
	var first, others []source
	seen := map[demes.DeviceID]bool{}
	if old := f.predecessor.device; f.isInherited() && d.Network.IsUp(old) && !f.badPeers[old] {
		seen[old] = true
		first = append(first, f.predecessor)
	}
	for m := range f.sent {
		mayAsk := d.sourceFilter(m.Chat, f)
		for device := range d.Network.Chat(m.Chat).Peers {
			skip := seen[device] || f.badPeers[device]
			if skip || !d.Network.IsUp(device) || !mayAsk(device) {
				continue
			}
			seen[device] = true
			switch by := (source{device, m.Chat}); {
			case d.holds(by, f.id) || device == m.Event.Device && !f.doneWith[by]:
				first = append(first, by)
			default:
				others = append(others, by)
			}
		}
	}
	if len(first) > 0 { // a request would make a keeper fetch what it has dropped
		others = slices.DeleteFunc(others, func(by source) bool { return f.doneWith[by] })
	}
	for _, list := range [][]source{first, others} {
		rand.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	}
	all := append(first, others...)
	return all[:min(len(all), maxTries)]
}

// dialHolders requests connections to the disconnected members that probably hold f, for the next round, because
// the user is waiting for the file.
func (d *Drive) dialHolders(f *file) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for m := range f.sent {
		for device := range d.Network.Chat(m.Chat).Peers {
			likelyHolder := d.holds(source{device, m.Chat}, f.id) || device == m.Event.Device || slices.Contains(f.holderHints, device)
			if likelyHolder && !d.Network.IsUp(device) {
				d.Network.Want(device)
			}
		}
	}
}

// run fetches the file from the round's sources, up to maxSources concurrently, and then ends the round.
func (r *round) run(ctx context.Context) {
	var all sync.WaitGroup
	for range min(maxSources, len(r.sources)) {
		all.Go(func() {
			for from, more := r.next(ctx); more; from, more = r.next(ctx) {
				r.recordResult(from.device, r.fetchFrom(ctx, from))
			}
		})
	}
	all.Wait()
	r.end()
}

// end sets the round's result, closes its file and wakes the waiters.
func (r *round) end() {
	r.err = errNoSource
	if r.disk != nil {
		if r.disk.Missing() == 0 {
			r.err = nil
		}
		_ = r.disk.Close()
		r.drive.RemoveIfUnused(r.file.id) // its message may have been deleted just before the file was begun
	}
	if r.failed != nil {
		r.err = r.failed
	}
	r.cancel()
	r.drive.mu.Lock()
	defer r.drive.mu.Unlock()
	r.file.round = nil
	r.file.isDropped = r.file.isDropped && r.err != nil
	close(r.done)
	r.drive.notifyWatchers()
}

// next pops the next member to fetch from. more is false if none is left, the file is complete, or the round has
// failed or was cancelled.
func (r *round) next(ctx context.Context) (from source, more bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if ctx.Err() != nil || len(r.sources) == 0 || r.failed != nil {
		return source{}, false
	}
	if r.disk != nil && r.disk.Missing() == 0 {
		return source{}, false
	}
	from, r.sources = r.sources[0], r.sources[1:]
	return from, true
}

// recordResult handles the result of fetching from one member: a member that sent altered chunks is banned for
// this file, and a disk error fails the round.
func (r *round) recordResult(from demes.DeviceID, err error) {
	var problem *demes.Error
	switch {
	case errors.Is(err, chunks.ErrAltered):
		r.drive.Log.Warn("a member sent an altered file", "member", from.Short(), "err", err)
		r.drive.mu.Lock()
		r.file.badPeers[from] = true
		r.drive.mu.Unlock()
	case errors.As(err, &problem):
		r.mu.Lock()
		r.failed = err
		r.mu.Unlock()
	case err != nil:
		r.drive.Log.Debug("a member did not send a file", "member", from.Short(), "err", err)
	}
}

// fetchFrom requests the file from one member, and downloads the missing chunks that no other source has claimed.
func (r *round) fetchFrom(ctx context.Context, from source) error {
	s, err := r.drive.dial(ctx, from.device, &wire.FileAsk{Chat: from.chat[:], File: r.file.id[:]})
	if err != nil {
		return err
	}
	defer s.Close()
	reply, err := s.receive(nil, maxResponse)
	if err != nil {
		return err
	}
	answer := &wire.FileAnswer{}
	if err := wire.Unmarshal(reply, answer); err != nil {
		return err
	}
	if len(answer.GetList()) == 0 {
		r.drive.recordMissing(from, r.file)
		r.drive.recordHolderHints(r.file, answer.GetHolders())
		return nil
	}
	disk, err := r.begin(answer.GetList(), int64(answer.GetSize()))
	if err != nil {
		return err
	}
	return r.fetchChunks(s, disk, answer.GetMissing())
}

// begin verifies a member's list of chunk hashes and returns the file on disk, which it opens with the first valid
// list.
func (r *round) begin(list chunks.List, size int64) (*blob.File, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := list.Check(r.file.id, size); err != nil || r.disk != nil {
		return r.disk, err
	}
	if r.drive.proveSize(r.file, size) {
		r.failed = fmt.Errorf("the file is larger than its message says: %w", errNoSource)
		return nil, r.failed
	}
	disk, err := r.drive.Blobs.Begin(r.file.id, list, size)
	if err != nil {
		return nil, err
	}
	r.disk = disk
	r.drive.Wake() // readers can open the file now
	return disk, nil
}

// proveSize records the size of f as verified against its id. It reports whether the file is larger than its
// message claimed, in which case the quotas must be checked again.
func (d *Drive) proveSize(f *file, size int64) (larger bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	larger = size > f.size
	f.size, f.proven = size, true
	d.notifyWatchers()
	return larger
}

// fetchChunks pipelines chunk requests to one member and stores the responses, until the member has no further
// missing chunk. lacks marks the chunks that the member does not have.
func (r *round) fetchChunks(s *stream, disk *blob.File, lacks bits) error {
	buffer := make([]byte, chunks.SealedLen(0, disk.Size))
	var asked []int
	retried := map[int]bool{} // chunks that arrived altered once
	window := requestWindow{chunks: minPipelined, since: time.Now()}
	defer func() { r.release(asked) }()
	for {
		for len(asked) < window.chunks {
			i, any := r.claim(disk, lacks)
			if !any {
				break
			}
			asked = append(asked, i)
			if err := s.requestChunk(i); err != nil {
				return err
			}
		}
		if len(asked) == 0 {
			return nil
		}
		sealed, err := s.receive(buffer, chunks.SealedSize)
		if err != nil {
			return err
		}
		if len(sealed) == 0 {
			return fmt.Errorf("chunk %d is not there any more", asked[0])
		}
		window.recordChunk(time.Now())
		err = disk.Write(asked[0], sealed)
		if i := asked[0]; errors.Is(err, chunks.ErrAltered) && !retried[i] {
			retried[i] = true // on a second request the member verifies the chunk: its disk may have altered it
			asked = append(asked[1:], i)
			if err := s.requestChunk(i); err != nil {
				return err
			}
			continue
		}
		if err != nil {
			return err
		}
		r.release(asked[:1])
		asked = asked[1:]
	}
}

// claim reserves a missing chunk that is neither reserved nor marked in lacks, starting at the user's read
// position. any is false if there is none.
func (r *round) claim(disk *blob.File, lacks bits) (index int, any bool) {
	r.drive.mu.Lock()
	reading := r.file.reading
	r.drive.mu.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	if reading != r.reading {
		r.reading, r.after = reading, reading
	}
	count := disk.List.Len()
	for n := range count {
		if i := (r.after + n) % count; !r.claimed[i] && !lacks.has(i) && !disk.Has(i) {
			r.claimed[i], r.after = true, i+1
			return i, true
		}
	}
	return 0, false
}

// release cancels the reservation of chunks, so that they can be requested from other members.
func (r *round) release(indices []int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, i := range indices {
		delete(r.claimed, i)
	}
}

// retryDelay is the wait before a failed fetch of a file is retried.
const retryDelay = 10 * time.Second
