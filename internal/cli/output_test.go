package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"image"
	"image/png"
	"maps"
	"os"
	"path/filepath"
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

// sampleArguments make each command work in the scene of the test below. Most need none.
var sampleArguments = map[string]string{
	"new": "--notes", "join": "localhost:x", "send": "hi", "search": "quack", "verify": "m.html",
	"message thread": "1", "message star": "1", "message trace": "1", "message receipts": "1", "message react": "1 👍", "message pin": "1",
	"message edit": "1 quacks", "message delete": "4", "message poll": "Tea? yes no", "message vote": "2 1", "message close-poll": "2",
	"file save": "a.txt -o new.txt", "file drop": "a.txt --dry-run", "node make-room": "--older-than 90d", "node drop-chat": "none --yes",
	"app send": "checklist", "app updates": "5", "app update": "5 {}",
	"chat export": "new.html", "chat verify": "m.html", "chat import": "old.txt", "chat rename": "Geese", "chat picture": "a.png", "chat save-picture": "new.png",
	"chat continue": "--yes", "chat join-them": "--yes", "chat clear": "--yes", "chat delete": "--yes", "chat notify": "all",
	"chat invites cancel": "none", "chat joins cancel": "none",
	"member add": "Bo", "member remove": "Bo", "member block": "Bo", "member unblock": "Bo", "member knocks admit": "Bo", "member knocks refuse": "Bo",
	"member role": "Bo admin", "member verify": "Bo",
	"account rename": "Anna", "account picture": "a.png", "account export": "new.account -", "account import": "old.account -", "account recover": "-",
	"account backup save": "new.backup -", "account backup schedule": "daily backups -",
	"device confirm": "--code 123456", "device rename": "none x", "device revoke": "none", "device browsers forget": "none", "device push off": "none",
	"device": "add", "node passphrase": "remove -", "node passphrase set": "-", // alone, the first two print their help
	"call join": "-c none", // a call needs real sockets
}

// refusedInScene lists the commands that cannot succeed in that scene, by what it lacks. All others have to: a refusal
// prints nothing, and so tests nothing.
var refusedInScene = map[string][]string{
	"a call":             {"call join", "call leave", "call decline", "call mute", "call unmute"},
	"a server":           {"node setup-link", "node home-chat", "node drop-chat", "node renew-certificate"},
	"a key store":        {"node lock", "node passphrase", "node passphrase set", "node passphrase change", "node passphrase remove"},
	"another device":     {"device confirm", "device rename", "device revoke", "device pair", "device browsers forget", "device push off"},
	"a guest":            {"join", "chat invites cancel", "chat joins cancel", "member knocks admit", "member knocks refuse"},
	"a split":            {"chat join-them"},
	"a way to the world": {"node doctor"},
}

// jsonCommands returns the names of all commands that have --json. Those that take away what others need come last.
func jsonCommands() (names []string) {
	last := []string{"chat clear", "member remove", "chat anew", "chat leave", "chat delete", "device renew", "node stop"}
	for _, top := range new(program).command().Commands() {
		for _, command := range append([]*cobra.Command{top}, below(top)...) {
			name := strings.TrimPrefix(command.CommandPath(), "demes ")
			if command.Flag("json") != nil && !slices.Contains(last, name) {
				names = append(names, name)
			}
		}
	}
	return append(names, last...)
}

func TestEveryCommandPrintsJSONAndReportsLostOutput(t *testing.T) {
	longtest.OrRace(t)
	const passphrase = "a long passphrase of ducks\n"
	refused := slices.Concat(slices.Collect(maps.Values(refusedInScene))...)
	t.Chdir(t.TempDir())
	inScene(t, func(t *testing.T, s *scene) {
		chat := s.Group("Ducks", s.ann, s.Add("Bo"))
		var picture bytes.Buffer
		s.must(png.Encode(&picture, image.NewGray(image.Rect(0, 0, 8, 8))))
		for name, content := range map[string]string{"a.txt": "a", "a.png": picture.String(), "old.txt": "13/01/2000, 09:00 - Cy: hi"} {
			s.must(os.WriteFile(name, []byte(content), 0o600))
		}
		s.must(os.Mkdir("backups", 0o700))
		for _, line := range []string{"send quack", "message poll Lunch? yes no", "send --file a.txt", "send oops", "app send checklist", "chat export m.html"} {
			s.run(words(line)...)
		}
		s.tell(passphrase, words("account export old.account -")...)
		var account struct{ Words []string }
		s.must(json.Unmarshal([]byte(s.run("account", "words", "--json")), &account))

		run := func(term *terminal, name, flag string) int {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second) // for those that follow
			defer cancel()
			made, _ := filepath.Glob("new.*") // the pattern is valid
			for _, file := range made {
				s.must(os.Remove(file))
			}
			input, dir := passphrase, s.dir
			switch name {
			case "account recover":
				input, dir = strings.Join(account.Words, " "), t.TempDir()
			case "account import":
				dir = t.TempDir()
			case "chat leave", "chat delete": // starting anew has made a second one
				flag += " -c " + chat.String()
			}
			term.Stdin = strings.NewReader(input)
			return term.execute(ctx, append(words(name+" "+sampleArguments[name]+flag), "--data", dir))
		}
		for _, name := range jsonCommands() {
			s.rest()
			term := s.terminal()
			want := exitOK
			if slices.Contains(refused, name) {
				want = exitError
			}
			if code := run(term, name, " --json"); code != want {
				t.Errorf("%s --json ends with %d, want %d: %s", name, code, want, term.err.String())
			}
			for line := range strings.Lines(term.out.String()) {
				if !json.Valid([]byte(line)) {
					t.Errorf("%s --json prints %q", name, line)
				}
			}
			for _, flag := range []string{"", " --json"} {
				term, full := s.terminal(), new(fullOutput)
				term.Stdout = full
				code := run(term, name, flag)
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
