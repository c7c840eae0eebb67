package test

import (
	"bytes"
	byteorder "encoding/binary"
	"fmt"
	"io"
	"math"
	"math/cmplx"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/calls/player"
	"github.com/demes-chat/demes/internal/lab/group"
)

// ffmpeg runs that program or ffprobe, which must have no complaint.
func ffmpeg(t *testing.T, program string, args ...string) []byte {
	t.Helper()
	var complaints bytes.Buffer
	command := exec.Command(program, append([]string{"-v", "warning"}, args...)...)
	command.Stderr = &complaints
	out, err := command.Output()
	if err != nil || complaints.Len() > 0 {
		t.Fatalf("%s %q: %v\n%s", program, args, err, &complaints)
	}
	return out
}

// needsFFmpeg comes first in the tests of calls, which run side by side: they mostly wait.
func needsFFmpeg(t *testing.T) {
	t.Helper()
	long(t)
	if _, err := exec.LookPath("ffmpeg"); err != nil {
		t.Skip("ffmpeg is not installed")
	}
	t.Parallel()
}

// toneArgs make ffmpeg write a tone, with the settings that the help names.
func toneArgs(hertz int, seconds float64, to string) []string {
	args := fmt.Sprintf("-f lavfi -i sine=%d:d=%g -vn -ac 1 -c:a libopus -b:a 32k -vbr off -application voip -page_duration 20000 -f ogg", hertz, seconds)
	return append(strings.Fields(args), to)
}

func toneFile(t *testing.T, hertz int, seconds float64) string {
	file := filepath.Join(t.TempDir(), "tone.opus")
	ffmpeg(t, "ffmpeg", toneArgs(hertz, seconds, file)...)
	return file
}

// endlessTone is ffmpeg in the place of a microphone.
func endlessTone(t *testing.T, hertz int) io.Reader {
	command := exec.CommandContext(t.Context(), "ffmpeg", append([]string{"-v", "error", "-re"}, toneArgs(hertz, 3600, "-")...)...)
	out, err := command.StdoutPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = command.Wait() })
	return out
}

// toneIn returns for how long ffmpeg hears little else than this tone in a recording.
func toneIn(t *testing.T, file string, hertz int) (length time.Duration) {
	t.Helper()
	if kind := ffmpeg(t, "ffprobe", "-show_entries", "stream=codec_name:format=format_name", "-of", "csv=p=0", file); string(kind) != "opus\nogg\n" {
		t.Errorf("ffprobe takes %s for %q", file, kind)
	}
	const rate, window = 8000, 50 * time.Millisecond
	raw := ffmpeg(t, "ffmpeg", "-i", file, "-ac", "1", "-ar", fmt.Sprint(rate), "-f", "f32le", "-")
	samples := make([]float32, len(raw)/4)
	if _, err := byteorder.Decode(raw, byteorder.LittleEndian, samples); err != nil {
		t.Fatal(err)
	}
	for part := range slices.Chunk(samples, int(rate*window/time.Second)) {
		var tone complex128
		var energy float64
		for i, sample := range part {
			tone += cmplx.Rect(float64(sample), 2*math.Pi*float64(hertz*i)/rate)
			energy += float64(sample * sample)
		}
		if energy > 0.1 && 2*math.Pow(cmplx.Abs(tone), 2)/float64(len(part)) > 0.8*energy {
			length += window
		}
	}
	return length
}

// caller is a running "demes call join --record".
type caller struct {
	*group.Node
	t           *testing.T
	g           *group.Group
	folder, log string
	process     *exec.Cmd
	ended       chan struct{}
}

func joinCall(t *testing.T, g *group.Group, n *group.Node, input io.Reader, flags ...string) *caller {
	t.Helper()
	c := &caller{Node: n, t: t, g: g, folder: filepath.Join(t.TempDir(), "recordings"), log: filepath.Join(t.TempDir(), "log"), ended: make(chan struct{})}
	log, err := os.Create(c.log)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = log.Close() }()
	c.process = exec.CommandContext(t.Context(), binary, append([]string{"call", "join", "--data", n.Dir, "--record", c.folder}, flags...)...)
	c.process.Stdin, c.process.Stdout, c.process.Stderr = input, log, log
	if err := c.process.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		_ = c.process.Wait()
		close(c.ended)
	}()
	t.Cleanup(func() { <-c.ended })
	c.says("You are in the call")
	return c
}

func (c *caller) said() string {
	text, _ := os.ReadFile(c.log)
	return string(text)
}

func (c *caller) says(want string) {
	c.t.Helper()
	c.g.Until(group.WaitTimeout, fmt.Sprintf("the command of %s to say %q", c.Name, want), func() error {
		if said := c.said(); !strings.Contains(said, want) {
			return fmt.Errorf("it says:\n%s", said)
		}
		return nil
	})
}

// ends waits for the command's last words and its exit code.
func (c *caller) ends(code int, words string) {
	c.t.Helper()
	c.says(words)
	<-c.ended
	if c.process.ProcessState.ExitCode() != code {
		c.t.Errorf("the command of %s ended with %v, want %d:\n%s", c.Name, c.process.ProcessState, code, c.said())
	}
}

func (c *caller) interrupt() {
	c.t.Helper()
	if err := c.process.Process.Signal(os.Interrupt); err != nil {
		c.t.Fatalf("the command of %s: %v\n%s", c.Name, err, c.said())
	}
	c.ends(0, "You have left the call.")
}

func (c *caller) recording(of *caller) string { return filepath.Join(c.folder, of.Name+".ogg") }

// heard is how much sound the recording of another has so far.
func (c *caller) heard(other *caller) (length time.Duration) {
	file, _ := os.ReadFile(c.recording(other))
	reader, err := player.NewReader(bytes.NewReader(file))
	for err == nil {
		var sound player.Sound
		if sound, err = reader.Next(); sound.Level != player.Silent {
			length += sound.Length
		}
	}
	return length
}

// enough is more sound than a recording holds back, so some of it has arrived since.
const enough = 3 * time.Second

// hearEachOther waits until everybody has recorded more of everybody else.
func hearEachOther(callers ...*caller) {
	var waits []func()
	for _, c := range callers {
		c.t.Helper()
		for _, other := range callers {
			if before := c.heard(other); other != c {
				waits = append(waits, func() {
					c.g.Until(group.WaitTimeout, c.Name+" to hear "+other.Name, func() error {
						if now := c.heard(other); now < before+enough {
							return fmt.Errorf("it has %v after %v, and says:\n%s", now, before, c.said())
						}
						return nil
					})
				})
			}
		}
	}
	for _, wait := range waits {
		wait()
	}
}

// prints waits until a command prints a text.
func prints(t *testing.T, g *group.Group, n *group.Node, want string, words ...string) {
	t.Helper()
	g.Until(group.WaitTimeout, fmt.Sprintf("demes %q of %s to print %q", words, n.Name, want), func() error {
		if out := cli(t, n, words...); !strings.Contains(out, want) {
			return fmt.Errorf("it prints:\n%s", out)
		}
		return nil
	})
}

func callOf(g *group.Group, n *group.Node) (view demes.CallView) {
	n.Must("GET", "/chats/"+g.Chat+"/call", nil, &view)
	return view
}

// forwarderOf waits until these callers name the same forwarder.
func forwarderOf(g *group.Group, callers ...*caller) (forwarder *group.Node) {
	g.Helper()
	g.Until(group.WaitTimeout, "one forwarder for all", func() error {
		forwarder = nil
		for _, c := range callers {
			named := callOf(g, c.Node).Forwarder
			if named == nil || forwarder != nil && forwarder.Device != named.Device {
				return fmt.Errorf("%s names %v", c.Name, named)
			}
			forwarder = g.Of(named.Device)
		}
		return nil
	})
	return forwarder
}

var tones = []int{440, 700, 1100}

// joinWithTones has three nodes join, each with its tone.
func joinWithTones(t *testing.T, g *group.Group, nodes ...*group.Node) (callers []*caller) {
	t.Helper()
	for i, n := range nodes {
		callers = append(callers, joinCall(t, g, n, endlessTone(t, tones[i]), "--play", "-"))
	}
	return callers
}

// checkTones has ffmpeg find each one's tone in the others' recordings.
func checkTones(t *testing.T, callers []*caller) {
	t.Helper()
	for _, c := range callers {
		for i, other := range callers {
			if other == c {
				continue
			}
			if tone, all := toneIn(t, c.recording(other), tones[i]), c.heard(other); tone < all/2 || all < enough {
				t.Errorf("%s has recorded %v of %s, and %v of that is the right tone", c.Name, all, other.Name, tone)
			}
		}
	}
}

func TestACallGoesOnWhenItsForwarderIsKilled(t *testing.T) {
	needsFFmpeg(t)
	g := live(t, 3)
	callers := joinWithTones(t, g, g.Nodes...)
	hearEachOther(callers...)
	forwarder := forwarderOf(g, callers...)
	prints(t, g, forwarder, " forwards.", "call")
	prints(t, g, forwarder, "this device is in it", "call", "list")
	prints(t, g, g.Nodes[1], "Call (going on)", "tail", "--once")

	forwarder.Kill()
	rest := slices.DeleteFunc(slices.Clone(callers), func(c *caller) bool { return c.Node == forwarder })
	hearEachOther(rest...)
	callers[slices.Index(g.Nodes, forwarder)].ends(1, "No node is running")
	for _, c := range rest {
		c.says(forwarder.Name + " has left.")
	}
	cli(t, rest[0].Node, "call", "mute")
	prints(t, g, rest[1].Node, "muted", "call")
	rest[0].interrupt()
	rest[1].says(rest[0].Name + " has left.")
	cli(t, rest[1].Node, "call", "leave")
	rest[1].ends(0, "This device has left the call.")
	checkTones(t, callers)
	for _, c := range rest {
		prints(t, g, c.Node, "There is no call", "call")
		prints(t, g, c.Node, ": Call (0:", "tail", "--once")
	}
}

func TestAKeeperForwardsACall(t *testing.T) {
	needsFFmpeg(t)
	g := live(t, 3)
	people := slices.Clone(g.Nodes)
	keeper := g.Add("--keeper", "--join", strings.Fields(cli(t, people[0], "invite", "--keeper"))[0])
	for _, n := range people {
		untilKept(g, n, keeper)
	}
	callers := joinWithTones(t, g, people...)
	g.Until(group.WaitTimeout, "the keeper to forward", func() error {
		if forwarder := forwarderOf(g, callers...); forwarder != keeper {
			return fmt.Errorf("%s forwards", forwarder.Name)
		}
		return nil
	})
	hearEachOther(callers...)
	if view := callOf(g, people[0]); len(view.People) != len(people) {
		t.Errorf("in the call are %+v", view.People)
	}
	keeper.Kill()
	hearEachOther(callers...)
	for _, c := range callers {
		c.interrupt()
	}
	checkTones(t, callers)
}

func TestACallOfTwoRings(t *testing.T) {
	needsFFmpeg(t)
	g := live(t, 2)
	ann, bo := g.Nodes[0], g.Nodes[1]
	const seconds = 3
	file := toneFile(t, tones[0], seconds)
	rings := func() *caller {
		c := joinCall(t, g, ann, nil, "--play", file)
		c.says("It rings.")
		prints(t, g, bo, "It rings.", "call")
		return c
	}

	calling := rings()
	cli(t, bo, "call", "decline")
	calling.ends(1, "the call was declined")
	prints(t, g, ann, ": Declined", "tail", "--once")

	rings().interrupt()
	prints(t, g, ann, ": No answer", "tail", "--once")
	prints(t, g, bo, ": Missed call", "tail", "--once")

	calling = rings()
	called := joinCall(t, g, bo, nil)
	calling.ends(0, "The sound has been played.")
	called.ends(0, "The other person has hung up.")
	if tone := toneIn(t, called.recording(calling), tones[0]); tone == 0 || tone > (seconds+1)*time.Second {
		t.Errorf("of a tone of %d s, %v were recorded", seconds, tone)
	}
	if tone := toneIn(t, calling.recording(called), tones[0]); tone != 0 {
		t.Errorf("who played nothing was heard for %v", tone)
	}
	prints(t, g, bo, ": Call (0:", "tail", "--once")
}

func TestAnotherCommandTakesOverACall(t *testing.T) {
	needsFFmpeg(t)
	g := live(t, 3)
	first := joinCall(t, g, g.Nodes[0], endlessTone(t, tones[0]), "--play", "-")
	listener := joinCall(t, g, g.Nodes[1], endlessTone(t, tones[2]), "--play", "-")
	hearEachOther(first, listener)
	second := joinCall(t, g, g.Nodes[0], endlessTone(t, tones[1]), "--play", "-")
	first.ends(0, "has taken this device's place")
	hearEachOther(second, listener)
	listener.interrupt()
	for _, hertz := range tones[:2] {
		if toneIn(t, listener.recording(first), hertz) == 0 {
			t.Errorf("the device's one recording lacks the tone of %d Hz", hertz)
		}
	}
}

func TestCommandsFindTheChatOfTheirCall(t *testing.T) {
	needsFFmpeg(t)
	g := live(t, 2)
	ann, bo := g.Nodes[0], g.Nodes[1]
	cli(t, bo, "new", "Another chat")
	calling := joinCall(t, g, ann, nil)
	prints(t, g, bo, "ringing", "call", "list")
	cli(t, bo, "call", "decline")
	calling.ends(1, "the call was declined")
}
