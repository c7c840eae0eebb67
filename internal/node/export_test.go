package node

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/ops"
	"github.com/demes-chat/demes/internal/wire"
)

// SendUnchecked sends any content, as a device does that has not heard of a rule, or ignores it.
func (n *Node) SendUnchecked(id demes.ChatID, content *wire.MessageContent) (sent demes.EventID, err error) {
	err = n.chats.MutateAsMember(context.Background(), id, func(c *chat.Chat, now demes.Now) (err error) {
		kind := demes.KindMessage
		if content.GetAmend() != nil {
			kind = demes.KindAmend
		}
		plain, _ := wire.PutContent(c.Facts().Config().Salt(), content)
		sent, err = c.At(now).Outbox().Submit(kind, plain, "")
		return err
	})
	return sent, err
}

// OwnCert returns the certificate of this device.
func (n *Node) OwnCert() *wire.DeviceCert { return n.me.Cert }

// CountBackup returns how many messages a backup of a chat would have, and how many replaced texts it would list.
func (n *Node) CountBackup(id demes.ChatID) (messages, outdated int, _ error) {
	messages, err := n.chats.Runner(id).Query(context.Background(), nil, func(c *chat.Chat) (int, error) {
		saved, err := n.store.Load(id)
		if err != nil {
			return 0, err
		}
		b, err := chat.BeginBackup(*c.Facts().Config(), c.Facts().Now(), saved, c.Facts().Phase())
		if err != nil {
			return 0, err
		}
		for {
			batch, err := b.Next()
			if batch == nil {
				return b.Messages, err
			}
			outdated += len(batch.Outdated)
		}
	})
	return messages, outdated, err
}

// FoundNotesLobby does the first step of Notes, as if the process were killed after it.
func (n *Node) FoundNotesLobby(ctx context.Context) (demes.ChatView, error) {
	c, err := n.Create(demes.NotesTitle, chat.NotesNonce(ops.RandomNonce(), n.me.Account))
	if err == nil {
		_, err = n.chats.StartNew(ctx, c)
	}
	if err != nil {
		return demes.ChatView{}, err
	}
	return n.Chat(ctx, c.Facts().ChatID())
}
