package replicate

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/wire"
)

// A requester that is refused by these limits tries another member, or retries later.
const (
	// maxServing limits the streams that are served at the same time. Each needs the memory of one
	// chunk.
	maxServing = 64
	// maxServingPerDevice limits the streams of one device, so that it cannot starve the others.
	maxServingPerDevice = 8
)

// Serve handles a file protocol stream that a member has opened, and closes the stream.
func (d *Drive) Serve(from demes.DeviceID, raw wire.Stream) {
	defer raw.Close()
	if !d.acquireSlot(from) {
		return
	}
	defer d.releaseSlot(from)
	defer context.AfterFunc(d.ctx, func() { _ = raw.Close() })()
	if err := d.handleRequest(from, newStream(raw)); err != nil && !errors.Is(err, io.EOF) {
		d.Log.Debug("a member was not served a file", "member", from.Short(), "err", err)
	}
}

// acquireSlot reserves a slot for serving a stream of the device. It returns false if a concurrency limit is
// reached or the drive is closed.
func (d *Drive) acquireSlot(from demes.DeviceID) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	all := 0
	for _, n := range d.serving {
		all += n
	}
	if d.closed || all >= maxServing || d.serving[from] >= maxServingPerDevice {
		return false
	}
	d.serving[from]++
	d.work.Add(1)
	return true
}

func (d *Drive) releaseSlot(from demes.DeviceID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.serving[from]--
	if d.serving[from] == 0 {
		delete(d.serving, from)
	}
	d.work.Done()
}

// handleRequest reads a request from the stream, checks that its sender is in the chat, and dispatches it by kind.
func (d *Drive) handleRequest(from demes.DeviceID, s *stream) error {
	raw, err := s.receive(nil, maxRequest)
	if err != nil {
		return err
	}
	ask := &wire.FileAsk{}
	if err := wire.Unmarshal(raw, ask); err != nil {
		return err
	}
	chat := demes.ChatID(wire.HashOf(ask.GetChat()))
	if fetch := ask.GetMove(); fetch != nil && d.Mover != nil {
		return d.serveMoved(from, chat, fetch, s)
	}
	isSuccessor := d.Mover != nil && d.Mover.IsSuccessor(from)
	if _, in := d.Network.Chat(chat).Peers[from]; !in && !isSuccessor {
		return fmt.Errorf("a file of a chat that %s is not in: %w", from.Short(), wire.ErrInvalid)
	}
	if held := ask.GetHeld(); held != nil {
		if wanted := ask.GetWanted(); wanted != nil {
			d.recordWanted(chat, from, wanted) // first, so that the held files are known afterwards
		}
		d.recordHeld(source{from, chat}, held)
		return nil
	}
	if changes := ask.GetHeldChanges(); changes != nil {
		same := d.applyWantedChanges(source{from, chat}, ask.GetWantedChanges())
		same = d.applyHeldChanges(source{from, chat}, changes) && same
		return s.send(wire.Marshal(&wire.ListAnswer{Same: same}))
	}
	if ids := ask.GetSmallFiles(); len(ids) > 0 {
		return d.serveBatch(chat, ids, s)
	}
	if ids := ask.GetDropping(); len(ids) > 0 {
		return s.send(wire.Marshal(d.confirmHeld(source{from, chat}, ids)))
	}
	if part := ask.GetConfirm(); part != nil {
		signed, err := d.Confirm(chat, part)
		return errors.Join(err, s.send(wire.Marshal(signed)))
	}
	if journey := ask.GetJourney(); journey != nil && d.ServeTrace != nil {
		return d.ServeTrace(from, chat, journey, exchange{s})
	}
	d.recordRequest(source{from, chat}, wire.HashOf(ask.GetFile()))
	return d.serveFile(chat, wire.HashOf(ask.GetFile()), s)
}

// serveFile sends a file's list of chunk hashes and which chunks are missing locally, then the chunks that the
// member requests. If the file is not stored, it names other holders.
func (d *Drive) serveFile(chat demes.ChatID, id demes.Hash, s *stream) error {
	if !d.wasSent(chat, id) {
		return s.send(nil) // it may have been deleted here already
	}
	disk, err := d.Blobs.Open(id)
	if err != nil {
		return errors.Join(err, s.send(d.encodeHolderHints(chat, id)))
	}
	defer disk.Close()
	answer := &wire.FileAnswer{List: disk.List, Size: uint64(disk.Size), Missing: missing(disk.List.Len(), disk.Has)}
	if err := s.send(wire.Marshal(answer)); err != nil {
		return err
	}
	return s.sendChunks(disk)
}

// wasSent reports whether a message of the chat references the file.
func (d *Drive) wasSent(chat demes.ChatID, id demes.Hash) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	f := d.files[id]
	return f != nil && f.isIn(chat)
}

// sendChunks responds to chunk requests until the peer closes the stream.
func (s *stream) sendChunks(disk *blob.File) error {
	buffer := make([]byte, 4+chunks.SealedLen(0, disk.Size))
	sent := make(bits, (disk.List.Len()+7)/8)
	for {
		if err := s.SetDeadline(time.Now().Add(responseTimeout)); err != nil {
			return err
		}
		index, err := s.readUint32()
		if err != nil {
			return err
		}
		var sealed []byte // empty if the chunk is not stored
		if index < disk.List.Len() && disk.Has(index) {
			read := disk.ReadUnchecked // the other side checks it
			if sent.has(index) {
				read = disk.Read // it got an altered chunk: this device's disk may have done it
			}
			if sealed, err = read(index, buffer[4:]); err != nil {
				sealed = nil
			}
			sent.set(index)
		}
		binary.BigEndian.PutUint32(buffer, uint32(len(sealed)))
		if _, err := s.Write(buffer[:4+len(sealed)]); err != nil {
			return err
		}
	}
}
