package merge

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
)

// merged joins exports whose messages are written as "MINUTE[:SECOND] NAME TEXT". A text that begins with ? lacks its
// file, and one with ! has it; a number in front of that names the file. An export that begins with + is not known to
// be whole. A text may end with ^ if it is edited, with ^MINUTE if that time is known, and then with #ID.
func merged(exports ...string) string {
	var list List
	texts := make([][]string, len(exports))
	for source, export := range exports {
		export, isAddition := strings.CutPrefix(export, "+")
		var prints []Fingerprint
		for number, line := range strings.Split(export, ", ") {
			var minute, second int64
			var at, name, text string
			_, _ = fmt.Sscan(line, &at, &name, &text)
			_, _ = fmt.Sscanf(at, "%d:%d", &minute, &second)
			text, id, _ := strings.Cut(text, "#")
			text, editedAt, isEdited := strings.Cut(text, "^")
			m := demes.ImportedMessage{Number: number, Name: strings.ReplaceAll(name, "#", " #"), Edited: isEdited, SentAt: time.Unix(1_700_000_040+60*minute+second, 0), Text: strings.TrimLeft(text, "?"), Missing: text[0] == '?'}
			_, _ = fmt.Sscan(id, &m.SourceID)
			if _, err := fmt.Sscan(editedAt, &minute); err == nil {
				m.ChangedAt = time.Unix(1_700_000_040+60*minute, 0)
			}
			var file FileSum
			if name, caption, hasFile := strings.Cut(text, "!"); hasFile {
				file, m.Text = FileSum(hashText(cmp.Or(name, caption))), caption
			}
			prints = append(prints, FingerprintOf(m, file))
			texts[source] = append(texts[source], text)
		}
		list.Add(source, prints, !isAddition)
	}
	var out []string
	for _, at := range list.Order {
		out = append(out, texts[list.Entries[at].Source][list.Entries[at].Number])
	}
	return strings.Join(out, " ")
}

func TestTwoExportsGiveOneListInEitherOrder(t *testing.T) {
	for name, c := range map[string]struct{ a, b, want string }{
		"media fill in":            {"0 A look, 1 A ?, 2 B hat", "0 A look, 1 A !, 2 B hat", "look ! hat"},
		"an edit":                  {"0 A five", "0 A six^", "six"},
		"a second edit":            {"0 A a, 1 A five^", "0 A a, 1 A six^, 2 B b", "a six b"},
		"edits with times":         {"0 A five^3, 9 B b", "0 A six^7, 9 B b", "six b"},
		"an edit by its second":    {"0 B a, 0:10 A gone, 0:20 A five, 1 B b, 2 B c", "0 B a, 0:20 A six^, 1 B b, 2 B c", "a gone six b c"},
		"an edit by its id":        {"0 B a, 0:10 A gone#1, 0:10 A five#2, 1 B b, 2 B c", "0 B a, 0:10 A six^#2, 1 B b, 2 B c", "a gone six b c"},
		"an edit on another phone": {"0 Mum a, 1 Bo b, 2 Mum five", "60 Ann a, 61 Bo b, 62 Ann six^", "a b six"},
		"an edited caption":        {"0 A 1!cat", "0 A 1!dog^", "1!dog"},
		"a missing file's edit":    {"0 A ?cat", "0 A ?dog^", "?dog"},
		"namesakes were one":       {"0 Sam a, 1 Sam b", "0 Sam a, 1 Sam#2 b", "a b"},
		"an album has a caption":   {"1 A ?, 1 A ?", "1 A !cat, 1 A !", "!cat !"},
		"a missing document":       {"1 A ?plan.pdf", "1 A !", "!"},
		"a part of an album":       {"0 A a, 1 A 3!, 5 B b", "0 A a, 1 A 1!, 1 A 2!, 1 A 3!, 5 B b", "a 1! 2! 3! b"},
		"one has the caption":      {"0 A a, 1 A 1!", "0 A a, 1 A 1!cat", "a 1!cat"},
		"a photo a minute later":   {"0 A a, 1 A 1!", "0 A a, 2 A 1!", "a 1!"},
		"photos show the zone":     {"0 A 1!, 5 A 2!, 9 A 3!", "60 B 1!, 69 B 3!, 70 B a", "1! 2! 3! a"},
		"other captions":           {"1 A !cat, 1 A !dog", "1 A !dog", "!cat !dog"},
		"equal messages count":     {"0 A ok, 0 A ok", "0 A ok, 0 A ok, 0 A ok", "ok ok ok"},
		"a gap within a minute":    {"0 A a, 0 A c", "0 A a, 0 B b, 0 A c", "a b c"},
		"other names":              {"0 Mum a, 1 Dad b", "0 Ann a, 1 Bo b, 2 Bo c", "a b c"},
		"Mum is two people":        {"0 Mum a, 1 Bo b, 2 Ana c, 3 Mum d, 4 Bo e, 5 Ana f", "0 Gran a, 1 Bo b, 2 Mum c, 3 Gran d, 4 Bo e, 5 Mum f", "a b c d e f"},
		"another zone":             {"0 A a, 1 B b, 9 A d", "345 A a, 346 B b, 350 B c", "a b c d"},
		"summer time":              {"0 A a, 200000 B b, 400000 A c", "60 A a, 200120 B b, 400060 A c", "a b c"},
		"clocks differ":            {"0 A a, 3 B b, 9 A c", "0 A a, 4 B b, 9 A c", "a b c"},
		"the word a minute later":  {"0 A a, 1 A ok", "2 A ok, 3 A b", "a ok ok b"},
		"the word an hour later":   {"0 A ok", "60 A ok", "ok ok"},
		"the next morning":         {"0 A morning, 1 B hi", "1440 A morning, 1441 B hi", "morning hi morning hi"},
		"another chat":             {"0 A a, 2 B yay, 4 A c", "1 A b, 2 C yay, 3 C x, 5 A d", "a b yay yay x c d"},
		"an old addition's photo":  {"+0 A look, 1 A ?, 2 B hat", "+1 A !, 3 B bye", "look ! hat bye"},
		"an old addition's word":   {"+0 A a, 1 A ok", "+1 A ok, 2 A b", "a ok ok b"},
		"two old whole exports":    {"+0 A a, 1 B b", "+60 A a, 61 B b", "a b"},
	} {
		if ab, ba := merged(c.a, c.b), merged(c.b, c.a); ab != c.want || ba != c.want {
			t.Errorf("%s: %q and %q, want %q", name, ab, ba, c.want)
		}
	}
}

func TestLaterExportsMendAnAlbum(t *testing.T) {
	for name, c := range map[string]struct {
		exports []string
		want    string
	}{
		"two parts":            {[]string{"1 A 3!", "1 A 1!"}, "3! 1!"},
		"and the whole":        {[]string{"1 A 3!", "1 A 1!", "1 A 1!, 1 A 2!, 1 A 3!"}, "1! 2! 3!"},
		"a part without it":    {[]string{"1 A ?, 1 A ?, 1 A ?", "1 A 3!", "1 A 1!, 1 A 2!, 1 A 3!"}, "1! 2! 3!"},
		"and a gap beside it":  {[]string{"0 A a, 1 A ?cat", "0 A a, 1 A 1!", "0 A a, 1 A 1!cat, 1 A ?"}, "a 1!cat ?"},
		"a caption on its own": {[]string{"0 A a, 1 A ?cat", "0 A a, 1 A 1!", "0 A a, 1 A 1!cat"}, "a 1!cat"},
	} {
		if got := merged(c.exports...); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestSecondsTellTheMessagesOfAMinuteApart(t *testing.T) {
	for name, c := range map[string]struct {
		exports []string
		want    string
	}{
		"the second gap":       {[]string{"1:2 A ?, 1:3 A ?", "1:3 A 5!"}, "? 5!"},
		"and then the first":   {[]string{"1:2 A ?, 1:3 A ?", "1:3 A 5!", "1:2 A 4!, 1:3 A ?"}, "4! 5!"},
		"the file comes first": {[]string{"1:3 A 5!", "1:2 A ?, 1:3 A ?"}, "? 5!"},
		"from the last on":     {[]string{"1:0 A ?, 1:2 A ?, 1:3 A ?", "1:3 A 3!", "1:2 A 2!", "1:0 A 1!"}, "1! 2! 3!"},
		"equal captions":       {[]string{"1:2 A ?cat, 1:3 A ?cat", "1:3 A 5!cat"}, "?cat 5!cat"},
		"equal texts":          {[]string{"1:9 A ok", "1:1 A ok, 1:5 A a, 1:9 A ok"}, "ok a ok"},
		"one second for all":   {[]string{"1:2 A 1!, 1:2 A ?", "1:2 A ?, 1:2 A 2!"}, "1! 2!"},
		"another zone":         {[]string{"0:5 A a, 0:6 A b, 1:2 A ?, 1:3 A ?", "60:5 B a, 60:6 B b, 61:3 B 5!"}, "a b ? 5!"},
		"clocks differ":        {[]string{"0:5 A a, 1:1 A 1!, 1:2 A ?", "0:6 A a, 1:2 A ?, 1:3 A 2!"}, "a 1! 2!"},
		"one has only minutes": {[]string{"1:0 A 1!, 1:7 A ?", "1 A ?, 1 A 2!"}, "1! 2!"},
	} {
		if got := merged(c.exports...); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// Each export is a part of one chat around its middle, from a phone with its own zone and names, with or without media.
func TestOverlappingExportsGiveTheirUnion(t *testing.T) {
	const size = 120
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 0))
		minutes, texts := make([]int, size), make([]string, size)
		for i := range size {
			minutes[i] = minutes[max(i-1, 0)] + []int{0, 0, 1, 2, 60, 1440}[r.IntN(6)]
			texts[i] = []string{"ok", fmt.Sprint("!p", i), fmt.Sprint("t", i), fmt.Sprint("t", i)}[r.IntN(4)]
		}
		want := make([]string, size)
		var exports []string
		for phone := range 4 {
			from, to, zone, hasMedia := r.IntN(50), size-r.IntN(50), 30*r.IntN(20), r.IntN(2) == 0
			from = slices.Index(minutes, minutes[from]) // the start of a minute
			var lines []string
			for i := from; i < to; i++ {
				text := texts[i]
				if text[0] == '!' && !hasMedia {
					text = "?"
				}
				if want[i] == "" || want[i] == "?" {
					want[i] = text
				}
				lines = append(lines, fmt.Sprintf("%d n%d-%d %s", minutes[i]+zone, phone/2, i%3, text))
			}
			exports = append(exports, strings.Join(lines, ", "))
		}
		if got, want := merged(exports...), strings.TrimSpace(strings.Join(want, " ")); got != want {
			t.Errorf("seed %d:\n got %s\nwant %s", seed, got, want)
		}
	}
}

func TestMentionsAndVotesMayChange(t *testing.T) {
	of := func(text string) Fingerprint { return FingerprintOf(demes.ImportedMessage{Text: text}, 0) }
	for texts, want := range map[[2]string]bool{
		{"hi @4915100000 !", "hi @\u2068Ben Ek\u2069 !"}:                                                                          true,
		{"POLL:\nWhen?\nOPTION: a (1 vote)\nOPTION: b (0 votes)", "POLL:\nWhen?\nOPTION: a (2 votes)\nOPTION: b (3 votes)"}:       true,
		{"location: https://maps.google.com/?q=52.5200066,13.404954", "Location: https://maps.google.com/?q=52.520007,13.404954"}: true,
		{"location: https://maps.google.com/?q=52.52,13.40", "location: https://maps.google.com/?q=52.53,13.40"}:                  false,
		{"eggs (6)", "eggs (12)"}: false,
		{"meet @5", "meet @6"}:    false,
	} {
		if (of(texts[0]).text == of(texts[1]).text) != want {
			t.Errorf("%q are equal: want %v", texts, want)
		}
	}
}

func TestAnEditReplacesNothingThatMayBeAnotherMessage(t *testing.T) {
	for name, c := range map[string]struct{ later, want string }{
		"no mark":        {"0 B a, 1 B b, 2 B c, 3:10 A six", "a b c five six"},
		"another author": {"0 B a, 1 B b, 2 B c, 3:10 B six^", "a b c five six"},
		"another second": {"0 B a, 1 B b, 2 B c, 3:20 A six^", "a b c five six"},
		"two candidates": {"0 B a, 1 B b, 2 B c, 3:10 A six^, 3:10 A seven^", "a b c five six seven"},
		"another chat":   {"0 B x, 1 B y, 2 B z, 3:10 A six^", "a x b y c z five six"},
	} {
		if got := merged("0 B a, 1 B b, 2 B c, 3:10 A five", c.later); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
