package view

import (
	"sync"
	"sync/atomic"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/anew"
)

// claims holds which chats replace others. Every chat reads it in each turn, so a change replaces the whole map.
type claims struct {
	mu      sync.Mutex                  // serializes changes
	current atomic.Pointer[anew.Claims] // nil: there has been none
}

// set records the claim of a chat, and reports whether that has changed.
func (cs *claims) set(id string, claim anew.Claim) bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	var old anew.Claims
	if current := cs.current.Load(); current != nil {
		old = *current
	}
	if old[id] == claim {
		return false
	}
	next := anew.Claims{id: claim}
	for other, kept := range old {
		if other != id && kept != (anew.Claim{}) {
			next[other] = kept
		}
	}
	cs.current.Store(&next)
	return true
}

// setClaim records which chat this one replaces, and has the others refresh their views if that is new.
func (f *Feed) setClaim(claim anew.Claim) {
	if f.all.claims.set(f.id.String(), claim) && f.cfg.WakeChats != nil {
		f.cfg.WakeChats()
	}
}

// addSuccessor records the chat's own claim, and sets the chat that replaces it.
func (f *Feed) addSuccessor(c *chat.Chat, v *demes.ChatView) {
	if !f.Hidden() {
		f.setClaim(anew.ClaimOf(*v))
	}
	f.claimsSeen = f.all.claims.current.Load()
	v.Successor = f.successorOf(c)
}

func (f *Feed) successorOf(c *chat.Chat) string {
	if f.claimsSeen == nil {
		return ""
	}
	return f.claimsSeen.Successor(f.id.String(), func(founder demes.AccountID) bool {
		for _, m := range c.Facts().State().Members {
			if m.Account == founder {
				return true
			}
		}
		return c.Roster().HasLeftSince(founder, 0, demes.DeviceID{}) && !c.Roster().WasRemoved(founder)
	})
}

// refreshSuccessor publishes the chat's view if a change in another chat has changed its successor.
func (f *Feed) refreshSuccessor(c *chat.Chat) {
	current := f.all.claims.current.Load()
	if current == f.claimsSeen {
		return
	}
	f.claimsSeen = current
	if f.successorOf(c) != f.Last().Successor {
		f.ShowMembers(c)
	}
}
