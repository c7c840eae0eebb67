package static

import (
	"context"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
)

// unusedTable is a large file of a dependency that a browser never reads, and that the linker cannot drop.
type unusedTable struct {
	module, file string
	instead      string // the file's content in the browser's build
}

var unusedTables = []unusedTable{
	{"github.com/libp2p/go-libp2p-asn-util", "sorted-network-list.bin", ""},                       // for the limits of a relay
	{"github.com/decred/dcrd/dcrec/secp256k1/v4", "compressedbytepoints.go", "package secp256k1"}, // see buildFlags
}

// writeOverlay writes an overlay for the go command into dir, and returns its path. It leaves out the unusedTables.
// An overlay cannot change the module cache, so it replaces each module by a virtual copy. A replacement in go.mod
// itself would break "go install".
func writeOverlay(ctx context.Context, source, dir string) (string, error) {
	goMod, err := runGo(ctx, source, "env", "GOMOD")
	if err != nil {
		return "", err
	}
	requirements, err := os.ReadFile(goMod)
	if err != nil {
		return "", err
	}
	replace := map[string]string{}
	contents := map[string]string{goMod: string(requirements)}
	for i, table := range unusedTables {
		name := "lean" + strconv.Itoa(i)
		virtual := filepath.Join(filepath.Dir(goMod), name)
		if err := mirrorModule(ctx, source, table.module, virtual, replace); err != nil {
			return "", err
		}
		contents[goMod] += "\nreplace " + table.module + " => ./" + name + "\n"
		contents[filepath.Join(virtual, table.file)] = table.instead
	}
	for path, content := range contents {
		replace[path] = filepath.Join(dir, filepath.Base(path))
		if err := os.WriteFile(replace[path], []byte(content), 0o600); err != nil {
			return "", err
		}
	}
	overlay, _ := json.Marshal(map[string]any{"Replace": replace}) // strings always encode
	path := filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, overlay, 0o600)
}

// mirrorModule adds each file of a dependency to an overlay, below a virtual folder.
func mirrorModule(ctx context.Context, source, module, virtual string, replace map[string]string) error {
	described, err := runGo(ctx, source, "mod", "download", "-json", module)
	if err != nil {
		return err
	}
	var cached struct{ Dir string }
	if err := json.Unmarshal([]byte(described), &cached); err != nil {
		return err
	}
	return fs.WalkDir(os.DirFS(cached.Dir), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			replace[filepath.Join(virtual, path)] = filepath.Join(cached.Dir, path)
		}
		return err
	})
}
