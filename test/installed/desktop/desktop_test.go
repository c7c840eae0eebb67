//go:build linux

package desktop

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/lab/group"
)

const (
	clickIcon = "gio launch /usr/share/applications/demes.desktop"
	data      = ".local/share/demes/default"
	title     = "Hike_2 <b>"
	label     = "Hike__2 <b>" // in a menu, one underscore would mark a shortcut
)

// TestALifeOnTheDesktop goes from the first click to the logout. Each step
// begins where the one before it has ended.
func TestALifeOnTheDesktop(t *testing.T) {
	s := ownSession(t)
	if s == nil {
		return
	}
	s.sh(`dpkg --force-depends -i "$1"; update-desktop-database`, s.deb)
	u := &user{session: s, friends: group.New(t, "/usr/bin/demes", t.TempDir())}
	for _, step := range []struct {
		name string
		run  func()
	}{
		{"a double click opens one window of one node", u.firstClick},
		{"another click raises it", u.secondClick},
		{"a link asks whether to join", u.link},
		{"an open page without permission has the node notify", u.notifyBesidePage},
		{"the tray shows what is unread, also in a panel that starts again", u.unread},
		{"a click on a notification opens its chat", u.clickNotification},
		{"quit hands over", u.quit},
		{"autostart opens no window", u.autostart},
		{"a newer version takes over, and an older one does not", u.update},
		{"a node that was started by hand stays", u.byHand},
		{"a locked profile shows its unlock page", u.locked},
		{"failures are shown", u.failures},
		{"a program without a package adds itself to the menu, beside a taken port", u.withoutPackage},
		{"logging out ends the node", u.logout},
	} {
		if !t.Run(step.name, func(t *testing.T) { s.T, u.friends.Reporter = t, t; step.run() }) {
			return
		}
	}
}

// user is the person at the desktop.
type user struct {
	*session
	friends *group.Group
	ann     *group.Node
}

func (u *user) node() *client.Client {
	u.Helper()
	node, err := client.Find(data)
	u.must(err)
	return node
}

func (u *user) closeWindow() {
	u.Helper()
	u.sh("wmctrl -ic " + u.window())
	u.until("the window closes", u.windows)
	u.until("the browser ends", func() string { return strings.Join(processes("--app="), " ") })
}

func (u *user) firstClick() {
	u.sh(clickIcon + " & " + clickIcon + "; wait")
	u.until("a window", u.windows, "DeMes")
	u.window()
	u.until("the first page", u.page, "your name", "focus: true")
	u.shot("first")
	if all := strings.Fields(nodes()); len(all) != 1 {
		u.Fatalf("the nodes are %v, want one", all)
	}
	for _, secret := range []string{"code=", u.node().Token} {
		if found := processes(secret); len(found) > 0 || strings.Contains(u.sh("cat "+data+"/desktop/demes.log"), secret) {
			u.Errorf("%q is in the log, or in the command lines of %v", secret, found)
		}
	}
	u.sh("xdotool key ctrl+a type Bo; xdotool key Return")
	u.until("the name", u.output("demes status"), "Bo")
}

func (u *user) secondClick() {
	node, window := nodes(), u.window()
	u.sh("xdotool windowminimize --sync " + window + "; " + clickIcon)
	u.until("the window is in front", u.active, window)
	if now := u.window(); now != window || nodes() != node {
		u.Errorf("the window is %s and the node %s, want the same as before: %s and %s", now, nodes(), window, node)
	}
}

func (u *user) link() {
	bus := os.Getenv("DBUS_SESSION_BUS_ADDRESS")
	u.must(os.Setenv("DBUS_SESSION_BUS_ADDRESS", "unix:path=/run/elsewhere")) // Ann's notifications are not for this desktop
	u.ann = u.friends.Add()
	u.must(os.Setenv("DBUS_SESSION_BUS_ADDRESS", bus))
	u.friends.Chat = u.friends.Another(title)
	link, window := u.ann.Invite(), u.window()
	u.sh(`xdg-open "$1"`, link)
	u.until("the page asks", u.page, "Your invite link is filled in", "Start DeMes with your computer?")
	u.shot("link")
	if now := u.window(); now != window {
		u.Errorf("the link has opened the window %s in place of %s", now, window)
	}
	u.sh(`xdotool key Escape; demes join "$1"`, link)
}

func (u *user) notifyBesidePage() {
	u.until("the page has the chat", u.page, title)
	u.sh("xdotool windowminimize --sync " + u.window())
	u.until("nobody looks at the page", u.page, "focus: false")
	u.ann.Send("Who brings <tea> & cups?")
	u.until("a notification", u.notifications, "1 shown")
}

func (u *user) unread() {
	node := nodes()
	u.closeWindow()
	killPanel := u.startPanel()
	u.ann.Send("Anybody?")
	u.until("the tray", u.tray, "[DeMes: 2 unread]Open DeMes|"+label+" (2)|Quit|")
	u.shot("unread")
	if nodes() != node || u.notifications() != "1 shown" {
		u.Errorf("the node is %s and %s, want the node %s and one notification for the chat", nodes(), u.notifications(), node)
	}
	killPanel()
	u.startPanel()
	u.until("the new panel", u.tray, "[DeMes: 2 unread]")
}

func (u *user) clickNotification() {
	u.sh(`demes new Other; demes send -c Other "the latest chat"; dunstctl action 0`)
	u.until("the chat", u.windows, title)
	u.until("the tray", u.tray, "[DeMes]Open DeMes|Quit|")
	u.until("the notification is withdrawn", u.notifications, "0 shown")
	u.shot("chat")

	window := u.window()
	u.sh("demes desktop demes://chat/" + u.chat("Other").ID)
	u.until("the other chat", u.windows, "Other")
	u.ann.Send("Over here")
	u.choose(label + " (1)")
	u.until("the chat of the tray's item, in the same window", u.windows, window, title)
	u.until("it is read", u.tray, "[DeMes]Open DeMes|Quit|")
}

func (u *user) chat(title string) demes.ChatView {
	u.Helper()
	chats, err := u.node().Chats(u.Context())
	u.must(err)
	for _, chat := range chats {
		if chat.Title == title {
			return chat
		}
	}
	u.Fatalf("there is no chat %s", title)
	return demes.ChatView{}
}

func (u *user) quit() {
	me, host := u.chat(title).Me, func() string {
		view := u.ann.View()
		return fmt.Sprint(view.Host, view.Mode)
	}
	u.until("the user hosts", func() string {
		_ = u.ann.Call("POST", "/chats/"+u.friends.Chat+"/handover", map[string]string{"device": me}, nil)
		return host()
	}, me, string(demes.ModeSettled))
	u.choose("Quit")
	u.until("the node ends", nodes)
	u.until("Ann hosts", host, u.ann.Device)
	u.shot("quit")
	if _, err := client.Find(data); err == nil {
		u.Error("the node has not cleaned up")
	}
}

func (u *user) autostart() {
	u.closeWindow()
	const entry = ".config/autostart/demes.desktop"
	u.sh("demes node autostart on; desktop-file-validate " + entry + "; LANGUAGE=de gio launch " + entry)
	u.until("the tray", u.tray, "[DeMes]DeMes öffnen|Beenden|")
	u.untilIdle()
	if u.windows() != "" || len(processes("--app=")) > 0 {
		u.Errorf("a window has opened: %s", u.windows())
	}
	u.sh("demes node stop")
	u.until("the node ends", nodes)
}

func (u *user) version() string {
	u.Helper()
	about, err := client.Get[demes.NodeView](u.Context(), u.node(), "/node")
	u.must(err)
	return about.Version
}

func (u *user) update() {
	u.sh(`echo 4321 >`+data+`/desktop/port; "$1" desktop; demes send -c Other "before the update"`, u.older)
	older, window := u.version(), u.window()
	u.until("the page", u.page, "localhost:4321", "Other")
	u.sh("demes desktop")
	newer, node := u.version(), nodes()
	if newer == older || u.window() == window {
		u.Fatalf("version %s runs after %s, in the window %s after %s; want new ones", newer, older, u.window(), window)
	}
	u.until("the page, on the same port", u.page, "localhost:4321", "before the update", title)
	u.sh(`"$1" desktop`, u.older)
	if nodes() != node {
		u.Errorf("version %s has replaced %s", u.version(), newer)
	}
	u.sh("demes node stop")
	u.until("the node ends", nodes)
}

func (u *user) byHand() {
	node := u.start(u.older, "run", "--no-browser", "--no-dht", "--port", "4321")
	u.untilWorks("demes status")
	version := u.version()
	u.sh("demes desktop")
	if u.version() != version || nodes() != "" {
		u.Fatalf("version %s has replaced a node with flags", u.version())
	}
	u.window()
	u.until("the user is told", u.notifications, "1 shown")
	u.sh("dunstctl close-all; echo 'a long secret' | demes node passphrase set -")
	u.must(node.Process.Signal(syscall.SIGTERM))
	u.must(node.Wait())
}

func (u *user) locked() {
	u.sh("demes desktop")
	window := u.window()
	u.until("the page", u.page, "Unlock", "focus: true")
	u.until("the tray", u.tray, "[DeMes is locked]Open DeMes|Quit|")
	u.shot("locked")
	u.sh("demes desktop")
	if u.window() != window {
		u.Error("another click has opened another window")
	}
	u.sh("xdotool type 'a long secret'; xdotool key Return")
	u.until("the tray", u.tray, "[DeMes]")
}

func (u *user) failures() {
	// Without dialog programs in the PATH, a failure is a notification.
	u.must(os.Mkdir("full", 0o700))
	u.must(syscall.Mount("tmpfs", "full", "tmpfs", 0, "size=16k"))
	u.sh("cat /dev/zero >full/all || true")
	full, _ := filepath.Abs("full/profile")
	for i, failure := range []struct{ flags, says string }{{`--data "$1"`, "space"}, {"--profile second", "no browser"}} {
		out, err := u.try("PATH=/nowhere /usr/bin/demes desktop "+failure.flags, full)
		if err == nil || !strings.Contains(out, failure.says) {
			u.Errorf("demes desktop %s says %q and ends with %v, want a failure with %q", failure.flags, out, err, failure.says)
		}
		u.until("the failure is on the screen", u.notifications, fmt.Sprint(i+1, " shown"))
	}
	u.shot("failures")
}

func (u *user) withoutPackage() {
	other := u.chat("Other").ID
	u.sh(`cp /usr/bin/demes "$HOME/demes"; demes node stop; dpkg -r demes; update-desktop-database`)
	taken, err := net.Listen("tcp", "127.0.0.1:4321")
	u.must(err)
	defer taken.Close()
	const entry = ".local/share/applications/demes-user.desktop"
	u.sh("./demes desktop --no-window; echo 'a long secret' | ./demes node unlock -")
	u.untilWorks("desktop-file-validate " + entry + " && gio mime x-scheme-handler/demes | grep 'Default.*demes-user'") // xdg-mime cannot read a path with a space
	u.sh("gio open demes://chat/" + other)
	u.until("the chat", u.windows, "Other")
	u.window()
}

func (u *user) logout() {
	if nodes() == "" {
		u.Fatal("no node runs")
	}
	u.must(u.display.Process.Signal(syscall.SIGTERM))
	u.until("the nodes end", nodes)
	if _, err := client.Find(data); err == nil {
		u.Error("the node has not cleaned up")
	}
}
