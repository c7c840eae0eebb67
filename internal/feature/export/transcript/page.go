package transcript

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/html"
	"golang.org/x/text/unicode/norm"
)

// A page is compared with the one that follows from its proof, tag by tag and text by text, as a
// browser reads them. Only what cannot change what it shows is left out of the comparison. So a
// page that was saved again verifies, and one with any other tag, attribute or style does not.

const (
	// maxHead limits what stands before the chat in a page. An export has 2 KB there.
	maxHead = 64 << 10
	// maxTags limits the tags of a page. A message has 10, and a poll up to 70.
	maxTags = 70 * MaxEntries
)

var (
	// implied are the tags that a browser adds by itself, and writes when it saves a page.
	implied = []string{"<head>", "</head>", "<body>", "</body>", "</html>"}
	// savedFrom is the comment that a browser adds.
	savedFrom = regexp.MustCompile(`^<!-- saved from url=\(\d{4}\)[^\s<>]* -->$`)
	// unicodeTag finds the ways to name the encoding. Browsers read a page in UTF-16 by its first bytes.
	unicodeTag = regexp.MustCompile(`(?i)^<meta (charset="utf-(8|16)"|content="text/html; ?charset=utf-(8|16)" http-equiv="content-type")>$`)
)

// readPage verifies a page.
func readPage(text *bufio.Reader, keep bool) (*Transcript, error) {
	found, data, err := digestPage(text)
	if err != nil {
		return nil, err
	}
	values := newValues(data)
	values.inPage = true
	m, err := values.read(keep)
	if err != nil {
		return m, err
	}
	end := found.readEnd(values.rest())
	want, _, _ := digestPage(newShown(m)) // a page that cannot be read matches none
	switch {
	case !bytes.Equal(found.words.Sum(nil), want.words.Sum(nil)):
		return m, errShown
	case end != nil:
		return nil, end
	case !bytes.Equal(found.all.Sum(nil), want.all.Sum(nil)):
		return m, ErrRestyled
	}
	return m, nil
}

// pageDigest holds hashes of what an HTML page shows, so that a large page needs no memory.
type pageDigest struct {
	all   hash.Hash // of its tags and texts
	words hash.Hash // of the texts in its main part, without spaces

	last            string // tag
	inMain, hasMain bool
	inText          bool // in a paragraph, whose spaces and lines are shown as they are
}

// digestPage hashes an HTML page up to its data block, and returns a reader of the rest.
func digestPage(page io.Reader) (l *pageDigest, data io.Reader, err error) {
	l = &pageDigest{all: sha256.New(), words: sha256.New()}
	tokens := html.NewTokenizer(page)
	tokens.SetMaxBuf(maxPiece)
	for head, tags := 0, 0; tags <= maxTags; {
		kind := tokens.Next()
		if !l.hasMain {
			head += len(tokens.Raw())
		}
		switch {
		case head > maxHead, kind == html.ErrorToken && !l.inMain:
			return l, nil, ErrNoExport
		case errors.Is(tokens.Err(), html.ErrBufferExceeded):
			return l, nil, ErrTooLarge
		case kind == html.ErrorToken:
			return l, nil, ErrCutOff
		case kind == html.TextToken:
			l.text(string(tokens.Text()))
			continue
		}
		tags++
		l.tag(tagText(tokens, kind))
		if l.hasMain && l.last+"\n" == dataBegin {
			return l, io.MultiReader(bytes.NewReader(tokens.Buffered()), page), nil
		}
	}
	return l, nil, ErrTooLarge
}

// tagText writes a tag in one way: in small letters, and with its attributes in order and in quotes.
func tagText(tokens *html.Tokenizer, kind html.TokenType) string {
	switch kind {
	case html.CommentToken:
		return string(tokens.Raw())
	case html.DoctypeToken:
		return strings.ToLower(string(tokens.Raw()))
	}
	token := tokens.Token()
	if kind == html.SelfClosingTagToken && token.Data == "meta" {
		token.Type = html.StartTagToken
	}
	slices.SortStableFunc(token.Attr, func(a, b html.Attribute) int { return strings.Compare(a.Key, b.Key) })
	return token.String()
}

func (l *pageDigest) tag(tag string) {
	if !l.inMain && (slices.Contains(implied, tag) || savedFrom.MatchString(tag)) {
		return
	}
	if !l.hasMain && unicodeTag.MatchString(tag) {
		tag = `<meta charset="utf-8">`
		if tag == l.last { // Firefox adds a second one
			return
		}
	}
	l.last = tag
	switch {
	case tag == "<main>" || tag == "</main>":
		l.inMain, l.hasMain = tag == "<main>", true
	case tag == "<p>" || tag == "</p>" || strings.HasPrefix(tag, "<p "):
		l.inText = tag != "</p>"
	}
	l.hashToken("tag", tag)
}

func (l *pageDigest) text(text string) {
	if l.last != "<style>" { // where a look-alike is not the same
		text = norm.NFC.String(text)
	}
	if l.inMain {
		_, _ = io.WriteString(l.words, strings.Join(strings.Fields(text), "")) // a hash gives no error
	}
	switch {
	case l.inText: // editors drop the spaces at the end of a line
		lines := strings.Split(text, "\n")
		for i := range len(lines) - 1 {
			lines[i] = strings.TrimRight(lines[i], " \t")
		}
		l.hashToken("text", strings.Join(lines, "\n"))
	case !isBlank(text):
		l.hashToken("text", oneSpace(text))
	}
}

// oneSpace returns a text with one space wherever it has blanks, as a browser shows it.
func oneSpace(text string) string {
	return strings.Join(strings.FieldsFunc("."+text+".", func(r rune) bool { return strings.ContainsRune(space, r) }), " ")
}

// hashToken adds a tag or a text to the hash of the whole page.
func (l *pageDigest) hashToken(kind, text string) {
	_, _ = fmt.Fprintf(l.all, "%s %d %s", kind, len(text), text)
}

// readEnd reads what follows the data of a page. Nothing there is shown.
func (l *pageDigest) readEnd(rest io.Reader) error {
	tokens, closed := html.NewTokenizer(io.LimitReader(rest, maxHead+1)), false
	for size := 0; size <= maxHead; size += len(tokens.Raw()) {
		switch kind := tokens.Next(); {
		case kind == html.ErrorToken && !closed:
			return ErrCutOff
		case kind == html.ErrorToken && len(tokens.Raw()) == 0:
			return nil
		case kind == html.TextToken && isBlank(string(tokens.Raw())):
		case kind == html.TextToken || kind == html.ErrorToken:
			return errTail
		case !closed:
			closed = tagText(tokens, kind)+"\n" == dataEnd
			if !closed {
				return errTail
			}
		default:
			l.tag(tagText(tokens, kind))
		}
	}
	return errTail
}
