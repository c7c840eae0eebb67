package council

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/demes-chat/demes/internal/wire"
)

// The liar knows each device's disk, and fits a letter to it. Its next letter replaces that one, so devices that visit
// in between are told different things.

func (s *scope) honest() string { return strings.TrimSuffix(s.devices, string(s.liar)) }

func (s *scope) hasLie(log []Entry) bool {
	return slices.ContainsFunc(log, func(e Entry) bool { return strings.HasPrefix(string(e.Data), recordMark+string(s.liar)) })
}

// lies yields the letters that the liar can post. The caller must not stop early.
func (s *search) lies(at situation) iter.Seq2[string, letter] {
	return func(yield func(string, letter) bool) {
		if s.liar == 0 {
			return
		}
		for i, name := range []byte(s.honest()) {
			victim := &visitor{profile: s.profiles.all[at.profiles[i]], scope: s.scope, name: name}
			victim.open()
			s.liesTo(victim, func(what string, state *wire.VoterState, signed []Entry, l letter) {
				l.state = s.states.intern(string(wire.Marshal(state)), state)
				l.acks[s.liar-'A'] = signature{log: signed, settled: len(signed)}
				yield(fmt.Sprintf("%c %s for %c", s.liar, what, name), l)
			})
		}
	}
}

func (s *search) liesTo(victim *visitor, post func(what string, state *wire.VoterState, signed []Entry, l letter)) {
	has := victim.group.Mail().WaitingState()
	term, appended := has.Term+1, victim.prospect()
	leads := func(term uint64) *wire.VoterState {
		return &wire.VoterState{Term: term, LastTerm: term, LastIndex: has.LastIndex + 2, Role: wire.VoterState_LEADER}
	}
	for _, council := range []string{s.voters, string(s.liar)} {
		entries := []Entry{
			{Index: has.LastIndex + 1, Term: term, Data: []byte(recordMark + string(s.liar) + council)},
			{Index: has.LastIndex + 2, Term: term, Data: []byte{victim.name}},
		}
		order := slices.Concat(victim.settled, entries)
		order[len(order)-1].Index += 100 // a false slot
		post("orders the council "+council, &wire.VoterState{}, order, letter{settled: order})
		post("leads and orders the council "+council, leads(term), order, letter{settled: order})

		message := &pb.Message{Type: pb.MsgApp.Enum(), Term: &term, Index: &has.LastIndex, LogTerm: &has.LastTerm}
		for _, e := range entries {
			message.Entries = append(message.Entries, &pb.Entry{Index: &e.Index, Term: &term, Data: e.Data})
		}
		post("appends the council "+council, leads(term), nil, letter{append: encode(message)})
	}
	meta := &pb.SnapshotMetadata{Index: &has.LastIndex, Term: &has.LastTerm, ConfState: victim.group.replica.log.conf}
	commit := &pb.Message{Type: pb.MsgSnap.Enum(), Term: &has.Term, Snapshot: &pb.Snapshot{Metadata: meta}}
	post("commits", leads(has.Term), appended, letter{snapshot: encode(commit)})

	post("names a later term", &wire.VoterState{Term: term}, nil, letter{})

	has.Role, has.Vote, has.Rounds = wire.VoterState_FOLLOWER, raftID(deviceNamed(victim.name)), busyRounds
	post("votes and acknowledges", has, appended, letter{})
	post("acknowledges without a signature", has, nil, letter{})
}

// checkLiar checks that the liar has settled nothing without a majority, and has not taken the council.
func (s *search) checkLiar(at situation) (fault string) {
	signers, hasSettled := 1, false
	for i := range s.honest() {
		v := &visitor{profile: s.profiles.all[at.profiles[i]], scope: s.scope}
		if len(v.Council()) == 1 {
			return takeover
		}
		isAlone := !slices.ContainsFunc(slices.Delete(slices.Clone(v.acks[:]), i, i+1), func(a signature) bool { return len(a.log) >= len(v.settled) })
		if isAlone {
			return unsigned
		}
		if v.signedLie {
			signers++
		}
		hasSettled = hasSettled || s.hasLie(v.settled)
	}
	if hasSettled && 2*signers <= len(s.voters) {
		return unsigned
	}
	return ""
}
