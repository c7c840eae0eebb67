package attendance

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestWhoIsARegular(t *testing.T) {
	// Each string has a character for each day, on which x means that the device was seen. The first is this device.
	for name, c := range map[string]struct {
		days [3]string
		want [3]bool
	}{
		"a new chat":     {[3]string{"xx", "xx", ""}, [3]bool{true, true, true}},
		"one look":       {[3]string{"xxxx", "xxxx", "...x"}, [3]bool{true, true, false}},
		"a silent chat":  {[3]string{"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxx", "xxx", "xxx"}, [3]bool{true, true, true}},
		"own absence":    {[3]string{"xxx..........................x", "xxx", "xxx"}, [3]bool{true, true, true}},
		"all are weekly": {[3]string{"x......x......x", "x......x......x", "x......x......x"}, [3]bool{true, true, true}},
		"one has lapsed": {[3]string{"x......x......x......x......x.", "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxx", "xxxxxxxxxxxxxxxx"}, [3]bool{false, true, false}},
	} {
		var r Record
		for day := range 2 * Window {
			for i, days := range c.days {
				isSeen := day < len(days) && days[day] == 'x'
				if isSeen && i == 0 {
					r.Begin(demes.DeviceID{}, Day(day))
				}
				if isSeen && i > 0 {
					r.Add(demes.DeviceID{}, demes.DeviceID{byte(i)}, Day(day))
				}
			}
		}
		for i, want := range c.want {
			if got := r.IsRegular(demes.DeviceID{byte(i)}); got != want {
				t.Errorf("%s: device %d is a regular: %t, want %t", name, i, got, want)
			}
		}
	}
}

func TestDaysOfAWrongDateAreDropped(t *testing.T) {
	var r Record
	self, other := demes.DeviceID{1}, demes.DeviceID{2}
	for _, day := range []Day{5, 900, 3} {
		r.Add(self, other, day)
	}
	r.Begin(self, 6)
	if r.Count(other) != 2 || r.SeenSince(other, 6) || !r.SeenSince(other, 5) {
		t.Errorf("got %+v, want the days 5 and 3", r)
	}
}
