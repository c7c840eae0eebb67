// Package callcmd has the commands that show a call and take part in it.
package callcmd

import (
	"context"
	"net/http"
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

// Call makes "demes call".
func Call(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "call",
		Short: "Show the call of a chat, or join it",
		Long: `Show who is in the call of a chat. While this device is in it, you also see who
is muted, who speaks, whose connection is poor, and who forwards.

To talk with a microphone and a camera, use the page: demes open.`,
		Args: cmdline.NoCommand,
	}
	command.AddCommand(joinCallCommand(p), leaveCallCommand(p), declineCallCommand(p),
		muteCommand(p, "mute", "Stop sending this device's sound", true), muteCommand(p, "unmute", "Send this device's sound again", false))
	return callChatCommand(p, command, func(demes.CallView) bool { return true }, func(ctx context.Context, t *task.Task) error {
		view, err := readCall(ctx, t)
		if err != nil {
			return err
		}
		showCall(t, view)
		return nil
	})
}

// callChatCommand completes a command about a call. Without --chat, it means the only call that fits.
func callChatCommand(p *task.Program, command *cobra.Command, fits func(demes.CallView) bool, run func(context.Context, *task.Task) error) *cobra.Command {
	return p.GuessingChatCommand(command, func(ctx context.Context, t *task.Task) string {
		list, _ := client.Get[callList](ctx, t.Node, "/calls") // the user is asked then
		if found := choose.Only(list.Calls, fits); len(found) == 1 {
			return found[0].Chat
		}
		return ""
	}, run)
}

func isJoined(v demes.CallView) bool { return v.Session != "" }
func rings(v demes.CallView) bool    { return v.Ringing }

func readCall(ctx context.Context, t *task.Task) (demes.CallView, error) {
	return client.Get[demes.CallView](ctx, t.Node, t.InChat("call"))
}

func showCall(t *task.Task, view demes.CallView) {
	if t.JSON || len(view.People) == 0 {
		t.PrintResult(view, "There is no call in %s. Start one with demes call join.\n", console.InQuotes(t.Chat.Title))
		return
	}
	rows := [][]string{{"NAME", "DEVICE", "STATE"}}
	for _, p := range view.People {
		rows = append(rows, []string{p.Name, wording.Short(p.Device), callerState(p, t.Chat.Me)})
	}
	t.Table(rows)
	switch {
	case view.Ringing:
		t.Printf("\nIt rings. Answer with demes call join, or decline with demes call decline.\n")
	case view.Session == "":
		t.Printf("\nThis device is not in the call. Join it with demes call join.\n")
	case view.Lost:
		t.Printf("\nThe other person was cut off. Waiting for them to come back.\n")
	case view.Waiting:
		t.Printf("\nWaiting for an answer.\n")
	case view.Forwarder != nil:
		t.Printf("\n%s forwards.\n", console.Plain(wording.NameOf(view.Forwarder)))
	}
}

func callerState(p demes.CallerView, me string) string {
	var states []string
	add := func(is bool, state string) {
		if is {
			states = append(states, state)
		}
	}
	add(p.Device == me, "this device")
	add(p.Muted, "muted")
	add(p.Speaking, "speaking")
	add(p.Picture == demes.PictureCamera, "camera on")
	add(p.Picture == demes.PictureScreen, "shares a screen")
	add(p.Paused, "picture paused")
	add(p.Poor, "poor connection")
	return strings.Join(states, ", ")
}

type callList struct {
	Calls []demes.CallView `json:"calls"`
}

// List makes "demes call list".
func List(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{Use: "list", Short: "List the calls that are going on in your chats"}, func(ctx context.Context, t *task.Task) error {
		list, err := client.Get[callList](ctx, t.Node, "/calls")
		if err != nil {
			return err
		}
		if t.JSON || len(list.Calls) == 0 {
			t.PrintResult(list, "There is no call in any of your chats.\n")
			return nil
		}
		chats, err := t.Chats(ctx)
		if err != nil {
			return err
		}
		t.Table(callRows(list.Calls, chats.Chats))
		return nil
	})
}

func callRows(calls []demes.CallView, chats []demes.ChatView) [][]string {
	titles := map[string]string{}
	for _, chat := range chats {
		titles[chat.ID] = chat.Title
	}
	rows := [][]string{{"ID", "TITLE", "PEOPLE", "STATE"}}
	for _, view := range calls {
		var names []string
		for _, p := range view.People {
			names = append(names, p.Name)
		}
		state := "going on"
		if view.Ringing {
			state = "ringing"
		} else if view.Session != "" {
			state = "this device is in it"
		}
		rows = append(rows, []string{wording.Short(view.Chat), titles[view.Chat], strings.Join(names, ", "), state})
	}
	return rows
}

func leaveCallCommand(p *task.Program) *cobra.Command {
	command := &cobra.Command{Use: "leave", Short: "Take this device out of the call, also if a page has joined it"}
	return callChatCommand(p, command, isJoined, func(ctx context.Context, t *task.Task) error {
		return t.Node.Call(ctx, http.MethodDelete, t.InChat("call"), nil, nil)
	})
}

func declineCallCommand(p *task.Program) *cobra.Command {
	return callChatCommand(p, &cobra.Command{Use: "decline", Short: "Decline a call that rings"}, rings, func(ctx context.Context, t *task.Task) error {
		return t.Node.Call(ctx, http.MethodPost, t.InChat("call", "decline"), nil, nil)
	})
}

func muteCommand(p *task.Program, use, short string, muted bool) *cobra.Command {
	return callChatCommand(p, &cobra.Command{Use: use, Short: short}, isJoined, func(ctx context.Context, t *task.Task) error {
		view, err := setMuted(ctx, t, muted)
		if err == nil {
			t.PrintResult(view, "")
		}
		return err
	})
}

func setMuted(ctx context.Context, t *task.Task, muted bool) (view demes.CallView, err error) {
	err = t.Node.Call(ctx, http.MethodPatch, t.InChat("call"), demes.CallChange{Muted: &muted}, &view)
	return view, err
}
