//go:build unix

package test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/lab"
	"github.com/demes-chat/demes/internal/lab/group"
	"github.com/demes-chat/demes/internal/longtest"
)

// labRun is demes lab as a shell starts it: in a process group of its own.
type labRun struct {
	*testing.T
	process *exec.Cmd
	typed   io.Writer
	output  *os.File
	lines   *bufio.Scanner
	address string
	ended   chan struct{}
}

// startLab runs a lab for a user whose home, temporary folder and DEMES_DATA are all one folder.
func startLab(t *testing.T, home string, args ...string) *labRun {
	t.Helper()
	r := &labRun{T: t, ended: make(chan struct{})}
	r.process = exec.Command(binary, append([]string{"lab", "--no-browser", "--port", "0", "--nodes", "2"}, args...)...)
	r.process.Env = []string{"HOME=" + home, "TMPDIR=" + home, "XDG_DATA_HOME=" + home, "DEMES_DATA=" + home, "DEMES_CLOCK_SKEW=wrong"}
	r.process.Dir, r.process.SysProcAttr = home, &syscall.SysProcAttr{Setpgid: true}
	output, written, err := os.Pipe()
	r.must(err)
	defer written.Close()
	r.output, r.lines, r.process.Stdout, r.process.Stderr = output, bufio.NewScanner(output), written, written
	r.typed, err = r.process.StdinPipe()
	r.must(err)
	r.must(r.process.Start())
	go func() {
		_ = r.process.Wait()
		close(r.ended)
	}()
	t.Cleanup(func() {
		_ = r.process.Process.Signal(syscall.SIGTERM)
		<-r.ended
		_ = output.Close()
	})
	r.address = strings.TrimPrefix(r.expect("demes: "), "demes: ")
	return r
}

func (r *labRun) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// expect returns the next line of output that contains a text.
func (r *labRun) expect(text string) string {
	r.Helper()
	r.must(r.output.SetReadDeadline(time.Now().Add(group.WaitTimeout)))
	var others []string
	for r.lines.Scan() {
		others = append(others, r.lines.Text())
		if strings.Contains(r.lines.Text(), text) {
			return r.lines.Text()
		}
	}
	r.Fatalf("the lab did not print %q (%v), but:\n%s", text, r.lines.Err(), strings.Join(others, "\n"))
	return ""
}

// enter types a line, and waits for an answer.
func (r *labRun) enter(line, answer string) {
	r.Helper()
	_, err := fmt.Fprintln(r.typed, line)
	r.must(err)
	r.expect(answer)
}

func (r *labRun) request(method, path, body string, header ...string) *http.Response {
	r.Helper()
	ctx, cancel := context.WithTimeout(r.Context(), group.WaitTimeout)
	r.Cleanup(cancel)
	request, err := http.NewRequestWithContext(ctx, method, r.address+"api/v1/lab/"+path, strings.NewReader(body))
	r.must(err)
	for field := range slices.Chunk(header, 2) {
		request.Header.Set(field[0], field[1])
		if field[0] == "Host" {
			request.Host = field[1]
		}
	}
	response, err := http.DefaultClient.Do(request)
	r.must(err)
	return response
}

// post calls a route, and demands a status.
func (r *labRun) post(status int, path, body string, header ...string) string {
	r.Helper()
	response := r.request("POST", path, body, header...)
	defer response.Body.Close()
	answer, _ := io.ReadAll(response.Body)
	if response.StatusCode != status {
		r.Fatalf("POST %s %.80s %q: status %d, want %d: %s", path, body, header, response.StatusCode, status, answer)
	}
	return string(answer)
}

// await follows the live events until one fits.
func (r *labRun) await(what string, fits func(lab.Event) bool) (event lab.Event) {
	r.Helper()
	response := r.request("GET", "live", "")
	defer response.Body.Close()
	var last string
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		if data, is := strings.CutPrefix(lines.Text(), "data: "); is {
			event = lab.Event{}
			r.must(json.Unmarshal([]byte(data), &event))
			if fits(event) {
				return event
			} else if event.State != nil {
				last = data
			}
		}
	}
	r.Fatalf("waited for %s; the last state is %s", what, last)
	return event
}

func (r *labRun) until(what string, fits func(lab.State) bool) lab.State {
	r.Helper()
	return *r.await(what, func(e lab.Event) bool { return e.State != nil && fits(*e.State) }).State
}

func (r *labRun) live() lab.State {
	r.Helper()
	return r.until("the start", func(s lab.State) bool { return s.Phase == lab.PhaseLive })
}

// signal sends a signal as a terminal does.
func (r *labRun) signal(signal syscall.Signal) { _ = syscall.Kill(-r.process.Process.Pid, signal) }

func (r *labRun) exitCode() int {
	r.Helper()
	select {
	case <-r.ended:
	case <-time.After(group.WaitTimeout):
		r.Fatal("the lab did not end")
	}
	return r.process.ProcessState.ExitCode()
}

// runs reports whether a process is there, and no zombie that waits for an init.
func runs(pid int) bool {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return pid != 0 && syscall.Kill(pid, 0) == nil && !strings.Contains(string(stat), ") Z ")
}

func TestALabLeavesNoProcessAndNoFile(t *testing.T) {
	longtest.Only(t)
	for name, end := range map[string]func(*labRun){
		"Ctrl-C":       func(r *labRun) { r.signal(syscall.SIGINT) },
		"SIGTERM":      func(r *labRun) { r.signal(syscall.SIGTERM) },
		"SIGHUP":       func(r *labRun) { r.signal(syscall.SIGHUP) },
		"quit":         func(r *labRun) { r.enter("quit", "0 lost, 0 duplicated, 0 moved") },
		"at the start": func(r *labRun) { r.signal(syscall.SIGINT) },
		"Ctrl-C again and again": func(r *labRun) {
			for runs(r.process.Process.Pid) {
				r.signal(syscall.SIGINT)
				time.Sleep(time.Millisecond)
			}
		},
		"closed output": func(r *labRun) {
			r.must(r.output.Close())
			_, _ = fmt.Fprintln(r.typed, "status")
		},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "Ctrl-C" {
				long(t)
			}
			t.Parallel()
			home := t.TempDir()
			r := startLab(t, home)
			state := r.until("a node", func(s lab.State) bool { return s.Members[0].PID != 0 })
			if name != "at the start" {
				state = r.live()
				r.enter("pause bo", "Bo is paused")
			}
			end(r)
			if code := r.exitCode(); code != 0 {
				t.Errorf("exit code %d", code)
			}
			for _, m := range state.Members {
				if runs(m.PID) {
					t.Errorf("%s still runs", m.Name)
				}
			}
			if left, _ := os.ReadDir(home); len(left) > 0 {
				t.Errorf("left behind: %v", left)
			}
		})
	}
}

func TestAKilledLabTakesItsNodesAlongAndIsSweptByTheNext(t *testing.T) {
	long(t)
	t.Parallel()
	home := t.TempDir()
	killed, other := startLab(t, home), startLab(t, home)
	state := killed.live()
	killed.enter("pause Ann", "Ann is paused")
	killed.signal(syscall.SIGKILL)
	killed.exitCode()
	group.New(t, binary, "").Until(group.WaitTimeout, "the nodes to end", func() error {
		if runs(state.Members[0].PID) || runs(state.Members[1].PID) {
			return fmt.Errorf("one runs")
		}
		return nil
	})
	next := startLab(t, home)
	next.signal(syscall.SIGINT)
	next.exitCode()
	own := filepath.Dir(other.live().Members[0].Dir)
	if left, _ := filepath.Glob(filepath.Join(home, "*")); !slices.Equal(left, []string{own}) {
		t.Errorf("left are %q, want only the folder of the lab that runs", left)
	}
}

// Only Linux kills the children of a process by itself.
func TestALabsNodeEndsWithItsInput(t *testing.T) {
	long(t)
	t.Parallel()
	g := group.New(t, binary, t.TempDir())
	t.Cleanup(g.Close)
	var input io.Closer
	g.Prepare = func(node *exec.Cmd) (err error) {
		node.Env = append(node.Env, lab.NodeVariable+"=1")
		input, err = node.StdinPipe()
		return err
	}
	node := g.Add()
	_ = input.Close()
	node.ExitCode()
}

func TestALabRefusesWhatIsWrong(t *testing.T) {
	long(t)
	t.Parallel()
	taken, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	home, port := t.TempDir(), fmt.Sprint(taken.Addr().(*net.TCPAddr).Port)
	for flag, want := range map[string]string{
		"--nodes=0": "from 2 to 12", "--nodes=1": "from 2 to 12", "--nodes=1000": "from 2 to 12", "--play=nothing": "host-dies",
		"--port=70000": "65535", "--port=" + port: "is taken", "--profile=work": "of its own",
	} {
		r := startLab(t, home, flag)
		if left, _ := os.ReadDir(home); r.exitCode() == 0 || !strings.Contains(r.address, want) || len(left) > 0 {
			t.Errorf("%s: exit code %d, %q, left behind %v", flag, r.exitCode(), r.address, left)
		}
	}

	r := startLab(t, home)
	r.live()
	const ann = `{"members":["Ann"]}`
	r.post(403, "kill", ann, "Origin", "https://example.org")
	r.post(403, "kill", ann, "Origin", "http://127.0.0.1:"+port)
	r.post(403, "kill", ann, "Sec-Fetch-Site", "cross-site")
	r.post(421, "kill", ann, "Host", "example.org")
	r.post(404, "kill", `{"members":["Ann","Zoe"]}`)
	r.post(404, "pause", `{"members":["Ann","Zoe"]}`)
	r.post(404, "explode", ann)
	r.post(405, "state", "")
	for _, bad := range [][2]string{
		{"kill", ""}, {"kill", "{"}, {"kill", ann + ann}, {"kill", `{"member":"Ann"}`}, {"split", `{"members":["Ann","Bo"]}`},
		{"link", `{"a":"Ann","b":"ann"}`}, {"link", `{"a":"Ann","b":"Bo","delay_ms":-1}`}, {"link", `{"a":"Ann","b":"Bo","loss":5}`},
		{"place", `{"cities":{"Ann":"tokyo","Bo":"atlantis"}}`}, {"add", `{"city":"atlantis"}`}, {"play", `{"scene":"nothing"}`},
		{"say", `{"member":"Ann","text":""}`},
	} {
		r.post(400, bad[0], bad[1])
	}
	r.enter("link Ann Bo fast", "a fault is a delay")
	r.enter("dance \x1b[2J", "type help")
	r.enter(strings.Repeat("long ", 20_000), "too long")
	if s := r.live(); len(s.Running()) != 2 || len(s.Members) != 2 || s.Members[0].City != "" {
		t.Errorf("a refused call has changed the lab: %+v", s.Members)
	}
	r.post(200, "kill", ann, "Origin", strings.TrimSuffix(r.address, "/"), "Sec-Fetch-Site", "same-origin")
}

func TestALabShowsWhatItsNodesDo(t *testing.T) {
	long(t)
	t.Parallel()
	r := startLab(t, t.TempDir(), "--nodes", "3")
	host := r.live().Host
	r.await("chatter to travel", func(e lab.Event) bool { return e.Shown != nil && e.Shown.Member != e.Shown.Author })
	r.post(200, "chatter", `{"on":false}`)
	r.enter("kill "+host, host+" is dead")
	r.until("another host", func(s lab.State) bool { return s.Agreed && s.Host != host && s.Counters.HostChanges > 0 })

	// Faults outlive both ends of their link.
	r.post(200, "place", `{"cities":{"Ann":"london","Bo":"new-york"}}`)
	r.post(200, "split", `{"members":["Cy"]}`)
	r.post(200, "kill", `{"members":["Ann","Bo","Cy"]}`)
	r.post(200, "revive", `{"members":["Ann","Bo","Cy"]}`)
	r.post(200, "say", `{"member":"Cy","text":"<b>alone</b>"}`)
	r.post(200, "say", `{"member":"Ann","text":"together"}`)
	shows := func(m lab.Member, text string) bool {
		return slices.ContainsFunc(m.Messages, func(line lab.Line) bool { return line.Text == text && line.State == "settled" })
	}
	state := r.until("the majority to go on, an ocean apart", func(s lab.State) bool {
		link := s.Links[0]
		return shows(s.Members[1], "together") && link.RTTms != nil && *link.RTTms > 1.9*link.CityMs && link.CityMs > 40
	})
	if cy := state.Members[2]; shows(cy, "together") || len(cy.Sees) > 0 || state.Counters.Waiting == 0 || state.Counters.Lost > 0 {
		t.Errorf("behind the split: %+v, %+v", cy, state.Counters)
	}
	r.post(200, "reset", "")
	r.until("all to settle", func(s lab.State) bool {
		return s.Agreed && shows(s.Members[0], "<b>alone</b>") && shows(s.Members[2], "together") && s.Counters.Waiting == 0
	})

	r.post(200, "play", `{"scene":"tie"}`)
	r.post(200, "reset", "")
	r.until("the reset to stop the story", func(s lab.State) bool { return s.Story != nil && s.Story.State == "stopped" })

	r.enter("add Cape Town", "Di is running")
	r.post(200, "say", `{"member":"Di","text":"new here"}`)
	r.until("the newcomer's message", func(s lab.State) bool { return shows(s.Members[0], "new here") && s.Counters.Waiting == 0 })
	r.enter("lose Di", "Di is lost")
	r.post(409, "revive", `{"members":["Di"]}`)
	r.enter("remove Di", "Di is out of the chat")
	if c := r.live().Counters; c.Lost+c.Duplicated+c.Moved > 0 || c.Settled != c.Sent || c.Settled < 4 {
		t.Errorf("in the end: %+v", c)
	}
}

func TestALabCountsAMessageThatANodeHasLost(t *testing.T) {
	long(t)
	t.Parallel()
	r := startLab(t, t.TempDir())
	const bo = `{"members":["Bo"]}`
	dir, earlier := r.live().Members[1].Dir, filepath.Join(t.TempDir(), "earlier")
	r.post(200, "chatter", `{"on":false}`)
	r.post(200, "split", bo)
	r.post(200, "kill", bo)
	r.must(exec.Command("cp", "-Rp", dir, earlier).Run())
	r.post(200, "revive", bo)
	r.post(200, "say", `{"member":"Bo","text":"doomed"}`)
	r.post(200, "kill", bo)
	if c := r.live().Counters; c.Lost != 0 || c.Waiting == 0 {
		t.Errorf("while its author is down: %+v", c)
	}
	r.must(os.RemoveAll(dir))
	r.must(os.Rename(earlier, dir))
	r.post(200, "revive", bo)
	r.until("the loss to be counted", func(s lab.State) bool { return s.Counters.Lost == 1 })
}
