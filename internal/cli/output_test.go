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
		"new": "--notes", "join": "localhost:x", "send": "hi", "thread": "1", "search": "quack", "star": "1", "trace": "1", "receipts": "1", "react": "1 👍",
		"pin-message": "1", "edit": "1 quacks", "delete": "4", "clear": "--yes", "get": "a.txt -o new.txt", "poll": "Tea? yes no", "claim": "2 1",
		"close-poll": "2", "app send": "checklist", "app updates": "5", "app update": "5 {}", "export": "new.html", "retitle": "Geese",
		"chat-picture": "a.txt", "save-picture": "new.png", "continue": "--yes", "join-them": "--yes", "delete-chat": "--yes", "add": "Bo", "remove": "Bo", "unblock": "Bo",
		"invites cancel": "none", "joins cancel": "none", "knocks admit": "Bo", "knocks refuse": "Bo", "role": "Bo admin", "verify": "m.html",
		"device": "add", "passphrase": "remove -", // alone, they print their help
		"notify": "all", "rename": "Anna", "picture": "a.txt", "device rename": "none x", "device revoke": "none", "browsers forget": "none", "push off": "none",
		"backup save": "a.txt -", "backup schedule": "daily a.txt -",
		"chat verify": "m.html", "account export": "a.txt -",
		"import-chat": "a.txt",
		"call join":   "-c none", // a call needs real sockets
	}
	last := []string{"clear", "remove", "leave", "delete-chat", "device renew", "stop"} // they take away what others need
	t.Chdir(t.TempDir())
	inScene(t, func(t *testing.T, s *scene) {
		s.Group("Ducks", s.ann, s.Add("Bo"))
		s.must(os.WriteFile("a.txt", []byte("a"), 0o600))
		for _, line := range []string{"send quack", "poll Lunch? yes no", "send --file a.txt", "send oops", "app send checklist", "export m.html"} {
			s.run(words(line)...)
		}
		var names []string
		var all []*cobra.Command // a verb is the same command as its spelling without a noun
		for _, top := range new(program).command().Commands() {
			all = append(append(all, top), below(top)...)
		}
		for _, command := range slices.DeleteFunc(all, isVerb) {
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

// isVerb reports whether a command is a verb that also works without its noun, or is below such a verb.
func isVerb(command *cobra.Command) bool {
	path := strings.Fields(command.CommandPath())
	for _, n := range nouns {
		if len(path) > 2 && n.make(new(program)).Name() == path[1] {
			return slices.ContainsFunc(n.verbs, func(v verb) bool { return v.name == path[2] && !v.nounOnly })
		}
	}
	return false
}

func TestACommandStopsWhenItsOutputIsLost(t *testing.T) {
	inScene(t, func(t *testing.T, s *scene) {
		s.ann.Say(s.ann.Found("Ducks"), "quack")
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for _, name := range []string{"words", "dissector", "help", "tail"} {
			term := s.terminal()
			term.Stdout = new(fullOutput)
			if code := term.execute(ctx, []string{name, "--data", s.dir}); code != exitError || ctx.Err() != nil {
				t.Errorf("%s ends with %d: %v", name, code, ctx.Err())
			}
		}
		if got := s.run("account", "--json"); strings.Contains(got, `"words_saved":true`) {
			t.Errorf("the words count as saved: %s", got)
		}
	})
}
