package sim

import (
	"crypto/ed25519"
	"fmt"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// removal is what the judge knows of a removal that a user asked for (C4). It goes by logs, disks
// and frames, not by what a chat remembers.
type removal struct {
	by, of  *Node
	after   uint64                 // the remover's last event before it
	links   map[string]*Node       // the links that were made before it
	stored  bool                   // the remover's disk has taken a batch since: the user was told that it is accepted
	settled bool                   // the remover has settled its commit
	secrets map[demes.EventID]bool // what the remover has said since then, and others whose log has the commit
	over    bool                   // the person was given a new link
}

// Remove has a node's user remove another node. It must be called in an input of that node.
func (n *Node) Remove(other *Node) error {
	w, after := n.world, n.chat.Outbox().LastOwn()
	if err := n.chat.Remove(n.clock(), other.ID); err != nil {
		return err
	}
	w.trace(n, "removes", other.Name)
	w.removed[other.ID] = true
	w.check.removals = append(w.check.removals, &removal{by: n, of: other, after: after, links: maps.Clone(w.links), secrets: map[demes.EventID]bool{}})
	return nil
}

// isIn reports whether an event is a commit that the remover made for this removal.
func (r *removal) isIn(e *demes.Event) bool {
	isCommit := e != nil && e.Kind == demes.KindCommit
	isNewFromRemover := isCommit && e.ID.Device == r.by.ID && e.ID.Seq > r.after
	return isNewFromRemover && ledger.Removes(e, r.of.ID)
}

// isSettledBy reports whether the log of a node has the commit of the removal.
func (r *removal) isSettledBy(n *Node) bool {
	return slices.ContainsFunc(n.disk.Entries, func(at journal.Entry) bool { return r.isIn(at.Event) })
}

// isKnownTo reports whether a node asked for the removal, or has its commit, settled or not.
func (r *removal) isKnownTo(n *Node) bool {
	requestedIt := n == r.by && r.stored && !n.world.check.signed.copies[n]
	return requestedIt || slices.ContainsFunc(n.disk.Events(), r.isIn)
}

// checkReveals checks that no device reveals (re-sends) plaintexts to a device that it knows to be removed (C4).
func (c *checker) checkReveals(n *Node, f session.Outgoing) {
	for _, r := range c.removals {
		toRemoved := !r.over && f.To == r.of.ID
		if toRemoved && len(f.Frame.GetRevealed().GetContents()) > 0 && r.isKnownTo(n) {
			c.broke(C4, "%s reveals contents to %s, and knows of its removal", n.Name, r.of.Name)
		}
	}
}

// checkRemovedStayOut checks a batch that has become durable: a removed device reads no message whose author's log
// had the removal, and no log readmits it by an invite link from before (C4).
func (c *checker) checkRemovedStayOut(n *Node, b *journal.Batch) {
	for _, r := range c.removals {
		r.stored = r.stored || n == r.by
		for _, s := range b.Settled {
			r.settled = r.settled || n == r.by && r.isIn(s.Event)
			if r.isUndoneBy(s) && slices.ContainsFunc(n.disk.Entries, func(at journal.Entry) bool { return at.Index < s.Index && r.isIn(at.Event) }) {
				c.broke(C4, "%s is back in the log of %s without a new link", r.of.Name, n.Name)
			}
		}
		for _, content := range b.Contents {
			isRemoved := !r.over && n == r.of
			if isRemoved && r.secrets[content.Event] && len(content.Plain) > 1 {
				c.broke(C4, "%s reads %s/%d, which was said after its removal", n.Name, c.world.node(content.Event.Device).Name, content.Event.Seq)
			}
		}
	}
}

// isUndoneBy reports whether an entry adds the removed person by a link from before, or by none.
func (r *removal) isUndoneBy(s journal.Entry) bool {
	commit := &wire.Commit{}
	if !s.EndsEpoch() || wire.Unmarshal(s.Event.Payload, commit) != nil {
		return false
	}
	return slices.ContainsFunc(commit.GetChanges(), func(change *wire.Change) bool {
		body, _, err := wire.OpenJoin(change.GetAdd())
		if err != nil || !slices.Equal(body.GetCert().GetAccount(), r.of.cert.GetAccount()) {
			return false
		}
		byOldLink := r.links[string(body.GetInviteKey())] != nil
		withoutLink := len(body.GetInviteKey()) == 0 && !r.over
		return byOldLink || withoutLink
	})
}

// checkRemovalsDone checks, in an idle world, that no removed device is a member while its remover is one (C4).
func (c *checker) checkRemovalsDone(members []*Node) {
	for _, r := range c.removals {
		inForce := r.stored && !r.over
		if inForce && slices.Contains(members, r.by) && r.of.isMember(r.by.chat) {
			c.broke(C4, "%s is still a member, though %s has removed it", r.of.Name, r.by.Name)
		}
	}
}

// relink gives a joiner a new link if a removal has cancelled the one that it has, or its maker was lost, has left or
// crashed before storing it, as a member would who wants it in. It returns the request to go on with.
func (w *World) relink(n, contact *Node, ask *wire.JoinAsk) *wire.JoinAsk {
	body, _, err := wire.OpenJoin(ask.GetRequest())
	key, invited := wire.Bytes32(body.GetInviteKey())
	knows := func(m *Node) bool { return m.chat != nil && m.chat.Membership().Cancelled(key).GetRemoval() }
	made := func(r *removal) bool { return r.of == w.links[string(key[:])] }
	cancelled := slices.ContainsFunc(w.Nodes, knows) || slices.ContainsFunc(w.check.removals, made)
	maker := w.links[string(key[:])]
	makerIsGone := w.lost[maker] || maker != nil && contact.chat.Roster().Departed(maker.ID)
	wasInterrupted := maker != nil && maker.invites.wasInterrupted(key[:])
	endedWithMaker := (makerIsGone || wasInterrupted) && contact.chat.Facts().State().Invites[key] == nil
	// The contact may have been behind when the user chose the device to replace.
	replacesNobody := len(body.GetReplaces()) > 0 && !contact.chat.Facts().State().IsMember(wire.Device(body.GetReplaces()))
	if replacesNobody {
		body.Replaces = nil
	}
	needsNewLink := cancelled || endedWithMaker || replacesNobody
	if err != nil || !invited || !needsNewLink {
		return ask
	}
	secret := fmt.Appendf(nil, "new link %07d", len(w.links))
	if contact.chat.Roster().IsOut(contact.ID) || w.Invite(contact.index, secret) != nil {
		return ask
	}
	w.trace(n, "gets", "a new link from "+contact.Name)
	w.check.changes.of(n).agree() // its user opens it
	for _, r := range w.check.removals {
		r.over = r.over || r.of == n
	}
	return &wire.JoinAsk{KeyPackage: ask.GetKeyPackage(), Request: wire.SealJoin(n.key, w.inviteKey(secret), body)}
}

func (w *World) inviteKey(secret []byte) ed25519.PrivateKey {
	key, err := wire.InviteKey(w.Chat, secret)
	if err != nil {
		panic(err)
	}
	return key
}

// retryAsRemoved has every removed node act as a modified program could: at each device, it requests all
// plaintexts, knocks, and uses an old invite link.
func (w *World) retryAsRemoved(secret []byte) {
	for _, r := range w.check.removals {
		x := r.of
		if r.over || !x.up || x.chat == nil {
			continue
		}
		keys := x.keys
		asks := []*wire.JoinAsk{x.request(w.inviteKey(secret)), x.request(nil)}
		x.keys = keys
		for _, d := range w.Nodes {
			if d == x || d.chat == nil || x.links[d.ID].cut {
				continue
			}
			reveal := &wire.RevealAsk{From: max(d.chat.Facts().State().Head.Index, 32) - 31, To: 1 << 20}
			x.send(session.Outgoing{To: d.ID, Frame: &wire.Frame{Chat: w.Chat[:], Line: x.chat.Facts().State().Head.Line, Kind: &wire.Frame_RevealAsk{RevealAsk: reveal}}})
			d.input(func() {
				for _, ask := range asks {
					if d.chat != nil {
						d.chat.HandleJoinRequest(d.clock(), x.ID, "127.0.0.1:1", ask)
					}
				}
			})
		}
	}
}
