package humanparse_test

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // Windows has no zones of its own

	"pgregory.net/rapid"

	"github.com/demes-chat/demes/internal/text/humanparse"
)

const day = 24 * time.Hour

func zone(t testing.TB, name string) *time.Location {
	found, err := time.LoadLocation(name)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// saturday is the present of the tests.
func saturday(t testing.TB) time.Time {
	return time.Date(2026, 12, 26, 15, 30, 0, 0, zone(t, "Europe/Berlin"))
}

var sizes = map[int64][]string{
	0:       {"0", "0GB", "0 bytes", "-0"},
	50:      {"50", "50B", "50 bytes"},
	5e10:    {"50GB", "50G", "50g", "50 Gb", "50\u00a0GB", "50\u202fGo", "５０ＧＢ", "۵۰ گیگابایت", `"50 GB"`, "“50GB”", "50 gigabytes", "50GB.", "+50GB", "5e10", "50000000000", "50,000,000,000", "50.000.000.000", "50 000MB", "50'000 MB", "0.05TB", "0,050 TB", "\u200e50GB\r\n"},
	15e8:    {"1.5 GB", "1,5 GB", "1,50GB", "1.500GB", "۱٫۵ GB", "1,500.0 MB", "1.500,0 MB", "1,50,00,00,000"},
	2 << 30: {"2GiB", "2 gib", "2Gi", "2048MiB", "2 gibibytes"},
	41e5:    {"4.1MB"},
	5e8:     {".5GB", "500.MB"},
}

var badSizes = map[string][]string{
	"thousands or a":        {"1,500 MB", "12,000GB"},
	"negative":              {"-1GB", "−5 MB"},
	"too large":             {"1e30", "9999999999GB", "8192PiB"},
	"not a unit":            {"5 apples", "50 Gbit"},
	"not a number":          {"1 5GB", "1.2.3MB", "1,2,3 GB"},
	"such as 500MB, 50GB o": {"", "GB", "nan", "inf", "10²MB", "50%", "1GB 500MB", strings.Repeat("1", 1000)},
}

func refuses[T any](t *testing.T, bad map[string][]string, read func(string) (T, error)) {
	t.Helper()
	for cause, texts := range bad {
		for _, text := range texts {
			if got, err := read(text); err == nil || !strings.Contains(err.Error(), cause) {
				t.Errorf("%q is %v, %v; want an error with %q", text, got, err, cause)
			}
		}
	}
}

func TestSizes(t *testing.T) {
	for want, texts := range sizes {
		for _, text := range texts {
			if got, err := humanparse.Size(text); got != want || err != nil {
				t.Errorf("%q is %d, %v; want %d", text, got, err, want)
			}
		}
	}
	refuses(t, badSizes, humanparse.Size)
	for n, want := range map[int64]string{0: "0 bytes", 1: "1 byte", 999: "999 bytes", 1499: "1 KB", 999_999: "1 MB", 1_250_000: "1.3 MB", 999_999_999: "1 GB", 2e12: "2000 GB"} {
		if got := humanparse.SizeText(n); got != want {
			t.Errorf("%d bytes are shown as %q, want %q", n, got, want)
		}
	}
}

var durations = map[humanparse.Span][]string{
	{}:                               {"0", "0s", "0d", "PT0S", "-0"},
	{Days: 7}:                        {"7d", "7D", "1w", "1 week", "a week", "7 days", "7\u00a0Days", "P7D", "p1w", "7 Tage", "eine Woche", "۷d", "'7d'", "„7 days“", "7-day", "+7d"},
	{Clock: 90 * time.Minute}:        {"90m", "1h30m", "1H30M", "1h 30m", "1.5h", "1,5 h", "1.500h", "1h30m0s", "1 hour and 30 minutes", "1 hr, 30 mins", "1 Std. 30 Min.", "PT1H30M", "PT90M", "PT1,5H", "01:30:00", "5400s", "5 400 s", "30m1h"},
	{Days: 1, Clock: 12 * time.Hour}: {"1.5d", "1d12h", "P1DT12H"},
	{Clock: time.Minute}:             {"1m", "1 min", "60000ms", "60000000µs"},
	{Clock: 24 * time.Hour}:          {"24h", "24h0m0s"},
	{Months: 1}:                      {"1mo", "1 month", "P1M"},
	{Years: 1, Months: 6}:            {"1y6mo", "P1Y6M"},
}

var badDurations = map[string][]string{
	"has no unit":       {"7", "1h30", "1.5"},
	"months or minutes": {"1M", "6 M", "1y6m"},
	"hours or minutes":  {"1:30"},
	"thousands or a":    {"1,500s"},
	"negative":          {"-1h", "–7d", "-P1D"},
	"too long":          {"9999999999h", "293y", "200y 200y", "99999999999999999999999d"},
	"no fractions":      {"1.5 months"},
	"such as 90m":       {"", "soon", "P", "PT", "d", "1h-30m", "7 apples", "2 days ago", "½h"},
}

func TestDurations(t *testing.T) {
	for want, texts := range durations {
		for _, text := range texts {
			if got, err := humanparse.Duration(text); got != want || err != nil {
				t.Errorf("%q is %v, %v; want %v", text, got, err, want)
			}
		}
	}
	refuses(t, badDurations, humanparse.Duration)
}

// pastTimes are by what the clocks in Berlin show.
var pastTimes = map[string][]string{
	"2026-12-24 00:00:00": {
		"2026-12-24", "2026/12/24", "2026.12.24", "20261224", "24.12.2026", "24. 12. 2026", "24/12/2026", "12/24/2026", "24-12-2026", "24 December 2026", "24 dec",
		"Dec 24, 2026", "December 24th, 2026", "the 24th of December", "24-Dec-2026", "24DEC2026", "Thursday, 24 December 2026", "Do., 24. Dez. 2026", "2026年12月24日",
		"۲۰۲۶-۱۲-۲۴", "2026‑12‑24", "“2026-12-24”", "thursday", "last Thursday", "vorgestern", "2026-W52-4", "2026-12-24+01:00", "2026-12-23T24:00",
	},
	"2026-12-24 18:00:00": {
		"2026-12-24 18:00", "2026-12-24  18:00", "2026-12-24T18:00", "2026-12-24 18:00:00", "2026-12-24T18", "2026-12-24T17:00:00Z", "2026-12-24t17:00z", "2026-12-24T17:00:00.000Z",
		"2026-12-24T18:00:00+01:00", "2026-12-24T18:00:00 01:00", "2026-12-24 12:00:00-0500", "2026-12-24 22:30 +05:30", "2026-12-24 18:00+01", "20261224T170000Z",
		"2026-12-24 17:00 UTC", "2026-12-24 19:00 GMT+2", "24 December 2026 17:00 UTC", "24 December 18:00", "2026-12-24 18:00:00 +0100 CET", "Thu, 24 Dec 2026 17:00:00 GMT",
		"Thu Dec 24 18:00:00 CET 2026", "Thu Dec 24 18:00:00 2026 +0100", "Thu Dec 24 2026 18:00:00 GMT+0100 (Central European Standard Time)", "2026-12-24T18:00:00+01:00[Europe/Berlin]",
		"Dec 24, 2026, 6:00\u202fPM", "December 24, 2026 at 6 p.m.", "12/24/2026 6:00:00 PM", "24.12.2026, 18:00", "24.12.2026 um 18.00 Uhr", "18:00 24 Dec 2026", "thursday 6pm",
		"2026-12-24 09:00 PST", "1798131600", "@1798131600", "1798131600000", "45h30m",
	},
	"2026-12-26 00:00:00": {"today", "Today", "heute", "midnight", "12am", "saturday"},
	"2026-12-26 12:00:00": {"12:00", "noon", "12 pm", "today 12:00", "3.5h", "PT3H30M"},
	"2026-12-26 15:30:00": {"now"},
	"2026-12-25 00:00:00": {"yesterday", "YESTERDAY", "gestern", "دیروز"},
	"2026-12-25 09:05:00": {"yesterday 9:05", "Yesterday at 9:05 am"},
	"2026-12-19 15:30:00": {"7d", "1w", "7 days ago", "a week ago", "last week", "last 7 days", "vor 7 Tagen", "P1W"},
	"2026-12-19 00:00:00": {"last saturday"},
	"2026-12-01 00:00:00": {"2026-12", "December 2026", "december", "12/2026", "1.12.2026", "1 Dec"},
	"2026-01-01 00:00:00": {"2026", "01/01/2026"},
	"2025-12-31 00:00:00": {"31 December"},
	"2024-02-29 00:00:00": {"29 Feb"},
	"2026-10-26 15:30:00": {"2 months"},
	"1970-01-01 00:00:00": {"1970-01-01"},
}

var badTimes = map[string][]string{
	"1 February or 2 January": {"01/02/2026", "1-2-2026", "01/02/2026 18:00"},
	"told apart":              {"01/02/03", "24.12.26", "12/24", "24 Dec 26"},
	"no such day":             {"2026-02-30", "2026-13-01", "31 April", "13/13/2026", "12.24.2026", "2026-00-10"},
	"no such time of day":     {"2026-12-24 25:00", "18:60", "24:01"},
	"no such time zone":       {"2026-12-24 18:00 +25:00"},
	"one time zone":           {"2026-12-24 18:00 IST", "2026-12-24 18:00 CST"},
	"from 1 to 12":            {"18:00 pm"},
	"another calendar":        {"۱۴۰۵/۱۰/۰۵", "24/12/2569"},
	"not a Friday":            {"Friday, 24 December 2026"},
	"has no week":             {"2025-W53"},
	"has no unit":             {"7", "30"},
	"months or minutes":       {"3M"},
	"negative":                {"-2h"},
	"too long":                {"1000y"},
	"such as 2h":              {"", "0", "soon", "last", "2026-12-24 later", "2026-12-24 18:00 19:00", "2026-12-24 18", "dec jan", "12026-12-24", "2026-123"},
}

func TestTimes(t *testing.T) {
	now := saturday(t)
	for want, texts := range pastTimes {
		for _, text := range texts {
			if got, err := humanparse.Past(text, now); got.In(now.Location()).Format(time.DateTime) != want || err != nil {
				t.Errorf("%q is %v, %v; want %s", text, got, err, want)
			}
		}
	}
	refuses(t, badTimes, func(text string) (time.Time, error) { return humanparse.Past(text, now) })
	for text, want := range map[string]string{"8h": "2026-12-26 23:30", "monday": "2026-12-28 00:00", "2 January": "2027-01-02 00:00", "tomorrow 8:00": "2026-12-27 08:00", "1h ago": "2026-12-26 14:30"} {
		if got, err := humanparse.Future(text, now); got.Format("2006-01-02 15:04") != want || err != nil {
			t.Errorf("in the future, %q is %v, %v; want %s", text, got, err, want)
		}
	}
}

func TestDaysAreThoseOfTheCalendar(t *testing.T) {
	for _, c := range []struct{ zone, now, text, want string }{
		{"Europe/Berlin", "2026-03-29T12:00:00+02:00", "1d", "2026-03-28T12:00:00+01:00"},
		{"Europe/Berlin", "2026-03-29T12:00:00+02:00", "24h", "2026-03-28T11:00:00+01:00"},
		{"Europe/Berlin", "2026-03-30T00:30:00+02:00", "yesterday", "2026-03-29T00:00:00+01:00"},
		{"Europe/Berlin", "2026-10-25T23:30:00+01:00", "today", "2026-10-25T00:00:00+02:00"},
		{"Europe/Berlin", "2026-10-25T23:30:00+01:00", "02:30", "2026-10-25T02:30:00+02:00"},
		{"Europe/Berlin", "2026-10-25T02:30:00+01:00", "10m", "2026-10-25T02:20:00+01:00"},
		{"Europe/Berlin", "2026-03-31T12:00:00+02:00", "1 month", "2026-02-28T12:00:00+01:00"},
		{"America/Santiago", "2026-09-06T12:00:00-03:00", "today", "2026-09-06T01:00:00-03:00"}, // the day has no midnight
		{"Pacific/Auckland", "2026-12-26T00:30:00+13:00", "today", "2026-12-26T00:00:00+13:00"},
		{"Asia/Kolkata", "2026-12-26T12:00:00+05:30", "9:00 IST", "2026-12-26T09:00:00+05:30"},
	} {
		now, _ := time.Parse(time.RFC3339, c.now)
		if got, err := humanparse.Past(c.text, now.In(zone(t, c.zone))); got.Format(time.RFC3339) != c.want || err != nil {
			t.Errorf("at %s in %s, %q is %v, %v; want %s", c.now, c.zone, c.text, got, err, c.want)
		}
	}
}

// pasted changes a value as keyboards, web pages and mail do.
func pasted(t *rapid.T, text string) string {
	zero := rapid.SampledFrom([]rune("0٠۰०০๐０𝟘")).Draw(t, "zero")
	space := rapid.SampledFrom([]rune(" \u00a0\u202f\u2009\u3000")).Draw(t, "space")
	dash := rapid.SampledFrom([]rune("-‑–−")).Draw(t, "dash")
	text = strings.Map(func(r rune) rune {
		switch {
		case r >= '0' && r <= '9':
			return zero + r - '0'
		case r == ' ':
			return space
		case r == '-':
			return dash
		}
		return r
	}, rapid.SampledFrom([]string{text, strings.ToUpper(text), strings.ToLower(text)}).Draw(t, "case"))
	return fmt.Sprintf(rapid.SampledFrom([]string{"%s", " %s\r\n", `"%s"`, "“%s”", "« %s »", "`%s`", "\ufeff%s", "\u2066%s\u2069", "%s."}).Draw(t, "around"), text)
}

func TestEveryFormOfAValueMeansTheSame(t *testing.T) {
	if seed := flag.Lookup("rapid.seed"); seed.Value.String() == "0" {
		_ = seed.Value.Set("1")
	}
	now := saturday(t)
	rapid.Check(t, func(t *rapid.T) {
		at := time.Unix(60*rapid.Int64Range(0, 60e6).Draw(t, "minute"), 0).In(time.FixedZone("", 900*rapid.IntRange(-48, 56).Draw(t, "offset")))
		layouts := []string{time.RFC3339, time.RFC1123Z, time.RubyDate, "20060102T150405Z0700", "2.1.2006 15:04 -07:00", "Monday, January 2, 2006 at 3:04 PM -0700"}
		text := pasted(t, at.Format(rapid.SampledFrom(layouts).Draw(t, "layout")))
		if got, err := humanparse.Past(text, now); !got.Equal(at) || err != nil {
			t.Errorf("%q is %v, %v; want %v", text, got, err, at)
		}

		span := humanparse.Span{Days: rapid.IntRange(0, 999).Draw(t, "days"), Clock: time.Duration(rapid.IntRange(0, 9999).Draw(t, "minutes")) * time.Minute}
		form := rapid.SampledFrom([]string{"%dd%dh%dm", "%d days, %d hours and %d minutes", "P%dDT%dH%dM"}).Draw(t, "form")
		text = pasted(t, fmt.Sprintf(form, span.Days, span.Clock/time.Hour, span.Clock%time.Hour/time.Minute))
		if got, err := humanparse.Duration(text); got != span || err != nil || got.Length() != time.Duration(span.Days)*day+span.Clock {
			t.Errorf("%q is %v, %v; want %v", text, got, err, span)
		}

		size := rapid.Int64Range(0, 9999).Draw(t, "tenths") * rapid.SampledFrom([]int64{1e5, 1e8}).Draw(t, "unit")
		text = pasted(t, strings.Replace(humanparse.SizeText(size), ".", rapid.SampledFrom([]string{".", ",", "٫"}).Draw(t, "point"), 1))
		if got, err := humanparse.Size(text); got != size || err != nil {
			t.Errorf("%q is %d, %v; want %d", text, got, err, size)
		}
	})
}

// FuzzValues also checks that durations and times of Go's formats keep their meaning.
func FuzzValues(f *testing.F) {
	for _, text := range []string{"1h30m", "1.h.5m", "1,5 GB", "1e9", "P1Y2M3DT4H", "2026-12-24 18:00", "Thu Dec 24 6pm CET 2026", "2026-W52-4", "۷ days ago"} {
		f.Add(text)
	}
	now := time.Date(2026, 12, 26, 15, 30, 0, 0, time.UTC)
	f.Fuzz(func(t *testing.T, text string) {
		if size, _ := humanparse.Size(text); size < 0 {
			t.Errorf("%q is %d bytes", text, size)
		}
		span, err := humanparse.Duration(text)
		if want, other := time.ParseDuration(text); span.Length() < 0 || other == nil && want >= 0 && len(text) < 100 && text[0] != '-' && (err != nil || (span.Length()-want).Abs() > time.Microsecond) {
			t.Errorf("%q is %v, %v; Go reads %v", text, span, err, want)
		}
		got, err := humanparse.Past(text, now)
		if want, other := time.Parse("2006-01-02 15:04", text); other == nil && len(text) < 100 && want.Year() >= 1900 && want.Year() < 2500 && (err != nil || !got.Equal(want)) {
			t.Errorf("%q is %v, %v; Go reads %v", text, got, err, want)
		}
	})
}
