package keystore

import (
	"bufio"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/godbus/dbus/v5"
	"github.com/zalando/go-keyring"
	secrets "github.com/zalando/go-keyring/secret_service"
)

// busConfig describes a bus that starts no services, so that no real keychain can answer.
const busConfig = `<busconfig><listen>unix:tmpdir=/tmp</listen><policy context="default">
<allow send_destination="*"/><allow receive_sender="*"/><allow own="*"/></policy></busconfig>`

const itemPath = dbus.ObjectPath("/org/freedesktop/secrets/collection/old/1")

// oldCollection is a Secret Service with one item, "old" of the service "s". It is locked at first.
type oldCollection struct{ open, deleted atomic.Bool }

func (c *oldCollection) SearchItems(by map[string]string) (open, locked []dbus.ObjectPath, _ *dbus.Error) {
	switch {
	case c.deleted.Load() || by["service"] != "s" || by["username"] != "old":
		return nil, nil, nil
	case c.open.Load():
		return []dbus.ObjectPath{itemPath}, nil, nil
	}
	return nil, []dbus.ObjectPath{itemPath}, nil
}

func (c *oldCollection) Unlock(items []dbus.ObjectPath) ([]dbus.ObjectPath, dbus.ObjectPath, *dbus.Error) {
	c.open.Store(true)
	return items, "/", nil
}

func (*oldCollection) OpenSession(string, dbus.Variant) (dbus.Variant, dbus.ObjectPath, *dbus.Error) {
	return dbus.MakeVariant(""), "/session", nil
}

func (c *oldCollection) GetSecret(session dbus.ObjectPath) (secrets.Secret, *dbus.Error) {
	if !c.open.Load() {
		return secrets.Secret{}, dbus.NewError("org.freedesktop.Secret.Error.IsLocked", nil)
	}
	return secrets.NewSecret(session, "secret"), nil
}

func (c *oldCollection) Delete() (dbus.ObjectPath, *dbus.Error) {
	c.deleted.Store(c.open.Load())
	return "/", nil
}

// startSession gives the test a message bus of its own, with an oldCollection.
func startSession(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	config := filepath.Join(t.TempDir(), "bus.conf")
	must(os.WriteFile(config, []byte(busConfig), 0o600))
	bus := exec.Command("dbus-daemon", "--config-file", config, "--print-address")
	if bus.Err != nil {
		t.Skip("dbus-daemon is missing")
	}
	out, err := bus.StdoutPipe()
	must(err)
	must(bus.Start())
	t.Cleanup(func() { _ = bus.Process.Signal(syscall.SIGTERM); _ = bus.Wait() })
	address, err := bufio.NewReader(out).ReadString('\n')
	must(err)
	t.Setenv("DBUS_SESSION_BUS_ADDRESS", strings.TrimSpace(address))
	conn, err := dbus.SessionBus()
	must(err)
	t.Cleanup(func() { _ = conn.Close() })
	c := &oldCollection{}
	must(conn.Export(c, "/org/freedesktop/secrets", "org.freedesktop.Secret.Service"))
	must(conn.Export(c, itemPath, "org.freedesktop.Secret.Item"))
	_, err = conn.RequestName("org.freedesktop.secrets", 0)
	must(err)
}

func TestAKeyInAnotherCollectionIsFoundAndDeleted(t *testing.T) {
	for name, copied := range map[string]bool{"only there": false, "also in the default": true} {
		t.Run(name, func(t *testing.T) {
			keyring.MockInit() // the default collection
			startSession(t)
			r := SystemRing()
			if copied {
				_ = r.Set("s", "old", "secret")
			}
			if got, err := r.Get("s", "old"); got != "secret" || err != nil {
				t.Errorf("got %q, %v", got, err)
			}
			if err := r.Delete("s", "old"); err != nil {
				t.Errorf("delete: %v", err)
			}
			if got, err := r.Get("s", "old"); !errors.Is(err, ErrNotInKeychain) {
				t.Errorf("after deleting: %q, %v", got, err)
			}
		})
	}
}
