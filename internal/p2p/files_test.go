package p2p_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"io"
	"log/slog"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/files/chunks"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/replicate"
	"github.com/demes-chat/demes/internal/wire"
)

// benchFile is the size of the file that the benchmarks move.
const benchFile = 256 << 20

// sender is a device that serves streams of the file protocol.
type sender struct {
	*transporttest.Recorder
	serve func(from demes.DeviceID, s wire.Stream)
}

func (s sender) Files(from demes.DeviceID, stream wire.Stream) { s.serve(from, stream) }

// sendingPair connects two devices. The second one serves.
func sendingPair(b *testing.B, serve func(demes.DeviceID, wire.Stream)) (from, to node.Transport, ids [2]demes.DeviceID) {
	b.Helper()
	heard := transporttest.NewRecorder()
	var all [2]node.Transport
	for i, handler := range []node.Handler{heard, sender{transporttest.NewRecorder(), serve}} {
		public, key, _ := ed25519.GenerateKey(rand.Reader)
		ids[i] = demes.DeviceID(public)
		all[i] = openLoopback(b, key, handler)
		b.Cleanup(func() { _ = all[i].Close() })
	}
	for i, t := range all {
		t.SetPeers(map[demes.DeviceID][]string{ids[1-i]: all[1-i].Addresses()})
	}
	heard.Await(b, ids[1], "connected", func(h transporttest.Observed) bool { return h.Connected })
	return all[0], all[1], ids
}

// BenchmarkPlainCopy is what the link carries without encryption or checks of our own.
func BenchmarkPlainCopy(b *testing.B) {
	from, _, ids := sendingPair(b, func(_ demes.DeviceID, s wire.Stream) {
		chunk := make([]byte, chunks.SealedSize)
		for range benchFile / chunks.Size {
			if _, err := s.Write(chunk); err != nil {
				return
			}
		}
		_ = s.Close()
	})
	b.SetBytes(benchFile)
	for b.Loop() {
		s, err := from.OpenFiles(b.Context(), ids[1])
		if err != nil {
			b.Fatal(err)
		}
		if n, err := io.Copy(io.Discard, s); err != nil || n < benchFile {
			b.Fatalf("%d bytes: %v", n, err)
		}
		_ = s.Close()
	}
}

// members is a chat of two.
type members struct {
	node.Transport
	other demes.DeviceID
}

func (m members) Chats() []demes.ChatID    { return []demes.ChatID{{}} }
func (m members) IsUp(demes.DeviceID) bool { return true }
func (m members) Want(demes.DeviceID)      {}

func (m members) Sleepers(demes.ChatID) map[demes.DeviceID]bool { return nil }

func (m members) Chat(demes.ChatID) replicate.Chat {
	return replicate.Chat{Open: true, Peers: map[demes.DeviceID]replicate.Peer{m.other: {}}}
}

// BenchmarkFile fetches a file from one member, checks it and stores it.
func BenchmarkFile(b *testing.B) {
	var serving *replicate.Drive
	from, to, ids := sendingPair(b, func(d demes.DeviceID, s wire.Stream) { serving.Serve(d, s) })
	open := func(self, other int, network node.Transport) *replicate.Drive {
		files, err := blob.Open(b.TempDir())
		if err != nil {
			b.Fatal(err)
		}
		d := replicate.New(replicate.Config{Blobs: files, Network: members{network, ids[other]}, Self: ids[self],
			Log: slog.New(slog.DiscardHandler), Changed: func(demes.ChatID, demes.EventID) {}})
		b.Cleanup(func() { _ = d.Close() })
		return d
	}
	serving = open(1, 0, to)
	reading := open(0, 1, from)
	id, size, err := serving.Blobs.Add(io.LimitReader(rand.Reader, benchFile), chunks.Key{}, chunks.MaxFile)
	if err != nil {
		b.Fatal(err)
	}
	m := replicate.Message{Event: demes.EventID{Device: ids[1], Seq: 1}}
	serving.Add(m, id, size)
	b.SetBytes(benchFile)
	for b.Loop() {
		reading.Add(m, id, size)
		r, err := reading.Open(b.Context(), id, chunks.Key{})
		if err != nil {
			b.Fatal(err)
		}
		if n, err := io.Copy(io.Discard, r); err != nil || n != benchFile {
			b.Fatalf("%d bytes: %v", n, err)
		}
		_ = r.Close()
		reading.Drop(m, id)
	}
}
