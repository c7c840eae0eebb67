package parse

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
)

// WhatsApp does not say whether 03/04 is in March or in April. An order is ruled out only by the file itself: by a date
// that does not exist, or, if another order has no such fault, by a date in the future or by time running backwards.

const (
	day = 24 * time.Hour
	// firstYear is when WhatsApp began.
	firstYear = 2009
)

// timeOf returns the time of a stamp, read in an order. It reports false if there is no such day.
func timeOf(s stamp, order demes.DateOrder, zone *time.Location) (time.Time, bool) {
	d, m, y := s.date[0], s.date[1], s.date[2]
	switch order {
	case demes.MonthFirst:
		d, m = m, d
	case demes.YearFirst:
		d, y = y, d
	}
	switch {
	case y >= 52 && y < 100: // the Buddhist era, as in Thailand
		y += 2500 - 543
	case y < 100:
		y += 2000
	case y > 2500:
		y -= 543
	case y >= 1387 && y < 1425:
		return solarHijri(y, m, d, s, zone)
	}
	noon := time.Date(y, time.Month(m), d, 12, 0, 0, 0, time.UTC)
	validYear := y >= 1970 && y < 2100
	exists := validYear && int(noon.Month()) == m && noon.Day() == d
	return time.Date(y, time.Month(m), d, s.hour, s.minute, s.second, 0, zone), exists
}

// solarHijri reads a date of the calendar of Iran and Afghanistan. Its leap years repeat every 33 years.
func solarHijri(y, m, d int, s stamp, zone *time.Location) (time.Time, bool) {
	days := 31*min(m-1, 6) + 30*max(m-7, 0) + d - 1
	for year := 1387; year < y; year++ {
		days += 365
		if (25*year+11)%33 < 8 {
			days++
		}
	}
	validMonth := m >= 1 && m <= 12
	withinMonth := d <= 30 || d == 31 && m <= 6
	exists := validMonth && d >= 1 && withinMonth
	return time.Date(2008, time.March, 20+days, s.hour, s.minute, s.second, 0, zone), exists
}

// trial follows a file that is read in one order.
type trial struct {
	demes.DateReading
	previous  time.Time
	wrongLine int  // the first whose date does not exist; 0: none
	isOdd     bool // it has a date in the future or before WhatsApp, or time runs backwards
	differs   bool // from the first trial
}

// dates finds out in which orders a file can be read.
type dates struct {
	now    time.Time
	trials [3]trial
	first  stamp
	varies [3]bool // which of the three numbers
	isWide bool    // it is written in a language that begins with the year
}

func newDates(now time.Time) *dates {
	ds := &dates{now: now}
	for i, order := range []demes.DateOrder{demes.DayFirst, demes.MonthFirst, demes.YearFirst} {
		ds.trials[i].Order = order
	}
	return ds
}

// addStamp tests a line's timestamp against each candidate date order. The messenger's own lines (isMessage is
// false) may be out of order. So may a line that is not trusted, because it may have been typed.
func (ds *dates) addStamp(s stamp, line int, isMessage, isTrusted bool) {
	if ds.first.date == [3]int{} {
		ds.first = s
	}
	for i := range s.date {
		ds.varies[i] = ds.varies[i] || s.date[i] != ds.first.date[i]
	}
	var byFirst time.Time
	for i := range ds.trials {
		t := &ds.trials[i]
		if t.wrongLine != 0 {
			continue
		}
		at, exists := timeOf(s, t.Order, ds.now.Location())
		if !exists {
			t.wrongLine = line
			continue
		}
		if byFirst.IsZero() {
			byFirst = at
		}
		if !isMessage {
			continue
		}
		t.differs = t.differs || !at.Equal(byFirst)
		if isTrusted {
			outOfRange := at.Year() < firstYear || at.After(ds.now.Add(2*day))
			runsBackwards := at.Before(t.previous.Add(-2 * day))
			t.isOdd, t.previous = t.isOdd || outOfRange || runsBackwards, at
		}
		if t.First.IsZero() || at.Before(t.First) {
			t.First = at.UTC()
		}
		if at.After(t.Last) {
			t.Last = at.UTC()
		}
	}
}

// readings returns the orders that are left, or the one that the user has chosen.
func (ds *dates) readings(chosen demes.DateOrder) (out []demes.DateReading, err error) {
	left := slices.Clone(ds.trials[:])
	if chosen != "" && ds.first.shape.longYear != 0 { // nobody writes the day between year and month
		left = slices.DeleteFunc(left, func(t trial) bool { return t.Order != chosen })
	}
	latest := 0
	for _, t := range left {
		latest = max(latest, t.wrongLine)
	}
	left = slices.DeleteFunc(left, func(t trial) bool { return t.wrongLine != 0 })
	if len(left) == 0 {
		return nil, ds.noOrder(chosen, latest)
	}
	left = preferring(left, func(t trial) bool { return !t.isOdd })
	// A short year seldom comes first. It is thought of if the last number changes and the first does not.
	if !ds.isWide && (ds.varies[0] || !ds.varies[2]) {
		left = preferring(left, func(t trial) bool { return t.Order != demes.YearFirst })
	}
	for i, t := range left {
		if i == 0 || t.differs || left[0].differs {
			out = append(out, t.DateReading)
		}
	}
	return out, nil
}

// preferring returns the trials that are good, or all if none is.
func preferring(all []trial, good func(trial) bool) []trial {
	if !slices.ContainsFunc(all, good) {
		return all
	}
	return slices.DeleteFunc(all, func(t trial) bool { return !good(t) })
}

func (ds *dates) noOrder(chosen demes.DateOrder, line int) error {
	if chosen != "" {
		return demes.ProblemOf(demes.CodeBadInput, "The dates are not in this order", demes.Wordsf("The date in line %d does not exist as %s. Choose another order, or none.", line, chosen))
	}
	if year := max(ds.first.date[0], ds.first.date[2]); year >= 1425 && year < 1500 {
		return refuse("Its dates are those of the Islamic calendar. Set the phone to the Gregorian one, and export the chat again.")
	}
	return refuse("The date in line %d does not exist, in whichever order the file is read.", line)
}

// Ambiguous returns the problem of an export whose dates can be read in several ways.
func Ambiguous(readings []demes.DateReading) error {
	var ways []string
	for _, r := range readings {
		ways = append(ways, fmt.Sprintf("%s (%s to %s)", r.Order, r.First.Format(time.DateOnly), r.Last.Format(time.DateOnly)))
	}
	return demes.ProblemOf(demes.CodeDatesAmbiguous, "The dates of this export can be read in several ways",
		demes.Wordsf("Say in which order day, month and year are: %s.", strings.Join(ways, ", ")))
}

// clock notices a 12-hour clock whose words are not understood. To read it as one of 24 hours would be a guess.
type clock struct {
	has24   bool
	unknown [2]string
}

// addStamp records whether a timestamp proves a 24-hour clock, or has an unknown word beside its time.
func (c *clock) addStamp(s stamp) {
	switch {
	case s.hasPeriod:
	case s.hour == 0 || s.hour > 12:
		c.has24 = true
	case c.unknown[0] == "":
		c.unknown[0] = s.unknown
	case s.unknown != c.unknown[0] && s.unknown != "":
		c.unknown[1] = s.unknown
	}
}

func (c *clock) check() error {
	if c.has24 || c.unknown[1] == "" {
		return nil
	}
	return refuse("DeMes does not know which times of day %.40q and %.40q are. Set the phone to a 24-hour clock, and export the chat again.", c.unknown[0], c.unknown[1])
}
