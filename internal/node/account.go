package node

import (
	"context"
	"errors"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/devices"
)

// account returns what the profile stores of the account.
func (s *services) account() devices.Account {
	return devices.Account{Me: s.me, Names: s.deviceNames, Revocations: s.revocations, Verified: s.verified, Consent: s.consent}
}

// Account shows the account of this device.
func (n *Node) Account(context.Context) (demes.AccountView, error) {
	v, err := n.me.View()
	v.Revoked = n.isRevoked()
	return v, err
}

// Words returns the account's 24 words. The caller checks who may see them.
func (n *Node) Words(context.Context) ([]string, error) { return n.me.Words() }

// SetWordsSaved stores whether the user has written the words down.
func (n *Node) SetWordsSaved(_ context.Context, saved bool) error { return n.me.SetWordsSaved(saved) }

// ExportAccount returns a file with the account and the members of its chats, encrypted with a
// passphrase. Who imports it returns to these chats.
func (n *Node) ExportAccount(ctx context.Context, passphrase string) ([]byte, error) {
	if err := n.me.CheckExport(passphrase); err != nil {
		return nil, err
	}
	chats, err := n.returns.All()
	if err != nil {
		return nil, err
	}
	if chats, err = n.addReturns(ctx, chats, ""); err != nil {
		return nil, err
	}
	for i := range chats {
		chats[i].Replaces = "" // that is for this device alone
	}
	return n.me.Export(passphrase, chats)
}

// Restore lets the user of a new profile go on with an account that they have already. It takes
// effect at the next start. With a device link it has to be called again until the user has
// compared the code and confirmed it on the other device.
func (n *Node) Restore(ctx context.Context, from demes.RestoreFrom) (demes.RestoreView, error) {
	if len(n.running()) > 0 || len(n.Returns(ctx)) > 0 {
		return demes.RestoreView{}, demes.Problem(demes.CodeProfileExists, "This profile has chats already", "Use a new one: demes run --profile NAME")
	}
	return devices.Restore(ctx, n.store, n.account(), n.transport, from)
}

// Rename changes the name that others see, in every chat.
func (n *Node) Rename(ctx context.Context, name string) error {
	if err := n.me.SetName(name); err != nil {
		return err
	}
	addresses := n.addresses()
	var problems []error
	for _, r := range n.runners() {
		problems = append(problems, r.act(ctx, func(c *chat.Chat, now demes.Now) error {
			if c.Phase() == demes.PhaseLeft || c.Phase() == demes.PhaseRemoved {
				return nil
			}
			return c.At(now).Outbox().Rename(n.me.Name(), addresses)
		}))
	}
	return errors.Join(problems...)
}
