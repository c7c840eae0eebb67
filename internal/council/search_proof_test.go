package council

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// This file stands in for package chat/proof, around the real Proves, IsTakeover and Outranks. In a meeting, only a
// change of the council gets signed, which is the worst case.

// signature is a device's newest ack. It counts for the part that it shares with a log, since a real device signs a
// shorter head on request.
type signature struct {
	log     []Entry
	term    uint64
	settled int
}

func keyOfAcks(acks [maxDevices]signature) (key string) {
	for i, a := range acks {
		if len(a.log) > 0 {
			key += fmt.Sprintf("|%d %d %d %s", i, a.term, a.settled, keyOf(a.log))
		}
	}
	return key
}

func lastOf(log []Entry) Entry {
	if len(log) == 0 {
		return Entry{}
	}
	return log[len(log)-1]
}

func sharedLength(a, b []Entry) (n int) {
	for n < min(len(a), len(b)) && keyOf(a[n:n+1]) == keyOf(b[n:n+1]) {
		n++
	}
	return n
}

// match returns what a signature says of a log.
func (s signature) match(signer int, log []Entry) Ack {
	shared := sharedLength(s.log, log)
	return Ack{deviceNamed('A' + byte(signer)), uint64(shared), s.term, uint64(min(shared, s.settled))}
}

// provenLength returns how much of a log is proven, given that its first entries are.
func (v *visitor) provenLength(log []Entry, from int) int {
	var acks []Ack
	for signer := range v.scope.devices {
		acks = append(acks, v.acks[signer].match(signer, log))
		for _, l := range v.box {
			acks = append(acks, l.acks[signer].match(signer, log))
		}
	}
	for from < len(log) && Proves(v.councilAfter(log[:from]), acks, uint64(from+1)) {
		from++
	}
	return from
}

func (v *visitor) branchOf(log []Entry, fork int) Branch {
	log = log[:v.provenLength(log, fork)]
	if len(log) == fork {
		return Branch{}
	}
	return Branch{Term: lastOf(log).Term, Head: demes.Head{Index: uint64(len(log)), Hash: demes.Sum([]byte(keyOf(log)))}}
}

// readOrders settles what the letters prove.
func (v *visitor) readOrders() {
	for _, l := range v.box {
		if !v.scope.proofs {
			v.settle(l.settled)
			continue
		}
		fork := sharedLength(v.settled, l.settled)
		isOutranked := fork < len(v.settled) && v.branchOf(l.settled, fork).Outranks(v.branchOf(v.settled, fork))
		if isOutranked && !v.scope.bugs.Has(planted.Proud) {
			v.rollBack(fork)
		}
		if fork == len(v.settled) {
			v.settle(l.settled[fork:v.provenLength(l.settled, fork)])
		}
	}
}

// rollBack cuts the settled log, and makes this device a new voter.
func (v *visitor) rollBack(length int) {
	v.settled, v.saved, v.votedTerm = v.settled[:length], nil, v.term
	v.named = Entry{Index: 2, Term: 1}
	v.acks[v.name-'A'] = signature{}
}

// keepAcks stores the ack of each other device that covers most of the settled log.
func (v *visitor) keepAcks() {
	for _, l := range v.box {
		for signer, s := range l.acks {
			read, known := s.match(signer, v.settled), v.acks[signer].match(signer, v.settled)
			isBetter := cmp.Or(cmp.Compare(read.Index, known.Index), cmp.Compare(read.Settled, known.Settled)) > 0
			if isBetter && read.Signer[0] != v.name {
				v.acks[signer] = signature{s.log[:read.Index], s.term, int(read.Settled)}
			}
		}
	}
}

// sendAcks passes this device's acks on over a link, once it has settled a change of the council.
func (v *visitor) sendAcks(to *visitor) {
	if !v.scope.proofs || namesOf(v.Council()) == v.scope.voters {
		return
	}
	v.sign(v.settled)
	to.box[v.name-'A'].acks = v.acks
	to.keepAcks()
}

// prospect returns the settled log as it would be after a commit of the whole Raft log.
func (v *visitor) prospect() []Entry {
	future := *v
	for _, e := range v.saved.Entries {
		if e.Index > v.saved.Applied && e.Type == 0 && len(e.Data) > 0 {
			future.settle([]Entry{e})
		}
	}
	return future.settled
}

// signLog signs the settled log, and what a follower has appended in its term.
func (v *visitor) signLog() {
	if !v.scope.proofs {
		return
	}
	log, own := v.settled, v.group.Mail().State()
	if own.Term == own.LastTerm && own.Role != wire.VoterState_LEADER {
		log = v.prospect()
	}
	v.sign(log)
}

func (v *visitor) sign(log []Entry) {
	own := &v.acks[v.name-'A']
	if own.term != v.term || sharedLength(own.log, log) < len(log) {
		own.log, own.term = log, v.term
	}
	own.settled = len(v.settled)
	v.signedLie = v.signedLie || v.scope.hasLie(log[len(v.settled):])
}

// signOrder signs the leader's settled entries that lack a proof, and reports whether that has settled any.
func (v *visitor) signOrder(leader demes.DeviceID, l letter) bool {
	from := len(v.settled)
	isAhead := len(l.settled) > from && sharedLength(v.settled, l.settled) == from
	if !v.scope.proofs || !isAhead || v.group.Mail().Followed() != leader {
		return false
	}
	if slices.ContainsFunc(l.settled[from:], func(e Entry) bool { return !v.acceptsEntry(e.Index, e.Data) }) {
		return false
	}
	v.sign(l.settled)
	v.settle(l.settled[from:v.provenLength(l.settled, from)])
	return len(v.settled) > from
}

func (v *visitor) acceptsEntry(_ uint64, data []byte) bool {
	names, isRecord := strings.CutPrefix(string(data), recordMark)
	return !isRecord || !v.isTakeover(devicesNamed(names[1:]))
}

func (v *visitor) HasSettled(snapshot []byte) bool {
	return strings.HasPrefix(keyOf(v.settled), string(snapshot))
}

func (v *visitor) isTakeover(voters []demes.DeviceID) bool {
	checks := v.scope.proofs && !v.scope.bugs.Has(planted.Meek)
	return checks && IsTakeover(v.Council(), voters, len(v.scope.devices))
}

func (v *visitor) NamedCouncils() (all [][]demes.DeviceID) {
	for length := range len(v.settled) + 1 {
		all = append(all, v.councilAfter(v.settled[:length]))
	}
	return all
}

// proposal returns the leader's log up to a Raft index, as a signature.
func (v *visitor) proposal(index uint64) signature {
	log := v.prospect()
	for len(log) > len(v.settled) && lastOf(log).Index > index {
		log = log[:len(log)-1]
	}
	return signature{log, v.term, len(log)}
}

func (v *visitor) ProvenUpTo(index uint64) uint64 {
	if !v.scope.proofs {
		return index
	}
	signer, own := *v, v.proposal(index)
	signer.acks[v.name-'A'] = own
	if length := signer.provenLength(own.log, len(v.settled)); length < len(own.log) {
		return own.log[length].Index - 1
	}
	return index
}

// allAgree reports whether all devices but the lost one have the settled log of the given one.
func (s *search) allAgree(at situation, device int, lost rune) bool {
	want := keyOf(s.profiles.all[at.profiles[device]].settled)
	for i, name := range s.devices {
		if name != lost && keyOf(s.profiles.all[at.profiles[i]].settled) != want {
			return false
		}
	}
	return true
}
