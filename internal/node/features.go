package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/feature/export"
	"github.com/demes-chat/demes/internal/feature/imports"
	"github.com/demes-chat/demes/internal/feature/linkpreview"
	"github.com/demes-chat/demes/internal/feature/miniapp"
	"github.com/demes-chat/demes/internal/feature/schedule"
	"github.com/demes-chat/demes/internal/push/wake"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/wire"
)

// Node embeds the features that have state of their own. This file wires up their dependencies.

// runningChats gives the features access to the node's chats. It implements view.Chats.
type runningChats struct{ *chats }

func (cs runningChats) Read(ctx context.Context, id demes.ChatID, read func(*chat.Chat, *view.Feed) error) error {
	_, err := readChat(ctx, cs.chats, id, func(r *runner, c *chat.Chat) (bool, error) { return true, read(c, r.feed) })
	return err
}

// submit changes and then queries a chat, on the chat's goroutine. It runs the first callback, waits until the
// change is persisted, and then runs the second. Either callback may be nil. Errors are user-facing.
func (cs runningChats) submit(ctx context.Context, id demes.ChatID, do func(*chat.Chat, demes.Now) error, answer func(*chat.Chat) error) error {
	_, err := withRunner(cs.chats, id, func(r *runner) (bool, error) { return true, r.submit(ctx, do, answer) })
	return err
}

func (cs runningChats) ChangeMessage(ctx context.Context, id demes.ChatID, target demes.EventID, do func(*chat.Chat, demes.Now, demes.MessageView) error) error {
	return cs.changeMessage(ctx, id, target, do)
}

func (cs runningChats) changeWithFeed(ctx context.Context, id demes.ChatID, change func(*chat.Chat, *view.Feed) error) error {
	return cs.change(ctx, id, func(r *runner, c *chat.Chat, now demes.Now) error { return change(c.At(now), r.feed) })
}

func (cs runningChats) sendWithFeed(ctx context.Context, id demes.ChatID, key string, write func(*chat.Chat, *view.Feed) (demes.EventID, error)) error {
	_, err := withRunner(cs.chats, id, func(r *runner) (demes.MessageView, error) {
		return r.write(ctx, key, func(c *chat.Chat, now demes.Now) (demes.EventID, error) { return write(c.At(now), r.feed) })
	})
	return err
}

// openFeatures constructs the components for store-and-forward delivery, chat exports, mini apps, scheduled
// messages, link previews and history imports.
func (n *Node) openFeatures() (err error) {
	chats := runningChats{n.chats}
	n.waking = wake.Open(wake.Config{
		Store: n.store, Key: n.me.Key, Browser: n.cfg.Browser, Pusher: n.cfg.Pusher, OnChanged: n.wakeAll, IsFromStranger: n.isFromStranger, Now: n.now, Log: n.log,
	})
	n.mail = courier.Open(courier.Config{
		Options: n.cfg.Mail, Store: n.store, Key: n.me.Key, Wake: n.wakeAll, Log: n.log, Submit: chats.submit, OnRevocations: n.deviceUpdates.HandleJoinRevocations,
		Resubscribed: n.waking.Changed,
	})
	n.Operations = n.mail.Operations()
	n.Exports = export.New(export.Config{
		Chats: chats, Store: n.store, Key: n.me.Key, Signers: n.signers, Now: n.now, Log: n.log,
		Past: n, FindMessage: n.FindMessage, OpenFile: n.OpenFile,
		RequestSignature: func(ctx context.Context, id demes.ChatID, d demes.DeviceID, part *wire.ConfirmAsk) (*wire.Confirmation, error) {
			n.links.Await(ctx, d) // the request fails without a link
			return n.drive.RequestConfirmation(ctx, id, d, part)
		},
	})
	n.MiniApps = miniapp.New(miniapp.Config{
		Chats: chats, Store: n.store, Account: n.me.Account, Realtime: &n.realtime, OpenFile: n.OpenFile, WithFiles: n.messagesWithFiles,
		Send: n.sendLossy,
	})
	allChats := func() []demes.ChatID { return idsOf(n.runners()) }
	n.Scheduler = schedule.New(schedule.Config{Chats: chats, All: allChats, Send: chats.sendWithFeed, Change: chats.changeWithFeed, Now: n.now})
	n.Fetcher = linkpreview.New(n.store, n.cfg.Web)
	n.Imports, err = imports.Open(n, n.store, n.cfg.Files, n.now)
	n.imports = n.Imports
	return err
}

// signers returns the currently reachable members of a chat, who could co-sign an export of its messages.
func (n *Node) signers(id demes.ChatID) (members []demes.DeviceID) {
	if n.drive == nil {
		return nil
	}
	far := n.indirectMembers(id)
	for d, peer := range (driveNetwork{n.chats}).Chat(id).Peers {
		if !peer.Keeper && (n.links.IsUp(d) || far[d]) {
			members = append(members, d)
		}
	}
	return members
}

// messagesWithFiles returns the ids of a chat's messages that have attachments.
func (n *Node) messagesWithFiles(ctx context.Context, id demes.ChatID) ([]demes.EventID, error) {
	return readChat(ctx, n.chats, id, func(r *runner, _ *chat.Chat) ([]demes.EventID, error) { return r.files.messages(), nil })
}
