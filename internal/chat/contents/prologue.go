package contents

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// The prologue of a chat is what its founder wrote alone, and its shared imports. A guest whose invite grants it gets
// these signed messages from a member, without the log around them, and sets them aside
// (spec/members.md#the-prologue). This file tracks who is entitled; prologue_serve.go selects the messages,
// prologue_fetch.go requests and stores them, and prologue_state.go does both for their amends.

// prologueValue is the storage key of prologueState.
var prologueValue = storekey.NewChat("prologue", storekey.InBackup, storekey.KeptOnRejoin)

const (
	// maxGrantingInvites is how many invite keys are retained before those of closed invites are deleted. It is twice
	// what a chat can have open, because a rollback can reopen an invite.
	maxGrantingInvites = 512
	// prologueRequestTTL is how long a guest keeps requesting the prologue, in ms. After that, the members
	// who had all of it are probably gone.
	prologueRequestTTL = session.ServiceTimeout
)

// prologueState is the persisted state of a Prologue.
type prologueState struct {
	Invites     [][]byte        `json:",omitempty"` // keys of the invites that grant the prologue
	Accounts    [][]byte        `json:",omitempty"` // people who joined by one of them
	Received    []demes.EventID `json:",omitempty"` // messages that came with a prologue, oldest first
	Imports     []demes.EventID `json:",omitempty"` // imports that have settled in this device's log, oldest first
	WantedUntil int64           `json:",omitempty"` // Unix ms; 0: this device requests nothing
	Complete    bool            `json:",omitempty"` // it has the whole prologue from before it joined
	States      *receivedStates `json:",omitempty"` // nil only in what earlier releases have stored
}

// Prologue gives new guests the chat's prologue, and fetches it for this device.
type Prologue struct {
	facts    *session.Facts
	roster   *session.Roster
	peers    *session.Peers
	out      *session.Turn
	contents *Contents

	stored     prologueState
	isFromBase bool                     // stored is newer than the values of an earlier membership
	requesters map[demes.DeviceID]bool  // members that wait for a response
	requested  map[demes.DeviceID]int64 // by member, the start of the connection on which it got a request
	responses  []*wire.Prologue         // not stored yet
}

// Prologue returns the component that passes the founder's first messages and the shared imports to new guests.
func (c *Contents) Prologue() *Prologue { return c.prologue }

func (p *Prologue) save() {
	data, _ := json.Marshal(p.stored) // these types give no error
	p.out.Put(prologueValue, data)
}

// restore loads the persisted state. On a device that has just entered again, it only takes the lists of messages.
func (p *Prologue) restore(values journal.Values) {
	var old prologueState
	if json.Unmarshal(values[prologueValue], &old) != nil {
		return
	}
	if !p.isFromBase {
		p.stored = old
		p.migrateStates()
		return
	}
	p.stored.Received, p.stored.Imports = old.Received, old.Imports
	p.save()
}

func containsKey(keys [][]byte, key []byte) bool {
	return slices.ContainsFunc(keys, func(other []byte) bool { return bytes.Equal(other, key) })
}

// IsGrantedBy reports whether the guests of an invite get the prologue.
func (p *Prologue) IsGrantedBy(inviteKey []byte) bool {
	return containsKey(p.stored.Invites, inviteKey)
}

// RecordInvite persists that the guests of an invite get the prologue.
func (p *Prologue) RecordInvite(key []byte) {
	if p.IsGrantedBy(key) {
		return
	}
	if len(p.stored.Invites) >= maxGrantingInvites {
		p.stored.Invites = slices.DeleteFunc(p.stored.Invites, func(old []byte) bool { return p.facts.State().Invites[wire.HashOf(old)] == nil })
	}
	p.stored.Invites = append(p.stored.Invites, key)
	p.save()
}

// isGrantedTo reports whether member d is entitled to the prologue, and does not get it with the history.
func (p *Prologue) isGrantedTo(d demes.DeviceID) bool {
	member := p.facts.State().Members[d]
	if member == nil || p.roster.IsOut(d) {
		return false
	}
	return p.facts.State().MayReadFrom(d) > 1 && containsKey(p.stored.Accounts, member.Account[:])
}

// recordSettled updates the grants for an event that has settled and taken effect.
func (p *Prologue) recordSettled(e *demes.Event) {
	switch e.Kind {
	case demes.KindInvite:
		if invite := (&wire.Invite{}); wire.Unmarshal(e.Payload, invite) == nil && invite.GetPrologue() {
			p.RecordInvite(invite.GetInviteKey())
		}
	case demes.KindCommit:
		for _, join := range joinsIn(e) {
			p.recordJoin(join)
		}
	}
}

// recordJoin grants the prologue to a person who has just joined by an invite that says so. Otherwise a person who is
// new to the chat loses any grant of an earlier membership.
func (p *Prologue) recordJoin(join *wire.JoinBody) {
	state, account := p.facts.State(), join.GetCert().GetAccount()
	wasMember := state.MayReadFrom(wire.Device(join.GetCert().GetDevice())) < state.Head.Index
	isGranted := p.IsGrantedBy(join.GetInviteKey()) || wasMember && containsKey(p.stored.Accounts, account)
	p.stored.Accounts = slices.DeleteFunc(p.stored.Accounts, func(other []byte) bool {
		return bytes.Equal(other, account) || state.FirstDeviceOf(demes.AccountID(wire.HashOf(other))) == nil
	})
	if isGranted {
		p.stored.Accounts = append(p.stored.Accounts, account)
	}
	p.save()
}

// joinsIn returns the join requests that a settled commit has admitted.
func joinsIn(e *demes.Event) (joins []*wire.JoinBody) {
	commit := &wire.Commit{}
	_ = wire.Unmarshal(e.Payload, commit) // the ledger has validated it
	for _, change := range commit.GetChanges() {
		if body := (&wire.JoinBody{}); change.GetAdd() != nil && wire.Unmarshal(change.GetAdd().GetBody(), body) == nil {
			joins = append(joins, body)
		}
	}
	return joins
}

// ForBase returns the grants for the base (join snapshot) of a guest. The log must be durable.
func (p *Prologue) ForBase(guest demes.DeviceID) *wire.PrologueGrants {
	return &wire.PrologueGrants{Invites: slices.Clone(p.stored.Invites), Accounts: slices.Clone(p.stored.Accounts), Ask: p.IsOwedTo(guest)}
}

// InitFromBase takes the grants from the base with which this device has just joined. They are nil if an earlier
// release made the base.
func (p *Prologue) InitFromBase(grants *wire.PrologueGrants) {
	p.stored, p.isFromBase = prologueState{Invites: grants.GetInvites(), Accounts: grants.GetAccounts()}, true
	p.stored.States = &receivedStates{}
	if grants.GetAsk() {
		p.stored.WantedUntil = p.facts.Now().Wall + prologueRequestTTL
	} else {
		p.stored.Complete = p.isGrantedTo(p.facts.Self()) // it is empty so far
	}
	p.save()
}

// founder returns the account that created the chat.
func (p *Prologue) founder() demes.AccountID {
	found := &wire.Found{}
	_ = wire.Unmarshal(p.facts.Found().GetPayload(), found) // it was validated on joining
	return demes.AccountID(wire.HashOf(found.GetCert().GetAccount()))
}
