package test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
)

// cli runs a command of the binary on a node's folder.
func cli(t *testing.T, n *group.Node, words ...string) string {
	t.Helper()
	return cliIn(t, n.Dir, "", words...)
}

// cliIn does so in any folder, with an input.
func cliIn(t *testing.T, dir, input string, words ...string) string {
	t.Helper()
	command := exec.Command(binary, append(words, "--data", dir)...)
	command.Env, command.Stdin = append(os.Environ(), "DEMES_KEYCHAIN=off"), strings.NewReader(input)
	out, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("demes %q: %v\n%s", words, err, out)
	}
	return string(out)
}

// replace puts a copy of a folder in the place of another.
func replace(t *testing.T, to, from string) {
	t.Helper()
	if err := os.RemoveAll(to); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
}

func members(n *group.Node) (devices []string) {
	for _, m := range n.View().Members {
		devices = append(devices, m.Device)
	}
	return devices
}

// TestAnOldCopyComesBackAsANewDevice restores a profile from before its device wrote
// something that the others hold.
func TestAnOldCopyComesBackAsANewDevice(t *testing.T) {
	long(t)
	t.Parallel()
	g := live(t, 3)
	rest := g.Others(g.Host())
	n, other := rest[0], rest[1]
	n.Send("before the copy")
	g.UntilEqual()
	n.Leave()
	n.ExitCode()
	backup := t.TempDir()
	replace(t, backup, n.Dir)
	n.Start()
	n.Send("after the copy")
	g.UntilEqual()
	old := n.Device
	n.Leave()
	n.ExitCode()
	replace(t, n.Dir, backup)
	other.Send("while it was away")
	n.Start()
	g.Until(group.WaitTimeout, "the old copy to say so", func() error {
		if problem := n.View().Problem; problem == nil || problem.Code != demes.CodeStaleCopy {
			return fmt.Errorf("its problem is %v", problem)
		}
		return nil
	})
	cli(t, n, "device", "renew")
	g.Until(group.WaitTimeout, "the old device to be gone and a new one to be there", func() error {
		if devices := members(other); len(devices) != 3 || slices.Contains(devices, old) {
			return fmt.Errorf("%s sees %v", other.Name, devices)
		}
		chats, err := n.API().Chats(t.Context())
		if err != nil {
			return err // the node starts again
		}
		if len(chats) != 1 {
			return fmt.Errorf("%s has %d chats", n.Name, len(chats))
		}
		if chats[0].Phase != demes.PhaseLive || chats[0].Problem != nil {
			return fmt.Errorf("%s has %s", n.Name, group.Describe(chats[0]))
		}
		return nil
	})
	n.Send("as a new device")
	g.Until(group.WaitTimeout, "the messages to be everywhere", func() error {
		for _, one := range g.Nodes {
			settled, _, _, err := one.Log(g.Chat)
			if err != nil {
				return err
			}
			for _, text := range []string{"before the copy", "after the copy", "while it was away", "as a new device"} {
				if texts(settled)[text] != 1 {
					return fmt.Errorf("%s shows %q %d times of %d messages", one.Name, text, texts(settled)[text], len(settled))
				}
			}
		}
		return nil
	})
}

// TestASecondDeviceIsAdded adds a device by its command line.
func TestASecondDeviceIsAdded(t *testing.T) {
	long(t)
	t.Parallel()
	g := live(t, 3)
	first := g.Nodes[1]
	first.Send("from the first device")
	g.UntilEqual()
	link := cli(t, first, "device", "add")
	confirmed := make(chan error, 1)
	stop := first.Follow(func(e group.Event) {
		if e.Type == "device" {
			var devices demes.DevicesView
			err := first.Call("GET", "/account/devices", nil, &devices)
			if err == nil {
				err = first.Call("POST", "/account/devices/confirm", map[string]string{"code": devices.Pending.Code}, nil)
			}
			confirmed <- err
		}
	})
	defer stop()
	second := g.Add("--link", link)
	if err := <-confirmed; err != nil {
		t.Fatal(err)
	}
	g.Until(group.WaitTimeout, "the second device to have the chat and what was said", func() error {
		chats := second.Chats()
		if len(chats) != 1 || len(chats[0].Members) != 4 {
			return fmt.Errorf("it has %d chats", len(chats))
		}
		settled, _, _, err := second.Log(g.Chat)
		if err == nil && texts(settled)["from the first device"] != 1 {
			err = fmt.Errorf("it shows %d messages", len(settled))
		}
		return err
	})
	second.Send("from the second device")
	wantOnce(t, g.UntilEqual(), "from the first device", "from the second device")
}

// TestALostComputerIsReplacedFromAFile exports an account, loses the computer, and
// imports the file on another one. The chat was renamed before.
func TestALostComputerIsReplacedFromAFile(t *testing.T) {
	long(t)
	g := live(t, 3)
	rest := g.Others(g.Host())
	lost, other := rest[0], rest[1]
	lost.Send("from the lost computer")
	g.UntilEqual()
	cli(t, g.Nodes[0], "chat", "rename", "Summer trip")
	file := filepath.Join(t.TempDir(), "account")
	cliIn(t, lost.Dir, "a good passphrase\n", "account", "export", file, "-")
	lost.Kill()
	cliIn(t, g.Folder(len(g.Nodes)), "a good passphrase\n", "account", "import", file, "-")
	fresh := g.Add()
	g.Until(group.WaitTimeout, "the new computer to have the chat and what was said", func() error {
		if text := cli(t, fresh, "chat", "list"); !strings.Contains(text, "Summer trip") || strings.Contains(text, "rejoining") {
			return fmt.Errorf("it shows %s", text)
		}
		settled, _, _, err := fresh.Log(g.Chat)
		if err == nil && texts(settled)["from the lost computer"] != 1 {
			err = fmt.Errorf("it shows %d messages", len(settled))
		}
		return err
	})
	fresh.Send("from the new computer")
	g.Until(group.WaitTimeout, "the others to read it", func() error {
		settled, _, _, err := other.Log(g.Chat)
		if err == nil && texts(settled)["from the new computer"] != 1 {
			err = fmt.Errorf("%s shows %d messages", other.Name, len(settled))
		}
		return err
	})
}
