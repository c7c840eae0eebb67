// Package membership adds devices to a chat and removes them.
//
// A change of members is an MLS commit in the log, and takes effect when it is settled (committed). So this
// package only collects the requested changes (admitted joins, removals, rejoins and key updates) and turns them
// into commits, one at a time, until the settled log has them all.
//
// The caller passes in requests (HandleJoin, StepKnock, StepRejoin) and the user's decisions (Decide, Remove).
// After each of these, and whenever an entry settles, it calls NextCommit, then persists and sends the returned
// event.
//
// Removals and cancelled invites must survive a rollback of the log, so each device also stores them separately.
// The caller reports what settles (Settled), and calls Enforce in each turn.
package membership

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

const (
	// MaxWanted is how many admitted requests may wait for their commit.
	MaxWanted = 64
	// MinAddInterval is the shortest time between two commits that add members, in ms, so that simultaneous joiners
	// are batched into few commits. Each commit costs every member a few milliseconds.
	MinAddInterval = 500
)

// Membership holds the join requests that this device has received, and the changes of
// members that it wants to commit.
type Membership struct {
	facts  *session.Facts
	roster *session.Roster
	peers  *session.Peers
	hosts  *session.Hosts
	out    *session.Turn

	outbox *outbox.Outbox
	keys   *keys.Keys

	joinServer *JoinServer

	admitted      map[demes.DeviceID]*applicant // accepted by this device, not settled yet
	removals      map[demes.DeviceID]bool       // to be removed by this device, not settled yet
	rejoins       map[demes.DeviceID][]byte     // external commits that members asked this device to put into the log
	ended         []endedInvite                 // oldest first
	refreshWanted bool                          // this device wants new keys: a commit without other changes will do
	enforced      bool                          // nothing has changed since Enforce last ran
	addedAt       int64                         // Mono ms when this device last made a commit that adds members; 0: never
}

// applicant is a valid join request with the key package that it names.
type applicant struct {
	request  *wire.JoinRequest
	keys     *mls.KeyPackage
	replaces demes.DeviceID   // the device of the same account that it replaces; zero: none
	beganMs  int64            // see wire.JoinAsk
	rank     int              // among the requests by mail, which get the last uses of an invite in this order
	mailedAt int64            // Mono ms when this device first admitted its request by mail; 0: it came over a link
	sponsors []demes.DeviceID // the other members who may commit for a request by mail, and go before this device
}

// New returns the component that adds devices to a chat and removes them.
func New(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, hosts *session.Hosts, out *session.Turn,
	own *outbox.Outbox, keys *keys.Keys,
) *Membership {
	m := &Membership{facts: facts, roster: roster, peers: peers, hosts: hosts, out: out, outbox: own, keys: keys}
	m.joinServer = &JoinServer{facts: m.facts, roster: m.roster, peers: m.peers, hosts: m.hosts, out: m.out, outbox: m.outbox, membership: m}
	m.joinServer.knocks, m.admitted = map[demes.DeviceID]*knock{}, map[demes.DeviceID]*applicant{}
	m.removals, m.joinServer.keepers = map[demes.DeviceID]bool{}, map[demes.DeviceID]uint64{}
	m.joinServer.candidates = map[demes.DeviceID]*candidate{}
	m.joinServer.keeperAddresses = map[demes.DeviceID]*advertisement{}
	m.rejoins, m.joinServer.bases = map[demes.DeviceID][]byte{}, map[demes.DeviceID]*joinBase{}
	return m
}

// AddAt returns the time at which the next MLS commit may add the accepted joiners, in monotonic ms. It returns 0
// if that may happen now, or nobody waits.
func (m *Membership) AddAt() int64 {
	if len(m.admitted) == 0 {
		return 0
	}
	at := m.firstTurn()
	if m.addedAt != 0 {
		at = max(at, m.addedAt+MinAddInterval)
	}
	if at <= m.facts.Now().Mono {
		return 0
	}
	return at
}

// IsAdmitted reports whether this device has accepted the given device's join request, and the join has yet to
// take effect.
func (m *Membership) IsAdmitted(device demes.DeviceID) bool {
	return m.admitted[device] != nil && m.facts.State().Members[device] == nil
}

// IsReplacing reports whether the given device is about to be replaced by a new device whose join request has been
// accepted.
func (m *Membership) IsReplacing(old demes.DeviceID) bool {
	for _, who := range m.admitted {
		if who.replaces == old {
			return true
		}
	}
	return false
}

// Remove removes a member from the chat, with all devices of the member's account. If device belongs to the user's
// own account, only that device is removed, permanently. The removal is persisted with the caller's next batch of
// writes, and takes effect when its MLS commit is applied.
func (m *Membership) Remove(device demes.DeviceID) error {
	if keeper := m.facts.State().Keepers[device]; keeper != nil {
		return m.joinServer.removeKeeper(keeper)
	}
	if err := m.CheckRemoval(device); err != nil {
		return err
	}
	target, me := m.facts.State().Members[device], m.facts.State().Members[m.facts.Self()]
	person := outranks(me, target)
	removals := m.roster.Removals(target, person, m.facts.Self())
	if target.Account == me.Account {
		m.storeRemovals(removals)
	}
	if person {
		m.signRemovalProofs(removals)
		m.storeRemovals(removals)
		m.cancelAll(func(Invite) bool { return true })
		m.revokeCancelled()
	}
	m.out.MakeStrict()
	for d, member := range m.facts.State().Members {
		if d == device || member.Account == target.Account && target.Account != me.Account {
			m.removals[d] = true
		}
	}
	return nil
}

// CheckRemoval returns a user-facing error if the user cannot remove a member's device now.
func (m *Membership) CheckRemoval(device demes.DeviceID) error {
	target, me := m.facts.State().Members[device], m.facts.State().Members[m.facts.Self()]
	switch {
	case target == nil || me == nil:
		return demes.Problem(demes.CodeUnknownMember, "There is no such member", "See who is a member with: demes member list.")
	case device == m.facts.Self():
		return demes.Problem(demes.CodeBadInput, "You cannot remove yourself", "To go, leave the chat.")
	case target.Account != me.Account && target.Role == demes.RoleFounder:
		return demes.Problem(demes.CodeNotAllowed, "Nobody can remove the founder", "You can leave the chat yourself. To go on without them, start the group anew.")
	case !ledger.MayRemove(me, target) && target.Role == demes.RoleAdmin:
		return feature.NeedsRole(demes.RoleFounder, demes.Problem(demes.CodeNotAllowed, "Only the founder can remove an admin", "Ask the founder."))
	case !ledger.MayRemove(me, target):
		return feature.NeedsRole(demes.RoleAdmin, demes.Problem(demes.CodeNotAllowed, "You may not remove this member", "Ask the founder or an admin."))
	}
	return m.outbox.CheckWritable()
}

// outranks reports whether the actor has a higher role than the target and belongs to another account. If so, the
// actor may remove all of the target's devices.
func outranks(actor, target *ledger.Member) bool {
	return target.Account != actor.Account && ledger.RoleNumber(actor.Role) > ledger.RoleNumber(target.Role)
}

// PlanRemovals queues the members that have announced their departure for removal from the MLS group. The Raft
// leader calls it. A voter is not removed until it has been replaced.
func (m *Membership) PlanRemovals() {
	for _, d := range demes.SortedDevices(m.facts.State().Members) {
		member := m.facts.State().Members[d]
		if !member.Leaving || d == m.facts.Self() {
			continue
		}
		if slices.Contains(m.hosts.Raft().Group().Voters(), d) {
			continue // the host replaces it first
		}
		m.removals[d] = true
	}
}

// StepRejoin queues the MLS external commit by which a member that lost its keys rejoins the group. NextCommit
// validates it and puts it into the log (spec/members.md#rejoining).
func (m *Membership) StepRejoin(from demes.DeviceID, msg *wire.Rejoin) {
	if msg.GetEpoch() != m.facts.State().Epoch || len(msg.GetMls()) > m.facts.State().MaxCommitSize()-wire.MaxSealing {
		return
	}
	m.rejoins[from] = msg.GetMls()
}

// MembersChanged discards the queued join requests and removals that have taken effect, and notifies the UI. Call
// it after committing an entry that may change the members.
func (m *Membership) MembersChanged() {
	in := func(device demes.DeviceID) bool { return m.facts.State().Members[device] != nil }
	// If these stayed queued, this device might add a device again after its removal, or remove one that has returned.
	maps.DeleteFunc(m.joinServer.knocks, func(device demes.DeviceID, _ *knock) bool { return in(device) })
	maps.DeleteFunc(m.joinServer.candidates, func(device demes.DeviceID, _ *candidate) bool { return in(device) })
	maps.DeleteFunc(m.admitted, func(device demes.DeviceID, _ *applicant) bool { return in(device) })
	maps.DeleteFunc(m.removals, func(device demes.DeviceID, _ bool) bool { return !in(device) })
	m.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// JoinServer returns the component that handles join requests.
func (m *Membership) JoinServer() *JoinServer { return m.joinServer }
