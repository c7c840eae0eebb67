package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

func retitleCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{
		Use:   "retitle TITLE",
		Short: "Change the title of a chat",
		Long:  "Change the title of a chat. Only the founder and admins can do that.",
		Args:  needs("a title"),
	}, func(ctx context.Context, t *task) error {
		return t.node.Call(ctx, "PATCH", t.inChat(), map[string]string{"title": t.args[0]}, nil)
	})
}

// longestTimer is the API's limit for the time after which messages disappear.
const longestTimer = 365 * 24 * time.Hour

func settingsCommand(p *program) *cobra.Command {
	var adminsInvite, adminsPost bool
	var disappear humanparse.Span
	var copies int
	command := &cobra.Command{
		Use:   "settings",
		Short: "Show or change the settings of a chat",
		Long: `Show the settings of a chat and its encryption. With a flag, change a setting.
Only the founder and admins can do that.

The encryption code is the same on every member's device. To be sure that nobody
intercepts the chat, compare it with the others when you meet or talk on the
phone.`,
		Args: func(cmd *cobra.Command, args []string) error {
			switch length := disappear.Length(); {
			case disappear.Months != 0:
				return usageError{errors.New("--disappear takes no months, which differ in length; use days, such as 30d")}
			case length != 0 && length < time.Second || length > longestTimer:
				return usageError{fmt.Errorf("--disappear takes a time from 1s to %.0fd, or 0 to keep messages", longestTimer.Hours()/24)}
			}
			return needs()(cmd, args)
		},
	}
	command.Flags().BoolVar(&adminsInvite, "admins-invite", false, "let only the founder and admins invite people; --admins-invite=false lets everyone")
	command.Flags().BoolVar(&adminsPost, "admins-post", false, "let only the founder and admins write messages; --admins-post=false lets everyone")
	spanFlag(command, &disappear, "disappear", "delete new messages from all devices after this `TIME`, such as 24h or 7d; 0 keeps them")
	command.Flags().IntVar(&copies, "copies", 0, "keep files of more than 5 MB on this `NUMBER` of members' devices; smaller ones are on all")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		change := demes.SettingsChange{}
		if command.Flags().Changed("copies") {
			change.Copies = &copies
		}
		seconds := int64(disappear.Length() / time.Second)
		if command.Flags().Changed("admins-invite") {
			change.AdminsInvite = &adminsInvite
		}
		if command.Flags().Changed("admins-post") {
			change.AdminsPost = &adminsPost
		}
		if command.Flags().Changed("disappear") {
			change.DisappearAfterS = &seconds
		}
		if change == (demes.SettingsChange{}) {
			t.showSettings()
			return nil
		}
		return t.callInOrder(ctx, "PATCH", t.inChat(), map[string]demes.SettingsChange{"settings": change})
	})
}

func (t *task) showSettings() {
	invites, messages, encryption, keys := "by everyone", "kept", "end-to-end, "+t.chat.Suite, "ok"
	if t.chat.Settings.AdminsInvite {
		invites = "by the founder and admins"
	}
	if s := t.chat.Settings.DisappearAfterS; s > 0 {
		messages = "disappear after " + spanText(time.Duration(s)*time.Second)
	}
	if t.chat.PostQuantum {
		encryption += " (post-quantum hybrid)"
	}
	if t.chat.Keys.State == demes.KeysLost {
		keys = "lost; this device gets new ones when a member is online"
	}
	rows := [][]string{{"title", t.chat.Title}, {"invites", invites}, {"messages", messages}, {"copies", fmt.Sprintf("large files on %d devices", t.chat.Settings.Copies)}, {"encryption", encryption}, {"keys", keys}, {"epoch", fmt.Sprint(t.chat.Epoch)}}
	if t.chat.Settings.AdminsPost {
		rows = append(rows, []string{"posts", "by the founder and admins"})
	}
	if t.chat.EpochCode != "" {
		rows = append(rows, []string{"code", identity.Group(t.chat.EpochCode)})
	}
	t.answerTable(t.chat, rows)
}
