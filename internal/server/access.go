package server

import (
	"crypto/subtle"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	chatserver "github.com/demes-chat/demes/internal/chat/server"
	"github.com/demes-chat/demes/internal/nostr/relay"
	"github.com/demes-chat/demes/internal/wire"
)

// Grants maps the paths of mailboxes to their pools. The chats fill it, so nothing is persisted. It is safe for
// concurrent use.
type Grants struct {
	mu      sync.RWMutex
	chats   map[demes.ChatID]chatserver.Access
	joining []*expected
}

// expected is a chat whose link the operator has given to the keeper.
type expected struct {
	chat demes.ChatID
	tag  string
}

// SetAccess sets who may use a chat's mailbox.
func (g *Grants) SetAccess(chat demes.ChatID, access chatserver.Access) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if access.Tag == "" {
		delete(g.chats, chat)
		return
	}
	if g.chats == nil {
		g.chats = map[demes.ChatID]chatserver.Access{}
	}
	g.chats[chat] = access
}

// Expect opens a chat's mailbox, without a pass, until release is called. The replacement of a lost server needs that:
// the voters who have to admit it may reach each other only through it.
func (g *Grants) Expect(chat demes.ChatID, tag string) (release func()) {
	one := &expected{chat, tag}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.joining = append(g.joining, one)
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.joining = slices.DeleteFunc(g.joining, func(other *expected) bool { return other == one })
	}
}

// grant returns the pool of a path. A path with a chat's tag and any other pass than the current one is outdated.
func (g *Grants) grant(path string) (relay.Pool, bool) {
	tag, pass := wire.SplitServerPath(path)
	g.mu.RLock()
	defer g.mu.RUnlock()
	for chat, access := range g.chats {
		if isSameSecret(tag, access.Tag) {
			return relay.Pool{Chat: chat.String(), Generation: access.Generation, Outdated: !isSameSecret(pass, access.Pass)}, true
		}
	}
	for _, one := range g.joining {
		if tag != "" && isSameSecret(tag, one.tag) {
			return relay.Pool{Chat: one.chat.String(), Outdated: true}, true
		}
	}
	return relay.Pool{}, false
}

// readers returns the devices of a chat's members.
func (g *Grants) readers(chat string) [][32]byte {
	id, _ := demes.ParseChatID(chat) // grant wrote it
	g.mu.RLock()
	access := g.chats[id]
	g.mu.RUnlock()
	if access.Readers == nil {
		return nil
	}
	return access.Readers()
}

// currentPools returns the pool of each chat's members.
func (g *Grants) currentPools() (pools []relay.Pool) {
	g.mu.RLock()
	defer g.mu.RUnlock()
	for chat, access := range g.chats {
		pools = append(pools, relay.Pool{Chat: chat.String(), Generation: access.Generation})
	}
	return pools
}

func isSameSecret(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }
