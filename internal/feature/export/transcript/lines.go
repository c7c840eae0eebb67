package transcript

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// maxObjects limits the objects in one value, each of which takes far more memory than its two
// bytes. Braces in its text count too, and a message has half as many.
const maxObjects = 1 << 15

var errTail = errors.New("something was added after its end")

// spacedTime finds the space that RFC 3339 allows in a time, and Go does not.
var spacedTime = regexp.MustCompile(`("at": ?"[\d-]{10}) `)

// readLines verifies a file of JSON values. Programs may have indented them, or put them in a list.
func readLines(text *bufio.Reader, keep bool) (*Transcript, error) {
	values := newValues(text)
	values.inList = skipSpace(text) == '['
	if values.inList {
		_, _ = values.Token() // the bracket
	}
	m, err := values.read(keep)
	if err != nil {
		return m, err
	}
	if values.inList {
		if end, _ := values.Token(); end != json.Delim(']') {
			return nil, ErrCutOff
		}
	}
	if _, err := values.Token(); !errors.Is(err, io.EOF) {
		return nil, errTail
	}
	return m, nil
}

// values reads the header and the entries of a file.
type values struct {
	*json.Decoder
	limit          *io.LimitedReader
	inList, inPage bool
}

func newValues(text io.Reader) *values {
	limit := &io.LimitedReader{R: text, N: maxPiece}
	return &values{Decoder: json.NewDecoder(limit), limit: limit}
}

// read verifies each entry as it is decoded, and finally the readable fields of all lines against their proofs. If
// keep is set, the transcript retains the proofs.
func (v *values) read(keep bool) (*Transcript, error) {
	var header Header
	raw, err := v.next()
	if err == nil {
		err = json.Unmarshal(raw, &header)
	}
	switch {
	case header.Format > newestFormat:
		return nil, wire.ErrNewer
	case header.hasPages() && v.inPage:
		return nil, errIndexAlone
	case errors.Is(err, ErrCutOff):
		return nil, err
	case err != nil || header.Format == 0:
		return nil, ErrNoExport
	}
	m, err := begin(header)
	if err != nil {
		return nil, err
	}
	var proofs []Proof
	var said claims
	for v.more() {
		line, p, err := v.entry(m)
		if err != nil {
			return nil, err
		}
		if line == nil {
			continue
		}
		said.record(m, line, &p)
		if keep {
			proofs = append(proofs, p)
		}
	}
	if keep {
		m.proofs = listed(proofs)
	}
	if v.limit.N == 0 {
		return nil, ErrTooLarge
	}
	if v.inPage && !v.More() {
		return nil, ErrCutOff
	}
	if err := m.readSignatures(); err != nil {
		return nil, err
	}
	if !equivalentJSON(raw, marshal(m.Header)) || !said.verify(m) {
		return m, errShown
	}
	return m, nil
}

// claims are the readable fields of a file's lines, beside their proofs. They are verified at the end, because
// later entries can change what a line must contain.
type claims struct {
	sums  []demes.Hash   // of what each entry showed when it was read
	ahead map[int][]byte // the lines that differed then, for example by a reaction that comes later
}

// record saves what is needed to verify raw, the line of the latest entry, once all entries are read.
func (c *claims) record(m *Transcript, raw []byte, p *Proof) {
	i := len(c.sums)
	c.sums = append(c.sums, demes.Sum(marshal(m.lineOf(i, nil))))
	if equivalentJSON(raw, marshal(m.lineOf(i, p))) {
		return
	}
	if c.ahead == nil {
		c.ahead = map[int][]byte{}
	}
	c.ahead[i] = raw
}

// verify reports whether the readable fields of every line match what follows from all entries.
func (c *claims) verify(m *Transcript) bool {
	for i, sum := range c.sums {
		if raw := c.ahead[i]; raw != nil {
			if p, err := proofIn(raw); err != nil || !equivalentJSON(raw, marshal(m.lineOf(i, &p))) {
				return false
			}
		} else if demes.Sum(marshal(m.lineOf(i, nil))) != sum {
			return false
		}
	}
	return true
}

// more reports whether an object follows.
func (v *values) more() bool {
	v.limit.N = maxPiece
	if !v.More() {
		return false
	}
	return v.inList || skipSpace(bufio.NewReaderSize(v.Buffered(), 16)) == '{'
}

// entry verifies the next entry, and returns it as it is written. For a statement, it returns nil.
func (v *values) entry(m *Transcript) (raw []byte, p Proof, err error) {
	if raw, err = v.next(); errors.Is(err, ErrCutOff) || errors.Is(err, ErrTooLarge) {
		return nil, p, err
	} else if err == nil {
		isStatement, invalid := m.readStatement(raw)
		if isStatement {
			return nil, p, invalid
		}
		p, err = proofIn(raw)
	}
	if err != nil {
		return nil, p, fmt.Errorf("entry %d cannot be read; a program may have broken its line", m.index+1)
	}
	return raw, p, m.appendEntry(p)
}

// proofIn returns the proof in a line.
func proofIn(raw []byte) (Proof, error) {
	var l struct{ Proof Proof }
	err := json.Unmarshal(spacedTime.ReplaceAll(raw, []byte("${1}T")), &l)
	for i, change := range l.Proof.Changes {
		l.Proof.Changes[i].At = change.At.UTC() // as members sign it
	}
	return l.Proof, err
}

// endAfterMore is the text of the json.SyntaxError for an end that Decoder.More has met.
const endAfterMore = "unexpected end of JSON input"

// next returns the next value.
func (v *values) next() ([]byte, error) {
	var raw json.RawMessage
	switch err := v.Decode(&raw); {
	case err != nil && v.limit.N == 0, bytes.Count(raw, []byte("{")) > maxObjects:
		return nil, ErrTooLarge
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, io.EOF), err != nil && err.Error() == endAfterMore:
		return nil, ErrCutOff
	case err != nil:
		return nil, err
	case v.inPage && bytes.ContainsRune(raw, '<'): // a browser could take it for the end of the data, and show the rest
		return nil, errShown
	}
	return raw, nil
}

// equivalentJSON reports whether two JSON values differ only in their spaces, their escapes, the
// order of their fields, the zones of their times, and in how their letters are composed.
func equivalentJSON(found, want []byte) bool {
	if bytes.Equal(found, want) {
		return true
	}
	var wanted any
	return exactly(want).Decode(&wanted) == nil && matches(exactly(found), wanted)
}

func exactly(value []byte) *json.Decoder {
	decoder := json.NewDecoder(bytes.NewReader(value))
	decoder.UseNumber()
	return decoder
}

// matches reports whether the next JSON value equals want, which it consumes. It rejects duplicate fields, because
// programs disagree on which one applies.
func matches(found *json.Decoder, want any) bool {
	token, err := found.Token()
	if err != nil {
		return false
	}
	switch want := want.(type) {
	case string:
		text, is := token.(string)
		return is && norm.NFC.String(text) == norm.NFC.String(want)
	case time.Time:
		at, is := instant(token).(time.Time)
		return is && at.Equal(want)
	case []any:
		for _, item := range want {
			if token != json.Delim('[') || !matches(found, item) {
				return false
			}
		}
		return token == json.Delim('[') && matches(found, json.Delim(']'))
	case map[string]any:
		for token == json.Delim('{') && len(want) > 0 {
			key, _ := found.Token()
			name, _ := key.(string)
			field, has := want[name]
			if name == "at" || name == "sent_at" {
				field = instant(field)
			}
			if !has || !matches(found, field) {
				return false
			}
			delete(want, name)
		}
		return token == json.Delim('{') && matches(found, json.Delim('}'))
	}
	return token == want
}

// instant returns the time in a value that is one of RFC 3339, and otherwise the value.
func instant(value any) any {
	text, _ := value.(string)
	if at, err := time.Parse(time.RFC3339, strings.Replace(text, " ", "T", 1)); err == nil {
		return at
	}
	return value
}

// rest returns what follows the values.
func (v *values) rest() io.Reader { return io.MultiReader(v.Buffered(), v.limit) }
