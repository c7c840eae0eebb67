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

	"github.com/demes-chat/demes/internal/longtest"
)

// The models, with the sizes that are checked here.
var (
	pair      = []string{"lines.pml", "-DPEOPLE=2"}
	lines     = []string{"lines.pml", "-DPEOPLE=3", "-DFAULTS=2"}
	strangers = []string{"lines.pml", "-DPEOPLE=5", "-DFAULTS=5", "-DSTRANGERS"}
	voters    = []string{"voters.pml"}
	mail      = []string{"mail.pml"}
)

func TestRulesHold(t *testing.T) {
	longtest.Only(t)
	for name, model := range map[string][]string{
		"lines: two people":   pair,
		"lines: three people": {"lines.pml", "-DPEOPLE=3"},
		"lines: four people":  {"lines.pml", "-DPEOPLE=4", "-DFAULTS=3"},
		"lines: strangers":    strangers,
		"voters":              voters,
		"mail":                mail,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if rule, steps := broken(t, model, longSearch); rule != "" {
				t.Errorf("the rule %s does not hold. What happens:\n%s", rule, steps)
			}
		})
	}
}

// TestPlantedMistakesAreFound shows that the models look at what they should: each
// mistake of README.md breaks its own rule, with all other rules switched off.
func TestPlantedMistakesAreFound(t *testing.T) {
	longtest.Only(t)
	for mistake, c := range map[string]struct {
		model  []string
		breaks string
	}{
		"NO_CARDS":            {lines, "ONE_SIDE"},
		"NO_NUMBER":           {pair, "ONE_SIDE"},
		"NO_ASKING":           {lines, "ONE_SIDE"},
		"NO_ENTERING":         {lines, "ONE_SIDE"},
		"FORGETS":             {strangers, "NOBODY_FORGOTTEN"},
		"OLD_CARD":            {[]string{"lines.pml", "-DPEOPLE=4", "-DFAULTS=2"}, "MOVING_ENDS"},
		"CONTINUE_NEEDS_KEYS": {lines, "HAS_HOST"},
		"NO_RESTART":          {lines, "HAS_KEYS"},
		"LEAVE_DROPPED":       {lines, "STAYS_OUT"},
		"LEAVER_RETURNS":      {lines, "STAYS_OUT"},

		"KEEPS_SEAT":    {voters, "LEADER_HAS_ALL"},
		"OLD_RECORD":    {voters, "LEADER_HAS_ALL"},
		"VOTES_AT_ONCE": {voters, "LEADER_HAS_ALL"},
		"FORGETS_TERM":  {voters, "ONE_LEADER"},
		"NO_JOINT":      {voters, "COMMITTED_STAYS"},

		"POSTS_UNSYNCED":   {mail, "COMMITTED_STAYS"},
		"RESUMES_ANY_TERM": {mail, "COMMITTED_STAYS"},
		"ANY_LOG":          {mail, "COMMITTED_STAYS"},
		"OLD_VOTE":         {mail, "ONE_LEADER"},
	} {
		t.Run(mistake, func(t *testing.T) {
			t.Parallel()
			search := shortSearch
			if slices.Equal(c.model, voters) {
				search = longSearch
			}
			rule, steps := broken(t, slices.Concat(c.model, []string{"-D" + mistake, "-DONLY=" + c.breaks}), search)
			if rule != c.breaks {
				t.Errorf("%s with the mistake %s breaks the rule %q, want %s", c.model[0], mistake, rule, c.breaks)
			}
			t.Log("\n" + steps)
		})
	}
}

// How gcc builds a search. Optimizing takes longer than a short search does.
const (
	shortSearch = "-O0"
	longSearch  = "-Og"
)

var unfinished = regexp.MustCompile(`max search depth too small|out of memory|aborting`)

// checksEnding reports whether MOVING_ENDS is checked, which takes a search for cycles.
func checksEnding(model []string) bool {
	only := slices.IndexFunc(model, func(flag string) bool { return strings.HasPrefix(flag, "-DONLY=") })
	return model[0] == "lines.pml" && (only < 0 || model[only] == "-DONLY=MOVING_ENDS")
}

// broken goes through all that can happen in a model, a file and its flags. It
// returns the first broken rule and the steps that lead to it, or nothing when all rules hold.
func broken(t *testing.T, model []string, search string) (rule, steps string) {
	t.Helper()
	if smallest := slices.Contains(model, "-DPEOPLE=2"); !smallest && os.Getenv("DEMES_LONG") == "" {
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
	build, options := []string{search, "-DNOREDUCE", "-o", "pan", "pan.c"}, []string{"-E", "-m5000", "-w22"}
	if checksEnding(model) {
		build, options = append(build, "-DNOFAIR", "-DNOSTUTTER"), append(options, "-a")
	} else {
		build = append(build, "-DSAFETY")
	}
	run("gcc", build...)
	out := run(filepath.Join(dir, "pan"), options...)
	switch {
	case unfinished.MatchString(out):
		t.Fatalf("the search did not end:\n%s", out)
	case strings.Contains(out, "errors: 0"):
		return "", ""
	}
	trail := run("spin", slices.Concat([]string{"-t"}, flags, []string{file})...)
	for line := range strings.Lines(trail) {
		if strings.Contains(line, "START OF CYCLE") {
			steps += "and then, for ever:\n"
		}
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
	if strings.Contains(out, "acceptance cycle") {
		return "MOVING_ENDS", steps
	}
	t.Fatalf("Spin found an error that is no broken rule:\n%s\n%s", out, trail)
	return "", ""
}
