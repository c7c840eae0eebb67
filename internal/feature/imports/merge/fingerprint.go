package merge

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/demes-chat/demes"
)

// kind says what a message has besides its text.
type kind uint8

const (
	onlyText    kind = iota
	missingFile      // as in an export without media
	withFile
)

// label says what the text of a message with a file is. An export may lack the caption.
type label uint8

const (
	noLabel label = iota
	fileName
	caption
)

// FileSum identifies a file by its content without metadata. The zero value stands for no file.
type FileSum uint64

// Fingerprint is what recognises a message in another export. Most exports have no ids.
type Fingerprint struct {
	At         int64 // Unix seconds
	text, name uint64
	literal    uint64 // text, before a place is normalised: persisted digests have this one
	File       FileSum
	Number     int32  // in its import
	sourceID   uint32 // the low bits of its id in the other messenger; 0: none
	changedAt  uint32 // Unix seconds of its last edit, or a later time; 0: never. See dateEdits
	plainName  uint32 // the low bits of the hash of its name without a namesake's number; 0: it has none
	isEdited   bool
	IsDoubtful bool
	kind       kind
	label      label
	ordinal    uint8 // how many files directly precede it in its minute; see numberAlbums
}

// fileNames matches the first lines of a caption if they name a file. An import shows the name of one that is missing,
// and an iPhone adds a document's number of pages.
var fileNames = regexp.MustCompile(`^(?:[^\n/]+\.\w{1,8}\p{Cf}*(?: • [^\n]{1,30})?(?:\n|$))+`)

// These change between two exports: a mention has a number or a contact's name, and a poll gets more votes.
var (
	mention = regexp.MustCompile(`@(?:\d{6,}|\x{2068}[^\x{2069}\n]{0,100}\x{2069}+)`)
	votes   = regexp.MustCompile(`(?m)(\n(?:-|\S+:) .*) \(\d+(?: \pL+)?\)$`)
)

// place matches WhatsApp's text for a place, whose first word and number of decimals depend on the phone.
var place = regexp.MustCompile(`^[^\n:]{1,30}: ?https://maps\.google\.com/\?q=(-?\d+\.\d+),(-?\d+\.\d+)$`)

func stableText(text string) string {
	if strings.Contains(text, "@") {
		text = mention.ReplaceAllString(text, "@")
	}
	if strings.HasSuffix(text, ")") {
		text = votes.ReplaceAllString(text, "$1")
	}
	return text
}

// placeIn returns the coordinates of a place to about 100 m, or "" if the text is no place.
func placeIn(text string) string {
	if !strings.Contains(text, "/?q=") {
		return ""
	}
	parts := place.FindStringSubmatch(text)
	if parts == nil {
		return ""
	}
	latitude, _ := strconv.ParseFloat(parts[1], 64) // the pattern admits only numbers
	longitude, _ := strconv.ParseFloat(parts[2], 64)
	return fmt.Sprintf("geo:%.3f,%.3f", latitude, longitude)
}

// FingerprintOf returns the fingerprint of a message with the given file. Its text must have no escapes.
func FingerprintOf(m demes.ImportedMessage, file FileSum) Fingerprint {
	text := stableText(m.Text)
	f := Fingerprint{At: m.SentAt.Unix(), name: hashText(m.Name), File: file, Number: int32(m.Number)}
	f.sourceID, f.isEdited, f.IsDoubtful = uint32(m.SourceID), m.Edited, m.Doubtful
	if !m.ChangedAt.IsZero() {
		f.changedAt = uint32(m.ChangedAt.Unix())
	}
	if name, _, isNamesake := strings.CutLast(m.Name, " #"); isNamesake {
		f.plainName = uint32(hashText(name))
	}
	switch {
	case file != 0:
		f.kind = withFile
	case m.Missing:
		f.kind = missingFile
	default:
		f.literal = hashText(text)
		f.text = f.literal
		if coordinates := placeIn(text); coordinates != "" {
			f.text = hashText(coordinates)
		}
		return f
	}
	ownWords := fileNames.ReplaceAllString(text, "")
	f.text = hashText(ownWords)
	switch {
	case ownWords != "":
		f.label = caption
	case text != "":
		f.label = fileName
	}
	return f
}

// hashText ignores spaces, direction marks and formatting, since phones and releases differ in them.
func hashText(text string) uint64 {
	sum := sha256.Sum256([]byte(strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) || strings.ContainsRune("*_~|`>", r) {
			return -1
		}
		return r
	}, text)))
	return binary.BigEndian.Uint64(sum[:])
}

func (f Fingerprint) minute() int64 { return f.At / 60 }

// second returns the second within the minute. It is 0 throughout an export that has only minutes.
func (f Fingerprint) second() int64 { return f.At % 60 }

// content is equal for all copies of a message. It is 0 for any with a file.
func (f Fingerprint) content() uint64 {
	if f.kind == onlyText {
		return f.text
	}
	return 0
}

// IsText reports whether the message has no file, and lacks none.
func (f Fingerprint) IsText() bool { return f.kind == onlyText }

// compareCompleteness orders two copies of a message. The greater one has more of it.
func (f Fingerprint) compareCompleteness(other Fingerprint) int {
	return cmp.Or(cmp.Compare(f.kind, other.kind), cmp.Compare(f.label, other.label))
}

// continuesAlbum reports whether both messages are files that one person sent in one minute.
func (f Fingerprint) continuesAlbum(previous Fingerprint) bool {
	areFiles := !f.IsText() && !previous.IsText()
	return areFiles && f.name == previous.name && f.minute() == previous.minute()
}

// numberAlbums sets the ordinals of an export's files.
func numberAlbums(export []Fingerprint) {
	for i := 1; i < len(export); i++ {
		if export[i].continuesAlbum(export[i-1]) {
			export[i].ordinal = export[i-1].ordinal + 1
		}
	}
}

// Digest is equal for exports that have the same messages, with or without media and under any names.
func Digest(export []Fingerprint) demes.Hash {
	all := make([]byte, 0, 16*len(export))
	for _, f := range export {
		all = binary.BigEndian.AppendUint64(all, uint64(f.minute()))
		all = binary.BigEndian.AppendUint64(all, f.literal)
	}
	return demes.Sum(all)
}
