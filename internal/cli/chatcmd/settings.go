package chatcmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// Rename makes "demes chat rename".
func Rename(p *task.Program) *cobra.Command {
	return p.ChatCommand(&cobra.Command{
		Use:   "rename TITLE",
		Short: "Change the title of a chat",
		Long:  "Change the title of a chat. Only the founder and admins can do that.",
		Args:  cmdline.Needs("a title"),
	}, func(ctx context.Context, t *task.Task) error {
		return t.Node.Call(ctx, "PATCH", t.InChat(), map[string]string{"title": t.Args[0]}, nil)
	})
}

// maxTimer is the API's limit for the time after which messages disappear.
const maxTimer = 365 * 24 * time.Hour

// Settings makes "demes chat settings".
func Settings(p *task.Program) *cobra.Command {
	var adminsInvite, adminsPost bool
	var disappear humanparse.Span
	var copies int
	var history *bool
	var webApp string
	command := &cobra.Command{
		Use:   "settings",
		Short: "Show or change the settings of a chat",
		Long: `Show the settings of a chat and its encryption. With a flag, change a setting.
Only the founder and admins can do that.

--history decides whether new members see all earlier messages, or none. It counts
when somebody joins, also for the links that exist.

With --web-app, every member's invite links begin with this address, where a guest
can join in a browser. Whoever controls the address can take the keys of those
guests.

The encryption code is the same on every member's device. To be sure that nobody
intercepts the chat, compare it with the others when you meet or talk on the
phone.`,
		Args: func(cmd *cobra.Command, args []string) error {
			switch length := disappear.Length(); {
			case disappear.Months != 0:
				return console.Usagef("--disappear takes no months, which differ in length; use days, such as 30d")
			case length != 0 && length < time.Second || length > maxTimer:
				return console.Usagef("--disappear takes a time from 1s to %.0fd, or 0 to keep messages", maxTimer.Hours()/24)
			}
			return cmdline.Needs()(cmd, args)
		},
	}
	command.Flags().BoolVar(&adminsInvite, "admins-invite", false, "let only the founder and admins invite people; --admins-invite=false lets everyone")
	command.Flags().BoolVar(&adminsPost, "admins-post", false, "let only the founder and admins write messages; --admins-post=false lets everyone")
	command.Flags().Var(cmdline.OnOff(&history), "history", "let new members see earlier messages: `on|off`")
	cmdline.SpanFlag(command, &disappear, "disappear", "delete new messages from all devices after this `TIME`, such as 24h or 7d; 0 keeps them")
	command.Flags().IntVar(&copies, "copies", 0, "keep files of more than 5 MB on this `NUMBER` of members' devices; smaller ones are on all")
	command.Flags().StringVar(&webApp, "web-app", "", "name the browser app at this `ADDRESS` in every member's invite links; off: none")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		change := demes.SettingsChange{History: history}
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
		body := map[string]any{}
		if change != (demes.SettingsChange{}) {
			body["settings"] = change
		}
		if webApp == "off" {
			webApp = ""
		}
		if command.Flags().Changed("web-app") {
			body["web_app"] = webApp
		}
		if len(body) == 0 {
			showSettings(t)
			adminsPost = t.Chat.Settings.AdminsPost
		} else if err := t.CallInOrder(ctx, "PATCH", t.InChat(), body); err != nil {
			return err
		}
		if change.DisappearAfterS != nil {
			warnOfTimerRequest(ctx, t)
		}
		return nil
	})
}

// warnOfTimerRequest says if a private chat's new timer waits for the other person, unless that was just said.
func warnOfTimerRequest(ctx context.Context, t *task.Task) {
	chat, _ := client.Get[demes.ChatView](ctx, t.Node, t.InChat()) // the timer is requested already
	granter := wording.Granter(chat)
	isWaiting := granter != "" && !t.IsAnybodyOnline()
	if isWaiting && len(t.Chat.WaitingFor) == 0 && !t.JSON {
		t.Warn("This waits for "+console.Plain(granter), "Until then, your messages get the shorter of the old and the new time.")
	}
}

// historyText says what a new member gets.
func historyText(s demes.SettingsView) string {
	if s.History {
		return "new members see earlier messages"
	}
	return "new members see no earlier messages"
}

// settingText words a setting, followed by the value that waits, if that is another.
func settingText(chat demes.ChatView, text func(demes.SettingsView) string) string {
	if next := chat.PendingSettings; next != nil && text(*next) != text(chat.Settings) {
		return text(chat.Settings) + "; " + wording.Waiting(chat) + ": " + text(*next)
	}
	return text(chat.Settings)
}

func byWhom(adminsOnly bool) string {
	if adminsOnly {
		return "by the founder and admins"
	}
	return "by everyone"
}

func timerText(s demes.SettingsView) string {
	if s.DisappearAfterS == 0 {
		return "kept"
	}
	return "disappear after " + cmdline.SpanText(time.Duration(s.DisappearAfterS)*time.Second)
}

func showSettings(t *task.Task) {
	invites := settingText(t.Chat, func(s demes.SettingsView) string { return byWhom(s.AdminsInvite) })
	posts := settingText(t.Chat, func(s demes.SettingsView) string { return byWhom(s.AdminsPost) })
	copies := settingText(t.Chat, func(s demes.SettingsView) string { return fmt.Sprintf("large files on %d devices", s.Copies) })
	messages, encryption, keys := settingText(t.Chat, timerText), "end-to-end, "+t.Chat.Suite, "ok"
	if t.Chat.PostQuantum {
		encryption += " (post-quantum hybrid)"
	}
	if t.Chat.Keys.State == demes.KeysLost {
		keys = "lost; this device gets new ones when a member is online"
	}
	rows := [][]string{{"title", t.Chat.Title}, {"invites", invites}, {"history", settingText(t.Chat, historyText)}, {"messages", messages}, {"copies", copies}, {"encryption", encryption}, {"keys", keys}, {"epoch", fmt.Sprint(t.Chat.Epoch)}}
	if posts != byWhom(false) {
		rows = append(rows, []string{"posts", posts})
	}
	if t.Chat.WebApp != "" {
		rows = append(rows, []string{"web app", t.Chat.WebApp + " (guests who join there trust whoever controls it)"})
	}
	if t.Chat.EpochCode != "" {
		rows = append(rows, []string{"code", identity.Group(t.Chat.EpochCode)})
	}
	t.PrintResultTable(t.Chat, rows)
}

// Describe makes "demes chat describe".
func Describe(p *task.Program) *cobra.Command {
	var remove bool
	command := &cobra.Command{
		Use:   "describe [TEXT...]",
		Short: "Show or change the description of a chat",
		Long: `Show the description of a chat. With a text, change it; "-" reads it from
standard input. Only the founder and admins can do that.`,
		Args: func(cmd *cobra.Command, args []string) error {
			if remove && len(args) > 0 {
				return console.Usagef("--remove takes no text")
			}
			return nil
		},
	}
	command.Flags().BoolVar(&remove, "remove", false, "remove the description")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		if len(t.Args) == 0 && !remove {
			var lines strings.Builder
			for line := range strings.Lines(t.Chat.Description) {
				lines.WriteString(console.Plain(strings.TrimSuffix(line, "\n")) + "\n")
			}
			t.PrintResult(map[string]string{"description": t.Chat.Description}, "%s", &lines)
			return nil
		}
		text, err := t.ReadMessage(t.Args)
		if err != nil {
			return err
		}
		return t.Node.Call(ctx, "PATCH", t.InChat(), map[string]string{"description": text}, nil)
	})
}
