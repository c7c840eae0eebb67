package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/invitecmd"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/longtest"
)

// atTerminal runs a dialogue on a pseudo-terminal. Each of the inputs is entered once the text
// before it is shown. It returns what was shown, and fails if input is left for the shell.
func atTerminal(t *testing.T, dialogue func(*console.Console), shownThenEntered ...string) string {
	t.Helper()
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skip("there are no pseudo-terminals here:", err)
	}
	defer keyboard.Close()
	number, err := unix.IoctlGetInt(int(keyboard.Fd()), unix.TIOCGPTN)
	if err = errors.Join(err, unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0)); err != nil {
		t.Fatal(err)
	}
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	var screen lockedBuffer
	shown, ended := make(chan struct{}), make(chan struct{})
	go func() { _, _ = io.Copy(&screen, keyboard); close(shown) }()
	go func() { dialogue(&console.Console{Stdin: terminal, Stderr: terminal}); close(ended) }()
	for i := 0; i < len(shownThenEntered); i += 2 {
		waitFor(t, "the prompt", shownThenEntered[i], screen.String)
		_, _ = keyboard.WriteString(shownThenEntered[i+1])
	}
	<-ended
	if mode, err := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS); err != nil || mode.Lflag&unix.ECHO == 0 {
		t.Errorf("the terminal stays without echo (%v)", err)
	}
	_, err = term.MakeRaw(int(terminal.Fd())) // as a shell reads
	if left, failed := unix.IoctlGetInt(int(terminal.Fd()), unix.TIOCINQ); err != nil || failed != nil || left > 0 {
		t.Errorf("input is left for the shell (%v)", errors.Join(err, failed))
	}
	_ = terminal.Close()
	<-shown
	return screen.String()
}

func TestPromptsReadAllOfAPaste(t *testing.T) {
	longtest.OrRace(t)
	words, _ := identity.Phrase([]byte("thirty-two bytes make an account"))
	columns := strings.ReplaceAll(wording.InColumns(words), "\n", "\r")
	half := strings.Index(columns, "13.")
	for name, script := range map[string][]string{
		"at once":             {"24 words: ", columns},
		"with CRLF and prose": {"24 words: ", "My words:\r\n" + strings.ReplaceAll(columns, "\r", "\r\n") + "\r\nKeep them safe.\r\n"},
		"in two goes":         {"24 words: ", columns[:half], "fewer than 24", columns[half:]},
		"with corrections":    {"24 words: ", "oops\x15zoo zoo\x17\x17é\x7f" + columns},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			screen := atTerminal(t, func(c *console.Console) {
				text, err := c.ReadWords(t.Context(), false)
				if seed, _ := identity.ReadPhrase(text); string(seed) != "thirty-two bytes make an account" {
					t.Errorf("read %q, %v", text, err)
				}
				if name, err := c.AskName(t.Context(), "zoe"); name != "Zoë" {
					t.Errorf("the name is %q, %v", name, err)
				}
			}, append(script, "Your name", "Zoë\r")...)
			if strings.Contains(screen, words[7]) || !strings.Contains(screen, "Zoë") {
				t.Errorf("the terminal shows %q; want the name, and no words", screen)
			}
		})
	}
	t.Run("a link", func(t *testing.T) {
		t.Parallel()
		link := sampleLink(1)
		atTerminal(t, func(c *console.Console) {
			text, err := c.ReadLink(t.Context(), console.FromInput)
			if got, _ := invitecmd.SplitTarget(text); got != link {
				t.Errorf("read %q, %v", text, err)
			}
		}, "Link: ", "Ann invites you.\r\r> "+link[:70]+"\r> "+link[70:]+"\r\rSee you\r")
	})
	t.Run("a passphrase", func(t *testing.T) {
		t.Parallel()
		atTerminal(t, func(c *console.Console) {
			if got, err := c.NewPassphrase(t.Context(), "new passphrase", false); got != "Grüße am See" || err != nil {
				t.Errorf("read %q, %v", got, err)
			}
		}, "New passphrase: ", "Grüße am See\r\nGru\u0308ße am See\r\nand half a line")
	})
	t.Run("given up", func(t *testing.T) {
		t.Parallel()
		atTerminal(t, func(c *console.Console) {
			if text, err := c.ReadWords(t.Context(), false); text != "zoo\n\n" || err != nil {
				t.Errorf("after an empty line: %q, %v", text, err)
			}
			if _, err := c.ReadLink(t.Context(), console.FromInput); !errors.Is(err, context.Canceled) {
				t.Errorf("after Ctrl-C: %v", err)
			}
		}, "24 words: ", "zoo\r", "fewer than 24", "\r", "Link: ", "demes\x03rest")
	})
}

func TestEnterAcceptsAnOfferAndNonsenseIsNoAnswer(t *testing.T) {
	longtest.OrRace(t)
	for typed, want := range map[string][2]bool{"\r": {true, true}, "No\r": {false, true}, "ls\r": {}, "\x04": {}} {
		t.Run(fmt.Sprintf("%q", typed), func(t *testing.T) {
			t.Parallel()
			atTerminal(t, func(c *console.Console) {
				if yes, answered, err := c.Offer(t.Context(), "It is free.\nTea?"); err != nil || [2]bool{yes, answered} != want {
					t.Errorf("yes is %v and answered is %v, want %v: %v", yes, answered, want, err)
				}
			}, "Tea? [Y/n] ", typed)
		})
	}
}
