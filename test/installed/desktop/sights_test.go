//go:build linux

package desktop

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	"github.com/godbus/dbus/v5"
)

// This file sees what the user sees: windows, the page in them, the tray and notifications.

// windows lists the windows of the class of DeMes, each with its id and title.
func (s *session) windows() string {
	return s.output(`wmctrl -lx | grep '^[^ ]* *[^ ]* [^ ]*\.demes '`)()
}

// window waits until all clicks are dealt with, and returns the id of the only window.
func (s *session) window() string {
	s.Helper()
	s.untilIdle()
	s.until("one window", func() string { return fmt.Sprint(strings.Count(s.windows(), ".demes "), " windows.") }, "1 windows.")
	return strings.Fields(s.windows())[0]
}

// active is the id of the window that has the focus.
func (s *session) active() string { return s.output(`printf '0x%08x' "$(xdotool getactivewindow)"`)() }

// page is the origin, the focus and the text of the page in the browser's latest window, or why it cannot be read.
func (s *session) page() string {
	ctx, cancel := context.WithTimeout(s.Context(), 5*time.Second)
	defer cancel()
	list, err := (&http.Client{Timeout: 5 * time.Second}).Get("http://127.0.0.1:9222/json/list")
	if err != nil {
		return err.Error()
	}
	defer list.Body.Close()
	var targets []struct{ URL, WebSocketDebuggerURL string }
	_ = json.NewDecoder(list.Body).Decode(&targets)
	for _, target := range targets {
		if !strings.HasPrefix(target.URL, "http://localhost:") {
			continue
		}
		conn, _, err := websocket.Dial(ctx, target.WebSocketDebuggerURL, nil)
		if err != nil {
			return err.Error()
		}
		defer conn.CloseNow()
		var answer struct {
			Result struct{ Result struct{ Value string } }
		}
		_ = wsjson.Write(ctx, conn, map[string]any{"id": 1, "method": "Runtime.evaluate", "params": map[string]any{"expression": "`${location.origin} focus: ${document.hasFocus()} ${document.body.innerText}`"}})
		_ = wsjson.Read(ctx, conn, &answer)
		return answer.Result.Result.Value
	}
	return fmt.Sprint("no page among ", targets)
}

func (s *session) bus() *dbus.Conn {
	s.Helper()
	bus, err := dbus.SessionBus()
	s.must(err)
	return bus
}

// owned returns a function for until that says whether a name is on the bus.
func (s *session) owned(name string) func() string {
	return func() string {
		return fmt.Sprint(s.bus().BusObject().Call("org.freedesktop.DBus.NameHasOwner", 0, name).Body)
	}
}

const watcher = "org.kde.StatusNotifierWatcher"

// startPanel starts a tray, and returns a function that kills it. The watcher is a program of its own:
// with --watcher, the tray ends at once if it is quicker than the watcher that it has started.
func (s *session) startPanel() (kill func()) {
	s.Helper()
	list := s.start("status-notifier-watcher")
	s.until("the watcher answers", func() string {
		_, err := s.bus().Object(watcher, "/StatusNotifierWatcher").GetProperty(watcher + ".RegisteredStatusNotifierItems")
		return fmt.Sprint(err)
	}, "<nil>")
	tray := s.start("gtk-sni-tray-standalone", "--bottom")
	return func() {
		for _, program := range []*exec.Cmd{tray, list} {
			s.must(program.Process.Kill())
			_ = program.Wait()
		}
		s.until("the watcher has left the bus", s.owned(watcher), "false")
	}
}

// trayItem is the bus name of the latest item that the panel has.
func (s *session) trayItem() string {
	var names []string
	if s.bus().Object(watcher, "/StatusNotifierWatcher").StoreProperty(watcher+".RegisteredStatusNotifierItems", &names) != nil || len(names) == 0 {
		return ":0.0"
	}
	name, _, _ := strings.Cut(names[0], "/")
	return name
}

type menuItem struct {
	ID         int32
	Properties map[string]dbus.Variant
	Children   []dbus.Variant
}

func (s *session) menu() dbus.BusObject {
	return s.bus().Object(s.trayItem(), "/StatusNotifierItem/menu")
}

// menuItems are the visible items of the tray's menu.
func (s *session) menuItems() (items []menuItem) {
	var revision uint32
	var root menuItem
	_ = s.menu().Call("com.canonical.dbusmenu.GetLayout", 0, int32(0), int32(-1), []string{}).Store(&revision, &root)
	for _, child := range root.Children {
		var item menuItem
		if child.Store(&item) == nil && item.Properties["visible"].Value() != false && item.Properties["label"].Value() != nil {
			items = append(items, item)
		}
	}
	return items
}

// tray is the tooltip and the menu in the panel: "[DeMes]Open DeMes|Quit|".
func (s *session) tray() string {
	var tip struct {
		Icon   string
		Images []struct {
			Width, Height int32
			Pixels        []byte
		}
		Title, Text string
	}
	if err := s.bus().Object(s.trayItem(), "/StatusNotifierItem").StoreProperty("org.kde.StatusNotifierItem.ToolTip", &tip); err != nil {
		return err.Error()
	}
	text := "[" + tip.Title + "]"
	for _, item := range s.menuItems() {
		text += fmt.Sprint(item.Properties["label"].Value(), "|")
	}
	return text
}

// choose clicks on an item of the tray's menu.
func (s *session) choose(label string) {
	s.Helper()
	s.until("the tray's menu", s.tray, label+"|")
	for _, item := range s.menuItems() {
		if item.Properties["label"].Value() == label {
			s.menu().Go("com.canonical.dbusmenu.Event", dbus.FlagNoReplyExpected, nil, item.ID, "clicked", dbus.MakeVariant(""), uint32(0))
		}
	}
}

// notifications says how many dunst shows: "2 shown".
func (s *session) notifications() string {
	count, _ := s.bus().Object("org.freedesktop.Notifications", "/org/freedesktop/Notifications").GetProperty("org.dunstproject.cmd0.displayedLength")
	return fmt.Sprint(count.Value(), " shown")
}
