// Package membercmd has the commands that list, add, remove and block people.
package membercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// List makes "demes member list".
func List(p *task.Program) *cobra.Command {
	return p.ChatCommand(&cobra.Command{
		Use:   "list",
		Short: "List the members of a chat",
		Long: `List the members of a chat: how you are connected with them, up to which message
they have received and read the chat, and the order in which they host it.
Servers store and relay encrypted messages. Below the list stands each server
that has a name, with what it can learn.`,
	}, func(ctx context.Context, t *task.Task) error {
		me := choose.OwnAccount(t.Chat)
		rows := [][]string{{"DEVICE", "NAME", "ROLE", "ONLINE", "PATH", "RTT", "RECEIVED", "READ", "HOST ORDER"}}
		for _, m := range t.Chat.Members {
			name := m.Name
			switch {
			case m.Device == t.Chat.Me:
				name += " (you)"
			case m.Account == me:
				name += " (your other device)"
			case m.Blocked:
				name += " (blocked)"
			}
			if m.Keeper {
				rows = append(rows, []string{wording.Short(m.Device), name, "keeper", presence(m), pathTo(m), "-", "-", "-", "-"})
				continue
			}
			rows = append(rows, []string{wording.Short(m.Device), name, wording.Role(m), presence(m), pathTo(m),
				wording.Milliseconds(m.RTTms), fmt.Sprint(m.Held), fmt.Sprint(m.Read), hostOrder(t.Chat, m.Device)})
		}
		for _, p := range t.Chat.Invited {
			rows = append(rows, []string{"-", p.Name, "invited", "not joined yet, but reads from being added", "-", "-", "-", "-", "-"})
		}
		t.PrintResultTable(t.Chat, rows)
		describeServers(t)
		if text := wording.NoHost(t.Chat); text != "" && !t.JSON {
			t.Say(text)
		}
		if t.Chat.SuggestsAdmin && !t.JSON {
			t.Say(wording.AdminQuestion(t.Chat))
		}
		t.WarnOfUnreachable(ctx)
		t.WarnOfPendingChanges()
		return nil
	})
}

// describeServers says which keepers are servers, and what those can learn.
func describeServers(t *task.Task) {
	for _, m := range choose.Servers(t.Chat) {
		if !t.JSON {
			t.Say(fmt.Sprintf("%s is the server at %s. %s", console.Plain(m.Name), console.Plain(m.Server.Origin), wording.ServerTrust(*m.Server)))
		}
	}
}

// Add makes "demes member add".
func Add(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "add NAME...",
		Short: "Add people you know to a chat",
		Long: `Add people whom you share another chat with. They need no invite link, and join by
themselves when they are online. The command does not wait for that. They read what is
written from now on, and earlier messages only if the chat's history is on.`,
		Args: cmdline.NeedsAtLeast("a name"),
	}
	p.AddYesFlag(command)
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		people, err := t.FindPeople(ctx, t.Args)
		if err != nil {
			return err
		}
		body := map[string]any{"accounts": people}
		if sure, err := confirmEarlierMessages(ctx, t); err != nil || !sure {
			return err
		}
		return t.Node.Call(ctx, "POST", t.InChat("members"), body, nil)
	})
}

// confirmEarlierMessages names how many messages people get when they are added, if those are many or imported.
func confirmEarlierMessages(ctx context.Context, t *task.Task) (bool, error) {
	if !t.Chat.Settings.History {
		return true, nil
	}
	_, imported := t.CountImported(ctx)
	switch extent := t.Extent(imported); {
	case imported > 0:
		return t.ConfirmHandOver(ctx, "They get the chat's earlier messages."+extent)
	case extent != "":
		t.Announce("They get the chat's earlier messages." + extent)
	}
	return true, nil
}

// presence says whether a member is online, or when this device last saw it online.
func presence(m demes.MemberView) string {
	switch {
	case m.Revoked:
		return "revoked by its owner"
	case m.ReplacedBy != "":
		return "replaced by " + wording.Short(m.ReplacedBy)
	case m.UnprovedOrigin != "":
		return "yes, but " + m.UnprovedOrigin + " does not lead to it"
	case m.Incompatible && m.Release == demes.ReleaseNewer:
		return "cannot connect: update your DeMes"
	case m.Incompatible:
		return "cannot connect: has to update DeMes"
	case m.Browser && m.Online:
		return "yes, uses a browser" + releaseSuffixes[m.Release]
	case m.Browser:
		return "by mailbox, uses a browser" + releaseSuffixes[m.Release]
	case m.Asleep:
		return "yes, asleep" + releaseSuffixes[m.Release]
	case m.Online:
		return "yes" + releaseSuffixes[m.Release]
	case m.Unreachable:
		return wording.UnreachableState + releaseSuffixes[m.Release]
	case m.ByMail:
		return "by mailbox" + releaseSuffixes[m.Release]
	case m.LastSeen != nil:
		return "last seen " + wording.Minute(*m.LastSeen) + releaseSuffixes[m.Release]
	}
	return "no" + releaseSuffixes[m.Release]
}

var releaseSuffixes = map[demes.Release]string{demes.ReleaseOlder: ", with an older DeMes", demes.ReleaseNewer: ", with a newer DeMes"}

// pathTo says how a member is connected with this device.
func pathTo(m demes.MemberView) string {
	switch {
	case m.Path == nil:
		return "-"
	case *m.Path == demes.PathRelayed && m.Through != "":
		return "through " + m.Through
	}
	return string(*m.Path)
}

// hostOrder is a member's place in line to host. As in the page, the host has no number, and its successor has 1.
func hostOrder(chat demes.ChatView, device string) string {
	isHost := func(d string) bool { return chat.Host != nil && chat.Host.Device == d }
	if isHost(device) {
		return "(host)"
	}
	line := choose.Only(chat.Succession, func(rank demes.RankView) bool { return !isHost(rank.Device) })
	if at := slices.IndexFunc(line, func(rank demes.RankView) bool { return rank.Device == device }); at >= 0 {
		return fmt.Sprint(at + 1)
	}
	return "-"
}

// Ping makes "demes member ping".
func Ping(p *task.Program) *cobra.Command {
	return p.ChatCommand(&cobra.Command{Use: "ping", Short: "Show the round-trip times to the members of a chat"}, func(_ context.Context, t *task.Task) error {
		rows := [][]string{{"NAME", "RTT"}}
		for _, m := range t.Chat.Members {
			switch {
			case m.Device == t.Chat.Me:
			case m.Online:
				rows = append(rows, []string{m.Name, wording.Milliseconds(m.RTTms)})
			default:
				rows = append(rows, []string{m.Name, "offline"})
			}
		}
		t.PrintResultTable(t.Chat, rows)
		return nil
	})
}

// Knocks makes "demes member knocks".
func Knocks(p *task.Program) *cobra.Command {
	command := p.ChatCommand(&cobra.Command{
		Use:   "knocks",
		Short: "List people who ask to join a chat, and let them in",
		Long:  "List people who ask to join a chat, by its lasting link or without an invite.\nTo let them in, use demes member knocks admit.",
		Args:  cmdline.NoCommand,
	}, func(_ context.Context, t *task.Task) error {
		rows := [][]string{{"DEVICE", "NAME", "CODE", "FROM"}}
		for _, knock := range t.Chat.Knocks {
			rows = append(rows, []string{wording.Short(knock.Device), knock.Name, cmp.Or(knock.Code, "-"), originOf(knock)})
		}
		t.PrintResultTable(t.Chat, rows)
		return nil
	})
	command.AddCommand(
		decideCommand(p, true, "admit NAME", "Let a person in", "Let a person in. If there is a code, both of you must see the same."),
		decideCommand(p, false, "refuse NAME", "Turn a person away", "Turn a person away."),
	)
	return command
}

// originOf says where a request to join comes from.
func originOf(knock demes.KnockView) string {
	switch {
	case knock.WasRemoved:
		return "the lasting link; was removed before"
	case knock.WasDeclined:
		return "the lasting link; was declined before"
	case knock.ByLink:
		return "the lasting link"
	}
	return knock.Address
}

func decideCommand(p *task.Program, admit bool, use, short, long string) *cobra.Command {
	return p.ChatCommand(&cobra.Command{Use: use, Short: short, Long: long, Args: cmdline.Needs("a name")}, func(ctx context.Context, t *task.Task) error {
		var waiting []demes.Peer
		for _, knock := range t.Chat.Knocks {
			waiting = append(waiting, demes.Peer{Device: knock.Device, Name: knock.Name})
		}
		if len(waiting) == 0 {
			return demes.Problem(demes.CodeUnknownMember, "Nobody is asking to join this chat", "They may have given up. Ask them to try again.")
		}
		who, err := choose.Peer(waiting, t.Args[0], "request to join from")
		if err != nil {
			return err
		}
		return t.Node.Call(ctx, "POST", t.InChat("knocks", who.Device), map[string]bool{"admit": admit}, nil)
	})
}

// Role makes "demes member role".
func Role(p *task.Program) *cobra.Command {
	var onlyMe bool
	command := p.ChatCommand(&cobra.Command{
		Use:   "role NAME admin|member|founder",
		Short: "Make a member an admin, or an admin a member",
		Long: `Make a member an admin, or an admin a member. Admins change the title and the
settings, delete anyone's messages, remove members and name admins. Only the
founder takes that role away. A founder who names another becomes an admin.

A group whose only admin is gone cannot get another, so demes status asks you to
name a second. To decline: demes member role --only-me`,
		Args: func(cmd *cobra.Command, args []string) error {
			if onlyMe && len(args) > 0 {
				return console.Usagef("--only-me takes no name or role; see: %s --help", cmd.CommandPath())
			}
			if onlyMe {
				return nil
			}
			if len(args) == 2 && !slices.Contains([]demes.Role{demes.RoleAdmin, demes.RoleMember, demes.RoleFounder}, demes.Role(args[1])) {
				return console.Usagef("a role is admin, member or founder, not %q; see: %s --help", console.Plain(args[1]), cmd.CommandPath())
			}
			return cmdline.Needs("a name", "a role")(cmd, args)
		},
	}, func(ctx context.Context, t *task.Task) error {
		if onlyMe {
			desk := demes.DeskView{}
			if err := t.Node.Call(ctx, "PATCH", t.InChat("desk"), demes.DeskChange{AdminAsked: new(true)}, &desk); err != nil {
				return err
			}
			t.PrintResult(desk, "You will not be asked again in this chat.\n")
			return nil
		}
		who, err := choose.Person(t.Chat, t.Args[0])
		if err != nil {
			return err
		}
		if demes.Role(t.Args[1]) == demes.RoleFounder {
			if sure, err := confirmNewFounder(ctx, t, who); err != nil || !sure {
				return err
			}
		}
		return t.CallInOrder(ctx, "PUT", t.InChat("members", who.Account, "role"), map[string]string{"role": t.Args[1]})
	})
	command.Flags().BoolVar(&onlyMe, "only-me", false, "change no role, and stop asking for a second admin")
	return command
}

// Remove makes "demes member remove".
func Remove(p *task.Program) *cobra.Command {
	var deleteMessages, everywhere bool
	command := &cobra.Command{
		Use:   "remove NAME",
		Short: "Remove a member from a chat, and cancel its invite links",
		Long: `Remove a member with all their devices. They keep the messages they have. All
open invite links of the chat are cancelled, because they may know them, except a
lasting link with approval. Others who were added by name still arrive. Removing
such a person cancels their invitation.

The founder can remove everybody, and admins can remove members. On a terminal
you are asked first.`,
		Args: cmdline.Needs("a name"),
	}
	p.AddYesFlag(command)
	command.Flags().BoolVar(&deleteMessages, "delete-messages", false, "also delete their messages for everyone")
	command.Flags().BoolVar(&everywhere, "everywhere", false, "do the same in the other groups that you administer")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		who, err := choose.PersonOrKeeper(withInvited(t.Chat), t.Args[0])
		switch {
		case err != nil:
			return err
		case who.Keeper:
			return removeKeeper(ctx, t, who)
		case who.Device == who.Account:
			return cancelInvitation(ctx, t, who)
		}
		if sure, err := t.ConfirmUnlessScript(ctx, fmt.Sprintf("Remove %s, and cancel all open invite links?", console.Plain(who.Name))); err != nil || !sure {
			return err
		}
		options := fmt.Sprintf("?delete_messages=%t&everywhere=%t", deleteMessages, everywhere)
		if err := t.Node.Call(ctx, "DELETE", t.InChat("members", who.Device)+options, nil, nil); err != nil {
			return err
		}
		t.PrintResult(who, "%s is being removed. All open invite links are cancelled, unless admins approve their guests. For a new one, use demes invite.\n", console.Plain(who.Name))
		guests := choose.Only(t.Chat.Joining, func(p demes.PersonView) bool { return !wording.IsMember(t.Chat, p) })
		if len(guests) > 0 && !t.JSON {
			t.Warn("Let in before this, and still joining: "+console.Plain(demes.NamesTitle(guests)), "You can remove them once they are listed as members.")
		}
		t.WarnOfWaiting()
		return t.AwaitPosted(ctx)
	})
}

// withInvited adds to a chat's members those who are added by name, each with its account in place of a device.
func withInvited(chat demes.ChatView) demes.ChatView {
	chat.Members = slices.Clone(chat.Members)
	for _, p := range chat.Invited {
		chat.Members = append(chat.Members, demes.MemberView{Device: p.Account, Account: p.Account, Name: p.Name})
	}
	return chat
}

// cancelInvitation cancels the invites of somebody who is added by name.
func cancelInvitation(ctx context.Context, t *task.Task, who demes.MemberView) error {
	open, err := client.Get[struct{ Invites []demes.OpenInviteView }](ctx, t.Node, t.InChat("invites"))
	if err != nil {
		return err
	}
	theirs := choose.Only(open.Invites, func(i demes.OpenInviteView) bool { return i.Account == who.Account })
	if len(theirs) == 0 {
		return demes.Problem(demes.CodeUnknownInvite, "This invitation cannot be cancelled by name", "Find it with: demes chat invites")
	}
	for _, i := range theirs {
		if err := t.Node.Call(ctx, "DELETE", t.InChat("invites", i.ID), nil, nil); err != nil {
			return err
		}
	}
	t.PrintResult(who, "The invitation of %s is cancelled.\n", console.Plain(who.Name))
	return t.AwaitPosted(ctx)
}

// removeKeeper removes a keeper. It warns first if the chat would lose its mailbox.
func removeKeeper(ctx context.Context, t *task.Task, keeper demes.MemberView) error {
	if keeper.Server != nil && keeper.Server.InUse && !t.JSON {
		t.Warn("This chat's mailbox is there. Without another one, this cuts off members who use a browser",
			"Unless a new server takes its name, also run: "+wording.LeaveServer(t.Chat, keeper.Server.Origin))
	}
	if keeper.Server != nil && !t.JSON {
		if err := warnOfDependents(ctx, t); err != nil {
			return err
		}
	}
	sure, err := t.ConfirmUnlessScript(ctx, fmt.Sprintf("Remove the server %s?", console.Plain(keeper.Name)))
	if err != nil || !sure {
		return err
	}
	if err := t.Node.Call(ctx, "DELETE", t.InChat("members", keeper.Device), nil, nil); err != nil {
		return err
	}
	t.PrintResult(keeper, "%s is being removed.\n", console.Plain(keeper.Name))
	t.WarnOfWaiting()
	return nil
}

// warnOfDependents names the user's other chats that share this chat's mailbox at its server.
func warnOfDependents(ctx context.Context, t *task.Task) error {
	others, err := client.Get[struct{ Titles []string }](ctx, t.Node, t.InChat("server", "dependents"))
	if len(others.Titles) > 0 {
		t.Warn("These chats lose their mailbox too: "+console.Plain(strings.Join(others.Titles, ", ")),
			"So may chats of other members. To prevent that, first run in each: demes chat server add")
	}
	return err
}
