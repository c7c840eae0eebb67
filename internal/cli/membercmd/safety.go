package membercmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/identity"
)

// Safety makes "demes member safety".
func Safety(p *task.Program) *cobra.Command {
	var qr bool
	command := &cobra.Command{
		Use:   "safety [NAME]",
		Short: "Show the safety number you share with a member",
		Long: `Show the safety number that you share with a member. Compare it when you meet or
talk on the phone. If both of you see the same 60 digits, each of you has the
other's real account: mark the member as verified with demes member verify.

Without a name, list the members and whether you have verified them.`,
		Args: cmdline.AtMostOne("name"),
	}
	cmdline.AddQRFlag(command, &qr)
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		if len(t.Args) == 0 {
			return showVerified(ctx, t)
		}
		who, err := choose.Person(t.Chat, t.Args[0])
		if err != nil {
			return err
		}
		safety, err := client.Get[demes.SafetyView](ctx, t.Node, t.InChat("safety", who.Account))
		if err != nil {
			return err
		}
		t.PrintResult(safety, "%s: %s\n%s", console.Plain(safety.Name), wording.Verification(safety), inLines(safety.Digits))
		if !qr {
			return nil
		}
		number, err := identity.ReadSafety(safety.Digits)
		if err != nil {
			return err
		}
		return t.DrawQR(number.QR())
	})
}

// showVerified lists the other people in a chat.
func showVerified(ctx context.Context, t *task.Task) error {
	rows := [][]string{{"NAME", "VERIFIED"}}
	all := []demes.SafetyView{}
	for _, m := range choose.OtherPeople(t.Chat) {
		safety, err := client.Get[demes.SafetyView](ctx, t.Node, t.InChat("safety", m.Account))
		if err != nil {
			return err
		}
		rows = append(rows, []string{m.Name, wording.Verification(safety)})
		all = append(all, safety)
	}
	t.PrintResultTable(map[string][]demes.SafetyView{"safety": all}, rows)
	return nil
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

// Verify makes "demes member verify".
func Verify(p *task.Program) *cobra.Command {
	var undo bool
	command := &cobra.Command{
		Use:   "verify NAME",
		Short: "Mark a member as verified",
		Long: `Mark a member as verified. First compare the safety number that you share: see
demes member safety.`,
		Args: cmdline.Needs("a name"),
	}
	command.Flags().BoolVar(&undo, "undo", false, "remove the mark")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		who, err := choose.Person(t.Chat, t.Args[0])
		if err != nil {
			return err
		}
		var safety demes.SafetyView
		if err := t.Node.Call(ctx, "PUT", t.InChat("safety", who.Account), map[string]bool{"verified": !undo}, &safety); err != nil {
			return err
		}
		t.PrintResult(safety, "%s: %s\n", console.Plain(safety.Name), wording.Verification(safety))
		return nil
	})
}
