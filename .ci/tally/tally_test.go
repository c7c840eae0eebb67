package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const sample = `package sample

import ("os"; "testing")

func TestPasses(t *testing.T) {}
func TestLong(t *testing.T) { if os.Getenv("MODE") != "long" { t.Skip("takes a while") } }
func TestParent(t *testing.T) { t.Run("tool", func(t *testing.T) { t.Skip("needs a tool") }) }
func TestFlaky(t *testing.T) {
	t.Run("case", func(t *testing.T) {
		switch os.Getenv("MODE") {
		case "fail": t.Error("got 1, want 2")
		case "crash": os.Exit(3)
		}
	})
}
`

func write(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// goTest returns what the go command says about a package of one file.
func goTest(t *testing.T, source, mode string) string {
	t.Helper()
	dir := t.TempDir()
	write(t, dir, "go.mod", "module sample\n")
	write(t, dir, "sample_test.go", source)
	command := exec.Command("go", "test", "-json", "-vet=off")
	command.Dir, command.Env = dir, append(os.Environ(), "MODE="+mode)
	out, err := command.Output()
	if len(out) == 0 {
		t.Fatalf("go test said nothing: %v", err)
	}
	return string(out)
}

// playwrightReport returns a report of one test in a group, whose result has the given fields.
func playwrightReport(status, fields string) string {
	return fmt.Sprintf(`{"suites":[{"suites":[{"specs":[{"title":"media","file":"media.spec.mjs",
		"tests":[{"projectName":"firefox","status":%q,"results":[{%s}]}]}]}]}]}`, status, fields)
}

func TestVerdict(t *testing.T) {
	short, long := goTest(t, sample, ""), goTest(t, sample, "long")
	const tool = "sample TestParent/.* | needs a tool | nobody has it\n"
	const vitest = `{"testResults":[{"name":"/x/web/src/a.test.ts","status":"passed","assertionResults":[
		{"fullName":"a b","status":"passed"},{"fullName":"a b","status":"skipped"},{"fullName":"c","status":"todo"}]}]}`
	for _, c := range []struct {
		name, list, kind string
		steps            []string
		green            bool
		says, count      string
	}{
		{"skipped in one step and run in another", tool, "go.json", []string{short, long, short}, true, "Skipped 1: nobody has it\n", "3 passed, 0 failed, 1 skipped"},
		{"skipped in all steps", tool, "go.json", []string{short}, false, "not on the list: sample TestLong: sample_test.go:6: takes a while", "2 passed, 0 failed, 2 skipped"},
		{"skipped for another cause", "sample TestParent/tool | needs root | why", "go.json", []string{long}, false, "not on the list: sample TestParent/tool", "3 passed, 0 failed, 1 skipped"},
		{"skipped for its cause in one step, and for another in the next", "sample TestParent/tool | needs a tool | why", "go.json",
			[]string{long, strings.ReplaceAll(long, "needs a tool", "needs a release")}, true, "Skipped 1: why", "3 passed, 0 failed, 1 skipped"},
		{"a stale entry", tool + "sample TestLong | a while | why", "go.json", []string{short, long}, false, "not skipped: sample TestLong", "3 passed, 0 failed, 1 skipped"},
		{"entries under conditions", "[there]\nsample TestGone | x | why\n[here]\n" + tool, "go.json", []string{long}, true, "nobody has it", "3 passed, 0 failed, 1 skipped"},
		{"failed once and passed later", tool, "go.json", []string{goTest(t, sample, "fail"), long}, false, "FAILED: sample TestFlaky/case\n    sample_test.go:11: got 1, want 2\n", "2 passed, 1 failed, 1 skipped"},
		{"a crash", tool, "go.json", []string{goTest(t, sample, "crash"), long}, false, "FAILED: sample TestFlaky/case\n    did not end", "2 passed, 1 failed, 1 skipped"},
		{"no build", tool, "go.json", []string{goTest(t, sample+"var _ = missing", ""), long}, false, "FAILED: sample\n    # sample [sample.test]\n    ./sample_test.go:16:9: undefined: missing", "3 passed, 1 failed, 1 skipped"},
		{"a step without tests", tool, "go.json", []string{long, ""}, false, "it has no test", "3 passed, 1 failed, 1 skipped"},
		{"results that are cut off", "", "go.json", []string{`{"Action":`}, false, "unexpected EOF", "0 passed, 1 failed, 0 skipped"},
		{"Vitest", "", "vitest.json", []string{vitest}, false, "not on the list: web/src/a.test.ts c: todo", "1 passed, 0 failed, 2 skipped"},
		{"a browser", "", "playwright.json", []string{playwrightReport("expected", "")}, true, "", "1 passed, 0 failed, 0 skipped"},
		{"a failure in Vitest", "", "vitest.json", []string{`{"testResults":[{"name":"/src/a.test.ts","status":"failed","assertionResults":[
			{"fullName":"a","status":"failed","failureMessages":["\u001b[31mnot 2"]}]}]}`}, false, "FAILED: web/src/a.test.ts a\n    not 2\n", "0 passed, 1 failed, 0 skipped"},
		{"a failure in a browser", "", "playwright.json", []string{playwrightReport("unexpected", `"annotations":[{"type":"last step","description":"a voice"}],
			"errors":[{"message":"Error: no\nsound\n\n   at ../fixtures/member.mjs:35\n\n> 35 | throw\n    at until (/web/e2e/fixtures/member.mjs:35:9)\n    at /web/e2e/tests/parts/formats.mjs:41:3"}]`)},
			false, "FAILED: web/e2e/tests/media.spec.mjs media [firefox]\n    parts/formats.mjs:41 Error: no sound\n    last step: a voice\n", "0 passed, 1 failed, 0 skipped"},
		{"a browser test that does not load", "", "playwright.json", []string{`{"errors":[{"message":"SyntaxError"}]}`}, false, "FAILED: web/e2e\n    SyntaxError\n", "0 passed, 1 failed, 0 skipped"},
		{"no browser", "", "playwright.json", []string{playwrightReport("skipped", `"annotations":[{"type":"skip","description":"there is no Firefox"}]`)}, false, "media [firefox]: skip: there is no Firefox", "0 passed, 0 failed, 1 skipped"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			args := []string{"verdict", write(t, dir, "skips", c.list), "now;here", write(t, dir, "steps", "")}
			for i, step := range c.steps {
				args = append(args, write(t, dir, fmt.Sprint(i, ".", c.kind), step))
			}
			var out bytes.Buffer
			err := run(args, nil, &out)
			if c.green && err != nil || !c.green && !errors.Is(err, errRed) {
				t.Errorf("the error is %v, want green: %t", err, c.green)
			}
			if got := out.String(); !strings.Contains(got, c.says) || !strings.HasSuffix(got, c.count+"\n") {
				t.Errorf("it says\n%swant %q, and at the end %q", got, c.says, c.count)
			}
		})
	}
}

// ending returns the verdict on steps, whose results and output are in files, and whether it is green.
func ending(t *testing.T, steps string, files map[string]string) (said string, green bool) {
	t.Helper()
	dir := t.TempDir()
	args := []string{"verdict", write(t, dir, "skips", ""), "", write(t, dir, "steps", steps)}
	for name, text := range files {
		if path := write(t, dir, name, text); strings.Count(name, ".") == 2 {
			args = append(args, path)
		}
	}
	var out bytes.Buffer
	err := run(args, nil, &out)
	return out.String(), err == nil
}

func TestAFailedStepIsExplainedByItsTestsOrElseByItsOutput(t *testing.T) {
	said, green := ending(t, "web 0 61\nbrowser 1 600\nlint 2 5\n", map[string]string{
		"browser.playwright.json": playwrightReport("unexpected", `"errors":[{"message":"no frame"}]`),
		"browser.log":             "npm error",
		"lint.log":                strings.Repeat("fine\n", 100) + "a.go:1: unused\n",
	})
	const want = `    a.go:1: unused
    exit status 2
FAILED: web/e2e/tests/media.spec.mjs media [firefox]
    no frame
Steps: web 1:01, browser 10:00 FAILED, lint 0:05 FAILED
0 passed, 2 failed, 0 skipped
`
	if green || !strings.HasPrefix(said, "FAILED: step lint\n") || !strings.HasSuffix(said, want) {
		t.Errorf("it says\n%swant the step lint, and at the end\n%s", said, want)
	}
	if said, green := ending(t, "lint 0 5\n", nil); !green {
		t.Errorf("a step without tests has passed, and it says\n%s", said)
	}
}

func TestAPartOfTheRunFailsOnlyByItsOwnFailures(t *testing.T) {
	for _, c := range []struct {
		mode, steps, count string
		green              bool
	}{
		{"", "short 0 1\n", "2 passed, 0 failed, 2 skipped", true},
		{"fail", "short 1 1\n", "1 passed, 1 failed, 2 skipped", false},
		{"", "short 1 1\n", "2 passed, 1 failed, 2 skipped", false},
	} {
		dir := t.TempDir()
		var out bytes.Buffer
		err := run([]string{"steps", write(t, dir, "steps", c.steps), write(t, dir, "short.go.json", goTest(t, sample, c.mode))}, nil, &out)
		if (err == nil) != c.green || !strings.HasSuffix(out.String(), c.count+"\n") {
			t.Errorf("%+v: the error is %v, and it says\n%s", c, err, &out)
		}
	}
}

func TestTheVerdictIsShortHoweverMuchFails(t *testing.T) {
	event := func(action, name, output string) string {
		return fmt.Sprintf(`{"Action":%q,"Package":"p","Test":%q,"Output":%q}`, action, name, output)
	}
	for failures := 1; failures < 2*maxLines; failures++ {
		for _, skips := range []int{0, 1, 50} {
			var events strings.Builder
			for i := range failures + skips {
				name, end := fmt.Sprintf("Test%03d", i), "fail"
				if i >= failures {
					end = "skip"
				}
				events.WriteString(event("run", name, "") + event("output", name, "the cause\n"+strings.Repeat("more\n", 30)) + event(end, name, ""))
			}
			said, _ := ending(t, "", map[string]string{"short.go.json": events.String()})
			if strings.Count(said, "\n") > maxLines || !strings.HasPrefix(strings.Join(strings.Fields(said), " "), "FAILED: p Test000 the cause") {
				t.Fatalf("of %d failures and %d skips it says\n%s", failures, skips, said)
			}
		}
	}
}

func TestProgressShowsWhyATestFailed(t *testing.T) {
	for want, events := range map[string]string{
		"got 1, want 2":      goTest(t, sample, "fail"),
		"undefined: missing": goTest(t, sample+"var _ = missing", ""),
	} {
		var out bytes.Buffer
		if err := run([]string{"progress"}, strings.NewReader(events), &out); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("it says %q with the error %v, want %q", &out, err, want)
		}
	}
}

func TestAPatternIsSplitIntoItsAlternatives(t *testing.T) {
	for pattern, want := range map[string]string{
		"^TestA$":             "^TestA$",
		"A$|^B":               "A$ ^B",
		"^Test(A|B(C|D))$|^E": "^E ^TestA$ ^TestBC$ ^TestBD$",
	} {
		if got := strings.Join(alternatives(pattern), " "); got != want {
			t.Errorf("%s is split into %q, want %q", pattern, got, want)
		}
	}
}

func TestAnEntryNeedsAMessageAndAReason(t *testing.T) {
	for _, line := range []string{"a TestB", "a TestB | words", "a TestB | words | ", "a TestB |  | why", "a Test( | words | why"} {
		if _, err := readSkips(write(t, t.TempDir(), "skips", line), ""); err == nil {
			t.Errorf("%q is accepted", line)
		}
	}
	if _, err := readSkips("../skips", ""); err != nil {
		t.Error(err)
	}
}
