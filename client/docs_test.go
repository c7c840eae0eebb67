package client_test

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// fromPage writes the one program in a language that docs/api.md has into a file.
func fromPage(t *testing.T, language, name string) string {
	page := strings.ReplaceAll(string(must(os.ReadFile("../docs/api.md"))(t)), "\r\n", "\n")
	found := regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(page, -1)
	if len(found) != 1 {
		t.Fatalf("docs/api.md has %d programs in %s, want one", len(found), language)
	}
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(found[0][1]), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestTheGoBotOfTheManualAnswersPing(t *testing.T) {
	longtest.Only(t)
	t.Parallel()
	program := filepath.Join(t.TempDir(), "ping.exe")
	if out, err := exec.Command("go", "build", "-o", program, fromPage(t, "go", "ping.go")).CombinedOutput(); err != nil {
		t.Fatalf("build the bot: %v\n%s", err, out)
	}
	newStage(t).playPing(program)
}

func TestThePythonBotOfTheManualAnswersPing(t *testing.T) {
	longtest.Only(t)
	if exec.Command("python3", "--version").Run() != nil {
		t.Skip("python3 is missing")
	}
	t.Parallel()
	s := newStage(t)
	s.playPing("python3", fromPage(t, "python", "ping.py"), s.folder)
}

// playPing runs a bot, and checks that it answers each new ping once, also after a restart of its node and
// without a host, and none from before it joined.
func (s *stage) playPing(program string, args ...string) {
	old := s.say("ping")
	bot := exec.CommandContext(s.ctx, program, args...)
	bot.Env, bot.Stderr = os.Environ(), s.t.Output()
	for name, value := range s.home {
		bot.Env = append(bot.Env, name+"="+value)
	}
	out := must(bot.StdoutPipe())(s.t)
	s.check(bot.Start())
	defer func() { _, _ = bot.Process.Kill(), bot.Wait() }()
	if line, err := bufio.NewReader(out).ReadString('\n'); strings.TrimSpace(line) != "listening" {
		s.t.Fatalf("the bot says %q, %v", line, err)
	}
	answered := func(ping demes.EventID) demes.EventID {
		s.Until("the bot answers", func() bool { return s.replies(ping, "pong") > 0 })
		return ping
	}
	other, first := s.say("hello"), answered(s.say("ping"))
	s.check(s.ada.React(s.ctx, s.chat, first, "👍", true))
	s.hangUp()
	s.bot.Kill()
	missed := s.ada.Say(s.chat, "ping")
	s.bot.Start()
	s.serve()
	answered(missed)
	last := answered(s.say("ping"))
	s.wantPongs(map[demes.EventID]int{old: 0, other: 0, first: 1, missed: 1, last: 1})

	s.chat = s.ada.Found("Swans")
	s.check(s.ada.SetSettings(s.ctx, s.chat, demes.SettingsChange{History: new(true)}))
	history := s.ada.Say(s.chat, "ping")
	s.Settle(s.chat, history, s.ada)
	s.bot.Enter(s.ada.Link(s.chat))
	s.Until("the bot's node has the history", func() bool {
		m, _ := s.bot.FindMessage(s.ctx, s.chat, history)
		return m.Text == "ping"
	})
	s.wantPongs(map[demes.EventID]int{history: 0, answered(s.say("ping")): 1})

	restore := s.loseHost()
	unsettled := answered(s.ada.Say(s.chat, "ping"))
	restore()
	s.wantPongs(map[demes.EventID]int{unsettled: 1, answered(s.say("ping")): 1})
}

func (s *stage) wantPongs(counts map[demes.EventID]int) {
	s.t.Helper()
	for message, want := range counts {
		if got := s.replies(message, "pong"); got != want {
			s.t.Errorf("message %d has %d answers, want %d", message.Seq, got, want)
		}
	}
}
