package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export"
	"github.com/demes-chat/demes/internal/feature/linkpreview"
	"github.com/demes-chat/demes/internal/feature/miniapp"
	"github.com/demes-chat/demes/internal/feature/schedule"
	"github.com/demes-chat/demes/internal/node/ops"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/wire"
)

// openFeatures constructs the features that have state of their own, and that Node embeds.
func (n *Node) openFeatures() {
	chats := ops.Access{Chats: n.chats}
	n.Operations = n.mail.Operations()
	n.Exports = export.New(export.Config{
		Chats: chats, Store: n.store, Key: n.me.Key, Signers: n.signers, Now: n.now, Log: n.log,
		Past: n.Imports, FindMessage: n.FindMessage, OpenFile: n.OpenFile,
		RequestSignature: func(ctx context.Context, id demes.ChatID, d demes.DeviceID, part *wire.ConfirmAsk) (*wire.Confirmation, error) {
			n.links.Await(ctx, d) // the request fails without a link
			return n.drive.RequestConfirmation(ctx, id, d, part)
		},
	})
	n.MiniApps = miniapp.New(miniapp.Config{
		Chats: chats, Store: n.store, Account: n.me.Account, Realtime: &n.realtime, OpenFile: n.OpenFile, WithApps: n.MessagesWithApps,
		Send: n.transport.sendLossy,
	})
	allChats := func() []demes.ChatID { return runner.IDsOf(n.chats.All()) }
	n.Scheduler = schedule.New(schedule.Config{Chats: chats, All: allChats, Send: chats.Send, Change: chats.Change, Now: n.now})
	n.Fetcher = linkpreview.New(n.store, n.cfg.Web)
}

// signers returns the currently reachable members of a chat, who could co-sign an export of its messages.
func (n *Node) signers(id demes.ChatID) (members []demes.DeviceID) {
	if n.drive == nil {
		return nil
	}
	far := n.directory.IndirectMembers(id)
	for d, peer := range n.drive.Network.Chat(id).Peers {
		if !peer.Keeper && (n.links.IsUp(d) || far[d]) {
			members = append(members, d)
		}
	}
	return members
}
