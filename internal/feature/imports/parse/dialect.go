package parse

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	leftToRight = "\u200e"
	rightToLeft = "\u200f"
)

// dialect is how one file words WhatsApp's own parts of a message.
type dialect struct {
	*language
	has      func(file string) bool
	isIPhone bool
	mark     string // the direction mark that an iPhone puts before its own words
	group    string // the name under which an iPhone writes its own lines; empty: none
	// These are learned from the file, and stand in for phrases that its language lacks. Empty: none was found.
	omittedTag, attachedLabel string
	probableNotices           map[markedLine]bool
}

// mediaWords occur in Android's words for a file that is left out.
var mediaWords = words(`m[eéí]di[aeoė]|medya|мед[иі][ая]|رسانه|وسائط|מדיה|媒[体體]|影音|メディア|미디어|मीडिया|মিডিয়া|phương tiện|สื่อ|πολυμέσ`)

// omittedWords are the stems of "omitted".
var omittedWords = words(`omit|omis|omess|ausgeschlossen|weggelassen|weggelaten|ocult|absent|pominię|utelat|uteläm|udeladt|jätetty|vynech|dahil edil|tidak disertakan|` +
	`без мед|отсутств|пропущ|حذف شد|استبعاد|استثناء|لم يتم إدراج|לא נכלל|הושמט|省略|忽略|略去|メディアなし|제외|के बिना`)

// maxLabels limits the different words in brackets that are counted.
const maxLabels = 1000

// habits collects the evidence for a dialect.
type habits struct {
	learned      dialect
	marks        map[string]int
	tags, labels map[string]int
	others       map[string]bool // up to two authors besides the group
	notices      noticeEvidence
}

func newHabits(l *language, isIPhone bool, has func(file string) bool) *habits {
	return &habits{
		learned: dialect{language: l, isIPhone: isIPhone, has: has},
		marks:   map[string]int{}, tags: map[string]int{}, labels: map[string]int{}, others: map[string]bool{},
		notices: noticeEvidence{map[markedLine]bool{}, map[string]bool{}},
	}
}

// leadingMark returns the direction mark with which a text begins, or "".
func leadingMark(text string) string {
	if r, size := utf8.DecodeRuneInString(text); r == '\u200e' || r == '\u200f' {
		return text[:size]
	}
	return ""
}

// add records the evidence in a message.
func (h *habits) add(r record, name, body string) {
	h.addMarks(r, name, body)
	h.notices.add(r, name, body)
	if len(h.tags)+len(h.labels) >= maxLabels {
		return
	}
	if tag := wholeTag(body); tag != "" && mediaWords.MatchString(tag) {
		h.tags[phraseOf(tag)]++
	}
	if file, label, _ := cutAttachment(body); file != "" && h.learned.has(file) {
		h.labels[phraseOf(label)]++
	}
}

// addMarks records which direction mark an iPhone uses, and whether the first name is the title of a group: that has
// the line about encryption, and never writes without a mark.
func (h *habits) addMarks(r record, name, body string) {
	d, mark := &h.learned, leadingMark(body)
	if mark != "" && (r.isFirst || leadingMark(r.stamp) == mark) {
		h.marks[strings.Clone(mark)]++
	}
	switch {
	case r.isFirst && mark != "" && d.isGreeting(body), opensChat(r, body):
		d.group = strings.Clone(name)
	case name != d.group && len(h.others) < 2:
		h.others[strings.Clone(name)] = true
	case name == d.group && mark == "":
		d.group = ""
	}
}

// minOmitted is how often unknown words in angle brackets must occur to be taken for a file that is left out.
const minOmitted = 5

// dialect returns what the evidence shows.
func (h *habits) dialect() *dialect {
	d := &h.learned
	d.mark = leftToRight
	if h.marks[rightToLeft] > h.marks[leftToRight] {
		d.mark = rightToLeft
	}
	if len(h.others) < 2 { // in a chat of two, that name is a person's
		d.group = ""
	}
	d.probableNotices = h.notices.probableNotices(d)
	isListed := func(list []string, seen map[string]int) bool {
		return slices.ContainsFunc(list, func(phrase string) bool { return seen[phrase] > 0 })
	}
	if !d.isIPhone && !isListed(d.omitted, h.tags) {
		d.omittedTag = h.omittedTag()
	}
	if !isListed(d.attached, h.labels) {
		d.attachedLabel = mostFrequent(h.labels)
	}
	return d
}

// omittedTag returns the words that stand for a file that is left out, or "". They say so, or are frequent in a language
// whose words for that are not known.
func (h *habits) omittedTag() string {
	saying := maps.Clone(h.tags)
	maps.DeleteFunc(saying, func(tag string, _ int) bool { return !omittedWords.MatchString(tag) })
	if len(saying) > 0 {
		return mostFrequent(saying)
	}
	if tag := mostFrequent(h.tags); h.learned.omitted == nil && h.tags[tag] >= minOmitted {
		return tag
	}
	return ""
}

// mostFrequent returns the key with the highest count, or "" if there is none.
func mostFrequent(counts map[string]int) (best string) {
	for _, key := range slices.Sorted(maps.Keys(counts)) {
		if counts[key] > counts[best] {
			best = key
		}
	}
	return best
}

// madeByWhatsApp matches the names that WhatsApp gives to files. Nobody has typed them.
var madeByWhatsApp = regexp.MustCompile(`^[A-Z]{3}-\d{8}-WA\d{4}|^\d{8}-|^\d{4}-\d\d-\d\d-[A-Z]+-\d+\.`)

// isFile reports whether a name is certainly that of a file that was sent.
func (d *dialect) isFile(name string) bool { return d.has(name) || madeByWhatsApp.MatchString(name) }
