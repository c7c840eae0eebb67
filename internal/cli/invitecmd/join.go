package invitecmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/text/pasted"
)

// unansweredPollInterval is how often an unanswered join is polled. Such a join may wait for days.
const unansweredPollInterval = 2 * time.Second

// mailResponseTimeout is how long a member who is online may need to answer through a relay.
const mailResponseTimeout = 10 * time.Second

// Join makes "demes join".
func Join(p *task.Program) *cobra.Command {
	var wait bool
	command := p.NodeCommand(&cobra.Command{
		Use:   "join LINK|HOST:PORT|-",
		Short: "Join a chat with an invite link or an address",
		Long: `Join a chat with an invite link. "-" reads the link from standard input, which
keeps it out of the list of processes. There you can paste the whole message.

Without a link, you can ask to join at the address of a member's node:

  localhost:3000        a node on this machine, by the port of its page
  192.168.1.20:4001     a node in your local network, by its p2p port

The command ends when you have joined, or when that failed. If no member answers,
it ends with an error, but the node goes on trying until the link expires, also
after a restart: see demes chat joins.

If the chat has a mailbox, a terminal asks once whether DeMes may use it. Your
request then waits there, and you join when a member next opens DeMes.`,
		Args: cmdline.OrPasted(cmdline.Needs("a link or an address")),
	}, func(ctx context.Context, t *task.Task) error {
		target, err := t.ReadLink(ctx, strings.Join(t.Args, " "))
		if err != nil {
			return err
		}
		return joinChat(ctx, t, target, wait)
	})
	command.Flags().BoolVar(&wait, "wait", false, "also wait while no member answers")
	return command
}

// joinChat joins by a link or an address, and prints the progress. Without wait, it returns an error when no member answers.
func joinChat(ctx context.Context, t *task.Task, target string, wait bool) error {
	link, address := SplitTarget(target)
	if err := refuseKeepersLink(ctx, t, link); err != nil {
		return err
	}
	join, err := client.Post[demes.JoinView](ctx, t.Node, "/joins", map[string]string{"link": link, "address": address})
	if err != nil {
		return err
	}
	warnOfExpiry(ctx, t, join.Join)
	byMail, err := askGuest(ctx, t, join.Join)
	if err != nil {
		return err
	}
	if err := awaitJoin(ctx, t, join.Join, wait, byMail); err != nil {
		return explainRefusal(ctx, t, link, err)
	}
	warnOfMembersLink(ctx, t, link)
	return nil
}

// warnOfExpiry warns if the link of a join that goes on has expired by the local clock. Only the members decide that.
func warnOfExpiry(ctx context.Context, t *task.Task, id string) {
	join, err := client.Get[demes.JoinView](ctx, t.Node, client.Path("joins", id))
	hasExpired := err == nil && join.ExpiresAt != nil && join.ExpiresAt.Before(time.Now())
	if hasExpired && !hasEnded(join.State) && !t.JSON {
		t.Warn("By this computer's clock, the link expired on "+wording.Minute(*join.ExpiresAt), "Ask for a new one. DeMes tries it anyway, in case the clock is wrong.")
	}
}

// awaitJoin prints the progress of a join until it ends. Without wait, it also returns when no member answers.
func awaitJoin(ctx context.Context, t *task.Task, id string, wait, byMail bool) error {
	began := time.Now()
	for said := ""; ; {
		join, err := client.Get[demes.JoinView](ctx, t.Node, client.Path("joins", id))
		if err != nil {
			return err
		}
		mailMayHelp := byMail && time.Since(began) < mailResponseTimeout
		if wording.IsMailed(join) && !wait && !mailMayHelp {
			t.PrintResult(join, "")
			return demes.Problem(demes.CodeUnreachable, "Your request is in the mailbox. You can close DeMes", "To see how far it is: demes chat joins")
		}
		if join.Unanswered && !wait && !mailMayHelp {
			return task.WithAdvice(endJoin(t, join), "This node goes on trying until the link expires. To stop that: demes chat joins cancel "+wording.Short(join.Join))
		}
		if line := wording.JoinProgress(join); line != "" && line != said && !t.JSON {
			said = line
			t.Printf("%s\n", line)
		}
		if hasEnded(join.State) {
			return endJoin(t, join)
		}
		if len(join.AwaitedDevices) > 0 && join.Problem != nil && !wait {
			t.PrintResult(join, "")
			return demes.Problem(demes.CodeUnreachable, "This chat waits for your other device",
				"Start DeMes there. Only if it is lost: demes device revoke "+wording.Short(join.AwaitedDevices[0]))
		}
		pause := task.PollInterval
		if join.Unanswered || join.Mailed && !mailMayHelp {
			pause = unansweredPollInterval
		}
		if !timing.Sleep(ctx, pause) {
			return ctx.Err()
		}
	}
}

func hasEnded(state demes.JoinState) bool {
	return state == demes.JoinJoined || state == demes.JoinRefused || state == demes.JoinFailed
}

// endJoin prints how a join ended.
func endJoin(t *task.Task, join demes.JoinView) error {
	t.PrintResult(join, "")
	if join.State == demes.JoinJoined {
		return nil
	}
	for _, attempt := range join.Tried {
		if !t.JSON && attempt.Result != "" {
			_, _ = fmt.Fprintf(t.Stderr, "  %s: %s\n", console.Plain(attempt.Address), console.Plain(attempt.Result))
		}
	}
	if problem := join.Problem; problem != nil {
		return demes.Problem(problem.Code, problem.Title, problem.Detail)
	}
	return demes.Problem(demes.CodeRefused, "The members did not let you in", "Ask one of them for an invite link.")
}

// SplitTarget returns the link or the address in a text. If there is none, the text stands in
// for the link, and the node says what is wrong with it.
func SplitTarget(text string) (link, address string) {
	link, address, err := pasted.JoinTarget(text)
	if err != nil {
		return text, ""
	}
	return link, address
}

// Joins makes "demes chat joins".
func Joins(p *task.Program) *cobra.Command {
	command := p.NodeCommand(&cobra.Command{
		Use:   "joins",
		Short: "List the chats that you are waiting to join, and cancel that",
		Long: `List the joins that have not ended, and whom each is waiting for. A join goes on
by itself, also after a restart, until its link expires. To stop one, use
demes chat joins cancel.`,
		Args: cmdline.NoCommand,
	}, func(ctx context.Context, t *task.Task) error {
		list, err := client.Get[task.JoinList](ctx, t.Node, "/joins")
		if err != nil {
			return err
		}
		rows := [][]string{{"ID", "INVITED BY", "UNTIL", "STATE"}}
		for _, join := range list.Joins {
			until := "-"
			if join.ExpiresAt != nil {
				until = wording.Minute(*join.ExpiresAt)
			}
			rows = append(rows, []string{wording.Short(join.Join), cmp.Or(join.InvitedBy, "-"), until, wording.JoinSummary(join)})
		}
		t.PrintResultTable(list, rows)
		for _, join := range list.Failed {
			if !t.JSON && join.Problem != nil {
				t.Warn("Join "+wording.Short(join.Join)+" has ended: "+console.Plain(join.Problem.Title), console.Plain(join.Problem.Detail)+" "+wording.DismissJoin(join))
			}
		}
		return nil
	})
	command.AddCommand(cancelJoinCommand(p))
	return command
}

func cancelJoinCommand(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{
		Use:   "cancel ID",
		Short: "Stop waiting to join a chat",
		Long: `Stop waiting to join a chat. ID is the join's id, or the start of it, from
demes chat joins. If the members let you in all the same, your device leaves
again. For a join that has failed, this dismisses the notice.`,
		Args: cmdline.Needs("an id"),
	}, func(ctx context.Context, t *task.Task) error {
		list, err := client.Get[task.JoinList](ctx, t.Node, "/joins")
		if err != nil {
			return err
		}
		wanted := strings.ToUpper(strings.TrimSpace(t.Args[0]))
		fitting := slices.DeleteFunc(slices.Concat(list.Joins, list.Failed), func(join demes.JoinView) bool { return wanted == "" || !strings.HasPrefix(join.Join, wanted) })
		switch len(fitting) {
		case 0:
			return demes.Problem(demes.CodeUnknownJoin, "No waiting join has this id", "It may have ended. See the ids with: demes chat joins.")
		case 1:
			return cancelJoin(ctx, t, fitting[0])
		}
		return demes.Problem(demes.CodeBadInput, "Several joins have an id that starts like this", "Give more of the id. None was cancelled.")
	})
}

func cancelJoin(ctx context.Context, t *task.Task, join demes.JoinView) error {
	if err := t.Node.Call(ctx, "DELETE", client.Path("joins", join.Join), nil, nil); err != nil {
		return err
	}
	if join.Mailbox && join.State != demes.JoinFailed {
		t.Warn("Keep DeMes running for a minute", "It has to withdraw your request from the mailbox. Otherwise the members may still let you in.")
	}
	return nil
}
