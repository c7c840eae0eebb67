package parse

import (
	"maps"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/demes-chat/demes"
)

// quotedTitle matches what precedes a colon in such a notice as: Ann created group "Trip: 2024". It has several words
// and then a quotation that is still open.
var quotedTitle = regexp.MustCompile(`(?:\S \S+ ["“”„«»]|「)[^"“”„«»」]*$`)

// cutName splits a record into its author and the rest. WhatsApp's own lines have none, but may quote a title with a
// colon.
func cutName(text string) (name, rest string, found bool) {
	first, _, _ := strings.Cut(text, "\n")
	at := strings.Index(first+" ", ": ")
	if marked := strings.Index(first, ":"+leftToRight); marked > 0 && (at < 0 || marked < at) { // as an iPhone in Chinese has it
		at = marked
	}
	if at < 1 {
		return "", "", false
	}
	const quotes = `"“”„«»「」`
	name = first[:at]
	isInQuotes := strings.ContainsAny(name, quotes) && strings.ContainsAny(first[at:], quotes) && quotedTitle.MatchString(name)
	return name, strings.TrimPrefix(text[at+1:], " "), !isInQuotes && utf8.RuneCountInString(name) <= maxName
}

// titleWithColon returns the name before an iPhone's line about encryption, if that name has a colon. The line's mark
// shows where it ends.
func titleWithColon(first record, l *language) string {
	for _, mark := range []string{leftToRight, rightToLeft} {
		title, greeting, found := strings.Cut(first.rest, ": "+mark)
		isGreeting := l.isGreeting(greeting) || opensChat(first, mark+greeting)
		isLineWithColon := strings.Contains(title, ": ") && !strings.Contains(title, "\n")
		if found && isGreeting && isLineWithColon {
			return title
		}
	}
	return ""
}

// cutAuthor is like cutName, and knows the chat's title.
func (w *whatsApp) cutAuthor(text string) (name, rest string, found bool) {
	if rest, isUnderTitle := strings.CutPrefix(text, w.title+": "); isUnderTitle && w.title != "" {
		return w.title, rest, true
	}
	return cutName(text)
}

// maxNameRest is the longest part of a name after its colon, in bytes.
const maxNameRest = 40

// beginnings maps each name to whether all its messages go on with what may be the rest of a name with a colon, as
// "Work" does in "Work: Bo: text".
type beginnings map[string]bool

// add records a message.
func (b beginnings) add(name, body string) {
	mayGoOn, isKnown := b[name]
	if isKnown && !mayGoOn || len(b) > MaxPeople {
		return
	}
	more, _, hasMore := cutName(body)
	isUnlikeName := len(more) > maxNameRest || strings.ContainsFunc(more, isMark) || strings.HasPrefix(more, "<")
	b[strings.Clone(name)] = hasMore && !isUnlikeName
}

// longerNames returns the beginnings that are proven to be only a part of a name: in one message, nothing but
// WhatsApp's own words follows the second colon. Without such proof, the words before it stay in the text.
func (w *whatsApp) longerNames(b beginnings) (map[string]bool, error) {
	maps.DeleteFunc(b, func(_ string, mayGoOn bool) bool { return !mayGoOn })
	if len(b) == 0 {
		return nil, nil
	}
	isProven := map[string]bool{}
	err := w.records(func(r record) error {
		name, body, _ := cutName(r.rest)
		if !b[name] {
			return nil
		}
		more, after, _ := cutName(body)
		e := w.dialect.readBody(r, name+": "+more, after)
		isOnlyFile := (e.Missing || e.attached != "") && e.Text == ""
		// On an iPhone, what precedes a file may be its caption.
		if isOnlyFile && !w.dialect.isIPhone || e.leftOut == demes.LeftOutDeleted {
			isProven[strings.Clone(name)] = true
		}
		return nil
	})
	return isProven, err
}
