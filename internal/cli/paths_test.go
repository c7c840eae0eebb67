package cli

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestFilesAreSavedUnderNearNames(t *testing.T) {
	longtest.OrRace(t)
	inScene(t, func(t *testing.T, s *scene) {
		chat, folder := s.ann.Found("Ducks"), t.TempDir()
		long := strings.Repeat("議", 150) + ".pdf"
		for _, name := range []string{"Notes 10_30.pdf", "Notes 10:30.pdf", "photo.jpg", "Photo.JPG", "Cafe\u0301.txt", long} {
			_, err := s.ann.SendFile(t.Context(), chat, demes.NewFile{Name: name, Type: "text/plain"}, -1, strings.NewReader(name), "")
			s.must(err)
			s.rest()
			defer func() { // when all are sent
				path := strings.TrimSpace(s.run("file", "save", strings.ReplaceAll(name, "e\u0301", "é"), "-o", `"`+folder+`"`))
				if got, err := os.ReadFile(path); string(got) != name || filepath.Ext(path) != filepath.Ext(name) {
					t.Errorf("%s is saved as %s, with %q, %v", name, path, got, err)
				}
			}()
		}
	})
}

func TestNothingIsUploadedIfOneFileCannotBeSent(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs a file system that makes sparse files by itself")
	}
	inScene(t, func(t *testing.T, s *scene) {
		s.ann.Found("Ducks")
		small, large := filepath.Join(t.TempDir(), "small"), filepath.Join(t.TempDir(), "large")
		s.must(os.WriteFile(small, []byte("quack"), 0o600))
		s.must(os.WriteFile(large, nil, 0o600))
		s.must(os.Truncate(large, 3e9))
		if got := s.run("send", "--file", small, "--file", large); !strings.Contains(got, "too large: it has 3 GB") {
			t.Errorf("send says %q", got)
		}
		if got := s.run("node", "storage"); !strings.Contains(got, " 0 bytes") {
			t.Errorf("storage says %q", got)
		}
	})
}
