package repotest

import (
	"go/ast"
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
	testsPage = "testdata/tests.md"
)

// specification are the files with the rules. No two of their sections have one anchor.
var specification = []string{"spec/wire.md", "spec/log.md", "spec/members.md", "spec/server.md", "spec/contents.md", "spec/promises.md"}

// limited matches the packages whose limits have to be on testsPage: the root, and those of the protocol.
var limited = regexp.MustCompile(`^(\.|internal/council|internal/(feature/activity|feature/miniapp/archive|wire|ledger|chat)(/.+)?)$`)

// row is one item of a list on testsPage: a rule or claim, and its tests.
type row struct {
	line     int
	sections []string // anchors of specification that the heading above names
	limits   []string // constants that the row names
	tests    []namedTest
}

// namedTest is one test that a row names, as `TestName/case`. Where two packages have that
// name, the end of a package's path stands before it.
type namedTest struct{ dir, function, part string }

var (
	goTest = regexp.MustCompile("`(?:([a-z0-9/]+) )?((?:Test|Fuzz)[A-Za-z0-9]+)(?:/([^`]+))?`")
	// testsBegin is the colon that ends the text of a row.
	testsBegin = regexp.MustCompile(": (?:" + goTest.String() + "|`web/|" + untested + ")")
)

// splitRow returns the text of a row, and what follows its colon.
func splitRow(line string) (text, tests string) {
	at := testsBegin.FindStringIndex(line)
	if at == nil {
		return line, ""
	}
	return line[:at[0]], line[at[0]+len(": "):]
}

// readTestsPage reads the rows of the rules, and the sections that are said to have no input.
func readTestsPage(t *testing.T) (rows []row, without []string) {
	t.Helper()
	text, err := os.ReadFile(testsPage)
	if err != nil {
		t.Fatal(err)
	}
	anchor := regexp.MustCompile(`\(\.\./spec/(?:wire|log|members|server|contents|promises)\.md#([a-z0-9-]+)\)`)
	limit := regexp.MustCompile("`(Max[A-Z][A-Za-z]*)`")
	var sections []string
	rules, _, _ := strings.Cut(string(text), claimsHeading)
	for i, line := range strings.Split(rules, "\n") {
		var links []string
		for _, m := range anchor.FindAllStringSubmatch(line, -1) {
			links = append(links, m[1])
		}
		switch {
		case strings.HasPrefix(line, "#"):
			sections = links
		case strings.HasPrefix(line, "No input of their own"):
			without = links
		case strings.HasPrefix(line, "- "):
			rule, tests := splitRow(line)
			r := row{line: i + 1, sections: sections, tests: readNamedTests(t, i+1, tests)}
			for _, m := range limit.FindAllStringSubmatch(rule, -1) {
				r.limits = append(r.limits, m[1])
			}
			rows = append(rows, r)
		}
	}
	return rows, without
}

func readNamedTests(t *testing.T, line int, list string) (out []namedTest) {
	t.Helper()
	for _, m := range goTest.FindAllStringSubmatch(list, -1) {
		out = append(out, namedTest{m[1], m[2], m[3]})
	}
	if len(out) == 0 || strings.Count(list, "`") != 2*len(out) {
		t.Errorf("%s:%d does not end in a colon and tests, as in \": `TestName/case`\"", testsPage, line)
	}
	return out
}

// testFunction is what a row may refer to of a test: the words in its body, and the
// string literals of its file, where the names of its cases stand.
type testFunction struct{ words, literals map[string]bool }

// testIndex has the functions of all test files, by name and then by folder.
type testIndex map[string]map[string]testFunction

// parsedTests keeps the result of readTests, which parses half of the repository.
var parsedTests testIndex

func readTests(t *testing.T) testIndex {
	t.Helper()
	if parsedTests != nil {
		return parsedTests
	}
	index := testIndex{}
	files := parseFiles(t, func(path string) bool { return strings.HasSuffix(path, "_test.go") })
	for _, path := range slices.Sorted(maps.Keys(files)) { // with build tags, a folder can have a name twice
		file := files[path]
		_, literals := wordsOf(file)
		for _, d := range file.Decls {
			f, is := d.(*ast.FuncDecl)
			if !is || f.Recv != nil {
				continue
			}
			if index[f.Name.Name] == nil {
				index[f.Name.Name] = map[string]testFunction{}
			}
			words, _ := wordsOf(f)
			index[f.Name.Name][filepath.ToSlash(filepath.Dir(path))] = testFunction{words, literals}
		}
	}
	parsedTests = index
	return index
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

// find returns the test that a line of testsPage names, and fails unless exactly one fits.
func (index testIndex) find(t *testing.T, line int, named namedTest) testFunction {
	t.Helper()
	var dirs []string
	for _, dir := range slices.Sorted(maps.Keys(index[named.function])) {
		if named.dir == "" || strings.HasSuffix("/"+dir, "/"+named.dir) {
			dirs = append(dirs, dir)
		}
	}
	if len(dirs) == 0 {
		t.Errorf("%s:%d: there is no %s", testsPage, line, strings.TrimSpace(named.dir+" "+named.function))
		return testFunction{}
	}
	if len(dirs) > 1 {
		t.Errorf("%s:%d: %s is in each of %v; write its package before it", testsPage, line, named.function, dirs)
	}
	test := index[named.function][dirs[0]]
	if named.part != "" && !test.literals[named.part] {
		t.Errorf("%s:%d: %s in %s has no case %q", testsPage, line, named.function, dirs[0], named.part)
	}
	return test
}

// TestNamedTestsExist keeps testsPage true: what it names is there, and a limit stands
// beside a test that uses it.
func TestNamedTestsExist(t *testing.T) {
	t.Chdir(root)
	index := readTests(t)
	covered := map[string]bool{}
	rows, _ := readTestsPage(t)
	for _, row := range rows {
		for _, named := range row.tests {
			test := index.find(t, row.line, named)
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
		if !limited.MatchString(filepath.ToSlash(filepath.Dir(path))) {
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

// TestEverySectionHasItsTests holds testsPage against the headings of the
// specification: each has rows, or is said to have no input.
func TestEverySectionHasItsTests(t *testing.T) {
	t.Chdir(root)
	rows, without := readTestsPage(t)
	listed := map[string]bool{}
	for _, row := range rows {
		for _, section := range row.sections {
			listed[section] = true
		}
	}
	var headings []string
	for _, file := range specification {
		headings = append(headings, anchors(t, file)[1:]...) // the first is the title
	}
	for _, section := range headings {
		if listed[section] == slices.Contains(without, section) {
			t.Errorf("%s needs either rows for the section %s of the specification, or to say that it has no input", testsPage, section)
		}
	}
	for _, section := range slices.Concat(slices.Sorted(maps.Keys(listed)), without) {
		if !slices.Contains(headings, section) {
			t.Errorf("%s names %s, which is no section of the specification", testsPage, section)
		}
	}
}
