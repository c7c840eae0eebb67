package localfile

import (
	"os"
	"testing"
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
	if got := Path("'a b'"); got != "'a b'" {
		t.Errorf("a name with quotes is read as %q", got)
	}
	for _, text := range []string{`"a b"`, `a\ b`, "Café"} {
		if got := Path(text); !Exists(got) {
			t.Errorf("%q is read as %q, which is not there", text, got)
		}
	}
}
