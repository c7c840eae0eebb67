package replicate

import (
	"context"
	"fmt"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/wire"
)

// A single file costs a stream and three round trips, which is most of the time that a small file needs. So files
// of one chunk are fetched in batches. A file that a batch does not deliver, for whatever reason, is then fetched
// individually.
const (
	// maxBatch and maxBatchBytes limit a batch.
	maxBatch      = 256
	maxBatchBytes = 1 << 20
	// batchFileTimeout is how long to wait for the next file of a batch.
	batchFileTimeout = 5 * time.Second
)

// job is a file to fetch from anybody, or a batch from one member.
type job struct {
	drive *Drive
	files []*file
	from  source
	bytes int64
}

func (j job) isBatch() bool { return len(j.files) > 1 }

// jobsFor turns the files to fetch into jobs: small files are batched by a member that holds them, and every other
// file gets its own job.
func (d *Drive) jobsFor(due []*file) (jobs []job) {
	d.mu.Lock()
	defer d.mu.Unlock()
	latest := map[source]int{} // the batch of each member that may take more files
	jobFor := func(f *file) int {
		for _, i := range latest {
			if jobs[i].canAdd(f) {
				return i
			}
		}
		from := d.holderOf(f)
		jobs, latest[from] = append(jobs, job{drive: d, from: from}), len(jobs)
		return latest[from]
	}
	for _, f := range due {
		if f.alone || f.size > min(chunks.Size, d.Limits.Asleep) {
			jobs = append(jobs, job{drive: d, files: []*file{f}})
			continue
		}
		i := jobFor(f)
		jobs[i].files, jobs[i].bytes = append(jobs[i].files, f), jobs[i].bytes+f.size
	}
	return jobs
}

// canAdd reports whether f fits into the batch and can be requested from the batch's source. d.mu must be held.
func (j job) canAdd(f *file) bool {
	fits := len(j.files) < maxBatch && j.bytes+f.size <= maxBatchBytes
	if !fits || f.badPeers[j.from.device] {
		return false
	}
	return j.drive.isHolder(j.from, f) && f.isIn(j.from.chat)
}

// holderOf returns a connected member that holds f, or the zero source if none is known. d.mu must be held.
func (d *Drive) holderOf(f *file) source {
	if all := d.sourcesOf(f); len(all) > 0 && d.isHolder(all[0], f) {
		return all[0]
	}
	return source{}
}

// isHolder reports whether a peer or the account's old device is known to hold f. d.mu must be held.
func (d *Drive) isHolder(by source, f *file) bool {
	return d.holds(by, f.id) || f.isInherited() && by == f.predecessor
}

// setBatched marks the files of a batch as in flight or finished. It does nothing for a job of one file.
func (j job) setBatched(batched bool) {
	d := j.drive
	if !j.isBatch() {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, f := range j.files {
		f.batched, f.alone = batched, true
	}
	d.notifyWatchers()
}

// fetchBatch makes one attempt to fetch the files of a batch, and logs a failure.
func (j job) fetchBatch() {
	defer j.setBatched(false)
	if err := j.receiveBatch(); err != nil {
		j.drive.Log.Debug("a member did not send all of a batch of files", "member", j.from.device.Short(), "err", err)
	}
}

func (j job) receiveBatch() error {
	d := j.drive
	ctx, cancel := context.WithCancel(d.ctx)
	defer cancel()
	late := time.AfterFunc(batchFileTimeout, cancel)
	defer late.Stop()
	ask := &wire.FileAsk{Chat: j.from.chat[:]}
	for _, f := range j.files {
		ask.SmallFiles = append(ask.SmallFiles, f.id[:])
	}
	s, err := d.dial(ctx, j.from.device, ask)
	if err != nil {
		return err
	}
	defer s.Close()
	buffer := make([]byte, chunks.SealedSize)
	for _, f := range j.files {
		sealed, err := s.receive(buffer, chunks.SealedSize)
		if err != nil {
			return err
		}
		if len(sealed) > 0 {
			j.storeWhole(f, sealed)
		}
		late.Reset(batchFileTimeout)
	}
	return nil
}

// storeWhole verifies and stores a file that consists of the single encrypted chunk sealed. It does nothing if the
// file is deleted or already being fetched.
func (j job) storeWhole(f *file, sealed []byte) {
	d := j.drive
	d.mu.Lock()
	size := f.size
	if f.round != nil || len(f.sent) == 0 || len(sealed) != chunks.SealedLen(0, size) {
		d.mu.Unlock()
		return
	}
	r := &round{drive: d, file: f, done: make(chan struct{}), cancel: func() {}}
	f.round = r
	d.mu.Unlock()
	defer r.end()
	var hashes chunks.List
	hashes.Add(sealed)
	disk, err := r.begin(hashes, size)
	if err == nil {
		err = disk.Write(0, sealed)
	}
	if err != nil {
		d.Log.Debug("a file of a batch was not stored", "err", err)
	}
}

// serveBatch responds to a batch request: for each id it sends the file's only chunk, or an empty message if it
// cannot.
func (d *Drive) serveBatch(chat demes.ChatID, ids [][]byte, s *stream) error {
	if len(ids) > maxBatch {
		return fmt.Errorf("a batch of %d files: %w", len(ids), wire.ErrTooLarge)
	}
	buffer := make([]byte, chunks.SealedSize)
	for _, id := range ids {
		if err := s.SetDeadline(time.Now().Add(responseTimeout)); err != nil {
			return err
		}
		if err := s.send(d.onlyChunk(chat, wire.HashOf(id), buffer)); err != nil {
			return err
		}
	}
	return nil
}

// onlyChunk reads the encrypted chunk of a single-chunk file of the chat into buffer. It returns nil if no such
// file is stored.
func (d *Drive) onlyChunk(chat demes.ChatID, id demes.Hash, buffer []byte) []byte {
	if !d.wasSent(chat, id) || !d.Blobs.Has(id) {
		return nil
	}
	disk, err := d.Blobs.Open(id)
	if err != nil {
		return nil
	}
	defer disk.Close()
	if disk.List.Len() != 1 {
		return nil
	}
	sealed, _ := disk.ReadUnchecked(0, buffer) // the other side checks it
	return sealed
}
