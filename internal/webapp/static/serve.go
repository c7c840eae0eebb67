package static

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"mime"
	"net/http"
	"path"
	"strconv"
	"strings"
	"sync"
)

// mediaTypes overrides the machine's own table, which may lack these or have them wrong.
var mediaTypes = map[string]string{
	".js": "text/javascript; charset=utf-8", ".wasm": "application/wasm", ".webmanifest": "application/manifest+json", ".woff2": "font/woff2",
	".bin": "application/octet-stream",
}

// Handler serves the site as a plain static host does: with gzip, and without security headers.
func (f Files) Handler() http.Handler {
	compressed := map[string]func() []byte{}
	for name, content := range f {
		compressed[name] = sync.OnceValue(func() []byte { return compress(content, gzip.DefaultCompression) })
	}
	hashes := f.hashes()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := cmp.Or(strings.TrimPrefix(r.URL.Path, "/"), indexFile)
		content, found := f[name]
		if !found {
			http.NotFound(w, r)
			return
		}
		tag, ending := `W/"`+hashes[name]+`"`, path.Ext(name)
		w.Header().Set("Content-Type", cmp.Or(mediaTypes[ending], mime.TypeByExtension(ending), "text/plain; charset=utf-8"))
		w.Header().Set("Cache-Control", "no-cache")
		w.Header().Set("Vary", "Accept-Encoding")
		w.Header().Set("ETag", tag)
		if r.Header.Get("If-None-Match") == tag {
			w.WriteHeader(http.StatusNotModified)
			return
		}
		if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
			w.Header().Set("Content-Encoding", "gzip")
			content = compressed[name]()
		}
		w.Header().Set("Content-Length", strconv.Itoa(len(content)))
		_, _ = w.Write(content) // the browser has left
	})
}

func compress(content []byte, level int) []byte {
	var out bytes.Buffer
	zip, _ := gzip.NewWriterLevel(&out, level) // the level is valid
	_, _ = zip.Write(content)                  // a buffer never fails
	_ = zip.Close()
	return out.Bytes()
}
