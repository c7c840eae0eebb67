package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
)

func membersCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{
		Use:   "members",
		Short: "List the members of a chat",
		Long: `List the members of a chat: how you are connected with them, up to which message
they have received and read the chat, and the order in which they host it.
Keepers store and relay messages, and cannot read them.`,
	}, func(_ context.Context, t *task) error {
		me := ownAccount(t.chat)
		rows := [][]string{{"DEVICE", "NAME", "ROLE", "ONLINE", "PATH", "RTT", "RECEIVED", "READ", "HOST ORDER"}}
		for _, m := range t.chat.Members {
			name := m.Name
			switch {
			case m.Device == t.chat.Me:
				name += " (you)"
			case m.Account == me:
				name += " (your other device)"
			case m.Blocked:
				name += " (blocked)"
			}
			if m.Keeper {
				rows = append(rows, []string{short(m.Device), name, "keeper", presence(m), pathTo(m), "-", "-", "-", "-"})
				continue
			}
			rows = append(rows, []string{short(m.Device), name, string(m.Role), presence(m), pathTo(m),
				milliseconds(m.RTTms), fmt.Sprint(m.Held), fmt.Sprint(m.Read), hostOrder(t.chat, m.Device)})
		}
		t.answerTable(t.chat, rows)
		return nil
	})
}

func addCommand(p *program) *cobra.Command {
	var history bool
	command := &cobra.Command{
		Use:   "add NAME...",
		Short: "Add people you know to a chat",
		Long: `Add people whom you share another chat with. They need no invite link, and join by
themselves when they are online. The command does not wait for that: they read
only what is written after they have joined, unless you add --history.`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return needs("a name")(cmd, args)
			}
			return nil
		},
	}
	command.Flags().BoolVar(&history, "history", false, "let them read everybody's earlier messages")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		people, err := t.known(ctx, t.args)
		if err != nil {
			return err
		}
		return t.node.Call(ctx, "POST", t.inChat("members"), map[string]any{"accounts": people, "history": history}, nil)
	})
}

// known finds people of all chats by their names, and returns their accounts.
func (t *task) known(ctx context.Context, names []string) (accounts []string, err error) {
	if len(names) == 0 {
		return nil, nil
	}
	list, err := t.chats(ctx)
	if err != nil {
		return nil, err
	}
	var all demes.ChatView
	for _, chat := range list.Chats {
		all.Me = chat.Me
		all.Members = append(all.Members, chat.Members...)
	}
	if len(otherPeople(all)) == 0 {
		return nil, demes.Problem(demes.CodeUnknownMember, "You share no chat with anybody yet", "A name works for people who are in one of your chats.")
	}
	for _, name := range names {
		who, err := choosePerson(all, name)
		if err != nil {
			return nil, err
		}
		accounts = append(accounts, who.Account)
	}
	return accounts, nil
}

// presence says whether a member is online, or when this device last saw it online.
func presence(m demes.MemberView) string {
	switch {
	case m.Revoked:
		return "revoked by its owner"
	case m.Incompatible && m.Release == demes.ReleaseNewer:
		return "cannot connect: update your DeMes"
	case m.Incompatible:
		return "cannot connect: has to update DeMes"
	case m.Asleep:
		return "yes, asleep"
	case m.Online && m.Release == demes.ReleaseNewer:
		return "yes, with a newer DeMes"
	case m.Online:
		return "yes"
	case m.LastSeen != nil:
		return "last seen " + m.LastSeen.Local().Format(minuteFormat)
	}
	return "no"
}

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

// hostOrder is a member's place in the order of hosts. The first one hosts now.
func hostOrder(chat demes.ChatView, device string) string {
	var order []string
	if chat.Host != nil {
		order = append(order, chat.Host.Device)
	}
	for _, rank := range chat.Succession {
		if !slices.Contains(order, rank.Device) {
			order = append(order, rank.Device)
		}
	}
	if place := slices.Index(order, device); place >= 0 {
		return fmt.Sprint(place + 1)
	}
	return "-"
}

func pingCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{Use: "ping", Short: "Show the round-trip times to the members of a chat"}, func(_ context.Context, t *task) error {
		rows := [][]string{{"NAME", "RTT"}}
		for _, m := range t.chat.Members {
			switch {
			case m.Device == t.chat.Me:
			case m.Online:
				rows = append(rows, []string{m.Name, milliseconds(m.RTTms)})
			default:
				rows = append(rows, []string{m.Name, "offline"})
			}
		}
		t.answerTable(t.chat, rows)
		return nil
	})
}

func milliseconds(rtt *float64) string {
	if rtt == nil {
		return "-"
	}
	return fmt.Sprintf("%.1f ms", *rtt)
}

func knocksCommand(p *program) *cobra.Command {
	command := p.chatCommand(&cobra.Command{
		Use:   "knocks",
		Short: "List people who ask to join a chat, and let them in",
		Long:  "List people who ask to join a chat without an invite. To let them in, use\ndemes knocks admit.",
		Args:  noCommand,
	}, func(_ context.Context, t *task) error {
		rows := [][]string{{"DEVICE", "NAME", "CODE", "FROM"}}
		for _, knock := range t.chat.Knocks {
			rows = append(rows, []string{short(knock.Device), knock.Name, knock.Code, knock.Address})
		}
		t.answerTable(t.chat, rows)
		return nil
	})
	command.AddCommand(
		decideCommand(p, true, "admit NAME", "Let a person in", "Let a person in. First compare the code: both of you must see the same."),
		decideCommand(p, false, "refuse NAME", "Turn a person away", "Turn a person away."),
	)
	return command
}

func decideCommand(p *program, admit bool, use, short, long string) *cobra.Command {
	return p.chatCommand(&cobra.Command{Use: use, Short: short, Long: long, Args: needs("a name")}, func(ctx context.Context, t *task) error {
		var waiting []demes.Peer
		for _, knock := range t.chat.Knocks {
			waiting = append(waiting, demes.Peer{Device: knock.Device, Name: knock.Name})
		}
		if len(waiting) == 0 {
			return demes.Problem(demes.CodeUnknownMember, "Nobody is asking to join this chat", "They may have given up. Ask them to try again.")
		}
		who, err := choosePeer(waiting, t.args[0], "request to join from")
		if err != nil {
			return err
		}
		return t.node.Call(ctx, "POST", t.inChat("knocks", who.Device), map[string]bool{"admit": admit}, nil)
	})
}

func roleCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{
		Use:   "role NAME admin|member",
		Short: "Make a member an admin, or an admin a member",
		Long: `Make a member an admin, or an admin a member. Only the founder can do that.
Admins change the title and the settings, delete anyone's messages and remove
members.`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 2 && args[1] != string(demes.RoleAdmin) && args[1] != string(demes.RoleMember) {
				return usageError{fmt.Errorf("a role is admin or member, not %q; see: %s --help", plain(args[1]), cmd.CommandPath())}
			}
			return needs("a name", "a role")(cmd, args)
		},
	}, func(ctx context.Context, t *task) error {
		who, err := choosePerson(t.chat, t.args[0])
		if err != nil {
			return err
		}
		return t.callInOrder(ctx, "PUT", t.inChat("members", who.Account, "role"), map[string]string{"role": t.args[1]})
	})
}
