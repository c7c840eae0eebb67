package cli

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/spf13/cobra"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"

	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/invitecmd"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/platform/keystore"
	"github.com/demes-chat/demes/internal/text/pasted"
	"github.com/demes-chat/demes/internal/wire"
)

// savedAs returns a text as editors and shells save it.
func savedAs(text string) map[string]string {
	all := map[string]string{}
	for name, e := range map[string]encoding.Encoding{
		"UTF-8": unicode.UTF8, "UTF-8 with BOM": unicode.UTF8BOM,
		"UTF-16LE": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), "UTF-16BE": unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	} {
		for ends, end := range map[string]string{"LF": "\n", "CRLF": "\r\n", "CR": "\r"} {
			all[name+", "+ends], _ = e.NewEncoder().String(strings.ReplaceAll(text, "\n", end))
		}
	}
	return all
}

// refusedEncodings are those that standard input may not have, by the words that name them in the refusal.
var refusedEncodings = map[string]encoding.Encoding{
	"Windows-1252": charmap.Windows1252, "older encoding": charmap.CodePage850, "UTF-32": utf32.UTF32(utf32.LittleEndian, utf32.UseBOM),
	"without a byte order mark": unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM),
}

func reading(input string) *console.Console {
	return &console.Console{Stdin: strings.NewReader(input), Stderr: io.Discard}
}

func TestAMessageIsSentAsCleanText(t *testing.T) {
	for form, input := range savedAs("Grüße\n\nam See 🎉\n") {
		if got, err := reading(input).ReadMessage([]string{console.FromInput}); got != "Grüße\n\nam See 🎉" || err != nil {
			t.Errorf("%s: %q, %v", form, got, err)
		}
	}
	for cause, e := range refusedEncodings {
		input, _ := e.NewEncoder().String("Grüße")
		if _, err := reading(input).ReadMessage([]string{console.FromInput}); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%q: %v, want %q", input, err, cause)
		}
	}
}

const typedPassphrase = "Grüße am See"

// unlockWith locks a profile with one passphrase, and opens it with what standard input has.
func unlockWith(t *testing.T, set, input string) error {
	t.Helper()
	dir := t.TempDir()
	if _, err := (keystore.Passphrase{Text: set}).Key(dir, true); err != nil {
		t.Fatal(err)
	}
	got, err := reading(input).PassphraseFor(t.Context(), func() (string, error) { return dir, nil }, true)
	if err != nil {
		return err
	}
	return keystore.TryPassphrase(dir, got)
}

// asBytes returns the passphrase that the first two releases made of a file.
func asBytes(input string) string {
	line, _, _ := strings.Cut(input, "\n")
	return string([]rune(strings.TrimSuffix(line, "\r")))
}

func TestAPassphraseOpensHoweverItsFileWasSaved(t *testing.T) {
	for form, input := range savedAs(typedPassphrase + "\n") {
		if got, err := reading(input).NewPassphrase(t.Context(), "passphrase", true); got != typedPassphrase || err != nil {
			t.Errorf("a new one in %s: %q, %v", form, got, err)
		}
		for _, set := range []string{typedPassphrase, asBytes(input)} {
			if err := unlockWith(t, set, input); err != nil {
				t.Errorf("set as %q, read from %s: %v", set, form, err)
			}
		}
	}
}

func TestAPassphraseInARefusedEncodingOpensOnlyWhatWasSealedUnderItsBytes(t *testing.T) {
	for cause, e := range refusedEncodings {
		input, _ := e.NewEncoder().String(typedPassphrase + "\r\n")
		if err := unlockWith(t, asBytes(input), input); err != nil {
			t.Errorf("set and read as %q: %v", input, err)
		}
		_, asNew := reading(input).NewPassphrase(t.Context(), "passphrase", true)
		for _, err := range []error{asNew, unlockWith(t, typedPassphrase, input)} {
			if err == nil || !strings.Contains(err.Error(), cause) {
				t.Errorf("%q: %v, want %q", input, err, cause)
			}
		}
	}
}

func sampleLink(secret byte) string {
	id := bytes.Repeat([]byte{0xfb, 0xef, 0xbe, 0xfb}, 8) // with many hyphens
	return wire.PutLink(&wire.Link{
		Chat: id, Account: id, Secret: bytes.Repeat([]byte{secret}, 16), Contacts: []*wire.Contact{{Device: id}}, NotAfterMs: 1 << 40, Suite: 1,
	})
}

func TestALinkIsReadFromAllOfStandardInput(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		link := sampleLink(1)
		for form, input := range savedAs("Ann invites you to “Hike”.\n\n" + link[:72] + "\n" + link[72:] + "\n\nSee you\n") {
			text, err := reading(input).ReadLink(t.Context(), console.FromInput)
			if got, _ := invitecmd.SplitTarget(text); got != link {
				t.Errorf("%s: %q, %v", form, text, err)
			}
		}
		if text, err := reading("Gr\xfc\xdfe \x84"+link+"\x93\r\n").ReadLink(t.Context(), console.FromInput); !console.HoldsLink(text) {
			t.Errorf("in Windows-1252: %q, %v", text, err)
		}
		if text, _ := reading(link+"\n"+sampleLink(2)+"\n").ReadLink(t.Context(), console.FromInput); console.HoldsLink(text) {
			t.Error("the second of two links was not noticed")
		}
		if _, err := reading(strings.Repeat("more\n", pasted.MaxText)).ReadLink(t.Context(), console.FromInput); err == nil || !strings.Contains(err.Error(), "too long") {
			t.Errorf("a book: %v", err)
		}
		for _, line := range []string{link, "nonsense"} {
			open, other := io.Pipe()
			go func() { _, _ = io.WriteString(other, line+"\n") }()
			if text, err := (&console.Console{Stdin: open}).ReadLink(t.Context(), console.FromInput); text != line || err != nil {
				t.Errorf("from an input that stays open: %q, %v", text, err)
			}
			_ = other.Close()
		}
	})
}

func TestRunReadsPassphraseAndLinksInTurn(t *testing.T) {
	term := newTerminal()
	term.Data, term.Stdin = t.TempDir(), strings.NewReader("\ufeffcorrect horse\r\nlocalhost:3000\r\ndemes://device#x\r\n")
	cfg, err := term.configure(t.Context(), runFlags{passphrase: console.FromInput, join: console.FromInput, link: console.FromInput})
	if err != nil || cfg.Passphrase != "correct horse" || cfg.Join.Address != "localhost:3000" || cfg.Enrol.Link != "demes://device#x" {
		t.Errorf("%+v, %v", cfg, err)
	}
}

func TestALinkThatTheShellHasSplitIsOneArgument(t *testing.T) {
	link := sampleLink(1)
	at := strings.Index(link[20:], "--") + 20
	pieces := []string{link[:at], link[at : at+50], link[at+50:]}
	for _, command := range [][]string{{"join"}, {"open"}, {"run", "--join"}, {"--join"}, {"--profile", "two", "join", "Come:"}} {
		got := cmdline.MendLink(newTerminal().command(), slices.Concat(command, pieces, []string{"--verbose"}))
		if want := slices.Concat(command, []string{strings.Join(pieces, " "), "--verbose"}); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if message := append([]string{"send"}, pieces...); !slices.Equal(cmdline.MendLink(newTerminal().command(), message), message) {
		t.Error("a message was changed")
	}
}

func TestExplorerMayStartTheProgram(t *testing.T) {
	if cobra.MousetrapHelpText != "" {
		t.Errorf("on Windows, a double-click only shows %q", cobra.MousetrapHelpText)
	}
}
