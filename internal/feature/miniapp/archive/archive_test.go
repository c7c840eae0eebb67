package archive_test

import (
	"archive/zip"
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"image"
	"image/png"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/feature/miniapp/archive"
	"github.com/demes-chat/demes/internal/longtest"
)

// packed makes an archive of paths and contents.
func packed(t testing.TB, files ...string) []byte {
	t.Helper()
	out := bytes.Buffer{}
	w := zip.NewWriter(&out)
	for i := 0; i < len(files); i += 2 {
		to, err := w.Create(files[i])
		if err != nil {
			t.Fatal(err)
		}
		if _, err := to.Write([]byte(files[i+1])); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestHostileArchivesAreRefused(t *testing.T) {
	longtest.Only(t)
	page := []string{"index.html", "<p>"}
	many := slices.Clone(page)
	for i := range archive.MaxFiles {
		many = append(many, fmt.Sprint(i), "")
	}
	noise := make([]byte, archive.MaxArchive)
	_, _ = rand.Read(noise)
	link := func() []byte {
		out := bytes.Buffer{}
		w := zip.NewWriter(&out)
		header := &zip.FileHeader{Name: "index.html"}
		header.SetMode(fs.ModeSymlink | 0o777)
		to, _ := w.CreateHeader(header)
		_, _ = to.Write([]byte("/etc/passwd"))
		_ = w.Close()
		return out.Bytes()
	}
	// The archive says that the file is small.
	lying := packed(t, "index.html", strings.Repeat("a", archive.MaxUnpacked+1))
	for _, size := range []int{archive.MaxUnpacked + 1} {
		lying = bytes.ReplaceAll(lying, []byte{byte(size), byte(size >> 8), byte(size >> 16), byte(size >> 24)}, []byte{9, 0, 0, 0})
	}
	for _, c := range []struct {
		name, why string
		zipped    []byte
	}{
		{"nothing", "not a ZIP", nil},
		{"no page", "no index.html", packed(t, "readme.txt", "x")},
		{"a page in one of two folders", "no index.html", packed(t, "app/index.html", "x", "other/index.html", "x")},
		{"two spellings of one name", "twice", packed(t, append(page, "./index.html", "x")...)},
		{"a path upwards from a folder", "leads out", packed(t, append(page, "a/../../x", "x")...)},
		{"a path upwards", "leads out", packed(t, append(page, "../../.bashrc", "x")...)},
		{"a path from the root", "leads out", packed(t, append(page, "/etc/passwd", "x")...)},
		{"a path for Windows", "leads out", packed(t, append(page, `..\x`, "x")...)},
		{"a drive", "leads out", packed(t, append(page, "c:x", "x")...)},
		{"two files of one name", "twice", packed(t, append(page, page...)...)},
		{"a link", "link", link()},
		{"too many files", "more than 1000 files", packed(t, many...)},
		{"a bomb", "more than 50 MB", packed(t, append(page, "bomb", strings.Repeat("\x00", archive.MaxUnpacked))...)},
		{"a bomb that says it is small", "damaged", lying},
		{"a large archive", "larger than 10 MB", packed(t, append(page, "noise", string(noise))...)},
		{"half an archive", "not a ZIP", packed(t, page...)[:40]},
	} {
		if _, err := archive.Open(c.zipped, "x.xdc"); err == nil || !strings.Contains(err.Error(), c.why) {
			t.Errorf("%s: %v, want %q", c.name, err, c.why)
		}
	}
}

func TestAnAppHasANameAndAnIcon(t *testing.T) {
	icon := bytes.Buffer{}
	if err := png.Encode(&icon, image.NewRGBA(image.Rect(0, 0, 300, 200))); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ manifest, file, want string }{
		{"", "Chess.xdc", "Chess"},
		{"", "Chess.XDC", "Chess"},
		{"\ufeff\"name\" = 'Ducks' # of Notepad\r\n", "x.xdc", "Ducks"},
		{`name = "Ducks \u00e9"`, "x.xdc", "Ducks é"},
		{"# name = 'no'\nsource_code_url = \"x\"\nname='Ducks'", "x.xdc", "Ducks"},
		{"[other]\nname = 'no'", "x.xdc", "x"},
		{`name = "two\nlines\u202e"`, "x.xdc", "two lines"},
		{`name = ""`, ".xdc", "App"},
		{"name = '" + strings.Repeat("é", 99) + "'", "x.xdc", strings.Repeat("é", 59) + "…"},
	} {
		app, err := archive.Open(packed(t, "index.html", "", "manifest.toml", c.manifest, "icon.png", icon.String()), c.file)
		if err != nil {
			t.Fatal(err)
		}
		if app.Name != c.want || app.Own {
			t.Errorf("%q in %s: %q, want %q", c.manifest, c.file, app.Name, c.want)
		}
		if small, err := png.Decode(bytes.NewReader(app.Icon())); err != nil || small.Bounds().Dx() > 100 {
			t.Errorf("the icon: %v, %v", small, err)
		}
	}
	huge := bytes.Buffer{}
	_ = png.Encode(&huge, image.NewGray(image.Rect(0, 0, 3000, 3000)))
	if app, err := archive.Open(packed(t, "index.html", "", "icon.png", huge.String()), "x.xdc"); err != nil || app.Icon() != nil {
		t.Errorf("a huge icon was decoded: %v", err)
	}
}

const guard = `(()=>{}).constructor("delete this.RTCPeerConnection;delete this.webkitRTCPeerConnection")();`

// TestEveryScriptBeginsWithTheGuard: the policy lets only scripts run that it was shown, so a
// script that is missed does not run.
func TestEveryScriptBeginsWithTheGuard(t *testing.T) {
	for _, c := range []struct {
		page    string
		scripts []string
	}{
		{`<p>hello &amp; <b>you</b></p><!-- x --><input>`, nil},
		{`<script>a()</script><SCRIPT type=module>b()</SCRIPT>`, []string{"a()", "b()"}},
		{`<script src="a.js" crossorigin="">no</script><script type="application/json">{"a":1}</script><script type=text/template><b></script>`, nil},
		{`<script>if (a < b && "</p>") {}</script>`, []string{`if (a < b && "</p>") {}`}},
		{`<button title="&quot;" onclick="go(&quot;x&quot;)">x</button>`, nil}, // webxdc.js makes a function of it
		{"<script>a\r\nb</script>", []string{"a\nb"}},
		{`<script>never closed`, []string{"never closed"}},
		{`<img src=x onerror='evil()'`, nil}, // no browser makes an element of it
	} {
		app, err := archive.Open(packed(t, "index.html", c.page), "x.xdc")
		if err != nil {
			t.Fatal(err)
		}
		file, _ := app.File("index.html", "/")
		var want []string
		for _, script := range c.scripts {
			sum := sha256.Sum256([]byte(guard + script))
			want = append(want, "sha256-"+base64.StdEncoding.EncodeToString(sum[:]))
		}
		if !slices.Equal(file.Scripts, want) {
			t.Errorf("%s\nhas the scripts %q\nin %s", c.page, file.Scripts, file.Content)
		}
		if plain := regexp.MustCompile(regexp.QuoteMeta(guard)).ReplaceAllString(string(file.Content), ""); len(c.scripts) == 0 && plain != `<script src="/webxdc.js"></script>`+c.page {
			t.Errorf("%s was changed: %s", c.page, plain)
		}
	}
	app, _ := archive.Open(packed(t, "index.html", strings.Repeat("<script>a()</script>", 10_000), "a.js", "a()", "b.MJS", "b()", "c.txt", "c()", "d.php", "<script>"), "x.xdc")
	if page, _ := app.File("index.html", "/"); len(page.Scripts) != 100 {
		t.Errorf("the policy has %d scripts, and may not fit into a header", len(page.Scripts))
	}
	for name, want := range map[string]string{"a.js": guard + "a()", "b.MJS": guard + "b()", "c.txt": "c()", "d.php": "<script>"} {
		if file, ok := app.File(name, "/"); !ok || string(file.Content) != want || strings.Contains(file.Media, "script") != strings.Contains(want, guard) {
			t.Errorf("%s: %s %q", name, file.Media, file.Content)
		}
	}
	if _, ok := app.File("../a.js", "/"); ok {
		t.Error("a path leads out of the archive")
	}
}

func TestOwnAppsCanBeSent(t *testing.T) {
	for _, name := range archive.OwnNames {
		zipped := archive.Own(name)
		app, err := archive.Open(zipped, "Unsere Liste.xdc")
		if err != nil || app.Name != "Unsere Liste" || app.Icon() == nil || !app.Own {
			t.Errorf("%s: %v; after a change of the app, run npm run build in web", name, err)
		}
		if !bytes.Equal(zipped, archive.Own(name)) {
			t.Errorf("%s is another file each time", name)
		}
	}
	if archive.Own("common") != nil || archive.Own("..") != nil {
		t.Error("what is no app has an archive")
	}
}
