package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/text/richtext"
	"github.com/demes-chat/demes/internal/wire"
)

// maxNotifyText limits the message excerpt in a notification, in characters.
const maxNotifyText = 200

// nouns holds the English singular and plural for each kind of attachment.
var nouns = map[demes.NotifyKind][2]string{
	demes.NotifyPhoto: {"photo", "photos"},
	demes.NotifyVideo: {"video", "videos"},
	demes.NotifyVoice: {"voice message", "voice messages"},
	demes.NotifyFile:  {"file", "files"},
}

// quote builds a notification's excerpt of a message: its text or, failing that, a description of its attachments.
func quote(m demes.MessageView) demes.NotifyView {
	n := demes.NotifyView{From: m.Author.Name, Message: m.ID, Kind: kindOf(m), Disappears: m.ExpiresAt != nil}
	switch files := len(m.Files); {
	case m.Location != nil:
		n.Text = "📍 " + cmp.Or(richtext.Plain(m.Location.Label), fmt.Sprintf("%.5f, %.5f", m.Location.Latitude, m.Location.Longitude))
	case m.Text != "" || files == 0:
		n.Text = richtext.Plain(m.Text)
	case m.App != nil:
		n.Text = m.App.Name
	case files > 1:
		n.Text, n.Uncaptioned = fmt.Sprint(files, " ", nouns[n.Kind][1]), files
	case n.Kind == demes.NotifyFile:
		n.Text = m.Files[0].Name
	default:
		n.Text, n.Uncaptioned = nouns[n.Kind][0], 1
	}
	if n.Kind == demes.NotifyVoice {
		n.DurationMs = m.Files[0].DurationMs
	}
	n.Text = shorten(n.Text, maxNotifyText)
	return n
}

// Excerpt returns what closed browsers may show of this device's message. ok is false if it is gone, disappears, has a
// spoiler, or notifies nobody.
func (f *Feed) Excerpt(c *chat.Chat, id demes.EventID) (p wire.Excerpt, ok bool) {
	m, isKnown := f.find(c, id)
	notifies := isKnown && !m.Deleted && isWorthNotifying(m)
	if !notifies || richtext.HasSpoiler(m.Text) || c.Outbox().Disappears(id) {
		return p, false
	}
	n := quote(m)
	return wire.Excerpt{Text: n.Text, Kind: n.Kind, Uncaptioned: n.Uncaptioned}, true
}

// isWorthNotifying reports whether a message has a content, and is no import.
func isWorthNotifying(m demes.MessageView) bool {
	isImport := len(m.Files) == 1 && m.Files[0].Type == demes.ImportType
	return !isImport && (m.Text != "" || len(m.Files) > 0)
}

func kindOf(m demes.MessageView) demes.NotifyKind {
	switch {
	case m.Poll != nil:
		return demes.NotifyPoll
	case m.App != nil:
		return demes.NotifyApp
	case m.Call != nil:
		return demes.NotifyCall
	case len(m.Files) == 0:
		return ""
	}
	kind := kindOfFile(m.Files[0])
	if slices.ContainsFunc(m.Files[1:], func(f demes.FileView) bool { return kindOfFile(f) != kind || f.Voice }) {
		return demes.NotifyFile
	}
	return kind
}

func kindOfFile(f demes.FileView) demes.NotifyKind {
	switch media, _, _ := strings.Cut(f.Type, "/"); {
	case f.Voice:
		return demes.NotifyVoice
	case media == "image":
		return demes.NotifyPhoto
	case media == "video":
		return demes.NotifyVideo
	}
	return demes.NotifyFile
}

// shorten truncates text to limit runes, appending an ellipsis if it was longer.
func shorten(text string, limit int) string {
	if utf8.RuneCountInString(text) <= limit {
		return text
	}
	return string([]rune(text)[:limit]) + "…"
}
