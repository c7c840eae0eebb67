package server

import (
	"crypto/subtle"
	"sync"

	"github.com/demes-chat/demes"
	chatserver "github.com/demes-chat/demes/internal/chat/server"
	"github.com/demes-chat/demes/internal/feature/server/relay"
	"github.com/demes-chat/demes/internal/wire"
)

// Grants maps the paths of mailboxes to their pools. The chats fill it, so nothing is persisted. It is safe for
// concurrent use.
type Grants struct {
	mu    sync.RWMutex
	chats map[demes.ChatID]chatserver.Access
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
	return relay.Pool{}, false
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
