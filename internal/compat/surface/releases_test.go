package surface

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/longtest"
)

// The commands are compared in internal/cli, which does not export them.

const root = "../../.."

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if errors.Is(err, compat.ErrUnavailable) {
			t.Skip(err)
		} else if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func todaysRoutes(t *testing.T) *Routes {
	return must(ReadRoutes(filepath.Join(root, "internal", "api", RoutesFile)))(t)
}

// baseline returns the path of a description of the last release.
func baseline(name string) string { return filepath.Join(root, Dir(compat.Last()), name) }

func TestGoNamesOfTheLastReleaseStay(t *testing.T) {
	longtest.Only(t)
	old := must(ReadFacts(baseline(GoFile)))(t)
	for _, problem := range Unexplained(GoFile, old.Breaks(must(GoAPI(root))(t))) {
		t.Error(problem)
	}
}

func TestRoutesOfTheLastReleaseStay(t *testing.T) {
	old := must(ReadRoutes(baseline(RoutesFile)))(t)
	for _, problem := range Unexplained(RoutesFile, old.Breaks(todaysRoutes(t))) {
		t.Error(problem)
	}
}

func TestEachKnownBreakHasItsUpgradeStep(t *testing.T) {
	changelog := string(must(os.ReadFile(filepath.Join(root, "CHANGELOG.md")))(t))
	_, steps, _ := strings.Cut(changelog, "\n### Before you update\n")
	steps, _, _ = strings.Cut(steps, "\n#")
	for _, change := range known {
		if change.step == "" || !strings.Contains(steps, change.step) {
			t.Errorf("the coming release's \"Before you update\" lacks %q, for %s", change.step, change.names[0])
		}
	}
}

// What today's API has added is what a step back to the release would break.
func TestVersionOfTheAPIGrowsWithIt(t *testing.T) {
	numbers := func(r *Routes) (out []int) {
		for part := range strings.SplitSeq(r.Info.Version, ".") {
			out = append(out, must(strconv.Atoi(part))(t))
		}
		return out
	}
	today, old := todaysRoutes(t), must(ReadRoutes(baseline(RoutesFile)))(t)
	changes := slices.Concat(today.Breaks(old), old.Breaks(today))
	if len(changes) > 0 && slices.Compare(numbers(today), numbers(old)) <= 0 {
		t.Errorf("the API has version %s, and the last release has %s, although they differ in %q: raise route.Version", today.Info.Version, old.Info.Version, changes[0])
	}
}

func TestTheBaselineDescribesTheLastRelease(t *testing.T) {
	if os.Getenv("DEMES_LONG") == "" {
		t.Skip("builds the last release: DEMES_LONG=1")
	}
	dir := t.TempDir()
	if err := Write(must(compat.Last().Source())(t), dir); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{GoFile, RoutesFile, CommandsFile} {
		if !bytes.Equal(must(os.ReadFile(filepath.Join(dir, name)))(t), must(os.ReadFile(baseline(name)))(t)) {
			t.Errorf("%s is not what the release says", baseline(name))
		}
	}
}

func TestCommandsOfTheNextReleaseCanBeDescribed(t *testing.T) {
	longtest.Only(t)
	if facts := must(commandsOf(root))(t); facts["demes run"] != "command" {
		t.Errorf("demes run is not among the %d facts of today's commands", len(facts))
	}
}
