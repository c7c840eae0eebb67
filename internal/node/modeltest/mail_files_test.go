package modeltest

import (
	"bytes"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/files/chunks"
)

// scaledFileLimits let a file have two parts, which take two days.
var scaledFileLimits = courier.FileLimits{MaxFile: chunks.Size + 64<<10, Daily: chunks.Size + 32<<10}

// sendLargeFiles has somebody send the largest file that a mailbox carries, and one above that. It happens once in a
// world, because each reader fetches the file.
func sendLargeFiles(w *mailWorld) {
	d := w.drawVisitor()
	if w.hasLargeFiles || d.refusesMail.Load() {
		return
	}
	w.hasLargeFiles = true
	w.during(d, func() {
		for _, size := range []int64{scaledFileLimits.MaxFile, scaledFileLimits.MaxFile + 1} {
			word := []byte(w.newWord())
			content := bytes.Repeat(word, int(size)/len(word)+1)[:size]
			w.share(d, demes.NewFile{Name: "scan.txt", Type: "text/plain"}, content, content)
		}
	})
}

// isBeyondMail reports whether no mailbox brings a message's file before this sync has to end: it is too large, or
// passes maxFileAge.
func (w *mailWorld) isBeyondMail(v demes.MessageView) bool {
	return w != nil && (v.Files[0].Size > scaledFileLimits.MaxFile || w.syncDeadline.Sub(v.SentAt) > maxFileAge)
}

func TestMailSpreadsAFileOverDaysAndSaysWhatItCannotCarry(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, _, _ *device) {
		sendLargeFiles(w)
		author := w.messages[0].sent.by
		w.during(author, func() {
			all, err := author.messages(w.chat)
			w.must(err)
			for i, want := range []demes.FileWait{demes.WaitsForTomorrow, demes.WaitsForConnection} {
				if got := all[i].Files[0].Waits; got != want {
					w.fatalf("T1: file %d waits for %q, want %q", i, got, want)
				}
			}
		})
	})
}
