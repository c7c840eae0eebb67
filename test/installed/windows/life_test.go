//go:build linux

package windows_test

import (
	"bytes"
	"context"
	"fmt"
	"html"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/lab/group"
)

const (
	program = installed + `\demes.exe`
	edge    = `C:\Program Files\msedge.exe`
	// newer is the version of the upgrade. Wine takes those from 128 on for negative.
	newer = "100.0.0"

	runKey   = `HKCU\Software\Microsoft\Windows\CurrentVersion\Run`
	linksKey = `HKCU\Software\Classes\demes`
	// appsKey is where Wine lists the installed programs of all users.
	appsKey = `HKLM\Software\Microsoft\Windows\CurrentVersion\Uninstall`
)

// A life is DeMes on one Windows, with a friend on Linux.
type life struct {
	*pc
	msi, newerMSI string
	friends       *group.Group
	friend        *group.Node
	node          *client.Client // on Windows, as of its last start
	texts         []string       // all that was said
	windows       int            // how often the browser was started
}

func TestWholeLifeUnderWine(t *testing.T) {
	needWine(t)
	msi, forLinux := released(t, "windows_amd64.msi"), released(t, "linux_amd64.tar.gz")
	if !isolated(t) {
		return
	}
	l := newLife(t, msi, forLinux)
	for _, step := range []struct {
		name string
		play func()
	}{
		{"the installer opens DeMes", l.install},
		{"a link leads to a chat with Linux", l.joinByLink},
		{"a notification opens its chat", l.clickNotification},
		{"autostart follows Windows' own switch", l.turnOnAutostart},
		{"an upgrade replaces running nodes", l.upgrade},
		{"a downgrade is refused", l.downgrade},
		{"signing out hands over and signing in starts it", l.signOutAndIn},
		{"Quit in the tray hands over and the menu entry starts it", l.quitInTray},
		{"a failure is shown on the screen", l.fail},
		{"removal leaves only the data", l.remove},
		{"the chats are there when it is installed again", l.comeBack},
	} {
		if !t.Run(step.name, func(t *testing.T) { l.T, l.friends.Reporter = t, t; step.play() }) {
			logs, _ := filepath.Glob(l.path(data + `\default\desktop\*.log`))
			t.Log(must(t, "tail", append(logs, "/dev/null")...))
			break
		}
	}
	l.T = t
}

func newLife(t *testing.T, msi, forLinux string) *life {
	l := &life{pc: newPC(t)}
	must(t, "go", "run", "../../../release", "-out", l.dir+"/newer", "-only", "windows/amd64", "-formats", "msi", "-version", newer)
	l.msi, l.newerMSI = l.download(msi), l.download(l.dir+"/newer/demes_"+newer+"_windows_amd64.msi")

	must(t, "env", "GOOS=windows", "CGO_ENABLED=0", "go", "build", "-trimpath", "-ldflags=-H=windowsgui", "-o", l.path(edge), "./testdata/browser")
	l.run("reg", "add", `HKLM\Software\Microsoft\Windows\CurrentVersion\App Paths\msedge.exe`, "/ve", "/d", edge, "/f")
	l.set(`HKCU\Environment`, "Path", `C:\before`)

	must(t, "tar", "-C", l.dir, "-xf", forLinux, "demes")
	l.friends = group.New(t, l.dir+"/demes", l.dir)
	t.Cleanup(l.friends.Close)
	l.friends.Open(1)
	l.friends.StartSoon()
	l.friend = l.friends.Nodes[0]
	return l
}

func (l *life) install() {
	l.run("msiexec", "/i", l.msi)
	l.awaitNode()
	l.awaitWindow("code=")
	licences, _ := os.ReadFile(l.path(installed + `\LICENSES.txt`))
	l.want(map[string]bool{
		"the licences are installed":       bytes.Contains(licences, []byte("License")),
		"the Start menu has DeMes":         l.exists(menuEntry),
		"the list of apps has DeMes":       l.has(appsKey, "DeMes"),
		"the user's PATH has one more":     l.has(`HKCU\Environment`, `C:\before;C:\users`),
		"autostart is left to the user":    !l.has(runKey, "DeMes"),
		"a terminal finds demes on PATH":   strings.Contains(l.run("cmd", "/c", "demes", "version"), l.self().Version),
		"the key is in Windows' key store": l.has(`HKCU\Software\Wine\Credential Manager`, "DeMes"),
	})
}

func (l *life) joinByLink() {
	link := l.friend.Invite()
	l.run("reg", "copy", linksKey, `HKLM\Software\Classes\demes`, "/s", "/f") // Windows looks in both places, Wine only in this
	l.run("start", link)
	l.awaitWindow("join=" + url.QueryEscape(link))
	l.run(program, "join", link)
	l.chat()
}

func (l *life) clickNotification() {
	l.say(l.friend.API())
	l.until("a balloon", l.showsBalloon)
	l.photograph("notification")
	l.run(edge, "balloon")
	l.awaitWindow("chat=" + l.friends.Chat)
	l.until("the earlier windows to close", func() bool { return len(l.shown("--name", "Chat - DeMes")) == 1 })
}

func (l *life) turnOnAutostart() {
	l.run(program, "node", "autostart", "on")
	l.run("reg", "add", `HKCU\Software\Microsoft\Windows\CurrentVersion\Explorer\StartupApproved\Run`,
		"/v", "DeMes", "/t", "REG_BINARY", "/d", "030000000000000000000000", "/f") // as Task Manager switches it off
	switchedOff := l.autostart()
	l.run(program, "node", "autostart", "on")
	l.want(map[string]bool{
		"it is off while Task Manager says so": switchedOff == "off",
		"it can be turned on again":            l.autostart() == "on",
		"it starts without a console":          l.has(runKey, `demes-desktop.exe" --no-window`),
	})
}

func (l *life) upgrade() {
	// A second profile runs in a terminal.
	l.run("start", "/b", program, "run", "--profile", "other", "--no-browser", "--loopback")
	l.until("the node in the terminal", func() bool { return l.find("other") != nil })

	l.expectHandOver(func() { l.run("msiexec", "/i", l.newerMSI, "/qn") })
	l.awaitNode()
	apps := l.run("reg", "query", appsKey, "/s", "/v", "DisplayVersion")
	l.want(map[string]bool{
		"the new version runs":              strings.HasPrefix(l.self().Version, newer),
		"the list of apps has only that":    strings.Count(apps, "DisplayVersion") == 1 && strings.Contains(apps, newer),
		"autostart is still on":             l.autostart() == "on",
		"the Start menu still has DeMes":    l.exists(menuEntry),
		"the node in the terminal has left": !l.exists(data + `\other\` + client.TokenFile),
		"a silent upgrade opens no window":  len(l.browserLog()) == l.windows,
	})
	l.chat()
}

func (l *life) downgrade() {
	const failure = 1603 % 256 // ERROR_INSTALL_FAILURE
	_, code := l.try("msiexec", "/i", l.msi, "/qn")
	l.want(map[string]bool{
		"the installer fails":         code == failure,
		"the node has not been ended": strings.HasPrefix(l.self().Version, newer),
		"the program is the new one":  strings.Contains(l.run(program, "version"), newer),
	})
}

func (l *life) signOutAndIn() {
	l.expectHandOver(func() { l.run("wineboot", "--end-session", "--shutdown") })
	l.until("the node to end", func() bool { return l.find("default") == nil })
	l.say(l.friend.API())
	l.run("wineboot")
	l.awaitNode()
	l.chat()
	l.want(map[string]bool{"autostart opens no window": len(l.browserLog()) == l.windows})
}

func (l *life) quitInTray() {
	l.expectHandOver(l.chooseLastInTray)
	l.until("the node to end", func() bool { return !l.exists(data + `\default\` + client.TokenFile) })
	l.run("start", menuEntry)
	l.awaitNode()
	l.awaitWindow("code=")
}

func (l *life) fail() {
	l.run("start", installed+`\demes-desktop.exe`, "--data", installed+`\LICENSES.txt`)
	l.awaitMessage("failure") // it stays open, which must not keep the installer from its files
}

func (l *life) remove() {
	l.set(runKey, "Stranger", `"C:\Program Files\stranger.exe"`)
	l.expectHandOver(func() { l.run("msiexec", "/x", l.newerMSI, "/qb") })
	l.awaitMessage("farewell")
	l.dismissMessages()
	l.want(map[string]bool{
		"the node has left":               !l.exists(data + `\default\` + client.TokenFile),
		"the program's folder is gone":    !l.exists(installed),
		"the menu entry is gone":          !l.exists(menuEntry),
		"links are not claimed":           !l.has(linksKey, "demes-desktop"),
		"only our autostart is gone":      !l.has(runKey, "DeMes") && l.has(runKey, "Stranger"),
		"the list of apps has no DeMes":   !l.has(appsKey, "DeMes"),
		"the user's PATH lacks only ours": l.has(`HKCU\Environment`, `C:\before`) && !l.has(`HKCU\Environment`, "DeMes"),
	})
}

func (l *life) comeBack() {
	l.run("msiexec", "/i", l.msi, "/qn")
	l.want(map[string]bool{"a silent installation starts nothing": l.find("default") == nil})
	l.run(installed+`\demes-desktop.exe`, "--no-window")
	l.awaitNode()
	l.chat()
}

// want reports each sentence that is not true.
func (l *life) want(sentences map[string]bool) {
	l.Helper()
	for sentence, holds := range sentences {
		if !holds {
			l.Errorf("not true: %s", sentence)
		}
	}
}

// find returns the node of a profile, if it answers.
func (l *life) find(profile string) *client.Client {
	node, err := client.Find(l.path(data + `\` + profile))
	if err != nil || node.Call(l.Context(), "GET", "/chats", nil, nil) != nil {
		return nil
	}
	return node
}

// awaitNode waits for another node than the last.
func (l *life) awaitNode() {
	l.Helper()
	before := l.node
	l.until("the node to start", func() bool {
		l.node = l.find("default")
		return l.node != nil && (before == nil || l.node.Token != before.Token)
	})
}

func (l *life) get(path string, answer any) {
	l.Helper()
	if err := l.node.Call(l.Context(), "GET", path, nil, answer); err != nil {
		l.Fatalf("GET %s on Windows: %v", path, err)
	}
}

func (l *life) self() (self demes.NodeView) {
	l.get("/node", &self)
	return self
}

func (l *life) autostart() string {
	var desktop struct{ Autostart string }
	l.get("/desktop", &desktop)
	return desktop.Autostart
}

func (l *life) browserLog() []string {
	log, _ := os.ReadFile(l.path(`C:\browser.log`))
	return slices.Collect(strings.Lines(string(log)))
}

// awaitWindow waits until Edge is started as an app, on a file that leads to an address with this part.
func (l *life) awaitWindow(part string) {
	l.Helper()
	l.until("the browser", func() bool { return len(l.browserLog()) > l.windows })
	args := l.browserLog()[l.windows]
	l.windows++
	_, app, _ := strings.Cut(args, "--app=")
	address, err := url.Parse(strings.Fields(app + " none")[0])
	if err != nil || address.Scheme != "file" || strings.Contains(args, "code=") {
		l.Fatalf("the browser got %q, want --app with a file and no secret", args)
	}
	page, err := os.ReadFile(l.path(strings.ReplaceAll(address.Path[1:], "/", `\`)))
	if !strings.Contains(html.UnescapeString(string(page)), part) {
		l.Fatalf("the browser's page does not lead to %q: %v\n%s", part, err, page)
	}
}

func (l *life) say(from *client.Client) {
	l.Helper()
	text := fmt.Sprint("Grüße ", len(l.texts))
	if _, err := from.Send(l.Context(), l.friends.Chat, text, fmt.Sprintf("%032d", len(l.texts))); err != nil {
		l.Fatalf("send %q: %v", text, err)
	}
	l.texts = append(l.texts, text)
}

// chat has both say something, and waits until both have all that was ever said.
func (l *life) chat() {
	l.Helper()
	l.say(l.node)
	l.say(l.friend.API())
	for system, node := range map[string]*client.Client{"Windows": l.node, "Linux": l.friend.API()} {
		l.until("all messages on "+system, func() bool {
			page, _ := node.Messages(context.Background(), l.friends.Chat, "limit=1000")
			return !slices.ContainsFunc(l.texts, func(text string) bool {
				return !slices.ContainsFunc(page.Messages, func(m demes.MessageView) bool { return m.Text == text && m.Position != nil })
			})
		})
	}
}

// expectHandOver makes Windows the host, and ends its node. In a chat of two, the friend can go on
// with the same council only if the host has handed it over.
func (l *life) expectHandOver(end func()) {
	l.Helper()
	hosts := func(device string) bool {
		chat := l.friend.View()
		return chat.Host != nil && chat.Host.Device == device && chat.Mode == demes.ModeSettled
	}
	device := l.self().Device
	l.until("Windows to host", func() bool {
		_ = l.friend.Call("POST", "/chats/"+l.friends.Chat+"/handover", map[string]string{"device": device}, nil) // refused while it catches up
		return hosts(device)
	})
	l.chat()
	generation := l.friend.View().Generation
	end()
	l.until("Linux to host", func() bool { return hosts(l.friend.Device) })
	l.want(map[string]bool{"the node has handed over": l.friend.View().Generation == generation})
}
