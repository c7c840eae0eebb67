package cli

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
)

func notificationsCommand(p *program) *cobra.Command {
	var sound bool
	var show string
	command := &cobra.Command{
		Use:   "notifications",
		Short: "Show or change the sound of notifications, and how much they show",
		Long: `Show the settings of this device's notifications. With a flag, change one. They
hold for all chats, and for the page, the system and push alike.

To choose which messages of a chat notify you, use demes chat notify.`,
		Example: "  demes node notifications --show name --sound=false",
		Args: func(cmd *cobra.Command, args []string) error {
			known := []demes.NotifyShow{demes.ShowText, demes.ShowName, demes.ShowNothing}
			if cmd.Flags().Changed("show") && !slices.Contains(known, demes.NotifyShow(show)) {
				return usageError{errors.New("--show takes text, name or nothing")}
			}
			return needs()(cmd, args)
		},
	}
	command.Flags().BoolVar(&sound, "sound", false, "play a sound; --sound=false plays none")
	command.Flags().StringVar(&show, "show", "", "`WHAT` they show: text (name and message), name or nothing")
	return p.nodeCommand(command, func(ctx context.Context, t *task) (err error) {
		var change demes.NotifyChange
		if command.Flags().Changed("sound") {
			change.Sound = &sound
		}
		if command.Flags().Changed("show") {
			change.Show = new(demes.NotifyShow(show))
		}
		var now demes.NotifySettings
		if change == (demes.NotifyChange{}) {
			err = t.node.Call(ctx, "GET", "/notifications", nil, &now)
		} else {
			err = t.node.Call(ctx, "PATCH", "/notifications", change, &now)
		}
		if err != nil {
			return err
		}
		t.answerTable(now, [][]string{{"sound", map[bool]string{true: "on", false: "off"}[now.Sound]}, {"show", string(now.Show)}})
		return nil
	})
}
