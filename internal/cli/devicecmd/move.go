package devicecmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
)

const movePath = "/account/move"

var moveWaits = map[demes.MoveWaitCause]string{
	demes.MoveWaitsForSpace:   "the new device needs more free space",
	demes.MoveWaitsForMailbox: "a browser needs a server or a mailbox in this chat: see demes chat server",
	demes.MoveWaitsForHistory: "the new device does not have all of it yet",
	demes.MoveWaitsForUnsent:  "something is not sent yet",
	demes.MoveWaitsForVote:    "this device is handing it over; wait a moment",
}

func moveCommand(p *task.Program) *cobra.Command {
	var qr, finish, cancel bool
	command := &cobra.Command{
		Use:   "move [-]",
		Short: "Move your account to a new device, with the 24 words",
		Long: `Move to a new device. Unlike demes device add, this also passes on your 24 words
and all that only this device has. It ends by revoking this device.

  1. Here:             demes device move
  2. On the new one:   open the link, or run: demes run --by-mail --link LINK
  3. Here:             demes device confirm --code CODE
  4. Keep both running. demes device move now shows what still waits.
  5. Here:             demes device move --finish` + task.AboutPassphrase,
		Args: cmdline.OptionalDash,
	}
	command.Flags().BoolVar(&finish, "finish", false, "have the new device revoke this one, also if chats still wait")
	command.Flags().BoolVar(&cancel, "cancel", false, "end the move; the new device keeps what it has")
	command.MarkFlagsMutuallyExclusive("finish", "cancel")
	cmdline.AddQRFlag(command, &qr)
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error {
		var devices demes.DevicesView
		method, path := "GET", devicesPath
		if finish {
			method, path = "POST", movePath+"/finish"
		} else if cancel {
			method, path = "DELETE", movePath
		}
		err := t.Node.Call(ctx, method, path, nil, &devices)
		if err == nil && cancel {
			t.PrintResult(devices, "The move is cancelled, if there was one. A device that it has added stays: see demes device list\n")
			return nil
		}
		awaitsConfirmation := devices.Move == nil && devices.Pending != nil
		if err != nil || awaitsConfirmation {
			return showDevices(t, devices, err)
		}
		if devices.Move != nil {
			t.PrintResultTable(devices.Move, describeMove(devices.Move))
			return nil
		}
		if incoming := devices.IncomingMove; incoming != nil {
			t.PrintResultTable(incoming, describeIncomingMove(incoming))
			return nil
		}
		body, err := t.CurrentPassphrase(ctx, "passphrase")
		if err != nil {
			return err
		}
		made, err := client.Post[demes.InviteView](ctx, t.Node, movePath, body)
		if err != nil {
			return err
		}
		return t.ShowLink(made, qr)
	})
}

func describeMove(v *demes.MoveView) [][]string {
	state := "ready: demes device move --finish"
	switch {
	case v.Done:
		state = "done; this device is revoked"
	case !v.Linked:
		state = "waits for the new device; keep both running"
	case v.Finishing:
		state = "the new device is revoking this one"
	case !v.HasWords || len(v.Waits) > 0:
		state = "under way"
	}
	return append([][]string{{"move", state}}, describeChats(v)...)
}

func describeIncomingMove(v *demes.MoveView) [][]string {
	state := "ready; on the old device: demes device move --finish"
	if !v.Linked || len(v.Waits) > 0 {
		state = "under way to this device; keep both running"
	}
	return append([][]string{{"move", state}}, describeChats(v)...)
}

func describeChats(v *demes.MoveView) (rows [][]string) {
	for _, wait := range v.Waits {
		rows = append(rows, []string{console.Plain(wait.Title), describeWait(wait)})
	}
	for _, title := range v.OpenLinks {
		rows = append(rows, []string{console.Plain(title), "the invite links that you made on this device will stop working"})
	}
	for _, title := range v.Disappearing {
		rows = append(rows, []string{console.Plain(title), "you are no longer in it, so its disappearing messages do not move"})
	}
	return rows
}

func describeWait(wait demes.MoveWait) string {
	switch wait.For {
	case demes.MoveWaitsForFiles:
		return fmt.Sprintf("files left to copy: %d", wait.Files)
	case demes.MoveWaitsForMembers:
		return "one of these has to open DeMes: " + console.Plain(strings.Join(wait.Names(), ", "))
	}
	return moveWaits[wait.For]
}
