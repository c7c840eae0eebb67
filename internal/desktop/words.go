package desktop

import (
	"cmp"
	"os"
	"strings"
)

// Language is one in which DeMes speaks to the desktop: "en", "de" or "fa".
type Language string

// words are the texts of notifications in the other languages.
var words = map[string]map[Language]string{
	"You have new messages.":                {"de": "Du hast neue Nachrichten.", "fa": "پیام\u200cهای تازه دارید."},
	"%d new messages, the last one from %s": {"de": "%d neue Nachrichten, die letzte von %s", "fa": "%d پیام تازه، آخری از %s"},
	"%s joined":                             {"de": "%s ist beigetreten", "fa": "%s پیوست"},
	"a disappearing message":                {"de": "eine verschwindende Nachricht", "fa": "یک پیام ناپدیدشونده"},
	"photo":                                 {"de": "Foto", "fa": "عکس"},
	"video":                                 {"de": "Video", "fa": "ویدیو"},
	"%d files":                              {"de": "%d Dateien", "fa": "%d فایل"},
}

// UserLanguage returns the first language that the environment asks for and DeMes speaks.
func UserLanguage() Language {
	wanted := os.Getenv("LANGUAGE") + ":" + cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_MESSAGES"), os.Getenv("LANG"))
	for _, code := range strings.FieldsFunc(wanted, func(r rune) bool { return strings.ContainsRune(":_-.@", r) }) {
		if code == "en" || code == "de" || code == "fa" {
			return Language(code)
		}
	}
	return "en"
}

// Say translates a text of a notification. Any other text stays as it is.
func (l Language) Say(english string) string { return cmp.Or(words[english][l], english) }
