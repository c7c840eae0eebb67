package chat

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// A device whose log does not lead to the higher side enters again, with a state that a member sends
// (docs/protocol.md#entering-again). The caller then ends this chat, and lets the new one Inherit what
// is stored.

// Visited takes the answer to one of Recovery.Visits; nil: there was none. It returns the chat with
// which this device goes on; nil: this one.
func (c *Chat) Visited(now demes.Now, from demes.DeviceID, answer *wire.JoinAnswer) *Chat {
	welcome := c.At(now).recovery.Visited(from, answer)
	if c.setPhase(); welcome == nil || CheckBase(welcome.Base, c.ChatID(), c.Self(), nil) != nil {
		return nil
	}
	next, err := Enter(*c.Config(), now, welcome.Base, welcome.Secrets)
	if err != nil || next.Phase() != demes.PhaseLive && next.Phase() != demes.PhaseLobby {
		return nil
	}
	if !welcome.Agreed && (c.grantsMore(next, from) || c.breaksOwnLog(next)) {
		c.recovery.Doubt()
		return nil
	}
	if c.Err() != nil { // it is not known what its own log has
		return nil
	}
	return next
}

// grantsMore reports whether somebody could do or read more by another chat's state than by this one's.
// Otherwise a door that makes the state up gains nothing that it could not get by continuing alone.
func (c *Chat) grantsMore(next *Chat, door demes.DeviceID) bool {
	if !c.State().MayInvite(door) || c.State().Settings.AdminsInvite && !next.State().Settings.AdminsInvite {
		return true // it could make up members and invites
	}
	for d := range c.State().Members {
		_, gone := next.State().Gone[d]
		if there := next.State().Members[d]; d != c.Self() && !c.IsOut(d) && (there == nil && gone || there != nil && there.Leaving) {
			return true // it would cut this device off from that member
		}
	}
	shared := c.sharedWith(next)
	for d, there := range next.State().Members {
		role, reads := demes.RoleMember, uint64(1) // an invite can share the history
		if here := c.State().FirstDeviceOf(there.Account); here != nil {
			role, reads = here.Role, min(shared+1, c.State().MayReadFrom(here.Device))
		}
		_, was := c.State().Gone[d]
		isBack := (c.WasRemoved(there.Account) || was && !c.Departed(d) && !there.Leaving) && c.RemovalOf(there) == nil
		if d != c.Self() && (isBack || ledger.RoleNumber(there.Role) > ledger.RoleNumber(role) || next.State().MayReadFrom(d) < reads) {
			return true
		}
	}
	return false
}

// breaksOwnLog reports whether this device's own log would end elsewhere in another chat. It would use
// sequence numbers twice, and the door could then prove a fork.
func (c *Chat) breaksOwnLog(next *Chat) bool {
	settled, _ := c.settledAbove(c.sharedWith(next))
	if len(settled) == 0 {
		settled, _ = c.settledAbove(max(c.sharedWith(next), c.Log().First()-1))
	}
	trial := ledger.NewPending()
	for _, entry := range settled {
		trial.Accept(next.State(), entry.Event)
	}
	for _, e := range c.Pending().InOrder() {
		trial.Accept(next.State(), e)
	}
	seq, hash := c.Pending().End(c.State(), c.Self())
	seqThere, hashThere := trial.End(next.State(), c.Self())
	return seq != seqThere || hash != hashThere
}

// sharedWith returns the index up to which this device keeps its log when it enters another chat.
func (c *Chat) sharedWith(next *Chat) uint64 {
	here, there := c.State().Head, next.State().Head
	return min(max(c.Lines().SharedUpTo(here.Line, there.Line), next.Lines().SharedUpTo(here.Line, there.Line)), there.Index)
}

// rebuildGap is the least time between two earlier states for one member, in ms. Each replays the log.
const rebuildGap = 10_000

// closeGap gives a member that enters again the earliest state that it needs and this device has. So it
// fetches all that it has missed. head is where its own log ends. It reports false if the member has to
// ask again later.
func (c *Chat) closeGap(base *wire.Base, member demes.DeviceID, head demes.Head) bool {
	since, rebuiltAt := c.State().Members[member].SinceIndex, c.rebuiltAt.Of(member)
	from := min(head.Index, c.Lines().SharedUpTo(head.Line, c.State().Head.Line), c.State().Head.Index)
	if from < since && base.GetState().GetIndex() == since {
		return true // it is the state right after its add, with the welcome
	}
	if *rebuiltAt != 0 && c.Now().Mono-*rebuiltAt < rebuildGap {
		return false
	}
	if hash, here := c.HashAt(head.Index); here && from == head.Index && hash != head.Hash {
		from = 0 // it was told another order
	}
	*rebuiltAt = c.Now().Mono
	if state, err := c.snapshots.stateNear(max(from, since)); err == nil { // otherwise the newest state will do
		base.State, base.Tree, base.Welcome = state.Wire(), state.Group.Tree(), nil
		if state.Head.Index == since && from < since {
			base.Welcome = c.membership.WelcomeAt(since)
		}
	}
	return true
}

// Invited says what becomes of a state that a device has sent because the user opened an invite to a chat
// in which this device is already. It enters there only if it has nobody else, the others have gone on
// without it, and it knows who sent the state. A stranger is visited, so that the user can be asked.
func (c *Chat) Invited(now demes.Now, from demes.DeviceID, sent *Chat) (enters bool, err error) {
	c.At(now)
	here, there, door := c.State().Members[c.Self()], sent.State().Members[c.Self()], sent.State().Members[from]
	if here == nil || there == nil || door == nil {
		return false, nil
	}
	_, was := c.State().Gone[from]
	switch anew := here.SinceIndex != there.SinceIndex || here.SinceMs != there.SinceMs; {
	case !c.IsAlone():
	case c.WasRemoved(door.Account) || was && !c.Departed(from) || c.State().IsMember(from) && c.IsOut(from):
		return false, demes.Problem(demes.CodeWrongPhase, door.Name+" is no longer in this chat",
			"This invite does not lead to the other members. To write to "+door.Name+", start another chat.")
	case !c.State().IsMember(from):
		c.recovery.Introduce(from, door.Addresses)
	default:
		return anew, nil
	}
	return false, nil
}

// IsAlone reports whether this device has nobody else on its side of the chat, or cannot go where the
// others are. Then an invite may lead somewhere.
func (c *Chat) IsAlone() bool {
	host, known := c.CurrentHost()
	with := func(d demes.DeviceID) bool { return c.SameLine(d) && c.Peers()[d].Answered() }
	apart := c.recovery.Apart()
	return apart != nil && apart.Step != demes.ApartInvite || !known || host == c.Self() && !slices.ContainsFunc(c.ConnectedMembers(), with)
}
