// Package chat is one chat on one device.
//
// Its one idea: everything that happens is an input, and everything that the chat
// asks of the world is an output. It starts no goroutine, reads no clock and opens
// no file. So a seeded simulator can run whole groups of it, and one function of the
// node keeps the order "make durable, then send" (docs/protocol.md#output).
//
// The caller turns a loop: give an input, take the Output, make its batch durable,
// send its frames, call Advance. DESIGN.md explains one turn step by step, and the
// conversations in testdata show what people see.
package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/audit"
	"github.com/demes-chat/demes/internal/chat/changes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/ledger"
)

// Chat is one chat on one device. One goroutine owns it.
type Chat struct {
	*session.Session
	owner session.Owner

	outbox      *outbox.Outbox
	keys        *keys.Keys
	contents    *contents.Contents
	changes     *changes.Changes
	history     *history.History
	membership  *membership.Membership
	hosting     *hosting.Hosting
	voting      *voting.Voting
	recovery    *recovery.Recovery
	audit       *audit.Audit
	replication *replication.Replication
	snapshots   *snapshots
	promises    *promises
	shelf       *shelf
	haste       *haste

	deletedAt  int64 // Unix ms when the user deleted the chat; 0: it is not deleted
	reach      reach
	rules      rulesSeen
	naps       naps
	powerNews  powerNews
	lingering  lingering
	rebuiltAt  session.PerPeer[int64] // Mono ms when each member was last sent an earlier state
	pollAt     int64                  // Mono ms when what is waited for is looked at again
	headsAt    int64                  // Mono ms when the heads in the last beats are compared again; 0: no need
	toldHead   demes.Head             // the head when tellHostless last looked
	sharedRead readState              // what the user's other devices were told
	storeNow   bool                   // the next output must not postpone its batch
	final      []uint64               // in a line of the first release: see setFinal
}

func newChat(cfg session.Config, now demes.Now, fold *ledger.State) *Chat {
	s, owner := session.New(cfg, now, fold)
	c := &Chat{Session: s, owner: owner, outbox: outbox.New(s), keys: keys.New(s), rebuiltAt: session.NewPerPeer[int64](s)}
	c.snapshots = &snapshots{s: s}
	c.promises = &promises{s: s, synced: owner.NoteSynced, unsynced: true}
	c.shelf = &shelf{s: s, snapshots: c.snapshots, lookAt: now.Mono + ShelfPace}
	c.haste = &haste{s: s, saidAt: now.Mono, calmAt: now.Mono + calmAfter}
	c.changes = changes.New(s)
	c.contents = contents.New(s, c.outbox, c.keys, c.changes)
	c.history = history.New(s, c.contents, c.changes)
	c.membership = membership.New(s, c.outbox, c.keys)
	c.hosting = hosting.New(s, c.outbox, c.keys)
	c.voting = voting.New(s, func(index uint64, data []byte) bool { return c.audit.AcceptsEntry(index, data) })
	c.audit = audit.New(s, c.keys, c.voting)
	c.recovery = recovery.New(s, c.membership, c.outbox, c.keys, c.voting, c.snapshots.reaches)
	c.replication = replication.New(s, c.history, c.audit, c.keys, c.recovery, c.apply)
	return c
}

// At sets the time for the calls that follow, and returns the chat. Its own inputs take the time as an
// argument; those of its parts need this: c.At(now).Outbox().SendText(text, nil, "").
func (c *Chat) At(now demes.Now) *Chat {
	c.owner.SetNow(now)
	return c
}

// isAlone reports whether there is no other member, or all others are revoked, or have left and have no vote.
func (c *Chat) isAlone() bool {
	for d, m := range c.State().Members {
		if d != c.Self() && !c.IsRevoked(d) && (!m.Leaving || c.State().Votes(d)) {
			return false
		}
	}
	return true
}

// setPhase derives the phase of the chat from its state.
func (c *Chat) setPhase() {
	before := c.Phase()
	me := c.State().Members[c.Self()]
	switch {
	case !c.IsRevoked(c.Self()) && (c.Dismissed() || c.Departed(c.Self()) || me != nil && c.PendingDeparture(me.Account) != nil):
		c.owner.SetPhase(demes.PhaseLeft)
	case me == nil && !c.IsKeeper() || c.IsRevoked(c.Self()):
		c.owner.SetPhase(demes.PhaseRemoved)
	case me != nil && me.Leaving || c.outbox.Left():
		c.owner.SetPhase(demes.PhaseLeft)
	case c.State().Live:
		c.owner.SetPhase(demes.PhaseLive)
	default:
		c.owner.SetPhase(demes.PhaseLobby)
	}
	if before == demes.PhaseLeft && c.Phase() == demes.PhaseLive { // the device that left was revoked first
		c.contents.KeysChanged()
	}
	if before != c.Phase() && (c.Phase() == demes.PhaseRemoved || c.Phase() == demes.PhaseLeft) {
		c.Notify(session.Notice{Kind: session.NoticeRemoved})
	}
}

// Output returns what this turn asks of the world, and clears it; see session.Output for
// what the caller has to do. It reports false when there is nothing.
func (c *Chat) Output() (session.Output, bool) {
	if err := c.Err(); err != nil {
		return session.Output{Err: err}, true
	}
	if c.promises.syncsNow() {
		return c.promises.sync(session.Output{}), true
	}
	if !c.Gone() {
		c.shutOutRevoked()
		c.recovery.Review()
		c.reviveAside()
		c.unblock()
		c.refetchTerm()
		c.leaveFirstRelease()
		c.continueMove()
		c.contents.OpenWaiting()
		c.rejoin()
		c.history.Continue()
		c.contents.RequestContents()
		c.membership.Enforce()
		c.watchRemovals()
		c.followDeparture()
		c.seal()
		c.stage()
		c.hosting.ProposePending()
		c.takeReady()
		c.replication.Relay(c.hosting.IsLarge())
		c.audit.SaveSigned()
		c.replication.SendReceipts()
		c.audit.WatchHost()
		c.syncReads()
		c.noticeHost()
	}
	c.contents.Withhold()
	c.contents.TimeOwn(c.recovery.LeftBehind())
	c.contents.SaveAside()
	c.outbox.Save()
	c.outbox.SaveSent()
	c.keys.Save()
	out := c.owner.TakeOutput()
	if err := c.Err(); err != nil {
		return session.Output{Err: err}, true
	}
	if c.deletedAt != 0 && out.Batch != nil {
		out.Batch.Contents = nil // they were opened only to use up their keys
	}
	c.promises.noteHead()
	if c.canPostpone(out) {
		c.owner.Postpone(out.Batch)
		out.Batch = nil
	}
	c.storeNow = false
	c.contents.Follow(out.Batch)
	if out.Batch == nil && len(out.Frames) == 0 && len(out.Notices) == 0 && !c.promises.due() {
		if c.Raft().Ready() {
			return session.Output{}, true
		}
		return session.Output{}, false
	}
	return c.promises.split(out), true
}

// rejoin does the next step of a device without keys.
func (c *Chat) rejoin() {
	if c.keys.Lacks() {
		c.hosting.AllowRejoin(c.Self())
	}
	c.keys.RequestRejoin()
}

// stage makes the next commit if one is wanted and none is under way.
func (c *Chat) stage() {
	if e := c.membership.NextCommit(); e != nil {
		c.accepted(e, c.Self())
	}
}

// Syncing reports whether the next output only syncs what the last one has stored. Until
// then the chat needs no further input.
func (c *Chat) Syncing() bool { return c.promises.syncNext }

// Advance tells the chat that the last output is stored and was sent.
func (c *Chat) Advance() {
	c.contents.Follow(nil)
	c.owner.NoteStored(c.promises.advance())
	if !c.Syncing() {
		c.Raft().Advance()
	}
}
