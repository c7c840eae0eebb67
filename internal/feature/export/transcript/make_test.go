package transcript_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/wire"
)

// log gives messages of 200 bytes, which it makes anew each time.
func log(count int, logMs int64) transcript.Proofs {
	return func(yield func(transcript.Proof, error) bool) {
		for seq := range uint64(count) {
			plain, commit := wire.PutContent([16]byte{1}, &wire.MessageContent{Text: strings.Repeat("duck ", 40)})
			e := wire.Seal(author, wire.Draft{
				Chat: demes.ChatID{1}, ID: demes.EventID{Device: demes.DeviceID(author.Public().(ed25519.PublicKey)), Seq: seq + 1},
				Kind: demes.KindMessage, Content: commit, Seen: demes.Head{Index: 1 << 20},
			})
			if !yield(transcript.Proof{LogMs: logMs, Body: e.Body, Signature: e.Signature, Plain: plain}, nil) {
				return
			}
		}
	}
}

func TestAnExportKeepsLittleMoreThanItsTextsInMemory(t *testing.T) {
	const count, most = 400, 850
	var file []byte
	for _, read := range []func() (*transcript.Transcript, error){
		func() (*transcript.Transcript, error) { return transcript.Make(header(), log(count, 0), log(count, 0)) },
		func() (*transcript.Transcript, error) { return transcript.Verify(bytes.NewReader(file)) },
	} {
		m, err := read()
		if err != nil || len(m.Messages) != count {
			t.Fatal(err)
		}
		if file == nil {
			file = m.JSON()
		}
		with := heap()
		runtime.KeepAlive(m)
		each := (with - heap()) / count
		t.Logf("%d bytes for each message", each)
		if each > most {
			t.Errorf("a message takes %d bytes, want at most %d", each, most)
		}
	}
}

func heap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // pools are emptied by the second one
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestALogThatHasChangedIsNotWritten(t *testing.T) {
	for _, again := range []transcript.Proofs{log(1, 0), log(3, 0), log(2, 1)} {
		m, err := transcript.Make(header(), log(2, 0), again)
		if err != nil || m.WriteHTML(io.Discard) == nil {
			t.Errorf("it is written, or: %v", err)
		}
	}
}

// Signatures are checked in batches, so the forged one is in a full batch, at its end, and in the rest.
func TestAForgedSignatureIsRefusedWhereverItIs(t *testing.T) {
	const count = 600
	m, err := transcript.Make(header(), log(count, 0), log(count, 0))
	if err != nil {
		t.Fatal(err)
	}
	for _, at := range []int{0, 511, 512, count - 1} {
		entries := m.Entries()
		genuine := base64.StdEncoding.EncodeToString(entries[at].Signature)
		entries[at].Signature = entries[(at+1)%count].Signature
		file := strings.Replace(string(m.JSON()), genuine, base64.StdEncoding.EncodeToString(entries[at].Signature), 1)
		_, readErr := transcript.Read(m.Header, entries)
		_, verifyErr := transcript.Verify(strings.NewReader(file))
		want := fmt.Sprintf("entry %d: is not what its author signed", m.After.Index+uint64(at)+1)
		if !strings.Contains(fmt.Sprint(readErr), want) || !strings.Contains(fmt.Sprint(verifyErr), want) {
			t.Errorf("reading gives %v, and verifying %v; want %q", readErr, verifyErr, want)
		}
	}
}
