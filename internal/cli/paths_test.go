package cli

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

func TestPastedPaths(t *testing.T) {
	for _, c := range [][3]string{
		{"windows", `"C:\My files\a.pdf"`, `C:\My files\a.pdf`},
		{"windows", "\u202aC:\\a.pdf", `C:\a.pdf`},
		{"windows", `C:\My files"`, `C:\My files`},
		{"windows", "file:///C:/My%20files/a.pdf", "C:/My files/a.pdf"},
		{"windows", "file://nas/share/a.pdf", "//nas/share/a.pdf"},
		{"windows", `~\a.pdf`, `HOME\a.pdf`},
		{"linux", "'/tmp/a b.pdf' ", "/tmp/a b.pdf"},
		{"linux", "FILE://localhost/tmp/Caf%C3%A9.pdf\r\n", "/tmp/Café.pdf"},
		{"linux", "“~/a.pdf”", "HOME/a.pdf"},
		{"linux", "~", "HOME"},
		{"linux", "~$draft.docx", "~$draft.docx"},
		{"linux", "50%20.txt", "50%20.txt"},
		{"linux", "'tis.txt", "'tis.txt"},
		{"linux", "-", "-"},
	} {
		if got := pastedPath(c[1], c[0], "HOME"); got != c[2] {
			t.Errorf("on %s, %q is %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

func TestAFileThatHasTheNameIsTheOneMeant(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"a b", "'a b'", "Cafe\u0301"} {
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got := localPath("'a b'"); got != "'a b'" {
		t.Errorf("a name with quotes is read as %q", got)
	}
	for _, text := range []string{`"a b"`, `a\ b`, "Café"} {
		if got := localPath(text); !exists(got) {
			t.Errorf("%q is read as %q, which is not there", text, got)
		}
	}
}

func TestFilesAreSavedUnderNearNames(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		chat, folder := s.ann.Found("Ducks"), t.TempDir()
		long := strings.Repeat("議", 150) + ".pdf"
		for _, name := range []string{"Notes 10_30.pdf", "Notes 10:30.pdf", "photo.jpg", "Photo.JPG", "Cafe\u0301.txt", long} {
			_, err := s.ann.SendFile(t.Context(), chat, demes.NewFile{Name: name, Type: "text/plain"}, -1, strings.NewReader(name), "")
			s.must(err)
			s.rest()
			defer func() { // when all are sent
				path := strings.TrimSpace(s.run("get", strings.ReplaceAll(name, "e\u0301", "é"), "-o", `"`+folder+`"`))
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
		if got := s.run("storage"); !strings.Contains(got, " 0 bytes") {
			t.Errorf("storage says %q", got)
		}
	})
}
