package cli

import (
	"cmp"
	"strings"

	"golang.org/x/text/unicode/bidi"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/platform/desktop"
)

// localizedNotifier shows a node's notifications as text in the user's language. It implements daemon.Notifier.
type localizedNotifier struct{ desktop.Notifier }

func (s localizedNotifier) Show(chat string, n demes.NotifyView) error {
	title, text := notification(n, desktop.UserLanguage())
	return s.Notifier.Show(chat, title, text, !n.Silent)
}

// kinds has the sign of each kind of message, and the words for one and for several without a caption.
var kinds = map[demes.NotifyKind]struct{ sign, one, several string }{
	demes.NotifyPhoto: {"📷 ", "Photo", "{n} photos"},
	demes.NotifyVideo: {"🎥 ", "Video", "{n} videos"},
	demes.NotifyVoice: {sign: "🎤 ", one: "Voice message"},
	demes.NotifyFile:  {sign: "📎 ", several: "{n} files"},
	demes.NotifyPoll:  {sign: "📊 "},
	demes.NotifyApp:   {sign: "🧩 "},
	demes.NotifyCall:  {sign: "📞 ", one: "Call"},
}

// notification is the title and the text of a system notification.
func notification(n demes.NotifyView, in desktop.Language) (title, text string) {
	title = cmp.Or(console.Plain(n.Title), "DeMes")
	if n.Kind == daemon.BackupFailed {
		return title, in.Translate("Your last backup failed. Open DeMes to see why.")
	}
	from, said := console.Plain(n.From), notificationBody(n, in)
	if n.Hidden && n.Count > 1 {
		return title, in.Format("{n} new messages", desktop.Values{"n": n.Count})
	}
	if n.Hidden && from == "" {
		return title, said
	}
	if strings.ContainsFunc(from+said+in.Translate("{name} joined"), isRightToLeft) {
		from, said = isolated(from), isolated(said)
	}
	text = from + ": " + said
	if n.From == n.Title && n.Count <= 1 { // a private chat has the sender's name as its title
		text = said
	}
	if n.Change != nil {
		text = in.Format("{name} joined", desktop.Values{"name": from})
	}
	if n.Count > 1 {
		text = in.Format("{n} new messages, the last one from {name}", desktop.Values{"n": n.Count, "name": text})
	}
	return title, text
}

// notificationBody is the part of a notification that follows the sender's name.
func notificationBody(n demes.NotifyView, in desktop.Language) string {
	kind, said := kinds[n.Kind], console.Plain(n.Text)
	switch {
	case n.Hidden:
		return in.Translate("New message")
	case n.Disappears: // the system keeps notifications
		return in.Translate("a disappearing message")
	case n.Uncaptioned > 1:
		said = in.Format(kind.several, desktop.Values{"n": n.Uncaptioned})
	case n.Uncaptioned == 1, n.Kind == demes.NotifyCall:
		said = in.Translate(kind.one)
	}
	return kind.sign + said + wording.LengthInBrackets(n.DurationMs)
}

func isRightToLeft(r rune) bool {
	properties, _ := bidi.LookupRune(r)
	return properties.Class() == bidi.R || properties.Class() == bidi.AL
}

// isolated gives a text its own direction, without effect on the words around it.
func isolated(text string) string { return "\u2068" + text + "\u2069" }

// pushWords puts a notification into the language of the browser that gets it.
func pushWords(view demes.NotifyView, language string) (title, text string) {
	return notification(view, desktop.Language(cmp.Or(language, "en")))
}
