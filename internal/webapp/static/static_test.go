package static

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/web"
)

func assembled(t *testing.T, module string, opts Options) Files {
	t.Helper()
	files, err := assemble(web.Dist(), program{module: []byte(module)}, opts)
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestOnlyATrialMayConnectWithoutTLS(t *testing.T) {
	published := string(assembled(t, "module", Options{})[indexFile])
	if !strings.Contains(published, "connect-src 'self' wss: https:;") || strings.Contains(published, "relays") {
		t.Errorf("the published page is:\n%s", published)
	}
	if strings.Index(published, "Content-Security-Policy") > strings.Index(published, "<link") {
		t.Error("the page loads something before its policy")
	}
	trial := string(assembled(t, "module", Options{Relays: []string{"ws://localhost:7"}})[indexFile])
	if !strings.Contains(trial, " ws://localhost:7 http://localhost:7;") || !strings.Contains(trial, `"relays":["ws://localhost:7"]`) {
		t.Errorf("the trial's page is:\n%s", trial)
	}
	if _, err := contentPolicy([]string{"ws://a;b"}); err == nil {
		t.Error("a relay's address may end a directive of the policy")
	}
}

func TestASiteReplacesAnEarlierOneAndNothingElse(t *testing.T) {
	dir := t.TempDir()
	newer := assembled(t, "newer", Options{})
	for _, site := range []Files{assembled(t, "older", Options{}), newer} {
		if err := site.Write(dir); err != nil {
			t.Fatal(err)
		}
	}
	modules, _ := filepath.Glob(filepath.Join(dir, "node-*.wasm"))
	if len(modules) != 1 || newer[filepath.Base(modules[0])] == nil {
		t.Errorf("the folder has the modules %v, want the newer one", modules)
	}
	if err := os.Remove(filepath.Join(dir, manifestFile)); err != nil {
		t.Fatal(err)
	}
	if newer.Write(dir) == nil {
		t.Error("a site was written among other files")
	}
}

func TestTwoBuildsHaveTheSameHashes(t *testing.T) {
	longtest.Only(t)
	first, err := Build(t.Context(), Options{Version: "1.2.3"})
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("GOFLAGS", "-tags=other")
	t.Setenv("GOWASM", "satconv")
	second, err := Build(t.Context(), Options{Version: "1.2.3", Source: ".."})
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(first[SumsFile], second[SumsFile]) {
		t.Errorf("the first build has\n%s\nand the second\n%s", first[SumsFile], second[SumsFile])
	}
	here, _ := os.Getwd()
	for name, content := range first {
		if bytes.Contains(content, []byte(filepath.Dir(here))) {
			t.Errorf("%s has a path of this machine", name)
		}
	}
}
