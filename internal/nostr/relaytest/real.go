package relaytest

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Real starts a third-party relay (nostr-relay, from test/relay) on a loopback port for the duration of the test,
// and returns its URL. The relay returns at most [RealPage] events per query and has no TLS, so its clients need
// nostr.Config.Local. If it is not installed, the test is skipped.
func Real(t testing.TB) (url string) {
	t.Helper()
	return startReal(t)
}

// RealWithSignIn is like [Real], but the relay serves only clients that have authenticated (NIP-42).
func RealWithSignIn(t testing.TB) (url string) {
	t.Helper()
	return startReal(t, "RELAY_SIGN_IN=1")
}

func startReal(t testing.TB, env ...string) (url string) {
	t.Helper()
	folder := filepath.Join(moduleRoot(t), "test", "relay")
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("needs Node.js for a real relay")
	}
	if _, err := os.Stat(filepath.Join(folder, "node_modules", "@nostr-relay")); err != nil {
		t.Skip("needs a real relay: npm install --ignore-scripts --prefix test/relay")
	}
	process := exec.Command("node", filepath.Join(folder, "relay.js"))
	process.Env, process.Stderr = append(os.Environ(), env...), os.Stderr
	input, _ := process.StdinPipe() // the relay ends with its input, also if the test is killed
	output, _ := process.StdoutPipe()
	if err := process.Start(); err != nil {
		t.Fatalf("start the real relay: %v", err)
	}
	t.Cleanup(func() {
		input.Close()
		process.Wait()
	})
	line, err := bufio.NewReader(output).ReadString('\n')
	if err != nil {
		t.Fatalf("the real relay has not told its address: %v", err)
	}
	return strings.TrimSpace(line)
}

// RealPage is the maximum number of events that the relay of [Real] returns per query.
const RealPage = 20

func moduleRoot(t testing.TB) string {
	t.Helper()
	folder, _ := os.Getwd()
	for ; folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		if _, err := os.Stat(filepath.Join(folder, "go.mod")); err == nil {
			return folder
		}
	}
	t.Fatal("the test does not run inside the repository")
	return ""
}
