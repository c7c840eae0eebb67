package server

import (
	"context"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/nostr/nip01"
)

// pushBoxes finds the notes that are addressed to the server itself (spec/server.md#pushes).
type pushBoxes struct {
	mu    sync.Mutex
	chats map[string]chatBoxes

	fragments nostr.Fragments // a welcome may take several notes
}

// chatBoxes are the push boxes of one chat. It is immutable.
type chatBoxes struct {
	openers map[demes.Hash]nostr.Opener
	handle  func(context.Context, demes.Hash, []byte) error
}

// SetPushBoxes sets the secrets of a chat's push boxes, and the handler of their notes.
func (s *Server) SetPushBoxes(chat demes.ChatID, secrets []demes.Hash, handle func(context.Context, demes.Hash, []byte) error) {
	p := &s.pushBoxes
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(secrets) == 0 {
		delete(p.chats, chat.String())
		return
	}
	last, next := p.chats[chat.String()], chatBoxes{map[demes.Hash]nostr.Opener{}, handle}
	for _, secret := range secrets {
		opener, exists := last.openers[secret]
		if !exists {
			opener = nostr.NewOpener(nostr.Secret(secret))
		}
		next.openers[secret] = opener
	}
	if p.chats == nil {
		p.chats = map[string]chatBoxes{}
	}
	p.chats[chat.String()] = next
}

// deliver passes a letter to its chat if a note in a push box completes it.
func (p *pushBoxes) deliver(ctx context.Context, chat string, e *nip01.Event) error {
	p.mu.Lock()
	boxes := p.chats[chat]
	p.mu.Unlock()
	for secret, opener := range boxes.openers {
		if letter, ok := opener.Open(e, &p.fragments); ok {
			return boxes.handle(ctx, secret, letter)
		}
	}
	return nil
}
