package filename_test

import (
	"flag"
	"path"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
	"pgregory.net/rapid"

	"github.com/demes-chat/demes/internal/text/filename"
)

const (
	family   = "👩\u200d👩\u200d👧"
	scotland = "🏴\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f"
)

func TestSavedFilesHaveHarmlessNames(t *testing.T) {
	many := strings.Repeat
	for _, c := range []struct{ name, linux, windows string }{ // an empty one is like the one before it
		{"plan.pdf", "", ""},
		{"می\u200cخواهم.pdf", "", ""},
		{family + scotland + ".png", "", ""},
		{"Notes 10:30.pdf", "Notes 10_30.pdf", ""},
		{`Why "this"? <a|b>*.txt`, "", "Why _this__ _a_b__.txt"},
		{`..\../x.txt`, "_.._x.txt", ""},
		{".bashrc", "bashrc", ""},
		{" report.pdf. ", "report.pdf", ""},
		{"..", "file", ""},
		{"\u200d", "file", ""},
		{"CON", "", "_CON"},
		{"aux.tar.gz", "", "_aux.tar.gz"},
		{"com¹ .txt", "", "_com¹ .txt"},
		{"console.txt", "", ""},
		{"Cafe\u0301.txt", "Café.txt", ""},
		{"photo\u202egpj.exe", "photogpj.exe", ""},
		{"a\r\nb\xff.txt", "a__b_.txt", ""},
		{many("議", 150) + ".docx", many("議", 83) + ".docx", ""},
		{many("ж", 150) + ".tar.gz", many("ж", 124) + ".tar.gz", ""},
		{many(family, 30) + ".png", many(family, 13) + ".png", ""},
		{"a" + many("क्षि", 30) + ".pdf", "a" + many("क्षि", 20) + ".pdf", ""},
		{"a" + many("\u0489", 190) + ".pdf", "file.pdf", ""},
		{many("a", 251) + ".exe is not what this is", many("a", 251) + "_exe", ""},
	} {
		if c.linux == "" {
			c.linux = c.name
		}
		if c.windows == "" {
			c.windows = c.linux
		}
		if linux, windows := filename.For("linux", c.name), filename.Portable(c.name); linux != c.linux || windows != c.windows {
			t.Errorf("%q is saved as %q and on Windows as %q, want %q and %q", c.name, linux, windows, c.linux, c.windows)
		}
	}
}

func TestASentNameKeepsItsBeginningAndEnding(t *testing.T) {
	for name, want := range map[string]string{
		`C:\Users\a\b.txt`: "b.txt", "Minutes of the meeting.pdf": "Minutes .pdf", "\u200fשלום.pdf": "שלום.pdf", "a:b?.txt": "a:b?.txt", " . ": "file",
		strings.Repeat("e\u0301", 8) + ".txt": "éééééééé.txt",
	} {
		if got := filename.Line(name, 12); got != want {
			t.Errorf("%q is sent as %q, want %q", name, got, want)
		}
	}
}

func TestNamesCollide(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"Photo.JPG", "photo.jpg"}: true, {"É.txt", "e\u0301.txt"}: true, {"a:b", "a?b"}: true, {"a.", "a"}: true, {"é.txt", "e.txt"}: false,
	} {
		if got := filename.Collide(pair[0], pair[1]); got != want {
			t.Errorf("%q collide: %v", pair, got)
		}
	}
}

// wantLegal checks the rules of Windows, and the length that Linux allows.
func wantLegal(t interface{ Errorf(string, ...any) }, name string) {
	got := filename.Portable(name)
	stem, _, _ := strings.Cut(strings.ToUpper(got), ".")
	if got == "" || len(got) > 255 || !utf8.ValidString(got) || strings.ContainsAny(got, `/\:<>"|?*`) || strings.Trim(got, ". ") != got ||
		strings.ContainsFunc(got, func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Bidi_Control) }) || strings.TrimSpace(stem) == "NUL" {
		t.Errorf("%q is saved as %q", name, got)
	}
	if tagged, part := filename.Tagged(got, " (1)"), filename.Suffixed(got, ".part"); len(tagged) > 255 || len(part) > 255 || !strings.Contains(tagged, " (1)") {
		t.Errorf("%q is tagged %q, and in part %q", got, tagged, part)
	}
}

func TestEveryNameBecomesLegalAndKeepsItsEnding(t *testing.T) {
	if seed := flag.Lookup("rapid.seed"); seed.Value.String() == "0" {
		_ = seed.Value.Set("1")
	}
	pieces := rapid.SampledFrom([]string{"a", "é", "한", "nul", " ", ".", ":", "?", "/", "\u202e", "\u200c", "\n", family, strings.Repeat("ệ", 40)})
	rapid.Check(t, func(t *rapid.T) {
		end := rapid.SampledFrom([]string{".pdf", ".JPG", ".xdc", ".рф"}).Draw(t, "ending")
		name := strings.Join(rapid.SliceOfN(pieces, 0, 40).Draw(t, "name"), "") + "x" + end
		wantLegal(t, name)
		got := filename.Portable(name)
		if path.Ext(got) != end || filename.Portable(got) != got || filename.Portable(norm.NFD.String(name)) != got {
			t.Errorf("%q is saved as %q, then as %q, and decomposed as %q", name, got, filename.Portable(got), filename.Portable(norm.NFD.String(name)))
		}
	})
}

func FuzzPortable(f *testing.F) {
	for _, name := range []string{"nul .txt", "a\u202e.exe.", "nul" + strings.Repeat(" ", 300) + "x.txt", strings.Repeat(family, 30) + ".tar.gz"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) { wantLegal(t, name) })
}
