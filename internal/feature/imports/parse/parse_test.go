package parse

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

const result = `{"name": "Trip", "type": "private_group", "id": 1, "messages": [
 {"id": 1, "type": "service", "date": "2024-01-13T09:00:00", "actor": "Ann", "action": "create_group", "text": ""},
 {"id": 2, "type": "message", "date": "2024-01-13T10:01:00", "date_unixtime": "1705136460", "from": "Ann", "text": ["See ", {"type": "text_link", "text": "this", "href": "https://example.org"}, "!"]},
 {"id": 3, "type": "message", "date": "2024-01-13T09:02:00", "edited": "2024-01-13T09:03:00", "from": null, "photo": "photos/photo_1.jpg", "text": "The lake"},
 {"id": 4, "type": "message", "date": "2024-01-13T09:03:00", "from": "Bo", "file": "(File not included. Change data exporting settings to download.)", "sticker_emoji": "🦆", "text": ""},
 {"id": 5, "type": "message", "date": "2024-01-13T09:04:00", "from": "Bo", "poll": {"question": "When?", "answers": [{"text": "Now", "voters": 2}]}, "text": ""},
 {"id": 6, "type": "message", "date": "2024-01-13T09:05:00", "from": "Bo", "location_information": {"latitude": 52.5, "longitude": -13.25}, "text": ""},
 {"id": 7, "type": "message", "date": "2024-01-13T09:06:00", "from": "Bo", "from_id": "user9", "forwarded_from": "News", "text": "Rain"}
]}`

func TestTelegramsExport(t *testing.T) {
	want := `2024-01-13 09:01 Ann|See this (https://example.org)!
2024-01-13 09:02 Deleted Account|The lake|photo_1.jpg image/png|edited
2024-01-13 09:03 Bo|🦆|missing
2024-01-13 09:04 Bo|When?¶- Now (2)
2024-01-13 09:05 Bo|geo:52.500000,-13.250000
2024-01-13 09:06 Bo #2|↪ News¶Rain`
	if got := shown(t, zipOf(`Export\result.json`, "\ufeff"+result, `Export\photos\photo_1.jpg`, png), true); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// claiming returns an archive whose chat says that it unpacks to a size.
func claiming(size uint64) string {
	var out strings.Builder
	w := zip.NewWriter(&out)
	_, _ = w.CreateRaw(&zip.FileHeader{Name: "_chat.txt", Method: zip.Deflate, UncompressedSize64: size})
	_ = w.Close()
	return out.String()
}

func refused(t *testing.T, name, file, cause string) {
	t.Helper()
	_, err := read(file, "")
	if known := (*demes.Error)(nil); !errors.As(err, &known) || !strings.Contains(known.Detail, cause) {
		t.Errorf("%s: %v, want %q", name, err, cause)
	}
}

func TestARefusalNamesTheCause(t *testing.T) {
	const line = "13/01/2024, 09:00 - Ann: "
	for name, c := range map[string]struct{ file, cause string }{
		"nothing":             {"", "neither a chat"},
		"a letter":            {"Dear Ann,\n", "neither a chat"},
		"only its own lines":  {"13/01/2024, 09:00 - Ann left\n", "no messages"},
		"a cut character":     {line + "Gr\xc3", "cut short"},
		"an older encoding":   {line + "Gr\xfc\xdfe\n", "UTF-8"},
		"UTF-16, unmarked":    {strings.Join(strings.Split(line+"hi\n", ""), "\x00") + "\x00", "byte order mark"},
		"a clock's new words": {"13/01/2024, 9:00 foo - Ann: a\n13/01/2024, 9:00 bar - Ann: b\n", `"foo" and "bar"`},
		"a web page":          {zipOf("messages.html", "<!DOCTYPE html>"), "format JSON"},
		"Telegram's page":     {"<!DOCTYPE html>\n<html><head><title>Exported Data</title>", "format JSON"},
		"a month's page":      {"<!doctype html>\n<html lang=\"en\">", "whole ZIP"},
		"a damaged header":    {`{"demes_minutes":4x}`, "damaged"},
		"an empty account":    {`{"about": "x", "chats": {"list": []}}`, "no messages"},
		"names of months":     {"19:23, 28 Aug 2013 - Ann: hi\n", "names of months"},
		"other JSON":          {`{"a": 1}`, "neither a chat"},
		"JSON that is cut":    {result[:300], "cut short"},
		"a message's date":    {`{"messages": [{"type": "message", "text": "a", "date": "today"}]}`, "number 1 has no date"},
		"an archive cut":      {zipOf("_chat.txt", android)[:100], "cut short"},
		"only photos":         {zipOf("a.png", png), "neither WhatsApp's text"},
		"unpacking too far":   {claiming(1 << 62), "up to 500 MB"},
		"too much text":       {claiming(MaxText + 1), "up to 500 MB"},
		"a long message":      {line + strings.Repeat("a", MaxMessage+1), "256 KiB"},
		"many long lines":     {line + strings.Repeat("a\n", MaxMessage), "256 KiB"},
		"a long value":        {`{"name": "` + strings.Repeat("a", 2*maxValueSize), "256 KiB"},
	} {
		refused(t, name, c.file, c.cause)
	}
	if got := bundleOf(t, line+strings.Repeat("&", MaxMessage-1)+"\x01"); got.Summary.Messages != 1 {
		t.Errorf("the longest message: %+v", got.Summary)
	} else if _, err := got.Messages(0, 1); err != nil {
		t.Error(err)
	}
}

// chatOf returns a chat of so many messages, by so many people.
func chatOf(messages, people int) string {
	var out strings.Builder
	for i := range messages {
		fmt.Fprintf(&out, "13/01/2024, 09:00 - Person %d: the message with the number n%dn\n", i%people, i+1)
	}
	return out.String()
}

func TestAnExportAtTheEdgeOfItsCounts(t *testing.T) {
	longtest.Only(t)
	bundleOf(t, chatOf(MaxPeople, MaxPeople))
	refused(t, "one more person", chatOf(MaxPeople+1, MaxPeople+1), "10,000 people")
	var archive strings.Builder
	w := zip.NewWriter(&archive)
	for i := range MaxListed + 1 {
		_, _ = w.CreateRaw(&zip.FileHeader{Name: fmt.Sprint(i)})
	}
	_ = w.Close()
	refused(t, "one more file", archive.String(), "300,000 files")
	var e Export
	e.source = repeated(MaxMessages + 1)
	if err := e.messages(func(demes.ImportedMessage, *member) error { return nil }, func(entry) {}); !errors.Is(err, &demes.Error{Code: demes.CodeFileTooLarge}) {
		t.Errorf("one more message: %v", err)
	}
}

type repeated int

func (n repeated) each(do func(entry) error) (err error) {
	for i := 0; i < int(n) && err == nil; i++ {
		err = do(entry{ImportedMessage: demes.ImportedMessage{Text: "a"}})
	}
	return err
}

func TestABundleIsReadInPagesAndSearched(t *testing.T) {
	b, seen := bundleOf(t, chatOf(1_100, 3)), 0
	for after := 0; ; {
		page, err := b.Messages(after, 250)
		for _, m := range page.Messages {
			seen++
			if m.Number != seen || !strings.HasSuffix(m.Text, fmt.Sprint("n", seen, "n")) {
				t.Fatalf("number %d is %+v", seen, m)
			}
		}
		after = page.Next
		if after == 0 || err != nil {
			break
		}
	}
	if seen != 1_100 {
		t.Errorf("%d messages", seen)
	}
}

func TestAMembersBundleIsNotTrusted(t *testing.T) {
	open := func(parts ...string) (*Bundle, error) {
		file := zipOf(parts...)
		return Open(strings.NewReader(file), int64(len(file)))
	}
	for _, manifest := range []string{``, `{}`, `{"pages": [0]}`, `{"pages": [2, 1]}`, `{"pages": [2000000]}`, `{"pages": [1], "digest": "` + strings.Repeat("a", maxPartSize) + `"}`} {
		if _, err := open(manifestName, manifest); !errors.Is(err, errDamaged) {
			t.Errorf("%.40s: %v", manifest, err)
		}
	}
	if _, err := open(manifestName, `{"format": 2}`); !errors.Is(err, &demes.Error{Code: demes.CodeNeedsUpdate}) {
		t.Errorf("a newer format: %v", err)
	}
	b, err := open(manifestName, `{"pages": [1, 1, 3], "summary": {"by": {"name": "Ann"}, "mine": true, "authors": [{"name": "Bo\u202e\n", "account": "x"}]}}`,
		"pages/1.json", `[{"number": 7, "file": {"name": "../a"}, "entry": 1}]`, "pages/2.json", `[]`, "pages/3.json", `[{}]`, "files/1", "packed, so that nobody can seek")
	if s := b.Summary; err != nil || s.By != nil || s.Mine || s.Authors[0] != (demes.ImportAuthor{Name: "Bo"}) {
		t.Fatalf("%+v, %v", s, err)
	}
	if page, err := b.Messages(0, 10); !errors.Is(err, errDamaged) || page.Messages[0].Number != 1 || page.Messages[0].File.Name != "a" {
		t.Errorf("%+v, %v", page, err)
	}
	for number := -1; number < 5; number++ {
		if _, _, err := b.File(number); err == nil {
			t.Errorf("message %d has a file", number)
		}
	}
}

func FuzzRead(f *testing.F) {
	for _, file := range []string{android, result, zipOf("_chat.txt", "[13.01.24, 09:00:00] Ann: <attached: a.png>", "a.png", png)} {
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, file string) {
		var out bytes.Buffer
		if e, err := read(file, ""); err == nil && e.Write(&out) == nil {
			b, err := Open(bytes.NewReader(out.Bytes()), int64(out.Len()))
			if err == nil {
				_, err = b.Messages(0, 1000)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	})
}

func BenchmarkImport100000(b *testing.B) {
	file := chatOf(100_000, 20)
	for b.Loop() {
		e, err := read(file, "")
		if err != nil || e.Write(io.Discard) != nil {
			b.Fatal(err)
		}
	}
}

func TestAPhotoIsNoExport(t *testing.T) {
	if _, err := read("\xff\xd8\xff\xe0\x00\x10JFIF\x00\x01\x01\x00\xff\xdb", ""); err != errNoExport {
		t.Errorf("got %v", err)
	}
}
