package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
)

func privacyCommand(p *program) *cobra.Command {
	command := &cobra.Command{
		Use:   "privacy",
		Short: "Show or change what you keep from members",
		Long: `Members can ask when this device received a message (demes message trace), and that
tells when it came online. With --hide-times it tells nobody, in any chat, and
others do not say when they sent it something.

With --hide-read, other people get no read receipts. With --hide-last-seen, their
DeMes is asked not to show when you were last online; an older or a changed one
still can. These two hold for all your devices. A trace still shows when you came
back online, unless you also set --hide-times on each device.

Members always see whether you are online now. To end a setting, add =false.`,
		Example: "  demes account privacy --hide-times\n  demes account privacy --hide-read --hide-last-seen=false",
	}
	flag := func(name, usage string) func() *bool {
		value := command.Flags().Bool(name, false, usage)
		return func() *bool {
			if !command.Flags().Changed(name) {
				return nil
			}
			return value
		}
	}
	times := flag("hide-times", "keep this device's times to itself; --hide-times=false tells those of later messages")
	read := flag("hide-read", "send other people no read receipts")
	lastSeen := flag("hide-last-seen", "ask others not to show when you were last online")
	return p.nodeCommand(command, func(ctx context.Context, t *task) (err error) {
		var now demes.Privacy
		if change := (demes.PrivacyChange{HideTimes: times(), HideRead: read(), HideLastSeen: lastSeen()}); change != (demes.PrivacyChange{}) {
			err = t.node.Call(ctx, "PUT", "/privacy", change, &now)
		} else {
			err = t.node.Call(ctx, "GET", "/privacy", nil, &now)
		}
		if err != nil {
			return err
		}
		t.answerTable(now, [][]string{
			{"times of messages", hiddenOr(now.HideTimes, "told to members who ask")},
			{"read receipts", hiddenOr(now.HideRead, "sent")},
			{"last seen", hiddenOr(now.HideLastSeen, "shown")},
		})
		return nil
	})
}

func hiddenOr(hidden bool, otherwise string) string {
	if hidden {
		return "hidden"
	}
	return otherwise
}
