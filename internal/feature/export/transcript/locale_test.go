package transcript

import (
	"testing"
	"time"
)

func TestPersianDates(t *testing.T) {
	for date, want := range map[string][3]int{
		"1970-01-01": {1348, 10, 11}, "2024-03-19": {1402, 12, 29}, "2024-03-20": {1403, 1, 1}, "2024-09-21": {1403, 6, 31},
		"2024-09-22": {1403, 7, 1}, "2025-03-20": {1403, 12, 30}, "2025-03-21": {1404, 1, 1}, "0001-01-01": {1, 1, 1},
	} {
		at, _ := time.Parse(time.DateOnly, date)
		in, number := solarHijri(at)
		if got := [3]int{in.year, in.number, number}; got != want {
			t.Errorf("%s is %v, want %v", date, got, want)
		}
	}
}
