package cli

import (
	"testing"

	"github.com/demes-chat/demes"
)

func TestADeviceIsFoundOnlyIfOneFits(t *testing.T) {
	all := []demes.DeviceView{{Device: "abc", Name: "tower", This: true}, {Device: "abd", Name: "vm"}, {Device: "xyz", Name: "vm"}, {Device: "qrs", Name: "xyz"}}
	for text, want := range map[string]string{"tower": "abc", "abd": "abd", "xy": "xyz", "xyz": "xyz", "ab": "", "vm": "", "": ""} {
		if got, err := findDevice(all, text); got != want || (err == nil) != (want != "") {
			t.Errorf("%q names the device %q, %v; want %q", text, got, err, want)
		}
	}
}
