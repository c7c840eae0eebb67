package replicate

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/wire"
)

// When an account moves, its new device fetches every file that the old one holds, also of chats in which neither is a
// member. What else it fetches travels on streams of the same protocol (spec/members.md#moving).

// Mover is the old device's side of a move.
type Mover interface {
	// IsSuccessor reports whether the account is moving to a device. That one may fetch the files of all chats.
	IsSuccessor(demes.DeviceID) bool
	// Serve writes what a device requests of a chat. It fails if that device may not have it.
	Serve(ctx context.Context, from demes.DeviceID, chat demes.ChatID, fetch *wire.MoveFetch, to io.Writer) error
}

// HeldFiles returns the complete files of each chat that the user can open, sorted by id.
func (d *Drive) HeldFiles() map[demes.ChatID][]demes.Hash {
	held := map[demes.ChatID][]demes.Hash{}
	d.mu.Lock()
	for id, f := range d.files {
		if !d.Blobs.Has(id) || d.isHidden(f) {
			continue
		}
		for _, chat := range f.chats() {
			held[chat] = append(held[chat], id)
		}
	}
	d.mu.Unlock()
	for _, ids := range held {
		slices.SortFunc(ids, func(a, b demes.Hash) int { return bytes.Compare(a[:], b[:]) })
	}
	return held
}

// Inherit fetches a chat's files from the account's old device, whatever their size and the chat's share of the space.
// It returns how many are still missing, and whether one of them does not fit. A file that no message references here
// does not count.
func (d *Drive) Inherit(from demes.DeviceID, chat demes.ChatID, ids []demes.Hash) (missing int, lacksSpace bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, id := range ids {
		f := d.files[id]
		isShown := f != nil && f.isIn(chat) && !d.isHidden(f)
		if !isShown || d.Blobs.Has(id) {
			continue
		}
		missing++
		if !f.isInherited() {
			f.predecessor, f.noRoom = source{from, chat}, false
		}
		lacksSpace = lacksSpace || f.noRoom
		f.retryAt = 0 // the old device has just asked, so no backoff from before applies
	}
	if missing > 0 {
		d.notifyWatchers()
	}
	return missing, lacksSpace
}

// Holders returns which peers are known to hold a chat's files, for InheritHolders.
func (d *Drive) Holders(chat demes.ChatID) *wire.FilesKnown {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.snapshot(chat)
}

// InheritHolders assumes what the account's old device knows of each peer, until that peer's next announcement. So the
// files that were delivered still show as such.
func (d *Drive) InheritHolders(chat demes.ChatID, known *wire.FilesKnown) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, f := range known.GetFiles() {
		id := wire.HashOf(f.GetId())
		if d.files[id] == nil {
			continue
		}
		for _, device := range devicesAt(known, f.GetHeld()) {
			if by := (source{device, chat}); device != d.Self && !d.hasHeld(by, id) {
				d.holdingOf(by).assumed[id], d.unsaved[chat] = true, true
			}
		}
		for _, device := range devicesAt(known, f.GetDone()) {
			if by := (source{device, chat}); device != d.Self {
				d.holdingOf(by)
				d.files[id].markDone(by)
				d.unsaved[chat] = true
			}
		}
	}
	d.notifyWatchers()
}

func (f *file) isInherited() bool { return f.predecessor != source{} }

// FetchMoved requests a part of a chat from another device of the account. The reader ends with io.EOF only if the response
// was complete. The stream is closed when ctx ends.
func (d *Drive) FetchMoved(ctx context.Context, from demes.DeviceID, chat demes.ChatID, fetch *wire.MoveFetch) (io.Reader, error) {
	s, err := d.dial(ctx, from, &wire.FileAsk{Chat: chat[:], Move: fetch})
	if err != nil {
		return nil, err
	}
	return &framedReader{stream: s, buffer: make([]byte, chunks.Size)}, nil
}

// serveMoved responds to FetchMoved with messages of up to a chunk's size, and ends with an empty one.
func (d *Drive) serveMoved(from demes.DeviceID, chat demes.ChatID, fetch *wire.MoveFetch, s *stream) error {
	buffered := bufio.NewWriterSize(framedWriter{s}, chunks.Size)
	if err := d.Mover.Serve(d.ctx, from, chat, fetch, buffered); err != nil {
		return err
	}
	if err := buffered.Flush(); err != nil {
		return err
	}
	return s.send(nil)
}

type framedWriter struct{ stream *stream }

func (w framedWriter) Write(p []byte) (n int, _ error) {
	for part := range slices.Chunk(p, chunks.Size) {
		if err := w.stream.SetDeadline(time.Now().Add(responseTimeout)); err != nil {
			return n, err
		}
		if err := w.stream.send(part); err != nil {
			return n, err
		}
		n += len(part)
	}
	return n, nil
}

type framedReader struct {
	stream *stream
	buffer []byte
	unread []byte
	err    error
}

func (r *framedReader) Read(p []byte) (int, error) {
	if len(r.unread) == 0 && r.err == nil {
		r.unread, r.err = r.next()
	}
	if r.err != nil {
		return 0, r.err
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

func (r *framedReader) next() ([]byte, error) {
	part, err := r.stream.receive(r.buffer, chunks.Size)
	switch {
	case err == io.EOF:
		return nil, io.ErrUnexpectedEOF
	case err == nil && len(part) == 0:
		return nil, io.EOF
	}
	return part, err
}
