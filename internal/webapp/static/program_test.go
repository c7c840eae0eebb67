package static

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/andybalholm/brotli"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestTheDataOfAModuleBecomesItsMemory(t *testing.T) {
	header, code := []byte("\x00asm\x01\x00\x00\x00"), []byte{10, 0x82, 0, 7, 8} // Go pads the size of a section
	data := []byte{dataSection, 14, 2, 0, opI32Const, 4, opEnd, 2, 'a', 'b', 0, opI32Const, 1, opEnd, 1, 'c'}
	whole := slices.Concat(header, []byte{dataCountSection, 1, 2}, code, data)
	module, memory, err := splitData(whole)
	if err != nil || !bytes.Equal(module, slices.Concat(header, code)) || string(memory) != "\x00c\x00\x00ab" {
		t.Errorf("the module is %q, and its memory %q: %v", module, memory, err)
	}
	for size := range len(whole) {
		if _, _, err := splitData(whole[:size]); err == nil {
			t.Errorf("the first %d bytes count as a module", size)
		}
	}
}

func TestCompressedFilesHaveTheSameContentAndAreListed(t *testing.T) {
	module := strings.Repeat("module", 100)
	files := Files{"node.wasm": []byte(module), "icon.png": {1}, SumsFile: nil}.Precompressed()
	zipped, err := gzip.NewReader(bytes.NewReader(files["node.wasm.gz"]))
	if err != nil {
		t.Fatal(err)
	}
	for name, reader := range map[string]io.Reader{"node.wasm.gz": zipped, "node.wasm.br": brotli.NewReader(bytes.NewReader(files["node.wasm.br"]))} {
		if content, err := io.ReadAll(reader); err != nil || string(content) != module {
			t.Errorf("%s has %q: %v", name, content, err)
		}
		if !bytes.Contains(files[SumsFile], []byte(hash(files[name])+"  "+name)) {
			t.Errorf("%s lacks %s", SumsFile, name)
		}
	}
	if len(files) != 5 {
		t.Errorf("the site has %d files, want 5", len(files))
	}
}

// sharedData matches the metadata of a function. The linker shares equal ones, under the name of any function.
var sharedData = regexp.MustCompile(`\.(opendefer|arginfo\d|argliveinfo|stkobj)\s*$`)

// One import, or one field of type *http.Client, links a megabyte that a browser never runs.
func TestTheModuleLacksWhatABrowserDoesItself(t *testing.T) {
	longtest.Only(t)
	overlay, err := writeOverlay(t.Context(), "", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	args := slices.Concat([]string{"build", "-o", os.DevNull, "-overlay", overlay}, buildFlags, []string{"-ldflags=-s -w -dumpdep", MainPackage})
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Env = append(os.Environ(), Env()...)
	edges, err := cmd.CombinedOutput()
	if err != nil || !bytes.Contains(edges, []byte("-> github.com/demes-chat/demes/internal/store.Open")) {
		t.Fatalf("the linker lists no symbols: %v\n%.1000s", err, edges)
	}
	for _, forbidden := range []string{
		"github.com/ncruces/", "crypto/tls.(*Conn).Handshake", "net/http.(*Transport).RoundTrip", "net/http.(*http2ClientConn).",
		"golang.org/x/text/encoding/japanese.", "github.com/pion/webrtc/", "github.com/quic-go/", "github.com/miekg/dns",
	} {
		for edge := range strings.Lines(string(edges)) {
			if strings.Contains(edge, "-> "+forbidden) && !sharedData.MatchString(edge) {
				t.Errorf("the module has %s", strings.TrimSpace(edge))
				break
			}
		}
	}
}

func TestTheModuleLacksTheUnusedTables(t *testing.T) {
	longtest.Only(t)
	built, err := buildProgram(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	for _, table := range unusedTables {
		files := map[string]string{}
		if err := mirrorModule(t.Context(), "", table.module, "", files); err != nil {
			t.Fatal(err)
		}
		content, err := os.ReadFile(files[table.file])
		if err != nil {
			t.Fatal(err)
		}
		if middle := content[len(content)/2:][:64]; bytes.Contains(built.memory, middle) {
			t.Errorf("the module has %s", table.file)
		}
	}
}
