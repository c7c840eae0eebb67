// Package sqlite holds SQLite's own WebAssembly build for the browser app. The page's build copies it here from its
// npm package. It is not in dist, because the installed program embeds that.
package sqlite

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"io"
)

//go:embed sqlite3.wasm.gz
var compressed []byte

// Module returns sqlite3.wasm.
func Module() ([]byte, error) {
	reader, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(reader)
}
