package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/transcript"
	"github.com/demes-chat/demes/internal/platform/atomicfile"
)

// part says what demes chat export puts into a file.
type part struct {
	chat     string
	from, to uint64
	hide     []uint
	signed   bool
}

func exportCommand(p *program) *cobra.Command {
	var account string
	var part part
	command := &cobra.Command{
		Use:   "export FILE | export --account FILE [-]",
		Short: "Save a chat to a file that proves itself, or your account",
		Long: `Save a chat, or a part of it, to a file. FILE.html is a page that everybody can
read, FILE.jsonl is for programs. Anybody can check with demes verify that no
message in it was changed or left out, and needs no account for that. With
--signed, the devices of all members who are online sign that, too.

With --account, save your account to an encrypted file instead, which demes
import restores on another device. It contains who you are, whom you verified and
the list of your chats, but no messages. You choose a passphrase for the file. If
your profile has a passphrase, you are asked for that one first. "-" reads both
from standard input, one line each.`,
		Example: `  demes chat export minutes.html --from 41 --to 57 --hide 44,45 --signed
  demes verify minutes.html`,
		Args: func(cmd *cobra.Command, args []string) error {
			if account == "" {
				return needs("a file, or --account FILE")(cmd, args)
			}
			return optionalDash(cmd, args)
		},
	}
	flags := command.Flags()
	flags.StringVar(&account, "account", "", "the `FILE` to create for your account")
	flags.StringVarP(&part.chat, "chat", "c", "", "the `CHAT`: a part of its title, or the start of its id; not needed if you have only one")
	flags.Uint64Var(&part.from, "from", 0, "begin with the message that has this `NUMBER`")
	flags.Uint64Var(&part.to, "to", 0, "end with the message that has this `NUMBER`")
	flags.UintSliceVar(&part.hide, "hide", nil, "black out the messages with these `NUMBERS`")
	flags.BoolVar(&part.signed, "signed", false, "have it signed by the members who are online")
	return p.nodeCommand(command, func(ctx context.Context, t *task) error {
		if account != "" {
			return t.exportAccount(ctx, account)
		}
		return t.exportChat(ctx, localPath(t.args[0]), part)
	})
}

// requireFree returns an error if there is a file with this name.
func requireFree(file string) error {
	if _, err := os.Lstat(file); !errors.Is(err, fs.ErrNotExist) {
		return demes.Problem(demes.CodeBadInput, "The file "+file+" already exists", "Choose another name.")
	}
	return nil
}

// exportChat saves a part of a chat.
func (t *task) exportChat(ctx context.Context, file string, part part) error {
	kind := kindOf(file)
	if kind == "" {
		return demes.Problem(demes.CodeBadInput, "What kind of file do you want?", "Choose a name that ends with .html or .jsonl.")
	}
	if err := requireFree(file); err != nil {
		return err
	}
	list, err := t.chats(ctx)
	if err != nil {
		return err
	}
	if accepted := only(list.Chats, isAccepted); part.chat == "" && len(accepted) == 1 { // also one that the user has left
		part.chat = accepted[0].ID
	}
	if t.chat, err = t.findChat(ctx, list.Chats, part.chat); err != nil {
		return err
	}
	query := url.Values{"format": {kind}, "from": {fmt.Sprint(part.from)}, "to": {fmt.Sprint(part.to)}}
	if len(part.hide) > 0 {
		query.Set("hide", strings.ReplaceAll(strings.Trim(fmt.Sprint(part.hide), "[]"), " ", ","))
	}
	if part.signed {
		query.Set("signed", "true")
	}
	made, err := t.node.Export(ctx, t.chat.ID, query)
	if err != nil {
		return err
	}
	if err := atomicfile.Write(file, made); err != nil {
		return unwritable(file, err)
	}
	t.answer(struct{}{}, "%s\n", plain(file))
	m, err := transcript.Check(made)
	if err != nil {
		return nil // the node's release is newer, and the file is saved in any case
	}
	for _, lacks := range m.Gaps() {
		_, _ = fmt.Fprintln(t.stderr, plain(lacks))
	}
	if m.Unsettled != (transcript.Unsettled{}) && t.chat.WaitingText != "" {
		_, _ = fmt.Fprintf(t.stderr, "Export again when that has settled. The chat waits for %s.\n", plain(t.chat.WaitingText))
	}
	first, last, _ := m.Range()
	for _, n := range part.hide {
		if uint64(n) < first || uint64(n) > last {
			t.warn(fmt.Sprintf("The file has no message %d to black out", n), "Check the number before you pass the file on.")
		}
	}
	if part.from == 0 && part.to == 0 && m.Position != 0 {
		t.warnOfEarlier(ctx, m)
	}
	return nil
}

// warnOfEarlier says so if this device has messages from before the export of a whole chat.
func (t *task) warnOfEarlier(ctx context.Context, m *transcript.Minutes) {
	page, _ := t.node.Messages(ctx, t.chat.ID, fmt.Sprintf("before=%d&limit=1", m.Position+1)) // the file is saved in any case
	for _, earlier := range page.Messages {
		if at := earlier.Position; at != nil {
			_, _ = fmt.Fprintf(t.stderr, "Messages up to %d are from before you came back, and are not in this file. Export them with --to %[1]d.\n", *at)
		}
	}
}

// kindOf returns the format of an export that has this name, or nothing.
func kindOf(file string) string {
	return map[string]string{".html": "html", ".htm": "html", ".jsonl": "jsonl", ".ndjson": "jsonl"}[strings.ToLower(filepath.Ext(file))]
}

// verifyMemberOrFile checks the file that a word names, unless it names a member whom mark marks.
func (c *console) verifyMemberOrFile(word string, mark func() error) error {
	path := localPath(word)
	if path == fromInput || kindOf(path) != "" {
		return c.checkMinutes(path)
	}
	noMember := mark()
	if noMember == nil || errors.As(noMember, new(usageError)) {
		return noMember
	}
	info, missing := os.Stat(path)
	hasFolder, isFile := filepath.Base(path) != path, missing == nil && !info.IsDir()
	if err := c.checkMinutes(path); err == nil || hasFolder || isFile {
		return err
	}
	return noMember
}

// isExport reports whether there is an export at a path, genuine or not.
func isExport(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }()
	_, err = transcript.Verify(file)
	return !errors.Is(err, transcript.ErrNoExport)
}

// readMinutes verifies a file, or standard input.
func (c *console) readMinutes(name string) (*transcript.Minutes, error) {
	const advice = "Choose a file that demes chat export has saved."
	from := c.stdin
	if name != fromInput {
		file, err := os.Open(name)
		if err != nil {
			return nil, unreadable(name, err, advice)
		}
		defer func() { _ = file.Close() }()
		if info, err := file.Stat(); err == nil && info.Size() > 2*transcript.MaxFile { // UTF-16 takes twice the bytes
			return nil, transcript.Problem(transcript.ErrTooLarge)
		}
		from = file
	}
	m, err := transcript.Verify(from)
	if errors.Is(err, transcript.ErrUnread) {
		return nil, unreadable(name, err, advice)
	} else if err != nil {
		return nil, transcript.Problem(err)
	}
	return m, nil
}

// checkMinutes verifies a file that demes chat export has written, and says who vouches for it.
func (c *console) checkMinutes(name string) error {
	m, err := c.readMinutes(name)
	if err != nil {
		return err
	}
	if c.json {
		c.printJSON(verdictOn(m))
		return nil
	}
	first, last, hidden := m.Range()
	c.printf("%s: messages %d to %d, complete and in their order. Blacked out or deleted: %d.\n", plain(m.Title), first, last, hidden)
	for _, lacks := range m.Gaps() {
		c.printf("%s\n", plain(lacks))
	}
	for _, signer := range m.Signers {
		c.printf("  %s signed all of it on %s. Account %s\n", plain(signer.Name), signer.At.Format("2006-01-02 15:04 UTC"), signer.Account)
	}
	if n := m.Unproven(); n > 0 {
		c.printf("That %d entries had no effect is only what the file says: nobody has signed it.\n", n)
	}
	c.printf("%s", vouchedChanges(m))
	for _, witness := range m.Witnesses() {
		c.printf("  %s signed the order up to message %d. Account %s\n", plain(witness.Name), witness.Position, witness.Account)
	}
	c.printf("Only the accounts prove who somebody is: names can be chosen freely.\n")
	c.printf("The title is not proven: anybody can change it in the file.\n")
	c.printf("Signatures do not show whether an edit, a vote, a reaction or a note of what is missing was taken out.\n")
	return nil
}

// verdictOn is what verify --json says of a genuine file.
func verdictOn(m *transcript.Minutes) map[string]any {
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
		"signers": signers, "witnesses": witnesses, "gaps": append([]string{}, m.Gaps()...),
	}
}

// vouchedChanges says how far the lines about members and settings in a file are proven.
func vouchedChanges(m *transcript.Minutes) string {
	var names []string
	for _, signer := range m.Signers {
		if signer.Changes {
			names = append(names, plain(signer.Name))
		}
	}
	count := fmt.Sprintf("Lines about members and settings: %d. ", len(m.Changes))
	if len(names) > 0 {
		return count + "Signed as true and complete by " + strings.Join(names, ", ") + ".\n"
	}
	return count + "Who came and went, and that no such line is missing, is only what the file says: nobody has signed it.\n"
}
