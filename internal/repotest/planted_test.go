package repotest

import (
	"go/ast"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// No command builds with the tag planted, so such a test runs only if one of the same name reruns it.
func TestEachPlantedTestIsRerun(t *testing.T) {
	t.Chdir(root)
	isRerun := map[string]bool{}
	for name, file := range parseFiles(t, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		if len(file.Comments) == 0 {
			continue
		}
		constraint := file.Comments[0].List[0].Text
		if constraint != "//go:build planted" && constraint != "//go:build !planted" {
			continue
		}
		for _, decl := range file.Decls {
			if test, is := decl.(*ast.FuncDecl); is && strings.HasPrefix(test.Name.Name, "Test") {
				key := filepath.Dir(name) + " " + test.Name.Name
				isRerun[key] = isRerun[key] || constraint == "//go:build !planted"
			}
		}
	}
	if len(isRerun) == 0 {
		t.Fatal("no test has the tag")
	}
	for _, key := range slices.Sorted(maps.Keys(isRerun)) {
		if !isRerun[key] {
			t.Errorf("%s never runs: add it to planted_rerun_test.go", key)
		}
	}
}
