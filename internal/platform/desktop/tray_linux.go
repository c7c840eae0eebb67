//go:build !android

package desktop

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/godbus/dbus/v5"

	"github.com/demes-chat/demes/internal/platform/timing"
)

// The tray is a StatusNotifierItem (tray_item_linux.go) with a D-Bus menu (tray_menu_linux.go). Both are exported as
// method tables: dbus.Conn.Export finds methods by reflection, which makes the linker keep all methods of the program.

const (
	panelService = "org.kde.StatusNotifierWatcher"
	// A new panel is checked with exponential backoff, for half a minute in all.
	minPanelDelay = 500 * time.Millisecond
	maxPanelDelay = 16 * time.Second
)

func runTray(ctx context.Context, views <-chan TrayView, do TrayActions) {
	bus, err := openBus()
	if err != nil {
		return
	}
	defer func() { _ = bus.Close() }()
	t := &tray{bus: bus, do: do}
	for isExported := false; ; isExported = true {
		select {
		case view := <-views:
			t.show(view)
		case <-ctx.Done():
			return
		}
		if isExported {
			continue
		}
		if err := errors.Join(t.exportItem(), t.exportMenu()); err != nil {
			slog.Warn("the tray cannot be shown", "err", err)
			return
		}
		go keepRegistered(ctx, bus) // ends with the context or the bus
	}
}

// panelBackoff spaces the attempts to register with a panel. They end at maxPanelDelay.
var panelBackoff = timing.Backoff[time.Duration]{Min: minPanelDelay, Max: timing.Unbounded}

// keepRegistered registers the tray with the panel, and with each that replaces it. It retries, because some panels take
// their name on the bus before they can answer.
func keepRegistered(ctx context.Context, bus *dbus.Conn) {
	signals := make(chan *dbus.Signal)
	bus.Signal(signals)
	if bus.AddMatchSignal(dbus.WithMatchSender("org.freedesktop.DBus"), dbus.WithMatchMember("NameOwnerChanged"), dbus.WithMatchArg(0, panelService)) != nil {
		return
	}
	var delay time.Duration
	retry := time.After(0)
	for {
		select {
		case signal, open := <-signals:
			if !open {
				return
			}
			if len(signal.Body) > 0 && signal.Body[0] == panelService {
				delay, retry = 0, time.After(0)
			}
		case <-retry:
			delay = panelBackoff.Next(delay)
			if !registerWithPanel(ctx, bus) && delay <= maxPanelDelay {
				retry = time.After(delay)
			}
		case <-ctx.Done():
			return
		}
	}
}

// registerWithPanel registers the tray unless the panel has it, and reports whether it has it afterwards.
func registerWithPanel(ctx context.Context, bus *dbus.Conn) bool {
	ctx, cancel := context.WithTimeout(ctx, notifyTimeout)
	defer cancel()
	panel := bus.Object(panelService, "/StatusNotifierWatcher")
	var items []string // each begins with a name on the bus; panels differ in what follows
	// A panel without this list still takes the registration.
	_ = panel.CallWithContext(ctx, propertiesInterface+".Get", 0, panelService, "RegisteredStatusNotifierItems").Store(&items)
	isOwn := func(item string) bool { return slices.Contains(bus.Names(), item[:strings.IndexAny(item+"/", "/@")]) }
	return slices.ContainsFunc(items, isOwn) || panel.CallWithContext(ctx, panelService+".RegisterStatusNotifierItem", 0, string(itemPath)).Err == nil
}
