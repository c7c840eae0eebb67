package transcript

import (
	"cmp"
	_ "embed" // for the words and their sums
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/demes-chat/demes"
)

// The page's build generates both files from the texts of web/locales with the context "saved". Their keys are a part
// of the format.
var (
	// wordsJSON has the current words of each language.
	//
	//go:embed words.json
	wordsJSON []byte
	// wordsSums has a line with the wordsSum of every version of them. Never remove one: saved chats carry those words.
	//
	//go:embed words.sums
	wordsSums string
)

const (
	monthNames   = "January,February,March,April,May,June,July,August,September,October,November,December"
	weekdayNames = "Sunday,Monday,Tuesday,Wednesday,Thursday,Friday,Saturday"

	// Only the words for a 12-hour clock have these patterns.
	beforeNoon = "{time} AM"
	afterNoon  = "{time} PM"
)

func wordsByLanguage() (all map[string]map[string]string) {
	if err := json.Unmarshal(wordsJSON, &all); err != nil {
		panic(err) // only for a broken build
	}
	return all
}

// Languages returns those in which pages can be written: the names of the files in web/locales.
func Languages() []string { return slices.Sorted(maps.Keys(wordsByLanguage())) }

// wordsSum identifies a language with its words.
func (l *Locale) wordsSum() string {
	return demes.Sum(marshal([]any{l.Language, l.Words})).String()
}

func (l *Locale) hasKnownWords() bool {
	return slices.Contains(strings.Fields(wordsSums), l.wordsSum())
}

// isRightToLeft also holds for the first Persian words, which state no direction.
func (l *Locale) isRightToLeft() bool { return l.Words["@direction"] == "rtl" || l.isPersian() }

// say translates a text, and fills its placeholders {1}, {2} and so on.
func (l *Locale) say(key string, values ...string) string {
	if len(values) == 0 {
		return l.Words[key]
	}
	var pairs []string
	for i, value := range values {
		pairs = append(pairs, fmt.Sprintf("{%d}", i+1), value)
	}
	return strings.NewReplacer(pairs...).Replace(l.Words[key])
}

// sayCount translates a text whose {1} is a number, in its plural form. The words list the numbers of each form up to
// 199, so a change of CLDR changes no page. A larger number has the form of 100 plus its last two digits.
func (l *Locale) sayCount(key string, n int64) string {
	listed := strconv.FormatInt(min(n, 100+n%100), 10)
	for _, form := range []string{"@zero", "@one", "@two", "@few", "@many"} {
		if l.Words[key+form] != "" && slices.Contains(strings.Fields(l.Words[form]), listed) {
			return l.say(key+form, l.digits(n))
		}
	}
	return l.say(key, l.digits(n))
}

// sayDate fills a pattern from pairs of a placeholder and its value. Words that lack the pattern have the English one.
func (l *Locale) sayDate(pattern string, pairs ...string) string {
	return strings.NewReplacer(pairs...).Replace(cmp.Or(l.Words[pattern], pattern))
}

func (l *Locale) timeOfDay(wall time.Time) string {
	pattern := beforeNoon
	if wall.Hour() >= 12 {
		pattern = afterNoon
	}
	if l.Words[pattern] == "" {
		return l.digits(wall.Format("15:04"))
	}
	return l.sayDate(pattern, "{time}", l.digits(wall.Format("3:04")))
}

func (l *Locale) names(list string) []string { return strings.Split(l.say(list), ",") }

func (l *Locale) monthName(m month) string { return l.names(monthNames)[m.number-1] }

// monthNameInDate returns the form next to a day. A language that has one, such as Russian, lists 24 names.
func (l *Locale) monthNameInDate(m month) string {
	names := l.names(monthNames)
	return names[len(names)-12+m.number-1]
}

func (l *Locale) monthTitle(m month) string {
	return l.sayDate("{month} {year}", "{month}", l.monthName(m), "{year}", l.digits(m.year))
}

func (l *Locale) dayTitle(d day) string {
	return l.say("{1}, {2} {3} {4}", l.names(weekdayNames)[d.weekday], l.digits(d.number), l.monthNameInDate(d.month), l.digits(d.year))
}

// daysTitle names the days from first to last of a month.
func (l *Locale) daysTitle(m month, first, last int) string {
	if first == last {
		return l.sayDate("{month} {day}", "{month}", l.monthNameInDate(m), "{day}", l.digits(first))
	}
	return l.sayDate("{month} {first}–{last}", "{month}", l.monthNameInDate(m), "{first}", l.digits(first), "{last}", l.digits(last))
}
