package demes_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// testsPage lists what is tested of each section of specification.
const (
	testsPage     = "docs/tests.md"
	specification = "docs/protocol.md"
)

// limited are the packages whose limits have to be on testsPage.
var limited = []string{
	".", "internal/activity", "internal/miniapp", "internal/wire", "internal/council", "internal/ledger", "internal/chat", "internal/chat/audit", "internal/chat/contents",
	"internal/chat/history", "internal/chat/hosting", "internal/chat/keys", "internal/chat/lines", "internal/chat/membership", "internal/chat/outbox",
	"internal/chat/recovery", "internal/chat/session", "internal/chat/voting",
}

// classes is one row of a table of testsPage.
type classes struct {
	line     int
	sections []string // anchors of specification that the heading above names
	limits   []string // constants that the row names
	tests    []namedTest
}

// namedTest is one test that a row names, as `package TestName/case`. Behind the first
// of a row the package may be left out.
type namedTest struct{ dir, function, part string }

// readTestsPage reads the tables, and the sections that are said to have no input.
func readTestsPage(t *testing.T) (rows []classes, without []string) {
	t.Helper()
	text, err := os.ReadFile(testsPage)
	if err != nil {
		t.Fatal(err)
	}
	anchor := regexp.MustCompile(`\(protocol\.md#([a-z0-9-]+)\)`)
	limit := regexp.MustCompile("`(Max[A-Z][A-Za-z]*)`")
	var sections []string
	inputs, _, _ := strings.Cut(string(text), claimsHeading)
	for i, line := range strings.Split(inputs, "\n") {
		var links []string
		for _, m := range anchor.FindAllStringSubmatch(line, -1) {
			links = append(links, m[1])
		}
		switch {
		case strings.HasPrefix(line, "#"):
			sections = links
		case strings.HasPrefix(line, "No input of their own"):
			without = links
		case strings.HasPrefix(line, "| ") && !strings.HasPrefix(line, "| input |"):
			cells := strings.Split(strings.Trim(line, "| "), " | ")
			if len(cells) != 4 {
				t.Errorf("%s:%d has %d cells, want input, valid, invalid and tests", testsPage, i+1, len(cells))
				continue
			}
			row := classes{line: i + 1, sections: sections, tests: readNamedTests(t, i+1, cells[3])}
			for _, m := range limit.FindAllStringSubmatch(strings.Join(cells[:3], " "), -1) {
				row.limits = append(row.limits, m[1])
			}
			rows = append(rows, row)
		}
	}
	return rows, without
}

func readNamedTests(t *testing.T, line int, cell string) (out []namedTest) {
	t.Helper()
	name := regexp.MustCompile("`(?:([a-z0-9./]+) )?((?:Test|Fuzz)[A-Za-z0-9]+)(?:/([^`]+))?`")
	dir := ""
	for _, m := range name.FindAllStringSubmatch(cell, -1) {
		if m[1] != "" {
			dir = m[1]
		}
		out = append(out, namedTest{dir, m[2], m[3]})
	}
	if len(out) == 0 || dir == "" || strings.Count(cell, "`") != 2*len(out) {
		t.Errorf("%s:%d: %q does not name tests, as in `internal/chat TestName/case`", testsPage, line, cell)
	}
	return out
}

// testFunction is what a row may refer to of a test: the words in its body, and the
// string literals of its file, where the names of its cases stand.
type testFunction struct{ words, literals map[string]bool }

// testsOf parses the tests of a package folder.
func testsOf(t *testing.T, dir string) map[string]testFunction {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(dir, "*_test.go"))
	out := map[string]testFunction{}
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		_, literals := wordsOf(file)
		for _, d := range file.Decls {
			if f, is := d.(*ast.FuncDecl); is && f.Recv == nil {
				words, _ := wordsOf(f)
				out[f.Name.Name] = testFunction{words, literals}
			}
		}
	}
	return out
}

func wordsOf(node ast.Node) (words, literals map[string]bool) {
	words, literals = map[string]bool{}, map[string]bool{}
	ast.Inspect(node, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			words[n.Name] = true
		case *ast.BasicLit:
			if text, err := strconv.Unquote(n.Value); err == nil && n.Kind == token.STRING {
				literals[text] = true
			}
		}
		return true
	})
	return words, literals
}

// testPackages are the tests of the folders that were parsed so far.
type testPackages map[string]map[string]testFunction

// find returns a test that a line of testsPage names, and fails if it is not there.
func (packages testPackages) find(t *testing.T, line int, named namedTest) testFunction {
	t.Helper()
	if packages[named.dir] == nil {
		packages[named.dir] = testsOf(t, named.dir)
	}
	test, exists := packages[named.dir][named.function]
	switch {
	case !exists:
		t.Errorf("%s:%d: there is no %s in %s", testsPage, line, named.function, named.dir)
	case named.part != "" && !test.literals[named.part]:
		t.Errorf("%s:%d: %s in %s has no case %q", testsPage, line, named.function, named.dir, named.part)
	}
	return test
}

// TestNamedTestsExist keeps testsPage true: what it names is there, and a limit stands
// beside a test that uses it.
func TestNamedTestsExist(t *testing.T) {
	packages := testPackages{}
	covered := map[string]bool{}
	rows, _ := readTestsPage(t)
	for _, row := range rows {
		for _, named := range row.tests {
			test := packages.find(t, row.line, named)
			for _, limit := range row.limits {
				covered[limit] = covered[limit] || test.words[limit]
			}
		}
	}
	limits := exportedLimits(t)
	for _, limit := range limits {
		if !covered[limit] {
			t.Errorf("%s has no row that names %s and a test that uses it", testsPage, limit)
		}
	}
	for _, row := range rows {
		for _, limit := range row.limits {
			if !slices.Contains(limits, limit) {
				t.Errorf("%s:%d: there is no limit %s", testsPage, row.line, limit)
			}
		}
	}
}

// exportedLimits are the constants Max… of the packages in limited.
func exportedLimits(t *testing.T) []string {
	t.Helper()
	out := map[string]bool{}
	for path, file := range sources(t) {
		if !slices.Contains(limited, filepath.Dir(path)) {
			continue
		}
		for _, d := range file.Decls {
			group, is := d.(*ast.GenDecl)
			if !is || group.Tok != token.CONST {
				continue
			}
			for _, spec := range group.Specs {
				for _, name := range spec.(*ast.ValueSpec).Names {
					if strings.HasPrefix(name.Name, "Max") {
						out[name.Name] = true
					}
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(out))
}

// TestEverySectionHasItsTable holds testsPage against the headings of the
// specification: each has a table, or is said to have no input.
func TestEverySectionHasItsTable(t *testing.T) {
	rows, without := readTestsPage(t)
	tables := map[string]bool{}
	for _, row := range rows {
		for _, section := range row.sections {
			tables[section] = true
		}
	}
	headings := anchors(t, specification)[1:] // the first is the title
	for _, section := range headings {
		if tables[section] == slices.Contains(without, section) {
			t.Errorf("%s needs either a table for %s#%s or to say that it has no input", testsPage, specification, section)
		}
	}
	for _, section := range slices.Concat(slices.Sorted(maps.Keys(tables)), without) {
		if !slices.Contains(headings, section) {
			t.Errorf("%s names %s#%s, which is no heading there", testsPage, specification, section)
		}
	}
}
