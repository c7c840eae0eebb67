package recovery

import (
	"bytes"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// An advert is a device's summary of its side (partition). Two devices exchange frames only if each has the other as
// a member. Adverts travel by the join protocol, so it is enough that one knows the other (spec/log.md#adverts).

// Limits of adverts.
const (
	maxVisitsPerTurn       = 8         // devices that are visited in one turn
	maxStrangers           = 32        // adverts of devices that are not members in the local state
	maxProofsBytes         = 16 << 10  // of the removal proofs in an advert, which has to fit into a join request
	maxVisitInterval       = 30_000    // ms between two visits to a device that responds
	maxSilentVisitInterval = 3_600_000 // ms between two visits to a device that does not
)

// adverts holds the adverts (partition summaries) received from other devices, and the schedule of visits to them.
type adverts struct {
	received   map[demes.DeviceID]*advert
	reached    map[demes.DeviceID]int64    // Mono ms since when a member is reachable, but exchanges no frames in this line
	introduced map[demes.DeviceID][]string // strangers whose invite the user has opened, with their addresses
	declined   map[demes.DeviceID]bool     // its last response had no advert
	visited    map[demes.DeviceID]int64    // Mono ms when each was visited last
	since      int64                       // Mono ms since when there are devices to visit and nothing has changed; 0: there are none
	due        []Visit
	rank       Rank // of this device, as it last announced it
}

// advert is the latest partition summary received from a member, or from a device for which a member or the user
// vouches.
type advert struct {
	*wire.Advert
	since, at int64 // Mono ms when the first of an unbroken series arrived, and when this advert did
}

func newAdverts() adverts {
	return adverts{
		received: map[demes.DeviceID]*advert{}, introduced: map[demes.DeviceID][]string{}, reached: map[demes.DeviceID]int64{}, visited: map[demes.DeviceID]int64{},
		declined: map[demes.DeviceID]bool{},
	}
}

// isEmpty reports whether there is no sign of another partition of the chat: no probe results are stored, and no
// device is waiting to be probed.
func (c *adverts) isEmpty() bool { return len(c.received)+len(c.reached)+len(c.introduced) == 0 }

// resetBackoff resets the backoff of the probes that search for other partitions of the chat, so that the next
// probes are due at once.
func (c *adverts) resetBackoff() {
	clear(c.visited)
	c.since = 0
}

// rank returns the size of the sender's network partition, as claimed in this advert (a device's description of its
// partition). The size decides which partition wins when a split chat reunites.
func (c *advert) rank() Rank {
	return Rank{Followers: int(min(c.GetFollowers(), 2)), People: int(c.GetPeople()), Line: c.GetHead().GetLine()}
}

// advertFor builds a summary of this device's partition of the chat, to send to another device. If the recipient is
// not trusted, the summary omits the log position, the Raft leader, and this device's name and addresses.
func (r *Recovery) advertFor(to demes.DeviceID, trusted bool) *wire.Advert {
	own, me := r.ownRank(), r.facts.State().Members[r.facts.Self()]
	_, was := r.facts.State().Gone[to]
	needsInvite := was || r.roster.IsRemovedInLog(r.roster.PersonOf(to))
	out := &wire.Advert{
		Chat: r.facts.RawChatID(), Proof: wire.AdvertProof(r.facts.Found(), r.facts.Self()), Head: &wire.Head{Line: own.Line}, Followers: uint32(own.Followers), People: uint32(own.People),
		Knows: r.facts.State().IsMember(to), Out: needsInvite, Heeds: trusted,
	}
	room := maxProofsBytes
	for _, removal := range slices.Backward(r.roster.Excluded().GetRemovals()) {
		size := len(removal.GetProof().GetBody())
		fits := size > 0 && size <= room && len(out.Removals) < wire.MaxRemovalProofs
		if fits && (trusted || wire.Device(removal.GetDevice()) == to) {
			out.Removals, room = append(out.Removals, removal.GetProof()), room-size
		}
	}
	if host, _ := r.hosts.CurrentHost(); trusted {
		out.Head, out.Host, out.Term = wire.PutHead(r.facts.State().Head), host[:], r.hosts.CurrentTerm()
		out.Admission, out.Name, out.Addresses = r.membership.JoinServer().Admission(), me.Name, me.Addresses
	}
	return out
}

// exchangesAdverts reports whether this device may exchange adverts, the messages in which devices describe their
// network partitions to each other.
func (r *Recovery) exchangesAdverts() bool {
	// The device must be a member, have no fatal error, and not be switching to another partition's log.
	isMember := r.facts.State().IsMember(r.facts.Self()) && !r.facts.Gone()
	return isMember && r.facts.FatalError() == nil && !r.facts.IsSwitchingLine()
}

// recordAdvert processes an advert, in which another device describes its partition of the chat. It reports whether the
// advert proves that the sender belongs to this chat, even if the advert is not stored.
func (r *Recovery) recordAdvert(from demes.DeviceID, m *wire.Advert) bool {
	mayAccept := r.exchangesAdverts() && from != r.facts.Self() && !r.roster.IsRevoked(from)
	if !mayAccept || !bytes.Equal(m.GetProof(), wire.AdvertProof(r.facts.Found(), from)) {
		return false
	}
	// Apply the member removals that the advert lists.
	r.membership.HandleRemovalProofs(m.GetRemovals())
	_, introduced := r.adverts.introduced[from]
	now := &advert{Advert: m, since: r.facts.Now().Mono, at: r.facts.Now().Mono}
	// Store the advert only if its sender is a member, or is vouched for by a member or the user.
	accepted := !r.roster.IsOut(from)
	if !accepted && !r.facts.State().IsMember(from) {
		accepted = introduced || r.isFromAbandonedLine(from) || r.membership.JoinServer().AcceptsAdmission(from, m.GetAdmission())
	}
	old := r.adverts.received[from]
	if old != nil {
		now.since = old.since
	}
	isNewStranger := old == nil && !r.facts.State().IsMember(from)
	if !accepted || isNewStranger && r.countStrangers() >= maxStrangers {
		delete(r.adverts.received, from)
		return true
	}
	mutualMembers := m.GetKnows() && r.facts.State().IsMember(from)
	if mutualMembers && r.peers.IsConnected(from) && !r.peers.All()[from].Answered() {
		r.peers.SendHave(from, false) // the connection is older than a membership
	}
	r.adverts.received[from] = now
	if old == nil || old.rank() != now.rank() {
		r.adverts.since = 0
	}
	return true
}

// countStrangers returns how many non-members have sent an advert (a description of their network partition) that is
// still stored.
func (r *Recovery) countStrangers() (n int) {
	for d := range r.adverts.received {
		if !r.facts.State().IsMember(d) {
			n++
		}
	}
	return n
}

// HandleAdvert stores the partition summary that another device sent, and returns this device's own summary. It
// returns nil if the sender's summary is rejected, or an answer is of no use.
func (r *Recovery) HandleAdvert(from demes.DeviceID, m *wire.Advert) *wire.Advert {
	if m == nil || !r.recordAdvert(from, m) || r.hasNothingFor(from) {
		return nil
	}
	return r.advertFor(from, r.adverts.received[from] != nil)
}

// hasNothingFor reports whether this device will neither follow d nor lead it to a side. An advert would only keep d
// visiting, and make its user send an invite.
func (r *Recovery) hasNothingFor(d demes.DeviceID) bool {
	return r.facts.Phase() == demes.PhaseLeft && !r.facts.Knows(d) && !r.hasWorkingHost()
}

// HandleVisitResponse records a device's answer to a visit (a probe for other partitions of the chat), and runs
// Review. Pass a nil answer if the device did not reply.
//
// If the answer readmits this device to the chat, HandleVisitResponse returns the state to rejoin with. Otherwise
// it returns nil.
func (r *Recovery) HandleVisitResponse(from demes.DeviceID, answer *wire.JoinAnswer) *Welcome {
	if answer != nil {
		r.adverts.declined[from] = answer.GetAdvert() == nil
	}
	if answer.GetCode() != string(demes.CodeTooMany) && !r.recordAdvert(from, answer.GetAdvert()) {
		if r.adverts.received[from] != nil {
			r.Reached(from) // it may be busy with a switch
		}
		delete(r.adverts.received, from)
	}
	heard := r.adverts.received[from]
	outThere := heard != nil && heard.GetOut() && heard.GetFollowers() > 0
	if outThere && r.isLeaving() && r.ownRank().Followers < 2 {
		r.status.Dismiss() // nobody on that side waits for the rest of this device's log
	}
	r.reviewedAt = 0
	if !r.exchangesAdverts() {
		return nil
	}
	r.Review()
	return r.handleReentryResponse(from, answer)
}

// isLeaving reports whether this device has left the chat, or has proof of its removal.
func (r *Recovery) isLeaving() bool {
	return r.facts.Phase() == demes.PhaseLeft || r.roster.RemovalOf(r.facts.State().Members[r.facts.Self()]) != nil
}
