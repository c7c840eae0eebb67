package chat

import (
	"crypto/ed25519"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/metadata"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Enter returns the chat that this device has just joined, built from a base (join snapshot) that it trusts:
// see CheckAndEnter. secrets belong to the MLS key package in its join request.
func Enter(cfg session.Config, now demes.Now, base *wire.Base, secrets *mls.KeyPackageSecrets) (*Chat, error) {
	if err := checkRules(base.GetState(), cfg); err != nil {
		return nil, err
	}
	state, err := ledger.Decode(base.GetState(), base.GetTree(), true)
	if err != nil {
		return nil, fmt.Errorf("enter chat: %w", err)
	}
	return enterState(cfg, now, state, base, secrets)
}

// CheckAndEnter validates a base (join snapshot) and returns the chat that this device has joined with it. The
// chat inherits the cache of valid signatures. If secrets is nil, this device joins as a keeper. others belong to
// its other join requests, and are tried if secrets do not open the MLS welcome.
func CheckAndEnter(cfg session.Config, now demes.Now, base *wire.Base, id demes.ChatID, inviter *demes.AccountID, secrets *mls.KeyPackageSecrets, others ...*mls.KeyPackageSecrets) (*Chat, error) {
	check := checkMemberBase
	if secrets == nil {
		check = checkKeeperBase
	}
	state, err := check(base, id, demes.DeviceID(cfg.Key.Public().(ed25519.PublicKey)), inviter)
	if err != nil {
		return nil, err
	}
	if err := checkRules(base.GetState(), cfg); err != nil {
		return nil, err
	}
	return enterState(cfg, now, state, base, secrets, others...)
}

// enterState builds a newly joined chat from a join snapshot and the state decoded from it.
func enterState(cfg session.Config, now demes.Now, state *ledger.State, base *wire.Base, secrets *mls.KeyPackageSecrets, others ...*mls.KeyPackageSecrets) (*Chat, error) {
	if state.FirstRelease() { // such a line has no host, and a malicious sender must not be able to activate its rules
		return nil, wire.ErrFirstRelease
	}
	c := newChat(cfg, now, state)
	c.contents.SkipHealingIfShort()
	return c.enterBase(base, secrets, false, others...)
}

// enterBase initializes a newly joined chat's components from the snapshot received on joining. c must already
// hold the snapshot's state. If first is true, this device starts a new Raft group as its only voter.
func (c *Chat) enterBase(base *wire.Base, secrets *mls.KeyPackageSecrets, first bool, others ...*mls.KeyPackageSecrets) (*Chat, error) {
	state := c.facts.State()
	if m := state.Members[c.facts.Self()]; m == nil || m.LastSeq == 0 {
		c.status.MarkChecked() // it has written nothing that anyone could remember
	}
	c.owner.SetFound(base.GetFound())
	if _, err := c.facts.Lines().Merge(c.facts.ChatID(), base.GetLines(), lines.Anyone); err != nil {
		return nil, fmt.Errorf("enter chat: %w", err)
	}
	title, err := metadata.OpenTitle(c.facts.ChatID(), base.GetTitle())
	if err != nil {
		return nil, fmt.Errorf("enter chat: %w", err)
	}
	c.metadata.SetTitle(title)
	c.metadata.RollBackTitle(state.Head.Index) // it may have changed after the state of the base
	c.metadata.LoadBoard(base.GetBoard())
	c.mailbox.InitFromBase(base, secrets)
	c.keys.EnterGroup(base, secrets)
	for _, other := range others {
		c.keys.EnterGroup(base, other)
	}
	c.outbox.ReadMarks().MarkRead(base.GetRead())
	c.membership.JoinServer().SaveAdmission(base.GetAdmission())
	c.membership.ImportRemovals(base.GetRemovals())
	c.owner.BeginAfter(state.Head)
	c.owner.MarkLoaded()
	if len(c.facts.Lines().Known) > 0 {
		c.recovery.SignStand()
	}
	c.out.Put(session.ValueLines, wire.Marshal(c.facts.Lines().Wire()))
	c.out.Put(voting.ValueRecords, nil)
	c.keys.PlanRefresh()
	c.out.Put(session.ValueFirst, wire.Marshal(wire.PutHead(state.Head)))
	c.changes.Begin()
	c.contents.Timers().BeginSchedule()
	c.history.Begin()
	c.snapshots.SaveState(true)
	c.updatePhase()
	c.voting.EnterLine(nil, first)
	c.out.MakeStrict()
	return c.ifReadable()
}
