package archive_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"os"
	"regexp"
	"testing"

	"github.com/demes-chat/demes/internal/feature/miniapp/archive"
)

func TestAnOwnAppOfAnEarlierReleaseStaysOwn(t *testing.T) {
	earlier, err := os.ReadFile("testdata/four-earlier.xdc")
	if err != nil {
		t.Fatal(err)
	}
	app, err := archive.Open(earlier, "Four.xdc")
	if err != nil || !app.Own {
		t.Errorf("got %+v, %v", app, err)
	}
}

func TestAChangedAppIsNotOwn(t *testing.T) {
	genuine := archive.Own("four")
	files, _ := zip.NewReader(bytes.NewReader(genuine), int64(len(genuine)))
	for _, written := range []string{"words.js", "four.js", "further.js"} {
		var out bytes.Buffer
		changed := zip.NewWriter(&out)
		for _, f := range files.File {
			if f.Name != written {
				_ = changed.Copy(f)
			}
		}
		to, _ := changed.Create(written)
		_, _ = io.WriteString(to, "alert(1)")
		_ = changed.Close()
		app, err := archive.Open(out.Bytes(), "Four.xdc")
		if err != nil || app.Own {
			t.Errorf("with another %s: %+v, %v", written, app, err)
		}
	}
}

func TestEachTextOfAnOwnAppIsInItsWords(t *testing.T) {
	for _, name := range archive.OwnNames {
		script, _ := os.ReadFile("own/" + name + "/" + name + ".js")
		words, _ := os.ReadFile("own/common/words.js")
		texts := regexp.MustCompile(`(?m)^  \w+: '(.+)',$`).FindAllSubmatch(script, -1)
		if len(texts) == 0 {
			t.Errorf("%s has no texts", name)
		}
		for _, text := range texts {
			if !bytes.Contains(words, fmt.Appendf(nil, "%q:", text[1])) {
				t.Errorf(`%s: add %q to web/locales/en.json with the context "app"`, name, text[1])
			}
		}
	}
}
