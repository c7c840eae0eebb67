package contents

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// The state of a message is what its amends make of it. A prologue carries these amends whatever their kind, so a new
// feature needs no code here. The guest sets each aside with its log index as the anchor, and features read them like
// settled ones. A state travels whole or not at all (spec/members.md#the-prologue).

// receivedStates records which states came with a prologue during this membership.
type receivedStates struct {
	Below      uint64          `json:",omitempty"` // the log index at which they end
	Messages   []demes.EventID `json:",omitempty"`
	Departures []departure     `json:",omitempty"` // of those who acted on these messages
}

// departure is the log index at which a person left or was removed.
type departure struct {
	Account demes.AccountID
	Index   uint64
}

// migrateStates requests the prologue again if an earlier release has stored it without states.
func (p *Prologue) migrateStates() {
	if p.stored.States != nil {
		return
	}
	p.stored.States = &receivedStates{}
	if len(p.stored.Received) > 0 {
		p.stored.WantedUntil = p.facts.Now().Wall + prologueRequestTTL
		p.save()
	}
}

// hasState reports whether a prologue has supplied all amends of a message from before this device's log begins.
func (p *Prologue) hasState(message demes.EventID) bool {
	states := p.stored.States
	return p.facts.Log().First() <= states.Below+1 && slices.Contains(states.Messages, message)
}

// indexOf returns the log index of an amend that came with a state, and 0 for any other event.
func (p *Prologue) indexOf(e *demes.Event) uint64 {
	index := p.contents.aside.events.at[e.ID].index
	if index == 0 || index >= p.stored.States.Below || !isPartOfState(wire.AmendIn(e.Plain)) {
		return 0
	}
	return index
}

func isEdit(a *wire.Amend) bool { return a.GetEdit() != "" && a.GetBoard() == nil }

// isPartOfState reports whether an amend travels in the state of its message. Edits do not, because a guest gets only
// the last text. a may be nil.
func isPartOfState(a *wire.Amend) bool {
	isOfMessage := a.GetTarget() != nil && (a.GetBoard() == nil || wire.IsPin(a))
	return isOfMessage && !isEdit(a) && !wire.IsPermanent(a)
}

// addStates adds the states of messages to a response, the smallest first, up to room bytes.
func (p *Prologue) addStates(response *wire.Prologue, messages []journal.Entry, room int) {
	type sizedState struct {
		state *wire.PrologueState
		size  int
	}
	var known []sizedState
	hasAllContents := !p.lacksContentBelow(response.GetBelow())
	for _, entry := range messages {
		if hasAllContents && !p.contents.views.lacksState(entry.Event.ID, entry.Index) {
			state := p.stateOf(entry.Event, response.GetBelow())
			known = append(known, sizedState{state, proto.Size(state)})
		}
	}
	response.KnowsStates = len(known) == len(messages)
	slices.SortStableFunc(known, func(a, b sizedState) int { return cmp.Compare(a.size, b.size) })
	events := slices.Clone(response.GetEvents())
	for _, one := range known {
		room -= one.size
		if room < 0 && len(one.state.GetAmends()) > 0 {
			continue
		}
		response.States = append(response.States, one.state)
		events = append(events, one.state.GetAmends()...)
	}
	response.Certs = p.formerAuthors(events)
}

// lacksContentBelow reports whether nobody has supplied the content of some event below an index. It may be an amend.
func (p *Prologue) lacksContentBelow(index uint64) bool {
	missing := p.contents.fetcher.missing()
	return !missing.Empty() && missing.From < index
}

// stateOf encodes the authorized amends of a message that settled below an index.
func (p *Prologue) stateOf(message *demes.Event, below uint64) *wire.PrologueState {
	c, state := p.contents, &wire.PrologueState{Message: wire.PutRef(message.ID)}
	for _, about := range amends.Open(c.amendsOf(message.ID)...) {
		isSettled := about.Index != 0 && about.Void == "" && p.hasSettled(about.Event.ID)
		isEarlier := isSettled && about.Index < below
		if !isEarlier || !isPartOfState(about.Says) || !c.isAuthorized(about, message.ID) {
			continue
		}
		one := encodeForPrologue(about.Entry, message)
		person, isAction := c.verifyCert(about.Says.GetAction().GetCert(), about.Event.ID.Device)
		if gone := c.departure(person, about.Index); isAction && gone < below {
			one.Departure = gone
		}
		if !p.facts.Config().Planted.Has(planted.Stateless) {
			state.Amends = append(state.Amends, one)
		}
	}
	return state
}

// formerAuthors returns the certificates of those authors of events whose accounts the ledger state has dropped.
func (p *Prologue) formerAuthors(events []*wire.PrologueEvent) (certs []*wire.DeviceCert) {
	authors := map[demes.DeviceID]bool{}
	for _, one := range events {
		authors[wire.GuessID(one.GetEvent().GetBody()).Device] = true
	}
	for _, d := range demes.SortedDevices(authors) {
		if cert := p.roster.CertOf(d); cert != nil && !p.facts.State().IsMember(d) {
			certs = append(certs, cert)
		}
	}
	return certs
}

// recordCerts adds former members to the roster, so that a person's amends from several devices count as one person's.
// Any account can certify any device, so only the founder's may claim the author of a message.
func (p *Prologue) recordCerts(certs []*wire.DeviceCert) {
	for _, cert := range certs {
		d := wire.Device(cert.GetDevice())
		gone, wasMember := p.facts.State().Gone[d]
		if !wasMember || p.roster.CertOf(d) != nil {
			continue
		}
		account, isValid := p.contents.verifyCert(cert, d)
		wroteMessage := slices.ContainsFunc(p.stored.Received, func(id demes.EventID) bool { return id.Device == d })
		if isValid && (account == p.founder() || !wroteMessage) {
			p.roster.RecordDevice(&wire.KnownDevice{Cert: cert, Name: gone.Name})
		}
	}
}

// endsAtJoin reports whether the states of a response reach up to where this device's person joined.
func (p *Prologue) endsAtJoin(response *wire.Prologue) bool {
	return response.GetBelow() == p.facts.State().MayReadFrom(p.facts.Self())
}

// anchorOfAmend returns the anchor that orders an amend of the prologue. A stored one may have no index.
func (p *Prologue) anchorOfAmend(one *wire.PrologueEvent) anchor {
	return anchor{index: max(min(one.GetIndex(), p.facts.State().MayReadFrom(p.facts.Self())-1), 1)}
}

// storeStates stores the states that a response has for the given messages, and reports whether each has one now.
func (p *Prologue) storeStates(response *wire.Prologue, messages []demes.EventID) (hasAll bool) {
	supplied := map[demes.EventID]*wire.PrologueState{}
	for _, state := range response.GetStates() {
		supplied[wire.GetRef(state.GetMessage())] = state
	}
	hasAll = true
	for _, id := range messages {
		if p.hasState(id) {
			continue
		}
		earlier, isValid := p.verifyState(supplied[id], response.GetBelow())
		if isValid && p.endsAtJoin(response) {
			p.storeState(supplied[id], earlier, response.GetBelow())
		} else {
			earlier, hasAll = nil, false
		}
		p.replay(id, earlier)
	}
	return hasAll
}

// verifyState returns the amends of a state. It returns false if the state is nil, or any amend is invalid.
func (p *Prologue) verifyState(state *wire.PrologueState, below uint64) (all []amend, isValid bool) {
	last := uint64(1)
	for _, one := range state.GetAmends() {
		e := p.verify(one)
		isInOrder := last <= one.GetIndex() && one.GetIndex() < below
		if e == nil || e.Kind != demes.KindAmend || !isInOrder {
			return nil, false
		}
		last = one.GetIndex()
		about := amend{Entry: journal.Entry{Index: last, Event: e}, Says: wire.AmendIn(e.Plain)}
		if !isPartOfState(about.Says) || about.Target() != wire.GetRef(state.GetMessage()) {
			return nil, false
		}
		all = append(all, about)
	}
	return all, state != nil
}

// storeState sets aside the verified amends of a state.
func (p *Prologue) storeState(state *wire.PrologueState, verified []amend, below uint64) {
	states := p.stored.States
	states.Below = below
	states.Messages = append(states.Messages, wire.GetRef(state.GetMessage()))
	for i, about := range verified {
		one := state.GetAmends()[i]
		p.setAside(about.Event, p.anchorOfAmend(one), one.GetExpiresMs())
		person, isAction := p.contents.verifyCert(about.Says.GetAction().GetCert(), about.Event.ID.Device)
		left := departure{person, one.GetDeparture()}
		isInRange := about.Index < left.Index && left.Index < below
		if isAction && isInRange && !slices.Contains(states.Departures, left) {
			states.Departures = append(states.Departures, left)
		}
	}
}

// replay passes all amends of a message to the features, which have ignored those that came before the message.
// earlier are the ones that this turn stores.
func (p *Prologue) replay(message demes.EventID, earlier []amend) {
	c := p.contents
	if c.tombstoneOf(message) != nil {
		return
	}
	all := slices.Concat(earlier, amends.Open(c.amendsOf(message)...))
	slices.SortStableFunc(all, func(a, b amend) int { return cmp.Compare(a.Index, b.Index) })
	for _, about := range all {
		if about.Index != 0 && len(about.Event.Plain) > 1 && c.isAuthorized(about, message) {
			c.features.Settled(about)
		}
	}
	p.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: message})
	p.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// departure returns the first log index above after at which a person left or was removed, or 0.
func (c *Contents) departure(person demes.AccountID, after uint64) uint64 {
	first := c.changes.Departure(person, after)
	for _, one := range c.prologue.stored.States.Departures {
		isEarliest := first == 0 || one.Index < first
		if one.Account == person && one.Index > after && isEarliest {
			first = one.Index
		}
	}
	return first
}

// ReceivedCount returns how many messages this device has only from a prologue.
func (p *Prologue) ReceivedCount() (n uint64) {
	for _, id := range p.stored.Received {
		if p.contents.aside.events.has(id) {
			n++
		}
	}
	return n
}
