package wake

import (
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/server"
)

// directory lets each chat of a server use the subscriptions that browsers have given the others. The chats persist
// them. It is safe for concurrent use.
type directory struct {
	mu    sync.Mutex
	chats map[demes.ChatID]listing
}

type listing struct {
	version       int
	subscriptions map[demes.DeviceID]server.Lasting
}

// update copies a chat's subscriptions if they have changed.
func (dir *directory) update(c *chat.Chat) {
	id, version := c.Facts().ChatID(), c.Pushes().Version()
	dir.mu.Lock()
	defer dir.mu.Unlock()
	if c.Facts().Gone() {
		delete(dir.chats, id)
		return
	}
	if dir.chats == nil {
		dir.chats = map[demes.ChatID]listing{}
	}
	if old, isListed := dir.chats[id]; !isListed || old.version != version {
		dir.chats[id] = listing{version, c.Pushes().Lasting()}
	}
}

// find returns a device's newest subscription, with the people whom it has blocked in any chat.
func (dir *directory) find(d demes.DeviceID) (found server.Lasting) {
	dir.mu.Lock()
	defer dir.mu.Unlock()
	for _, chat := range dir.chats {
		one := chat.subscriptions[d]
		found.Blocked = append(found.Blocked, one.Blocked...)
		if one.Since > found.Since {
			found.Subscription, found.Since = one.Subscription, one.Since
		}
	}
	return found
}
