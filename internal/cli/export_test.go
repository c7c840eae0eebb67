package cli

import (
	"archive/zip"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestAChatIsSavedAndChecked(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		chat := s.ann.Found("Ducks")
		for _, text := range []string{"we meet at eight", "gossip", "more gossip"} {
			s.Settle(chat, s.ann.Say(chat, text), s.ann)
		}
		for _, kind := range []string{"html", "jsonl"} {
			file := filepath.Join(t.TempDir(), "minutes."+kind)
			if text := s.run("chat", "export", file, "--from", "1", "--hide", "2,3"); !strings.Contains(text, file) {
				t.Fatalf("export says %q", text)
			}
			if text := s.run("chat", "export", file); !strings.Contains(text, "already exists") {
				t.Errorf("a second export says %q", text)
			}
			if text := command1(t, t.TempDir(), []string{"verify", file}, ""); !strings.Contains(text, "Ducks: ") || !strings.Contains(text, "The title is not proven") {
				t.Errorf("verify says %q", text)
			}
			raw, err := os.ReadFile(file)
			if err == nil {
				err = os.WriteFile(file, append(raw, "more"...), 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
			if text := command1(t, t.TempDir(), []string{"verify", file}, ""); !strings.Contains(text, "not as it was") {
				t.Errorf("verify of a changed file says %q", text)
			}
		}
		if text := s.run("chat", "export", "minutes.pdf"); !strings.Contains(text, ".html or .jsonl") {
			t.Errorf("export of another kind says %q", text)
		}
		s.wantShown("chat verify .", "no export of DeMes", "exit 1")
		if text := s.run("verify", "none.html"); !strings.Contains(text, "cannot be read") {
			t.Errorf("verify of no file says %q", text)
		}
	})
}

func TestPagesAreSavedWithTheChosenClock(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		chat := s.ann.Found("Ducks")
		s.Settle(chat, s.ann.Say(chat, "we meet at eight"), s.ann)
		for clock, want := range map[string]string{"12": `<footer>\d\d?:\d\d [AP]M ·`, "24": `<footer>\d\d:\d\d ·`} {
			file := filepath.Join(t.TempDir(), "ducks.zip")
			s.run("chat", "export", file, "--format", "pages", "--language", "en", "--clock", clock)
			archive, err := zip.OpenReader(file)
			s.must(err)
			pages, err := fs.Glob(archive, "pages/*.html")
			s.must(err)
			page, err := fs.ReadFile(archive, pages[0])
			s.must(err)
			s.must(archive.Close())
			if !regexp.MustCompile(want).Match(page) {
				t.Errorf("with --clock %s, the page lacks %s", clock, want)
			}
			says(t, s.run("chat", "verify", file), "Ducks: messages 1 to 1", "not as it was")
		}
		s.wantShown("chat export ducks.zip --format pages --clock am", "--clock takes 12 or 24")
		s.wantShown("chat export ducks.zip --clock 12", "need --format pages")
	})
}

func TestAnExportIsCheckedUnderAnyName(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		chat, folder := s.ann.Found("Ducks"), t.TempDir()
		s.Settle(chat, s.ann.Say(chat, "we meet at eight"), s.ann)
		file := filepath.Join(folder, "M.HTML")
		s.run("chat", "export", `"`+file+`"`)
		page, err := os.ReadFile(file)
		s.must(err)
		for _, name := range []string{"m.htm", "m.html.txt", "minutes"} {
			s.must(os.WriteFile(filepath.Join(folder, name), page, 0o600))
			if text := s.run("verify", filepath.Join(folder, name)); !strings.Contains(text, "Ducks: messages 1 to 1") {
				t.Errorf("verify of %s says %q", name, text)
			}
		}
		for _, word := range []string{file, "'" + file + "'", "-"} {
			if text := command1(t, t.TempDir(), []string{"verify", word}, string(page)); !strings.Contains(text, "Ducks: messages 1 to 1") {
				t.Errorf("without a node, verify %s says %q", word, text)
			}
		}
		if text := s.run("verify", file); !strings.Contains(text, "messages after 1 may have been cut off") {
			t.Errorf("verify of a file without signatures says %q", text)
		}
		if text := s.run("member", "verify", "Bo"); !strings.Contains(text, "only member") {
			t.Errorf("verify of a name says %q", text)
		}
	})
}

func TestEverySpellingVerifiesAnExport(t *testing.T) {
	longtest.OrRace(t)
	t.Chdir(t.TempDir())
	inScene(t, func(t *testing.T, s *scene) {
		chat := s.Group("Ducks", s.ann, s.Add("Bo"))
		s.Settle(chat, s.ann.Say(chat, "we meet at eight"), s.ann)
		s.run("chat", "export", "m.html")
		page, err := os.ReadFile("m.html")
		s.must(err)
		s.must(os.WriteFile("changed.html", []byte(strings.ReplaceAll(string(page), "at eight", "at nine")), 0o600))
		for _, spelling := range []string{"chat verify", "file verify", "verify"} {
			for arguments, want := range map[string]string{
				"m.html": "Ducks: messages 1 to 1", "-": "Ducks: messages 1 to 1", "m.html --json": `"title":"Ducks"`,
				"changed.html": "not as it was", "none.html": "cannot be read",
			} {
				line := spelling + " " + arguments
				if got := command1(t, t.TempDir(), words(line), string(page)); !strings.Contains(got, want) {
					t.Errorf("without a node, demes %s says %q, want %q", line, got, want)
				}
			}
		}
		s.must(os.WriteFile("Bo", page, 0o600))
		if got := s.run("chat", "verify", "Bo"); !strings.Contains(got, "Ducks: messages 1 to 1") {
			t.Errorf("chat verify of a file with a member's name says %q", got)
		}
	})
}

func TestAnAccountIsNotSavedUnderAMistakenName(t *testing.T) {
	t.Chdir(t.TempDir())
	inScene(t, func(t *testing.T, s *scene) {
		for want, lines := range map[string][][]string{
			"name the file to create": {{"account", "export", "-"}},
			"name is empty":           {{"account", "export", "", "-"}},
			". is a folder":           {{"account", "export", ".", "-"}},
			"in quotes":               {{"account", "export", "my", "account"}},
			"takes only a file":       {{"chat", "verify", "my", "chat.html"}},
		} {
			for _, line := range lines {
				if got := s.terminal().shows(t, s.dir, line, "of the file\n"); !strings.Contains(got, want) {
					t.Errorf("demes %q says %q, want %q", line, got, want)
				}
			}
		}
		if left, _ := os.ReadDir("."); len(left) > 0 {
			t.Errorf("%s was created", left[0].Name())
		}
	})
}

func TestAnExportedAccountCanBeImported(t *testing.T) {
	longtest.OrRace(t)
	inScene(t, func(t *testing.T, s *scene) {
		const passphrase = "of the file\n"
		file := filepath.Join(t.TempDir(), "ann.sealed")
		export := func(last string) string {
			return s.terminal().shows(t, s.dir, []string{"account", "export", file, last}, passphrase)
		}
		if got := export("secret"); !strings.Contains(got, "does not take secrets as arguments") {
			t.Errorf("with a passphrase as argument, it says %q", got)
		}
		if got := export("-"); got != file+"\n" {
			t.Fatalf("it says %q, want the file's name", got)
		}
		if got := export("-"); !strings.Contains(got, "already exists") {
			t.Errorf("a second export says %q", got)
		}
		if got := command1(t, t.TempDir(), []string{"account", "import", file, "-"}, passphrase); !strings.Contains(got, "demes run") || strings.Contains(got, "exit ") {
			t.Errorf("importing the file says %q", got)
		}
	})
}

// TestMembersSignAnExport on real nodes. Whoever checks it has no account.
func TestMembersSignAnExport(t *testing.T) {
	longtest.Only(t)
	h := newHome(t)
	_, people := h.group("ann", "bo")
	ann := people[0]
	for _, text := range []string{"we meet at eight", "gossip", "agreed"} {
		h.must(append(ann, "send", text)...)
	}
	for _, person := range people {
		h.eventually("all messages have their number", func(out string) bool { return strings.Contains(out, "  3  ") }, append(person, "tail", "--once")...)
	}
	file := filepath.Join(h.dir, "minutes.html")
	h.must(append(ann, "chat", "export", file, "--hide", "2", "--signed")...)
	stranger := newHome(t)
	said := stranger.must("verify", file)
	for _, want := range []string{"messages 1 to 3, complete", "Blacked out or deleted: 1", "ann signed all of it", "bo signed all of it"} {
		if !strings.Contains(said, want) {
			t.Errorf("verify does not say %q:\n%s", want, said)
		}
	}
	page, err := os.ReadFile(file)
	if err != nil || strings.Contains(string(page), "gossip") {
		t.Errorf("the file has a message that is blacked out: %v", err)
	}
	bo, kept := people[1], filepath.Join(h.dir, "kept.html")
	h.must(append(bo, "chat", "leave", "--yes")...)
	h.eventually("bo has left", func(out string) bool { return strings.Contains(out, "left") }, append(bo, "chats")...)
	h.must(append(bo, "chat", "export", kept)...)
	if said := stranger.must("verify", kept); !strings.Contains(said, "messages 1 to 3, complete") {
		t.Errorf("of the chat that bo has left, verify says:\n%s", said)
	}
}
