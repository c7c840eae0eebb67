package repotest

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// topFolder returns the folder of the root, or of internal, that a package is in.
func topFolder(dir string) string {
	parts := strings.Split(filepath.ToSlash(dir), "/")
	if parts[0] == "internal" {
		return strings.Join(parts[:2], "/")
	}
	return parts[0]
}

// findCycle returns a path from the last of path back to its first, or nil.
func findCycle(imports map[string]map[string]bool, path []string, seen map[string]bool) []string {
	for _, next := range slices.Sorted(maps.Keys(imports[path[len(path)-1]])) {
		if next == path[0] {
			return append(path, next)
		}
		if seen[next] {
			continue
		}
		seen[next] = true
		if cycle := findCycle(imports, append(path, next), seen); cycle != nil {
			return cycle
		}
	}
	return nil
}

func TestNoTopFoldersImportEachOther(t *testing.T) {
	t.Chdir(root)
	imports := map[string]map[string]bool{}
	for path, file := range sources(t) {
		from := topFolder(filepath.Dir(path))
		for _, spec := range file.Imports {
			dir, isOurs := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module+"/")
			if !isOurs || topFolder(dir) == from {
				continue
			}
			if imports[from] == nil {
				imports[from] = map[string]bool{}
			}
			imports[from][topFolder(dir)] = true
		}
	}
	for folder := range imports {
		if cycle := findCycle(imports, []string{folder}, map[string]bool{}); cycle != nil {
			t.Errorf("these folders import each other: %s", strings.Join(cycle, " → "))
		}
	}
}

func TestACycleOfFoldersIsNoticed(t *testing.T) {
	imports := map[string]map[string]bool{"a": {"b": true}, "b": {"c": true, "d": true}, "d": {"a": true}}
	if cycle := findCycle(imports, []string{"a"}, map[string]bool{}); !slices.Equal(cycle, []string{"a", "b", "d", "a"}) {
		t.Errorf("the cycle is %q", cycle)
	}
}
