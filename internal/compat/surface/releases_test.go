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

func TestGoNamesOfEveryReleaseStay(t *testing.T) {
	longtest.Only(t)
	today := must(GoAPI(root))(t)
	for _, r := range compat.All() {
		old := must(ReadFacts(filepath.Join(root, Dir(r), GoFile)))(t)
		for _, problem := range Unexplained(r, GoFile, old.Breaks(today)) {
			t.Errorf("since %s: %s", r, problem)
		}
	}
}

func TestRoutesOfEveryReleaseStay(t *testing.T) {
	for _, r := range compat.All() {
		old := must(ReadRoutes(filepath.Join(root, Dir(r), RoutesFile)))(t)
		for _, problem := range Unexplained(r, RoutesFile, old.Breaks(todaysRoutes(t))) {
			t.Errorf("since %s: %s", r, problem)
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
	today := todaysRoutes(t)
	for _, r := range compat.All() {
		old := must(ReadRoutes(filepath.Join(root, Dir(r), RoutesFile)))(t)
		if added := today.Breaks(old); len(added) > 0 && slices.Compare(numbers(today), numbers(old)) <= 0 {
			t.Errorf("the API has version %s, and %s has %s, although a step back breaks %q: raise api.Version", today.Info.Version, r, old.Info.Version, added[0])
		}
	}
}

func TestDescriptionsAreThoseOfTheReleases(t *testing.T) {
	if os.Getenv("DEMES_LONG") == "" {
		t.Skip("builds every release: DEMES_LONG=1")
	}
	for _, r := range compat.All() {
		dir := t.TempDir()
		if err := Write(must(r.Source())(t), dir); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{GoFile, RoutesFile, CommandsFile} {
			file := filepath.Join(Dir(r), name)
			if !bytes.Equal(must(os.ReadFile(filepath.Join(dir, name)))(t), must(os.ReadFile(filepath.Join(root, file)))(t)) {
				t.Errorf("%s is not what the release says", file)
			}
		}
	}
}

func TestCommandsOfTheNextReleaseCanBeDescribed(t *testing.T) {
	longtest.Only(t)
	if facts := must(commandsOf(root))(t); facts["demes run"] != "command" {
		t.Errorf("demes run is not among the %d facts of today's commands", len(facts))
	}
}
