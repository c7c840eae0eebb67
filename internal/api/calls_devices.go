package api

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
)

func (s *Server) registerDevices() {
	register(s, call("list-devices", http.MethodGet, "/account/devices", http.StatusOK, "The devices of this account, and a new one that asks to be added"),
		func(ctx context.Context, n *node.Node, _ *empty) (*answer[demes.DevicesView], error) {
			return answered(n.Devices(ctx))
		})
	register(s, call("add-device", http.MethodPost, "/account/devices", http.StatusCreated, "Create a link for a new device. It works for one device and for 10 minutes"), addDevice)
	register(s, call("confirm-device", http.MethodPost, "/account/devices/confirm", http.StatusOK, "Add the new device, after the user has seen the same code on both"), confirmDevice)
	register(s, call("renew-device", http.MethodPost, "/account/devices/renew", http.StatusOK, "Make this profile a new device that replaces the old one, after a restore from an old backup"), s.renewDevice)
	register(s, call("rename-device", http.MethodPatch, "/account/devices/{device}", http.StatusOK, "Change the name of a device of this account. Only its own devices see it"), renameDevice)
	register(s, call("revoke-device", http.MethodDelete, "/account/devices/{device}", http.StatusOK, "Remove a device of this account from all chats"), revokeDevice)
}

func addDevice(ctx context.Context, n *node.Node, _ *empty) (*answer[demes.InviteView], error) {
	link, expires, err := n.AddDevice(ctx)
	return answered(inviteView(link, expires), err)
}

func confirmDevice(ctx context.Context, n *node.Node, _ *empty) (*answer[demes.DevicesView], error) {
	if err := n.ConfirmDevice(ctx); err != nil {
		return nil, err
	}
	return answered(n.Devices(ctx))
}

// renewDevice starts the node again: a node is one device for as long as it runs.
func (s *Server) renewDevice(ctx context.Context, n *node.Node, _ *empty) (*answer[demes.LockView], error) {
	if err := n.RenewDevice(ctx); err != nil {
		return nil, err
	}
	if err := s.cfg.Lock.Reopen(ctx); err != nil {
		return nil, err
	}
	return answered(s.cfg.Lock.State())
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

func renameDevice(ctx context.Context, n *node.Node, in *renameDeviceInput) (*answer[demes.DevicesView], error) {
	return changeDevice(ctx, n, in.Device, func(d demes.DeviceID) error { return n.RenameDevice(ctx, d, in.Body.Name) })
}

func revokeDevice(ctx context.Context, n *node.Node, in *DevicePath) (*answer[demes.DevicesView], error) {
	return changeDevice(ctx, n, in.Device, func(d demes.DeviceID) error { return n.RevokeDevice(ctx, d) })
}

// changeDevice does something to a device of the account, and answers with all of them.
func changeDevice(ctx context.Context, n *node.Node, id string, change func(demes.DeviceID) error) (*answer[demes.DevicesView], error) {
	device, err := demes.ParseDeviceID(id)
	if err != nil {
		return nil, demes.Problem(demes.CodeUnknownDevice, "You have no such device", "Choose one from the list of your devices.")
	}
	if err := change(device); err != nil {
		return nil, err
	}
	return answered(n.Devices(ctx))
}
