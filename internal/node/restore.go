package node

import (
	"cmp"
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/node/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// Restore lets the user of a new profile go on with an account that they have already. It takes
// effect at the next start. With a device link it has to be called again until the user has
// compared the code and confirmed it on the other device.
func (n *Node) Restore(ctx context.Context, from demes.RestoreFrom) (demes.RestoreView, error) {
	if len(n.running()) > 0 || len(n.Returns(ctx)) > 0 {
		return demes.RestoreView{}, demes.Problem(demes.CodeProfileExists, "This profile has chats already", "Use a new one: demes run --profile NAME")
	}
	draft := profile.Draft{}
	var err error
	switch {
	case from.Link != "":
		var code string
		if code, err = n.enrol(ctx, from.Link, draft); code != "" {
			return demes.RestoreView{Code: code}, nil
		}
	case len(from.File) > 0:
		var export *profile.Exported
		if export, err = profile.OpenExport(from.File, from.Passphrase); err == nil {
			err = export.Import(draft)
		}
	default:
		var seed []byte
		if seed, err = identity.ReadPhrase(from.Words); err == nil {
			err = profile.Recover(draft, seed, cmp.Or(from.Name, n.me.Name()))
		}
	}
	if err == nil {
		err = profile.Replace(n.store, draft)
	}
	return demes.RestoreView{Done: err == nil}, err
}

// enrol asks the device that made a link once, and fills the draft with what it answers. While
// its user has not confirmed, it returns the code to compare. The device's key stays: no chat
// has seen it yet.
func (n *Node) enrol(ctx context.Context, text string, draft profile.Draft) (code string, err error) {
	link, err := wire.GetDeviceLink(text)
	if err != nil {
		return "", err
	}
	question := wire.Marshal(&wire.JoinAsk{Device: &wire.DeviceAsk{Proof: wire.ProveDevice(link, n.me.Device), Label: n.deviceNames.Of(n.me.Device)}})
	added, err := readAdded(askDevice(ctx, n.transport, link, question))
	if err != nil {
		return "", err
	}
	if added == nil {
		return wire.DeviceCode(link, n.me.Device), nil
	}
	return "", profile.Enrol(draft, demes.AccountID(wire.HashOf(link.GetAccount())), n.me.Key, added)
}
