package cli

import (
	"testing"

	"github.com/demes-chat/demes/internal/porttest"
)

func TestJoinSaysWhenNoNodeAnswers(t *testing.T) {
	dir := t.TempDir()
	runNode(t, "--data", dir, "--no-browser")
	address := porttest.Address(t)
	want := "! demes: No node answers at " + address + "\n!   Start the other node first, and use the port of its page.\nexit 1\n"
	if said := command1(t, dir, []string{"join", address}, ""); said != want {
		t.Errorf("got %q, want %q", said, want)
	}
}
