package hosting

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Depart transfers Raft leadership to the next eligible member, because this device is leaving. It reports whether
// a transfer is in progress; call it again until it returns false.
func (h *Hosting) Depart() (busy bool) { return h.handoverToNext(wire.HostRecord_DEPARTED) }

// handoverToNext starts or continues a transfer to the next eligible member, and reports whether one is in progress.
func (h *Hosting) handoverToNext(cause wire.HostRecord_Cause) (busy bool) {
	if !h.hosts.Raft().IsHost() || h.facts.IsSwitchingLine() {
		return false
	}
	if h.continueHandover() {
		return true
	}
	if _, isHandingOver := h.hosts.Raft().Group().HandingOver(); isHandingOver {
		return true
	}
	next, any := h.nextSuccessor(cause)
	if any {
		h.startHandover(next, cause)
	}
	return any
}

// nextSuccessor returns the best candidate to replace this device as Raft leader, and whether there is one. It
// skips members that are being removed, because they would only hand leadership back.
func (h *Hosting) nextSuccessor(cause wire.HostRecord_Cause) (next demes.DeviceID, any bool) {
	self := h.facts.Self()
	leaves := h.outbox.Leaving() || h.outbox.Left()
	isOut := leaves || h.voters.isLeaving(self) || h.roster.IsOut(self)
	for _, d := range h.peers.Attendance().RegularsFirst(h.peers.Succession()) {
		isAllowed := isOut || cause == wire.HostRecord_REQUESTED || h.MayTakeOver(d)
		isCandidate := d != self && isAllowed
		if isCandidate && h.voters.qualifies(d, true) && h.roster.PendingRemovalOf(d) == nil {
			return d, true
		}
	}
	return next, false
}

// Handover transfers Raft leadership to the target member. If target is nil, the best candidate is chosen. On a
// follower, Handover forwards the request to the leader. It ends the choice of a steady host, which only admins may.
func (h *Hosting) Handover(target *demes.DeviceID) error {
	if err := h.checkMayMoveVote(h.facts.Self(), target); err != nil {
		return err
	}
	if err := h.requestHandover(target); err != nil {
		return err
	}
	return h.endSteady(target)
}

func (h *Hosting) requestHandover(target *demes.DeviceID) error {
	host, known := h.hosts.CurrentHost()
	switch {
	case !known || !h.facts.State().Live:
		return demes.Problem(demes.CodeNotHost, "This chat has no host right now", "Try again when it has one. If it has not started yet, the founder has to start it.")
	case target != nil && h.facts.State().Members[*target] == nil:
		return demes.Problem(demes.CodeUnknownMember, "There is no such member", "See who is a member with: demes member list.")
	case target != nil && *target == host:
		return nil
	case target != nil && !h.hosts.Online(*target):
		return demes.ProblemOf(demes.CodeUnreachable, demes.Wordsf("%s is offline", h.roster.Name(*target)), "A host has to be online. Choose somebody else, or try again later.")
	case target != nil && h.checkHostCandidate(*target, host) != nil:
		return h.checkHostCandidate(*target, host)
	case host != h.facts.Self():
		ask := &wire.HandoverAsk{}
		if target != nil {
			ask.To = target[:]
		}
		h.peers.Send(host, &wire.Frame{Kind: &wire.Frame_HandoverAsk{HandoverAsk: ask}})
		return nil
	}
	return h.handoverAsHost(target)
}

// handoverAsHost starts to transfer Raft leadership from this device to the target member. If target is nil, the
// best candidate is chosen. It fails if the member cannot lead now.
func (h *Hosting) handoverAsHost(target *demes.DeviceID) error {
	if target == nil {
		if next, any := h.nextSuccessor(wire.HostRecord_REQUESTED); (!any || h.checkHostCandidate(next, h.facts.Self()) == nil) && h.handoverToNext(wire.HostRecord_REQUESTED) {
			return nil
		}
		return demes.Problem(demes.CodeUnreachable, "Nobody can take over now", "Try again when another member is online.")
	}
	if !h.voters.qualifies(*target, true) {
		return demes.ProblemOf(demes.CodeUnreachable, demes.Wordsf("%s cannot be host now", h.roster.Name(*target)), "This device has just connected, or is still catching up. Try again in a moment.")
	}
	h.startHandover(*target, wire.HostRecord_REQUESTED)
	h.steering.Moved(h.facts.Now().Mono)
	return nil
}

// StepHandoverAsk starts the transfer of Raft leadership that a member requests, at most once per
// MinHandoverInterval (promise L4). The target must be connected and able to lead.
func (h *Hosting) StepHandoverAsk(from demes.DeviceID, m *wire.HandoverAsk) error {
	rateLimited := h.movedAt != 0 && h.facts.Now().Mono-h.movedAt < MinHandoverInterval
	if !h.hosts.Raft().IsHost() || !h.facts.State().Live || rateLimited {
		return nil
	}
	var to *demes.DeviceID
	if d := wire.Device(m.GetTo()); !d.IsZero() {
		isOtherMember := d != h.facts.Self() && h.facts.State().Members[d] != nil
		if !isOtherMember || !h.peers.IsConnected(d) || h.checkHostCandidate(d, h.facts.Self()) != nil {
			return nil
		}
		to = &d
	}
	if h.checkMayMoveVote(from, to) != nil {
		return nil
	}
	h.movedAt = h.facts.Now().Mono
	return h.handoverAsHost(to)
}

// startHandover begins to transfer Raft leadership to a device.
func (h *Hosting) startHandover(to demes.DeviceID, cause wire.HostRecord_Cause) {
	h.successor, h.successorAt, h.cause = to, h.facts.Now().Mono, cause
	h.isByMail = !h.peers.SameLine(to)
	h.continueHandover()
	h.hosts.ScheduleDuties(0)
}

// HandOverByMail begins to pass this device's only vote to a device that has no link to it.
func (h *Hosting) HandOverByMail(to demes.DeviceID) {
	if h.successor.IsZero() && !h.hasJustHosted(to) {
		h.startHandover(to, wire.HostRecord_RESTING)
	}
}

// HandoverTimeout is how long a host tries to hand over to one device, in ms.
const HandoverTimeout = 5_000

// continueHandover performs the next step of a Raft leadership transfer, and reports whether the transfer is in
// progress.
func (h *Hosting) continueHandover() bool {
	g := h.hosts.Raft().Group()
	if h.successor.IsZero() {
		return false
	}
	isReachable := h.isByMail || h.peers.SameLine(h.successor)
	if h.facts.Now().Mono-h.successorAt > HandoverTimeout || !isReachable || h.voters.isLeaving(h.successor) {
		h.successor = demes.DeviceID{}
		return false
	}
	h.hosts.ScheduleDuties(HandoverStepInterval)
	if _, isHandingOver := g.HandingOver(); isHandingOver || g.Changing() {
		return true
	}
	voters := g.Voters()
	// The target must become a voter before it can lead. If this device is the only voter, the target replaces it.
	switch {
	case slices.Contains(voters, h.successor):
		_ = g.HandoverFor(h.facts.Now(), h.successor, h.cause) // if the successor still lags, the next call retries
		return true
	case len(voters) > 1:
		return false // adjustCouncil gives it a vote
	case !slices.Equal(h.facts.State().Council, []demes.DeviceID{h.successor}):
		return h.voters.announceCouncil([]demes.DeviceID{h.successor})
	case h.isByMail:
		_ = g.PassVote(h.facts.Now(), h.successor) // the next call retries
		return true
	}
	_ = g.HandoverFor(h.facts.Now(), h.successor, h.cause)
	return true
}
