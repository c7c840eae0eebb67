package site

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"html"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/feature/miniapp/archive"
	"github.com/demes-chat/demes/internal/project"
)

// mediaTypes are those of the files that a user interface is made of. They do
// not come from the operating system, which is wrong about some of them.
var mediaTypes = map[string]string{
	".html": "text/html; charset=utf-8", ".js": "text/javascript; charset=utf-8", ".css": "text/css; charset=utf-8",
	".json": "application/json", ".webmanifest": "application/manifest+json", ".map": "application/json",
	".svg": "image/svg+xml", ".png": "image/png", ".ico": "image/x-icon", ".woff2": "font/woff2", ".txt": "text/plain; charset=utf-8",
	".wasm": "application/wasm",
}

// The page decodes HEIC in a worker. Only that may run WebAssembly, and it can reach nobody.
const (
	decoderWorker = "/assets/heic.js"
	decoderPolicy = "default-src 'none'; script-src 'wasm-unsafe-eval'"
)

// The worker that finishes recordings reads other people's files, so it can reach nobody either.
const (
	remuxWorker = "/assets/remux.js"
	remuxPolicy = "default-src 'none'"
)

// UI serves the built user interface. Only names that the build holds exist: no path leads anywhere else.
type UI struct {
	files map[string]*uiFile // by request path
}

// uiFile is read for each request.
type uiFile struct {
	media      string
	read       func() []byte
	tag        func() string
	compressed func() []byte // with gzip; nil if the build has not compressed it
}

// NewUI lists the files of a built page.
func NewUI(dist fs.FS) *UI {
	u := &UI{files: map[string]*uiFile{}}
	for _, name := range archive.OwnNames {
		u.add("/apps/"+name+archive.Extension, archive.Type, func() []byte { return archive.Own(name) }, nil)
	}
	if dist == nil {
		return u
	}
	_ = fs.WalkDir(dist, ".", func(name string, entry fs.DirEntry, err error) error {
		if name == "lab" {
			return fs.SkipDir // the page of `demes lab`
		}
		if media := mediaTypes[path.Ext(name)]; err == nil && !entry.IsDir() && media != "" {
			u.add("/"+name, media, func() []byte {
				content, _ := fs.ReadFile(dist, name) // it is part of the program
				if name == "index.html" {
					return withHome(content, project.Home)
				}
				return content
			}, compressedForm(dist, name))
		}
		return nil
	})
	if index, ok := u.files["/index.html"]; ok {
		u.files["/"] = index
	}
	return u
}

// withHome tells the page where DeMes is published (web/src/text/project.ts).
func withHome(page []byte, home string) []byte {
	const tag = `<meta name="home" content="`
	return bytes.Replace(page, []byte(tag), []byte(tag+html.EscapeString(home)), 1)
}

// add serves a file at an address. compressed may be nil.
func (u *UI) add(address, media string, read, compressed func() []byte) {
	hashed := read
	if compressed != nil {
		hashed = compressed // which need not be decompressed
	}
	u.files[address] = &uiFile{media: media, read: read, compressed: compressed, tag: sync.OnceValue(func() string {
		sum := sha256.Sum256(hashed())
		return hex.EncodeToString(sum[:16])
	})}
}

// compressedForm returns a function that reads the file NAME.gz, or nil if the build has none.
func compressedForm(dist fs.FS, name string) func() []byte {
	if _, err := fs.Stat(dist, name+".gz"); err != nil {
		return nil
	}
	return func() []byte {
		content, _ := fs.ReadFile(dist, name+".gz") // it is part of the program
		return content
	}
}

// content returns a file; nil if the build has none at that path.
func (u *UI) content(path string) []byte {
	if f := u.files[path]; f != nil {
		return f.read()
	}
	return nil
}

// acceptsGzip reports whether a request accepts the gzip encoding (RFC 9110, section 12.5.3).
func acceptsGzip(r *http.Request) bool {
	for one := range strings.SplitSeq(strings.Join(r.Header.Values("Accept-Encoding"), ","), ",") {
		if name, params, _ := mime.ParseMediaType(one); name == "gzip" {
			weight, err := strconv.ParseFloat(params["q"], 64)
			return err != nil || weight > 0
		}
	}
	return false
}

func (u *UI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		problem.Write(w, problem.New(http.StatusMethodNotAllowed, problem.CodeMethod, "This address does not support "+problem.Shown(r.Method, 16), "Use GET or HEAD."))
		return
	}
	file, ok := u.files[r.URL.Path]
	if !ok {
		problem.Write(w, u.missing(r.URL.Path))
		return
	}
	switch r.URL.Path {
	case decoderWorker:
		w.Header().Set("Content-Security-Policy", decoderPolicy)
	case remuxWorker:
		w.Header().Set("Content-Security-Policy", remuxPolicy)
	}
	w.Header().Set("Content-Type", file.media)
	w.Header().Set("Cache-Control", "no-cache")
	w.Header().Add("Vary", "Accept-Encoding")
	content, tag := file.read, file.tag()
	if file.compressed != nil && acceptsGzip(r) && r.Header.Get("Range") == "" {
		content, tag = file.compressed, tag+"-gzip"
		w.Header().Set("Content-Encoding", "gzip")
	}
	w.Header().Set("ETag", `"`+tag+`"`)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content()))
}

func (u *UI) missing(path string) *problem.Problem {
	if strings.Trim(path, "/") == "" {
		return problem.New(http.StatusNotFound, problem.CodeNotFound, "This build of DeMes has no page", "Build it in the folder web, or use the command line.")
	}
	return problem.New(http.StatusNotFound, problem.CodeNotFound, "There is nothing at this address", "Open the page at /.")
}
