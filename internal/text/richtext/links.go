package richtext

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

// link is an address in a text, from its first byte to behind its last.
type link struct {
	from, to int
	scheme   string // what its text lacks to be complete
}

// links finds the addresses in a text. Only http, https and mailto become
// links; everything else stays text.
func links(text string) (found []link) {
	for at, sign := 0, -1; at < len(text); {
		if at > sign { // an address has a dot or colon, and no space
			next := strings.IndexAny(text[at:], ".:")
			if next < 0 {
				break
			}
			sign = at + next
			at += strings.LastIndexByte(text[at:sign], ' ') + 1
		}
		if r, size := utf8.DecodeRuneInString(text[at:]); !tokenize.InWord(r) {
			at += size
			continue
		}
		length, scheme, is := address(text[:at], text[at:])
		if is {
			found = append(found, link{at, at + length, scheme})
		}
		at += length
	}
	return found
}

// ParseLinks is like Parse, for a plain text: it reads only the addresses. It returns nil if there are none.
func ParseLinks(text string) []demes.TextNode {
	w, at := new(writer), 0
	for _, found := range links(text) {
		w.addPlain(text[at:found.from])
		at = found.from + w.link(text[found.from:found.to], found.scheme, false)
	}
	if at == 0 {
		return nil
	}
	w.addPlain(text[at:])
	isEmpty := func(node demes.TextNode) bool { return node.Text == "" }
	return []demes.TextNode{{Kind: demes.TextParagraph, Children: slices.DeleteFunc(w.nodes, isEmpty)}}
}

// address reads a text that begins with a word. If that is no address, the length is of what
// cannot contain one.
func address(before, text string) (length int, scheme string, is bool) {
	if at := beginning(text, "https://", "http://"); at > 0 {
		length, is = site(before, text, at)
		return length, "", is
	}
	if at := beginning(text, "mailto:"); at > 0 {
		length = at + tail(before, text[at:], true)
		return length, "", strings.Contains(strings.Trim(text[at:length], "@"), "@")
	}
	name := span(text[:min(len(text), maxHost)], func(r rune) bool { return tokenize.InWord(r) || strings.ContainsRune("._%+-'", r) })
	switch rest := text[name:]; {
	case strings.HasPrefix(rest, "://"):
		for _, known := range []string{"https", "http"} {
			if at := name - len(known); at > 0 && strings.EqualFold(text[at:name], known) && text[at-1] != '+' {
				return at, "", false
			}
		}
		return span(text, isPrinted), "", false
	case continues(before):
	case strings.HasPrefix(rest, "@"):
		if host := hostIn(rest[1:], tokenize.InWord); isKnown(host) {
			return name + 1 + len(host), "mailto:", true
		}
	case beginning(text, "www.") > 0:
		length, is = site(before, text, len("www."))
		return length, "https://", is
	default:
		if host := hostIn(text, tokenize.InWord); isKnown(host) {
			rest = text[len(host):]
			if strings.HasPrefix(rest, "/") || isBare(host) {
				return len(host) + afterHost(before, rest), "https://", true
			}
		}
	}
	word, _, _ := strings.Cut(text[:name], "..")
	word, _, _ = strings.Cut(word, "'")
	return len(word), "", false
}

// continues reports whether a word is a part of the path, number or name that stands before it.
func continues(before string) bool {
	return before != "" && strings.IndexByte(`@/\#=&%`, before[len(before)-1]) >= 0
}

// site reads an address whose host begins at a place. It refuses one with a user's name, which
// hides where it leads.
func site(before, text string, at int) (length int, is bool) {
	host := hostIn(text[at:], isWord)
	if host == "" {
		host = ipv6In(text[at:])
	}
	length = at + len(host)
	if user := span(text[length:min(len(text), length+maxHost)], inUser); host == "" || strings.HasPrefix(text[length+user:], "@") {
		return span(text, isPrinted), false
	}
	return length + afterHost(before, text[length:]), true
}

func inUser(r rune) bool { return tokenize.InWord(r) || strings.ContainsRune("-._~%!$&*+=:", r) }

// afterHost returns the length of the port, path, query and fragment with which a text begins.
func afterHost(before, text string) int {
	port := 0
	if strings.HasPrefix(text, ":") {
		if digits := span(text[1:], func(r rune) bool { return r >= '0' && r <= '9' }); digits > 0 && digits <= len("65535") {
			port = 1 + digits
		}
	}
	if beginning(text[port:], "/", "?", "#") == 0 {
		return port
	}
	return port + tail(before, text[port:], false)
}

// opening and closing are the brackets and quotation marks that an address can have in pairs.
var (
	opening = []rune("([{（［｛「『【〈《〔«“‘„")
	closing = []rune(")]}）］｝」』】〉》〕»”’“")
)

// tail returns how much of a text is the end of an address. As in Unicode's rules for link detection
// (UTS #58), some characters end an address, some belong to it only if more follows, and a closing
// bracket belongs to it if it was opened there.
func tail(before, text string, query bool) (length int) {
	var open []rune
	quoted := strings.HasSuffix(before, "'") || strings.HasSuffix(before, "‘")
	last := '/'
	for at, r := range text {
		_, size := utf8.DecodeRuneInString(text[at:])
		rest := text[at+size:]
		next, _ := utf8.DecodeRuneInString(rest)
		query = query || r == '?' || r == '#'
		switch pair := slices.Index(opening, r); {
		case len(open) > 0 && r == open[len(open)-1]:
			open, length = open[:len(open)-1], at+size
		case pair >= 0 && opensPair(last, r):
			open = append(open, closing[pair])
		case r == '\'' || r == '’':
			if quoted && !tokenize.InWord(next) || tokenize.InRun(next) {
				return length
			}
		case pair >= 0, slices.Contains(closing, r), endsAddress(last, r, next):
			return length
		case strings.ContainsRune(",.;!", r) && !query && continuesSentence(last, next, rest):
			return length // the sentence goes on without a space
		case !isTrailing(r, query):
			length = at + size
		}
		last = r
	}
	return length
}

// opensPair reports whether the opening bracket or quotation mark r, which follows last, is part of an address.
func opensPair(last, r rune) bool {
	afterSeparator := last == '_' || last == '='
	return r < utf8.RuneSelf || afterSeparator || tokenize.InRun(last)
}

// continuesSentence reports whether the text after a punctuation mark is no longer part of an address: it
// switches from ASCII to a script without spaces, or begins another address. The mark stands between last and
// next, and rest begins with next.
func continuesSentence(last, next rune, rest string) bool {
	switchesScript := last < utf8.RuneSelf && tokenize.InRun(next)
	return switchesScript || beginning(rest, "https://", "http://") > 0
}

// endsAddress reports whether a character ends an address, whatever comes later. Punctuation
// before an underscore and emoji after a slash are in the title of a page.
func endsAddress(last, r, next rune) bool {
	switch {
	case r < utf8.RuneSelf:
		return !isPrinted(r) || strings.ContainsRune("<>\"`", r)
	case r == '\u200c', r == '\u200d':
		return false
	case unicode.In(r, unicode.Terminal_Punctuation, unicode.Quotation_Mark), r == '…', r == '—':
		return next != '_'
	case r >= '←' && unicode.Is(unicode.So, r), r >= 0x1f000 && r <= 0x1faff:
		return isWord(last) || strings.ContainsRune(".,;:!?)", last)
	}
	return !isPrinted(r)
}

// isTrailing reports whether a character at the end of an address is rather the sentence's.
func isTrailing(r rune, query bool) bool {
	isEmphasis := r == '*' && !query
	isWidePunct := r >= utf8.RuneSelf && unicode.IsPunct(r)
	return strings.ContainsRune(".,;:!?~～〜\u200c\u200d", r) || isEmphasis || isWidePunct
}

func isPrinted(r rune) bool {
	return !unicode.IsSpace(r) && !unicode.In(r, unicode.Cc, unicode.Cf) && r != utf8.RuneError
}

// beginning returns the length of the one of some prefixes that a text has, in any case; 0 if none.
func beginning(text string, prefixes ...string) int {
	for _, prefix := range prefixes {
		if len(text) >= len(prefix) && strings.EqualFold(text[:len(prefix)], prefix) {
			return len(prefix)
		}
	}
	return 0
}

// span returns the length of the beginning of a text whose characters all belong.
func span(text string, belongs func(rune) bool) int {
	return len(text) - len(strings.TrimLeftFunc(text, belongs))
}
