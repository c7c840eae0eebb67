package load

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/demes-chat/demes/internal/text/humanparse"
)

// unknown stands for a figure that was not measured.
const unknown = "-"

// count writes a whole number with commas.
func count[T int | int64 | uint64](n T) string {
	digits := strconv.FormatInt(int64(n), 10)
	for at := len(digits) - 3; at > 0 && digits[at-1] != '-'; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return digits
}

// number writes three digits, or all that are before the point.
func number(x float64) string {
	switch {
	case math.IsNaN(x):
		return unknown
	case math.Abs(x) >= 99.95:
		return count(int64(math.Round(x)))
	}
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'g', 3, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}

func size(bytes float64) string {
	if math.IsNaN(bytes) {
		return unknown
	}
	return humanparse.SizeText(int64(math.Round(bytes)))
}

func milliseconds(ms float64) string {
	switch {
	case math.IsNaN(ms):
		return unknown
	case ms >= 999.5:
		return number(ms/1000) + " s"
	}
	return number(ms) + " ms"
}

// change writes a figure with its sign. One that is nearly nothing is 0.
func change(x float64, format func(float64) string) string {
	switch text := format(math.Round(math.Abs(x)*100) / 100); {
	case math.IsNaN(x):
		return unknown
	case text == format(0):
		return "0"
	case x < 0:
		return "-" + text
	default:
		return "+" + text
	}
}

// clock writes a time since the start, such as 1:05:09.
func clock(d time.Duration) string {
	seconds := int64(d.Round(time.Second).Seconds())
	return fmt.Sprintf("%d:%02d:%02d", seconds/3600, seconds/60%60, seconds%60)
}

// span writes a length of time in the unit that suits it.
func span(d time.Duration) string {
	amount, unit := d.Seconds(), "second"
	switch {
	case d >= time.Hour:
		amount, unit = d.Hours(), "hour"
	case d >= 2*time.Minute:
		amount, unit = d.Minutes(), "minute"
	}
	return plural(number(amount), unit)
}

func plural(amount, noun string) string {
	if amount != "1" {
		noun += "s"
	}
	return amount + " " + noun
}
