// Package recovery reunites the members of a chat after a partition, whatever its cause.
//
// The sides (partitions) of a chat are totally ordered by Rank, and a device that keeps seeing a higher side switches
// there. Rank gives the direction; trust only decides whether the user is asked. If no side has a host, one device
// continues the chat in a new line (log branch; spec/log.md#continuing).
//
// The caller runs Review in each turn, and again at ReviewAt. While Facts.IsSwitchingLine is true, it switches this device towards
// Goal: NextLine names each step, AbortSwitch ends a switch that is impossible, and FinishSwitch one that is done. It
// sends the requests from DrainVisits to other devices, and passes their responses to HandleVisitResponse.
package recovery

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/voting"
)

// Delays and timeouts, in ms (spec/log.md#the-watchdog).
const (
	// ReviewInterval is the shortest time between two reviews.
	ReviewInterval = 500
	// SwitchDelay is how long a reason has to persist before this device leaves its line. An election takes less, and so
	// does a switch by the previous release.
	SwitchDelay = 3_000
	// PromptDelay is how long a side has to be visible before the user is asked about it.
	PromptDelay = 10_000
	// AttemptTimeout is how long each remedy is tried before the next: an election, a switch, or a request that another
	// device continue the chat.
	AttemptTimeout = 20_000
	// HostFailureTimeout is how long a host may leave this device without keys, or its events unsettled.
	HostFailureTimeout = 30_000
)

// Recovery decides whether this device stays on its side (partition) of the chat, switches to another, or starts a
// new one.
type Recovery struct {
	facts  *session.Facts
	roster *session.Roster
	peers  *session.Peers
	hosts  *session.Hosts
	status *session.Status
	out    *session.Turn

	membership *membership.Membership
	outbox     *outbox.Outbox
	keys       *keys.Keys
	voting     *voting.Voting
	gate       *rollback.Gate
	reaches    func(line uint64) bool // whether the local log can be brought to a line

	goal            uint64              // the line to switch to; valid during a switch
	permit          rollback.Permit     // of that switch
	switchStartedAt int64               // Mono ms when the goal was chosen
	triedLine       uint64              // the last keeper's line to which a switch has begun
	starting        *lines.Continuation // the line that this device is about to start, unknown to others yet; nil: none
	noLog           []demes.DeviceID    // devices towards which a switch has failed since this device last joined others

	route      route
	higherSeen struct{ since, last int64 } // Mono ms: a period in which a higher side was visible, short gaps included
	intent     continueIntent
	hostWatch  hostWatch
	adverts    adverts
	mail       mailRoute
	stall      stall

	sideQuestion  question // valid while apart asks for a confirmation
	orderQuestion question // about another order in this device's line

	apart      *demes.ApartView // the recovery step last shown to the user
	offer      []demes.Peer     // the devices last offered to the user to continue without
	isOverdue  bool             // the last Review found the offer to continue due
	reviewAt   int64            // Mono ms of the next Review; 0: no need
	reviewedAt int64            // Mono ms of the last Review
}

// New returns the component that reunites a chat's members after a partition.
func New(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, hosts *session.Hosts, status *session.Status, out *session.Turn,
	members *membership.Membership, own *outbox.Outbox, keys *keys.Keys, voting *voting.Voting, gate *rollback.Gate, reaches func(line uint64) bool,
) *Recovery {
	return &Recovery{facts: facts, roster: roster, peers: peers, hosts: hosts, status: status, out: out, membership: members, outbox: own, keys: keys, voting: voting, gate: gate, reaches: reaches, adverts: newAdverts()}
}

// Review detects a failed Raft leader or a partitioned chat, and starts the recovery. It may probe unreachable
// devices, join another partition, or fork the log to start a new Raft group. It also schedules the next review;
// see ReviewAt.
func (r *Recovery) Review() {
	r.reviewAt = 0
	if r.facts.IsSwitchingLine() {
		return
	}
	r.watchHost()
	atEase := r.facts.FatalError() != nil || r.hasWorkingHost() && r.adverts.isEmpty()
	if !atEase || len(r.facts.Lines().Known) > 0 && r.facts.FatalError() == nil { // in most turns there is nothing to review
		if r.reviewedAt != 0 && !r.elapsed(r.reviewedAt, ReviewInterval) {
			return
		}
		r.reviewedAt, atEase = r.facts.Now().Mono, atEase && r.allInSameLine()
	}
	if atEase {
		r.route, r.intent = route{}, continueIntent{}
		r.isOverdue = false
		r.adverts.resetBackoff()
		r.updateView(r.approachMailedSide(), nil)
		return
	}
	own := r.ownRank()
	apart := r.approachSide(r.highestOf(r.sides(), own), own)
	if r.route.since == 0 { // a side in sight goes before one in letters
		apart = r.approachMailedSide()
	}
	if apart == nil {
		apart = r.inviteAdvice(own)
	}
	r.considerContinuing()
	r.planVisits(own)
	r.updateView(apart, r.CouldContinue())
	r.reviewOffer()
}

// allInSameLine reports whether the chat appears to be undivided: no known device uses a different fork of the log
// than this device does.
func (r *Recovery) allInSameLine() bool {
	elsewhere := func(d demes.DeviceID) bool {
		inOtherLine := r.peers.IsConnected(d) && r.facts.State().IsMember(d) && !r.peers.SameLine(d)
		return inOtherLine || r.isFromAbandonedLine(d)
	}
	return !slices.ContainsFunc(r.roster.Devices(), elsewhere)
}

// Apart returns the state of this device's recovery from a partition, for display in the UI, or nil if there is
// nothing to show.
func (r *Recovery) Apart() *demes.ApartView { return cmp.Or(r.apart, r.orderQuestion.view) }

// LeftBehind reports whether the other members continue in a partition that does not admit this device. The user
// then has to ask for an invite.
func (r *Recovery) LeftBehind() bool { return r.apart != nil && r.apart.Step == demes.ApartAskInvite }

// updateView stores the partition recovery progress that the UI shows, and notifies the UI if it has changed.
// missing lists the absent devices; the UI offers to continue the chat without them.
func (r *Recovery) updateView(step *demes.ApartView, missing []demes.Peer) {
	if step == nil && r.route.since == 0 {
		r.dropSideQuestion()
	}
	noStep := step == nil && r.apart == nil
	noOffer := missing == nil && r.offer == nil
	if noStep && noOffer {
		return
	}
	if !reflect.DeepEqual(step, r.apart) || !reflect.DeepEqual(missing, r.offer) {
		r.apart, r.offer = step, missing
		r.out.Notify(session.Notice{Kind: session.NoticeMode})
	}
}

// elapsed reports whether waitMs milliseconds have passed since the given monotonic start time. If not, it
// schedules a Review call for the end of the wait.
func (r *Recovery) elapsed(start, waitMs int64) bool {
	if r.facts.Now().Mono < start+waitMs {
		r.reviewAt = session.Earlier(r.reviewAt, start+waitMs)
		return false
	}
	return true
}

// hostLostAt returns the time at which the chat lost its Raft leader, in monotonic ms. It returns the current time
// if the loss is too recent for Raft.LostAt to have recorded it.
func (r *Recovery) hostLostAt() int64 { return cmp.Or(r.hosts.Raft().LostAt(), r.facts.Now().Mono) }

// Goal returns the ID of the fork of the chat's log that this device is switching to. The result is valid only
// during a switch.
func (r *Recovery) Goal() uint64 { return r.goal }

// Permit returns what the switch to Goal may take back.
func (r *Recovery) Permit() rollback.Permit { return r.permit }

// ReviewAt returns the time at which Review must next be called, in monotonic ms, or 0 if there is no need.
func (r *Recovery) ReviewAt() int64 { return r.reviewAt }
