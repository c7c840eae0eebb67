package parse

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/demes-chat/demes"
)

var now = time.Date(2026, 6, 15, 12, 0, 0, 0, time.UTC)

func read(file string, dates demes.DateOrder) (*Export, error) {
	return Read(strings.NewReader(file), int64(len(file)), Reading{Dates: dates, Now: now})
}

// bundleOf imports a file that leaves nothing open.
func bundleOf(t testing.TB, file string) *Bundle {
	t.Helper()
	e, err := read(file, "")
	if err != nil || len(e.Summary.Dates) > 0 {
		t.Fatalf("%.200q: %v, %v", file, e, err)
	}
	var out bytes.Buffer
	if err := e.Write(&out); err != nil {
		t.Fatal(err)
	}
	b, err := Open(bytes.NewReader(out.Bytes()), int64(out.Len()))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// shown returns the messages of a file, each on a line.
func shown(t *testing.T, file string, withTime bool) string {
	t.Helper()
	page, err := bundleOf(t, file).Messages(0, 100)
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, m := range page.Messages {
		line := m.Name + "|" + strings.ReplaceAll(m.Text, "\n", "¶")
		if withTime {
			line = m.SentAt.Format("2006-01-02 15:04 ") + line
		}
		if m.File != nil {
			line += "|" + m.File.Name + " " + m.File.Type
		}
		lines = append(lines, line+map[bool]string{true: "|missing"}[m.Missing]+map[bool]string{true: "|edited"}[m.Edited]+map[bool]string{true: "|doubtful"}[m.Doubtful])
	}
	return strings.Join(lines, "\n")
}

// zipOf packs names and contents, in turn.
func zipOf(parts ...string) string {
	var out strings.Builder
	w := zip.NewWriter(&out)
	for ; len(parts) > 0; parts = parts[2:] {
		f, _ := w.Create(parts[0])
		_, _ = io.WriteString(f, parts[1])
	}
	_ = w.Close()
	return out.String()
}

const png = "\x89PNG\r\n\x1a\n\x00\x00\x00\rIHDR\x00\x00\x00\x01\x00\x00\x00\x01"

func TestStampsOfManyLanguages(t *testing.T) {
	for want, stamps := range map[string][]string{
		"2023-12-31 23:59": {
			"12/31/23, 11:59 PM - ", "12/31/23, 11:59\u202fPM - ", "31/12/2023, 11:59\u202fp.\u00a0m. - ", "31.12.23, 23:59 - ", "31-12-2023 23:59 - ", "31/12/2023 à 23:59 - ",
			"31.12.2023 klo 23.59 - ", "31/12/23 23.59 - ", "2023-12-31, 11:59 p.m. - ", "2023/12/31 下午11:59 - ", "2023/12/31 晚上11:59 - ", "2023. 12. 31. 오후 11:59 - ", "23. 12. 31. 오후 11:59 - ",
			"31.12.23, 11:59 abends - ", "31/12/2023 11:59 da noite - ", "31.12.23 г., 23:59 ч. - ", "31.12.2023 ÖS 11:59 - ", "23:59, 31/12/2023 - ", "31. 12. 2023 23:59 – ",
			"٣١\u200f/١٢\u200f/٢٠٢٣، ١١:٥٩ م - ", "\u200f۲۰۲۳/۱۲/۳۱،\u200f ۲۳:۵۹ - ", "३१/१२/२३, रात ११:५९ - ", "31/12/66 23:59 - ", "2023-12-31 23 h 59 - ",
			"[31.12.23, 23:59:01] ", "[12/31/23, 11:59:01\u202fPM] ", "[31/12/2566 BE, 23:59:01] ", "[12/31/R5, 23:59:01] ", "[۱۴۰۲/۱۰/۱۰، ۲۳:۵۹:۰۱] ", "[23:59:01 31/12/2023] ", "31/12/23 23:59:01: ", "\ufeff[2023/12/31 23:59:01] ",
		},
		"2024-01-13 00:05": {"1/13/24, 12:05 AM - ", "13.01.24, 12:05 nachts - ", "2024/1/13 凌晨12:05 - ", "13/01/2024, 24:05 - ", "13/1/24, रात 12:05 - "},
		"2024-01-13 12:05": {"1/13/24, 12:05 pm - ", "13.01.24, 12:05 mittags - ", "2024/1/13 中午12:05 - ", "13/01/2024 12:05 - "},
		"2025-03-20 09:00": {"1403/12/30, 9:00 - "},
		"2025-03-21 09:00": {"1404/1/1, 9:00 - "},
	} {
		for _, stamp := range stamps {
			if got := shown(t, stamp+"Ann: at 10:30 - ok\n", true); got != want+" Ann|at 10:30 - ok" {
				t.Errorf("%q: %s, want %s", stamp, got, want)
			}
		}
	}
}

func TestDatesAreNeverGuessed(t *testing.T) {
	for _, c := range []struct {
		dates  string
		chosen demes.DateOrder
		want   string // the first date of each reading
	}{
		{"03/04/23 05/04/23", "", "2023-04-03 2023-03-04"},
		{"03.04.2023", "", "2023-04-03 2023-03-04"},
		{"03/04/23 05/04/23", demes.MonthFirst, "2023-03-04"},
		{"03/04/23 25/04/23", "", "2023-04-03"},
		{"03/04/23 03/25/23", "", "2023-03-04"},
		{"01/01/23 02/02/23", "", "2023-01-01"},
		{"01/02/23 05/02/23 01/03/23", "", "2023-02-01"},   // otherwise May would come before January
		{"01/09/26", "", "2026-01-09"},                     // September is yet to come
		{"23/12/24 23/12/25", "", "2024-12-23 2023-12-24"}, // a year apart, or a day
		{"2023-04-03", demes.DayFirst, "2023-04-03"},
		{"03/04/23 25/04/23", demes.MonthFirst, "The date in line 2 does not exist as mdy"},
		{"25/04/2023 04/25/2023", "", "The date in line 2 does not exist, in whichever"},
		{"18/06/1445", "", "Islamic calendar"},
	} {
		var file, got string
		for date := range strings.FieldsSeq(c.dates) {
			file += date + ", 10:00 - Ann: hi\n"
		}
		e, err := read(file, c.chosen)
		switch known := (*demes.Error)(nil); {
		case errors.As(err, &known):
			if strings.Contains(known.Detail, c.want) {
				continue
			}
			got = known.Detail
		case len(e.Summary.Dates) == 0:
			got = e.Summary.First.Format(time.DateOnly)
		default:
			got = e.Summary.Dates[0].First.Format(time.DateOnly) + " " + e.Summary.Dates[1].First.Format(time.DateOnly)
		}
		if got != c.want {
			t.Errorf("%s as %q: %s, want %s", c.dates, c.chosen, got, c.want)
		}
	}
}

const android = `13/01/2024, 09:00 - Messages and calls are end-to-end encrypted. Nobody outside of this chat can read them.
13/01/2024, 09:00 - Ann created group "Trip: 2024"
13/01/2024, 09:01 - Ann changed the group name from “a” to “b: c”
13/01/2024, 09:02 - Ann: One

two: three
[13/01, 08:00] Bo: pasted
[13/01/2024, 08:00] Bo: pasted too
13/01/2024, 09:03 - Work: Bo: Note: mind the gap
13/01/2024, 09:04 - Work: Bo: <Media omitted>
13/01/2024, 09:05 - ` + "\u202a+49 151 000\u202c: \u200e" + `IMG-20240113-WA0001.jpg (Datei angehängt)
The lake
13/01/2024, 09:06 - Ann: PTT-20240113-WA0002.opus (file attached)
13/01/2024, 09:07 - Ann: see example.org (later) <This message was edited>
13/01/2024, 09:08 - Ann: <b>bold</b>
13/01/2024, 09:09 - Ann: <insert joke here>
13/01/2024, 09:10 - Bo "B" Ek: notes.txt (file attached)
13/01/2024, 09:11 - Ann:
`

func TestLinesOfAndroid(t *testing.T) {
	want := `Ann|One¶¶two: three¶[13/01, 08:00] Bo: pasted¶[13/01/2024, 08:00] Bo: pasted too
Work: Bo|Note: mind the gap
Work: Bo||missing
+49 151 000|The lake|IMG-20240113-WA0001.jpg image/png
Ann||missing
Ann|see example.org (later)|edited
Ann|<b>bold</b>
Ann|<insert joke here>
Bo "B" Ek||notes.txt application/octet-stream`
	file := zipOf("Trip/notes.txt", "a list", "Trip/WhatsApp Chat with Trip.txt", android, "Trip/IMG-20240113-WA0001.jpg", png, "__MACOSX/Trip/._WhatsApp.txt", "\x00")
	if got := shown(t, file, false); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if s := bundleOf(t, file).Summary; fmt.Sprint(s.Messages, s.People, s.Files, s.Missing, s.Skipped) != `9 [Ann Work: Bo +49 151 000 Bo "B" Ek] 2 2 4` {
		t.Errorf("%+v", s)
	}
}

func TestLinesOfAnIPhone(t *testing.T) {
	var text string
	for line := range strings.SplitSeq(`@Trip: ^Messages and calls are end-to-end encrypted.
@Ann: ^Ann added Bo
@Trip: ^Ryhmän kuvake vaihdettiin
@Ann: ^Dictated
@Ann: Hello ^<Diese Nachricht wurde bearbeitet.>
^@Bo: The lake ^<attached: 00000012-PHOTO-2024-01-13.jpg>
^@Bo: ^<Anhang: 00000013-AUDIO-2024-01-13.opus>
^@Bo: ^Bild weggelassen
^@Bo: plan.pdf • ^3 pages ^document omitted
@Bo: ^This message was deleted.
^@Ann: ^Location: https://maps.example/?q=1,2
@~ Cy: שלום^ world
@Ann: image omitted`, "\n") {
		text += strings.NewReplacer("^", leftToRight, "@", "[13.01.24, 09:00:00] ").Replace(line) + "\r\n"
	}
	want := `Ann|Dictated
Ann|Hello|edited
Bo|The lake|00000012-PHOTO-2024-01-13.jpg image/png
Bo||missing
Bo||missing
Bo|plan.pdf • ` + leftToRight + `3 pages|missing
Ann|Location: https://maps.example/?q=1,2
~ Cy|שלום` + leftToRight + ` world
Ann||missing`
	if got := shown(t, zipOf("WhatsApp Chat - other.txt", android, "_chat.txt", text, "00000012-PHOTO-2024-01-13.jpg", png), false); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestAFileThatWasSavedAgainIsTheSame(t *testing.T) {
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(android)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	want := bundleOf(t, android).Digest
	for name, file := range map[string]string{
		"CRLF": strings.ReplaceAll(android, "\n", "\r\n"), "a byte order mark": "\ufeff" + android, "UTF-16": string(wide), "no last line end": strings.TrimSpace(android),
		"a title and empty lines": "Our trip\n\n" + android + "\n\n", "packed": zipOf("chat.txt", android),
	} {
		if bundleOf(t, file).Digest != want {
			t.Errorf("with %s it is another import", name)
		}
	}
}

func TestTwoNamesThatBeginAlike(t *testing.T) {
	const at = "13/03/2011, 10:00 - "
	if got := shown(t, at+"Work: Bob: one\n"+at+"Work: Bob: two\n"+at+"Work: Sue: <Media omitted>\n", false); got != "Work: Bob|one\nWork: Bob|two\nWork: Sue||missing" {
		t.Error(got)
	}
}
