package battery

import (
	"unsafe"

	"golang.org/x/sys/windows"
)

var getSystemPowerStatus = windows.NewLazySystemDLL("kernel32.dll").NewProc("GetSystemPowerStatus")

// powerStatus is SYSTEM_POWER_STATUS of winbase.h.
type powerStatus struct {
	acLine byte // 0: offline, 1: online, 255: not known
	_      [3]byte
	_      [2]uint32
}

func inUse() bool {
	if getSystemPowerStatus.Find() != nil {
		return false
	}
	var status powerStatus
	ok, _, _ := getSystemPowerStatus.Call(uintptr(unsafe.Pointer(&status)))
	return ok != 0 && status.acLine == 0
}
