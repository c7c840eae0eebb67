package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

const module = "github.com/demes-chat/demes/"

// outcome is how a test ended. Of several runs the highest counts: a test has run if any step
// ran it, and has failed if it failed in any.
type outcome int

const (
	skipped outcome = iota + 1
	passed
	failed
)

// test names a test or subtest. A package's own failure, as of its build, has no name.
type test struct{ pkg, name string }

func (t test) String() string { return strings.TrimSpace(t.pkg + " " + t.name) }

type result struct {
	outcome outcome
	output  string // by a failed test in its last such run, or by a skipped one in all runs
}

type results map[test]result

func (r results) add(t test, o outcome, said string) {
	said = strings.TrimSpace(said)
	switch before := r[t]; {
	case o == skipped && before.outcome == skipped: // steps skip a test for different causes
		if !strings.Contains(before.output, said) {
			r[t] = result{o, before.output + "\n" + said}
		}
	case o >= before.outcome:
		r[t] = result{o, said}
	}
}

// readFile adds a file of results, and reports whether a test in it has failed. A file that is
// unreadable or has no test counts as a failure.
func (r results) readFile(path string) (hasFailure bool) {
	own := results{}
	err := own.parse(path)
	if err == nil && len(own) == 0 {
		err = errors.New("it has no test")
	}
	if err != nil {
		r.add(test{pkg: filepath.Base(path)}, failed, err.Error())
	}
	for t, one := range own {
		r.add(t, one.outcome, one.output)
		hasFailure = hasFailure || one.outcome == failed
	}
	return hasFailure
}

func (r results) parse(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	switch {
	case strings.HasSuffix(path, ".go.json"):
		return readGo(file, io.Discard, r)
	case strings.HasSuffix(path, ".vitest.json"):
		return readVitest(file, r)
	case strings.HasSuffix(path, ".playwright.json"):
		return readPlaywright(file, r)
	}
	return errors.New("unknown kind of results")
}

// slow is from how many seconds on a test gets a line of progress.
const slow = 10

// readGo reads the events of "go doc test2json", and shows progress and failures as they come.
func readGo(in io.Reader, progress io.Writer, r results) error {
	running := map[test]string{}  // with the output so far
	builds := map[string]string{} // the compiler's output
	for events := json.NewDecoder(in); ; {
		var e struct {
			Action, Package, Test, Output, ImportPath, FailedBuild string
			Elapsed                                                float64
		}
		if err := events.Decode(&e); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		t := test{strings.TrimPrefix(e.Package, module), e.Test}
		switch e.Action {
		case "build-output":
			fmt.Fprint(progress, e.Output)
			builds[e.ImportPath] += e.Output
		case "start", "run", "output":
			if _, begun := running[t]; begun || e.Action != "output" {
				running[t] += withoutFraming(e.Output)
			}
		case "fail":
			fmt.Fprintf(progress, "FAIL  %s (%.0f s)\n%s", t, e.Elapsed, running[t])
			r.add(t, failed, builds[e.FailedBuild]+running[t])
			delete(running, t)
		case "pass", "skip":
			if e.Action == "pass" && (t.name == "" || e.Elapsed >= slow) {
				fmt.Fprintf(progress, "ok    %s (%.0f s)\n", t, e.Elapsed)
			}
			if t.name != "" {
				r.add(t, map[string]outcome{"pass": passed, "skip": skipped}[e.Action], running[t])
			}
			delete(running, t)
		}
	}
	for t, said := range running { // cut off by a timeout or a crash
		fmt.Fprintf(progress, "FAIL  %s did not end\n%s", t, said)
		r.add(t, failed, "did not end\n"+said)
	}
	return nil
}

// withoutFraming drops the lines that only announce a test, also those of a test that another one quotes behind "| ".
func withoutFraming(line string) string {
	if text := strings.TrimLeft(line, " \t|"); strings.HasPrefix(text, "=== ") || strings.HasPrefix(text, "--- ") {
		return ""
	}
	return line
}

func readVitest(in io.Reader, r results) error {
	var report struct {
		TestResults []struct {
			Name, Status, Message string
			AssertionResults      []struct {
				FullName, Status string
				FailureMessages  []string
			}
		}
	}
	if err := json.NewDecoder(in).Decode(&report); err != nil {
		return err
	}
	for _, file := range report.TestResults {
		pkg := "web/" + file.Name[strings.LastIndex(file.Name, "/src/")+1:]
		if file.Status == "failed" {
			r.add(test{pkg: pkg}, failed, file.Message)
		}
		seen := map[string]int{}
		for _, one := range file.AssertionResults {
			name := strings.NewReplacer(" ", "_", "/", "_").Replace(one.FullName)
			seen[name]++
			if seen[name] > 1 { // a test that ran must not hide a skipped one of its name
				name += fmt.Sprintf("#%d", seen[name])
			}
			// Vitest has three words for a test that did not run: skipped, pending and todo.
			ended := cmp.Or(map[string]outcome{"passed": passed, "failed": failed}[one.Status], skipped)
			r.add(test{pkg, name}, ended, cmp.Or(strings.Join(one.FailureMessages, "\n"), one.Status))
		}
	}
	return nil
}
