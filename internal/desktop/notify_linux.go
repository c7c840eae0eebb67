package desktop

import (
	"strings"

	"github.com/godbus/dbus/v5"
)

// markup escapes a text, because desktops read the body of a notification as markup.
var markup = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// Notify calls the desktop over the user's own bus. Programs such as notify-send
// take the text as an argument, which other users of the machine can see.
func Notify(title, text string) error {
	bus, err := dbus.SessionBusPrivateNoAutoStartup()
	if err != nil {
		return err
	}
	defer func() { _ = bus.Close() }()
	if err := bus.Auth(nil); err != nil {
		return err
	}
	if err := bus.Hello(); err != nil {
		return err
	}
	const service, byItself = "org.freedesktop.Notifications", int32(-1)
	return bus.Object(service, "/org/freedesktop/Notifications").Call(service+".Notify", 0,
		"DeMes", uint32(0), "", title, markup.Replace(text), []string{}, map[string]dbus.Variant{}, byItself).Err
}
