package transcript

import (
	"errors"
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

func localeIn(language string) *Locale {
	return &Locale{Language: language, Words: wordsByLanguage()[language]}
}

func TestOnlyTheWordsOfAReleaseAreAccepted(t *testing.T) {
	for _, language := range Languages() {
		l := localeIn(language)
		with12Hours := l.check()
		delete(l.Words, beforeNoon)
		delete(l.Words, afterNoon)
		if err := errors.Join(with12Hours, l.check()); err != nil {
			t.Errorf("%s: %v; run npm run build in web", language, err)
		}
	}
	for name, forge := range map[string]func(*Locale){
		"another text":        func(l *Locale) { l.Words["Not proven"] = "مُثبَت" },
		"a missing text":      func(l *Locale) { delete(l.Words, "Not proven") },
		"half a clock":        func(l *Locale) { delete(l.Words, afterNoon) },
		"a further form":      func(l *Locale) { l.Words["Missing files: {1}@one"] = "." },
		"another plural rule": func(l *Locale) { l.Words["@two"] = "90" },
		"another direction":   func(l *Locale) { l.Words["@direction"] = "ltr" },
		"another language":    func(l *Locale) { l.Language = "fa" },
	} {
		l := localeIn("ar")
		forge(l)
		if err := l.check(); !errors.Is(err, wire.ErrNewer) {
			t.Errorf("with %s: %v", name, err)
		}
	}
}

// A text that loses its key or its context in web/locales would be missing from the pages.
func TestTheWordsKeepTheirKeys(t *testing.T) {
	first := sampleLocale(t, "en")
	for language, words := range wordsByLanguage() {
		for key := range first.Words {
			if words[key] == "" {
				t.Errorf("%s lacks %q", language, key)
			}
		}
	}
}

func TestWordsThatWereCorrectedStillVerify(t *testing.T) {
	if maps.Equal(sampleLocale(t, "de").Words, localeIn("de").Words) {
		t.Error("the sample has the current words, so it shows nothing")
	}
}

// sampleLocale verifies a sample, and returns its locale.
func sampleLocale(t *testing.T, language string) *Locale {
	t.Helper()
	file, err := os.ReadFile("testdata/pages-" + language + ".zip")
	if err != nil {
		t.Fatal(err)
	}
	m, err := Check(file)
	if err != nil {
		t.Fatal(err)
	}
	return m.Locale
}

func TestDatesFollowTheLanguage(t *testing.T) {
	for language, want := range map[string]string{
		"en":      "Thursday, 4 July 2024|July 2024|July 4|July 4–9",
		"de":      "Donnerstag, 4. Juli 2024|Juli 2024|4. Juli|4.–9. Juli",
		"es":      "jueves, 4 de julio de 2024|julio de 2024|4 de julio|4–9 de julio",
		"fr":      "jeudi 4 juillet 2024|juillet 2024|4 juillet|4–9 juillet",
		"pt":      "quinta-feira, 4 de julho de 2024|julho de 2024|4 de julho|4–9 de julho",
		"ru":      "четверг, 4 июля 2024 г.|июль 2024 г.|4 июля|4–9 июля",
		"zh-Hans": "2024年7月4日星期四|2024年7月|7月4日|7月4日至9日",
		"hi":      "गुरुवार, 4 जुलाई 2024|जुलाई 2024|4 जुलाई|4–9 जुलाई",
		"ar":      "الخميس، 4 يوليو 2024|يوليو 2024|4 يوليو|4–9 يوليو",
		"fa":      "پنجشنبه ۱۴ تیر ۱۴۰۳|تیر ۱۴۰۳|۴ تیر|۴ تا ۹ تیر",
	} {
		l := sampleLocale(t, language)
		if language == "de" || language == "fa" { // their samples have no patterns
			l = localeIn(language)
		}
		d, _ := l.localTime(time.Date(2024, 7, 4, 12, 0, 0, 0, time.UTC))
		got := strings.Join([]string{l.dayTitle(d), l.monthTitle(d.month), l.daysTitle(d.month, 4, 4), l.daysTitle(d.month, 4, 9)}, "|")
		if got != want {
			t.Errorf("%s: got %s, want %s", language, got, want)
		}
		if l.isRightToLeft() != (language == "ar" || language == "fa") {
			t.Errorf("%s has the wrong direction", language)
		}
	}
}

func TestWordsWithoutPatternsKeepTheirDates(t *testing.T) {
	l, july := sampleLocale(t, "de"), month{2024, 7}
	if got := l.daysTitle(july, 4, 4) + "|" + l.daysTitle(july, 4, 9); got != "Juli 4|Juli 4–9" {
		t.Errorf("got %s", got)
	}
}

func TestACountSelectsItsPluralForm(t *testing.T) {
	for language, forms := range map[string]map[int64]string{
		"ru": {2: "2 дня", 7: "7 дней", 21: "21 день", 111: "111 дней", 364: "364 дня", 1001: "1001 день"},
		"ar": {2: "يومين", 7: "7 أيام", 30: "30 يومًا", 100: "100 يوم", 202: "202 يوم", 303: "303 أيام"},
		"fa": {7: "۷ روز"},
	} {
		l := sampleLocale(t, language)
		for n, want := range forms {
			if got := l.sayCount("{1} days", n); got != want {
				t.Errorf("%s: got %s, want %s", language, got, want)
			}
		}
	}
}

func TestAServerWithTheDefaultNameIsNotNamed(t *testing.T) {
	line := func(l *Locale, kind demes.ChangeKind, name string) string {
		w := &pageWriter{Locale: l}
		w.changeLine(&demes.ChangeView{Kind: kind, By: &demes.ChangePerson{Name: "Ann"}, Member: &demes.ChangePerson{Name: name}}, "")
		return regexp.MustCompile(`<.*?>| · |\n`).ReplaceAllString(w.String(), "")
	}
	current, earlier := localeIn("en"), sampleLocale(t, "en")
	for want, got := range map[string]string{
		"A server was added":            line(current, demes.ChangeKeeperAdded, "server"),
		"Ann removed a server":          line(current, demes.ChangeKeeperRemoved, "Server"),
		"The server box was added":      line(current, demes.ChangeKeeperAdded, "box"),
		"server joined":                 line(current, demes.ChangeJoined, "server"),
		"The server server was added":   line(earlier, demes.ChangeKeeperAdded, "server"), // or its pages would not verify
		"Ann removed the server server": line(earlier, demes.ChangeKeeperRemoved, "server"),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
