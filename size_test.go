package demes_test

import (
	"go/ast"
	"go/types"
	"path"
	"path/filepath"
	"strings"
	"testing"
)

// maxMethods is how many methods a type may have. A type with more does a second thing.
const maxMethods = 80

// tooLarge are the types with more methods than that, and how many they have. A number may only go down.
var tooLarge = map[string]int{
	"internal/node.calls":  100,
	"internal/node.runner": 85,
}

func TestNoLargeTypeGrows(t *testing.T) {
	methods := map[string]int{}
	for name, file := range sources(t) {
		for _, decl := range file.Decls {
			if f, is := decl.(*ast.FuncDecl); is && f.Recv != nil {
				methods[path.Dir(filepath.ToSlash(name))+"."+strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*")]++
			}
		}
	}
	for name, has := range methods {
		if most := max(maxMethods, tooLarge[name]); has > most {
			t.Errorf("%s has %d methods, and may have %d: give the new job a type or a package of its own", name, has, most)
		}
	}
	for name, listed := range tooLarge {
		if methods[name] < listed {
			t.Errorf("%s has %d methods now: lower its number in tooLarge, or take it out", name, methods[name])
		}
	}
}

func TestTheProductImportsNoBenchmark(t *testing.T) {
	for name, file := range sources(t) {
		for _, spec := range file.Imports {
			if strings.HasPrefix(spec.Path.Value, `"`+module+"/bench") && !strings.HasPrefix(filepath.ToSlash(name), "bench/") {
				t.Errorf("%s imports %s", name, spec.Path.Value)
			}
		}
	}
}
