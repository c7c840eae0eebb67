package main

import (
	"path/filepath"
	"testing"

	"github.com/demes-chat/demes/internal/release"
	"github.com/demes-chat/demes/internal/release/surface"
)

func TestCommandsOfEveryReleaseStay(t *testing.T) {
	today := surface.Commands(new(program).command())
	for _, r := range release.All() {
		old, err := surface.ReadFacts(filepath.Join("..", "..", surface.Dir(r), surface.CommandsFile))
		if err != nil {
			t.Fatal(err)
		}
		for _, problem := range surface.Unexplained(r, surface.CommandsFile, old.Breaks(today)) {
			t.Errorf("since %s: %s", r, problem)
		}
	}
}
