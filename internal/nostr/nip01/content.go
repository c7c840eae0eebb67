package nip01

import (
	"bytes"
	"slices"
)

// CutContent returns a message with its first "content" string emptied, and that string. It cuts nothing if the string
// has escapes. A content is nearly all of a message, and encoding/json would scan it five times.
//
// The content is not validated. Authenticate the event after putting it back.
func CutContent(message []byte) (rest []byte, content string) {
	const key = `"content":"`
	before, after, _ := bytes.Cut(message, []byte(key))
	end := bytes.IndexByte(after, '"')
	if end < 0 || bytes.IndexByte(after[:end], '\\') >= 0 {
		return message, ""
	}
	return slices.Concat(before, []byte(key), after[end:]), string(after[:end])
}
