package desktop

import (
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
)

// awaitLogout holds a connection to the display, which ends with the session. Many systems
// send no signal to a program that has left its terminal.
func awaitLogout(ctx context.Context) bool {
	if wayland, err := net.Dial("unix", waylandSocket()); err == nil {
		defer context.AfterFunc(ctx, func() { _ = wayland.Close() })()
		_, _ = io.Copy(io.Discard, wayland)
		return ctx.Err() == nil
	}
	s, ok := openScreen()
	if !ok {
		<-ctx.Done()
		return false
	}
	defer context.AfterFunc(ctx, s.conn.Close)()
	for {
		if event, err := s.conn.WaitForEvent(); event == nil && err == nil {
			return ctx.Err() == nil
		}
	}
}

func waylandSocket() string {
	name := os.Getenv("WAYLAND_DISPLAY")
	if name == "" || filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(os.Getenv("XDG_RUNTIME_DIR"), name)
}
