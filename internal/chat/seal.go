package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// signer turns the user's queued actions into signed events.
type signer struct {
	facts       *session.Facts
	peers       *session.Peers
	hosts       *session.Hosts
	out         *session.Turn
	outbox      *outbox.Outbox
	keys        *keys.Keys
	contents    *contents.Contents
	membership  *membership.Membership
	recovery    *recovery.Recovery
	replication *replication.Replication
	onAccepted  func(e *demes.Event, from demes.DeviceID)
}

// seal turns the items in the outbox into encrypted, signed events and submits them. Each item is sealed exactly
// once (spec/wire.md#sealing).
func (sg *signer) seal() {
	if len(sg.outbox.Unsigned()) == 0 {
		return
	}
	// Wait until the local data is confirmed not to be stale and a recipient is available.
	maySign := sg.facts.Checked() || sg.facts.Config().Planted.Has(planted.Unasked)
	if !maySign || sg.facts.FatalError() != nil || !sg.outbox.CanDeliver() {
		return
	}
	if me := sg.facts.State().Members[sg.facts.Self()]; me == nil || me.Leaving {
		return // no member would accept the events
	}
	var burst []*demes.Event
	for e := sg.buildNext(); e != nil; e = sg.buildNext() {
		burst = append(burst, e)
	}
	wire.SignEvents(sg.facts.Config().Key, burst...)
	for _, e := range burst {
		sg.onAccepted(e, sg.facts.Self())
	}
}

// buildNext turns the first outbox item into a pending event that is not yet signed. It returns nil if the outbox
// is empty or the item has to wait.
func (sg *signer) buildNext() *demes.Event {
	if len(sg.outbox.Unsigned()) == 0 {
		return nil
	}
	if sg.outbox.WindowFull() && !sg.membership.WantsCommit() { // a commit can only come after all that was written before
		return nil
	}
	if sg.outbox.Unsigned()[0].Kind == demes.KindLeave && !sg.prepareLeave() {
		return nil
	}
	item := sg.outbox.Unsigned()[0]
	seq, _ := sg.facts.Pending().End(sg.facts.State(), sg.facts.Self())
	draft := sg.outbox.Draft(item)
	maxSize := len(item.Payload) + wire.MaxSealing + wire.MaxRestriction
	if item.Seq != seq+1 || !sg.facts.Pending().HasRoom(sg.facts.State(), sg.facts.Self(), draft.Lamport, maxSize) {
		return nil // too many events are pending
	}
	payload := func(demes.Hash) ([]byte, error) { return item.Payload, nil }
	if item.Kind.HasContent() {
		if sg.keys.Group() == nil && !sg.keys.HasUnwrittenRestart() || sg.outbox.WaitsForRemoval() {
			return nil
		}
		payload = func(context demes.Hash) ([]byte, error) { return sg.keys.SealContent(item.Payload, context) }
	}
	e, err := wire.Build(draft, payload)
	if err != nil || sg.facts.Pending().Accept(sg.facts.State(), e) != ledger.Accepted {
		return nil
	}
	sg.outbox.PopSigned()
	if item.Kind.HasContent() {
		sg.contents.Save(e, item.Payload)
	}
	return e
}

// prepareLeave queues an MLS commit that removes the user's other devices, to be sent just before the user leaves
// the chat. It returns false if this device must first catch up on the log, or pass on a file.
func (sg *signer) prepareLeave() bool {
	if sg.outbox.IsLeaveHeld() || !sg.isUpToDate() {
		return false
	}
	leave, own, said := sg.outbox.Unsigned()[0], sg.facts.Pending().Logs[sg.facts.Self()], &wire.Leave{}
	payload := sg.facts.State().Departure(sg.facts.Self(), sg.ownJoiningDevices()...)
	leavesAsPerson := wire.Unmarshal(leave.Payload, said) == nil && said.GetPerson()
	if !leavesAsPerson || payload == nil {
		return true
	}
	if len(own) > 0 && ledger.IsDeparture(own[len(own)-1]) {
		return true // the commit is already pending
	}
	sg.outbox.PrependCommit(payload)
	return true
}

// ownJoiningDevices returns the user's devices that a pending commit adds. Such a device would leave by itself, but
// it may never be online again.
func (sg *signer) ownJoiningDevices() []demes.DeviceID {
	state, joining := sg.facts.State(), map[demes.DeviceID]bool{}
	for _, e := range sg.facts.Pending().InOrder() {
		for _, body := range addedBy(e, state.Epoch) {
			d, account, err := wire.OpenCert(body.GetCert())
			isOwn := err == nil && account == state.AccountOf(sg.facts.Self())
			if isOwn && !state.IsMember(d) && len(joining) < ledger.MaxDevices {
				joining[d] = true
			}
		}
	}
	return demes.SortedDevices(joining)
}

// isUpToDate reports whether this device has caught up with the log of at least one peer, as it must before it
// leaves the chat. If it has not, isUpToDate schedules a sync.
func (sg *signer) isUpToDate() bool {
	// A device that was offline may not know all of the user's devices, or that the user has already left. Its leave
	// event could then stay pending, and be committed after the user has rejoined.
	if sg.hosts.Raft().IsHost() || len(sg.facts.State().Members) == 1 {
		return true
	}
	peers := sg.peers.ConnectedPeers()
	if len(peers) == 0 {
		return sg.facts.Mail().Open
	}
	for _, d := range peers {
		if sg.peers.All()[d].Answered() && sg.peers.SettledBy(d) <= sg.facts.State().Head.Index {
			return true
		}
	}
	for _, d := range peers {
		sg.replication.CompareWithin(d, sg.facts.Config().Timing.Resend)
	}
	return false
}
