package transcript_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"testing/iotest"
	"time"
	_ "time/tzdata" // Windows has no zones of its own

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/longtest"
)

type folder map[string]string

func (f folder) zipped() []byte {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for name, content := range f {
		to, _ := archive.Create(name)
		_, _ = io.WriteString(to, content)
	}
	_ = archive.Close()
	return out.Bytes()
}

func imported(at, text string) *transcript.StatedMessage {
	return &transcript.StatedMessage{Kind: transcript.KindImported, Author: "Mum", SentAt: at, Text: text}
}

// pagesOf saves messages in Los Angeles, and unpacks the archive. The first gets a file.
func pagesOf(t *testing.T, language string, messages ...*transcript.StatedMessage) folder {
	t.Helper()
	zone, _ := time.LoadLocation("America/Los_Angeles")
	return pagesWith(t, transcript.PageOptions{Language: language, Zone: zone}, messages...)
}

func pagesWith(t *testing.T, options transcript.PageOptions, messages ...*transcript.StatedMessage) folder {
	t.Helper()
	var out bytes.Buffer
	m, _ := transcript.Read(header(), nil)
	archive := transcript.NewPagedArchive(&out, m)
	f, err := archive.Add("backup.tar.gz", "", time.Time{}, strings.NewReader("bytes"))
	messages[0].Files = []transcript.File{f}
	for _, v := range messages {
		err = errors.Join(err, m.State(transcript.Statement{Message: v}))
	}
	err = errors.Join(err, archive.FinishPages(m, options, time.Time{}))
	_, unverified := transcript.Check(out.Bytes())
	if err != nil || unverified != nil {
		t.Fatal(err, unverified)
	}
	files := folder{}
	unpacked, _ := zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len()))
	for _, f := range unpacked.File {
		content, _ := f.Open()
		data, _ := io.ReadAll(content)
		files[f.Name] = string(data)
	}
	return files
}

const december, july = "pages/0001-2023-12.html", "pages/0002-2024-07.html"

func familyPages(t *testing.T) folder {
	return pagesOf(t, "de",
		imported("2023-12-25T02:30:00Z", "**Christmas** ~~all~~ https://example.org/?a=1&b=\"2 javascript:alert(1) </article><script>\xff"),
		imported("2023-12-25T02:31:00Z", "geo:52.52,13.4"), imported("2024-07-05T04:43:00Z", "fireworks"))
}

func TestAPollWithoutItsVotesShowsNoResult(t *testing.T) {
	poll := demes.MessageView{Text: "When?", StateMissing: true, Poll: &demes.PollView{Options: []demes.PollOptionView{{Text: "Sat"}, {Text: "Sun"}}}}
	if v := transcript.StatedFrom(transcript.KindAside, poll); len(v.Choices) > 0 || v.Text != "When?\n- Sat\n- Sun" {
		t.Errorf("it is stated as %+v", v)
	}
}

func TestOnlyATextThatNeedsItRaisesTheFormat(t *testing.T) {
	for text, format := range map[string]string{"Edit __init__.py": "5", "Edit a__b.py": "4"} {
		files := pagesOf(t, "en", imported("2023-12-25T02:30:00Z", text))
		if !strings.Contains(files[december], text) || !strings.Contains(files["chat.html"], `{"demes_minutes":`+format) {
			t.Errorf("%q is not shown as it is, in format %s:\n%s", text, format, files[december])
		}
	}
}

func TestAnUnpackedArchiveIsVerified(t *testing.T) {
	unpacked := fstest.MapFS{"Family/.DS_Store": {}}
	for name, content := range familyPages(t) {
		unpacked["Family/"+name] = &fstest.MapFile{Data: []byte(content)}
	}
	if _, err := transcript.VerifyFolder(unpacked); err != nil {
		t.Fatal(err)
	}
	unpacked["Family/"+july].Data[0] = ' '
	if _, err := transcript.VerifyFolder(unpacked); err == nil || !strings.Contains(err.Error(), "was changed") {
		t.Errorf("with a changed page: %v", err)
	}
	if _, err := transcript.VerifyFolder(fstest.MapFS{"a.txt": {}}); !errors.Is(err, transcript.ErrNoExport) {
		t.Errorf("another folder: %v", err)
	}
}

func TestPagesHaveTheChosenClock(t *testing.T) {
	for options, times := range map[transcript.PageOptions][]string{
		{Language: "en"}:                            {"00:05", "11:59", "12:00", "21:43"},
		{Language: "en", Has12HourClock: true}:      {"12:05 AM", "11:59 AM", "12:00 PM", "9:43 PM"},
		{Language: "zh-Hans", Has12HourClock: true}: {"上午12:05", "下午9:43"},
		{Language: "fa", Has12HourClock: true}:      {"۹:۴۳ ب.ظ."},
	} {
		options.Zone = time.UTC
		files := pagesWith(t, options,
			imported("2023-12-25T00:05:00Z", "a"), imported("2023-12-25T11:59:00Z", "b"),
			imported("2023-12-25T12:00:00Z", "c"), imported("2023-12-25T21:43:00Z", "d"))
		page := files[december] + files["pages/0001-1402-10.html"]
		for _, want := range times {
			if !strings.Contains(page, "<footer>"+want) {
				t.Errorf("%+v: the page lacks %s", options, want)
			}
		}
	}
}

func TestPagesReadLikeTheChat(t *testing.T) {
	files := familyPages(t)
	for name, wanted := range map[string][]string{
		december: {
			"Sonntag, 24. Dezember 2023", "UTC−8", "18:30", "<strong>Christmas</strong> <s>all</s>", `href="https://example.org/?a=1&amp;b=`,
			"&lt;/article&gt;&lt;script&gt;", "?mlat=52.52&amp;mlon=13.4", `rel="next" href="0002-2024-07.html"`,
		},
		july:                       {"4. Juli 2024", "UTC−7", "21:43", `rel="prev" href="0001-2023-12.html"`, `class="mark"`},
		"chat.html":                {december, july},
		"files/0001-backup.tar.gz": {"bytes"},
	} {
		for _, want := range wanted {
			if !strings.Contains(files[name], want) {
				t.Errorf("%s lacks %q", name, want)
			}
		}
	}
	page := files[december]
	if strings.Count(page, `class="mark"`) != 1 || strings.Contains(page, "<script") || strings.Contains(page, `"javascript:`) {
		t.Errorf("the page is %s", page)
	}
}

func TestALongMonthIsSplit(t *testing.T) {
	longtest.Only(t)
	for text, count := range map[string]int{"short": 2001, strings.Repeat("_a_ ", 40_000): 3} {
		var messages []*transcript.StatedMessage
		for range count {
			messages = append(messages, imported("2024-03-20T12:00:00Z", text))
		}
		if last := pagesOf(t, "en", messages...)["pages/0003-2024-03.html"]; strings.Count(last, "<article") != 1 || !strings.Contains(last, "part 3") {
			t.Errorf("%d messages do not end with one on a third page", count)
		}
	}
}

func TestChangedPagesAreNoticed(t *testing.T) {
	genuine := familyPages(t)
	replace := func(old, forged string) func(folder) {
		return func(f folder) {
			for name, content := range f {
				f[name] = strings.ReplaceAll(content, old, forged)
			}
		}
	}
	for name, forge := range map[string]func(folder){
		"another text":            replace(">fireworks", ">waterworks"),
		"no mark":                 replace(` class="unproven"`, ""),
		"another style":           replace("2px dashed", "0px dashed"),
		"another count":           replace("Nachrichten: 2", "Nachrichten: 3"),
		"words of the forger":     replace("Nicht belegt", "Belegt"),
		"an offset that is not":   replace(",-480]", ",-420]"),
		"no page":                 func(f folder) { delete(f, july) },
		"no proof":                func(f folder) { delete(f, transcript.ProofName) },
		"a further page":          func(f folder) { f["pages/0003-2024-08.html"] = "forged" },
		"a page among attributes": func(f folder) { f["__MACOSX/forged.html"] = "forged" },
		"a second spelling":       func(f folder) { f[`pages\0002-2024-07.html`] = f[july] },
	} {
		files := maps.Clone(genuine)
		forge(files)
		if _, err := transcript.Check(files.zipped()); err == nil {
			t.Errorf("it verifies with %s", name)
		}
	}
	if _, err := transcript.Check([]byte(genuine["chat.html"])); err == nil || !strings.Contains(err.Error(), "whole ZIP") {
		t.Errorf("the index alone: %v", err)
	}
}

// The samples are never made again. If one fails, the rendering has changed, and saved chats no longer verify.
func TestSavedPagesStillVerify(t *testing.T) {
	samples, _ := filepath.Glob("testdata/pages-*.zip")
	if len(samples) < 10 {
		t.Fatalf("the samples are %q", samples)
	}
	for _, name := range samples {
		file, _ := os.ReadFile(name)
		if _, err := transcript.Check(file); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestADeclaredSizeIsRefusedUnread(t *testing.T) {
	for _, large := range []string{"chat.html", "chat.jsonl", "pages/0001-2024-01.html", "files/0001-a"} {
		var out bytes.Buffer
		archive := zip.NewWriter(&out)
		if large != "chat.html" {
			_, _ = archive.Create("chat.html")
		}
		_, _ = archive.CreateRaw(&zip.FileHeader{Name: large, Method: zip.Deflate, UncompressedSize64: 2_200_000_000})
		_ = archive.Close()
		if _, err := transcript.Check(out.Bytes()); !errors.Is(err, transcript.ErrTooLarge) {
			t.Errorf("%s: %v", large, err)
		}
	}
	stream := io.MultiReader(strings.NewReader("PK\x03\x04"), iotest.ErrReader(io.ErrClosedPipe))
	if _, err := transcript.VerifyStream(stream, 200<<20); err == nil || !strings.Contains(err.Error(), "only as a file") {
		t.Errorf("a stream: %v", err)
	}
}
