package parse

import (
	"cmp"
	"hash/fnv"
	"io"
	"maps"
	"strconv"
	"strings"
	"unicode"

	"github.com/demes-chat/demes"
)

// An export has no ids, so a message is recognised by its minute, author and text. Equal messages count as often as
// they occur.

// knownMessages is the multiset of the messages that earlier imports have.
type knownMessages struct {
	counts map[uint64]int32
	// names are those of the later export. An earlier message by another name matches any, because contacts get renamed.
	names map[string]bool
}

// What a message has besides its text.
const (
	onlyText    = "text"
	withFile    = "file"
	withMissing = "missing"
	withAnyFile = "any" // whatever its caption, which an export without media lacks
)

// key identifies a message. Spaces, direction marks and formatting do not count, since releases differ in them.
func (k *knownMessages) key(m demes.ImportedMessage, kind string) uint64 {
	if !k.names[m.Name] {
		m.Name = ""
	}
	text := strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) || strings.ContainsRune("*_~|`>", r) {
			return -1
		}
		return r
	}, m.Text)
	if kind == withAnyFile {
		text = ""
	}
	hash := fnv.New64a()
	_, _ = io.WriteString(hash, strconv.FormatInt(m.SentAt.Unix()/60, 10)+kind+m.Name+"\n"+text) // never fails
	return hash.Sum64()
}

// add counts the messages of an earlier import.
func (k *knownMessages) add(b *Bundle) error {
	for at := range b.Pages {
		page, err := b.page(at)
		if err != nil {
			return err
		}
		for _, m := range page {
			switch {
			case m.File != nil:
				k.counts[k.key(m.ImportedMessage, withFile)]++
				k.counts[k.key(m.ImportedMessage, withAnyFile)]++
			case m.Missing:
				k.counts[k.key(m.ImportedMessage, withMissing)]++
			default:
				k.counts[k.key(m.ImportedMessage, onlyText)]++
			}
		}
	}
	return nil
}

// matcher returns a copy for one pass over an export. It returns nil if k is nil.
func (k *knownMessages) matcher() *knownMessages {
	if k == nil {
		return nil
	}
	return &knownMessages{maps.Clone(k.counts), k.names}
}

// consume removes one occurrence of a message from the set, and reports whether there was one. A message with its file
// is new if it was imported only without.
func (k *knownMessages) consume(m demes.ImportedMessage, hasFile bool) bool {
	if k == nil {
		return false
	}
	kinds := []string{onlyText}
	switch {
	case hasFile:
		kinds = []string{withFile}
	case m.Missing && m.Text == "":
		kinds = []string{withMissing, withAnyFile}
	case m.Missing:
		kinds = []string{withMissing, withFile}
	}
	renamed := m
	renamed.Name = ""
	for _, kind := range kinds {
		for _, key := range []uint64{k.key(m, kind), k.key(renamed, kind)} {
			if k.counts[key] > 0 {
				k.counts[key]--
				return true
			}
		}
	}
	return false
}

// Without returns the export without the messages that the given imports have. Summary.Known counts those. Its authors
// keep their accounts, or else get those of the imports.
func (e *Export) Without(earlier ...*Bundle) (*Export, error) {
	known := &knownMessages{counts: map[uint64]int32{}, names: map[string]bool{}}
	accounts := map[string]string{}
	for _, a := range e.Summary.Authors {
		known.names[a.Name], accounts[a.Name] = true, a.Account
	}
	for _, b := range earlier {
		for _, a := range b.Summary.Authors {
			accounts[a.Name] = cmp.Or(accounts[a.Name], a.Account)
		}
		if err := known.add(b); err != nil {
			return nil, err
		}
	}
	rest := &Export{Summary: e.Summary, source: e.source, files: e.files, known: known}
	if err := rest.count(); err != nil {
		return nil, explain(err)
	}
	for i, a := range rest.Summary.Authors {
		rest.Summary.Authors[i].Account = accounts[a.Name]
	}
	return rest, nil
}
