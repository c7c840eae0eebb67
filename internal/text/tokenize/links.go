package tokenize

import "strings"

// MayLink reports whether a text may have a web address: it has "://", or a dot inside a word.
// The search index notes that. The real rules for links would not do there: they change with the
// list of domains, and a row can be deleted only with the terms that it was made with.
func MayLink(text string) bool {
	for word := range strings.FieldsSeq(text) {
		if strings.Contains(strings.Trim(word, "."), ".") || strings.Contains(word, "://") {
			return true
		}
	}
	return false
}
