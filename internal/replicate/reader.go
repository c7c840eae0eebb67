package replicate

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/platform/timing"
)

// openTimeout is how long a reader waits for a member that has the file. A member that restarts is back sooner.
const openTimeout = 20 * time.Second

// roundBackoff spaces the rounds that find no source. The end of a round is itself a change of the drive, so waiting
// for changes alone would be a busy loop.
var roundBackoff = timing.Backoff[time.Duration]{Min: 10 * time.Millisecond, Max: 500 * time.Millisecond}

var errDeleted = demes.Problem(demes.CodeUnknownFile, "This file was deleted", "Ask somebody who has saved it to send it again.")

// Reader reads and decrypts a file. Missing chunks are fetched from members, starting at the read position. It is
// not safe for concurrent use.
type Reader struct {
	drive  *Drive
	ctx    context.Context
	cancel context.CancelCauseFunc
	file   *file
	disk   *blob.File
	box    chunks.Box

	offset int64
	index  int    // of the chunk in plain
	plain  []byte // nil: none
	sealed []byte
}

// Open returns a reader of the decrypted file, valid until ctx ends. If the file is not stored locally, it starts
// fetching it and blocks until a member has responded.
func (d *Drive) Open(ctx context.Context, id demes.Hash, key chunks.Key) (*Reader, error) {
	f := d.find(id)
	if f == nil {
		return nil, errDeleted
	}
	if err := d.checkSpaceFor(f); err != nil {
		return nil, err
	}
	d.undrop(f)
	r := &Reader{drive: d, file: f, box: chunks.NewBox(key), sealed: make([]byte, chunks.SealedSize)}
	r.ctx, r.cancel = context.WithCancelCause(ctx)
	if !d.Blobs.Has(id) && d.trackGoroutine() {
		go r.fetch()
	}
	if err := r.open(); err != nil {
		r.cancel(err)
		return nil, err
	}
	return r, nil
}

// fetch fetches the file until it is complete or the reader is closed.
func (r *Reader) fetch() {
	defer r.drive.work.Done()
	for delay := roundBackoff.Min; ; delay = roundBackoff.Next(delay) {
		news := r.drive.watch()
		err := r.drive.fetch(r.ctx, r.file)
		if err == nil {
			return
		}
		if !errors.Is(err, errNoSource) { // the disk is full, or the file was deleted
			r.cancel(err)
			return
		}
		r.drive.dialHolders(r.file)
		select {
		case <-time.After(delay):
		case <-r.ctx.Done():
			return
		}
		select {
		case <-news:
		case <-time.After(retryDelay):
		case <-r.ctx.Done():
			return
		}
	}
}

// open blocks until the file exists on disk, at least partially, and opens it.
func (r *Reader) open() (err error) {
	late := time.NewTimer(openTimeout)
	defer late.Stop()
	for {
		news := r.drive.watch()
		if r.disk, err = r.drive.Blobs.Open(r.file.id); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := r.wait(news, late); err != nil {
			return err
		}
	}
}

// wait blocks until the change channel is closed. It returns an error if the timer fires, the reader is cancelled
// or the drive closes first.
func (r *Reader) wait(news <-chan struct{}, late *time.Timer) error {
	select {
	case <-news:
		return nil
	case <-late.C:
		return r.drive.whyUnreachable(r.file)
	case <-r.ctx.Done():
		return context.Cause(r.ctx)
	case <-r.drive.ctx.Done():
		return demes.ShuttingDown()
	}
}

// whyUnreachable returns the error for a file that nobody has sent in time.
func (d *Drive) whyUnreachable(f *file) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, chat := range f.chats() {
		if d.isDroppedByKeeper(d.Network.Chat(chat), chat, f) {
			return demes.Problem(demes.CodeUnreachable, "The server has dropped this file to make room", "It fetches the file again when somebody who has it is online.")
		}
	}
	return demes.Problem(demes.CodeUnreachable, "Nobody who has this file can be reached", "They are offline, or your networks cannot connect. Try again later, or in another network.")
}

// Size returns the size of the file.
func (r *Reader) Size() int64 { return r.disk.Size }

// Seek sets the offset in the plaintext for the next Read. It implements io.Seeker.
func (r *Reader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += r.offset
	case io.SeekEnd:
		offset += r.disk.Size
	}
	if offset < 0 {
		return 0, errors.New("seek before the start of a file")
	}
	r.offset = offset
	return offset, nil
}

// Read reads plaintext, and blocks until the chunk at the current offset has been fetched. It implements
// io.Reader.
func (r *Reader) Read(out []byte) (int, error) {
	if r.offset >= r.disk.Size {
		return 0, io.EOF
	}
	index, within := int(r.offset/chunks.Size), r.offset%chunks.Size
	if r.plain == nil || r.index != index {
		if within == 0 && len(out) >= chunks.SealedLen(index, r.disk.Size) { // decrypt it in its place
			plain, err := r.load(index, out[:0])
			r.offset += int64(len(plain))
			return len(plain), err
		}
		plain, err := r.load(index, r.plain[:0])
		r.plain, r.index = plain, index
		if err != nil {
			return 0, err
		}
	}
	n := copy(out, r.plain[within:])
	r.offset += int64(n)
	return n, nil
}

// load waits for a chunk and decrypts it into a buffer.
func (r *Reader) load(index int, buffer []byte) (plain []byte, err error) {
	r.drive.mu.Lock()
	r.file.reading = index
	r.drive.mu.Unlock()
	late := time.NewTimer(responseTimeout)
	defer late.Stop()
	for {
		news := r.disk.Changed()
		if r.disk.Has(index) {
			break
		}
		if err := r.wait(news, late); err != nil {
			return nil, err
		}
		late.Reset(responseTimeout)
	}
	sealed, err := r.disk.ReadUnchecked(index, r.sealed)
	if err == nil {
		plain, err = r.box.Open(buffer, sealed, index, index == r.disk.List.Len()-1)
	}
	if err != nil { // if the disk has altered the chunk, it is fetched again
		_, checked := r.disk.Read(index, r.sealed)
		return nil, cmp.Or(checked, err)
	}
	return plain, nil
}

// Close closes the reader. If nobody else waits for the file, its fetch is cancelled, and resumes the next time.
func (r *Reader) Close() error {
	r.cancel(nil)
	return r.disk.Close()
}
