package council

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// The search names devices by letters from A on. This file stands in for the chat around a Group.

// The data of entries. A host record is recordMark, the host, and the council.
const (
	recordMark   = "H"
	removalEntry = "removal"
	probeEntry   = "probe" // what the check of progress wants settled
)

func deviceNamed(name byte) demes.DeviceID { return demes.DeviceID{name} }

func devicesNamed(names string) (out []demes.DeviceID) {
	for _, name := range []byte(names) {
		out = append(out, deviceNamed(name))
	}
	return out
}

func namesOf(devices []demes.DeviceID) (names string) {
	for _, d := range devices {
		names += string(d[:1])
	}
	return names
}

func contains(entries []Entry, data string) bool {
	return slices.ContainsFunc(entries, func(e Entry) bool { return string(e.Data) == data })
}

func keyOf(entries []Entry) string {
	var key []byte
	for _, e := range entries {
		key = append(append(key, byte(e.Index), byte(e.Term), byte(len(e.Data))), e.Data...)
	}
	return string(key)
}

// profile is what a device stores.
type profile struct {
	saved       *Saved // nil: it has never voted
	named       Entry  // the record that gave it a vote; zero: it has voted from the start, or never
	settled     []Entry
	knowsChange bool   // that the scope's change of the voters is due
	term        uint64 // as in saved
	led         uint64 // a bit for each term that it has led

	acks      [maxDevices]signature // the newest of each device; only in a scope with proofs
	votedTerm uint64                // its term when it last rolled back
	signedLie bool                  // it has signed a record of the liar before that settled here
}

func (p profile) key() string {
	key := fmt.Sprintf("%d %t %d %s", p.named.Index, p.knowsChange, p.led, keyOf(p.settled))
	key += fmt.Sprintf("%d %t %s", p.votedTerm, p.signedLie, keyOfAcks(p.acks))
	if s := p.saved; s != nil {
		key += fmt.Sprintf("|%d %d %d %s|%s|%s|%s", s.Applied, s.Compacted.Index, s.Compacted.Term, s.Hard, s.Config, s.Mail, keyOf(s.Entries))
	}
	return key
}

// letter is a device's newest letter. It has the whole settled log.
type letter struct {
	state            ref
	snapshot, append []byte
	settled          []Entry
	acks             [maxDevices]signature
	knowsChange      bool
}

func (l letter) key() string {
	return fmt.Sprintf("%d %t %s|%s|%s", l.state, l.knowsChange, l.snapshot, l.append, keyOf(l.settled)) + keyOfAcks(l.acks)
}

// visitor is a running device, and its group's Agenda.
type visitor struct {
	profile
	scope   *scope
	name    byte
	group   *Group // nil: it has never voted
	box     [maxDevices]letter
	probes  bool // probeEntry is pending
	sent    []Message
	company string // the devices to which it has links
}

func (v *visitor) isMember(name byte) bool {
	return name != v.scope.removes || !contains(v.settled, removalEntry)
}

func (v *visitor) isEligible(d demes.DeviceID) bool { return d[0] != v.scope.removes || !v.knowsChange }

// settle appends the entries that are new. Like the ledger, it ignores the records that are not valid.
func (v *visitor) settle(entries []Entry) {
	for _, e := range entries {
		names, isRecord := strings.CutPrefix(string(e.Data), recordMark)
		last := lastOf(v.settled)
		isKnown := e.Index <= last.Index && e.Term <= last.Term
		if isKnown || isRecord && !v.isMember(names[0]) {
			continue
		}
		v.settled = append(slices.Clip(v.settled), e)
		if isRecord && v.saved == nil && v.named.Index == 0 && strings.IndexByte(names[1:], v.name) >= 0 {
			v.named = e
		}
	}
}

// open starts the group if the device has had a vote.
func (v *visitor) open() {
	if v.group != nil || v.saved == nil && v.named.Index == 0 {
		return
	}
	cfg := Config{
		Self: deviceNamed(v.name), First: deviceNamed(v.scope.founder()), From: v.named.Index, FromTerm: v.named.Term,
		Rand: func() uint64 { return 1 }, Planted: v.scope.bugs, VotedTerm: v.votedTerm, AcceptsEntry: v.acceptsEntry,
	}
	group, err := New(cfg, v.saved)
	if err != nil {
		panic(err)
	}
	v.group = group
	group.SetSuccession(slices.DeleteFunc(devicesNamed(v.scope.devices), func(d demes.DeviceID) bool { return !v.isMember(d[0]) }))
	v.persist()
	for _, d := range devicesNamed(v.company) {
		group.Connected(at(1), d)
	}
	group.Activate(at(1))
	v.persist()
}

func (v *visitor) persist() {
	g := v.group
	g.SetCheckpoint(g.Applied(), nil)
	for r, ok := g.Ready(); ok; r, ok = g.Ready() {
		v.saved, v.sent = withReady(v.saved, r), append(v.sent, r.Messages...)
		v.settle(r.Committed)
		g.SetCheckpoint(r.Applied, nil)
		g.Advance()
	}
	if g.Frozen() {
		panic("the Raft library has stopped")
	}
	g.SetCouncil(v.Council())
	v.term = g.Term()
	if g.IsHost() || g.Mail().State().Role == wire.VoterState_LEADER {
		v.led |= 1 << v.term
	}
}

// maxMoves bounds the moves of one visit, so that an endless loop fails.
const maxMoves = 100

// decide makes all moves that the other devices' states allow.
func (v *visitor) decide(states [maxDevices]*wire.VoterState) {
	posted := func(yield func(demes.DeviceID, *wire.VoterState) bool) {
		for i, name := range []byte(v.scope.devices) {
			if v.isMember(name) && !yield(deviceNamed(name), proto.CloneOf(states[i])) {
				return
			}
		}
	}
	for range maxMoves {
		v.host() // an only voter needs no mail
		v.group.Mail().Observe(at(1), posted, v.isEligible)
		v.signLog()
		if v.group.Mail().Decide(v) != Changed {
			return
		}
		v.persist()
	}
	panic("a visit does not end")
}

// host proposes what is due, for as long as this device is the host and has applied its whole log.
func (v *visitor) host() {
	g := v.group
	for g.IsHost() && g.Applied() == g.LastIndex() && !g.Changing() && v.isMember(v.name) {
		last, want := g.LastIndex(), v.WantedVoters()
		switch { // after an error, the log has not grown
		case len(v.settled) == 0 || v.settled[len(v.settled)-1].Term != g.Term():
			_ = g.Propose(v.RecordEntry(g.Voters()))
		case want != nil && !slices.Equal(want, v.Council()):
			_ = g.Propose(v.RecordEntry(want))
		case want != nil && !slices.Equal(want, g.Voters()):
			_ = g.Reconfigure(at(g.clock.now), want)
		case len(v.NextEntries(0)) > 0:
			_ = g.Propose(v.NextEntries(0)...)
		}
		v.persist()
		if g.LastIndex() == last {
			return
		}
	}
}

func (v *visitor) Council() []demes.DeviceID { return v.councilAfter(v.settled) }

func (v *visitor) councilAfter(log []Entry) []demes.DeviceID {
	council, removed := v.scope.voters, ""
	for _, e := range log {
		if string(e.Data) == removalEntry {
			removed = string(v.scope.removes)
		}
		if names, isRecord := strings.CutPrefix(string(e.Data), recordMark); isRecord {
			council = strings.ReplaceAll(names[1:], removed, "")
		}
	}
	return devicesNamed(council)
}

func (v *visitor) Settled() (host demes.DeviceID, term, slot uint64) {
	for _, e := range v.settled {
		if names, isRecord := strings.CutPrefix(string(e.Data), recordMark); isRecord {
			host, term = deviceNamed(names[0]), e.Term
		}
	}
	return host, term, lastOf(v.settled).Index
}

func (v *visitor) PassesVote() bool { return false }

func (v *visitor) Follow(leader demes.DeviceID, _ uint64) bool {
	l, mail := v.box[leader[0]-'A'], v.group.Mail()
	return v.signOrder(leader, l) || mail.StepLetter(leader, l.snapshot, l.append, v)
}

func (v *visitor) MayCampaign() bool { return true }

func (v *visitor) WantedVoters() []demes.DeviceID {
	if !v.isEligible(deviceNamed(v.name)) {
		return nil
	}
	for _, council := range v.scope.becomes {
		if v.knowsChange && strings.IndexByte(council, v.name) >= 0 {
			return v.constrain(council)
		}
	}
	if !v.group.IsVoter() {
		return nil
	}
	return v.group.Voters()
}

func (v *visitor) RecordEntry(voters []demes.DeviceID) []byte {
	return []byte(recordMark + string(v.name) + namesOf(voters))
}

func (v *visitor) NextEntries(int) (entries [][]byte) {
	unapplied := slices.DeleteFunc(slices.Clone(v.saved.Entries), func(e Entry) bool { return e.Index <= v.saved.Applied })
	add := func(data string) {
		if !contains(unapplied, data) && !contains(v.settled, data) {
			entries = append(entries, []byte(data))
		}
	}
	if v.scope.removes != 0 && v.knowsChange && !slices.Contains(v.Council(), deviceNamed(v.scope.removes)) {
		add(removalEntry)
	}
	if v.probes {
		add(probeEntry)
	}
	return entries
}
