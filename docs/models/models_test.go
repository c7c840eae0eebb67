// Package models_test runs the models of this folder with Spin.
package models_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The models, with the sizes that are checked here.
var (
	lines  = []string{"lines.pml", "-DHONEST=3"}
	crowd  = []string{"lines.pml", "-DHONEST=4", "-DMEETINGS=2"}
	voters = []string{"voters.pml"}
)

func TestRulesHold(t *testing.T) {
	for name, model := range map[string][]string{
		"lines: one honest person and a liar": {"lines.pml", "-DHONEST=1", "-DMEETINGS=4"},
		"lines: two people":                   {"lines.pml", "-DHONEST=2", "-DNO_LIAR", "-DMEETINGS=5"},
		"lines: three people and a liar":      lines,
		"lines: four people and a liar":       crowd,
		"voters":                              voters,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if rule, steps := broken(t, model); rule != "" {
				t.Errorf("the rule %s does not hold. What happens:\n%s", rule, steps)
			}
		})
	}
}

// TestPlantedMistakesAreFound shows that the models look at what they should: each
// mistake of README.md breaks its own rule, with all other rules switched off.
func TestPlantedMistakesAreFound(t *testing.T) {
	for mistake, c := range map[string]struct {
		model  []string
		breaks string
	}{
		"OWN_LINE":        {lines, "ONE_LINE"},
		"ANY_LINE":        {lines, "FINDS_HOST"},
		"NO_LOOK":         {lines, "NOBODY_LURED"},
		"NO_MINUTE":       {lines, "HAS_HOST"},
		"STAYS_AHEAD":     {lines, "ONE_LINE"},
		"ONE_IS_ENOUGH":   {lines, "NOBODY_LURED"},
		"CLAIM_IS_ENOUGH": {lines, "FINDS_HOST"},
		"NO_RETURN":       {crowd, "ONE_LINE"},
		"NO_NUMBER":       {lines, "ONE_LINE"},
		"TAIL_DROPPED":    {lines, "NOTHING_LOST"},
		"REMOVAL_VOID":    {lines, "NOTHING_LOST"},
		"REMOVED_COUNT":   {[]string{"lines.pml", "-DHONEST=1"}, "NOBODY_LURED"},

		"KEEPS_SEAT":    {voters, "LEADER_HAS_ALL"},
		"OLD_RECORD":    {voters, "LEADER_HAS_ALL"},
		"VOTES_AT_ONCE": {voters, "LEADER_HAS_ALL"},
		"FORGETS_TERM":  {voters, "ONE_LEADER"},
		"NO_JOINT":      {voters, "COMMITTED_STAYS"},
	} {
		t.Run(mistake, func(t *testing.T) {
			t.Parallel()
			rule, steps := broken(t, slices.Concat(c.model, []string{"-D" + mistake, "-DONLY=" + c.breaks}))
			if rule != c.breaks {
				t.Errorf("%s with the mistake %s breaks the rule %q, want %s", c.model[0], mistake, rule, c.breaks)
			}
			t.Log("\n" + steps)
		})
	}
}

var unfinished = regexp.MustCompile(`max search depth too small|out of memory|aborting`)

// broken goes through all that can happen in a model, a file and its flags. It
// returns the first broken rule and the steps that lead to it, or nothing when all rules hold.
func broken(t *testing.T, model []string) (rule, steps string) {
	t.Helper()
	if smallest := slices.Contains(model, "-DHONEST=1"); !smallest && os.Getenv("DEMES_LONG") == "" {
		t.Skip("takes a while: run it with DEMES_LONG=1")
	}
	for _, tool := range []string{"spin", "gcc"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%s is not installed: apt-get install spin gcc", tool)
		}
	}
	dir, file, flags := t.TempDir(), model[0], model[1:]
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, file), text, 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(name string, args ...string) string {
		cmd := exec.CommandContext(t.Context(), name, args...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
		}
		return string(out)
	}
	run("spin", append(append([]string{"-a"}, flags...), file)...)
	run("gcc", "-O1", "-DSAFETY", "-DNOREDUCE", "-o", "pan", "pan.c")
	out := run(filepath.Join(dir, "pan"), "-E", "-m5000", "-w22")
	switch {
	case unfinished.MatchString(out):
		t.Fatalf("the search did not end:\n%s", out)
	case strings.Contains(out, "errors: 0"):
		return "", ""
	}
	trail := run("spin", slices.Concat([]string{"-t"}, flags, []string{file})...)
	for line := range strings.Lines(trail) {
		said, is := strings.CutPrefix(line, "      ")
		if !is {
			continue
		}
		said = strings.TrimSpace(said)
		if rule, is := strings.CutPrefix(said, "broken: "); is {
			return rule, steps
		}
		steps += said + "\n"
	}
	t.Fatalf("Spin found an error that is no broken rule:\n%s\n%s", out, trail)
	return "", ""
}
