package surface

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/longtest"
)

// withPrograms are the releases whose Go names conflict.
var withPrograms = compat.All()[:2]

// checkProgram runs the program in testdata that was written against a release, with the
// packages of a module.
func checkProgram(t *testing.T, r compat.Release, module string) {
	dir := must(filepath.Abs(filepath.Join("testdata", r.String())))(t)
	want := must(os.ReadFile(filepath.Join(dir, "output.txt")))(t)
	must(os.Stat(filepath.Join(dir, "main.go")))(t) // for the cache of go test, as in publicPackages
	if got := must(goTool(module, "run", filepath.Join(dir, "main.go")))(t); string(got) != string(want) {
		t.Errorf("the program prints\n%swant\n%s", got, want)
	}
}

func TestGoProgramsOfReleasesRun(t *testing.T) {
	longtest.Only(t)
	for _, r := range withPrograms {
		t.Run(r.String(), func(t *testing.T) { checkProgram(t, r, root) })
	}
}

func TestGoProgramsPrintTheSameWithTheirReleases(t *testing.T) {
	if os.Getenv("DEMES_LONG") == "" {
		t.Skip("builds with every release: DEMES_LONG=1")
	}
	for _, r := range withPrograms {
		t.Run(r.String(), func(t *testing.T) { checkProgram(t, r, must(r.Source())(t)) })
	}
}

// Nothing fills Head.Generation. That is harmless as long as a program gets no Head from us.
func TestNoFunctionHandsOutAHead(t *testing.T) {
	longtest.Only(t)
	for name, what := range must(GoAPI(root))(t) {
		words := strings.FieldsFunc(what, func(r rune) bool { return strings.ContainsRune(" ,()[]*", r) })
		for _, word := range words {
			if (word == "demes.Head" || word == "demes.Event") && name != "demes.Event.Seen" && name != "(*demes.Event).Before" {
				t.Errorf("%s is %s: a program of bb69c40 could read generation 0 from it", name, what)
			}
		}
	}
}
