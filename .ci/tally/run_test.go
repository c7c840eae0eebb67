package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// fakeGo stands for the go command. It lists the package p, which has the tests TestA and TestB.
// LIST is the exit code of "go list", and ACTION how the tests end.
const fakeGo = `#!/usr/bin/env bash
case $1 in
build) ln -s "$TALLY" "$3" ;;
list) echo ./p && exit "${LIST:-0}" ;;
test) printf '{"Action":"%s","Package":"p","Test":"%s"}\n' "${ACTION:-pass}" TestA "${ACTION:-pass}" TestB ;;
esac
`

// fakeSteps replaces each step by one that reports a test. FAIL, SKIP and EDIT name a step that does so.
// The step "given" runs the commands in GIVEN.
const fakeSteps = `
need() { :; }
fake() {
  local action=pass
  echo "$step" >>.git/ran
  [ "$step" != "${SKIP:-}" ] || action=skip
  [ "$step" != "${EDIT:-}" ] || touch edited
  echo '{"Action":"'$action'","Package":"p","Test":"Test_'$step'"}' >"$work/results/$step.go.json"
  [ "$step" != scenes ] || forbid_skips
  [ "$step" != "${FAIL:-}" ]
}
for name in $(compgen -A function step_); do eval "$name() { fake; }"; done
step_given() { eval "$GIVEN"; }
`

// checkout is a repository with the real scripts and fakeSteps.
type checkout struct {
	*testing.T
	dir, tally, cache string
}

func newCheckout(t *testing.T) checkout {
	for _, tool := range []string{"bash", "git", "setsid"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("needs", tool)
		}
	}
	t.Parallel()
	c := checkout{t, t.TempDir(), filepath.Join(t.TempDir(), "tally"), t.TempDir()}
	if out, err := exec.Command("go", "build", "-o", c.tally, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if err := os.CopyFS(filepath.Join(c.dir, ".ci"), os.DirFS("..")); err != nil {
		t.Fatal(err)
	}
	write(t, c.dir, "fake.sh", fakeSteps)
	write(t, c.dir, "go", fakeGo)
	c.sh(0, "chmod +x go && cat fake.sh >>.ci/lanes.sh && : >.ci/skips && git init -q")
	c.commit()
	return c
}

func (c checkout) commit() {
	c.sh(0, "git add . && git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit -q --allow-empty -m change")
}

// sh runs a command, checks its exit code and output, and returns the steps that it has run, sorted.
func (c checkout) sh(code int, command string, prints ...string) string {
	c.Helper()
	log := filepath.Join(c.dir, ".git", "ran")
	_ = os.Remove(log)
	run := exec.Command("bash", "-c", command)
	run.Dir, run.Env = c.dir, append(os.Environ(), "TALLY="+c.tally, "XDG_CACHE_HOME="+c.cache, "DEMES_SINCE=", "PATH="+c.dir+":"+os.Getenv("PATH"))
	out, _ := run.CombinedOutput()
	if got := run.ProcessState.ExitCode(); got != code {
		c.Fatalf("%s: exit code %d, want %d\n%s", command, got, code, out)
	}
	for _, text := range prints {
		if !strings.Contains(string(out), text) {
			c.Errorf("%s does not print %q\n%s", command, text, out)
		}
	}
	ran, _ := os.ReadFile(log)
	return strings.Join(slices.Sorted(strings.FieldsSeq(string(ran))), " ")
}

func TestAllResumesOnOneCommit(t *testing.T) {
	c := newCheckout(t)
	c.sh(0, "bash .ci/run all lint racemail", "NOT COMPLETE. Not run yet: web reader")
	if ran := c.sh(1, "FAIL=race bash .ci/run all"); strings.Contains(ran, "lint") || strings.Contains(ran, "racemail") {
		t.Errorf("it has repeated a step that had passed: %s", ran)
	}
	if ran := c.sh(0, "bash .ci/run all", "18 passed", "Failed at least once on this commit: race\n"); ran != "race" {
		t.Errorf("it has run %q, want only the failed step", ran)
	}
	c.sh(1, "SKIP=pure bash .ci/run all pure", "SKIPPED, and not on the list: p Test_pure")
	c.sh(1, "bash .ci/run all", "SKIPPED, and not on the list: p Test_pure")
	c.sh(1, "git clone -q . .git/clone && bash .git/clone/.ci/run all", "nodes has passed on this commit")
	c.commit()
	c.sh(0, "bash .ci/run all web", "Not run yet: lint reader")
}

func TestAllKeepsNoResultOfUncommittedFiles(t *testing.T) {
	c := newCheckout(t)
	c.sh(0, "EDIT=web bash .ci/run all lint web", "these results are not kept: web\n")
	c.sh(2, "bash .ci/run all reader", "uncommitted changes")
	c.sh(0, "rm edited && bash .ci/run all reader", "Not run yet: web short")
}

func TestTheGateIsTheSameEveryTime(t *testing.T) {
	c := newCheckout(t)
	const want = "chromium compat core lint racenode reader scenes seeds short web"
	for fault, code := range map[string]int{"SKIP=short": 0, "SKIP=scenes": 1, "FAIL=core": 1} {
		if ran := c.sh(code, fault+" bash .ci/run", "Left out, wholly or in part: erasing long"); ran != want {
			t.Errorf("with %s, it has run %q, want %q", fault, ran, want)
		}
	}
}

func TestAStepCannotPassWithoutItsTests(t *testing.T) {
	c := newCheckout(t)
	c.sh(0, `mkdir p && echo 'func TestA(t *testing.T) { longtest.Only(t) }' >p/a_test.go && touch p/empty_test.go`)
	c.sh(0, `GIVEN='go_test given $(packages_but q | with_long_tests) -run "$(tests_in p/a_test.go)|^Test(A|B)$"' bash .ci/run given`, "2 passed")
	for name, fault := range map[string]struct{ setting, says string }{
		"a list that breaks off":       {`LIST=1 GIVEN='go_test given $(packages_but q)'`, "has failed"},
		"an empty list":                {`GIVEN='go_test given $(packages_but p)'`, "has failed"},
		"no package with long tests":   {`GIVEN='cd .ci; go_test given $(packages_but q | with_long_tests)'`, "has failed"},
		"a list in a file's place":     {`LIST=1 GIVEN='cat <(go list)'`, "has failed"},
		"a number in a declaration":    {`GIVEN='local first=$(git rev-parse HEAD:nothing)'`, "has failed"},
		"a file that is gone":          {`GIVEN='go_test given -skip "$(tests_in p/gone_test.go)"'`, "has failed"},
		"a file without tests":         {`GIVEN='go_test given -skip "$(tests_in p/empty_test.go)"'`, "has failed"},
		"no pure package":              {`GIVEN='mkdir docs; touch docs/packages.md; go_test given $(packages_but "$(pure)|q")'`, "has failed"},
		"one of two tests was renamed": {`GIVEN='go_test given -run "^Test(A|C)$"'`, "no test matches ^TestC$"},
		"only skips":                   {`ACTION=skip GIVEN='go_test given'`, "no test has run"},
	} {
		t.Run(name, func(t *testing.T) {
			checkout{t, c.dir, c.tally, c.cache}.sh(1, fault.setting+" bash .ci/run given", "given FAILED", fault.says)
		})
	}
}

func TestQuickNamesFurtherSteps(t *testing.T) {
	c := newCheckout(t)
	c.sh(0, "mkdir web && touch web/README.md && bash .ci/run quick", "no step beside the gate")
	c.sh(0, "touch web/a.ts && bash .ci/run quick", "bash .ci/run browser webapp\n")
	c.sh(0, "touch go.sum && bash .ci/run quick", "installed", "systems")
	c.sh(0, `bash .ci/run $(grep '^[^#]' .ci/further | cut -d' ' -f2- | grep -vw all)`) // each of them exists
}

func TestWrongArgumentsRunNothing(t *testing.T) {
	c := newCheckout(t)
	ran := c.sh(0, "bash .ci/run --help", "before a release") + c.sh(128, "DEMES_SINCE=nope bash .ci/run quick", "nope")
	for _, arguments := range []string{`gate`, `"all lint"`, `all "lint web"`, `all core`, `""`} {
		ran += c.sh(2, "bash .ci/run "+arguments, "there is no step", "before a release")
	}
	if ran != "" {
		t.Errorf("it has run %s", ran)
	}
}
