// Package devicecmd has the commands that add and remove the user's devices and browsers.
package devicecmd

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/platform/timing"
)

const devicesPath = "/account/devices"

// List makes "demes device list".
func List(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{Use: "list", Short: "List your devices"}, func(ctx context.Context, t *task.Task) error {
		view, err := client.Get[demes.DevicesView](ctx, t.Node, devicesPath)
		if view.Unmailed > 0 && !t.JSON {
			defer t.Warn(wording.RevocationSign, "")
		}
		return showDevices(t, view, err)
	})
}

// showDevices prints what a call about devices returned.
func showDevices(t *task.Task, view demes.DevicesView, err error) error {
	if err != nil {
		return err
	}
	rows := [][]string{{"DEVICE", "NAME", "ADDED", "CHATS", "STATE"}}
	for _, d := range view.Devices {
		state := "offline"
		switch {
		case d.This && d.Revoked:
			state = "this device; it was removed from your account"
		case d.Revoked:
			state = "revoked; it is being taken out of the chats"
		case d.This:
			state = "this device"
		case d.Online:
			state = "online"
		case d.Unreachable:
			state = wording.UnreachableState
		case d.LastSeen != nil:
			state = "offline since " + d.LastSeen.Local().Format("2 January 15:04")
		}
		rows = append(rows, []string{d.Device, d.Name, d.AddedAt.Local().Format("2 January 2006"), fmt.Sprint(d.Chats), state})
	}
	t.PrintResultTable(view, rows)
	if pending := view.Pending; pending != nil && !t.JSON {
		t.Printf("\nA new device asks to be added: %s at %s.\nAdd it with the code that it shows: demes device confirm --code CODE\n",
			console.Plain(pending.Label), console.Plain(pending.Address))
	}
	return nil
}

// Device makes "demes device".
func Device(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "device",
		Short: "Add, rename or remove a device",
		Long: `Use your account on several devices. All of them are in all your chats, and each
has its own keys. A device that you add does not get your 24 words.

To add a device:

  1. Here:             demes device add
  2. On the new one:   demes run --link LINK
  3. Here, with the code that the new device shows: demes device confirm --code CODE`,
		Args: cmdline.NoCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	p.AddJSONFlag(command)
	command.AddCommand(addDeviceCommand(p), confirmDeviceCommand(p), moveCommand(p), renameDeviceCommand(p), revokeDeviceCommand(p), renewDeviceCommand(p))
	return command
}

func addDeviceCommand(p *task.Program) *cobra.Command {
	var qr, byMail bool
	command := &cobra.Command{
		Use:        "add",
		SuggestFor: []string{"link", "new", "add-device"},
		Short:      "Create a link for a new device",
		Long: `Create a link for a new device, and use it there: demes run --link LINK. The
link works for one device and for 10 minutes. The device is added once you have
confirmed it.

If the two are not online together, add --by-mail to both commands. They then
talk through a mailbox, and the link works for a day.`,
	}
	command.Flags().BoolVar(&byMail, "by-mail", false, "make a link that works for a day, through a mailbox")
	cmdline.AddQRFlag(command, &qr)
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error {
		path := devicesPath
		if byMail {
			path += "?by_mail=true"
		}
		made, err := client.Post[demes.InviteView](ctx, t.Node, path, nil)
		if err != nil {
			return err
		}
		return t.ShowLink(made, qr)
	})
}

func confirmDeviceCommand(p *task.Program) *cobra.Command {
	var code string
	command := &cobra.Command{
		Use:   "confirm --code CODE",
		Short: "Add the new device that shows a code",
		Long: `Add the new device that waits. Read CODE from that device: somebody else may
have got the link.`,
	}
	command.Flags().StringVar(&code, "code", "", "the `CODE` of six digits that the new device shows")
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error {
		if code == "" {
			return console.Usagef("give the code that the new device shows: demes device confirm --code CODE")
		}
		before, err := awaitRequest(ctx, t)
		if err != nil {
			return err
		}
		after, err := confirmDevice(ctx, t, code)
		if err := showDevices(t, after, err); err != nil || t.JSON {
			return err
		}
		state := "added"
		if code == before.ConfirmedCode {
			state = "added already"
		}
		t.Printf("\nThe device with the code %s is %s. It is listed once it has joined a chat.\n", code, state)
		return nil
	})
}

// newDeviceTimeout is the time within which a waiting device repeats its request, even if its first address is
// unreachable.
const newDeviceTimeout = 20 * time.Second

// awaitRequest returns the user's devices. If a link waits for a request by mail, it gives the node newDeviceTimeout
// to read that, because the node may just have started.
func awaitRequest(ctx context.Context, t *task.Task) (demes.DevicesView, error) {
	for began := time.Now(); ; timing.Sleep(ctx, console.ProgressInterval) {
		devices, err := client.Get[demes.DevicesView](ctx, t.Node, devicesPath)
		mayCome := devices.LinkUntil != nil && devices.Pending == nil && !devices.Awaited
		if err != nil || !mayCome || time.Since(began) > newDeviceTimeout {
			return devices, err
		}
	}
}

// confirmDevice confirms the new device, and waits until that device has received the confirmation.
func confirmDevice(ctx context.Context, t *task.Task, code string) (demes.DevicesView, error) {
	devices, err := client.Post[demes.DevicesView](ctx, t.Node, devicesPath+"/confirm", map[string]string{"code": code})
	for began := time.Now(); err == nil && devices.Awaited; {
		if time.Since(began) > newDeviceTimeout && devices.LinkUntil != nil {
			return devices, demes.Problem(demes.CodeUnreachable, "The new device is confirmed, but no mailbox server has the answer yet", "Keep DeMes running. It goes on trying until the link expires.")
		}
		if time.Since(began) > newDeviceTimeout {
			return devices, demes.Problem(demes.CodeUnreachable, "The new device no longer answers, so it is not added yet",
				"If it was stopped, create a new link with demes device add.")
		}
		timing.Sleep(ctx, console.ProgressInterval)
		devices, err = client.Get[demes.DevicesView](ctx, t.Node, devicesPath)
	}
	return devices, err
}

func renameDeviceCommand(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{
		Use:   "rename DEVICE NAME",
		Short: "Change the name of a device",
		Long: `Change the name of one of your devices. Only your own devices see it. DEVICE is
its name, its id or the start of it, from demes device list.`,
		Args: cmdline.Needs("a device", "a name"),
	}, func(ctx context.Context, t *task.Task) error {
		return changeDevice(ctx, t, "PATCH", map[string]string{"name": t.Args[1]})
	})
}

func revokeDeviceCommand(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{
		Use:   "revoke DEVICE",
		Short: "Remove a lost device from your account",
		Long: `Remove a lost device from your account, for good. DEVICE is its name, its id or
the start of it, from demes device list.

Everybody who hears of it stops sending to that device, in all chats, and tells
the other members. Tell people who share no chat with them or with this device
yourself. The device keeps the messages it has. If it has your 24 words, whoever
can unlock it can still act as you: then you need a new account.`,
		Args: cmdline.Needs("a device"),
	}, func(ctx context.Context, t *task.Task) error {
		err := changeDevice(ctx, t, "DELETE", nil)
		if err == nil && !t.JSON {
			t.Printf("\nThe device is revoked. Keep DeMes running until your contacts have been online:\neach stops sending to it when they hear of it.\n")
			if t.NetworkSettings(ctx).Mailboxes {
				return reportRevocationMailed(ctx, t)
			}
		}
		return err
	})
}

// reportRevocationMailed waits until the mailboxes have the revocation, and says whether they do.
func reportRevocationMailed(ctx context.Context, t *task.Task) error {
	devices, err := task.AwaitMailbox(ctx, t, devicesPath, func(v demes.DevicesView) bool { return v.Unmailed == 0 })
	if err != nil {
		return err
	}
	if devices.Unmailed > 0 {
		t.Warn(wording.RevocationSign, "To see whether it still waits: demes device list")
		return nil
	}
	t.Printf("In chats with a mailbox, you need not wait: the news is there.\n")
	return nil
}

// changeDevice makes a call about the device that the first argument names, and shows all devices.
func changeDevice(ctx context.Context, t *task.Task, method string, body any) error {
	before, err := client.Get[demes.DevicesView](ctx, t.Node, devicesPath)
	if err != nil {
		return err
	}
	device, err := choose.Device(before.Devices, t.Args[0])
	if err != nil {
		return err
	}
	var after demes.DevicesView
	err = t.Node.Call(ctx, method, devicesPath+client.Path(device), body, &after)
	return showDevices(t, after, err)
}

func renewDeviceCommand(p *task.Program) *cobra.Command {
	return p.NodeCommand(&cobra.Command{
		Use:   "renew",
		Short: "Repair a profile that was restored from an old backup",
		Long: `Repair a profile that was restored from an old backup, or copied while another
copy is still in use. It becomes a new device of yours, which replaces the old
one in all your chats. Your messages stay.`,
	}, func(ctx context.Context, t *task.Task) error {
		lock, err := client.Post[demes.LockView](ctx, t.Node, devicesPath+"/renew", nil)
		if err != nil {
			return err
		}
		text := "This profile is now a new device. It rejoins your chats automatically.\n"
		if lock.Locked {
			text = "This profile is now a new device. It rejoins your chats when you unlock it: demes node unlock\n"
		}
		t.PrintResult(lock, "%s", text)
		return nil
	})
}
