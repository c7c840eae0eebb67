package repotest

import (
	"go/ast"
	"go/token"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// protocolPackages matches the root package, and those of the protocol.
var protocolPackages = regexp.MustCompile(`^(\.|internal/council|internal/(feature/miniapp/archive|wire|ledger|chat)(/.+)?)$`)

func TestEveryLimitOfTheProtocolIsUsedByATest(t *testing.T) {
	t.Chdir(root)
	used := map[string]bool{}
	for _, file := range parseFiles(t, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
		for node := range ast.Preorder(file) {
			if name, is := node.(*ast.Ident); is {
				used[name.Name] = true
			}
		}
	}
	for path, file := range sources(t) {
		if !protocolPackages.MatchString(filepath.ToSlash(filepath.Dir(path))) {
			continue
		}
		for _, name := range constantsOf(file) {
			if strings.HasPrefix(name.Name, "Max") && !used[name.Name] {
				t.Errorf("%s: no test uses the limit %s", path, name.Name)
			}
		}
	}
}

func constantsOf(file *ast.File) (names []*ast.Ident) {
	for _, declaration := range file.Decls {
		if group, is := declaration.(*ast.GenDecl); is && group.Tok == token.CONST {
			for _, spec := range group.Specs {
				names = append(names, spec.(*ast.ValueSpec).Names...)
			}
		}
	}
	return names
}
