package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/platform/pace"
	"github.com/demes-chat/demes/internal/text/humanparse"
	"github.com/demes-chat/demes/internal/text/pasted"
)

// The API's limits for an invite.
const (
	mostUses      = 10_000
	longestInvite = 365 * 24 * time.Hour
)

// lookAtUnanswered is the pause between two looks at a join that may wait for days.
const lookAtUnanswered = 2 * time.Second

func inviteCommand(p *program) *cobra.Command {
	var uses int
	var again string
	var expires humanparse.Span
	var history, keeper, message, qr bool
	command := &cobra.Command{
		Use:   "invite",
		Short: "Create an invite link",
		Long: `Create an invite link for a chat. Anyone who has the link can join, so send it
only to people you trust. By default it works for 10 people and for 7 days.

While you are offline, the other members let guests in. A link names up to four
of them, and your keepers. Guests look for the rest in their local network and in
the BitTorrent DHT. --again prints one of your links with today's members.

On a terminal, the link comes in a message to send, which says where to get
DeMes. A pipe or a file gets only the link, unless you add --message.

New members see messages from the moment they join. The first guest of a new chat
also sees what you wrote alone. With --history, guests see what any member has
written by the time they join.

With --keeper, the link is for one device that runs "demes run --keeper". Nobody
can use it to read the chat.`,
		Args: func(cmd *cobra.Command, args []string) error {
			switch flags := cmd.Flags(); {
			case flags.Changed("uses") && (uses < 1 || uses > mostUses):
				return usageError{fmt.Errorf("--uses takes a number from 1 to %d", mostUses)}
			case flags.Changed("expires") && (expires.Length() < time.Second || expires.Length() > longestInvite):
				return usageError{fmt.Errorf("--expires takes a time from 1s to %.0fd, such as 24h", longestInvite.Hours()/24)}
			}
			return needs()(cmd, args)
		},
	}
	command.Flags().IntVar(&uses, "uses", 0, "let this `NUMBER` of people join")
	spanFlag(command, &expires, "expires", "stop working after this `TIME`, such as 24h or 7d")
	command.Flags().BoolVar(&history, "history", false, "share everybody's earlier messages too")
	command.Flags().BoolVar(&keeper, "keeper", false, "let one keeper join, which cannot read messages")
	command.Flags().BoolVar(&message, "message", false, "print the whole invitation, also into a pipe or a file")
	command.Flags().StringVar(&again, "again", "", "print this open `LINK` again, with today's members; - reads it from standard input")
	for _, other := range []string{"uses", "expires", "history", "keeper"} {
		command.MarkFlagsMutuallyExclusive("again", other)
	}
	command.MarkFlagsMutuallyExclusive("keeper", "message")
	command.MarkFlagsMutuallyExclusive("keeper", "uses")
	command.MarkFlagsMutuallyExclusive("keeper", "expires")
	command.MarkFlagsMutuallyExclusive("keeper", "history")
	addQRFlag(command, &qr)
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		body := map[string]any{}
		if keeper {
			body["keeper"] = true
		}
		if uses != 0 {
			body["uses"] = uses
		}
		if now := time.Now(); expires.Length() != 0 {
			body["expires_in_s"] = int(min(expires.After(now).Sub(now), longestInvite).Seconds()) // a leap year is longer
		}
		if history {
			body["history"] = true
		}
		invite, err := t.invite(ctx, again, body)
		if err != nil {
			return err
		}
		t.tellWhoIsAsked(ctx)
		if !command.Flags().Changed("message") {
			message = isTerminal(t.stdout) && !keeper
		}
		if message {
			err = t.showInvitation(ctx, invite, qr)
		} else {
			err = t.showLink(invite, qr)
		}
		if err != nil || t.json {
			return err
		}
		t.warnAboutReach(ctx)
		if again != "" {
			t.warnOfHistory(ctx, invite)
		}
		if invite.OnlyHere && !keeper {
			t.warn("This link names only this device", "While it is offline, guests wait, unless they find another member in their local network. Once others have joined, demes invite --again LINK adds them.")
		}
		return nil
	})
}

// warnOfHistory reminds of a choice that was made with a link, perhaps before anybody had written.
func (t *task) warnOfHistory(ctx context.Context, link demes.InviteView) {
	open, _ := client.Get[struct{ Invites []demes.OpenInviteView }](ctx, t.node, t.inChat("invites")) // the link is printed already
	for _, one := range open.Invites {
		if one.ID == link.ID && one.History {
			t.warn("This link shares everybody's earlier messages", "For one that does not, run: demes invite")
		}
	}
}

// invite makes a new invite, unless again is the link of an open one.
func (t *task) invite(ctx context.Context, again string, body map[string]any) (invite demes.InviteView, err error) {
	if again == "" {
		return client.Post[demes.InviteView](ctx, t.node, t.inChat("invites"), body)
	}
	link, err := t.readLink(ctx, again)
	if err == nil {
		err = t.node.Call(ctx, "PUT", t.inChat("invites"), map[string]string{"link": link}, &invite)
	}
	return invite, err
}

func addQRFlag(command *cobra.Command, qr *bool) {
	command.Flags().BoolVar(qr, "qr", false, "also draw a QR code, for terminals with a dark background")
}

// showLink prints a link that was just made.
func (t *task) showLink(made demes.InviteView, qr bool) error {
	t.answer(made, "%s\n", plain(made.Link))
	if !qr {
		return nil
	}
	return t.drawQR(made.Link)
}

// drawQR draws a QR code, but not into JSON.
func (t *task) drawQR(text string) error {
	if t.json {
		return nil
	}
	drawn, err := api.QRText(text)
	if err == nil {
		t.printf("%s", drawn)
	}
	return err
}

// warnAboutReach says when people elsewhere cannot use an invite link yet.
func (t *task) warnAboutReach(ctx context.Context) {
	network, err := client.Get[demes.NetworkView](ctx, t.node, "/network")
	if err != nil {
		return // the link is good all the same
	}
	if network.Reach == demes.ReachNone || network.Reach == demes.ReachNear && t.onLoopback(ctx) {
		t.warn("This link works only on this computer for now: DeMes has no network", "For people elsewhere, connect the computer, and run DeMes without --loopback.")
		return
	}
	if network.Reach == demes.ReachNear && (network.Search == demes.SearchIdle || network.Search == demes.SearchStarting) {
		t.warn("It is not known yet whether people elsewhere can use this link", "Stay online until they have joined. demes node doctor checks it.")
		return
	}
	switch network.Reach {
	case demes.ReachNear:
		t.warn("This link works only in your local network for now", "Run demes node doctor to see how people elsewhere can connect.")
	case demes.ReachSought:
		t.warn("People elsewhere may need a minute to join with this link", "Stay online until they have joined.")
	}
}

// onLoopback reports whether all addresses of the node lead only to this computer.
func (t *task) onLoopback(ctx context.Context) bool {
	node, _ := client.Get[demes.NodeView](ctx, t.node, "/node") // it only words a warning
	return len(node.Addresses) > 0 && !slices.ContainsFunc(node.Addresses, func(a string) bool {
		return !strings.HasPrefix(a, "/ip4/127.") && !strings.HasPrefix(a, "/ip6/::1/")
	})
}

func joinCommand(p *program) *cobra.Command {
	var wait bool
	command := p.nodeCommand(&cobra.Command{
		Use:   "join LINK|HOST:PORT|-",
		Short: "Join a chat with an invite link or an address",
		Long: `Join a chat with an invite link. "-" reads the link from standard input, which
keeps it out of the list of processes. There you can paste the whole message.

Without a link, you can ask to join at the address of a member's node:

  localhost:3000        a node on this machine, by the port of its page
  192.168.1.20:4001     a node in your local network, by its p2p port

The command ends when you have joined, or when that failed. If no member answers,
it ends with an error, but the node goes on trying until the link expires, also
after a restart: see demes chat joins.`,
		Args: orPasted(needs("a link or an address")),
	}, func(ctx context.Context, t *task) error {
		target, err := t.readLink(ctx, strings.Join(t.args, " "))
		if err != nil {
			return err
		}
		return t.join(ctx, target, wait)
	})
	command.Flags().BoolVar(&wait, "wait", false, "also wait while no member answers")
	return command
}

// join joins by a link or an address, and prints the progress. Without wait, it returns an error when no member answers.
func (t *task) join(ctx context.Context, target string, wait bool) error {
	link, address := splitTarget(target)
	if err := t.refuseKeepersLink(ctx, link); err != nil {
		return err
	}
	join, err := client.Post[demes.JoinView](ctx, t.node, "/joins", map[string]string{"link": link, "address": address})
	if err != nil {
		return err
	}
	if err := t.awaitJoin(ctx, join.Join, wait); err != nil {
		return t.explainRefusal(ctx, link, err)
	}
	t.warnOfMembersLink(ctx, link)
	return nil
}

// awaitJoin prints the progress of a join until it ends.
func (t *task) awaitJoin(ctx context.Context, id string, wait bool) error {
	for said := ""; ; {
		join, err := client.Get[demes.JoinView](ctx, t.node, client.Path("joins", id))
		if err != nil {
			return err
		}
		if join.Unanswered && !wait {
			return withAdvice(t.endJoin(join), "This node goes on trying until the link expires. To stop that: demes chat joins cancel "+short(join.Join))
		}
		if line := joinProgress(join); line != "" && line != said && !t.json {
			said = line
			t.printf("%s\n", line)
		}
		if hasEnded(join.State) {
			return t.endJoin(join)
		}
		pause := lookEvery
		if join.Unanswered {
			pause = lookAtUnanswered
		}
		if !pace.Sleep(ctx, pause) {
			return ctx.Err()
		}
	}
}

func hasEnded(state demes.JoinState) bool {
	return state == demes.JoinJoined || state == demes.JoinRefused || state == demes.JoinFailed
}

// joinProgress says in one line how far a join is. It is empty when the join failed.
func joinProgress(join demes.JoinView) string {
	line := map[demes.JoinState]string{
		demes.JoinConnecting: "connecting",
		demes.JoinKnocking:   "waiting for a member to let you in",
		demes.JoinWaiting:    "accepted; waiting for members to come online",
		demes.JoinJoined:     "joined",
	}[join.State]
	switch {
	case line == "":
		return ""
	case join.Problem != nil:
		line = join.Problem.Title + ": " + join.Problem.Detail
	case join.State == demes.JoinWaiting && join.Waits != "":
		line = "accepted; waiting for " + join.Waits
	}
	if join.Code != "" {
		line += "; both of you must see the code " + join.Code
	}
	return plain(line)
}

// endJoin prints how a join ended.
func (t *task) endJoin(join demes.JoinView) error {
	t.answer(join, "")
	if join.State == demes.JoinJoined {
		return nil
	}
	for _, attempt := range join.Tried {
		if !t.json && attempt.Result != "" {
			_, _ = fmt.Fprintf(t.stderr, "  %s: %s\n", plain(attempt.Address), plain(attempt.Result))
		}
	}
	if problem := join.Problem; problem != nil {
		return demes.Problem(problem.Code, problem.Title, problem.Detail)
	}
	return demes.Problem(demes.CodeRefused, "The members did not let you in", "Ask one of them for an invite link.")
}

// splitTarget returns the link or the address in a text. If there is none, the text stands in
// for the link, and the node says what is wrong with it.
func splitTarget(text string) (link, address string) {
	link, address, err := pasted.JoinTarget(text)
	if err != nil {
		return text, ""
	}
	return link, address
}

// maxLinkPieces is into how many arguments a link may be split: a long one, in short lines.
const maxLinkPieces = 64

// mendLink joins the arguments into which the shell has split a link that was broken into
// lines. This comes before flags are read, because a piece can begin with "-".
func mendLink(root *cobra.Command, args []string) []string {
	first := slices.IndexFunc(args, beginsLink)
	if first < 0 {
		return args
	}
	if command, _, err := root.Find(args[:first]); err != nil || command != root && !slices.Contains([]string{"join", "open", "run", "desktop", "serve"}, command.Name()) {
		return args
	}
	for end := first + 1; end <= min(len(args), first+maxLinkPieces); end++ {
		if link := strings.Join(args[first:end], " "); holdsLink(link) {
			return slices.Concat(args[:first], []string{link}, args[end:])
		}
	}
	return args
}

func beginsLink(text string) bool {
	found, _ := pasted.Find(text)
	return found.Kind == pasted.Invite || found.Kind == pasted.Device
}

// orPasted lets a command take any number of arguments if together they hold a link or an address.
func orPasted(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if found, _ := pasted.Find(strings.Join(args, " ")); found.Kind != "" {
			return nil
		}
		return check(cmd, args)
	}
}
