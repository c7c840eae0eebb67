package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
)

func handoverCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{
		Use:   "handover [MEMBER]",
		Short: "Let another member host the chat",
		Long:  "Let another member host the chat. Without a name, it is the next one in line.",
		Args:  takesOne("member"),
	}, func(ctx context.Context, t *task) error {
		body := map[string]string{}
		if len(t.args) == 1 {
			to, err := choosePeer(devicesIn(t.chat), t.args[0], "member")
			if err != nil {
				return err
			}
			body["device"] = to.Device
		}
		return t.node.Call(ctx, "POST", t.inChat("handover"), body, nil)
	})
}

// devicesIn lists the devices in a chat.
func devicesIn(chat demes.ChatView) (devices []demes.Peer) {
	for _, m := range chat.Members {
		devices = append(devices, demes.Peer{Device: m.Device, Name: m.Name})
	}
	return devices
}

func continueCommand(p *program) *cobra.Command {
	var without []string
	var yes bool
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
				return usageError{fmt.Errorf("put --without before the names; see: %s --help", cmd.CommandPath())}
			}
			return nil
		},
	}
	command.Flags().StringArrayVar(&without, "without", nil, "the name or device of a `MEMBER` who is gone")
	command.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		if len(without) > 0 {
			gone, err := namedIn(t.chat, append(without, t.args...))
			if err != nil {
				return err
			}
			return t.continueWithout(ctx, gone)
		}
		gone := missingFrom(t.chat)
		if len(gone) == 0 {
			t.answer(nil, "The chat is not waiting for anyone.\n")
			return nil
		}
		if !yes {
			if sure, err := t.confirm(ctx, continueQuestion(t.chat, gone)); err != nil || !sure {
				return err
			}
		}
		return t.continueWithout(ctx, gone)
	})
}

// continueQuestion says when to continue without devices, and what follows from it.
func continueQuestion(chat demes.ChatView, gone []demes.Peer) string {
	names := sentence(gone)
	var lines []string
	if chat.Apart != nil {
		lines = append(lines, "You may not need this. In this chat, "+apartAdvice(chat)+".")
	}
	if isHostStalled(chat) {
		lines = append(lines, "Nothing gets through at "+plain(chat.Host.Name)+"'s device. If you continue, another device takes over.")
	} else {
		lines = append(lines, "The chat is waiting for "+names+". If they are only offline, do nothing.",
			"Continue only if their devices are gone for good: lost, broken or uninstalled.")
	}
	return strings.Join(append(lines, "Nobody is removed and no message is lost, but the order of messages may change.", "Continue without "+names+"?"), "\n")
}

// isHostStalled reports whether the chat has a host that has long done nothing for this device.
func isHostStalled(chat demes.ChatView) bool {
	return chat.Host != nil && canContinueWithout(chat, chat.Host.Device)
}

func canContinueWithout(chat demes.ChatView, device string) bool {
	return slices.ContainsFunc(chat.CanContinue, func(p demes.Peer) bool { return p.Device == device })
}

func (t *task) continueWithout(ctx context.Context, gone []demes.Peer) error {
	devices := make([]string, 0, len(gone))
	for _, peer := range gone {
		devices = append(devices, peer.Device)
	}
	var done struct {
		Chat string `json:"chat"`
	}
	if err := t.node.Call(ctx, "POST", t.inChat("continue"), map[string][]string{"without": devices}, &done); err != nil {
		return err
	}
	text := "The chat continues without %s.\n"
	if t.chat.Host != nil && len(t.chat.CanContinue) == 0 {
		text = "Nothing changed: the chat was not waiting for %s.\n"
	}
	t.answer(done, text, sentence(gone))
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
		for _, m := range meant(chat.Members, word, func(m demes.MemberView) string { return m.Device }, func(m demes.MemberView) string { return m.Name }) {
			accounts[m.Account] = true
			if !m.Online || canContinueWithout(chat, m.Device) {
				missing = append(missing, demes.Peer{Device: m.Device, Name: m.Name})
			}
		}
		if len(accounts) != 1 || len(missing) == 0 {
			one, err := choosePeer(devicesIn(chat), word, "member")
			if err != nil {
				return nil, err
			}
			missing = []demes.Peer{one}
		}
		devices = append(devices, missing...)
	}
	return devices, nil
}

// sentence lists the names of peers, each once: "Ann, Bo and Cy".
func sentence(peers []demes.Peer) string { return nameList(peers, "and") }

// nameList lists the names of peers, each once, with a conjunction before the last.
func nameList(peers []demes.Peer, conjunction string) string {
	var names []string
	for _, peer := range peers {
		if !slices.Contains(names, peer.Name) {
			names = append(names, peer.Name)
		}
	}
	if last := len(names) - 1; last > 0 {
		return plain(strings.Join(names[:last], ", ") + " " + conjunction + " " + names[last])
	}
	return plain(strings.Join(names, ""))
}
