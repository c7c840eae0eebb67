package main

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

// One reachable call of reflect's Method or MethodByName makes the linker keep every exported method, which adds
// about 6 MB. text/template, html/template and dbus.Conn.Export have such calls.
func TestTheLinkerCanDropUnusedMethods(t *testing.T) {
	longtest.Only(t)
	out, err := exec.Command("go", "build", "-ldflags=-s -w -dumpdep", "-o", filepath.Join(t.TempDir(), "demes"), ".").CombinedOutput()
	if err != nil || !strings.Contains(string(out), " -> main.main") {
		t.Fatalf("the linker lists no dependencies: %v\n%.2000s", err, out)
	}
	var causes []string
	for line := range strings.Lines(string(out)) {
		if strings.HasSuffix(line, "<ReflectMethod>\n") {
			causes = append(causes, line)
		}
	}
	if len(causes) > 0 {
		t.Errorf("these calls reach a function that finds methods by reflection:\n%s", strings.Join(slices.Compact(causes), ""))
	}
}

func TestTheProgramLeavesOutWhatLibp2pBringsUnused(t *testing.T) {
	longtest.Only(t)
	out, err := exec.Command("go", "list", "-deps", ".").Output()
	if err != nil || !strings.Contains(string(out), "/go-libp2p/") {
		t.Fatalf("list the packages: %v", err)
	}
	for _, unused := range []string{"go.uber.org/fx", "go-libp2p/p2p/transport/webrtc", "quic-go/webtransport-go", "gorilla/websocket"} {
		if strings.Contains(string(out), unused) {
			t.Errorf("it has %s", unused)
		}
	}
}
