// Package session holds what all parts of a chat share on one device.
//
// The parts (keys, outbox, contents, voting and others) each embed the same *Session. There
// they read the shared facts: the time, the settled state, what is pending, who is
// connected, who is host. Each fact has one place. There they also add to Out, which is
// what the turn asks of the world; none of them stores or sends anything itself.
//
// Package chat owns the Session. It sets Now for each input, and hands Out to its caller
// when all parts have done their work.
package session

import (
	"cmp"
	"crypto/ed25519"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Session is the shared state of one chat on this device.
type Session struct {
	Config Config
	Self   demes.DeviceID
	ChatID demes.ChatID
	Now    demes.Now // time of this turn

	State        *ledger.State // after the settled log, as far as it is here
	Log          settledLog
	Pending      *ledger.Pending // events that are not settled
	Peers        map[demes.DeviceID]*Peer
	Raft         Raft
	Lines        lines.Lines             // the known continuations of the chat
	Lies         map[uint64]Lie          // hosts that told two orders, by line
	Excluded     *wire.Exclusions        // removals and cancelled invites, in whatever line
	Found        *wire.Event             // the chat's first event
	OnlineByHost map[demes.DeviceID]bool // who is online, by the host's last status
	Moving       bool                    // to another line: this log does not yet end where the two part
	DutyAt       int64                   // Mono ms when the host checks its council again; 0: not planned

	Phase     demes.Phase
	Mode      demes.Mode
	Trouble   *demes.ProblemView // why the chat cannot go on here; nil: it can
	Checked   bool               // another member remembers no more of this device than it does itself: it may sign and vote
	Dismissed bool               // it is on its way out, and a member has said that it is out
	Out       Output             // of this turn, so far

	claimants []demes.DeviceID                     // the peers that say they are host, so that nobody has to ask all peers
	roster    map[demes.DeviceID]*wire.KnownDevice // devices that are or were members
	revoked   revoked                              // devices that their accounts have given up
	reads     reads                                // how far the members are
	versions  versions                             // what other devices understand
	ahead     map[*wire.Event]Opened               // checked by OpenAhead, in this turn
	Verified  int                                  // signatures that were checked: of events, of what is encrypted in them, and of heads
}

// New returns the session of a chat in the given state, without any connection.
func New(cfg Config, now demes.Now, state *ledger.State) *Session {
	cfg.Timing, cfg.Rules = cfg.Timing.orDefaults(), cmp.Or(cfg.Rules, wire.Rules)
	state.Planted = cfg.Planted
	s := &Session{
		Config: cfg, Self: demes.DeviceID(cfg.Key.Public().(ed25519.PublicKey)), ChatID: state.Chat, Now: now, State: state, Pending: ledger.NewPending(),
		Peers: map[demes.DeviceID]*Peer{}, OnlineByHost: map[demes.DeviceID]bool{}, Phase: demes.PhaseLobby, Mode: demes.ModeSettled,
		Excluded: &wire.Exclusions{}, roster: map[demes.DeviceID]*wire.KnownDevice{}, reads: newReads(),
	}
	s.Pending.Planted = cfg.Planted
	s.Raft.LostAt, s.Log.MovedAt = now.Mono, now.Mono
	return s
}

// IsKeeper reports whether this device is a keeper of the chat: it stores and relays what
// members write, and has no keys.
func (s *Session) IsKeeper() bool { return s.State.Keepers[s.Self] != nil }

// Gone reports whether this device has no part in the chat any more. A voter that left
// takes part until the council has replaced it.
func (s *Session) Gone() bool {
	me := s.State.Members[s.Self]
	return s.Dismissed || s.revoked.self || me == nil && !s.IsKeeper() || me != nil && me.Leaving && (s.Raft.Group == nil || !s.Raft.Group.IsVoter())
}

// Batch returns the batch of this turn, to be added to.
func (s *Session) Batch() *journal.Batch {
	if s.Out.Batch == nil {
		s.Out.Batch = &journal.Batch{Chat: s.ChatID}
	}
	return s.Out.Batch
}

// Put stores a named value with this turn. An empty value deletes the name.
func (s *Session) Put(name string, data []byte) {
	b := s.Batch()
	for i := range b.Put {
		if b.Put[i].Name == name {
			b.Put[i].Data = data
			return
		}
	}
	b.Put = append(b.Put, journal.Value{Name: name, Data: data})
}

// Notify adds a notice to this turn. One that says nothing new is left out.
func (s *Session) Notify(n Notice) {
	if n.Kind != NoticeMessage && n.Kind != NoticeSettled && n.Text == "" && n.Changes == nil {
		for _, have := range s.Out.Notices {
			if have.Kind == n.Kind && have.Peer == n.Peer && have.Text == "" && have.Changes == nil {
				return
			}
		}
	}
	s.Out.Notices = append(s.Out.Notices, n)
}

// Send queues a frame to a device. If it promises something, it leaves when that is safe on
// the disk.
func (s *Session) Send(to demes.DeviceID, f *wire.Frame) { s.SendWhen(whenOf(f), to, f) }

// SendWhen queues a frame that waits for something else than others of its kind.
func (s *Session) SendWhen(when When, to demes.DeviceID, f *wire.Frame) {
	if s.IsRevoked(to) || f.GetHave() == nil && !s.mayTell(to) {
		return
	}
	f.Chat, f.Line = s.ChatID[:], s.State.Head.Line
	s.Out.Frames = append(s.Out.Frames, Outgoing{To: to, Frame: f, When: when})
}

// Halt stops a chat that cannot go on here, and tells the user.
func (s *Session) Halt(err error) {
	s.Moving = false
	s.Trouble = &demes.ProblemView{
		Code: demes.CodeInternal, Title: "This chat cannot continue on this device",
		Detail: "Its data does not match what the other members agreed on (" + err.Error() + "). Leave the chat and ask a member for a new invite.",
	}
	s.Notify(Notice{Kind: NoticeMembers})
}

// WakeHost makes the host check its council within wait ms.
func (s *Session) WakeHost(wait int64) {
	if at := s.Now.Mono + wait; s.DutyAt == 0 || at < s.DutyAt {
		s.DutyAt = at
	}
}

// StopAsOldCopy keeps this device from signing and voting, because an event of its own
// arrived that it does not remember (docs/protocol.md#old-copies). from is who sent the
// event; zero: the settled log has it.
func (s *Session) StopAsOldCopy(from demes.DeviceID, e *demes.Event) {
	if s.Trouble != nil {
		return
	}
	s.Checked = false
	who := "The chat"
	if !from.IsZero() {
		who = s.Name(from)
	}
	s.Trouble = OldCopyProblem(fmt.Sprintf("%s has something that this device wrote (number %d) but does not remember. Either a backup was restored, or a second copy is running. Stop the other copy, then run: demes device renew. That makes this a new device of yours, and keeps the messages.",
		who, e.ID.Seq))
	s.Put("stale", []byte(s.Trouble.Detail)) // after a restart nothing else shows it: the event is here by then, and its message key is usable again
	if s.Raft.Group != nil {
		s.Raft.Group.Freeze()
	}
	s.Notify(Notice{Kind: NoticeMembers})
}

// OldCopyProblem returns the problem that an old copy shows.
func OldCopyProblem(detail string) *demes.ProblemView {
	return &demes.ProblemView{Code: demes.CodeStaleCopy, Title: "This device's copy of the chat is old", Detail: detail}
}

// Policy returns the ledger's rules for MLS leaves. Several cores check them if
// Config.Parallel is set.
func (s *Session) Policy() mls.Policy {
	p := ledger.LeafPolicy(&s.ChatID)
	p.Parallel = s.Config.Parallel
	return p
}

// Earlier returns the earlier of two times, of which 0 means never.
func Earlier(a, b int64) int64 {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}
