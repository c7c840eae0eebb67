package cli

import (
	"net"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// TestTheUserIsToldAndCanSayNo runs a node whose DHT is a socket that never answers.
func TestTheUserIsToldAndCanSayNo(t *testing.T) {
	longtest.Only(t)
	entry, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = entry.Close() }()
	h := newHome(t)
	flags := []string{"--port", "0", "--dht-node", entry.LocalAddr().String()}
	node := h.start(flags...)
	want := func(code int, text string, args ...string) (stdout, stderr string) {
		t.Helper()
		stdout, stderr, got := h.said(args...)
		if got != code || !strings.Contains(strings.Join(strings.Fields(stdout+stderr), " "), text) {
			t.Errorf("demes %v: exit code %d, want %d and %q in:\n%s%s", args, got, code, text, stdout, stderr)
		}
		return stdout, stderr
	}
	want(exitOK, "", "new", "Ducks")
	want(exitOK, "dht on port mapping off, by a flag", "node", "network")
	if out, _ := want(exitOK, "demes node network --dht off", "invite"); !strings.HasPrefix(out, "demes://") || strings.Count(out, "\n") != 1 {
		t.Errorf("standard output is more than the link: %q", out)
	}
	want(exitError, "bad search The search for members in the BitTorrent network does not work", "node", "doctor")
	want(exitUsage, "on or off", "node", "network", "--dht", "maybe")
	want(exitError, "Nothing was changed", "node", "network", "--dht", "off", "--port-mapping", "on")
	want(exitOK, "dht on", "node", "network")
	want(exitOK, "dht off", "node", "network", "--dht", "off")

	_ = node.Process.Kill()
	_ = node.Wait()
	h.start(flags...)
	want(exitOK, "dht off", "node", "network")
	if _, errs := want(exitOK, "demes://", "invite"); strings.Contains(errs, "BitTorrent") {
		t.Errorf("it is off, but: %s", errs)
	}
}
