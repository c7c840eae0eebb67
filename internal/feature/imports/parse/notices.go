package parse

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// An iPhone writes a notice like a message: under the name of the group or of the person whom it concerns, and with a
// direction mark before it. Dictated text can begin with that mark too. These rules tell them apart in any language:
//
//   - A marked line is certainly a notice if it stands under the group's name, or names its own author.
//   - It probably is one if it has the form of a call, if several people have it word for word, or if it consists mostly
//     of names and of the words of other notices. That does not count for somebody who evidently dictates.
//     Such a line is kept, as a doubtful one.

const (
	// maxMarkedLines and maxNoticeLength, in bytes, bound what is learned from.
	maxMarkedLines  = 20_000
	maxNoticeLength = 500
	// minGreetingLength is less than the line about encryption has in any language, in bytes.
	minGreetingLength = 80
	minNoticeWords    = 3
	// minDictated is how many different marked lines that are no notices show that their author dictates.
	minDictated = 5
)

// callForm matches such a line as "Voice call, No answer", where each part begins with a mark.
var callForm = regexp.MustCompile(`^\p{Cf}+[^\p{Cf}]{2,40}[,.،，、。] *[\x{200e}\x{200f}].{2,40}$`)

type markedLine struct{ name, body string }

// mayBeNotice is false for a poll, a place and an invitation, which have the mark too.
func (l markedLine) mayBeNotice() bool {
	return !strings.Contains(l.body, "\n") && !strings.Contains(l.body, "://")
}

// isDoubtful reports whether a body is probably WhatsApp's own. Android has no mark that would prove it.
func (d *dialect) isDoubtful(name, body string) bool {
	return d.probableNotices[markedLine{name, body}] || !d.isIPhone && isAdminDeletion(body)
}

var adminWord = words(`\b(?:admin|amministrat|beheerder)|админ`)

// isAdminDeletion reports whether a line names an admin, and has all words of a phrase for a deleted message. The
// wording of the rest differs between languages and releases.
func isAdminDeletion(line string) bool {
	if phraseOf(line) == "" || strings.Contains(line, "\n") || !adminWord.MatchString(line) {
		return false
	}
	has := vocabulary{}
	has.add(line)
	fits := func(phrase string) bool {
		return !slices.ContainsFunc(wordsOf(phrase), func(word string) bool { return !has[word] })
	}
	return slices.ContainsFunc(languages, func(l *language) bool { return slices.ContainsFunc(l.deleted, fits) })
}

func (d *dialect) isCertainNotice(l markedLine) bool {
	first, _, _ := strings.Cut(trim(l.body), d.mark)
	isListed := func(list []string) bool { return isPhrase(list, strings.TrimRight(first, ", ")) }
	isKnownPhrase := slices.ContainsFunc([][]string{d.calls, d.missedCalls, d.deleted, d.waiting}, isListed)
	readsAsNotice := isKnownPhrase || mentions(l.body, l.name) || securityWords.MatchString(l.body)
	return l.name == d.group || l.mayBeNotice() && readsAsNotice
}

// mentions reports whether a text has a name, and not only within a longer word.
func mentions(text, name string) bool {
	plain := func(s string) string { return strings.Join(strings.Fields(withoutMarks(s)), " ") }
	text, name = plain(text), strings.TrimLeft(plain(name), "~ ")
	// Scripts without case, such as Chinese and Hebrew, join other words to a name.
	isCased := func(r rune, _ int) bool { return unicode.IsLower(r) || unicode.IsUpper(r) }
	for name != "" && name != text {
		before, after, found := strings.Cut(text, name)
		if !found {
			break
		}
		if !isCased(utf8.DecodeLastRuneInString(before)) && !isCased(utf8.DecodeRuneInString(after)) {
			return true
		}
		text = after
	}
	return false
}

// opensChat reports whether a record has the form of an iPhone's first line, about encryption.
func opensChat(r record, body string) bool {
	isMarked := leadingMark(body) != "" && leadingMark(r.stamp) == ""
	isLongLine := len(body) >= minGreetingLength && markedLine{body: body}.mayBeNotice()
	return r.isFirst && isMarked && isLongLine
}

// noticeEvidence collects the marked lines and the names of a file.
type noticeEvidence struct {
	lines map[markedLine]bool
	names map[string]bool
}

func (e noticeEvidence) add(r record, name, body string) {
	if !e.names[name] && len(e.names) < MaxPeople {
		e.names[strings.Clone(name)] = true
	}
	isGreetingOrFile := r.isFirst || leadingMark(r.stamp) != ""
	isCandidate := leadingMark(body) != "" && !isGreetingOrFile && markedLine{name, body}.mayBeNotice()
	if isCandidate && len(body) <= maxNoticeLength && len(e.lines) < maxMarkedLines {
		e.lines[markedLine{name, body}] = true
	}
}

// probableNotices returns the marked lines that are notices by the second rule.
func (e noticeEvidence) probableNotices(d *dialect) map[markedLine]bool {
	authors := map[string]int{}
	for line := range e.lines {
		authors[line.body]++
	}
	isStock := func(body string) bool { return authors[body] > 1 && len(wordsOf(body)) >= minNoticeWords }
	known := vocabulary{}
	for name := range e.names {
		known.add(name)
	}
	var doubtful []markedLine
	for line := range e.lines {
		if d.isCertainNotice(line) {
			known.add(line.body)
		} else if strings.HasPrefix(line.body, d.mark) {
			doubtful = append(doubtful, line)
		}
	}
	probable, dictated := map[markedLine]bool{}, map[string]int{}
	for _, line := range doubtful {
		probable[line] = callForm.MatchString(line.body) || isStock(line.body) || known.covers(line.body)
		if !probable[line] {
			dictated[line.name]++
		}
	}
	for line := range probable {
		probable[line] = probable[line] && dictated[line.name] < minDictated
	}
	return probable
}

type vocabulary map[string]bool

func wordsOf(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsMark(r) })
}

func (v vocabulary) add(text string) {
	for _, word := range wordsOf(text) {
		v[word] = true
	}
}

// covers reports whether more than two thirds of a text's words are known.
func (v vocabulary) covers(text string) bool {
	all := wordsOf(text)
	count := len(all)
	unknown := len(slices.DeleteFunc(all, func(word string) bool { return v[word] }))
	return count >= minNoticeWords && 3*unknown < count
}
