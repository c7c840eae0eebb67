package cli

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// mention matches "demes" and the words and flags after it.
var mention = regexp.MustCompile(`\bdemes\s([a-z][a-z-]*(?:\s[A-Za-z-]+)*)`)

// unlistedSpellings returns the commands in a text that work, but that the help does not list.
func unlistedSpellings(root *cobra.Command, text string) (found []string) {
	for _, match := range mention.FindAllStringSubmatch(text, -1) {
		if isUnlisted(root, strings.Fields(match[1])) {
			found = append(found, match[0])
		}
	}
	return found
}

// isUnlisted reports whether the words name a hidden command or a hidden flag.
func isUnlisted(command *cobra.Command, words []string) bool {
	for _, word := range words {
		name, isFlag := strings.CutPrefix(word, "--")
		if flag := command.Flag(name); isFlag && flag != nil && flag.Hidden {
			return true
		}
		i := slices.IndexFunc(command.Commands(), func(child *cobra.Command) bool { return child.Name() == word })
		if i >= 0 {
			command = command.Commands()[i]
		}
		if command.Hidden {
			return true
		}
	}
	return false
}

func TestUnlistedSpellingsAreFound(t *testing.T) {
	for text, want := range map[string]int{
		"run demes chat list --json": 1, "`demes serve --no-browser`": 1, "see demes\nverify": 1, "demes file verify": 1,
		"run demes node network --mailboxes on": 0, "demes account export FILE": 0, "demes send verify": 0, "demes is a word": 0,
	} {
		if got := unlistedSpellings(Root(), text); len(got) != want {
			t.Errorf("%q: found %q, want %d", text, got, want)
		}
	}
}

// TestOnlyListedSpellingsAreTaught checks the manual, and the help and messages of the commands.
func TestOnlyListedSpellingsAreTaught(t *testing.T) {
	root := Root()
	check := func(path, text string) {
		for _, spelling := range unlistedSpellings(root, text) {
			t.Errorf("%s teaches %q, which the help does not list", path, spelling)
		}
	}
	for _, pattern := range []string{"../../*.md", "../../docs/*.md"} {
		pages, _ := filepath.Glob(pattern)
		if len(pages) == 0 {
			t.Fatalf("no page matches %s", pattern)
		}
		for _, page := range pages {
			text, err := os.ReadFile(page)
			if err != nil {
				t.Fatal(err)
			}
			check(page, string(text))
		}
	}
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
			for _, text := range stringLiterals(t, path) {
				check(path, text)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// stringLiterals returns the values of all string literals in a Go file.
func stringLiterals(t *testing.T, path string) (values []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			value, _ := strconv.Unquote(literal.Value) // the parser has accepted it
			values = append(values, value)
		}
	}
	return values
}

func TestImportNamesTheCommandsThatSaveItsFiles(t *testing.T) {
	for _, arg := range []string{"--help", filepath.Join(t.TempDir(), "missing")} {
		term := newTerminal()
		term.execute(t.Context(), []string{"account", "import", arg, "--data", t.TempDir()})
		containsAll(t, term.out.String()+term.err.String(), "demes account backup save", "demes account export")
	}
}
