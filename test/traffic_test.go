package test

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
	"github.com/demes-chat/demes/internal/porttest"
)

// TestTsharkShowsFramesButNoContents follows docs/inside.md. Bob, who has no key log, joins over QUIC and
// starts again. Carol joins over TCP and falls asleep, so that one of her links is relayed. Dave joins
// late and gets the history, for which he has no keys.
func TestTsharkShowsFramesButNoContents(t *testing.T) {
	long(t)
	t.Parallel()
	dir, ports := t.TempDir(), []string{unusedPort(t), unusedPort(t), unusedPort(t), unusedPort(t)}
	stopCapture := capture(t, dir, "port "+strings.Join(ports, " or port "))
	flags := func(i int, more ...string) []string {
		return append(more, "--p2p-port", ports[i], "--keylog", filepath.Join(dir, "keys.log"))
	}
	g := group.New(t, binary, t.TempDir())
	t.Cleanup(g.Close)
	alice := g.Add(flags(0, "--open-lobby")...)
	g.Until(group.WaitTimeout, "the lobby", func() error { return notYetUnless(len(alice.Chats()) == 1) })
	g.Chat = alice.Chats()[0].ID
	bob := g.Add("--p2p-port", ports[1], "--join", "/ip4/127.0.0.1/udp/"+ports[0]+"/quic-v1")
	carol := g.Add(flags(2, "--join", "/ip4/127.0.0.1/tcp/"+ports[0])...)
	g.Until(group.WaitTimeout, "all to be in the lobby", func() error { return notYetUnless(len(alice.View().Members) == 3) })
	g.Start()
	bob.Leave()
	bob.ExitCode()
	bob.Start("--p2p-port", ports[1])
	g.UntilWhole()

	const canary = "the canary sings"
	text := canary + strings.Repeat(" la", 2000) // of several packets
	printed := watchFrames(t, bob, "--json", "--kind", "events", "--chat", g.Chat, "--count", "1")
	bob.Send(text)
	var frame struct {
		Direction, Chat string
		Size            int
	}
	line := printed()
	if err := json.Unmarshal(line, &frame); err != nil || frame.Direction != "out" || frame.Chat != g.Chat || frame.Size < len(text) ||
		!bytes.Contains(line, []byte(`"kind":"message"`)) || bytes.Contains(line, []byte(canary)) {
		t.Errorf("demes node frames printed %s: %v", line, err)
	}
	var invite demes.InviteView
	alice.Must("PATCH", "/chats/"+g.Chat, map[string]any{"settings": map[string]bool{"history": true}}, nil)
	alice.Must("POST", "/chats/"+g.Chat+"/invites", map[string]bool{}, &invite)
	dave := g.Add(flags(3)...)
	dave.Join(invite.Link)
	g.Until(group.WaitTimeout, "Dave to read the history", func() error {
		settled, _, _, err := dave.Log(g.Chat)
		return errors.Join(err, notYetUnless(len(settled) == 1 && settled[0].Text == text))
	})
	cli(t, carol, "node", "power", "asleep")
	g.Until(group.WaitTimeout, "a relayed link", func() error {
		return notYetUnless(slices.ContainsFunc(carol.View().Members, func(m demes.MemberView) bool { return m.Path != nil && *m.Path == demes.PathRelayed }))
	})
	carol.Send(canary)
	g.UntilEqual()
	stopCapture()

	script, err := exec.Command(binary, "node", "dissector").Output()
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "demes.lua"), script, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	const keys = "tls.keylog_file:keys.log"
	all := dissect(t, dir, "-o", keys, "-T", "pdml")
	for _, hidden := range []string{canary, hex.EncodeToString([]byte(canary)), "Lua Error", `name="demes.partial"`} {
		if strings.Contains(all, hidden) {
			t.Errorf("the decrypted capture has %q", hidden)
		}
	}
	packets := strings.Split(all, "<packet>")
	for what, fields := range map[string][]string{
		"Bob's message, as demes node frames has it": {"udp.srcport=" + ports[1], "demes.kind=events", fmt.Sprint("demes.size=", frame.Size), "demes.chat=" + g.Chat, "demes.event_body.device=" + bob.Device},
		"a join over TCP":      {"tcp.srcport=" + ports[0], "demes.kind=join_answer", "demes.stream=/demes/join/2"},
		"a relayed stream":     {"demes.relayed=1", "demes.stream=/demes/frames/3"},
		"the history":          {"udp.dstport=" + ports[3], "demes.kind=revealed"},
		"a heartbeat":          {"demes.kind=beat", "demes.beat.seq=1"},
		"Raft's first entries": {"demes.kind=raft", "demes.raft_message.type=3"},
	} {
		if !slices.ContainsFunc(packets, func(packet string) bool { return hasFields(packet, fields) }) {
			t.Errorf("no packet shows %s: %q", what, fields)
		}
	}
	info := fmt.Sprintf("events chat=%.8s events={body={device=%.8s seq=", g.Chat, bob.Device)
	if got := dissect(t, dir, "-o", keys, "-Y", `demes.event_body.kind == "message"`); !strings.Contains(got, info) {
		t.Errorf("the filter for messages shows no %q:\n%s", info, got)
	}
	if got := dissect(t, dir, "-Y", "demes"); got != "" {
		t.Errorf("without the key log, tshark shows:\n%s", got)
	}
}

func notYetUnless(is bool) error {
	if !is {
		return errors.New("not yet")
	}
	return nil
}

// hasFields reports whether a packet in PDML has each NAME=VALUE. Newer releases write 1 as True.
func hasFields(packet string, fields []string) bool {
	lines := strings.Split(strings.ReplaceAll(packet, `show="True"`, `show="1"`), "\n")
	return !slices.ContainsFunc(fields, func(field string) bool {
		name, value, _ := strings.Cut(field, "=")
		return !slices.ContainsFunc(lines, func(line string) bool {
			return strings.Contains(line, `name="`+name+`"`) && strings.Contains(line, ` show="`+value+`"`)
		})
	})
}

func unusedPort(t *testing.T) string { return fmt.Sprint(porttest.Reserve(t)) }

// startUntil starts a program and waits for some words on its standard error. Without them, it returns what came.
func startUntil(t *testing.T, program *exec.Cmd, words string) (said string, came bool) {
	t.Helper()
	stderr, err := program.StderrPipe()
	if err == nil {
		err = program.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = program.Process.Signal(os.Interrupt), program.Wait() })
	for lines := bufio.NewScanner(stderr); lines.Scan(); said += lines.Text() + " " {
		if strings.Contains(lines.Text(), words) {
			go func() { _, _ = io.Copy(io.Discard, stderr) }()
			return said, true
		}
	}
	return said, false
}

// watchFrames starts demes node frames, and returns what waits for its output.
func watchFrames(t *testing.T, n *group.Node, args ...string) func() []byte {
	t.Helper()
	var out bytes.Buffer
	frames := exec.Command(binary, append([]string{"node", "frames", "--verbose", "--data", n.Dir}, args...)...)
	frames.Stdout = &out
	if said, came := startUntil(t, frames, "waiting for frames"); !came {
		t.Fatalf("demes node frames: %s", said)
	}
	return func() []byte {
		if err := frames.Wait(); err != nil {
			t.Fatalf("demes node frames: %v", err)
		}
		return out.Bytes()
	}
}

// capture records what passes a filter into demes.pcapng, until stop is called.
func capture(t *testing.T, dir, filter string) (stop func()) {
	t.Helper()
	if _, err := exec.LookPath("tshark"); err != nil || runtime.GOOS != "linux" {
		t.Skip("needs tshark, on Linux")
	}
	end := unusedPort(t)
	file := filepath.Join(dir, "demes.pcapng")
	tshark := exec.Command("tshark", "-i", "lo", "-f", filter+" or udp port "+end, "-w", file)
	tshark.Env = append(os.Environ(), "WIRESHARK_CONFIG_DIR="+dir)
	if said, came := startUntil(t, tshark, "Capture started"); !came {
		t.Skip("needs the right to capture: " + said)
	}
	return func() {
		awaitCaptured(t, file, end)
		if err := tshark.Process.Signal(os.Interrupt); err != nil {
			t.Fatal(err)
		}
		_ = tshark.Wait()
	}
}

// awaitCaptured sends a packet to itself and waits until the capture has it, and so all before it.
func awaitCaptured(t *testing.T, file, port string) {
	t.Helper()
	socket, err := net.ListenPacket("udp", "127.0.0.1:"+port)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = socket.Close() }()
	last := []byte("the capture ends here")
	if _, err := socket.WriteTo(last, socket.LocalAddr()); err != nil {
		t.Fatal(err)
	}
	group.New(t, binary, "").Until(group.WaitTimeout, "the last packet", func() error {
		captured, _ := os.ReadFile(file)
		return notYetUnless(bytes.Contains(captured, last))
	})
}

func dissect(t *testing.T, dir string, args ...string) string {
	t.Helper()
	tshark := exec.Command("tshark", append([]string{"-n", "-r", "demes.pcapng", "-X", "lua_script:demes.lua", "-o", "udp.try_heuristic_first:TRUE"}, args...)...)
	var stderr bytes.Buffer
	tshark.Dir, tshark.Stderr, tshark.Env = dir, &stderr, append(os.Environ(), "WIRESHARK_CONFIG_DIR="+dir, "HOME="+dir)
	out, err := tshark.Output()
	if err != nil || strings.Contains(stderr.String(), "Lua") {
		t.Fatalf("%s: %v\n%s", tshark, err, &stderr)
	}
	return string(out)
}
