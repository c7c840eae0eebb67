package council

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
)

// Ack is a device's signature of a log, after the caller has verified it and matched it against that log
// (spec/log.md#proofs). Its indices are those of the settled log. A head's hash covers all entries before it, so an ack
// does too.
type Ack struct {
	Signer  demes.DeviceID
	Index   uint64 // the signer has the entries up to here, from the leader of Term
	Term    uint64
	Settled uint64 // and has settled them up to here
}

// Proves reports whether a majority of the voters has signed the entry at index. voters are the council that the log
// names before that entry. As in Raft, those who have not settled the entry must have acknowledged it in one term.
func Proves(voters []demes.DeviceID, acks []Ack, index uint64) bool {
	signersIn := func(term uint64) (count int) {
		for _, voter := range voters {
			if slices.ContainsFunc(acks, func(a Ack) bool { return a.Signer == voter && a.covers(index, term) }) {
				count++
			}
		}
		return count
	}
	return slices.ContainsFunc(acks, func(a Ack) bool { return a.Index >= index && 2*signersIn(a.Term) > len(voters) })
}

func (a Ack) covers(index, term uint64) bool {
	return a.Settled >= index || a.Index >= index && a.Term == term
}

// IsTakeover reports whether a change of the council lets one person decide alone, where none could, in a chat of
// three or more people. before and after have the owner of each vote.
func IsTakeover[Person comparable](before, after []Person, people int) bool {
	return people > 2 && hasSingleOwner(after) && !hasSingleOwner(before)
}

// hasSingleOwner reports whether one person has a majority of the votes.
func hasSingleOwner[Person comparable](votes []Person) bool {
	counts := map[Person]int{}
	for _, person := range votes {
		counts[person]++
		if 2*counts[person] > len(votes) {
			return true
		}
	}
	return false
}

// Succeeds reports whether a new council has settled the record at index, which names it, with a majority that needs
// no majority of the former one.
func Succeeds(former, voters []demes.DeviceID, acks []Ack, index uint64) bool {
	signers, newSigners := 0, 0
	for _, voter := range voters {
		if !slices.ContainsFunc(acks, func(a Ack) bool { return a.Signer == voter && a.Settled >= index }) {
			continue
		}
		signers++
		if !slices.Contains(former, voter) {
			newSigners++
		}
	}
	majority := len(voters)/2 + 1
	return signers >= majority && 2*(majority-newSigners) <= len(former)
}

// Branch is the proven part of one of two orders, after the entries that they share. The zero value has no entry.
type Branch struct {
	HasSuccessors bool   // a council that Succeeds the one at the fork has signed it
	KeepsChanges  bool   // it has each removal and change of role that the other has
	Term          uint64 // of its last host record
	Head          demes.Head
}

// Outranks reports whether devices leave the other branch for this one (spec/log.md#two-orders). The term goes before
// the length, so that acks of entries which a later leader has overwritten never win.
func (b Branch) Outranks(other Branch) bool {
	switch {
	case b.HasSuccessors != other.HasSuccessors:
		return b.HasSuccessors
	case b.KeepsChanges != other.KeepsChanges:
		return b.KeepsChanges
	}
	byHash := slices.Compare(b.Head.Hash[:], other.Head.Hash[:])
	return cmp.Or(cmp.Compare(b.Term, other.Term), cmp.Compare(b.Head.Index, other.Head.Index), byHash) > 0
}
