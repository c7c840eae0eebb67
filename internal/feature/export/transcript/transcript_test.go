package transcript_test

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/longtest"
)

// The tests with real messages are in internal/node.

func header() transcript.Header {
	return transcript.Header{Format: transcript.Format, Chat: demes.ChatID{1}.String(), Title: "</title><script>", After: demes.HeadView{Hash: demes.Hash{}.String()}}
}

func TestAFileHasALimit(t *testing.T) {
	longtest.Only(t)
	for _, n := range []int{transcript.MaxEntries, transcript.MaxEntries + 1} {
		_, err := transcript.Read(header(), make([]transcript.Proof, n))
		if err == nil || strings.Contains(err.Error(), "too many") != (n > transcript.MaxEntries) {
			t.Errorf("%d entries: %v", n, err)
		}
	}
}

// FuzzCheck looks for files that end the program.
func FuzzCheck(f *testing.F) {
	m, err := transcript.Read(header(), nil)
	if err != nil {
		f.Fatal(err)
	}
	if text := string(m.HTML()); strings.Contains(text, "</title><script>") {
		f.Fatalf("the title is markup: %s", text)
	}
	f.Add(m.HTML())
	f.Add(m.JSON())
	f.Add([]byte(`{"demes_minutes":1,"after":{"index":18446744073709551615,"hash":"00"}}{"proof":{"device":"AA=="}}`))
	f.Fuzz(func(_ *testing.T, file []byte) { _, _ = transcript.Check(file) })
}
