package chatcmd

import (
	"context"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// Handover makes "demes chat handover".
func Handover(p *task.Program) *cobra.Command {
	var stay bool
	cmd := p.ChatCommand(&cobra.Command{
		Use:   "handover [MEMBER]",
		Short: "Let another member host the chat",
		Long: `Let another member host the chat. Without a name, it is the next one in line.

With --stay, an admin gives the chat's only vote to a member that is always on.
Joins and removals then wait for no phone. That member, and whoever controls its
computer, reads the chat. It keeps the vote until an admin hands over again.`,
		Args: cmdline.AtMostOne("member"),
	}, func(ctx context.Context, t *task.Task) error {
		body := map[string]any{"stay": stay}
		if stay && len(t.Args) == 0 {
			return console.Usagef("--stay needs a member; see: demes chat handover --help")
		}
		if len(t.Args) == 1 {
			to, err := choose.Peer(devicesIn(t.Chat), t.Args[0], "member")
			if err != nil {
				return err
			}
			body["device"] = to.Device
		}
		return t.Node.Call(ctx, "POST", t.InChat("handover"), body, nil)
	})
	cmd.Flags().BoolVar(&stay, "stay", false, "the member stays on, and keeps the only vote")
	return cmd
}

// devicesIn lists the devices in a chat.
func devicesIn(chat demes.ChatView) (devices []demes.Peer) {
	for _, m := range chat.Members {
		devices = append(devices, demes.Peer{Device: m.Device, Name: m.Name})
	}
	return devices
}

// Continue makes "demes chat continue".
func Continue(p *task.Program) *cobra.Command {
	var without []string
	command := &cobra.Command{
		Use:   "continue [--without MEMBER...]",
		Short: "Continue a chat without members who are gone for good",
		Long: `Continue a chat without devices that are gone for good: lost, broken, or with
DeMes uninstalled.

If they are only offline, do nothing. Members who are online get your messages
at once. The messages get their final order, and people can join, when the
others are back.

The command also helps when the host is online but nothing gets through there.
demes chats says so after half a minute.

Nobody is removed from the chat. If the devices do return, everybody comes
together again. No message is lost, but the order of messages may change.

Without --without, the command shows who is missing, and asks.`,
		Example: "  demes chat continue --without Ben Carol",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 && len(without) == 0 {
				return console.Usagef("put --without before the names; see: %s --help", cmd.CommandPath())
			}
			return nil
		},
	}
	command.Flags().StringArrayVar(&without, "without", nil, "the name or device of a `MEMBER` who is gone")
	p.AddYesFlag(command)
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		if len(without) > 0 {
			gone, err := namedIn(t.Chat, append(without, t.Args...))
			if err != nil {
				return err
			}
			if wording.AwaitsUpdate(t.Chat) {
				question := wording.UpdateAdvice(t.Chat) + ", and then the chat goes on by itself.\nContinue without " + wording.Sentence(gone) + " anyway?"
				if sure, err := t.Confirm(ctx, question); err != nil || !sure {
					return err
				}
			}
			return continueWithout(ctx, t, gone)
		}
		if wording.AwaitsUpdate(t.Chat) && len(t.Chat.CanContinue) == 0 {
			return demes.Problem(demes.CodeNeedsUpdate, "The chat waits for an update", wording.UpdateAdvice(t.Chat)+". Nothing is lost meanwhile.")
		}
		gone := missingFrom(t.Chat)
		if len(gone) == 0 {
			t.PrintResult(nil, "The chat is not waiting for anyone.\n")
			return nil
		}
		if sure, err := t.Confirm(ctx, continueQuestion(t.Chat, gone)); err != nil || !sure {
			return err
		}
		return continueWithout(ctx, t, gone)
	})
}

// continueQuestion says when to continue without devices, and what follows from it.
func continueQuestion(chat demes.ChatView, gone []demes.Peer) string {
	names := wording.Sentence(gone)
	var lines []string
	if chat.Apart != nil {
		lines = append(lines, "You may not need this. In this chat, "+wording.ApartAdvice(chat)+".")
	} else if chat.DecidesByMail && !chat.OffersContinue {
		lines = append(lines, "You may not need this. The chat goes on through its mailbox, also if a few members never return.")
	}
	switch {
	case wording.IsHostStalled(chat):
		lines = append(lines, "Nothing gets through at "+console.Plain(chat.Host.Name)+"'s device. If you continue, another device takes over.")
	case chat.OffersContinue:
		lines = append(lines, "A change waits for "+names+". If you continue, it takes effect now.",
			"One device, usually this one, then decides alone, until three people with DeMes installed are online together.")
	default:
		lines = append(lines, "The chat is waiting for "+names+". If they are only offline, do nothing.",
			"Continue only if their devices are gone for good: lost, broken or uninstalled.")
	}
	return strings.Join(append(lines, "Nobody is removed and no message is lost, but the order of messages may change.", "Continue without "+names+"?"), "\n")
}

func continueWithout(ctx context.Context, t *task.Task, gone []demes.Peer) error {
	devices := make([]string, 0, len(gone))
	for _, peer := range gone {
		devices = append(devices, peer.Device)
	}
	var done struct {
		Chat string `json:"chat"`
	}
	if err := t.Node.Call(ctx, "POST", t.InChat("continue"), map[string][]string{"without": devices}, &done); err != nil {
		return err
	}
	text := "The chat continues without %s.\n"
	if t.Chat.Host != nil && len(t.Chat.CanContinue) == 0 {
		text = "Nothing changed: the chat was not waiting for %s.\n"
	}
	t.PrintResult(done, text, wording.Sentence(gone))
	return nil
}

// missingFrom lists the devices without which the chat could continue. The node offers
// them after a while; before that it is everybody in the council who is offline.
func missingFrom(chat demes.ChatView) (missing []demes.Peer) {
	if chat.Host != nil || len(chat.CanContinue) > 0 {
		return chat.CanContinue
	}
	for _, m := range chat.Members {
		if m.Council && !m.Online {
			missing = append(missing, demes.Peer{Device: m.Device, Name: m.Name})
		}
	}
	return missing
}

// namedIn finds the devices that words name: each word is the id of one device, or the
// name of a person and then means all devices of that person that are offline, or
// that the chat offers to continue without.
func namedIn(chat demes.ChatView, words []string) (devices []demes.Peer, err error) {
	for _, word := range words {
		var missing []demes.Peer
		accounts := map[string]bool{}
		for _, m := range choose.Meant(chat.Members, word, func(m demes.MemberView) string { return m.Device }, func(m demes.MemberView) string { return m.Name }) {
			accounts[m.Account] = true
			if !m.Online || wording.CanContinueWithout(chat, m.Device) {
				missing = append(missing, demes.Peer{Device: m.Device, Name: m.Name})
			}
		}
		if len(accounts) != 1 || len(missing) == 0 {
			one, err := choose.Peer(devicesIn(chat), word, "member")
			if err != nil {
				return nil, err
			}
			missing = []demes.Peer{one}
		}
		devices = append(devices, missing...)
	}
	return devices, nil
}

// JoinThem makes "demes chat join-them".
func JoinThem(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "join-them",
		Short: "Join members who go on in another copy of a chat",
		Long: `Join members who go on in another copy of a chat. Where that is safe, this
device joins them by itself. demes chats says when it needs your word.

This device cannot check what they say about who is in the chat, and the names
may be ones that they chose themselves. Join only if you know these people.
The command first lists the removals and changes of role that joining may undo.
Your messages stay.`,
	}
	p.AddYesFlag(command)
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		apart := t.Chat.Apart
		// The user has seen no names at any other step, so the node must not take this as their word.
		if apart == nil {
			return demes.Problem(demes.CodeWrongPhase, "There is nobody to join", "This device is with all members that it can reach.")
		}
		if apart.Step != demes.ApartConfirm {
			return demes.Problem(demes.CodeWrongPhase, "There is nothing to confirm", "In this chat, "+wording.ApartAdvice(t.Chat)+".")
		}
		for _, line := range wording.ApartCosts(apart) {
			t.Announce(line)
		}
		names := wording.ApartNames(apart, "and")
		question := "Another copy of this chat goes on with " + names + ".\n" +
			"This device cannot check their names, or what they say about who is in the chat.\n" +
			"Join only if you know these people. Your messages stay.\nJoin them?"
		if sure, err := t.Confirm(ctx, question); err != nil || !sure {
			return err
		}
		if err := t.Node.Call(ctx, "POST", t.InChat("join-them")+"?question="+url.QueryEscape(apart.Question), nil, nil); err != nil {
			return err
		}
		t.PrintResult(nil, "This device is joining %s.\n", names)
		return nil
	})
}
