package desktop

import (
	"sync"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Messages to windows.
const (
	wmNull            = 0x0000
	wmClose           = 0x0010
	wmQueryEndSession = 0x0011
	wmEndSession      = 0x0016
	wmContextMenu     = 0x007b
	wmUser            = 0x0400
)

// The calls that package windows lacks.
var (
	user32 = windows.NewLazySystemDLL("user32.dll")

	allowSetForegroundWindow = user32.NewProc("AllowSetForegroundWindow")
	appendMenu               = user32.NewProc("AppendMenuW")
	createIconFromResourceEx = user32.NewProc("CreateIconFromResourceEx")
	createPopupMenu          = user32.NewProc("CreatePopupMenu")
	createWindowEx           = user32.NewProc("CreateWindowExW")
	defWindowProc            = user32.NewProc("DefWindowProcW")
	destroyMenu              = user32.NewProc("DestroyMenu")
	dispatchMessage          = user32.NewProc("DispatchMessageW")
	getMessage               = user32.NewProc("GetMessageW")
	getProp                  = user32.NewProc("GetPropW")
	getSystemMetrics         = user32.NewProc("GetSystemMetrics")
	internalGetWindowText    = user32.NewProc("InternalGetWindowText")
	isIconic                 = user32.NewProc("IsIconic")
	postMessage              = user32.NewProc("PostMessageW")
	registerClassEx          = user32.NewProc("RegisterClassExW")
	registerWindowMessage    = user32.NewProc("RegisterWindowMessageW")
	setForegroundWindow      = user32.NewProc("SetForegroundWindow")
	setProp                  = user32.NewProc("SetPropW")
	showWindowAsync          = user32.NewProc("ShowWindowAsync")
	trackPopupMenu           = user32.NewProc("TrackPopupMenu")

	shellNotifyIcon = windows.NewLazySystemDLL("shell32.dll").NewProc("Shell_NotifyIconW")
)

// An hwnd is a window of any program.
type hwnd uintptr

// listing is the one callback for listing windows, as Go never frees a callback.
var listing struct {
	sync.Mutex
	callback uintptr
	found    []hwnd
}

// windowsOfClass lists the top-level windows of a class, hidden ones too, from front to back.
func windowsOfClass(class string) (found []hwnd) {
	listing.Lock()
	defer listing.Unlock()
	if listing.callback == 0 {
		listing.callback = windows.NewCallback(func(w hwnd, _ uintptr) uintptr {
			listing.found = append(listing.found, w)
			return 1
		})
	}
	listing.found = nil
	_ = windows.EnumWindows(listing.callback, nil) // what it has found is all that there is to have
	for _, w := range listing.found {
		var name [256]uint16
		if _, err := windows.GetClassName(windows.HWND(w), &name[0], int32(len(name))); err == nil && windows.UTF16ToString(name[:]) == class {
			found = append(found, w)
		}
	}
	return found
}

// title does not ask the window, which may hang.
func (w hwnd) title() string {
	text := make([]uint16, windows.MAX_LONG_PATH)
	_, _, _ = internalGetWindowText.Call(uintptr(w), uintptr(unsafe.Pointer(&text[0])), uintptr(len(text)))
	return windows.UTF16ToString(text)
}

func (w hwnd) process() (id uint32) {
	_, _ = windows.GetWindowThreadProcessId(windows.HWND(w), &id)
	return id
}

// close asks the window to close, and does not wait.
func (w hwnd) close() error {
	if posted, _, err := postMessage.Call(uintptr(w), wmClose, 0, 0); posted == 0 {
		return err
	}
	return nil
}
