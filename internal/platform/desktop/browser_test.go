package desktop

import (
	"runtime"
	"testing"
)

func TestNoBrowserWhereNobodySeesIt(t *testing.T) {
	for _, env := range []map[string]string{{"SSH_CONNECTION": "1 2 3 4", "DISPLAY": ":0"}, {"SSH_TTY": "/dev/pts/1", "DISPLAY": ":0"}} {
		if ok, why := CanBrowse(func(name string) string { return env[name] }); ok || why == "" {
			t.Errorf("%v: a browser would open", env)
		}
	}
	if ok, _ := CanBrowse(func(string) string { return "" }); ok && runtime.GOOS == "linux" {
		t.Error("a browser would open without a display")
	}
}
