package transcript

import (
	"flag"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
)

var addsMarks = flag.Bool("add-marks", false, "write the sums of a format that has none yet")

// markPieces must not change, because the stored sums are of texts that consist of them.
var markPieces = strings.Split("*|**|***|_|__|~|~~|`|``|```|\n```\n|\n|\n\n|\r\n| | | | |\\|>|\n> |\n>|\n- |\n* |\n• |\n1. |\n2) |\n3. |"+
	"word|Word|init|.py|x|2|é|слово|كلمة|शब्द|中文|日本語|🙂|❤️|\u200c|\u00a0|@|＠|@Ann|.|..|,|!|?|:|;|'|’|\"|(|)|[|]|「|」|«|»|<|&|=|#|/|-|。|"+
	"https://|http://|www.|mailto:|example.org|example.com/a_b_|bücher.de|a@example.org|:8080|[::1]|ftp://|geo:52.5,13.4 |-_-|^_^|*_*|>.<|¯\\_(ツ)_/¯", "|")

func textsWithMarks() (texts []string) {
	pieces := append([]string{"|", "||", "||"}, markPieces...)
	random := rand.NewPCG(1, 2) // whose stream Go keeps
	for range 4000 {
		var text strings.Builder
		for range 2 + random.Uint64()%16 {
			text.WriteString(pieces[random.Uint64()%uint64(len(pieces))])
		}
		texts = append(texts, text.String())
	}
	return texts
}

// If this fails, saved chats no longer verify. Give the change a new richtext.Version, and that a new format.
func TestEachFormatReadsMarksAsItAlwaysHas(t *testing.T) {
	texts := textsWithMarks()
	for _, format := range slices.Sorted(maps.Keys(marksOf)) {
		var sums []string
		for _, text := range texts {
			w := &pageWriter{Locale: &Locale{}, of: &Transcript{Header: Header{Format: format}}}
			w.text(text)
			w.WriteString(w.preview(text))
			sums = append(sums, fmt.Sprintf("%04x", uint16(crc32.ChecksumIEEE(w.Bytes()))))
		}
		path := fmt.Sprintf("testdata/marks-%d.sums", format)
		stored, err := os.ReadFile(path)
		if os.IsNotExist(err) && *addsMarks {
			stored = []byte(strings.Join(sums, " ") + "\n")
			err = os.WriteFile(path, stored, 0o644)
		}
		want := strings.Fields(string(stored))
		if err != nil || len(want) != len(texts) {
			t.Fatalf("%s has %d sums: %v", path, len(want), err)
		}
		for i, text := range texts {
			if sums[i] != want[i] {
				t.Fatalf("format %d shows %q differently now", format, text)
			}
		}
	}
}
