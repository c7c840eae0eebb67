//go:build !darwin && !windows

package battery

import (
	"io/fs"
	"os"
	"strings"
)

func inUse() bool { return discharges(os.DirFS("/sys/class/power_supply")) }

// discharges reads Linux's folder of power supplies (Documentation/ABI/testing/sysfs-class-power). A
// computer runs on battery if one of its own discharges and no other supply is online. Some batteries
// discharge on mains power too, to get down to a charge limit.
func discharges(supplies fs.FS) (yes bool) {
	all, _ := fs.ReadDir(supplies, ".") // other systems, and most containers, have none
	for _, supply := range all {
		read := func(attribute string) string {
			text, _ := fs.ReadFile(supplies, supply.Name()+"/"+attribute) // each is optional
			return strings.TrimSpace(string(text))
		}
		switch kind := read("type"); {
		case read("scope") == "Device": // of a mouse or a headset
		case kind == "Battery" || kind == "UPS":
			yes = yes || read("present") != "0" && read("status") == "Discharging"
		case read("online") == "1" || read("online") == "2": // with a fixed or a programmable voltage
			return false
		}
	}
	return yes
}
