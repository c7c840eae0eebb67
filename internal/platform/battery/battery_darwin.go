package battery

import (
	"sync"

	"github.com/ebitengine/purego"
)

// unlimited is kIOPSTimeRemainingUnlimited of IOPowerSources.h: the computer is on mains power. On
// battery the estimate is in seconds, or -1 while there is none yet.
const unlimited = -2.0

// timeRemaining returns IOKit's IOPSGetTimeRemainingEstimate; nil if it cannot be loaded.
var timeRemaining = sync.OnceValue(func() (estimate func() float64) {
	library, err := purego.Dlopen("/System/Library/Frameworks/IOKit.framework/IOKit", purego.RTLD_LAZY|purego.RTLD_LOCAL)
	if err != nil {
		return nil
	}
	if symbol, err := purego.Dlsym(library, "IOPSGetTimeRemainingEstimate"); err == nil {
		purego.RegisterFunc(&estimate, symbol)
	}
	return estimate
})

func inUse() bool {
	estimate := timeRemaining()
	return estimate != nil && estimate() != unlimited
}
