package cli

import (
	"context"
	"errors"
	"fmt"
	"html"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/invitecmd"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/daemon"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/platform/keystore"
	"github.com/demes-chat/demes/internal/store"
)

func TestFirstLineIsThePageWithoutItsToken(t *testing.T) {
	dir := t.TempDir()
	first, _ := runNode(t, "--data", dir, "--no-browser")
	match := regexp.MustCompile(`^demes: http://127\.0\.0\.1:(\d+)/\n$`).FindStringSubmatch(first)
	if match == nil {
		t.Fatalf("first line %q", first)
	}
	node, err := client.Find(dir)
	if err != nil || len(node.Token) != 43 || fmt.Sprint(node.Port) != match[1] {
		t.Errorf("the files say %+v, %v; the line says %s", node, err, match[1])
	}
	if runtime.GOOS != "windows" {
		for _, name := range []string{client.TokenFile, client.PortFile} {
			info, err := os.Stat(filepath.Join(dir, name))
			if err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("%s: %v, mode %v; want 0600", name, err, info.Mode())
			}
		}
	}
	res, err := http.Get("http://127.0.0.1:" + match[1] + "/")
	if err != nil || res.StatusCode != 200 {
		t.Fatalf("the page: %v, %v", res, err)
	}
	_ = res.Body.Close()
}

func TestStoppedNodeLeavesNoFiles(t *testing.T) {
	dir := t.TempDir()
	t.Run("run", func(t *testing.T) { runNode(t, "--data", dir, "--no-browser") })
	if _, err := client.Find(dir); err == nil {
		t.Error("the files of a node that left are still there")
	}
}

func TestStopCommandEndsTheNode(t *testing.T) {
	dir := t.TempDir()
	term := newTerminal()
	ended := make(chan int)
	ready := make(chan bool)
	term.Stdout = writerFunc(func(raw []byte) { close(ready) })
	go func() {
		ended <- term.execute(t.Context(), []string{"run", "--data", dir, "--port", "0", "--no-browser"})
	}()
	<-ready
	if said := command1(t, dir, []string{"node", "stop"}, ""); said != "" {
		t.Errorf("stop says %q", said)
	}
	if hold, err := store.HoldProfile(dir); err != nil || hold.Release() != nil {
		t.Errorf("the profile is still open after demes node stop: %v", err)
	}
	if code := <-ended; code != exitOK {
		t.Errorf("the node left with exit code %d", code)
	}
}

type writerFunc func([]byte)

func (f writerFunc) Write(raw []byte) (int, error) { f(raw); return len(raw), nil }

func TestBrowserGetsACodeThatWorksOnce(t *testing.T) {
	dir := t.TempDir()
	term := newTerminal()
	term.variables["DISPLAY"] = ":0"
	shown := make(chan string, 1)
	term.browse = func(file string) error { shown <- addressIn(t, file); return errors.New("no browser") }
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan int)
	go func() { ended <- term.execute(ctx, []string{"--data", dir, "--port", "0"}) }()
	page, code, ok := strings.Cut(<-shown, "#code=")
	if !ok {
		t.Fatal("the browser gets no code")
	}
	for _, status := range []int{200, 401} {
		res, err := http.Post(page+"api/v1/session", "application/json", strings.NewReader(`{"code":"`+code+`"}`))
		if err != nil || res.StatusCode != status {
			t.Errorf("session: %v, %v; want %d", res, err, status)
		}
		_ = res.Body.Close()
	}
	stop()
	if code := <-ended; code != exitOK {
		t.Errorf("exit code %d", code)
	}
}

func TestAllowFindsTheProfileByItsPort(t *testing.T) {
	home := t.TempDir()
	first, _ := runNode(t, "--data", filepath.Join(home, "demes", "bob"), "--no-browser")
	port := regexp.MustCompile(`:(\d+)/`).FindStringSubmatch(first)[1]
	const digest = "-ba7816bf8f01cfea4141" // of "abc"
	for _, c := range []struct {
		args   []string
		status int
	}{
		{[]string{port + digest, "--profile", "carol"}, 401},
		{[]string{"1" + digest}, 401},
		{[]string{port + "-ba78"}, 401},
		{[]string{port + digest}, 200},
	} {
		term := newTerminal()
		term.variables["XDG_DATA_HOME"], term.variables["HOME"] = home, ""
		code := term.execute(t.Context(), append([]string{"open", "--allow"}, c.args...))
		res, err := http.Post("http://127.0.0.1:"+port+"/api/v1/session", "application/json", strings.NewReader(`{"code":"abc"}`))
		if err != nil {
			t.Fatal(err)
		}
		_ = res.Body.Close()
		if res.StatusCode != c.status || (code == exitOK) != (c.status == 200) {
			t.Errorf("%v: exit code %d, and the browser gets %d; want %d\n%s", c.args, code, res.StatusCode, c.status, term.err.String())
		}
	}
}

// addressIn is where a page that is a file leads to.
func addressIn(t *testing.T, file string) string {
	info, err := os.Stat(file)
	if err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
		t.Errorf("what the browser opens, and everybody can see: %q is no file of its user alone: %v", file, err)
		return file
	}
	page, err := os.ReadFile(file)
	match := regexp.MustCompile(`content="0;url=([^"]+)"`).FindSubmatch(page)
	if err != nil || match == nil {
		t.Errorf("the page leads nowhere: %s, %v", page, err)
		return ""
	}
	return html.UnescapeString(string(match[1]))
}

// TestDemesOpensThePageOfTheNodeThatRuns is for everybody who closed the tab.
func TestDemesOpensThePageOfTheNodeThatRuns(t *testing.T) {
	dir := t.TempDir()
	first, _ := runNode(t, "--data", dir, "--no-browser")
	port := regexp.MustCompile(`:(\d+)/`).FindStringSubmatch(first)[1]
	const link = "demes://join#a&b=c"
	for _, c := range []struct {
		args []string
		join string
	}{{nil, ""}, {[]string{"run"}, ""}, {[]string{"open"}, ""}, {[]string{"open", link}, link}, {[]string{"open", "--print"}, ""}} {
		term := newTerminal()
		term.runDaemon = func(context.Context, daemon.Config) error {
			t.Error("a second node was opened")
			return errors.New("opened")
		}
		term.variables["DISPLAY"] = ":0"
		address := ""
		term.browse = func(file string) error { address = addressIn(t, file); return nil }
		code := term.execute(t.Context(), append(c.args, "--data", dir))
		if code != exitOK {
			t.Errorf("%v: exit code %d, %s", c.args, code, term.err.String())
		}
		if address == "" {
			address = strings.TrimSpace(term.out.String()) // --print
		}
		page, fragment, _ := strings.Cut(address, "#")
		given, err := url.ParseQuery(fragment)
		if page != "http://[::1]:"+port+"/" && page != "http://127.0.0.1:"+port+"/" || err != nil || given.Get("join") != c.join {
			t.Errorf("%v opens %q", c.args, address)
		}
		res, err := http.Post(page+"api/v1/session", "application/json", strings.NewReader(`{"code":"`+given.Get("code")+`"}`))
		if err != nil || res.StatusCode != http.StatusOK {
			t.Fatalf("%v: session: %v, %v", c.args, res, err)
		}
		_ = res.Body.Close()
	}
}

func TestClockIsWrongOnlyWithFaults(t *testing.T) {
	for _, test := range []struct {
		text   string
		faults bool
		want   time.Duration
		fails  bool
	}{
		{text: "-9h", faults: true, want: -9 * time.Hour},
		{text: "-9h"},
		{text: "", faults: true},
		{text: "late", faults: true, fails: true},
		{text: "late"},
	} {
		p := program{Program: task.Program{Profile: task.Profile{Env: func(name string) string { return map[string]string{"DEMES_CLOCK_SKEW": test.text}[name] }}}}
		if got, err := p.clockSkew(test.faults); got != test.want || (err != nil) != test.fails {
			t.Errorf("DEMES_CLOCK_SKEW=%q with faults %v: wrong by %s, %v; want %s", test.text, test.faults, got, err, test.want)
		}
	}
}

func TestTakenPortSaysWhatToDo(t *testing.T) {
	taken, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = taken.Close() }()
	port := fmt.Sprint(taken.Addr().(*net.TCPAddr).Port)
	term := newTerminal()
	dir := t.TempDir()
	code := term.execute(t.Context(), []string{"run", "--data", dir, "--port", port})
	if !task.IsNew(dir) {
		t.Error("the node was opened")
	}
	want := "demes: Port " + port + " is taken\n  Choose another one with --port, or leave --port out to use the next free one.\n"
	if code != exitError || term.err.String() != want || term.out.String() != "" {
		t.Errorf("exit code %d, %q; want 1 and %q", code, term.err.String(), want)
	}
}

func TestProfileInUseNamesTheNodeThatRuns(t *testing.T) {
	dir := t.TempDir()
	first, _ := runNode(t, "--data", dir, "--no-browser")
	port := regexp.MustCompile(`:(\d+)/`).FindStringSubmatch(first)[1]
	for _, flag := range []string{port, "0"} { // its own port again, or any
		term := newTerminal()
		code := term.execute(t.Context(), []string{"run", "--data", dir, "--port", flag})
		want := "demes: A node is already running in this data folder at http://localhost:" + port + "\n"
		if code != exitError || !strings.HasPrefix(term.err.String(), want) || !strings.Contains(term.err.String(), "--profile NAME") {
			t.Errorf("--port %s: exit code %d, %q; want 1 and %q", flag, code, term.err.String(), want)
		}
	}
}

func TestStartErrorsAreTwoPlainLines(t *testing.T) {
	for _, err := range []error{
		demes.Problem(demes.CodeProfileDamaged, "The profile is damaged", "Do this."),
		&demes.Error{Code: demes.CodeStorage, Title: "The profile is damaged", Detail: "Do this.", Cause: errors.New("sql: stack\n\x1b[31m")},
	} {
		term := newTerminal()
		term.runDaemon = func(context.Context, daemon.Config) error { return fmt.Errorf("open node: %w", err) }
		code := term.execute(t.Context(), []string{"run", "--data", t.TempDir(), "--port", "0"})
		if want := "demes: The profile is damaged\n  Do this.\n"; code != exitError || term.err.String() != want {
			t.Errorf("exit code %d, %q; want 1 and %q", code, term.err.String(), want)
		}
	}
}

func TestTextThatIsNoUTF8OrTooLongIsNotSent(t *testing.T) {
	longtest.OrRace(t)
	dir := t.TempDir()
	runNode(t, "--data", dir, "--no-browser")
	command1(t, dir, []string{"new", "Ducks"}, "")
	for _, c := range []struct{ word, input, want string }{
		{"a\xff", "", "! demes: The message is not UTF-8 text\n"},
		{"-", "a\xffb", "! demes: The message is not UTF-8 text\n"},
		{"-", strings.Repeat("x", 1<<20), "! demes: The message is too long\n"},
	} {
		if said := command1(t, dir, []string{"send", c.word}, c.input); !strings.HasPrefix(said, c.want) || !strings.HasSuffix(said, "exit 1\n") {
			t.Errorf("%.9q: %q", c.word+c.input, said)
		}
	}
}

func TestClientCommandsWithoutANode(t *testing.T) {
	home := t.TempDir()
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"status"}, "demes: No node is running\n  Start it: demes run\n"},
		{[]string{"send", "x", "--profile", "nobody"}, "demes: No node of the profile nobody is running\n  Start it: demes run --profile nobody\n"},
		{[]string{"chats", "--data", home}, "demes: No node is running in " + home + "\n  Start it: demes run --data " + home + "\n"},
	} {
		term := newTerminal()
		term.variables["HOME"], term.variables["LOCALAPPDATA"] = home, home
		if code := term.execute(t.Context(), c.args); code != exitError || term.err.String() != c.want {
			t.Errorf("%v: exit code %d, %q; want 1 and %q", c.args, code, term.err.String(), c.want)
		}
	}
	// Files of a node that was killed, and of another that took its port.
	other, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = http.Serve(other, http.NotFoundHandler()) }() // ends with its listener
	for _, listening := range []bool{true, false} {
		announce(t, home, "old-token", other.Addr().(*net.TCPAddr).Port)
		if !listening {
			_ = other.Close()
		}
		if said := command1(t, home, []string{"status"}, ""); !strings.Contains(said, "No node is running in ") {
			t.Errorf("listening %v: %q", listening, said)
		}
	}
}

func TestProfilesThatAreNoName(t *testing.T) {
	for _, profile := range []string{"", "..", "../x", "a/b", `a\b`, ".hidden", "a b", "é", strings.Repeat("x", 65), "-x", "a\x00"} {
		term := newTerminal()
		if code := term.execute(t.Context(), []string{"status", "--profile=" + profile}); code != exitUsage {
			t.Errorf("%q: exit code %d, want %d", profile, code, exitUsage)
		}
	}
}

func TestFolderOfAProfile(t *testing.T) {
	p := task.Profile{Name: "ann", Env: func(name string) string {
		return map[string]string{"HOME": "/home/u", "XDG_DATA_HOME": "/data"}[name]
	}}
	if runtime.GOOS == "linux" {
		if dir, err := p.Folder(); err != nil || dir != "/data/demes/ann" {
			t.Errorf("folder %s, %v; want /data/demes/ann", dir, err)
		}
	}
	p.Env = func(string) string { return "" }
	if _, err := p.Folder(); err == nil {
		t.Error("without a home there is a folder")
	}
}

func TestALinkedDeviceIsNotNamedAfterItsProfile(t *testing.T) {
	home := t.TempDir()
	p := &program{Program: task.Program{Profile: task.Profile{Name: "two", Env: func(name string) string {
		return map[string]string{"HOME": home, "XDG_DATA_HOME": home, "AppData": home, "LocalAppData": home}[name]
	}}}}
	for link, want := range map[string]string{"": "two", "demes:device/x": ""} {
		if cfg, err := p.configure(t.Context(), runFlags{link: link}); err != nil || cfg.Name != want {
			t.Errorf("with the link %q the name is %q, %v; want %q", link, cfg.Name, err, want)
		}
	}
}

// TestJoinFromTheStart knocks at another node of this machine that founds its
// lobby late.
func TestJoinFromTheStart(t *testing.T) {
	longtest.OrRace(t)
	ann, bo := t.TempDir(), t.TempDir()
	first, _ := runNode(t, "--data", ann, "--no-browser", "--name", "Ann")
	address := "localhost:" + regexp.MustCompile(`:(\d+)/`).FindStringSubmatch(first)[1]
	_, term := runNode(t, "--data", bo, "--no-browser", "--name", "Bo", "--join", address)
	waitFor(t, "Bo waits", "waiting for the other node", term.err.String)
	command1(t, ann, []string{"new", "Ducks", "--lobby"}, "")
	waitFor(t, "Ann sees the knock", "Bo", func() string { return command1(t, ann, []string{"member", "knocks"}, "") })
	if said := command1(t, ann, []string{"member", "knocks", "admit", "Bo"}, ""); strings.Contains(said, "exit") {
		t.Fatal(said)
	}
	waitFor(t, "Bo joins", "state=joined", term.err.String)
}

// waitFor waits until what look returns holds a text.
func waitFor(t *testing.T, what, text string, look func() string) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !strings.Contains(look(), text); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("gave up waiting: %s; no %q in:\n%s", what, text, look())
		}
	}
}

func TestTargets(t *testing.T) {
	for target, address := range map[string]bool{
		"localhost:3000": true, "10.0.0.1:4000": true, "[::1]:3000": true, "host.local:1": true, "/ip4/1.2.3.4/tcp/1": true, "/dns4/x/tcp/1": true,
		"demes:abc": false, "https://demes.example/#x": false, "https://h:80": false, "abc": false, "localhost": false, "host:port": false, "h:99999": false,
	} {
		link, got := invitecmd.SplitTarget(target)
		if (got == target) != address || (link == target) == address {
			t.Errorf("%s: link %q, address %q", target, link, got)
		}
	}
}

func TestKeychainCanBeSwitchedOff(t *testing.T) {
	for value, want := range map[string]bool{"": true, "on": true, "off": false} {
		p := program{Program: task.Program{Keyring: struct{ keystore.Ring }{}, Profile: task.Profile{Env: func(name string) string { return map[string]string{"DEMES_KEYCHAIN": value}[name] }}}}
		if got := p.Keychain() != nil; got != want {
			t.Errorf("DEMES_KEYCHAIN=%s: a keychain %v, want %v", value, got, want)
		}
	}
}

func TestAProfileGivesItsNameAlsoInAnotherFolder(t *testing.T) {
	dir := t.TempDir()
	runNode(t, "--data", dir, "--profile", "alice", "--no-browser", "--loopback")
	if got := command1(t, dir, []string{"status"}, ""); !strings.Contains(got, "alice, at ") {
		t.Errorf("status says %q", got)
	}
}

func TestACommandWaitsAsLongAsANodeMayTakeToStop(t *testing.T) {
	if task.StopTimeout < daemon.StopTimeout {
		t.Errorf("it waits %v of %v", task.StopTimeout, daemon.StopTimeout)
	}
}
