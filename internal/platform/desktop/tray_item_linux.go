//go:build !android

package desktop

import (
	"slices"
	"sync"

	"github.com/godbus/dbus/v5"
)

const (
	itemInterface = "org.kde.StatusNotifierItem"
	itemPath      = dbus.ObjectPath("/StatusNotifierItem")
)

// tray is the icon and its menu. The panel calls it from other goroutines.
type tray struct {
	bus *dbus.Conn
	do  TrayActions

	mu       sync.Mutex
	view     TrayView
	revision uint32 // of the menu
}

// current returns the view that is shown, and the revision of its menu.
func (t *tray) current() (TrayView, uint32) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.view, t.revision
}

// show replaces the view, and signals what has changed. Errors are ignored, because they mean that the bus is gone.
func (t *tray) show(view TrayView) {
	t.mu.Lock()
	before := t.view
	hasNewMenu := !slices.Equal(view.Chats, before.Chats) || view.Open != before.Open || view.Quit != before.Quit
	if hasNewMenu {
		t.revision++
	}
	t.view = view
	revision := t.revision
	t.mu.Unlock()
	if view.Unread != before.Unread {
		_ = t.bus.Emit(itemPath, itemInterface+".NewIcon")
	}
	if view.Tooltip != before.Tooltip {
		_ = t.bus.Emit(itemPath, itemInterface+".NewToolTip")
	}
	if hasNewMenu {
		_ = t.bus.Emit(menuPath, menuInterface+".LayoutUpdated", revision, rootID)
	}
}

// exportItem publishes the icon. It has no method ContextMenu, so the panel shows the menu itself.
func (t *tray) exportItem() error {
	activate := func(_, _ int32) *dbus.Error {
		go t.do.Open("") // the panel waits for the answer
		return nil
	}
	return busObject{
		path: itemPath, name: itemInterface, properties: t.itemProperties,
		methods: map[string]any{"Activate": activate}, signals: `<signal name="NewIcon"/><signal name="NewToolTip"/>`,
	}.export(t.bus)
}

// pixmap is a picture with the bytes alpha, red, green and blue for each pixel.
type pixmap struct {
	Width, Height int32
	Pixels        []byte
}

type toolTip struct {
	IconName    string
	Icon        []pixmap
	Title, Text string
}

func (t *tray) itemProperties() properties {
	view, _ := t.current()
	return properties{
		"Id": dbus.MakeVariant("DeMes"), "Title": dbus.MakeVariant("DeMes"), "Category": dbus.MakeVariant("ApplicationStatus"), "Status": dbus.MakeVariant("Active"),
		"IconName": dbus.MakeVariant(""), "IconThemePath": dbus.MakeVariant(""), "IconPixmap": dbus.MakeVariant([]pixmap{trayIcon(view.Unread)}),
		"ToolTip": dbus.MakeVariant(toolTip{Title: view.Tooltip}), "ItemIsMenu": dbus.MakeVariant(false), "Menu": dbus.MakeVariant(menuPath),
	}
}

func trayIcon(unread bool) pixmap {
	const size = 64
	icon := pixmap{Width: size, Height: size}
	for rgba := range slices.Chunk(Picture(size, unread).Pix, 4) {
		icon.Pixels = append(icon.Pixels, rgba[3], rgba[0], rgba[1], rgba[2])
	}
	return icon
}
