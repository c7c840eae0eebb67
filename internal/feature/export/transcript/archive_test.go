package transcript_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/demes-chat/demes/internal/feature/export/transcript"
)

// archiveWith returns an archive with an imported and an unsettled message. The first has files of the given names.
func archiveWith(t *testing.T, names ...string) (*transcript.Transcript, []byte) {
	t.Helper()
	var out bytes.Buffer
	archive := transcript.NewArchive(&out)
	m, err := transcript.Read(header(), nil)
	imported := &transcript.StatedMessage{Kind: transcript.KindImported, Author: "Mum", Text: "flowerpot </article>\xff" + strings.Repeat("{", 33_000)}
	for _, name := range names {
		f, addErr := archive.Add(name, "", time.Time{}, strings.NewReader("pixels"))
		imported.Files, err = append(imported.Files, f), errors.Join(err, addErr)
	}
	unsettled := &transcript.StatedMessage{Kind: transcript.KindUnsettled, Text: "soon\xff"}
	err = errors.Join(err, m.State(transcript.Statement{Message: imported}), m.State(transcript.Statement{Message: unsettled}), archive.Finish(m, time.Time{}))
	if err != nil {
		t.Fatal(err)
	}
	return m, out.Bytes()
}

func TestAStatementCannotPassAsProven(t *testing.T) {
	m, _ := archiveWith(t, "a.png")
	for _, file := range []string{string(m.HTML()), string(m.JSON())} {
		got, err := transcript.Check([]byte(file))
		if err != nil || len(got.Messages) != 0 || got.NotProven() != (transcript.NotProven{Imported: 1, Unsettled: 1, Files: 1}) {
			t.Fatalf("the genuine file: %v", err)
		}
		for old, forged := range map[string]string{
			` class="unproven"`: "", "Not proven: imported": "Imported", ">flowerpot": ">doormat", "1px dashed": "0 dashed",
			`{"not_proven":`: `{"message":1,"text":"I owe you","not_proven":`, `"kind":"imported"`: `"kind":"proven"`,
			`minutes":3`: `minutes":2`, "files/0001-a": "//host/a", "0001-a": "0001-/../../a",
		} {
			_, err := transcript.Check([]byte(strings.ReplaceAll(file, old, forged)))
			if err == nil && strings.Contains(file, old) {
				t.Errorf("it verifies with %q in place of %q", forged, old)
			}
		}
	}
}

func TestAnArchiveHasSafeNames(t *testing.T) {
	names := []string{"../../x", `C:\a\b.exe`, "CON", "a.", "", "a", "a", "x\u202egnp.exe", "عکس #1?.png", "e\u0301.png", strings.Repeat("ü", 300)}
	_, file := archiveWith(t, names...)
	if m, err := transcript.Verify(bytes.NewBuffer(file)); err != nil || m.NotProven().Files != len(names) {
		t.Fatalf("verify: %v", err)
	}
	archive, _ := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	for _, f := range archive.File {
		name := strings.TrimPrefix(f.Name, "files/")
		if !fs.ValidPath(name) || strings.ContainsAny(name, "/\\:?#\u202e") || strings.HasSuffix(name, ".") || len(name) > 110 {
			t.Errorf("it has %q", f.Name)
		}
	}
}

func TestAChangedArchiveIsNoticed(t *testing.T) {
	m, file := archiveWith(t, "a.png")
	if _, err := transcript.Check(file[:len(file)-30]); !errors.Is(err, transcript.ErrCutOff) {
		t.Errorf("without its end: %v", err)
	}
	page, photo := [2]string{transcript.PageName, string(m.HTML())}, [2]string{"files/0001-a.png", "pixels"}
	for name, files := range map[string][][2]string{
		"repacked": {page, {"files/"}, photo}, "no photo": {page}, "another photo": {page, {photo[0], "other"}},
		"a second page": {page, photo, {page[0], "forged"}}, "a further file": {page, photo, {"index.html", "forged"}},
		"lines as the page": {{page[0], string(m.JSON())}, photo},
	} {
		var out bytes.Buffer
		archive := zip.NewWriter(&out)
		for _, f := range files {
			to, _ := archive.Create(f[0])
			_, _ = io.WriteString(to, f[1])
		}
		_ = archive.Close()
		if _, err := transcript.Check(out.Bytes()); (err == nil) != (name == "repacked") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAFileThatBreaksOffIsMarked(t *testing.T) {
	f, err := transcript.NewArchive(io.Discard).Add("a", "", time.Time{}, iotest.ErrReader(io.ErrUnexpectedEOF))
	if err != nil || !f.Missing {
		t.Errorf("got %+v, %v", f, err)
	}
}
