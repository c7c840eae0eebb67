package static

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/demes-chat/demes/web/sqlite"
)

// buildFlags leave out symbols, and inlining where it adds much to the download and little to the speed. With the tag,
// secp256k1 signs a note without its table, and more slowly.
var buildFlags = []string{
	"-ldflags=-s -w -buildid=", "-tags=tinygo",
	"-gcflags=github.com/demes-chat/demes/...=-l", "-gcflags=github.com/danielgtaylor/...=-l", "-gcflags=google.golang.org/...=-l",
}

// program is what the node's worker runs.
type program struct {
	module, memory []byte // see splitData
	sqlite         []byte
	loader         []byte
}

func buildProgram(ctx context.Context, source string) (p program, _ error) {
	whole, err := compile(ctx, source)
	if err != nil {
		return p, err
	}
	p.module, p.memory, err = splitData(whole)
	if err != nil {
		return p, err
	}
	p.sqlite, err = sqlite.Module()
	if err != nil {
		return p, err
	}
	p.loader, err = readLoader(ctx, source)
	return p, err
}

// compile returns the node as a WebAssembly module.
func compile(ctx context.Context, source string) ([]byte, error) {
	dir, err := os.MkdirTemp("", "demes-web-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "node.wasm")
	overlay, err := writeOverlay(ctx, source, dir)
	if err == nil {
		_, err = runGo(ctx, source, slices.Concat([]string{"build", "-o", path, "-overlay", overlay}, buildFlags, []string{MainPackage})...)
	}
	if err != nil {
		return nil, fmt.Errorf("compile the node, which needs Go and the source of DeMes: %w", err)
	}
	return os.ReadFile(path)
}

// readLoader returns the script that runs Go in a browser. It must come from the compiler's own release.
func readLoader(ctx context.Context, source string) ([]byte, error) {
	root, err := runGo(ctx, source, "env", "GOROOT")
	if err != nil {
		return nil, fmt.Errorf("find Go: %w", err)
	}
	return os.ReadFile(filepath.Join(root, "lib", "wasm", "wasm_exec.js"))
}

func runGo(ctx context.Context, dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	var problems bytes.Buffer
	cmd.Dir, cmd.Env, cmd.Stderr = dir, append(os.Environ(), Env()...), &problems
	out, err := cmd.Output()
	if err != nil {
		return "", errors.Join(err, errors.New(strings.TrimSpace(problems.String())))
	}
	return strings.TrimSpace(string(out)), nil
}
