package chat

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// A device whose log does not lead to the winning side (partition) re-enters the chat with a state that a member
// sends (spec/members.md#entering-again). The caller then closes the old Chat and calls Inherit on the new one to
// take over the stored data.

// HandleVisitResponse handles a member's answer to a visit (a periodic probe for network partitions). A nil answer
// means that the member did not reply.
//
// If this device should switch to the member's copy of the chat, the result is the Chat that replaces c. Otherwise
// it is nil.
func (c *Chat) HandleVisitResponse(now demes.Now, from demes.DeviceID, answer *wire.JoinAnswer) *Chat {
	c.At(now)
	acceptDeparture(c, from, answer.GetDeparture())
	welcome := c.recovery.HandleVisitResponse(from, answer)
	c.updatePhase()
	if welcome == nil {
		return nil
	}
	next, err := CheckAndEnter(*c.facts.Config(), now, welcome.Base, c.facts.ChatID(), nil, welcome.Secrets)
	if err != nil || next.facts.Phase() != demes.PhaseLive && next.facts.Phase() != demes.PhaseLobby {
		return nil
	}
	changes, err := c.gate.ChangesAfter(c.agreedUpTo(next))
	if err != nil {
		c.status.Halt(err)
		return nil
	}
	undone := slices.DeleteFunc(slices.Clone(changes), func(change rollback.Change) bool {
		return change.HoldsIn(next.facts.State())
	})
	if !c.recovery.MayEnter(welcome, c.grantsMore(next, from) || c.breaksOwnLog(next), undone) {
		return nil
	}
	if c.facts.Err() != nil { // the local log could not be read, so the checks above are unreliable
		return nil
	}
	return next
}

// grantsMore reports whether replacing c with the given copy of the chat would give anyone more rights or read
// access. It guards against a forged copy. The door parameter is the device that sent the copy.
func (c *Chat) grantsMore(next *Chat, door demes.DeviceID) bool {
	if !c.facts.State().MayInvite(door) || c.facts.State().Settings.AdminsInvite && !next.facts.State().Settings.AdminsInvite {
		return true // it could forge members and invites
	}
	for d := range c.facts.State().Members {
		_, gone := next.facts.State().Gone[d]
		there := next.facts.State().Members[d]
		wasRemovedThere := there == nil && gone
		isLeavingThere := there != nil && there.Leaving
		isOutThere := wasRemovedThere || isLeavingThere
		if d != c.facts.Self() && !c.roster.IsOut(d) && isOutThere {
			return true // it would cut this device off from that member
		}
	}
	shared := c.sharedWith(next)
	for d, there := range next.facts.State().Members {
		role, reads := demes.RoleMember, uint64(1) // an invite can share the history
		if here := c.facts.State().FirstDeviceOf(there.Account); here != nil {
			role, reads = here.Role, min(shared+1, c.facts.State().MayReadFrom(here.Device))
		}
		_, was := c.facts.State().Gone[d]
		deviceWasRemoved := was && !c.roster.Departed(d) && !there.Leaving
		isBack := (c.roster.WasRemoved(there.Account) || deviceWasRemoved) && c.roster.RemovalOf(there) == nil
		if d == c.facts.Self() {
			continue
		}
		isPromoted := ledger.RoleNumber(there.Role) > ledger.RoleNumber(role)
		if isBack || isPromoted || next.facts.State().MayReadFrom(d) < reads {
			return true
		}
	}
	return false
}

// breaksOwnLog reports whether replacing c with the given copy of the chat would lose or alter events that this
// device has signed. The device would then reuse sequence numbers, and could be accused of signing conflicting
// events.
func (c *Chat) breaksOwnLog(next *Chat) bool {
	trial := ledger.NewPending()
	for _, entry := range c.settledAbove(c.sharedWith(next)) {
		trial.Accept(next.facts.State(), entry.Event)
	}
	for _, e := range c.facts.Pending().InOrder() {
		trial.Accept(next.facts.State(), e)
	}
	seq, hash := c.facts.Pending().End(c.facts.State(), c.facts.Self())
	seqThere, hashThere := trial.End(next.facts.State(), c.facts.Self())
	return seq != seqThere || hash != hashThere
}

// sharedWith returns the last index up to which c and another copy of the same chat have the same log.
func (c *Chat) sharedWith(next *Chat) uint64 {
	here, there := c.facts.State().Head, next.facts.State().Head
	return min(max(c.facts.Lines().SharedUpTo(here.Line, there.Line), next.facts.Lines().SharedUpTo(here.Line, there.Line)), there.Index)
}

// agreedUpTo is sharedWith, unless the other copy's head contradicts the log here. Then nothing is known to be shared.
func (c *Chat) agreedUpTo(next *Chat) uint64 {
	there := next.facts.State().Head
	shared := c.sharedWith(next)
	if hash, isHere := c.facts.HashAt(there.Index); shared == there.Index && isHere && hash != there.Hash {
		return 0
	}
	return min(shared, c.snapshots.BeforeLie())
}

// minRebuildInterval rate-limits how often a historical state is rebuilt for one member, in ms. Each rebuild
// replays the log.
const minRebuildInterval = 10_000

// closeGap changes the snapshot for a rejoining member to an older one, so that the member's log will have no gap.
// The given head is where that log ends. closeGap returns false if the member is rate-limited and must retry.
func (c *Chat) closeGap(base *wire.Base, member demes.DeviceID, head demes.Head) bool {
	since, rebuiltAt := c.facts.State().Members[member].SinceIndex, c.rebuiltAt.Of(member)
	from := min(head.Index, c.facts.Lines().SharedUpTo(head.Line, c.facts.State().Head.Line), c.facts.State().Head.Index)
	if from < since && base.GetState().GetIndex() == since {
		return true // base is already the state right after the member was added, with its welcome
	}
	if *rebuiltAt != 0 && c.facts.Now().Mono-*rebuiltAt < minRebuildInterval {
		return false
	}
	if hash, here := c.facts.HashAt(head.Index); here && from == head.Index && hash != head.Hash {
		from = 0 // the member's log has diverged
	}
	*rebuiltAt = c.facts.Now().Mono
	// Use the available state nearest to the end of the member's log.
	state, err := c.snapshots.StateNear(max(from, since))
	canEnter := err == nil && !state.FirstRelease()
	if canEnter { // otherwise the newest state will do
		base.State, base.Tree, base.Welcome = state.Wire(), state.Group.Tree(), nil
		if state.Head.Index == since && from < since {
			base.Welcome = c.membership.JoinServer().WelcomeAt(since)
		}
	}
	return true
}

// HandleInviteState reports whether this device should replace c with the copy of the chat that a peer sent when
// the user opened an invite. This lets a cut-off device rejoin members who have continued without it.
func (c *Chat) HandleInviteState(now demes.Now, from demes.DeviceID, sent *Chat) (enters bool, err error) {
	c.At(now)
	if c.facts.IsKeeper() {
		return c.keeperFollows(from, sent), nil
	}
	here, there, door := c.facts.State().Members[c.facts.Self()], sent.facts.State().Members[c.facts.Self()], sent.facts.State().Members[from]
	if here == nil || there == nil || door == nil {
		return false, nil
	}
	_, was := c.facts.State().Gone[from]
	senderIsOut := func() bool {
		if c.roster.WasRemoved(door.Account) || was && !c.roster.Departed(from) {
			return true
		}
		return c.facts.State().IsMember(from) && c.roster.IsOut(from)
	}
	// Accept the copy only if this device is cut off, the others have continued without it, and the sender is a known
	// member.
	switch anew := here.SinceIndex != there.SinceIndex || here.SinceMs != there.SinceMs; {
	case !c.IsAlone():
	case senderIsOut():
		return false, demes.ProblemOf(demes.CodeWrongPhase, demes.Wordsf("%s is no longer in this chat", door.Name),
			demes.Wordsf("This invite does not lead to the other members. To write to %s, start another chat.", door.Name))
	case !c.facts.State().IsMember(from):
		// The sender is unknown: schedule another contact, so that the user can decide.
		c.recovery.Introduce(from, door.Addresses)
	default:
		return anew, nil
	}
	return false, nil
}

// WasRemovedSince reports whether sent is a stale snapshot of the local log, from before this device's removal.
// Installing it would roll the log back.
func (c *Chat) WasRemovedSince(sent *Chat) bool {
	head := sent.facts.State().Head
	hash, isKnown := c.facts.HashAt(head.Index)
	return isKnown && hash == head.Hash && !c.facts.State().Includes(c.facts.Self())
}

// keeperFollows reports whether this keeper (storage-only peer) should replace its copy of the chat with the one
// that a member sent. It should if the members have moved to a fork of the log that the keeper cannot catch up
// with.
func (c *Chat) keeperFollows(from demes.DeviceID, sent *Chat) bool {
	trusted := c.facts.State().IsMember(from) && !c.roster.IsOut(from)
	otherLine := sent.facts.State().Head.Line != c.facts.State().Head.Line
	keepsOtherLine := otherLine && sent.facts.IsKeeper()
	return trusted && keepsOtherLine && c.recovery.LeftBehind()
}

// IsAlone reports whether this device is cut off from the other members, in which case opening an invite may
// reconnect it.
func (c *Chat) IsAlone() bool {
	// It is cut off if it cannot catch up with the fork of the log that the others use, has no Raft leader, or is a
	// leader without followers.
	host, known := c.hosts.CurrentHost()
	with := func(d demes.DeviceID) bool { return c.peers.SameLine(d) && c.peers.All()[d].Answered() }
	apart := c.recovery.Apart()
	isApart := apart != nil && apart.Step != demes.ApartInvite
	if isApart || !known {
		return true
	}
	return host == c.facts.Self() && !slices.ContainsFunc(c.peers.ConnectedMembers(), with)
}
