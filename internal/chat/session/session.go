// Package session holds what all parts of a chat share on one device.
//
// The parts (keys, outbox, contents, voting and others) each hold the same *Session. There
// they read the shared facts: the time, the settled state, what is pending, who is
// connected, who is host. There they also add to the Output, which is what the turn asks of
// the world; none of them stores or sends anything itself.
//
// Only package chat has the Owner. With it, it sets the time for each input, follows the
// connections and the log, and takes the output when all parts have done their work.
package session

import (
	"cmp"
	"crypto/ed25519"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Session is the shared state of one chat on this device.
type Session struct {
	config Config
	self   demes.DeviceID
	chatID demes.ChatID
	now    demes.Now // time of this turn

	state        *ledger.State // after the settled log, as far as it is here
	log          Log
	pending      *ledger.Pending // events that are not settled
	peers        map[demes.DeviceID]*Peer
	raft         Raft
	lines        lines.Lines             // the known continuations of the chat
	lies         map[uint64]Lie          // hosts that told two orders, by line
	excluded     *wire.Exclusions        // removals and cancelled invites, in whatever line
	found        *wire.Event             // the chat's first event
	onlineByHost map[demes.DeviceID]bool // who is online, by the host's last status
	moving       bool                    // to another line: this log does not yet end where the two part
	dutyAt       int64                   // Mono ms when the host checks its council again; 0: not planned

	phase     demes.Phase
	mode      demes.Mode
	trouble   *demes.ProblemView // why the chat cannot go on here; nil: it can
	checked   bool               // another member remembers no more of this device than it does itself: it may sign and vote
	dismissed bool               // it is on its way out, and a member has said that it is out
	out       Output             // of this turn, so far

	store      *checkedLog                          // reads Config.Log
	forgetters []func(demes.DeviceID)               // of each PerPeer
	claimants  []demes.DeviceID                     // the peers that say they are host, so that nobody has to ask all peers
	roster     map[demes.DeviceID]*wire.KnownDevice // devices that are or were members
	names      map[demes.AccountID]*wire.Profile    // that people have chosen
	blocked    []byte                               // see blockedValue
	revoked    revoked                              // devices that their accounts have given up
	reads      reads                                // how far the members are
	power      power                                // who sleeps
	versions   versions                             // what other devices understand
	ahead      map[*wire.Event]Opened               // checked by OpenAhead, in this turn
	verified   int                                  // signatures that were checked: of events, of what is encrypted in them, and of heads
}

// New returns the session of a chat in the given state, without any connection, and its Owner.
func New(cfg Config, now demes.Now, state *ledger.State) (*Session, Owner) {
	cfg.Timing, cfg.Rules = cfg.Timing.orDefaults(), cmp.Or(cfg.Rules, wire.Rules)
	state.Planted = cfg.Planted
	s := &Session{
		config: cfg, self: demes.DeviceID(cfg.Key.Public().(ed25519.PublicKey)), chatID: state.Chat, now: now, state: state, pending: ledger.NewPending(),
		peers: map[demes.DeviceID]*Peer{}, onlineByHost: map[demes.DeviceID]bool{}, phase: demes.PhaseLobby, mode: demes.ModeSettled,
		excluded: &wire.Exclusions{}, roster: map[demes.DeviceID]*wire.KnownDevice{}, reads: newReads(),
		power: power{own: &wire.Power{}, asleepByHost: map[demes.DeviceID]bool{}},
	}
	s.pending.Planted = cfg.Planted
	s.raft.lostAt, s.log.movedAt = now.Mono, now.Mono
	s.store = &checkedLog{log: cfg.Log}
	return s, Owner{s}
}

// IsKeeper reports whether this device is a keeper of the chat: it stores and relays what
// members write, and has no keys.
func (s *Session) IsKeeper() bool { return s.state.Keepers[s.self] != nil }

// Gone reports whether this device has no part in the chat any more. A voter that left
// takes part until the council has replaced it.
func (s *Session) Gone() bool {
	me := s.state.Members[s.self]
	return s.dismissed || s.revoked.self || me == nil && !s.IsKeeper() || me != nil && me.Leaving && (s.raft.group == nil || !s.raft.group.IsVoter())
}

// Halt stops a chat that cannot go on here, and tells the user.
func (s *Session) Halt(err error) {
	s.moving = false
	s.trouble = &demes.ProblemView{
		Code: demes.CodeInternal, Title: "This chat cannot continue on this device",
		Detail: "Its data does not match what the other members agreed on (" + err.Error() + "). Leave the chat and ask a member for a new invite.",
	}
	s.Notify(Notice{Kind: NoticeMembers})
}

// WakeHost makes the host check its council within wait ms.
func (s *Session) WakeHost(wait int64) {
	if at := s.now.Mono + wait; s.dutyAt == 0 || at < s.dutyAt {
		s.dutyAt = at
	}
}

// StopAsOldCopy keeps this device from signing and voting, because an event of its own
// arrived that it does not remember (docs/protocol.md#old-copies). from is who sent the
// event; zero: the settled log has it.
func (s *Session) StopAsOldCopy(from demes.DeviceID, e *demes.Event) {
	if s.trouble != nil {
		return
	}
	s.checked = false
	who := "The chat"
	if !from.IsZero() {
		who = s.Name(from)
	}
	s.trouble = OldCopyProblem(fmt.Sprintf("%s has something that this device wrote (number %d) but does not remember. Either a backup was restored, or a second copy is running. Stop the other copy, then run: demes device renew. That makes this a new device of yours, and keeps the messages.",
		who, e.ID.Seq))
	s.Put(ValueStale, []byte(s.trouble.Detail)) // after a restart nothing else shows it: the event is here by then, and its message key is usable again
	if s.raft.group != nil {
		s.raft.group.Freeze()
	}
	s.Notify(Notice{Kind: NoticeMembers})
}

// OldCopyProblem returns the problem that an old copy shows.
func OldCopyProblem(detail string) *demes.ProblemView {
	return &demes.ProblemView{Code: demes.CodeStaleCopy, Title: "This device's copy of the chat is old", Detail: detail}
}

// RestoredProblem returns the problem of a chat that came with a backup, until a member lets this device in.
func RestoredProblem() *demes.ProblemView {
	return &demes.ProblemView{Code: demes.CodeRestored, Title: "This chat was restored from a backup",
		Detail: "You can write here again as soon as a member who is online lets this device back in. If your old device is lost, revoke it: a chat of two may be waiting for it. If nobody is left, you can still read and search it."}
}

// Policy returns the ledger's rules for MLS leaves. Several cores check them if
// Config.Parallel is set.
func (s *Session) Policy() mls.Policy {
	p := ledger.LeafPolicy(&s.chatID)
	p.Parallel = s.config.Parallel
	return p
}

// Earlier returns the earlier of two times, of which 0 means never.
func Earlier(a, b int64) int64 {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}

// Names of stored values that other parts look for.
const (
	ValueDismissed = "dismissed"
	ValueStale     = "stale"    // why this device is an old copy
	ValueRestored  = "restored" // the chat came with a backup, and this device is not in it yet
)

// MarkChecked notes that nobody remembers more of this device than it does itself.
func (s *Session) MarkChecked() { s.checked = true }

// Dismiss notes that a member has said that this device is out.
func (s *Session) Dismiss() {
	s.dismissed = true
	s.Put(ValueDismissed, []byte{1})
	s.MakeStrict() // no later step would sync it
}

// SetMoving notes that a move to another line begins or ends.
func (s *Session) SetMoving(moving bool) { s.moving = moving }

// DutyDone notes that the host checks its council now.
func (s *Session) DutyDone() { s.dutyAt = 0 }

// CountVerified counts a signature that a part has checked.
func (s *Session) CountVerified() { s.verified++ }
