package cli

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes/internal/longtest"
)

// fullOutput refuses every write, also an empty one, as /dev/full does.
type fullOutput struct{ lockedBuffer }

func (f *fullOutput) Write(text []byte) (int, error) {
	_, _ = f.lockedBuffer.Write(text)
	return 0, errors.New("no space left")
}

// TestEveryCommandPrintsJSONAndReportsLostOutput runs all commands that have --json. Some only
// refuse in this scene.
func TestEveryCommandPrintsJSONAndReportsLostOutput(t *testing.T) {
	longtest.OrRace(t)
	arguments := map[string]string{
		"new": "--notes", "join": "localhost:x", "send": "hi", "search": "quack", "verify": "m.html",
		"message thread": "1", "message star": "1", "message trace": "1", "message receipts": "1", "message react": "1 👍", "message pin": "1",
		"message edit": "1 quacks", "message delete": "4", "message poll": "Tea? yes no", "message vote": "2 1", "message close-poll": "2",
		"file save": "a.txt -o new.txt", "file drop": "a.txt --dry-run", "node make-room": "--older-than 90d", "node drop-chat": "none --yes",
		"app send": "checklist", "app updates": "5", "app update": "5 {}",
		"chat export": "new.html", "chat verify": "m.html", "chat import": "a.txt", "chat rename": "Geese", "chat picture": "a.txt", "chat save-picture": "new.png",
		"chat continue": "--yes", "chat join-them": "--yes", "chat clear": "--yes", "chat delete": "--yes", "chat notify": "all",
		"chat invites cancel": "none", "chat joins cancel": "none",
		"member add": "Bo", "member remove": "Bo", "member unblock": "Bo", "member knocks admit": "Bo", "member knocks refuse": "Bo",
		"member role": "Bo admin", "member verify": "Bo",
		"account rename": "Anna", "account picture": "a.txt", "account export": "a.txt -", "account import": "a.txt -",
		"account backup save": "a.txt -", "account backup schedule": "daily a.txt -",
		"device rename": "none x", "device revoke": "none", "device browsers forget": "none", "device push off": "none",
		"device": "add", "node passphrase": "remove -", // alone, they print their help
		"call join": "-c none", // a call needs real sockets
	}
	last := []string{"chat clear", "member remove", "chat leave", "chat delete", "device renew", "node stop"} // they take away what others need
	t.Chdir(t.TempDir())
	inScene(t, func(t *testing.T, s *scene) {
		s.Group("Ducks", s.ann, s.Add("Bo"))
		s.must(os.WriteFile("a.txt", []byte("a"), 0o600))
		for _, line := range []string{"send quack", "message poll Lunch? yes no", "send --file a.txt", "send oops", "app send checklist", "chat export m.html"} {
			s.run(words(line)...)
		}
		var names []string
		var all []*cobra.Command
		for _, top := range new(program).command().Commands() {
			all = append(append(all, top), below(top)...)
		}
		for _, command := range all {
			if name := strings.TrimPrefix(command.CommandPath(), "demes "); command.Flag("json") != nil && !slices.Contains(last, name) {
				names = append(names, name)
			}
		}
		for _, name := range append(names, last...) {
			s.rest()
			run := func(term *terminal, flag string) int {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second) // for those that follow
				defer cancel()
				_, _ = os.Remove("new.txt"), os.Remove("new.html")
				return term.execute(ctx, append(words(name+" "+arguments[name]+flag), "--data", s.dir))
			}
			term := s.terminal()
			if run(term, " --json") == exitUsage && strings.Contains(term.err.String(), "--help") {
				t.Errorf("%s needs arguments in this test: %s", name, term.err.String())
			}
			for line := range strings.Lines(term.out.String()) {
				if !json.Valid([]byte(line)) {
					t.Errorf("%s --json prints %q", name, line)
				}
			}
			for _, flag := range []string{"", " --json"} {
				term, full := s.terminal(), new(fullOutput)
				term.Stdout = full
				code := run(term, flag)
				if lost, told := full.String() != "", code == exitError && strings.Contains(term.err.String(), "no space left"); lost != told {
					t.Errorf("%s%s has lost %d bytes, and ends with %d: %s", name, flag, len(full.String()), code, term.err.String())
				}
			}
		}
	})
}

func TestACommandStopsWhenItsOutputIsLost(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.ann.Say(s.ann.Found("Ducks"), "quack")
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for _, name := range []string{"account words", "node dissector", "help", "tail"} {
			term := s.terminal()
			term.Stdout = new(fullOutput)
			if code := term.execute(ctx, append(words(name), "--data", s.dir)); code != exitError || ctx.Err() != nil {
				t.Errorf("%s ends with %d: %v", name, code, ctx.Err())
			}
		}
		if got := s.run("account", "--json"); strings.Contains(got, `"words_saved":true`) {
			t.Errorf("the words count as saved: %s", got)
		}
	})
}
