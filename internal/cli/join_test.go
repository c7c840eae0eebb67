package cli

import (
	"net"
	"testing"
)

func TestJoinSaysWhenNoNodeAnswers(t *testing.T) {
	dir := t.TempDir()
	runNode(t, "--data", dir, "--no-browser")
	silent, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := silent.Addr().String()
	_ = silent.Close()
	want := "! demes: No node answers at " + address + "\n!   Start the other node first, and use the port of its page.\nexit 1\n"
	if said := command1(t, dir, []string{"join", address}, ""); said != want {
		t.Errorf("got %q, want %q", said, want)
	}
}
