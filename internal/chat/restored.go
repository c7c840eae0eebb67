package chat

import (
	"cmp"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// A restored chat waits for a member to admit this device. This file handles the two cases in which none will: the
// user is no longer in the chat, or it is their notes-to-self chat and its devices are lost
// (spec/members.md#restored-chats).

// restoredOut is the value persisted for a restored chat whose members report that the user is no longer in it.
const restoredOut = 2

// isRestored reports whether the chat was restored from a backup and this device has not been admitted yet.
func (c *Chat) isRestored() bool {
	why := c.facts.FatalError()
	return why != nil && why.Code == demes.CodeRestored
}

// explainRestored sets the message that explains to the user why a chat restored from a backup is read-only. The
// wording depends on the stored flag, which records whether the user is still a member.
func (c *Chat) explainRestored(stored []byte) {
	switch {
	case !c.isRestored():
	case stored[0] == restoredOut:
		c.owner.SetFatalError(demes.Problem(demes.CodeRestored, "You are no longer in this chat",
			"You left or were removed after the backup was made. You can still read and search it. To come back, ask a member for an invite link.").View())
	case c.IsNotes():
		c.owner.SetFatalError(demes.Problem(demes.CodeRestored, "These notes were restored from a backup",
			"To write here again, start DeMes on your other device. If that is lost, remove it in the list of your devices.").View())
	default:
		c.owner.SetFatalError(session.RestoredProblem())
	}
}

// SetOut persists whether the user has left or been removed from the chat since the backup from which it was
// restored, and notifies the UI. Call it when the members answer this device's request to rejoin.
func (c *Chat) SetOut(out bool) {
	if !c.isRestored() {
		return
	}
	stored, before := []byte{1}, *c.facts.FatalError()
	if out {
		stored[0] = restoredOut
	}
	c.explainRestored(stored)
	if *c.facts.FatalError() != before {
		c.out.Put(session.ValueRestored, stored)
		c.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
}

// ExplainReturn replaces the advice that a restored chat shows while it waits for a member to admit this device, and
// notifies the UI. An empty detail brings the general advice back. It is not persisted.
func (c *Chat) ExplainReturn(detail demes.Words) {
	why := session.RestoredProblem()
	if !c.isRestored() || c.facts.FatalError().Title != why.Title {
		return
	}
	why = demes.ProblemOf(why.Code, why.TitleWords(), cmp.Or(detail, why.DetailWords())).View()
	c.owner.SetFatalError(why)
	c.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// IsOrphaned reports whether this is a notes-to-self chat restored from a backup, and the user has revoked every
// device that was in it.
func (c *Chat) IsOrphaned() bool {
	if !c.isRestored() || !c.IsNotes() {
		return false
	}
	return !c.roster.IsRevoked(c.facts.Self()) && len(c.roster.RevokedMembers()) == len(c.facts.State().Members)
}

// Adopt takes over a restored notes-to-self chat whose devices have all been revoked. It returns a replacement
// Chat that continues the log with new keys and with this device as the only member. The caller must call Inherit
// on the result to carry over the old messages.
func (c *Chat) Adopt(now demes.Now, name string, addresses []string) (*Chat, error) {
	state, err := ledger.Decode(c.facts.State().Wire(), c.facts.State().Group.Tree(), true)
	if err != nil {
		return nil, fmt.Errorf("adopt chat: %w", err)
	}
	next := newChat(*c.facts.Config(), now, state)
	info, err := next.keys.CreateGroup(state.Suite, state.Group.ID())
	if err != nil {
		return nil, fmt.Errorf("adopt chat: %w", err)
	}
	heir := &wire.Found{Suite: uint32(state.Suite), Cert: c.facts.Config().Cert, Name: name, Nonce: state.Group.ID(), Mls: info, Addresses: addresses}
	line := wire.Marshal(&wire.Continuation{Chat: c.facts.RawChatID(), Parent: state.Head.Line, Base: wire.PutHead(state.Head), First: c.facts.RawSelf(), Heir: heir})
	if err := state.Adopt(lines.LineNumber(line), heir); err != nil {
		return nil, fmt.Errorf("adopt chat: %w", err)
	}
	return next.enterBase(&wire.Base{
		Found: c.facts.Found(), Title: c.metadata.Title().Wire(), Board: c.metadata.Proofs(),
		Lines: &wire.Lines{Continuations: append(c.facts.Lines().Wire().GetContinuations(), line)},
	}, nil, true)
}
