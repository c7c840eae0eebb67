package view

import (
	"encoding/json"
	"errors"
	"maps"
	"sync"
	"sync/atomic"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/feature/anew"
	"github.com/demes-chat/demes/internal/storekey"
)

// claims holds which chats replace others. Every chat reads it in each turn, so a change replaces the whole map.
type claims struct {
	mu      sync.Mutex                  // serializes changes
	current atomic.Pointer[anew.Claims] // nil: there has been none
}

// valueClaims holds the claims as JSON, so that an old chat is closed before its successor has started.
var valueClaims = storekey.NewProfile("replaced chats", storekey.OfDevice, storekey.DeletedOnRestore)

// load reads the claims of the last run. Without them, each chat makes its own when it starts.
func (cs *claims) load(cfg *Config) {
	var stored anew.Claims
	err := readValue(cfg.Store, cfg.Log, valueClaims, &stored)
	if err == nil && len(stored) > 0 {
		cs.current.Store(&stored)
	}
}

// set persists the claim of a chat, and reports whether that has changed.
func (cs *claims) set(cfg *Config, id string, claim anew.Claim) bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	var old anew.Claims
	if current := cs.current.Load(); current != nil {
		old = *current
	}
	if old[id] == claim {
		return false
	}
	next := anew.Claims{}
	maps.Copy(next, old)
	next[id] = claim
	if claim == (anew.Claim{}) {
		delete(next, id)
	}
	cs.current.Store(&next)
	raw, _ := json.Marshal(next) // it has only strings
	if err := cfg.Store.SetValue(valueClaims, raw); err != nil {
		cfg.Log.Warn("which chat replaces another is not stored", "err", err)
	}
	return true
}

// setClaim records which chat this one replaces, and has the others refresh their views if that is new.
func (f *Feed) setClaim(claim anew.Claim) {
	if f.all.claims.set(f.cfg, f.id.String(), claim) && f.cfg.WakeChats != nil {
		f.cfg.WakeChats()
	}
}

// addSuccessor records the chat's own claim, and sets the chat that replaces it.
func (f *Feed) addSuccessor(c *chat.Chat, v *demes.ChatView) {
	if !f.Hidden() {
		claim := anew.ClaimOf(*v, c.Facts().Creator)
		f.setClaim(claim)
		if err := f.prefs.inherit(claim); err != nil {
			f.cfg.Log.Warn("the preferences of a replaced chat are not copied", "err", err)
		}
	}
	f.claimsSeen = f.all.claims.current.Load()
	v.Successor = c.Roster().Successor()
}

// Successor returns the id of the accepted chat that replaces an old one, or "".
func (all *Feeds) Successor(old string, belongs func(founder demes.AccountID) bool) string {
	current := all.claims.current.Load()
	if current == nil {
		return ""
	}
	return current.Successor(old, belongs)
}

// inherit copies the user's choices from the chat that this one replaces, once.
func (d *chatPrefs) inherit(claim anew.Claim) error {
	id, err := demes.ParseChatID(claim.Old)
	if replacesOne := err == nil; !replacesOne || d.stored.HasChosenAll() {
		return nil
	}
	old := chatPrefs{cfg: d.cfg, id: id}
	if err := errors.Join(d.load(), old.load()); err != nil {
		return err
	}
	return d.save(d.stored.Inheriting(old.stored))
}

// refreshSuccessor publishes the chat's view if a change in another chat has changed its successor.
func (f *Feed) refreshSuccessor(c *chat.Chat) {
	current := f.all.claims.current.Load()
	if current == f.claimsSeen {
		return
	}
	f.claimsSeen = current
	if c.Roster().Successor() != f.Last().Successor {
		f.ShowMembers(c)
	}
}
