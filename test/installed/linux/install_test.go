//go:build linux

package linux

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/lab/group"
)

// TestThreeTerminalsOfTheReadme types the README's commands, and then uses only the shell.
func TestThreeTerminalsOfTheReadme(t *testing.T) {
	need(t, "dpkg")
	deb := native(t, dist(t), "deb")
	commands := regexp.MustCompile(`(?m)^demes run --profile (\w+) .*$`).FindAllStringSubmatch(read(t, checkout(t), "README.md"), -1)
	if len(commands) != 3 {
		t.Fatalf("the README has %d terminals", len(commands))
	}
	if !onOwnMachine(t) {
		return
	}
	sh(t, `dpkg --install "$1"`, deb)
	wantIn(t, "the program", sh(t, "command -v demes; demes version"), "/usr/bin/demes\n", "demes "+version(t, dist(t)))
	t.Setenv("BROWSER", "true")
	until := func(script string, words ...string) {
		t.Helper()
		group.New(t, "", "").Until(group.WaitTimeout, script, func() error {
			out, err := try(script)
			for _, word := range words {
				if err != nil || !strings.Contains(out, word) {
					return fmt.Errorf("no %q (%v) in: %s", word, err, out)
				}
			}
			return nil
		})
	}
	for _, command := range commands {
		words := strings.Fields(command[0])
		terminal := exec.CommandContext(t.Context(), words[0], append(words[1:], "--no-browser", "--loopback")...)
		must(t, terminal.Start())
		t.Cleanup(func() { _ = terminal.Wait() })
		until("demes member list --profile "+command[1], command[1])
	}
	until("demes member list --profile alice", "bob", "carol")
	sh(t, `demes chat start --profile alice; for name in alice bob carol; do demes send --profile $name "hello from $name"; done`)
	for _, command := range commands {
		until("demes search hello --profile "+command[1], "from alice", "from bob", "from carol")
	}
}

func TestChatOutlivesItsHostAnUpgradeAndRemoval(t *testing.T) {
	need(t, "dpkg")
	deb := native(t, dist(t), "deb")
	if !onOwnMachine(t) {
		return
	}
	sh(t, `dpkg --install "$1"`, deb)
	data := os.Getenv("HOME") + "/.local/share/demes"
	g := group.New(t, "/usr/bin/demes", data)
	t.Cleanup(g.Close)
	g.Open(3)
	g.Start()

	host := g.Host()
	traffic := g.Send(100*time.Millisecond, 1, g.Nodes...)
	goesOn := func(when string) {
		t.Helper()
		before := traffic.Accepted()
		g.Until(group.WaitTimeout, "messages "+when, func() error {
			if traffic.Accepted() < before+6 {
				return fmt.Errorf("%d are accepted", traffic.Accepted()-before)
			}
			return nil
		})
	}
	goesOn("at first")
	host.Kill()
	g.UntilHost(func(n *group.Node) bool { return n != host })
	goesOn("without the host")
	host.Start()

	sh(t, `dpkg --install "$1"`, native(t, os.Getenv("DEMES_NEWER"), "deb"))
	goesOn("after the upgrade")
	for _, n := range g.Nodes {
		wantIn(t, "the status after the upgrade", sh(t, `demes status --json --data "$1"`, n.Dir), `"`+version(t, dist(t)))
		n.Leave()
		if code := n.ExitCode(); code != 0 {
			t.Errorf("%s ended with %d", n.Name, code)
		}
		n.Start()
		wantIn(t, "the status after a restart", sh(t, `demes status --json --data "$1"`, n.Dir), `"`+newerVersion)
	}
	goesOn("in the newer version")
	traffic.Stop()
	settled := g.UntilEqual()
	traffic.CheckSettled(settled)

	g.Close()
	wantIn(t, "the removal", sh(t, "dpkg --purge demes"), "~/.local/share/demes")
	sh(t, `dpkg --install "$1"`, native(t, os.Getenv("DEMES_NEWER"), "deb"))
	for _, n := range g.Nodes {
		n.Start()
	}
	if again := g.UntilEqual(); len(again) != len(settled) {
		t.Errorf("%d messages are there after removal and return, want %d", len(again), len(settled))
	}
}

// fakeSystemd is a systemctl for one service. /run/keeper holds the version that runs. The real
// systemctl enables and disables it, which needs no running systemd.
const fakeSystemd = `#!/bin/sh
case "$*" in
daemon-reload) ;;
"start demes.service" | "restart demes.service") demes version >/run/keeper ;;
"try-restart demes.service") [ ! -f /run/keeper ] || demes version >/run/keeper ;;
"stop demes.service") rm -f /run/keeper ;;
*) exec /run/real/systemctl --root=/ "$@" ;;
esac
`

func TestPackagesRespectTheKeeper(t *testing.T) {
	for _, m := range []struct{ tool, ending, install, remove string }{
		{"dpkg", "deb", `dpkg --install "$1"`, "dpkg --remove demes; dpkg --purge demes"},
		{"rpm", "rpm", `rpm --upgrade --oldpackage --nodeps "$1"`, "rpm --erase demes"},
		{"pacman", "pkg.tar.zst", `pacman --config /run/pacman.conf --noconfirm --upgrade "$1"`, "pacman --config /run/pacman.conf --noconfirm --remove demes"},
	} {
		t.Run(m.tool, func(t *testing.T) {
			need(t, m.tool, "systemctl")
			older := native(t, dist(t), m.ending)
			if !onOwnMachine(t) {
				return
			}
			newer := native(t, os.Getenv("DEMES_NEWER"), m.ending)
			sh(t, `mkdir -p /run/systemd/system /run/real /var/lib/private/demes
				echo chats >/var/lib/private/demes/data
				printf '[options]\nSigLevel = Never\n' >/run/pacman.conf
				cp "$(command -v systemctl)" /run/real/
				printf %s "$1" >/usr/bin/systemctl; chmod +x /usr/bin/systemctl`, fakeSystemd)
			if m.tool == "pacman" {
				sh(t, "mount --bind /bin/bash /bin/sh") // as on Arch
			}
			want := func(when, enabled, runs string) {
				t.Helper()
				got := sh(t, `[ -L /etc/systemd/system/multi-user.target.wants/demes.service ] && echo enabled || echo disabled
					cat /run/keeper 2>/dev/null || echo stopped`)
				if !strings.HasPrefix(got, enabled+"\n"+runs) {
					t.Fatalf("%s, the keeper is %q, want %s and %s", when, got, enabled, runs)
				}
			}
			sh(t, m.install, newer)
			want("after installing", "disabled", "stopped")
			wantIn(t, "the unit", read(t, "/usr/lib/systemd/system/demes.service"), "ExecStart=/usr/bin/demes serve --data ")
			sh(t, m.install, older)
			want("after a change of version", "disabled", "stopped")
			sh(t, "systemctl enable demes.service; systemctl start demes.service")
			sh(t, m.install, newer)
			want("after an upgrade", "enabled", "demes "+newerVersion)
			wantIn(t, "the removal", sh(t, m.remove), "~/.local/share/demes", "/var/lib/private/demes")
			want("after removal", "disabled", "stopped")
			if left := sh(t, `cd "$DEMES_MACHINE"; find usr etc -iname '*demes*'`); left != "" || !exists("/var/lib/private/demes/data") {
				t.Errorf("the data is gone, or the package has left: %s", left)
			}

			sh(t, `printf '[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/demes.service
				systemctl enable demes.service; echo by hand >/run/keeper`)
			wantIn(t, "installing beside a unit of the user", sh(t, m.install, older), "hides the package's")
			sh(t, m.remove)
			want("with a unit of the user", "enabled", "by hand")
		})
	}
}
