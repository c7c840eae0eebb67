package repotest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// wholeHolders lists the struct fields in a file that hold the whole node, or that embed all chats. Through either, a
// part could reach what its Config does not list.
func wholeHolders(file *ast.File) (faults []string) {
	for n := range ast.Preorder(file) {
		holder, isStruct := n.(*ast.StructType)
		if !isStruct {
			continue
		}
		for _, field := range holder.Fields.List {
			name := strings.TrimPrefix(types.ExprString(field.Type), "*")
			isNode := name == "Node" && file.Name.Name == "node"
			embedsChats := len(field.Names) == 0 && slices.Contains([]string{"runner.Set", "runner.Runner"}, name)
			if isNode || embedsChats {
				faults = append(faults, name)
			}
		}
	}
	return faults
}

// The packages below internal/node cannot name the node at all: see TestEveryPackageKeepsToItsLayer.
func TestNoPartHoldsTheWholeNode(t *testing.T) {
	t.Chdir(root)
	for path, file := range sources(t) {
		if !strings.HasPrefix(filepath.ToSlash(path), "internal/node/") {
			continue
		}
		for _, name := range wholeHolders(file) {
			t.Errorf("%s: a struct holds all of %s; give it what it needs", path, name)
		}
	}
}

func TestAHolderOfTheWholeNodeIsNoticed(t *testing.T) {
	for source, want := range map[string]int{
		`type T struct{ *Node }`: 1, `type T struct{ n *Node }`: 1, `type T struct{ *runner.Set }`: 1, `type T struct{ chats *runner.Set }`: 0,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package node; "+source, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := wholeHolders(file); len(got) != want {
			t.Errorf("%s: found %q, want %d faults", source, got, want)
		}
	}
}
