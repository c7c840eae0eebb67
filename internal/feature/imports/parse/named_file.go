package parse

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// The other files know how some languages write the line of a file. This one needs no language: a record that ends with
// the name of a file of the archive is a message with that file.

// These bound what is searched, in bytes.
const maxNamingLine, maxFileName = 1000, 255

// openers has the brackets that may enclose a file's name or the label behind it, by their closing halves.
var openers = map[rune]string{'>': "<", ')': "(", ']': "[", '＞': "＜", '）': "（", '］': "［", '〉': "〈", '》': "《", '】': "【", '」': "「", '»': "«"}

// naming is a line that ends with a file's name, perhaps with a label and brackets.
type naming struct {
	before, file string
	bracket      rune // the closing one; 0: there is none
}

// findNaming reads the first line of a text. file is "" unless it names one of which has reports true.
func findNaming(text string, has func(file string) bool) (n naming) {
	line, _, _ := strings.Cut(text, "\n")
	if len(line) > maxNamingLine || !strings.Contains(line, ".") {
		return n
	}
	line = trim(line)
	last, size := utf8.DecodeLastRuneInString(line)
	if at := strings.LastIndex(line, openers[last]); openers[last] != "" && at >= 0 {
		inside := line[at+len(openers[last]) : len(line)-size]
		line, n.bracket = trim(line[:at]), last
		_, n.file = cutFile(inside, has)
		if n.file == "" {
			n.file = leadingFile(inside, has)
		}
	}
	n.before = line
	if n.file == "" {
		n.before, n.file = cutFile(line, has)
	}
	return n
}

func endsInBracket(text string) bool {
	line, _, _ := strings.Cut(text, "\n")
	last, _ := utf8.DecodeLastRuneInString(trim(line))
	return openers[last] != ""
}

func isSeparator(r rune) bool { return !unicode.In(r, unicode.L, unicode.M, unicode.N) && r != '.' }

// cutFile splits off the longest name of a file with which a text ends.
func cutFile(text string, has func(file string) bool) (before, file string) {
	beginsWord := true
	for at, r := range text {
		if beginsWord && len(text)-at <= maxFileName && has(trim(text[at:])) {
			return text[:at], trim(text[at:])
		}
		beginsWord = isSeparator(r)
	}
	return text, ""
}

// leadingFile returns the longest name of a file with which a text begins, or "".
func leadingFile(text string, has func(file string) bool) (file string) {
	for at, r := range text {
		if isSeparator(r) && at <= maxFileName && has(trim(text[:at])) {
			file = trim(text[:at])
		}
	}
	return file
}

// mayBeTyped reports whether a person may have written this as a text, such as "the plan (see plan.pdf)".
func (n naming) mayBeTyped() bool {
	isEveryday := n.bracket == ')' || n.bracket == ']' || n.bracket == '）'
	return isEveryday && !madeByWhatsApp.MatchString(n.file)
}

// withNamedFile returns the message of a record that names a file, if e has missed that. Otherwise it returns e.
func (w *whatsApp) withNamedFile(e entry, r record) entry {
	isText := e.leftOut == "" && !e.Missing && !e.Doubtful
	isPlainText := isText && !endsInBracket(r.rest)
	if e.attached != "" || r.stamp == "" || isPlainText {
		return e
	}
	n := findNaming(r.rest, w.dialect.has)
	if n.file == "" || isText && n.mayBeTyped() {
		return e
	}
	name, caption := n.before, ""
	if at := strings.IndexAny(n.before, ":：﹕"); at > 0 {
		_, size := utf8.DecodeRuneInString(n.before[at:])
		name, caption = n.before[:at], n.before[at+size:]
	}
	_, more, _ := strings.Cut(r.rest, "\n")
	e = entry{attached: n.file}
	e.Name, e.Text = cleanName(name), trim(trim(caption)+"\n"+more)
	return e
}
