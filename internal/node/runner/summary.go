package runner

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/replicate"
)

// Summary returns the chat as of its last change of members or view. The caller must not modify it.
func (r *Runner) Summary() *summary.Chat { return r.summary.Load() }

// Replication returns the chat's peers for file replication, or nil if the chat is not open yet.
func (r *Runner) Replication() *replicate.Chat { return r.inDrive.Load() }

// HasMessage reports whether anybody has written in the chat.
func (r *Runner) HasMessage() bool { return r.hasMessage.Load() }

// HasReadMail reports whether the chat has read its mailbox since the start. Until then, its members may be outdated.
func (r *Runner) HasReadMail() bool { return r.hasReadMail.Load() }

// ConnectedPeers returns the devices that have a link for this chat.
func (r *Runner) ConnectedPeers() map[demes.DeviceID]bool { return r.contacts.links.Connected() }

// summarize publishes a new summary.
func (r *Runner) summarize(c *chat.Chat) {
	s := c.Summary()
	_, needsConsent := c.Roster().NeedsConsent()
	s.IsRequest = !c.Roster().IsBlocked() && (needsConsent || r.cfg.Consent.IsRequest(r.ID))
	s.IsTroubled = s.IsTroubled || r.unstored.output != nil
	r.summary.Store(s)
	r.forEachPart(func(p Part) { p.Summarized(c) })
}

// cacheMembers publishes a change of the chat's members, and wakes those who follow them.
func (r *Runner) cacheMembers() {
	r.summarize(r.chat)
	r.cfg.OnMembersChanged()
	if r.cfg.Drive != nil {
		r.inDrive.Store(replicationInfo(r.chat, r.cfg.Me.Device))
		r.cfg.Drive.Wake()
	}
}

// replicationInfo returns what file replication needs from a chat: its unrevoked peers and the wanted number of copies.
func replicationInfo(c *chat.Chat, self demes.DeviceID) *replicate.Chat {
	out := &replicate.Chat{Open: true, Peers: map[demes.DeviceID]replicate.Peer{}, Copies: c.Facts().State().Settings.FileCopies()}
	if me := c.Facts().State().Members[self]; c.Facts().Gone() || me != nil && me.Leaving {
		return out // a voter that has left may never hear of its replacement, nor who holds a file
	}
	for d, m := range c.Facts().State().Members {
		if !c.Roster().IsRevoked(d) {
			peer := replicate.Peer{Account: m.Account, Since: m.SinceIndex, JoinedMs: m.SinceMs, IsBrowser: m.IsBrowser(), IsOut: c.Roster().IsOut(d)}
			if !m.Leaving {
				peer.ReadsFrom = c.Facts().State().MayReadFrom(d)
			}
			out.Peers[d] = peer
		}
	}
	if c.Facts().IsKeeper() {
		out.Left = map[demes.DeviceID]bool{}
		for d := range c.Facts().State().Gone {
			out.Left[d] = c.Roster().LeftAt(d) != 0
		}
	}
	for _, d := range c.Servers().ActiveKeepers() {
		out.Peers[d] = replicate.Peer{Keeper: true}
	}
	out.Mine = out.Peers[self].Account
	delete(out.Peers, self)
	return out
}

// applyRevocations tells the chat which devices have been removed from their accounts. It does nothing if that set
// has not grown since the last call.
func (r *Runner) applyRevocations(now demes.Now) {
	all := r.cfg.Revocations.Devices()
	if len(all) == r.revoked {
		return
	}
	r.revoked, r.contacts.stale = len(all), true
	r.chat.Mailbox().Revocations().Set(r.cfg.Revocations.All())
	if r.chat.SetRevoked(now, all) {
		r.cacheMembers() // before this turn's operations complete: offers rely on it
		r.Feed.Build(r.chat)
	}
}
