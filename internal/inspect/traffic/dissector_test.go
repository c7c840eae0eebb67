package traffic

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

//go:generate go test . -run TestDissectorIsCurrent -update

var update = flag.Bool("update", false, "write the schema into demes.lua")

func TestDissectorIsCurrent(t *testing.T) {
	const marker = "Do not edit it.\n"
	written, _, found := strings.Cut(Dissector, marker)
	if !found {
		t.Fatalf("demes.lua has no line that ends with %q", marker)
	}
	want := written + marker + luaSchema()
	if *update {
		if err := os.WriteFile("demes.lua", []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if Dissector != want {
		t.Error("demes.lua is not what demes.proto says; run: go generate ./internal/inspect/traffic")
	}
}

// In the capture, two throw-away nodes dial each other between the same two ports, and one of them
// repeats its first packets. Their links have version 2, whose greeting is today's.
func TestDissectorReadsBothOfTwoCrossingConnections(t *testing.T) {
	longtest.Only(t)
	if _, err := exec.LookPath("tshark"); err != nil {
		t.Skip("needs tshark")
	}
	script := filepath.Join(t.TempDir(), "demes.lua")
	forVersion2 := regexp.MustCompile(`/demes/frames/\d+`).ReplaceAllString(Dissector, "/demes/frames/2")
	if err := os.WriteFile(script, []byte(forVersion2), 0o644); err != nil {
		t.Fatal(err)
	}
	tshark := exec.Command("tshark", "-n", "-r", "testdata/crossing.pcap", "-X", "lua_script:"+script, "-o", "tls.keylog_file:testdata/crossing.keys",
		"-o", "udp.try_heuristic_first:TRUE", "-T", "fields", "-e", "demes.kind", "-e", "_ws.expert.message")
	tshark.Env = append(os.Environ(), "HOME="+t.TempDir())
	out, err := tshark.Output()
	if greetings := bytes.Count(out, []byte("link_greeting")); err != nil || greetings != 4 || bytes.Contains(out, []byte("fail")) {
		t.Errorf("%d greetings, want one for each direction of each connection: %v\n%s", greetings, err, out)
	}
}

func luaSchema() string {
	var out strings.Builder
	out.WriteString("schema = {\n")
	for _, name := range slices.Sorted(maps.Keys(schema())) {
		fmt.Fprintf(&out, "  [%q] = {\n", name)
		for _, f := range schema()[name].fields {
			fmt.Fprintf(&out, "    [%d] = { name = %q, form = %q, encoding = %d%s },\n", f.number, f.name, f.form, f.encoding, luaDetails(f))
		}
		out.WriteString("  },\n")
	}
	return out.String() + "}\n\nregister()\n"
}

func luaDetails(f *field) (text string) {
	if f.repeated {
		text += ", repeated = true"
	}
	if f.inner != nil {
		text += fmt.Sprintf(", inner = %q", f.inner.name)
	}
	if f.names != nil {
		text += ", names = {"
		for _, number := range slices.Sorted(maps.Keys(f.names)) {
			text += fmt.Sprintf(" [%d] = %q,", number, f.names[number])
		}
		text += " }"
	}
	return text
}
