package richtext

import (
	"net/url"
	"regexp"
	"strings"
	"unicode/utf8"
)

// link is an address in a text, from its first byte to behind its last.
type link struct {
	from, to int
	href     string
}

// Addresses with a scheme, then e-mail addresses and host names as people type
// them. Names of files look the same, so that only endings count that no
// common kind of file has.
var candidate = regexp.MustCompile(`(?i)(?:https?://|mailto:|www\.)[^\s<>"'` + "`" + `\x{2018}-\x{201f}]+` +
	`|(?:[a-z0-9][a-z0-9._%+-]*@)?(?:[a-z0-9-]+\.)+(?:` + endings + `)\b(?:[/?#:][^\s<>"'` + "`" + `\x{2018}-\x{201f}]*)?`)

const endings = `com|org|net|edu|gov|int|info|biz|app|dev|io|chat|eu|ac|at|au|be|br|ca|ch|cn|cz|de|dk|es|fi|fr|gr|hu|ie|il|in|ir|is|it|jp|kr|lu|mx|nl|no|nz|pt|ro|ru|se|si|sk|tr|tv|ua|uk|us|za|test|example`

// links finds the addresses in a text. Only http, https and mailto become
// links; everything else stays text.
func links(text string) []link {
	var found []link
	for _, place := range candidates(text) {
		if before, _ := utf8.DecodeLastRuneInString(text[:place[0]]); place[0] > 0 && (isWord(before) || strings.ContainsRune("@/._-:#?=&%+", before)) {
			continue
		}
		address := withoutEnd(text[place[0]:place[1]])
		if href, ok := href(address); ok {
			found = append(found, link{place[0], place[0] + len(address), href})
		}
	}
	return found
}

// candidates returns where candidate matches. That search is slow, so it gets only the words with a dot
// or a colon before their end: every address has one, and none has a space.
func candidates(text string) (places [][]int) {
	for at := 0; at < len(text); at++ {
		word := text[at:]
		if end := strings.IndexAny(word, " \t\n\f\r"); end >= 0 {
			word = word[:end]
		}
		if mark := strings.IndexAny(word, ".:"); mark >= 0 && mark < len(word)-1 {
			for _, place := range candidate.FindAllStringIndex(word, -1) {
				places = append(places, []int{at + place[0], at + place[1]})
			}
		}
		at += len(word)
	}
	return places
}

// withoutEnd leaves out what ends the sentence, not the address: dots, commas,
// marks, and brackets that were opened before it.
func withoutEnd(address string) string {
	const ends = ".,;:!?*_~…"
	address = strings.TrimRight(address, ends)
	for _, pair := range []string{"()", "[]", "{}"} {
		extra := strings.Count(address, pair[1:]) - strings.Count(address, pair[:1])
		for ; extra > 0 && strings.HasSuffix(address, pair[1:]); extra-- {
			address = strings.TrimRight(address[:len(address)-1], ends)
		}
	}
	return address
}

// href completes an address, and refuses one that hides where it leads.
func href(address string) (string, bool) {
	full := address
	if lower := strings.ToLower(address); !strings.HasPrefix(lower, "http://") && !strings.HasPrefix(lower, "https://") && !strings.HasPrefix(lower, "mailto:") {
		full = "https://" + address
		if at := strings.IndexByte(address, '@'); at > 0 && !strings.ContainsAny(address[:at], "/?#") {
			full = "mailto:" + address
		}
	}
	u, err := url.Parse(full)
	if err != nil || u.User != nil {
		return "", false
	}
	if u.Scheme == "mailto" {
		return full, strings.Contains(u.Opaque, "@")
	}
	return full, u.Hostname() != ""
}
