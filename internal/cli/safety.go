package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/identity"
)

func safetyCommand(p *program) *cobra.Command {
	var qr bool
	command := &cobra.Command{
		Use:   "safety [NAME]",
		Short: "Show the safety number you share with a member",
		Long: `Show the safety number that you share with a member. Compare it when you meet or
talk on the phone. If both of you see the same 60 digits, each of you has the
other's real account: mark the member as verified with demes verify.

Without a name, list the members and whether you have verified them.`,
		Args: takesOne("name"),
	}
	addQRFlag(command, &qr)
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		if len(t.args) == 0 {
			return t.showVerified(ctx)
		}
		who, err := choosePerson(t.chat, t.args[0])
		if err != nil {
			return err
		}
		safety, err := client.Get[demes.SafetyView](ctx, t.node, t.inChat("safety", who.Account))
		if err != nil {
			return err
		}
		t.answer(safety, "%s: %s\n%s", plain(safety.Name), verification(safety), inLines(safety.Digits))
		if !qr {
			return nil
		}
		number, err := identity.ReadSafety(safety.Digits)
		if err != nil {
			return err
		}
		return t.drawQR(number.QR())
	})
}

// showVerified lists the other people in a chat.
func (t *task) showVerified(ctx context.Context) error {
	rows := [][]string{{"NAME", "VERIFIED"}}
	all := []demes.SafetyView{}
	for _, m := range otherPeople(t.chat) {
		safety, err := client.Get[demes.SafetyView](ctx, t.node, t.inChat("safety", m.Account))
		if err != nil {
			return err
		}
		rows = append(rows, []string{m.Name, verification(safety)})
		all = append(all, safety)
	}
	t.answerTable(map[string][]demes.SafetyView{"safety": all}, rows)
	return nil
}

func verification(v demes.SafetyView) string {
	switch {
	case v.Verified:
		return "verified"
	case v.Changed:
		return "has a new device; compare the safety number again"
	}
	return "not verified"
}

// inLines writes the twelve groups of a safety number, four on each line.
func inLines(digits string) string {
	const line = 4 * len("12345 ")
	out := ""
	for len(digits) > line {
		out += "  " + digits[:line-1] + "\n"
		digits = digits[line:]
	}
	return out + "  " + digits + "\n"
}

func verifyCommand(p *program) *cobra.Command {
	var undo bool
	command := &cobra.Command{
		Use:   "verify NAME | verify FILE",
		Short: "Mark a member as verified, or check a file that proves itself",
		Long: `Mark a member as verified. First compare the safety number that you share: see
demes member safety.

With a file that demes chat export has saved, check that no message in it was changed
or left out. That needs no account and no running node. "-" reads the file from
standard input.`,
		Args: needs("a name or a file"),
	}
	command.Flags().BoolVar(&undo, "undo", false, "remove the mark")
	p.chatCommand(command, func(ctx context.Context, t *task) error {
		who, err := choosePerson(t.chat, t.args[0])
		if err != nil {
			return err
		}
		if isExport(localPath(t.args[0])) {
			return usageError{fmt.Errorf("%s is both a member and an export; put ./ before the file, or use the member's id, %s", inQuotes(t.args[0]), short(who.Account))}
		}
		var safety demes.SafetyView
		if err := t.node.Call(ctx, "PUT", t.inChat("safety", who.Account), map[string]bool{"verified": !undo}, &safety); err != nil {
			return err
		}
		t.answer(safety, "%s: %s\n", plain(safety.Name), verification(safety))
		return nil
	})
	member := command.RunE
	command.RunE = func(cmd *cobra.Command, args []string) error {
		return p.verifyMemberOrFile(args[0], func() error { return member(cmd, args) })
	}
	return command
}

// otherPeople lists the people in a chat except the user, each with one device.
func otherPeople(chat demes.ChatView) (people []demes.MemberView) {
	seen := map[string]bool{ownAccount(chat): true}
	for _, m := range chat.Members {
		if !seen[m.Account] && !m.Keeper {
			people = append(people, m)
		}
		seen[m.Account] = true
	}
	return people
}

// ownAccount returns the account of this device in a chat.
func ownAccount(chat demes.ChatView) string {
	for _, m := range chat.Members {
		if m.Device == chat.Me {
			return m.Account
		}
	}
	return ""
}

// choosePerson finds another person in a chat by name, or by the start of an id.
func choosePerson(chat demes.ChatView, wanted string) (demes.MemberView, error) {
	me := ownAccount(chat)
	people := only(chat.Members, func(m demes.MemberView) bool { return m.Account != me && !m.Keeper })
	if len(people) == 0 {
		return demes.MemberView{}, demes.Problem(demes.CodeUnknownMember, "You are the only member of this chat", "Invite others with demes invite.")
	}
	return personAmong(people, wanted, "other member")
}
