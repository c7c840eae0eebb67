package repotest

import (
	"go/ast"
	"go/token"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// testsPage lists the security claims, each in a row with its tests.
const testsPage = "testdata/tests.md"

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

// testFunction is what a row may refer to of a test: the string literals of its file,
// where the names of its cases stand.
type testFunction struct{ literals map[string]bool }

// testIndex has the functions of all test files, by name and then by folder.
type testIndex map[string]map[string]testFunction

func readTests(t *testing.T) testIndex {
	t.Helper()
	index := testIndex{}
	files := parseFiles(t, func(path string) bool { return strings.HasSuffix(path, "_test.go") })
	for _, path := range slices.Sorted(maps.Keys(files)) { // with build tags, a folder can have a name twice
		file := files[path]
		literals := stringLiterals(file)
		for _, d := range file.Decls {
			f, is := d.(*ast.FuncDecl)
			if !is || f.Recv != nil {
				continue
			}
			if index[f.Name.Name] == nil {
				index[f.Name.Name] = map[string]testFunction{}
			}
			index[f.Name.Name][filepath.ToSlash(filepath.Dir(path))] = testFunction{literals}
		}
	}
	return index
}

func stringLiterals(file *ast.File) map[string]bool {
	literals := map[string]bool{}
	for node := range ast.Preorder(file) {
		if literal, is := node.(*ast.BasicLit); is && literal.Kind == token.STRING {
			text, _ := strconv.Unquote(literal.Value) // the parser has accepted it
			literals[text] = true
		}
	}
	return literals
}

// check fails unless exactly one test fits what a line of testsPage names.
func (index testIndex) check(t *testing.T, line int, named namedTest) {
	t.Helper()
	var dirs []string
	for _, dir := range slices.Sorted(maps.Keys(index[named.function])) {
		if named.dir == "" || strings.HasSuffix("/"+dir, "/"+named.dir) {
			dirs = append(dirs, dir)
		}
	}
	if len(dirs) == 0 {
		t.Errorf("%s:%d: there is no %s", testsPage, line, strings.TrimSpace(named.dir+" "+named.function))
		return
	}
	if len(dirs) > 1 {
		t.Errorf("%s:%d: %s is in each of %v; write its package before it", testsPage, line, named.function, dirs)
	}
	test := index[named.function][dirs[0]]
	if named.part != "" && !test.literals[named.part] {
		t.Errorf("%s:%d: %s in %s has no case %q", testsPage, line, named.function, dirs[0], named.part)
	}
}
