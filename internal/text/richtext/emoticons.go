package richtext

import "strings"

// faces are the emoticons that contain a mark.
var faces = strings.Fields(`-_- ^_^ >_< >.< >_> <_< ._. ;_; =_= +_+ @_@ ¬_¬ •_• °_° *_* *-* *.*`)

// isFace reports whether the character eye and the start of rest form an emoticon.
func isFace(eye rune, rest string) bool {
	first := string(eye)
	for _, face := range faces {
		if tail, matches := strings.CutPrefix(face, first); matches && strings.HasPrefix(rest, tail) {
			return true
		}
	}
	return false
}

// isLiteral reports whether the mark at the start of text cannot open a span: it follows a backslash, is an arm
// of ¯\_(ツ)_/¯, or is the first eye or the mouth of an emoticon.
func isLiteral(before rune, text string) bool {
	return before == '\\' || strings.HasPrefix(text, "_/¯") || isFace(before, text) || isFace(rune(text[0]), text[1:])
}
