package accountroutes

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

func (a accounts) registerDevices() {
	route.Register(a.routes, route.Operation("list-devices", http.MethodGet, "/account/devices", http.StatusOK, "The devices of this account, and a new one that asks to be added"),
		func(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.DevicesView], error) {
			return route.Answered(n.Devices(ctx))
		})
	route.Register(a.routes, route.Operation("add-device", http.MethodPost, "/account/devices", http.StatusCreated, "Create a link for a new device. It works for one device and for 10 minutes"), addDevice)
	route.Register(a.routes, route.Operation("confirm-device", http.MethodPost, "/account/devices/confirm", http.StatusOK, "Add the new device that shows a code"), confirmDevice)
	route.Register(a.routes, route.Operation("begin-move", http.MethodPost, "/account/move", http.StatusCreated, "Create a link for a new device that also gets the 24 words, once it is confirmed. If there is a passphrase, it is needed again"), a.beginMove)
	route.Register(a.routes, route.Operation("finish-move", http.MethodPost, "/account/move/finish", http.StatusOK, "Have the new device revoke this one. See move in the answer for the result"), changeMove((*node.Node).FinishMove))
	route.Register(a.routes, route.Operation("cancel-move", http.MethodDelete, "/account/move", http.StatusOK, "End a move. The new device keeps what it has"), changeMove((*node.Node).CancelMove))
	route.Register(a.routes, route.Operation("renew-device", http.MethodPost, "/account/devices/renew", http.StatusOK, "Make this profile a new device that replaces the old one, after a restore from an old backup"), a.renewDevice)
	route.Register(a.routes, route.Operation("rename-device", http.MethodPatch, "/account/devices/{device}", http.StatusOK, "Change the name of a device of this account. Only its own devices see it"), renameDevice)
	route.Register(a.routes, route.Operation("revoke-device", http.MethodDelete, "/account/devices/{device}", http.StatusOK, "Remove a device of this account from all chats"), revokeDevice)
}

type addDeviceInput struct {
	ByMail bool `query:"by_mail" doc:"The devices are not online together: the link works for a day, also after a restart. This device must use a mailbox."`
}

func addDevice(ctx context.Context, n *node.Node, in *addDeviceInput) (*route.Answer[demes.InviteView], error) {
	add := n.AddDevice
	if in.ByMail {
		add = n.AddDeviceByMail
	}
	link, expires, err := add(ctx)
	return route.Answered(route.InviteView(link, expires), err)
}

type confirmDeviceInput struct {
	Body struct {
		Code string `json:"code" doc:"The six digits that the new device shows."`
	}
}

func confirmDevice(ctx context.Context, n *node.Node, in *confirmDeviceInput) (*route.Answer[demes.DevicesView], error) {
	if err := n.ConfirmDevice(ctx, in.Body.Code); err != nil {
		return nil, err
	}
	return route.Answered(n.Devices(ctx))
}

func (a accounts) beginMove(ctx context.Context, n *node.Node, in *wordsInput) (*route.Answer[demes.InviteView], error) {
	if err := a.profile.Check(ctx, in.Body.Passphrase); err != nil {
		return nil, err
	}
	link, expires, err := n.BeginMove(ctx)
	return route.Answered(route.InviteView(link, expires), err)
}

// changeMove returns the handler of an operation on the move, which answers with all devices.
func changeMove(change func(*node.Node) error) func(context.Context, *node.Node, *route.Empty) (*route.Answer[demes.DevicesView], error) {
	return func(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.DevicesView], error) {
		if err := change(n); err != nil {
			return nil, err
		}
		return route.Answered(n.Devices(ctx))
	}
}

// renewDevice starts the node again: a node is one device for as long as it runs.
func (a accounts) renewDevice(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.LockView], error) {
	if err := n.RenewDevice(ctx); err != nil {
		return nil, err
	}
	if err := a.profile.Reopen(ctx); err != nil {
		return nil, err
	}
	return route.Answered(a.profile.State())
}

// DevicePath names a device of the account in a path.
type DevicePath struct {
	Device string `path:"device" maxLength:"256" doc:"The device's id."`
}

type renameDeviceInput struct {
	DevicePath
	Body struct {
		Name string `json:"name"`
	}
}

func renameDevice(ctx context.Context, n *node.Node, in *renameDeviceInput) (*route.Answer[demes.DevicesView], error) {
	return changeDevice(ctx, n, in.Device, func(d demes.DeviceID) error { return n.RenameDevice(ctx, d, in.Body.Name) })
}

func revokeDevice(ctx context.Context, n *node.Node, in *DevicePath) (*route.Answer[demes.DevicesView], error) {
	return changeDevice(ctx, n, in.Device, func(d demes.DeviceID) error { return n.RevokeDevice(ctx, d) })
}

// changeDevice does something to a device of the account, and answers with all of them.
func changeDevice(ctx context.Context, n *node.Node, id string, change func(demes.DeviceID) error) (*route.Answer[demes.DevicesView], error) {
	device, err := demes.ParseDeviceID(id)
	if err != nil {
		return nil, demes.Problem(demes.CodeUnknownDevice, "You have no such device", "Choose one from the list of your devices.")
	}
	if err := change(device); err != nil {
		return nil, err
	}
	return route.Answered(n.Devices(ctx))
}
