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
	"crypto/ed25519"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/audit"
	"github.com/demes-chat/demes/internal/chat/changes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Chat is one chat on one device. One goroutine owns it.
type Chat struct {
	*session.Session
	Outbox     *outbox.Outbox
	Keys       *keys.Keys
	Contents   *contents.Contents
	Changes    *changes.Changes
	history    *history.History
	Membership *membership.Membership
	Hosting    *hosting.Hosting
	voting     *voting.Voting
	Recovery   *recovery.Recovery
	audit      *audit.Audit
	snapshots  *snapshots
	serving    *serving
	receipts   *receipts
	promises   *promises
	shelf      *shelf
	haste      *haste
	early      *early

	DeletedAt int64 // Unix ms when the user deleted the chat; 0: it is not deleted

	catchUp    *catchUp
	reach      reach
	rules      rulesSeen
	lingering  lingering
	pollAt     int64    // Mono ms when what is waited for is looked at again
	sharedRead uint64   // the read mark that the user's other devices were told
	storeNow   bool     // the next output must not postpone its batch
	final      []uint64 // in a line of the first release: see setFinal
}

func newChat(cfg session.Config, now demes.Now, fold *ledger.State) *Chat {
	s := session.New(cfg, now, fold)
	c := &Chat{Session: s, Outbox: outbox.New(s), Keys: keys.New(s), snapshots: &snapshots{Session: s}, serving: &serving{Session: s}, promises: &promises{Session: s, unsynced: true}}
	c.shelf = &shelf{Session: s, snapshots: c.snapshots, lookAt: now.Mono + ShelfPace}
	c.haste = &haste{Session: s, saidAt: now.Mono}
	c.early = &early{Session: s, from: map[demes.DeviceID]bool{}}
	c.receipts = &receipts{Session: s, owed: map[demes.DeviceID]map[demes.DeviceID]bool{}}
	c.Changes = changes.New(s)
	c.Contents = contents.New(s, c.Outbox, c.Keys, c.Changes)
	c.history = history.New(s, c.Contents, c.Changes)
	c.Membership = membership.New(s, c.Outbox, c.Keys)
	c.Hosting = hosting.New(s, c.Outbox, c.Keys)
	c.voting = voting.New(s, func(index uint64, data []byte) bool { return c.audit.AcceptsEntry(index, data) })
	c.audit = audit.New(s, c.Keys, c.voting)
	c.serving.audit = c.audit
	c.Recovery = recovery.New(s, c.Membership, c.Keys, c.voting, c.snapshots.reaches)
	c.catchUp = &catchUp{Session: s, history: c.history, audit: c.audit, keys: c.Keys, recovery: c.Recovery, apply: c.apply}
	return c
}

// Create makes a new chat in its lobby; this device is its founder and host.
func Create(cfg session.Config, now demes.Now, title, name string, nonce [16]byte, addresses []string) (*Chat, error) {
	if title != "" && !wire.ValidTitle(title) || !wire.ValidName(name) {
		return nil, demes.Problem(demes.CodeBadInput, "The title or the name cannot be used",
			fmt.Sprintf("A title has at most %d characters and a name 1 to %d, on one line.", demes.MaxTitle, demes.MaxName))
	}
	self := demes.DeviceID(cfg.Key.Public().(ed25519.PublicKey))
	if cfg.Suite == 0 {
		cfg.Suite = mls.XWing
	}
	c := newChat(cfg, now, ledger.New(demes.ChatID{}))
	info, err := c.Keys.FoundGroup(cfg.Suite, nonce[:])
	if err != nil {
		return nil, fmt.Errorf("found chat: %w", err)
	}
	payload := wire.Marshal(&wire.Found{
		Format: ledger.Format, Title: title, Suite: uint32(cfg.Suite), Cert: cfg.Cert, Name: name, Nonce: nonce[:], Mls: info, Addresses: addresses,
	})
	e := wire.Seal(cfg.Key, wire.Draft{
		ID: demes.EventID{Device: self, Seq: 1}, Kind: demes.KindFound, Lamport: 1, SentAt: now.Wall, Payload: payload,
	})
	c.ChatID, c.State.Chat = e.Chat, e.Chat
	c.Checked = true
	c.State.Council = []demes.DeviceID{self}
	c.Batch().Events = append(c.Batch().Events, e)
	if out := c.apply(ledger.Entry{LogMs: now.Wall, Event: e}); out != ledger.Consumed {
		return nil, demes.Problem(demes.CodeInternal, "The chat could not be founded", "Try another title.")
	}
	c.Found = wire.PutEvent(e)
	c.Changes.Begin()
	c.Put("found", wire.Marshal(c.Found))
	c.snapshots.saveState(true)
	c.voting.EnterLine(nil, true)
	c.Out.Strict = true
	return c, nil
}

// Enter starts a chat that this device has just joined, from a base that CheckBase
// accepted. secrets belong to the key package in its join request.
func Enter(cfg session.Config, now demes.Now, base *wire.Base, secrets *mls.KeyPackageSecrets) (*Chat, error) {
	if err := checkRules(base.GetState(), cfg); err != nil {
		return nil, err
	}
	fold, err := ledger.Decode(base.GetState(), base.GetTree(), true)
	if err != nil {
		return nil, fmt.Errorf("enter chat: %w", err)
	}
	if fold.FirstRelease() { // nobody hosts such a line, and a liar must not switch on its rules
		return nil, wire.ErrFirstRelease
	}
	c := newChat(cfg, now, fold)
	c.Checked = true // a device that just entered has written nothing that anyone could remember
	if m := fold.Members[c.Self]; m != nil && m.LastSeq != 0 {
		c.Checked = false
	}
	c.Found = base.GetFound()
	if _, err := c.Lines.Merge(c.ChatID, base.GetLines(), lines.Anyone); err != nil {
		return nil, fmt.Errorf("enter chat: %w", err)
	}
	title, err := contents.OpenTitle(c.ChatID, base.GetTitle())
	if err != nil {
		return nil, fmt.Errorf("enter chat: %w", err)
	}
	c.Contents.SetTitle(title)
	c.Contents.LowerTitle(fold.Head.Index) // it may have changed after the state of the base
	c.Keys.EnterGroup(base, secrets)
	c.Outbox.MarkRead(now, base.GetRead())
	c.Membership.KeepAdmission(base.GetAdmission())
	c.Membership.TakeRemovals(base.GetRemovals())
	c.Log.Base, c.Log.First, c.Log.Durable = fold.Head, fold.Head.Index+1, fold.Head.Index
	c.Put("found", wire.Marshal(c.Found))
	if len(c.Lines.Known) > 0 {
		c.Recovery.TakeStand()
	}
	c.Put("lines", wire.Marshal(c.Lines.Wire()))
	c.Put("left", nil)
	c.Keys.PlanRefresh()
	c.Put("first", wire.Marshal(wire.PutHead(fold.Head)))
	c.Changes.Begin()
	c.Contents.BeginSchedule()
	c.history.Begin()
	c.snapshots.saveState(true)
	c.setPhase()
	c.voting.EnterLine(nil, false)
	c.Out.Strict = true
	return c, nil
}

// Open loads a chat after a restart.
func Open(cfg session.Config, now demes.Now, saved *journal.Saved) (*Chat, error) {
	old := isFirstRelease(saved)
	if old {
		if err := upgradeValues(saved.Values); err != nil {
			return nil, fmt.Errorf("open chat of the first release: %w", err)
		}
	}
	state := &wire.State{}
	if err := wire.Unmarshal(saved.Values["fold"], state); err != nil {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	if err := checkRules(state, cfg); err != nil {
		return nil, err
	}
	fold, err := ledger.Decode(state, saved.Values["tree"], true)
	if err != nil {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	c := newChat(cfg, now, fold)
	c.snapshots.tree = fold.Group
	if err := c.readValues(saved.Values); err != nil {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	if err := c.snapshots.replay(); err != nil && !cfg.Planted.Has(planted.Rewind) {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	if err := c.restoreRoster(saved.Values); err != nil {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	if err := c.RestoreMarks(saved.Values); err != nil {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	if c.Config.Planted.Has(planted.Forget) {
		saved.Tail, saved.Outbox = nil, nil
	}
	held := c.Contents.RestoreAside(saved.Values, saved.Tail)
	c.Pending.Restore(c.State, held)
	c.setAsideRefused(held, c.Contents.HadSettled) // a device that is out cannot restore its own events
	c.Outbox.Unsigned = saved.Outbox
	for _, item := range c.Outbox.Unsigned {
		c.Outbox.Kept = max(c.Outbox.Kept, item.Seq)
	}
	c.Outbox.Restore()
	if !old {
		c.Keys.Load(saved)
	} else if err := c.upgrade(saved); err != nil {
		return nil, fmt.Errorf("open chat of the first release: %w", err)
	}
	c.Keys.PlanRefresh()
	if err := c.Contents.Restore(saved.Values); err != nil {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	if err := c.history.Restore(saved.Values); err != nil {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	if err := c.restoreChanges(saved.Values); err != nil {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	if err := c.RestoreVersions(saved.Values); err != nil {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	c.reviewOwnVersion()
	c.Checked = c.isAlone() || c.IsKeeper()
	if err := c.audit.Restore(saved.Values["signed"]); err != nil {
		return nil, fmt.Errorf("open chat: %w", err)
	}
	c.setPhase()
	if c.State.IsMember(c.Self) && !old { // who left votes on until it is replaced
		c.voting.EnterLine(saved, false)
	}
	c.resumeDelete(saved.Values)
	return c, nil
}

// restoreChanges loads the changes. Those of a chat that an older release has stored are read from its log, once.
func (c *Chat) restoreChanges(values map[string][]byte) error {
	if c.Changes.Restore(values) {
		return nil
	}
	start, err := c.snapshots.earliest()
	if err != nil {
		return err
	}
	return c.Changes.Rebuild(start)
}

// isAlone reports whether there is no other member, or all others are revoked, or have left and have no vote.
func (c *Chat) isAlone() bool {
	for d, m := range c.State.Members {
		if d != c.Self && !c.IsRevoked(d) && (!m.Leaving || c.State.Votes(d)) {
			return false
		}
	}
	return true
}

func (c *Chat) readValues(values map[string][]byte) error {
	known, first := &wire.Lines{}, &wire.Head{}
	c.Found = &wire.Event{}
	for _, err := range []error{
		wire.Unmarshal(values["found"], c.Found), wire.Unmarshal(values["lines"], known), wire.Unmarshal(values["first"], first),
	} {
		if err != nil {
			return err
		}
	}
	var err error
	if c.Contents.Title, err = contents.ReadTitle(c.ChatID, values["retitled"]); err != nil {
		return err
	}
	if _, err := c.Lines.Merge(c.ChatID, known, lines.Anyone); err != nil {
		return err
	}
	if err := c.Membership.Restore(values); err != nil {
		return err
	}
	c.voting.Left = voting.ReadRecords(values["left"])
	c.Dismissed = len(values[recovery.ValueDismissed]) > 0
	c.Lies = session.ReadLies(values["lies"])
	c.Log.Base, c.Log.First = wire.GetHead(first), first.GetIndex()+1
	c.snapshots.readStarts(values)
	c.final = readFinal(values["final.indices"])
	c.Outbox.Read, c.shelf.size = journal.ReadNumber(values["read"]), int(journal.ReadNumber(values["shelf"]))
	if detail := values["stale"]; len(detail) > 0 {
		c.Trouble = session.OldCopyProblem(string(detail))
	}
	return nil
}

// setPhase derives the phase of the chat from its state.
func (c *Chat) setPhase() {
	before := c.Phase
	me := c.State.Members[c.Self]
	switch {
	case !c.IsRevoked(c.Self) && (c.Dismissed || c.Departed(c.Self) || me != nil && c.PendingDeparture(me.Account) != nil):
		c.Phase = demes.PhaseLeft
	case me == nil && !c.IsKeeper() || c.IsRevoked(c.Self):
		c.Phase = demes.PhaseRemoved
	case me != nil && me.Leaving || c.Outbox.Left:
		c.Phase = demes.PhaseLeft
	case c.State.Live:
		c.Phase = demes.PhaseLive
	default:
		c.Phase = demes.PhaseLobby
	}
	if before == demes.PhaseLeft && c.Phase == demes.PhaseLive { // the device that left was revoked first
		c.Contents.NewKeys = true
	}
	if before != c.Phase && (c.Phase == demes.PhaseRemoved || c.Phase == demes.PhaseLeft) {
		c.Notify(session.Notice{Kind: session.NoticeRemoved})
	}
}

// Output returns what this turn asks of the world, and clears it; see session.Output for
// what the caller has to do. It reports false when there is nothing.
func (c *Chat) Output() (session.Output, bool) {
	if c.promises.syncNext && !c.promises.taken {
		return c.promises.sync(session.Output{}), true
	}
	if !c.Gone() {
		c.shutOutRevoked()
		c.Recovery.Review()
		c.unblock()
		c.refetchTerm()
		c.leaveFirstRelease()
		c.continueMove()
		c.Contents.OpenWaiting()
		c.rejoin()
		c.history.Continue()
		c.Contents.RequestContents()
		c.Membership.Enforce()
		c.watchRemovals()
		c.followDeparture()
		c.seal()
		c.stage()
		c.Hosting.ProposePending()
		c.takeReady()
		c.serving.relay(c.Hosting.IsLarge())
		c.audit.SaveSigned()
		c.receipts.send()
		c.audit.WatchHost()
		c.syncReads()
		c.noticeHost()
	}
	c.Contents.Withhold()
	c.Contents.TimeOwn(c.Recovery.LeftBehind())
	c.Contents.SaveAside()
	c.Outbox.Save()
	c.Keys.Save()
	if c.DeletedAt != 0 && c.Out.Batch != nil {
		c.Out.Batch.Contents = nil // they were opened only to use up their keys
	}
	out := c.Out
	c.Out, c.promises.stored = session.Output{}, c.State.Head
	if c.canPostpone(out) {
		c.Out.Batch, out.Batch = out.Batch, nil
	}
	c.storeNow = false
	if out.Batch == nil && len(out.Frames) == 0 && len(out.Notices) == 0 && !c.promises.due() {
		if c.Raft.Ready {
			return session.Output{}, true
		}
		return session.Output{}, false
	}
	return c.promises.split(out), true
}

// rejoin does the next step of a device without keys.
func (c *Chat) rejoin() {
	if c.Keys.Lacks() {
		c.Hosting.AllowRejoin(c.Self)
	}
	c.Keys.RequestRejoin()
}

// stage makes the next commit if one is wanted and none is under way.
func (c *Chat) stage() {
	if e := c.Membership.NextCommit(); e != nil {
		c.accepted(e, c.Self)
	}
}

// Syncing reports whether the next output only syncs what the last one has stored. Until
// then the chat needs no further input.
func (c *Chat) Syncing() bool { return c.promises.syncNext }

// Advance tells the chat that the last output is stored and was sent.
func (c *Chat) Advance() {
	c.promises.taken = false
	c.Log.Durable, c.Log.Safe = c.promises.stored.Index, c.promises.stored
	if c.Raft.Ready && !c.promises.syncNext {
		c.Raft.Ready, c.Raft.MustSync = false, false
		if c.Raft.Group != nil {
			c.Raft.Group.Advance()
		}
	}
}
