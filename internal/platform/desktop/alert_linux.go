package desktop

import (
	"context"
	"errors"
	"os"
	"os/exec"

	"github.com/godbus/dbus/v5"
)

// alert uses the first means that the desktop has. No single one is on all.
func alert(title, text string) error {
	if dialog("zenity", "--error", "--no-markup", "--width=400", "--title=DeMes", "--text="+title+"\n\n"+text) == nil ||
		dialog("kdialog", "--title", "DeMes", "--error", "<qt>"+markup.Replace(title)+"<p style='white-space: pre-wrap'>"+markup.Replace(text)+"</qt>") == nil {
		return nil
	}
	if bus, err := openBus(); err == nil {
		defer func() { _ = bus.Close() }()
		const critical = byte(2) // it stays until it is dismissed
		if _, err := notify(bus, 0, title, text, nil, map[string]dbus.Variant{"urgency": dbus.MakeVariant(critical)}); err == nil {
			return nil
		}
	}
	return dialog("xmessage", "-center", "-title", "DeMes", title+"\n\n"+text)
}

// dialog shows a dialog, and does not wait until it is closed.
func dialog(words ...string) error {
	err := try(context.Background(), words...)
	if exit, is := errors.AsType[*exec.ExitError](err); is && exit.ExitCode() == 1 && HasDisplay(os.Getenv) {
		return nil // the user has dismissed it
	}
	return err
}
