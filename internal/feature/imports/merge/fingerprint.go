package merge

import (
	"crypto/sha256"
	"encoding/binary"
	"regexp"
	"strings"
	"unicode"

	"github.com/demes-chat/demes"
)

// kind says what a message has besides its text. Of two copies of a message, the higher kind is the more complete.
type kind uint8

const (
	onlyText    kind = iota
	placeholder      // an export without media lacks the file, and often its caption
	onlyCaption
	withFile
)

// Fingerprint is what recognises a message in another export. Exports have no ids.
type Fingerprint struct {
	At         int64 // Unix seconds
	text, name uint64
	Number     int32 // in its import
	kind       kind
}

// fileNames matches the first lines of a caption if they name a file. An import shows the name of one that is missing.
var fileNames = regexp.MustCompile(`^(?:.+\.\w{1,8}(?:\n|$))+`)

// These change between two exports: a mention has a number or a contact's name, and a poll gets more votes.
var (
	mention = regexp.MustCompile(`@(?:\d{6,}|\x{2068}[^\x{2069}\n]{0,100}\x{2069}+)`)
	votes   = regexp.MustCompile(`(?m)(\n(?:-|\S+:) .*) \(\d+(?: \pL+)?\)$`)
)

func stableText(text string) string {
	if strings.Contains(text, "@") {
		text = mention.ReplaceAllString(text, "@")
	}
	if strings.HasSuffix(text, ")") {
		text = votes.ReplaceAllString(text, "$1")
	}
	return text
}

// FingerprintOf returns the fingerprint of a message.
func FingerprintOf(m demes.ImportedMessage, hasFile bool) Fingerprint {
	m.Text = stableText(m.Text)
	f := Fingerprint{At: m.SentAt.Unix(), text: hashText(m.Text), name: hashText(m.Name), Number: int32(m.Number)}
	if hasFile || m.Missing {
		f.text = hashText(fileNames.ReplaceAllString(m.Text, ""))
	}
	switch {
	case hasFile:
		f.kind = withFile
	case m.Missing && m.Text == "":
		f.kind = placeholder
	case m.Missing:
		f.kind = onlyCaption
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

// content is equal for all copies of a message. It is 0 for any with a file.
func (f Fingerprint) content() uint64 {
	if f.kind == onlyText {
		return f.text
	}
	return 0
}

// Digest is equal for exports that have the same messages, with or without media and under any names.
func Digest(export []Fingerprint) demes.Hash {
	all := make([]byte, 0, 16*len(export))
	for _, f := range export {
		all = binary.BigEndian.AppendUint64(all, uint64(f.minute()))
		all = binary.BigEndian.AppendUint64(all, f.content())
	}
	return demes.Sum(all)
}
