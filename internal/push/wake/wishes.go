package wake

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/push"
	"github.com/demes-chat/demes/internal/wire"
)

// Whoever has a browser's subscription can notify its user. So a chat that the user has not accepted gets it only if
// its server has it already, and the user knows who has added them.

// maxServers bounds state.Servers. A further server stays unknown.
const maxServers = 64

// subscription returns nil unless the browser has subscribed.
func (now state) subscription() *wire.Subscription {
	if now.Endpoint == "" {
		return nil
	}
	return &wire.Subscription{Endpoint: now.Endpoint, Key: now.PrivateKey, P256Dh: now.P256dh, Auth: now.Auth}
}

// Resubscribe gives a chat this browser's current subscription and the user's mute, and reports whether either has
// changed. The page may be closed right after a mute, so the chat's goroutine also calls it before it rests.
func (s *Service) Resubscribe(c *chat.Chat, mute push.Mute) bool {
	now, pusher := s.current(), c.PushMemos().Pusher()
	own, isKnown := now.subscription(), slices.Contains(now.Servers, pusher)
	var wish push.Wish
	switch {
	case own == nil:
	case !c.Roster().IsSilent():
		wish = push.Wish{Subscription: wire.Marshal(own)}
		if !isKnown && !pusher.IsZero() {
			s.addServer(pusher)
		}
	case !isKnown || s.cfg.IsFromStranger(c.Facts().ChatID()):
	case c.Roster().IsBlocked() || s.cfg.Now().Wall < mute.Until: // the server must not take the subscription of another chat
		wish = push.Wish{Subscription: wire.Marshal(own), IsLimited: true}
	case !c.HasMessage():
		wish = push.Wish{Subscription: wire.Marshal(own), IsLimited: true, AwaitsFirst: true}
	}
	if !c.Roster().IsSilent() {
		wish.Mute = mute
	}
	wish.IsOutdated = now.NextKey != nil
	if wish.Subscription != nil && !wish.AwaitsFirst {
		wish.ExcerptKey = now.ExcerptKey // also for a muted or blocked chat, or its members could tell
	}
	hasNewWish := c.PushMemos().SetWish(wish)
	return s.claimTest(c) || hasNewWish
}

func (s *Service) addServer(d demes.DeviceID) {
	if len(s.current().Servers) >= maxServers {
		return
	}
	_ = s.update(func(next *state) error { // the next call retries
		if !slices.Contains(next.Servers, d) {
			next.Servers = append(slices.Clip(next.Servers), d)
		}
		return nil
	})
}

// GuestMemo returns what a joining browser tells the chat's server. isOffered means that somebody else has begun the join.
func (s *Service) GuestMemo(id demes.ChatID, keeper demes.DeviceID, isOffered bool) *wire.PushMemo {
	now := s.current()
	own := now.subscription()
	if own == nil {
		return &wire.PushMemo{}
	}
	if isOffered && (!slices.Contains(now.Servers, keeper) || s.cfg.IsFromStranger(id)) {
		return &wire.PushMemo{}
	}
	return &wire.PushMemo{Subscription: wire.Marshal(own), Limited: isOffered}
}

// Changed returns a channel that the next Notify closes.
func (s *Service) Changed() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changed
}

// Notify has all chats and joins ask for the user's choices again.
func (s *Service) Notify() {
	s.mu.Lock()
	close(s.changed)
	s.changed = make(chan struct{})
	s.mu.Unlock()
	s.cfg.OnChanged()
}
