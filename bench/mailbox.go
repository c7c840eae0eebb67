package main

import (
	"errors"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
	"github.com/demes-chat/demes/internal/nostr/relay"
)

// withMailbox gives each started chat a mailbox, so that its voters sign the log.
var withMailbox bool

// openMailbox has the founder use a relay on loopback.
func (b *bench) openMailbox(g *group.Group) {
	own, err := relay.Start()
	b.must(err)
	b.cleanups = append(b.cleanups, own.Close)
	founder, path := g.Nodes[0], "/chats/"+g.Chat
	founder.Kill()
	founder.Start("--local-mailboxes")
	g.UntilWhole()
	founder.Must("PATCH", "/network/settings", demes.NetworkChange{Mailboxes: new(true)}, nil)
	founder.Must("PUT", path+"/mailbox", map[string][]string{"relays": {own.URL}}, nil)
	g.Until(group.WaitTimeout, "the mailbox", func() error {
		var chat demes.ChatView
		founder.Must("GET", path, nil, &chat)
		if !chat.Mailbox {
			return errors.New("it is off")
		}
		return nil
	})
}
