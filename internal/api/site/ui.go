package site

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/feature/miniapp"
)

// mediaTypes are those of the files that a user interface is made of. They do
// not come from the operating system, which is wrong about some of them.
var mediaTypes = map[string]string{
	".html": "text/html; charset=utf-8", ".js": "text/javascript; charset=utf-8", ".css": "text/css; charset=utf-8",
	".json": "application/json", ".webmanifest": "application/manifest+json", ".map": "application/json",
	".svg": "image/svg+xml", ".png": "image/png", ".ico": "image/x-icon", ".woff2": "font/woff2", ".txt": "text/plain; charset=utf-8",
}

// The page decodes HEIC in a worker. Only that may run WebAssembly, and it can reach nobody.
const (
	decoderWorker = "/assets/heic.js"
	decoderCode   = "/assets/libheif.wasm" // large and seldom needed, so it is not kept in memory
	decoderPolicy = "default-src 'none'; script-src 'wasm-unsafe-eval'"
)

// UI serves the built user interface from memory. Only names that the build
// holds exist: no path leads anywhere else.
type UI struct {
	files map[string]uiFile // by request path
	dist  fs.FS
}

type uiFile struct {
	content []byte
	media   string
	tag     string
}

// NewUI reads the files of a built page into memory.
func NewUI(dist fs.FS) *UI {
	u := &UI{files: map[string]uiFile{}, dist: dist}
	for _, name := range miniapp.OwnNames {
		u.add("/apps/"+name+miniapp.Extension, miniapp.Own(name), miniapp.Type)
	}
	if dist == nil {
		return u
	}
	_ = fs.WalkDir(dist, ".", func(name string, entry fs.DirEntry, err error) error {
		if name == "lab" {
			return fs.SkipDir // the page of `demes lab`, which a node must not pay for
		}
		if err != nil || entry.IsDir() || mediaTypes[path.Ext(name)] == "" {
			return nil // what cannot be read is not served
		}
		if content, err := fs.ReadFile(dist, name); err == nil {
			u.add("/"+name, content, mediaTypes[path.Ext(name)])
		}
		return nil
	})
	if index, ok := u.files["/index.html"]; ok {
		u.files["/"] = index
	}
	return u
}

func (u *UI) add(path string, content []byte, media string) {
	u.files[path] = newUIFile(content, media)
}

func newUIFile(content []byte, media string) uiFile {
	sum := sha256.Sum256(content)
	return uiFile{content, media, `"` + hex.EncodeToString(sum[:16]) + `"`}
}

// find returns the file at a request path.
func (u *UI) find(path string) (uiFile, bool) {
	if path == decoderCode && u.dist != nil {
		content, err := fs.ReadFile(u.dist, path[1:])
		return newUIFile(content, "application/wasm"), err == nil
	}
	file, ok := u.files[path]
	return file, ok
}

func (u *UI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		problem.Write(w, problem.New(http.StatusMethodNotAllowed, problem.CodeMethod, "This address does not support "+problem.Shown(r.Method, 16), "Use GET or HEAD."))
		return
	}
	file, ok := u.find(r.URL.Path)
	if !ok {
		problem.Write(w, u.missing(r.URL.Path))
		return
	}
	if r.URL.Path == decoderWorker {
		w.Header().Set("Content-Security-Policy", decoderPolicy)
	}
	w.Header().Set("Content-Type", file.media)
	w.Header().Set("Cache-Control", "no-cache")
	w.Header().Set("ETag", file.tag)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(file.content))
}

func (u *UI) missing(path string) *problem.Problem {
	if strings.Trim(path, "/") == "" {
		return problem.New(http.StatusNotFound, problem.CodeNotFound, "This build of DeMes has no page", "Build it in the folder web, or use the command line.")
	}
	return problem.New(http.StatusNotFound, problem.CodeNotFound, "There is nothing at this address", "Open the page at /.")
}
