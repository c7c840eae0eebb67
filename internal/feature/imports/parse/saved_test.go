package parse

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
)

func TestASavedFolderGivesEachFileAndPoll(t *testing.T) {
	lines := fmt.Sprintf(`{"demes_minutes":3,"chat":%q,"title":"","after":{"generation":0,"index":0,"hash":%q},"position":0,"people":null}
{"not_proven":{"message":{"kind":"aside","author":"Ann","sent_at":"2024-01-01T10:00:00.000Z","text":"both","files":[{"name":"ü.jpg","path":"files/0001-ü.jpg"},{"name":"b.jpg","path":"files/0002-b.jpg"},{"name":"c.pdf","path":"files/0003-c.pdf"}]}}}
{"not_proven":{"message":{"kind":"unsettled","author":"Bo","sent_at":"2024-01-01T10:01:00.000Z","text":"When?","choices":[{"option":"now","by":["Ann"]}]}}}
`, demes.ChatID{1}.String(), demes.Hash{}.String())
	var folder bytes.Buffer
	w := tar.NewWriter(&folder)
	for name, content := range map[string]string{"x/chat.jsonl": lines, "x/files/0001-\x81.jpg": "one", "x/files/0002-b.jpg": "two"} {
		_ = w.WriteHeader(&tar.Header{Name: name, Size: int64(len(content))})
		_, _ = w.Write([]byte(content))
	}
	_ = w.Close()
	e, err := Read(bytes.NewReader(folder.Bytes()), int64(folder.Len()), Reading{})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	err = e.messages(func(m demes.ImportedMessage, file *member) error {
		if file != nil {
			m.Text += "[" + file.shownName() + "]"
		}
		got = append(got, m.Text)
		return nil
	}, func(entry) {})
	if want := []string{"both[ü.jpg]", "[b.jpg]", "c.pdf", "When?\n- now (1)"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestASavedChatThatDeclaresTooMuchIsNotRead(t *testing.T) {
	var file bytes.Buffer
	w := zip.NewWriter(&file)
	_, _ = w.CreateRaw(&zip.FileHeader{Name: "chat.html", Method: zip.Deflate, UncompressedSize64: 2_200_000_000})
	_ = w.Close()
	if _, err := Read(bytes.NewReader(file.Bytes()), int64(file.Len()), Reading{}); !errors.Is(err, errLongText) {
		t.Errorf("got %v", err)
	}
}
