// Package invitecmd has the commands that make invite links, and that join with one.
package invitecmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// The API's limits for an invite.
const (
	maxUses           = 10_000
	maxInviteLifetime = 365 * 24 * time.Hour
)

// inviteFlags are the flags of demes invite.
type inviteFlags struct {
	uses                int
	again               string
	expires             humanparse.Span
	keeper, message, qr bool

	lasting, noApproval, reset bool
}

// Invite makes "demes invite".
func Invite(p *task.Program) *cobra.Command {
	var f inviteFlags
	command := &cobra.Command{
		Use:   "invite",
		Short: "Create an invite link",
		Long: `Create an invite link for a chat. Anyone who has the link can join, so send it
only to people you trust. By default it works for 10 people and for 7 days.

While you are offline, the other members let guests in. A link names up to four
of them, and your servers. Guests look for the rest in their local network and in
the BitTorrent DHT. --again prints one of your links with today's members.

The first time, a terminal asks whether DeMes may deliver messages while you are
offline. After a yes, each new chat gets a mailbox with its first link: see
demes chat mailbox.

On a terminal, the link comes in a message to send, which says where to get
DeMes. A pipe or a file gets only the link, unless you add --message.

Guests see no earlier messages, unless the chat's history is on when they join:
see demes chat settings --history.

With --lasting, you get the group's one link for a poster: for a year and 1,000
people. It is made once, and every admin can print it. An admin lets each guest
in: see demes member knocks. With --no-approval anybody gets in, without earlier
messages. --reset ends the link and makes a new one, with approval by default.

With --keeper, the link is for one device that runs "demes serve". Nobody
can use it to read the chat.`,
		Args: f.check,
	}
	f.addTo(command)
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		if !command.Flags().Changed("message") {
			f.message = console.IsTerminal(t.Stdout) && !f.keeper
		}
		return f.run(ctx, t)
	})
}

func (f *inviteFlags) addTo(command *cobra.Command) {
	command.Flags().IntVar(&f.uses, "uses", 0, "let this `NUMBER` of people join")
	cmdline.SpanFlag(command, &f.expires, "expires", "stop working after this `TIME`, such as 24h or 7d")
	command.Flags().BoolVar(&f.keeper, "keeper", false, "let one server join, which stores encrypted messages")
	command.Flags().BoolVar(&f.message, "message", false, "print the whole invitation, also into a pipe or a file")
	command.Flags().StringVar(&f.again, "again", "", "print this open `LINK` again, with today's members; - reads it from standard input")
	command.Flags().BoolVar(&f.lasting, "lasting", false, "print the group's lasting link, and make it if there is none")
	command.Flags().BoolVar(&f.noApproval, "no-approval", false, "with --lasting: let guests in without asking an admin")
	command.Flags().BoolVar(&f.reset, "reset", false, "with --lasting: end the link, and make a new one")
	for _, other := range []string{"uses", "expires", "keeper", "again"} {
		command.MarkFlagsMutuallyExclusive("lasting", other)
	}
	for _, other := range []string{"uses", "expires", "keeper"} {
		command.MarkFlagsMutuallyExclusive("again", other)
	}
	for _, other := range []string{"message", "uses", "expires"} {
		command.MarkFlagsMutuallyExclusive("keeper", other)
	}
	cmdline.AddQRFlag(command, &f.qr)
}

func (f *inviteFlags) check(cmd *cobra.Command, args []string) error {
	switch flags := cmd.Flags(); {
	case (f.noApproval || f.reset) && !f.lasting:
		return console.Usagef("--no-approval and --reset need --lasting")
	case flags.Changed("uses") && (f.uses < 1 || f.uses > maxUses):
		return console.Usagef("--uses takes a number from 1 to %d", maxUses)
	case flags.Changed("expires") && (f.expires.Length() < time.Second || f.expires.Length() > maxInviteLifetime):
		return console.Usagef("--expires takes a time from 1s to %.0fd, such as 24h", maxInviteLifetime.Hours()/24)
	}
	return cmdline.Needs()(cmd, args)
}

// request is what the flags ask of a new invite.
func (f *inviteFlags) request() map[string]any {
	body := map[string]any{}
	if f.keeper {
		body["keeper"] = true
	}
	if f.lasting {
		body["lasting"] = true
	}
	if f.reset {
		body["reset"] = true
	}
	if f.noApproval || f.reset {
		body["approval"] = !f.noApproval
	}
	if f.uses != 0 {
		body["uses"] = f.uses
	}
	if now := time.Now(); f.expires.Length() != 0 {
		body["expires_in_s"] = int(min(f.expires.After(now).Sub(now), maxInviteLifetime).Seconds()) // a leap year is longer
	}
	return body
}

// run prints the invite, and warns of what may keep guests out.
func (f *inviteFlags) run(ctx context.Context, t *task.Task) error {
	var byMail bool
	if !f.keeper {
		var err error
		if byMail, err = prepareMailbox(ctx, t); err != nil {
			return err
		}
	}
	made, err := makeInvite(ctx, t, f.again, f.request())
	if err != nil {
		return err
	}
	warnOfNetworkUse(ctx, t)
	if f.message {
		err = showInvitation(ctx, t, made, f.qr, byMail)
	} else {
		err = t.ShowLink(made, f.qr)
	}
	if err != nil || t.JSON {
		return err
	}
	switch {
	case byMail && t.AreRelaysDown(ctx):
		t.Warn("The mailbox servers in this link do not work now", "Until they do, guests have to connect to a member. To see why: demes chat mailbox")
	case byMail:
		t.Warn("Guests can open this link while you are offline. They are told who has to open DeMes to let them in", "")
	default:
		warnAboutReach(ctx, t)
	}
	if isWebInvite(made) {
		warnOfBrowserGuests(t, byMail)
	}
	isOpenToAll := f.lasting && !made.Approval
	if made.Approval {
		t.Warn("An admin has to let each guest in", "To see who waits: demes member knocks")
	} else if isOpenToAll {
		t.Warn("Anybody with this link gets in, without earlier messages", "Removing a member ends the link.")
	}
	if t.Chat.Settings.History && !f.keeper && !isOpenToAll {
		_, imported := t.CountImported(ctx)
		t.Warn("Guests see this chat's earlier messages", strings.TrimSpace(t.Extent(imported)+" To change that: demes chat settings --history off"))
	}
	if made.OnlyHere && !f.keeper && !f.lasting && !byMail {
		t.Warn("This link names only this device", "While it is offline, guests wait, unless they find another member in their local network. Once others have joined, demes invite --again LINK adds them.")
	}
	return nil
}

// makeInvite makes a new invite, unless again is the link of an open one.
func makeInvite(ctx context.Context, t *task.Task, again string, body map[string]any) (invite demes.InviteView, err error) {
	if again == "" {
		return client.Post[demes.InviteView](ctx, t.Node, t.InChat("invites"), body)
	}
	link, err := t.ReadLink(ctx, again)
	if err == nil {
		err = t.Node.Call(ctx, "PUT", t.InChat("invites"), map[string]string{"link": link}, &invite)
	}
	return invite, err
}

// warnOfNetworkUse warns on standard error that an invite makes the node contact the router and the DHT, if those
// are enabled.
func warnOfNetworkUse(ctx context.Context, t *task.Task) {
	settings, err := client.Get[demes.NetworkSettings](ctx, t.Node, "/network/settings")
	hasServer := slices.ContainsFunc(choose.Servers(t.Chat), func(m demes.MemberView) bool { return m.Online })
	if err != nil || hasServer { // the link is good all the same
		return
	}
	if settings.PortMapping {
		t.Warn("For this invite, DeMes asks your router to open a port", "To turn that off: demes node network --port-mapping off")
	}
	if settings.DHT {
		t.Warn("Without an open port, it looks for your guests in the BitTorrent network, where strangers see your IP address but no messages",
			"To turn that off: demes node network --dht off")
	}
}

// warnAboutReach says when people elsewhere cannot use an invite link yet.
func warnAboutReach(ctx context.Context, t *task.Task) {
	network, err := client.Get[demes.NetworkView](ctx, t.Node, "/network")
	if err != nil {
		return // the link is good all the same
	}
	if network.UnreachableGuest {
		t.Warn("A guest has tried to join, but your networks cannot connect", guestAdvice(ctx, t))
		return
	}
	if network.Reach == demes.ReachNone || network.Reach == demes.ReachNear && onLoopback(ctx, t) {
		t.Warn("This link works only on this computer for now: DeMes has no network", "For people elsewhere, connect the computer, and run DeMes without --loopback.")
		return
	}
	if network.Reach == demes.ReachNear && (network.Search == demes.SearchIdle || network.Search == demes.SearchStarting) {
		t.Warn("It is not known yet whether people elsewhere can use this link", "Stay online until they have joined. demes node doctor checks it.")
		return
	}
	switch network.Reach {
	case demes.ReachNear:
		t.Warn("This link works only in your local network for now", "Run demes node doctor to see how people elsewhere can connect.")
	case demes.ReachSought:
		t.Warn("People elsewhere may need a minute to join with this link", "Stay online until they have joined.")
	}
}

// guestAdvice says what lets a guest in whose network cannot connect to this one.
func guestAdvice(ctx context.Context, t *task.Task) string {
	mailbox, _ := client.Get[demes.MailboxView](ctx, t.Node, t.InChat("mailbox")) // it only words a warning
	return wording.GuestAdvice(t.Chat, task.MayUseMailbox(t.NetworkSettings(ctx), t.Chat), mailbox.MayChange)
}

// onLoopback reports whether all addresses of the node lead only to this computer.
func onLoopback(ctx context.Context, t *task.Task) bool {
	node, _ := client.Get[demes.NodeView](ctx, t.Node, "/node") // it only words a warning
	return len(node.Addresses) > 0 && !slices.ContainsFunc(node.Addresses, func(a string) bool {
		return !strings.HasPrefix(a, "/ip4/127.") && !strings.HasPrefix(a, "/ip6/::1/")
	})
}

// inviteList is the API's list of open invites.
type inviteList struct {
	Invites []demes.OpenInviteView `json:"invites"`
}

// Invites makes "demes chat invites".
func Invites(p *task.Program) *cobra.Command {
	command := p.ChatCommand(&cobra.Command{
		Use:   "invites",
		Short: "List the open invite links of a chat, and cancel them",
		Long: `List the invite links that still let somebody in: who made them, until when and
for how many they work, and whether they share earlier messages. To cancel one,
use demes chat invites cancel.`,
		Args: cmdline.NoCommand,
	}, func(ctx context.Context, t *task.Task) error {
		open, err := client.Get[inviteList](ctx, t.Node, t.InChat("invites"))
		if err != nil {
			return err
		}
		rows := [][]string{{"ID", "BY", "UNTIL", "FOR", "EARLIER MESSAGES"}}
		for _, i := range open.Invites {
			rows = append(rows, []string{wording.Short(i.ID), i.By.Name, wording.Minute(i.ExpiresAt), invitees(i), sharedBy(i)})
		}
		t.PrintResultTable(open, rows)
		return nil
	})
	command.AddCommand(cancelInviteCommand(p))
	return command
}

// sharedBy says which earlier messages the next guest of an invite gets.
func sharedBy(i demes.OpenInviteView) string {
	if i.History {
		return "shared"
	}
	if i.Account != "" {
		return "from being added"
	}
	return "not shared"
}

// invitees says who can still join with an invite.
func invitees(i demes.OpenInviteView) string {
	switch {
	case i.For != "":
		return i.For
	case i.Keeper:
		return "1 server"
	case i.Approval:
		return fmt.Sprintf("%d people, if an admin agrees", i.UsesLeft)
	case i.UsesLeft == 1:
		return "1 person"
	}
	return fmt.Sprintf("%d people", i.UsesLeft)
}

func cancelInviteCommand(p *task.Program) *cobra.Command {
	return p.ChatCommand(&cobra.Command{
		Use:   "cancel ID",
		Short: "Cancel an invite link",
		Long: `Cancel an invite link. ID is its id, or the start of it, from demes chat invites.
People who have joined with it stay. You can cancel the links that this device
made; the founder and admins can cancel all.`,
		Args: cmdline.Needs("an id"),
	}, func(ctx context.Context, t *task.Task) error {
		open, err := client.Get[inviteList](ctx, t.Node, t.InChat("invites"))
		if err != nil {
			return err
		}
		id, err := chooseInvite(open.Invites, t.Args[0])
		if err != nil {
			return err
		}
		return t.Node.Call(ctx, "DELETE", t.InChat("invites", id), nil, nil)
	})
}

// chooseInvite finds an invite by the start of its id.
func chooseInvite(open []demes.OpenInviteView, wanted string) (id string, err error) {
	wanted = strings.ToLower(strings.TrimSpace(wanted))
	for _, i := range open {
		if wanted == "" || !strings.HasPrefix(i.ID, wanted) {
			continue
		}
		if id != "" {
			return "", demes.Problem(demes.CodeBadInput, "Several links have an id that starts like this", "Give more of the id. None was cancelled.")
		}
		id = i.ID
	}
	if id == "" {
		return "", demes.Problem(demes.CodeUnknownInvite, "No open link has this id", "It may be used up, expired or cancelled already. See the ids with: demes chat invites.")
	}
	return id, nil
}
