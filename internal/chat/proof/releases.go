package proof

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Up to version 0.0.6, only hosts sign heads, and readers accept only the last host's.

// valueSigners is the key under which releases is stored.
var valueSigners = storekey.NewChat("signers", storekey.NotInBackup, storekey.KeptOnRejoin)

// releases says which devices sign acks. It is stored as JSON under its field names.
type releases struct {
	// Signs has what each device has shown itself. Invariant: true never becomes false.
	Signs map[demes.DeviceID]bool `json:",omitempty"`
	// IsUpdated says that a whole council has signed. From then on, so does a device of which nothing is known.
	IsUpdated bool `json:",omitempty"`

	changed bool
}

func (p *Proofs) recordRelease(d demes.DeviceID, signs bool) {
	r := &p.releases
	if known, isKnown := r.Signs[d]; known || isKnown && !signs {
		return
	}
	if r.Signs == nil {
		r.Signs = map[demes.DeviceID]bool{}
	}
	r.Signs[d], r.changed = signs, true
}

// IsUpdated reports whether a device is taken to run a release with acks, by its letters or its link.
func (p *Proofs) IsUpdated(d demes.DeviceID) bool { return !p.isEarlier(d) }

// isEarlier reports whether a device is taken to run a release without acks.
func (p *Proofs) isEarlier(d demes.DeviceID) bool {
	signs, hasWritten := p.releases.Signs[d]
	if signs || d == p.facts.Self() || p.peers.HasRelease(d, wire.ProofRelease) {
		return false
	}
	_, hasConnected := p.peers.VersionOf(d)
	return hasWritten || hasConnected || !p.releases.IsUpdated
}

func (p *Proofs) reviewReleases() {
	r := &p.releases
	if !r.IsUpdated && !slices.ContainsFunc(p.facts.State().Council, p.isEarlier) {
		r.IsUpdated, r.changed = true, true
	}
	if r.changed {
		maps.DeleteFunc(r.Signs, func(d demes.DeviceID, _ bool) bool { return !p.facts.Knows(d) })
		r.changed = false
		p.put(valueSigners, r)
	}
}

// ForBase returns what a guest needs to know of the members' releases, or nil.
func (p *Proofs) ForBase() *wire.Signers {
	if !p.releases.IsUpdated {
		return nil
	}
	out := &wire.Signers{}
	for _, d := range demes.SortedDevices(p.facts.State().Members) {
		if p.isEarlier(d) {
			out.Except = append(out.Except, d[:])
		}
	}
	return out
}

// Begin initializes a chat that this device has founded or joined, with a result of ForBase.
func (p *Proofs) Begin(signers *wire.Signers) {
	p.releases.IsUpdated, p.releases.changed = signers != nil, true
	for _, d := range signers.GetExcept() {
		p.recordRelease(wire.Device(d), false)
	}
	p.reviewReleases()
}

// signatures returns the acks that count towards a majority. For an earlier release, the head in its letter does.
func (p *Proofs) signatures(e Evidence) (acks []council.Ack) {
	for _, a := range e.acks {
		if a.raw != nil || p.isEarlier(a.Signer) {
			acks = append(acks, a.Ack)
		}
	}
	return acks
}

// isPresumed reports whether the entry at index has a majority if the voters with an earlier release count as signers.
// They do if a voter or the last host has settled it, and is not being removed.
func (p *Proofs) isPresumed(voters []demes.DeviceID, e Evidence, index uint64) bool {
	vouches := func(d demes.DeviceID) bool {
		isRemoved := p.facts.Knows(d) && p.roster.IsOut(d)
		return !isRemoved && (slices.Contains(voters, d) || d == e.lineage.host)
	}
	acks := p.signatures(e)
	for _, d := range voters {
		if p.isEarlier(d) {
			acks = append(acks, council.Ack{Signer: d, Index: index, Settled: index})
		}
	}
	return council.Proves(voters, acks, index) && slices.ContainsFunc(e.settledBy(index), vouches)
}

// lineage tracks the last host of an order that was a voter or the host before.
type lineage struct {
	host   demes.DeviceID
	voters []demes.DeviceID
}

func (l *lineage) extend(record *wire.Record) {
	_, voters := wire.HostRecordIn(record)
	if len(voters) == 0 {
		return
	}
	_, author, err := wire.OpenRecord(record)
	if err == nil && (author == l.host || slices.Contains(l.voters, author)) {
		*l = lineage{author, voters}
	}
}

// ReadUnsigned returns the head to which a leader's settled entries lead, and the acks for them. An earlier release
// signs only the letter around them. isNext is false unless they continue the log.
func (p *Proofs) ReadUnsigned(leader demes.DeviceID, m *wire.Settled) (head demes.Head, offer Offer, isNext bool) {
	b := branch{fork: p.facts.State().Head}
	skip := b.fork.Index + 1 - m.GetFrom()
	if m.GetFrom() > b.fork.Index+1 || skip >= uint64(len(m.GetEntries())) {
		return head, nil, false
	}
	b.extend(nil, m.GetEntries()[skip:]...)
	offer = p.Offer(nil)
	offer.claim(leader, b.end())
	return b.end(), offer, true
}

// signedByHost returns the last host's best signature of a proven head in its time, or the zero value.
func (p *Proofs) signedByHost() ack {
	for _, a := range p.matching(p.stored.HostAt, p.stored.Proven) {
		if a.Signer == p.facts.State().Host && a.Settled == a.Index {
			return a
		}
	}
	return ack{}
}

// needsHostsSignature reports whether a member accepts an order only with its last host's signature. Healing two
// orders cannot wait for that.
func (p *Proofs) needsHostsSignature() bool {
	members := demes.SortedDevices(p.facts.State().Members)
	return slices.ContainsFunc(members, p.isEarlier) && len(p.Dissenters()) == 0
}

// ForKeeper returns the signed head for a keeper's status. One of an earlier release passes on only that head, so it
// needs the proof inside.
func (p *Proofs) ForKeeper(keeper demes.DeviceID, m *wire.SignedHead) *wire.SignedHead {
	if p.peers.HasRelease(keeper, wire.ProofRelease) {
		return m
	}
	return p.Attach(m, 0)
}
