package desktop

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"golang.org/x/text/feature/plural"
	"golang.org/x/text/language"
)

// Language is one in which DeMes speaks to the desktop: the name of a file in web/locales, such as "de".
type Language string

// wordsJSON is generated from web/locales by the page's build.
//
//go:embed words.json
var wordsJSON []byte

// words returns the texts of notifications, the tray and failures: by language, English text and plural form.
var words = sync.OnceValue(func() (all map[Language]map[string]map[string]string) {
	if err := json.Unmarshal(wordsJSON, &all); err != nil {
		panic(err) // only for a broken build
	}
	return all
})

var formNames = map[plural.Form]string{plural.Zero: "zero", plural.One: "one", plural.Two: "two", plural.Few: "few", plural.Many: "many"}

// UserLanguage returns the first language that the environment or the system asks for and DeMes speaks.
func UserLanguage() Language {
	wanted := os.Getenv("LANGUAGE") + ":" + cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_MESSAGES"), os.Getenv("LANG")) + ":" + systemLanguages()
	known := slices.Sorted(maps.Keys(words()))
	for code := range strings.SplitSeq(wanted, ":") {
		code, _, _ = strings.Cut(strings.ReplaceAll(code, "@", "."), ".")
		tag, err := language.Parse(code)
		if err != nil {
			continue
		}
		if at := slices.IndexFunc(known, func(l Language) bool { return writingOf(l.tag()) == writingOf(tag) }); at >= 0 {
			return known[at]
		}
	}
	return "en"
}

func (l Language) tag() language.Tag { return language.Make(string(l)) }

// writingOf returns a tag's language and script, such as zh-Hant for zh-TW.
func writingOf(tag language.Tag) string {
	base, _ := tag.Base()
	script, _ := tag.Script()
	return base.String() + "-" + script.String()
}

// Translate returns the translation of an English text, or the text itself if it has none.
func (l Language) Translate(english string) string { return l.Format(english, nil) }

// Values fill the {names} in a text. The int "n" also selects its plural form.
type Values map[string]any

// Format translates a text, and fills in its values.
func (l Language) Format(english string, values Values) string {
	if words()[l][english] == nil {
		l = "en"
	}
	n, _ := values["n"].(int)
	forms, form := words()[l][english], plural.Cardinal.MatchPlural(l.tag(), n, 0, 0, 0, 0)
	var pairs []string
	for name, value := range values {
		pairs = append(pairs, "{"+name+"}", fmt.Sprint(value))
	}
	return strings.NewReplacer(pairs...).Replace(cmp.Or(forms[formNames[form]], forms["other"], english))
}
