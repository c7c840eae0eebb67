package transcript

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/demes-chat/demes/internal/wire"
)

// Locale is all that pages depend on besides the chat. The file carries it, so it verifies on any machine, and after
// translations or the rules of a time zone have changed.
//
// Nobody has signed it. So its words must be those of some release, and pages print each offset that they apply.
type Locale struct {
	Language string            `json:"language"`
	Words    map[string]string `json:"words"`   // by the keys of words.json
	Offsets  []offset          `json:"offsets"` // sorted; the first also applies to earlier times
}

// offset is a Unix time in seconds, and the minutes east of UTC from then on.
type offset [2]int64

// maxOffset bounds an offset, in minutes. The local mean times of the 19th century come close.
const maxOffset = 16 * 60

// PageOptions select the locale of pages.
type PageOptions struct {
	Language       string // one of Languages
	Zone           *time.Location
	Has12HourClock bool
}

// newLocale returns the locale for a transcript, with the offsets that its times need.
func newLocale(m *Transcript, options PageOptions) (*Locale, error) {
	words := wordsByLanguage()[options.Language]
	if words == nil {
		return nil, fmt.Errorf("pages have no language %q", options.Language)
	}
	if !options.Has12HourClock {
		delete(words, beforeNoon)
		delete(words, afterNoon)
	}
	minutesFrom := map[int64]int64{}
	err := m.eachItem(func(it *item) error {
		local := it.time().In(options.Zone)
		start, _ := local.ZoneBounds()
		_, seconds := local.Zone()
		minutesFrom[start.Unix()] = int64(seconds / 60)
		return nil
	})
	l := &Locale{Language: options.Language, Words: words, Offsets: []offset{}}
	for _, start := range slices.Sorted(maps.Keys(minutesFrom)) {
		l.Offsets = append(l.Offsets, offset{start, minutesFrom[start]})
	}
	l.Offsets = slices.CompactFunc(l.Offsets, func(a, b offset) bool { return a[1] == b[1] })
	return l, err
}

// check validates an untrusted locale. Unknown words may be those of a later release.
func (l *Locale) check() error {
	if !l.hasKnownWords() {
		return wire.ErrNewer
	}
	isSorted := slices.IsSortedFunc(l.Offsets, func(a, b offset) int { return cmp.Compare(a[0], b[0]) })
	hasOutlier := slices.ContainsFunc(l.Offsets, func(o offset) bool { return o[1] < -maxOffset || o[1] > maxOffset })
	if !isSorted || hasOutlier {
		return errors.New("the beginning of the file is damaged")
	}
	return nil
}

func (l *Locale) isPersian() bool { return l.Language == "fa" }

// month is a month in the calendar of a locale.
type month struct{ year, number int }

// day is a local date, with the offset under which it is shown.
type day struct {
	month
	number  int
	weekday time.Weekday
	minutes int64 // east of UTC
}

// localTime returns the day of an instant, and its time of day.
func (l *Locale) localTime(at time.Time) (d day, clock string) {
	if len(l.Offsets) > 0 {
		next := sort.Search(len(l.Offsets), func(i int) bool { return l.Offsets[i][0] > at.Unix() })
		d.minutes = l.Offsets[max(next-1, 0)][1]
	}
	wall := at.UTC().Add(time.Duration(d.minutes) * time.Minute)
	d.weekday = wall.Weekday()
	d.month, d.number = month{wall.Year(), int(wall.Month())}, wall.Day()
	if l.isPersian() {
		d.month, d.number = solarHijri(wall)
	}
	return d, l.timeOfDay(wall)
}

// solarHijri converts a date to the Persian calendar, by the 33-year rule that browsers use. Dates before its epoch
// become its first day.
func solarHijri(wall time.Time) (_ month, dayOfMonth int) {
	const epoch = 492_268 // days from its first day to 1970
	midnight := time.Date(wall.Year(), wall.Month(), wall.Day(), 0, 0, 0, 0, time.UTC)
	days := max(midnight.Unix()/86_400+epoch, 0)
	year := 1 + (33*days+3)/12_053
	inYear := int(days - 365*(year-1) - (8*year+21)/33)
	const firstHalf = 6 * 31
	if inYear < firstHalf {
		return month{int(year), 1 + inYear/31}, 1 + inYear%31
	}
	return month{int(year), 7 + (inYear-firstHalf)/30}, 1 + (inYear-firstHalf)%30
}

var persianDigits = strings.NewReplacer("0", "۰", "1", "۱", "2", "۲", "3", "۳", "4", "۴", "5", "۵", "6", "۶", "7", "۷", "8", "۸", "9", "۹")

// digits prints a value with the digits of the language.
func (l *Locale) digits(value any) string {
	if l.isPersian() {
		return persianDigits.Replace(fmt.Sprint(value))
	}
	return fmt.Sprint(value)
}

// offsetName returns a text such as UTC+5:30.
func offsetName(minutes int64) string {
	sign := "+"
	if minutes < 0 {
		sign, minutes = "−", -minutes
	}
	return strings.TrimSuffix(fmt.Sprintf("UTC%s%d:%02d", sign, minutes/60, minutes%60), ":00")
}
