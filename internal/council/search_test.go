package council

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// A breadth-first search through all orders in which a few devices can visit and meet (docs/testing.md#the-search).
// Group, Mail, the guard and the Raft library are the real ones.

const maxDevices = MaxVoters

// scope bounds a search.
type scope struct {
	devices, voters string
	first           byte     // the line's first voter; 0: A
	ahead           string   // the voters that begin with one more entry
	becomes         []string // once the change is due, a leader wants the first of these councils that has it
	regulars        string   // the others are visitors, and Seats corrects what a leader wants; empty: it does not
	browsers        string
	removes         byte     // the device whose removal is that change; 0: none
	meetings        []string // the first guest campaigns; one in lower case misses the election
	proofs          bool     // readers check the proofs of orders; otherwise they believe them, which leaves far fewer states
	liar            byte     // the last device, if it posts only lies; 0: all are honest

	terms      uint64 // how many can begin
	faults     uint8  // how many expiries, unposted visits, meetings and lies there can be, together
	depth      int    // the longest path; 0: no limit
	safetyOnly bool   // progress is not checked
	bugs       planted.Bugs
}

func (s *scope) founder() byte { return cmp.Or(s.first, 'A') }

// ref numbers a value of a table. 0 is the zero value.
type ref int32

type table[T any] struct {
	refs map[string]ref
	all  []T
}

func newTable[T any]() table[T] { return table[T]{map[string]ref{}, make([]T, 1)} }

func (t *table[T]) intern(key string, value T) ref {
	if t.refs[key] == 0 {
		t.refs[key], t.all = ref(len(t.all)), append(t.all, value)
	}
	return t.refs[key]
}

// situation is one state of the search.
type situation struct {
	profiles, box [maxDevices]ref
	heard         [maxDevices][maxDevices]ref // the state that each device has last read of each other
	faults        uint8                       // that can still happen
}

type visitInput struct {
	profile    ref
	box, heard [maxDevices]ref
	name       byte
	probes     bool
}

type visitOutput struct{ profile, letter ref }

type search struct {
	*scope
	profiles     table[profile]
	letters      table[letter]
	states       table[*wire.VoterState]
	visitCache   map[visitInput]visitOutput
	meetingCache map[meetingInput][][maxDevices]ref
}

// finding is the result of a search.
type finding struct {
	states, depth int
	fault         string // empty: all checks hold
	path, detail  string
}

func (f finding) String() string {
	if f.fault == "" {
		return fmt.Sprintf("%d states, to depth %d", f.states, f.depth)
	}
	return fmt.Sprintf("%s after: %s (%d states)\n%s", f.fault, f.path, f.states, f.detail)
}

// trail is a path, from its end.
type trail struct {
	step   string
	before *trail
}

func (t *trail) String() string {
	if t == nil {
		return "start"
	}
	return t.before.String() + ", " + t.step
}

// explore searches a scope, and stops at the first fault. No shorter path leads to one.
func explore(bounds scope) finding {
	s := &search{&bounds, newTable[profile](), newTable[letter](), newTable[*wire.VoterState](), map[visitInput]visitOutput{}, map[meetingInput][][maxDevices]ref{}}
	level := []situation{s.start()}
	seen := map[situation]*trail{level[0]: nil}
	for depth := 0; ; depth++ {
		for _, here := range level {
			if fault, end := s.check(here); fault != "" {
				return finding{len(seen), depth, fault, seen[here].String(), s.describe(end)}
			}
		}
		if depth == 0 || depth != s.depth {
			level = s.expand(level, seen)
		} else {
			level = nil
		}
		if len(level) == 0 {
			return finding{states: len(seen), depth: depth}
		}
	}
}

// expand returns the new situations that are one step from those of a level, and adds them to seen.
func (s *search) expand(level []situation, seen map[situation]*trail) (next []situation) {
	for _, here := range level {
		for step, there := range s.steps(here) {
			there.forgetReplaced()
			_, isSeen := seen[there]
			isBeyond := slices.ContainsFunc(there.profiles[:], func(p ref) bool { return s.profiles.all[p].term > 1+s.terms })
			if !isSeen && !isBeyond {
				seen[there], next = &trail{step, seen[here]}, append(next, there)
			}
		}
	}
	return next
}

// forgetReplaced clears the heard states that the next visit is certain to replace, so that more situations are equal.
func (at *situation) forgetReplaced() {
	for sender, letter := range at.box {
		for reader := range at.heard {
			if letter != 0 && at.faults == 0 {
				at.heard[reader][sender] = 0
			}
		}
	}
}

func (s *search) start() situation {
	start := situation{faults: s.faults}
	log, _ := newStorage(nil, newPeers(deviceNamed('A')).ids(devicesNamed(s.voters)))
	log.hard.Commit = new(uint64(2)) // a compacted entry stands for the changes that have led to these voters
	for i, name := range s.devices {
		var p profile
		if strings.ContainsRune(s.voters, name) {
			p.saved = withReady(nil, Ready{Hard: encode(log.hard), Config: encode(log.conf), Snapshot: &Snapshot{Index: 2, Term: 1}, Applied: 2})
		}
		if strings.ContainsRune(s.ahead, name) {
			p.saved.Entries = []Entry{{Index: 3, Term: 1, Data: []byte("text")}}
		}
		start.profiles[i] = s.profiles.intern(p.key(), p)
	}
	return start
}

// steps yields what can happen next, and where that leads. The caller must not stop early.
func (s *search) steps(here situation) iter.Seq2[string, situation] {
	return func(yield func(string, situation) bool) {
		for i := range s.honest() {
			name, there := s.devices[i:i+1], s.visit(here, i, false)
			yield(name, there)
			if here.faults > 0 {
				there.box[i], there.faults = here.box[i], here.faults-1
				yield(name+" unposted", there)
			}
		}
		if p, there := s.profiles.all[here.profiles[0]], here; len(s.becomes) > 0 && !p.knowsChange {
			p.knowsChange = true
			there.profiles[0] = s.profiles.intern(p.key(), p)
			yield("A wants the change", there)
		}
		if here.faults == 0 {
			return
		}
		here.faults--
		yield("expiry", situation{profiles: here.profiles, heard: here.heard, faults: here.faults})
		for name, l := range s.lies(here) {
			there := here
			there.box[s.liar-'A'] = s.letters.intern(l.key(), l)
			yield(name, there)
		}
		for _, guests := range s.meetings {
			for point, end := range s.meet(guests, here.profiles) {
				there := here
				for i, p := range end {
					there.profiles[i] = cmp.Or(p, here.profiles[i])
				}
				yield(fmt.Sprintf("%s meet until point %d", guests, point), there)
			}
		}
	}
}

// visit has a device read the mailbox, make its moves and post.
func (s *search) visit(at situation, device int, probes bool) situation {
	at.box[device] = 0
	for sender, l := range at.box {
		if l != 0 {
			at.heard[device][sender] = s.letters.all[l].state
		}
	}
	in := visitInput{at.profiles[device], at.box, at.heard[device], s.devices[device], probes}
	out, ok := s.visitCache[in]
	if !ok {
		out = s.runVisit(in)
		s.visitCache[in] = out
	}
	at.profiles[device], at.box[device] = out.profile, out.letter
	return at
}

func (s *search) runVisit(in visitInput) visitOutput {
	v := &visitor{profile: s.profiles.all[in.profile], scope: s.scope, name: in.name, probes: in.probes}
	var heard [maxDevices]*wire.VoterState
	for i, sender := range []byte(s.devices) {
		if v.isMember(sender) {
			v.box[i], heard[i] = s.letters.all[in.box[i]], s.states.all[in.heard[i]]
			v.knowsChange = v.knowsChange || v.box[i].knowsChange
		}
	}
	v.readOrders()
	if !v.isMember(v.name) {
		return visitOutput{profile: s.profiles.intern(v.key(), v.profile)}
	}
	v.open()
	l, state := letter{knowsChange: v.knowsChange}, &wire.VoterState{}
	if v.group != nil {
		v.decide(heard)
		state = v.group.Mail().WaitingState()
	}
	if state.Role == wire.VoterState_LEADER {
		l.snapshot, l.append = v.group.Mail().Snapshot([]byte(keyOf(v.settled))), v.group.Mail().Append(0)
	}
	v.keepAcks()
	l.acks = v.acks
	l.state, l.settled = s.states.intern(string(wire.Marshal(state)), state), v.settled
	if s.proofs && state.Role == wire.VoterState_LEADER {
		own := v.proposal(v.group.Mail().Acknowledged())
		l.settled, l.acks[v.name-'A'] = own.log, own
	}
	return visitOutput{s.profiles.intern(v.key(), v.profile), s.letters.intern(l.key(), l)}
}

// The faults that a search finds.
const (
	twoOrders  = "two orders"
	twoLeaders = "two leaders of one term"
	stall      = "a stall"
	unsigned   = "an entry without a majority"
	takeover   = "a takeover"
)

// check returns a fault of a situation, or "", and the situation in which it shows.
func (s *search) check(at situation) (fault string, end situation) {
	if fault := s.checkSafety(at); fault != "" || s.safetyOnly {
		return fault, at
	}
	mayBeLost := "-" + s.devices
	if s.removes != 0 && s.profiles.all[at.profiles[0]].knowsChange { // the removed device is the one loss that a council survives
		mayBeLost = "-" + string(s.removes)
	}
	if s.liar != 0 {
		mayBeLost = string(s.liar)
	}
	losses := strings.Split(mayBeLost, "")
	if len(s.voters) == 1 {
		losses = []string{"-"}
	}
	if s.regulars != "" {
		losses = append(losses, s.dispensable())
	}
	for _, lost := range losses {
		end, settles := s.takeTurns(at, lost)
		fault := s.checkSafety(end)
		if !settles {
			fault = cmp.Or(fault, stall)
		}
		if fault != "" {
			return fmt.Sprintf("%s when %s take turns", fault, namesWithout(s.devices, lost)), end
		}
	}
	return "", at
}

func (s *search) checkSafety(at situation) (fault string) {
	if s.liar != 0 { // it can cause two orders, which takeTurns has to heal
		return s.checkLiar(at)
	}
	for i := range s.devices {
		for j := range i {
			a, b := &s.profiles.all[at.profiles[i]], &s.profiles.all[at.profiles[j]]
			if sharedLength(a.settled, b.settled) < min(len(a.settled), len(b.settled)) {
				return twoOrders
			}
			if a.led&b.led != 0 {
				return twoLeaders
			}
		}
	}
	return ""
}

// maxTurns is how many visits of each device may pass before an entry settles.
const maxTurns = 20

// takeTurns has all devices but the lost ones visit in turns, and reports whether a new entry settles.
// With proofs, it has to settle on all of them, in one order.
func (s *search) takeTurns(at situation, lost string) (end situation, settles bool) {
	for range maxTurns {
		for i, name := range s.devices {
			if strings.ContainsRune(lost, name) {
				continue
			}
			at = s.visit(at, i, true)
			if contains(s.profiles.all[at.profiles[i]].settled, probeEntry) && (!s.proofs || s.allAgree(at, i, rune(lost[0]))) {
				return at, true
			}
		}
	}
	return at, false
}

func (s *search) describe(at situation) (text string) {
	for i, name := range []byte(s.devices) {
		v := &visitor{profile: s.profiles.all[at.profiles[i]], scope: s.scope, name: name}
		text += fmt.Sprintf("%c: council %s, %d settled", name, namesOf(v.Council()), len(v.settled))
		v.open()
		if g := v.group; g != nil {
			own, posted := g.Mail().State(), s.states.all[s.letters.all[at.box[i]].state]
			text += fmt.Sprintf(", configuration %s, %v in term %d, vote %q, log %d/%d, applied %d, round %d for %d/%d", namesOf(g.Voters()), own.Role, own.Term,
				namesOf(g.peers.devices([]uint64{own.Vote})), own.LastTerm, own.LastIndex, g.Applied(), posted.GetRounds(), posted.GetAwaitedTerm(), posted.GetAwaitedStep())
		}
		text += "\n"
	}
	return text
}
