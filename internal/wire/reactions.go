package wire

import (
	"regexp"
	"strings"
)

// closing is the reaction that closes a poll (spec/contents.md#actions). A release that cannot
// close polls shows it below the poll, and would show nothing of a new kind of action.
const closing = "🔒 Poll closed"

// ClosePoll returns the amend that closes the poll in a message.
func ClosePoll(target *EventRef) *Amend {
	return &Amend{Target: target, Kind: &Amend_React{React: closing}}
}

// ClosesPoll reports whether an amend closes a poll. It is no reaction then.
func ClosesPoll(a *Amend) bool { return a.GetReact() == closing }

// blank is a sign that shows nothing, and with which a reaction may begin in every release.
const blank = "\u2800"

// NoCaption is the edit that removes the caption of files. An empty edit is invalid.
const NoCaption = blank

// likeText matches the emoji that begin as a text does: the keycaps and ℹ️.
var likeText = regexp.MustCompile(`^([0-9#*]\x{fe0f}?\x{20e3}|\x{2139}\x{fe0f})$`)

// PutEmoji returns an emoji as a reaction has it, so that ValidEmoji accepts every emoji of Unicode.
func PutEmoji(emoji string) string {
	if likeText.MatchString(emoji) {
		return blank + emoji
	}
	return PutLine(emoji)
}

// presentations removes the selectors that ask for an emoji as text or as a picture. Keyboards differ in them.
var presentations = strings.NewReplacer("\ufe0e", "", "\ufe0f", "")

// EmojiKey returns what all spellings of a reaction have in common.
func EmojiKey(reaction string) string { return presentations.Replace(reaction) }

// GetEmoji strips the blank prefix with which some emoji are sent as reactions. Stand-ins are left to GetLine.
func GetEmoji(reaction string) string {
	if emoji := strings.TrimPrefix(reaction, blank); likeText.MatchString(emoji) {
		return emoji
	}
	return reaction
}
