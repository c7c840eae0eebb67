// Package proof collects the voters' signatures of the log, so that an order from a letter or a keeper does not rest
// on its sender's word (spec/log.md#proofs).
//
// An ack is a device's signature of a head. A proof is a set of acks that council.Proves accepts.
//
//	acks.go      which acks this device keeps, and how far they prove its log
//	sign.go      what it signs
//	slot_ids.go    the slots and terms that it signs, and takes from others
//	prospect.go  what its Raft log would settle
//	evidence.go  whether an entry of another device's order may settle
//	links.go     the exchange over links
//	letters.go   the exchange by mail
//	disputes.go  noticing two orders
//	branch.go    replaying one of them from the fork
//	rival.go     choosing between them
//
// The caller reports what is Settled, and calls Review at the end of each turn. A chat that has neither a mailbox nor
// a keeper signs nothing.
package proof

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/storekey"
)

// valueProofs is the key under which storedState is stored.
var valueProofs = storekey.NewChat("proofs", storekey.OfDevice, storekey.DeletedOnRejoin)

const (
	day = 24 * 60 * 60 * 1000
	// maxFormer bounds the former voters whose acks are kept.
	maxFormer = 48
	// maxCouncils bounds the earlier councils that are kept.
	maxCouncils = 8
)

// Proofs holds the acks of one chat.
type Proofs struct {
	facts      *session.Facts
	roster     *session.Roster
	peers      *session.Peers
	hosts      *session.Hosts
	out        *session.Turn
	stateAt    func(index uint64) (*ledger.State, error)
	hasMailbox func() bool

	stored  storedState
	changed bool // stored or acks have changed since they were last persisted
	acks    []ack

	version  Version
	reviewed Version // at the last refresh
	prospect prospect
	links    links
	rival    *rival // the order whose parts are being read
	winner   *rival // the last one that has outranked the log
}

// storedState is what survives a restart. It holds for one line, and is stored as JSON under its field names.
type storedState struct {
	Line    uint64 `json:",omitempty"`
	Acks    []byte `json:",omitempty"` // an encoded ProofLetter
	Proven  uint64 `json:",omitempty"` // the highest index whose head a majority has signed
	EventAt uint64 `json:",omitempty"` // the index of the last event

	ChangedAt uint64             `json:",omitempty"` // the index of the last change of the council
	Councils  [][]demes.DeviceID `json:",omitempty"` // those before it, the latest first
	Former    []demes.DeviceID   `json:",omitempty"` // all earlier voters, the latest first

	Abandoned uint64 `json:",omitempty"` // the highest index of an outranked order that this device has had

	Runs   runs                      `json:",omitempty"`
	Sole   soleVoter                 `json:",omitzero"`
	Stall  stall                     `json:",omitzero"`
	Posted posted                    `json:",omitzero"`
	Claims map[demes.DeviceID]*claim `json:",omitempty"`
}

// previous returns the council before the last change, or nil.
func (k *storedState) previous() []demes.DeviceID {
	if k.ChangedAt == 0 {
		return nil
	}
	return k.Councils[0]
}

// Version changes whenever an order that had to wait is worth a retry.
type Version struct {
	news    uint64 // counts new acks and claims
	leader  demes.DeviceID
	head    demes.Head
	durable uint64
}

// New returns the component that collects a chat's proofs. stateAt rebuilds the state at an index.
// hasMailbox reports whether the chat has ever had a mailbox.
func New(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, hosts *session.Hosts, out *session.Turn,
	stateAt func(uint64) (*ledger.State, error), hasMailbox func() bool,
) *Proofs {
	p := &Proofs{
		facts: facts, roster: roster, peers: peers, hosts: hosts, out: out,
		stateAt: stateAt, hasMailbox: hasMailbox,
		links: links{sent: session.NewPerPeer[sent](peers)},
	}
	hosts.SetFormerCouncil(p.formerCouncil)
	return p
}

func (p *Proofs) formerCouncil() []demes.DeviceID {
	if !p.IsNeeded() {
		return nil
	}
	return p.stored.previous()
}

// Restore loads the persisted state after a restart.
func (p *Proofs) Restore(values journal.Values) error {
	if len(values[valueProofs]) == 0 {
		return nil
	}
	if err := json.Unmarshal(values[valueProofs], &p.stored); err != nil {
		return fmt.Errorf("read the voters' signatures: %w", err)
	}
	return p.restoreAcks()
}

// IsNeeded reports whether an order of this chat can come from a letter or a keeper.
func (p *Proofs) IsNeeded() bool {
	return len(p.facts.State().Keepers) > 0 || p.hasMailbox() || p.hasOutlivedMailbox()
}

// hasOutlivedMailbox reports whether this device is on its way out of a chat that has proofs. It deletes its boxes
// then, but its vote can still settle entries.
func (p *Proofs) hasOutlivedMailbox() bool {
	me := p.facts.State().Members[p.facts.Self()]
	return len(p.acks) > 0 && (me == nil || me.Leaving)
}

// Version returns the current Version.
func (p *Proofs) Version() Version {
	p.version.head, p.version.durable = p.facts.State().Head, p.facts.Log().Durable()
	return p.version
}

// Settled records an entry that was just applied. council and slot are those before it.
func (p *Proofs) Settled(entry ledger.Entry, council []demes.DeviceID, slot uint64) {
	if !p.IsNeeded() {
		return
	}
	p.followLine()
	p.trackSlotID(entry, slot)
	k, state := &p.stored, p.facts.State()
	if entry.Event != nil {
		p.signOwnRemoval()
		p.changed = p.changed || k.EventAt <= k.Proven // further events need no write of their own
		k.EventAt = state.Head.Index
		return
	}
	if !slices.Equal(council, state.Council) {
		k.Former = slices.DeleteFunc(k.Former, func(d demes.DeviceID) bool { return slices.Contains(council, d) })
		k.Former = slices.Concat(council, k.Former[:min(len(k.Former), maxFormer)])
		k.Councils = slices.Insert(k.Councils[:min(len(k.Councils), maxCouncils-1)], 0, council)
		k.ChangedAt, p.changed = state.Head.Index, true
	}
	p.trackSoleVoter(council)
}

// NamedCouncils returns the Raft configurations that the settled log allows: its council, and the earlier ones that Raft
// may still have.
func (p *Proofs) NamedCouncils() [][]demes.DeviceID {
	earlier := slices.DeleteFunc(slices.Clone(p.stored.Councils), func(voters []demes.DeviceID) bool {
		return len(voters) == 1 && voters[0] != p.stored.Sole.Device
	})
	return append(earlier, p.facts.State().Council)
}

// Unsettle handles a rollback of the log to an index.
func (p *Proofs) Unsettle(to uint64) {
	k := &p.stored
	k.Proven, k.EventAt = 0, min(k.EventAt, to)
	if k.ChangedAt > to {
		k.ChangedAt, k.Sole = 0, soleVoter{}
	}
	p.acks = slices.DeleteFunc(p.acks, func(a ack) bool { return a.Index > to })
	k.Runs = k.Runs.upTo(to)
	p.rival, p.winner, p.changed = nil, nil, true
}

// followLine drops what holds only for a line that this device has left.
func (p *Proofs) followLine() {
	if line := p.facts.State().Head.Line; line != p.stored.Line {
		p.stored, p.changed = storedState{Line: line}, true
		p.acks, p.rival, p.winner = nil, nil, nil
	}
}

// refresh compares acks and claims with the log, if one of them has changed.
func (p *Proofs) refresh() {
	if p.reviewed == p.Version() {
		return
	}
	p.reviewed = p.Version()
	p.followLine()
	p.matchAcks()
	p.reviewSoleVoter()
	p.advanceProven()
	p.pruneAcks()
	p.compareClaims()
}

// Review sends the acks that are due over links, and persists the state if it has changed.
func (p *Proofs) Review() {
	if !p.IsNeeded() {
		return
	}
	p.refresh()
	p.reviewLinks()
	if p.changed {
		p.stored.Acks, p.changed = p.encodeAcks(), false
		raw, _ := json.Marshal(p.stored) // never fails
		p.out.Put(valueProofs, raw)
	}
}
