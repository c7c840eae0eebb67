// Package archive reads mini apps: web pages with their scripts in one archive, in the format
// of webxdc.org.
//
// Members send each other such archives, so everything in them may be hostile. Open checks the
// whole archive before anything of it is used.
package archive

import (
	"archive/zip"
	"bytes"
	"path"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits of an app. The whole archive is in memory while the app runs.
const (
	MaxArchive  = 10 << 20
	MaxUnpacked = 50 << 20
	MaxFiles    = 1000
)

// Extension is how the names of such archives end, and Type is their media type.
const (
	Extension = ".xdc"
	Type      = "application/webxdc+zip"
)

// IsName reports whether a file's name says that it is a mini app.
func IsName(name string) bool { return strings.HasSuffix(strings.ToLower(name), Extension) }

// App is an archive that was checked.
type App struct {
	Name  string // for people
	Own   bool   // it comes with DeMes
	files map[string]*zip.File
}

// refuse says why an archive is no app, and what to do about it.
func refuse(why demes.Words) error {
	return demes.ProblemOf(demes.CodeBadInput, "This mini app cannot be used: "+why, "Ask its author for another copy. To send it as an ordinary file, change the end of its name.")
}

// Open checks an archive. fileName names the app if the archive does not.
func Open(archive []byte, fileName string) (*App, error) {
	files, err := filesIn(archive)
	if err != nil {
		return nil, err
	}
	a := &App{files: files}
	a.Own = a.isOwn()
	if IsName(fileName) {
		fileName = fileName[:len(fileName)-len(Extension)]
	}
	a.Name = a.nameOr(fileName)
	return a, nil
}

// File is a file of an app as a browser gets it.
type File struct {
	Content []byte
	Media   string
	Scripts []string // hashes of the scripts in a page: the policy of the page has to allow them
}

// File returns the file at a path; ok is false if there is none. root is the path at which the
// browser finds the app: "/", or a folder where the app cannot have a host name of its own.
func (a *App) File(name, root string) (file File, ok bool) {
	if name == "" || strings.HasSuffix(name, "/") {
		name += startPage
	}
	content, ok := a.read(norm.NFC.String(name))
	if !ok {
		return File{}, false
	}
	file = File{Content: content, Media: mediaTypes[strings.ToLower(path.Ext(name))]}
	switch file.Media {
	case "":
		file.Media = "application/octet-stream"
	case javaScript:
		file.Content = guardScript(content)
	case webPage:
		file.Content, file.Scripts = guardPage(content, root)
	}
	return file, true
}

func (a *App) read(name string) (content []byte, ok bool) {
	f := a.files[name]
	if f == nil {
		return nil, false
	}
	out := bytes.Buffer{}
	if unpack(f, &out) != nil {
		return nil, false
	}
	return out.Bytes(), true
}

const (
	javaScript = "text/javascript; charset=utf-8"
	webPage    = "text/html; charset=utf-8"
)

// mediaTypes are all that a browser learns about the files. A script of another type would not
// run, and needs no guard.
var mediaTypes = map[string]string{
	".html": webPage, ".htm": webPage, ".js": javaScript, ".mjs": javaScript, ".cjs": javaScript,
	".css": "text/css; charset=utf-8", ".json": "application/json", ".txt": "text/plain; charset=utf-8", ".svg": "image/svg+xml", ".wasm": "application/wasm",
	".png": "image/png", ".jpg": "image/jpeg", ".jpeg": "image/jpeg", ".gif": "image/gif", ".webp": "image/webp", ".avif": "image/avif", ".ico": "image/x-icon",
	".woff": "font/woff", ".woff2": "font/woff2", ".ttf": "font/ttf", ".otf": "font/otf",
	".mp3": "audio/mpeg", ".ogg": "audio/ogg", ".wav": "audio/wav", ".mp4": "video/mp4", ".webm": "video/webm",
	".m4a": "audio/mp4", ".aac": "audio/aac", ".opus": "audio/ogg", ".flac": "audio/flac", ".vtt": "text/vtt", ".bmp": "image/bmp",
}

// nameOr returns the name in the app's manifest, or else another one.
func (a *App) nameOr(other string) string {
	manifest, _ := a.read("manifest.toml")
	for line := range strings.Lines(string(bytes.TrimPrefix(manifest, bom))) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "[") {
			break // the name is above all tables
		}
		key, value, _ := strings.Cut(line, "=")
		if name := tomlText(strings.TrimSpace(value)); strings.Trim(key, " \t\"'") == "name" && name != "" {
			return Line(name, wire.MaxAppName, "App")
		}
	}
	return Line(other, wire.MaxAppName, "App")
}

// tomlText reads a text that is written on one line; empty if it is none.
func tomlText(value string) string {
	if rest, is := strings.CutPrefix(value, "'"); is {
		text, _, _ := strings.Cut(rest, "'")
		return text
	}
	quoted, err := strconv.QuotedPrefix(value)
	if err != nil {
		return ""
	}
	text, _ := strconv.Unquote(quoted)
	return text
}

// Line reduces an app's text to one line of at most limit characters. If nothing is left, it returns other.
func Line(text string, limit int, other string) string {
	text = strings.ToValidUTF8(text, "")
	text = strings.Join(strings.FieldsFunc(text, wire.Unseen), " ")
	if runes := []rune(text); len(runes) > limit {
		text = string(runes[:limit-1]) + "…"
	}
	if strings.TrimSpace(text) == "" {
		return other
	}
	return strings.TrimSpace(text)
}
