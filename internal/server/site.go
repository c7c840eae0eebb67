package server

import (
	"cmp"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/demes-chat/demes"
)

// sumsFile lists the files of a site, as sha256sum does. Nothing else in its folder is served.
const sumsFile = "SHA256SUMS"

// escapedFragment answers a link whose fragment has become part of its path. A redirect would hide that its secret has
// left the browser.
const escapedFragment = `This link was changed on its way to you: an app has replaced its # with %23.
Its secret part has therefore been sent to this server, and may be in a log.
Ask for a new link or its QR code. Or put # in place of %23 in the address, and open it again.`

// mediaTypes overrides the machine's own table, which may lack these or have them wrong.
var mediaTypes = map[string]string{
	".js": "text/javascript; charset=utf-8", ".wasm": "application/wasm", ".webmanifest": "application/manifest+json", ".woff2": "font/woff2",
	".bin": "application/octet-stream", ".txt": "text/plain; charset=utf-8",
}

// encodings are those of the precompressed files, the best first.
var encodings = []struct{ name, ending string }{{"br", ".br"}, {"gzip", ".gz"}}

// FindSite returns the folder of the browser app: the named one, or else where a package or an archive has put it.
func FindSite(named string) (string, error) {
	candidates := []string{named}
	if named == "" {
		program, _ := os.Executable() // without it, the last candidate is left
		beside := filepath.Dir(program)
		candidates = []string{filepath.Join(beside, "share", "demes", "site"), filepath.Join(beside, "..", "share", "demes", "site"), "/usr/share/demes/site"}
	}
	var missing string
	for _, dir := range candidates {
		name := site{os.DirFS(dir)}.missingFile()
		if name == "" {
			return filepath.Abs(dir)
		}
		if missing == "" || filepath.Base(missing) == sumsFile { // a damaged site says more than an absent one
			missing = filepath.Join(dir, name)
		}
	}
	return "", demes.Problem(demes.CodeBadInput, "The files of the browser app are missing, such as "+missing,
		"Build them in the source folder with: go run ./release -web site. Then add: --site-dir site")
}

// site serves the files of the browser app from a folder.
type site struct{ files fs.FS }

// hashes returns the listed files by name. It reads the list each time, so an update needs no restart.
func (s site) hashes() map[string]string {
	list, err := fs.ReadFile(s.files, sumsFile)
	if err != nil {
		return nil
	}
	hashes := map[string]string{sumsFile: demes.Sum(list).String()}
	for line := range strings.Lines(string(list)) {
		if hash, name, isEntry := strings.Cut(strings.TrimSpace(line), "  "); isEntry {
			hashes[name] = hash
		}
	}
	return hashes
}

// missingFile returns the first required or listed file that the site lacks, or "".
func (s site) missingFile() string {
	hashes := s.hashes()
	for _, name := range append([]string{sumsFile, "index.html", "site.json"}, slices.Sorted(maps.Keys(hashes))...) {
		if _, err := fs.Stat(s.files, name); err != nil || hashes[name] == "" {
			return name
		}
	}
	return ""
}

func (s site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.Contains(r.URL.Path, "#") {
		http.Error(w, escapedFragment, http.StatusNotFound)
		return
	}
	name, hashes := cmp.Or(strings.TrimPrefix(r.URL.Path, "/"), "index.html"), s.hashes()
	if hashes[name] == "" {
		http.NotFound(w, r)
		return
	}
	stored, encoding := name, ""
	for _, e := range encodings {
		if hashes[name+e.ending] != "" && accepts(r, e.name) {
			stored, encoding = name+e.ending, e.name
			break
		}
	}
	file, err := s.files.Open(stored)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	defer file.Close()
	if encoding != "" {
		w.Header().Set("Content-Encoding", encoding)
	}
	if mediaType := mediaTypes[path.Ext(name)]; mediaType != "" {
		w.Header().Set("Content-Type", mediaType)
	}
	w.Header().Set("Cache-Control", "no-cache")
	w.Header().Set("Vary", "Accept-Encoding")
	w.Header().Set("ETag", strconv.Quote(hashes[stored])) // a package gives all its versions the same file times
	http.ServeContent(w, r, name, time.Time{}, file.(io.ReadSeeker))
}

// accepts reports whether the request allows a content encoding.
func accepts(r *http.Request, encoding string) bool {
	for entry := range strings.SplitSeq(r.Header.Get("Accept-Encoding"), ",") {
		name, weight, _ := strings.Cut(strings.ReplaceAll(entry, " ", ""), ";q=")
		if strings.EqualFold(name, encoding) {
			q, err := strconv.ParseFloat(weight, 64)
			return err != nil || q > 0
		}
	}
	return false
}
