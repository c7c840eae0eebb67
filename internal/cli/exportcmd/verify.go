package exportcmd

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/localfile"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
)

// Verify makes "demes chat verify".
func Verify(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "verify FILE",
		Short: "Check that an exported chat is unchanged",
		Long: `Check that no message was changed or left out in a file that demes chat export
has saved. That needs no account and no running node. FILE may be the folder of
an unpacked ZIP. "-" reads the file from standard input.`,
		Args: cmdline.Needs("a file"),
		RunE: func(_ *cobra.Command, args []string) error {
			return checkTranscript(&p.Console, localfile.Path(args[0]))
		},
	}
	p.AddJSONFlag(command)
	return command
}

// readTranscript verifies a file, a folder, or standard input.
func readTranscript(c *console.Console, name string) (*transcript.Transcript, error) {
	from := c.Stdin
	if name != console.FromInput {
		if info, err := os.Stat(name); err == nil && info.IsDir() {
			m, err := transcript.VerifyFolder(os.DirFS(name))
			return m, explain(name, err)
		}
		file, err := os.Open(name)
		if err != nil {
			return nil, localfile.Unreadable(name, err, advice)
		}
		defer func() { _ = file.Close() }()
		if info, err := file.Stat(); err == nil && kindOf(name) != "zip" && info.Size() > 2*transcript.MaxFile { // UTF-16 takes twice the bytes
			return nil, transcript.Problem(transcript.ErrTooLarge)
		}
		from = file
	}
	m, err := transcript.Verify(from)
	return m, explain(name, err)
}

const advice = "Choose a file that demes chat export has saved."

// explain converts the result of a verification into an error for the user, or nil.
func explain(name string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, transcript.ErrUnread):
		return localfile.Unreadable(name, err, advice)
	}
	return transcript.Problem(err)
}

// checkTranscript verifies a file that demes chat export has written, and says who vouches for it.
func checkTranscript(c *console.Console, name string) error {
	m, err := readTranscript(c, name)
	if err != nil {
		return err
	}
	if c.JSON {
		c.PrintJSON(verdictOn(m))
		return nil
	}
	first, last, hidden := m.Range()
	c.Printf("%s: messages %d to %d, complete and in their order. Blacked out or deleted: %d.\n", console.Plain(m.Title), first, last, hidden)
	for _, lacks := range m.Gaps() {
		c.Printf("%s\n", console.Plain(lacks))
	}
	signed := "all of it"
	if m.HasStatements() {
		signed = "the numbered messages"
		c.Printf("Anybody can have written or changed what is marked as not proven.\n")
	}
	for _, signer := range m.Signers {
		c.Printf("  %s signed %s on %s. Account %s\n", console.Plain(signer.Name), signed, signer.At.Format("2006-01-02 15:04 UTC"), signer.Account)
	}
	if len(m.Signers) == 0 {
		c.Printf("Nobody has signed where it ends: messages after %d may have been cut off.\n", last)
	}
	if n := m.Unproven(); n > 0 {
		c.Printf("That %d entries had no effect is only what the file says: nobody has signed it.\n", n)
	}
	c.Printf("%s", vouchedChanges(m))
	for _, witness := range m.Witnesses() {
		c.Printf("  %s wrote after message %d, which proves the order up to there. Account %s\n", console.Plain(witness.Name), witness.Position, witness.Account)
	}
	c.Printf("Only the accounts prove who somebody is: names can be chosen freely.\n")
	c.Printf("The title is not proven: anybody can change it in the file.\n")
	c.Printf("Signatures do not show whether an edit, a vote, a reaction or a note of what is missing was taken out.\n")
	return nil
}

// verdictOn is what verify --json says of a genuine file.
func verdictOn(m *transcript.Transcript) map[string]any {
	signers, witnesses := []any{}, []any{}
	for _, s := range m.Signers {
		signers = append(signers, map[string]any{"name": s.Name, "account": s.Account, "at": s.At.Format(time.RFC3339), "changes": s.Changes})
	}
	for _, w := range m.Witnesses() {
		witnesses = append(witnesses, map[string]any{"name": w.Name, "account": w.Account, "position": w.Position})
	}
	first, last, hidden := m.Range()
	return map[string]any{
		"chat": m.Chat, "title": m.Title, "from": first, "to": last, "hidden": hidden, "unproven": m.Unproven(),
		"signers": signers, "witnesses": witnesses, "gaps": append([]string{}, m.Gaps()...), "not_proven": m.NotProven(),
	}
}

// vouchedChanges says how far the notices about members and settings in a file are proven.
func vouchedChanges(m *transcript.Transcript) string {
	var names []string
	for _, signer := range m.Signers {
		if signer.Changes {
			names = append(names, console.Plain(signer.Name))
		}
	}
	count := fmt.Sprintf("Lines about members and settings: %d. ", len(m.Changes))
	if len(names) > 0 {
		return count + "Signed as true and complete by " + strings.Join(names, ", ") + ".\n"
	}
	return count + "Who came and went, and that no such line is missing, is only what the file says: nobody has signed it.\n"
}
