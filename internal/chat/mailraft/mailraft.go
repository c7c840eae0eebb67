// Package mailraft lets a council decide while its voters have no links to each other. It connects council.Mail,
// which has Raft's rules, to the chat (spec/log.md#by-mail).
//
// It acts only while the chat has no host. It hurries for an event that needs the order. Texts settle along with
// letters that go anyway.
//
//	agenda.go   what council.Mail asks of the chat
//	letters.go  what this device reads and posts
//	order.go    which pending events the leader appends
//	voters.go   which voters the leader replaces
//	handover.go how an only vote is passed on
//
// The caller passes the council's part of each letter to HandleLetter, and calls Review in each turn once it has
// read the mailbox to its end. Every letter gets the result of Compose, and one is written when IsDue.
package mailraft

import (
	"encoding/json"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/hosting"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Value is the key under which this package's state is stored, as JSON.
var Value = storekey.NewChat("mailraft", storekey.OfDevice, storekey.DeletedOnRejoin)

// A voter that sees another one's state change while both are online delays its campaign, in ms.
const (
	// incumbentDelay gives a leader or candidate that is online too the time to respond.
	incumbentDelay = 4_000
	// maxJitter is the maximum random delay, which makes split votes rare.
	maxJitter = 1_500
)

// TextInterval is the pace of the order while only texts wait for it, in ms.
const TextInterval = 60_000

// Raft is this device's part in its council's decisions by mail.
type Raft struct {
	facts  *session.Facts
	roster *session.Roster
	peers  *session.Peers
	hosts  *session.Hosts
	out    *session.Turn

	keys        *keys.Keys
	contents    *contents.Contents
	membership  *membership.Membership
	hosting     *hosting.Hosting
	voting      *voting.Voting
	replication *replication.Replication
	proofs      *proof.Proofs

	stored  storedState
	changed bool // stored has changed since it was last persisted

	inbox   inbox
	backlog backlog
	waiting bool  // at the last Review, something could settle and there was no host
	newsAt  int64 // Mono ms when a state last changed while this device was online; 0: never
	jitter  int64 // ms, drawn at newsAt

	term       uint64 // this device's term at the last Review; 0: there was none
	linkTermAt int64  // Mono ms when an election over links last raised it; 0: never
	reviewAt   int64  // Mono ms of a delayed campaign or proposal; 0: none
	textsAt    int64  // Mono ms before which the leader appends only for an event that needs the order
	repeated   bool   // this run has posted the uncommitted entries again for a voter that lacked them
}

// storedState is what survives a restart. It is stored as JSON under its field names.
type storedState struct {
	Others     map[demes.DeviceID]report `json:",omitempty"`
	Posted     []byte                    `json:",omitempty"` // the encoded state in this device's last letter
	PostedUpTo uint64                    `json:",omitempty"` // the last entry that it has posted as the leader of that state's term
}

// report is the state in another device's newest letter.
type report struct {
	Number uint64 // of the letter
	State  []byte // an encoded VoterState
}

// New returns the component that runs a chat's Raft group by mail.
func New(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, hosts *session.Hosts, out *session.Turn,
	k *keys.Keys, c *contents.Contents, members *membership.Membership, h *hosting.Hosting, v *voting.Voting, r *replication.Replication,
	proofs *proof.Proofs,
) *Raft {
	return &Raft{facts: facts, roster: roster, peers: peers, hosts: hosts, out: out, keys: k, contents: c, membership: members, hosting: h, voting: v, replication: r, proofs: proofs}
}

// Restore loads the persisted state after a restart.
func (r *Raft) Restore(values journal.Values) error {
	if len(values[Value]) == 0 {
		return nil
	}
	if err := json.Unmarshal(values[Value], &r.stored); err != nil {
		return fmt.Errorf("read the voters' states: %w", err)
	}
	return nil
}

// Save persists the state if it has changed.
func (r *Raft) Save() {
	if r.changed {
		value, _ := json.Marshal(r.stored) // never fails
		r.out.Put(Value, value)
		r.changed = false
	}
}

// Deadline returns the time at which Review must next be called, in monotonic ms, or 0 if it has no timer.
func (r *Raft) Deadline() int64 { return r.reviewAt }

// mail returns this device's voter by mail, or nil if it has no vote.
func (r *Raft) mail() *council.Mail {
	if g := r.hosts.Raft().Group(); g != nil {
		return g.Mail()
	}
	return nil
}

// Leads reports whether this device is the leader by mail of a chat without a host.
func (r *Raft) Leads() bool { return r.isNeeded() && r.mail().Leads() }

// isNeeded reports whether this device has a vote, and cannot use it over links.
func (r *Raft) isNeeded() bool {
	g := r.hosts.Raft().Group()
	mayAct := r.facts.Checked() && r.facts.FatalError() == nil && !r.facts.IsSwitchingLine()
	if g == nil || !mayAct {
		return false
	}
	if hadHost := g.LastHeard() > 0; hadHost && r.facts.Mode() != demes.ModeProvisional {
		return false // an election over links may be under way
	}
	_, hosted := r.hosts.CurrentHost()
	isLinked := func(d demes.DeviceID) bool { return d == r.facts.Self() || r.peers.Attends(d) }
	return !hosted && (!g.HasConfiguration() || !g.IsMajority(isLinked))
}

// Pause stops waiting and campaigning until the next Review. Call it instead of Review while the mailbox cannot be
// used.
func (r *Raft) Pause() {
	r.waiting, r.reviewAt = false, 0
	r.proofs.SetLeader(demes.DeviceID{})
}

// Review makes this device's next move, if it has one: it votes, follows, leads or campaigns. isActive reports
// whether a device has written a letter lately, and isOnline whether it has done so just now.
func (r *Raft) Review(isActive, isOnline func(demes.DeviceID) bool) {
	r.Pause()
	if !r.isNeeded() {
		r.offerVote(isOnline)
		return
	}
	mail := r.mail()
	mail.Observe(r.facts.Now(), r.states, r.isEligible)
	r.recordLinkTerm()
	r.proofs.SetLeader(mail.Followed())
	r.proofs.SignLog()
	r.waiting = r.currentBacklog().hasEvents || r.facts.State().IsPassingVote() || r.proofs.IsIncomplete()
	if !mail.IsIdle() || r.hosts.Raft().Ready() {
		return
	}
	if mail.Leads() && r.isEligible(r.facts.Self()) {
		r.membership.PlanRemovals()
	}
	if mail.Decide(agenda{r, isActive}) == council.NeedsRepost {
		r.repostOnce()
	}
}

// isEligible reports whether a device may lead. One that is being removed could otherwise delay its removal.
func (r *Raft) isEligible(d demes.DeviceID) bool { return !r.roster.IsOut(d) }

// stateOf returns the newest state that another device has posted in this line, or nil if it has posted none or
// cannot vote.
func (r *Raft) stateOf(d demes.DeviceID) *wire.VoterState {
	s := &wire.VoterState{}
	known, ok := r.stored.Others[d]
	if !ok || wire.Unmarshal(known.State, s) != nil {
		return nil
	}
	if s.GetLine() != r.facts.State().Head.Line || s.GetSeatless() {
		return nil
	}
	return s
}

// states yields the result of stateOf for each device that has posted a state.
func (r *Raft) states(yield func(demes.DeviceID, *wire.VoterState) bool) {
	for d := range r.stored.Others {
		if !yield(d, r.stateOf(d)) {
			return
		}
	}
}

// recordLinkTerm notices a term that a connected voter has begun. That voter may have links to a majority although
// this device, whose configuration may be outdated, counts none.
func (r *Raft) recordLinkTerm() {
	own := r.mail().State()
	hasRisen := r.term != 0 && own.GetTerm() > r.term
	isByMail := own.GetRole() != wire.VoterState_FOLLOWER || r.mail().HasIncumbent()
	if hasRisen && !isByMail {
		r.linkTermAt = r.facts.Now().Mono
	}
	r.term = own.GetTerm()
}

// delayCampaign schedules a campaign for later if other voters seem to be online, and reports whether it did.
func (r *Raft) delayCampaign() bool {
	if at := r.linkTermAt + incumbentDelay; r.linkTermAt != 0 && r.facts.Now().Mono < at {
		r.reviewAt = at // a new term would depose the winner of that election
		return true
	}
	at := r.newsAt + r.jitter
	if r.mail().HasIncumbent() {
		at += incumbentDelay
	}
	if r.newsAt != 0 && r.facts.Now().Mono < at {
		r.reviewAt = at
		return true
	}
	return false
}

// repostOnce posts the leader's uncommitted entries again, once in a run.
func (r *Raft) repostOnce() {
	if !r.repeated {
		r.repeated = true
		r.Repost()
	}
}
