package store

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/storekey"
)

// The tables of an import have generated names, which begin with @ in the source.
var createsTable = regexp.MustCompile(`CREATE (?:VIRTUAL )?TABLE (?:IF NOT EXISTS )?(\w+) `)

func TestEachTableHasAnOwner(t *testing.T) {
	sources, _ := filepath.Glob("*.go")
	schemas, _ := filepath.Glob("schema/*.sql")
	var tables []string
	for _, name := range slices.Concat(sources, schemas) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range createsTable.FindAllStringSubmatch(string(text), -1) {
			tables = append(tables, match[1])
		}
	}
	slices.Sort(tables)
	declared := slices.AppendSeq([]string{"profile", "value"}, maps.Keys(storekey.Tables)) // the keys cover these two
	slices.Sort(declared)
	tables = slices.Compact(tables)
	if !slices.Equal(tables, declared) {
		t.Errorf("the store has the tables\n%v, and storekey.Tables has\n%v", tables, declared)
	}
}
