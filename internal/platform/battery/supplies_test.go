//go:build !darwin && !windows

package battery

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestOnlyTheComputersOwnBatteryCounts(t *testing.T) {
	const (
		emptying = "BAT0/type=Battery BAT0/present=1 BAT0/status=Discharging "
		mouse    = "hidpp_battery_0/type=Battery hidpp_battery_0/scope=Device hidpp_battery_0/status=Discharging hidpp_battery_0/online=1 "
	)
	for _, c := range []struct {
		what, files string
		want        bool
	}{
		{"a server", "", false},
		{"a desktop with a wireless mouse", mouse, false},
		{"a laptop, unplugged", emptying + "AC/type=Mains AC/online=0", true},
		{"the same with a wireless mouse", emptying + mouse + "AC/type=Mains AC/online=0", true},
		{"a laptop that charges", "BAT0/type=Battery BAT0/status=Charging AC/type=Mains AC/online=1", false},
		{"a laptop above its charge limit", emptying + "AC/type=Mains AC/online=1", false},
		{"a laptop on USB-C", emptying + "AC/type=Mains AC/online=0 ucsi/type=USB ucsi/scope=System ucsi/online=2", false},
		{"the second of two batteries", "BAT0/type=Battery BAT0/status=Unknown BAT1/type=Battery BAT1/status=Discharging", true},
		{"an empty bay", "BAT0/type=Battery BAT0/present=0 BAT0/status=Discharging", false},
		{"a desktop with an unused USB-C port", "ucsi/type=USB ucsi/online=0", false},
	} {
		supplies := fstest.MapFS{}
		for file := range strings.FieldsSeq(c.files) {
			name, text, _ := strings.Cut(file, "=")
			supplies[name] = &fstest.MapFile{Data: []byte(text + "\n")}
		}
		if got := discharges(supplies); got != c.want {
			t.Errorf("%s: on battery is %v, want %v", c.what, got, c.want)
		}
	}
}
