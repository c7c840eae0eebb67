package contents

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// IsWanted reports whether this device still requests the prologue.
func (p *Prologue) IsWanted() bool {
	return p.isMissing() && !slices.ContainsFunc(p.responses, (*wire.Prologue).GetComplete)
}

// isMissing reports whether this device waits for the prologue. A user who has cleared the history wants none.
func (p *Prologue) isMissing() bool {
	return p.facts.Now().Wall < p.stored.WantedUntil && p.contents.ClearedIndex() == 0
}

// Continue sends the requests and responses that are due, and stores a prologue that has arrived. Pass hasHistory as
// false while this device is still fetching the history.
func (p *Prologue) Continue(hasHistory bool) {
	if !hasHistory || !p.facts.IsDurable() { // the log is read from the disk
		return
	}
	p.respond()
	// Only one response is stored in a turn, because it is compared with the events and contents on the disk.
	if unstored := p.out.BatchSoFar(); len(p.responses) > 0 && (unstored == nil || len(unstored.Events)+len(unstored.Contents) == 0) {
		p.store(p.responses[0])
		p.responses = p.responses[1:]
	}
	p.request()
}

// request asks each connected member for the prologue, once per connection.
func (p *Prologue) request() {
	me := p.facts.State().Members[p.facts.Self()]
	if !p.IsWanted() || me == nil {
		return
	}
	if p.requested == nil {
		p.requested = map[demes.DeviceID]int64{}
	}
	for _, d := range p.peers.ConnectedMembers() {
		connection := p.peers.Peer(d).Since()
		last, wasAsked := p.requested[d]
		knowsOfJoin := p.peers.SettledBy(d) >= me.SinceIndex
		if !knowsOfJoin || wasAsked && last == connection {
			continue
		}
		p.requested[d] = connection
		p.peers.Send(d, &wire.Frame{Kind: &wire.Frame_RevealAsk{RevealAsk: &wire.RevealAsk{From: prologueIndex, To: prologueIndex}}})
	}
}

// handleRevealed queues the prologue in a member's response.
func (p *Prologue) handleRevealed(from demes.DeviceID, m *wire.Revealed) error {
	if _, wasAsked := p.requested[from]; !wasAsked || len(m.GetContents()) != 1 {
		return nil
	}
	response := &wire.Prologue{}
	if err := wire.Unmarshal(m.GetContents()[0].GetPlain(), response); err != nil {
		return fmt.Errorf("prologue from %s: %w", from.Short(), err)
	}
	p.Receive(response)
	return nil
}

// maxQueuedPrologues limits the responses that wait to be stored. A member that is dropped is asked again on its next
// connection.
const maxQueuedPrologues = 16

// Receive queues a prologue that a member has sent, if this device wants one. It may be nil.
func (p *Prologue) Receive(response *wire.Prologue) {
	isValid := response != nil && len(response.GetEvents()) <= maxPrologueEvents && len(response.GetStates()) <= maxPrologueEvents
	if isValid && p.IsWanted() && len(p.responses) < maxQueuedPrologues {
		p.responses = append(p.responses, response)
	}
}

// store sets aside the valid events of a response that this device lacks. They are displayed before its first
// message.
func (p *Prologue) store(response *wire.Prologue) {
	if !p.isMissing() {
		return
	}
	at := anchor{index: 1, position: p.positionAtJoin()}
	var messages []demes.EventID
	for _, one := range response.GetEvents() {
		e := p.verify(one)
		switch {
		case e == nil:
		case e.Kind == demes.KindMessage && p.mayContain(e):
			p.setAside(e, at, one.GetExpiresMs())
			messages = append(messages, e.ID)
		case isEdit(wire.AmendIn(e.Plain)) && slices.Contains(messages, wire.GetRef(wire.AmendIn(e.Plain).GetTarget())):
			p.setAside(e, p.anchorOfAmend(one), one.GetExpiresMs())
		}
	}
	p.recordCerts(response.GetCerts())
	hasAllStates := p.storeStates(response, messages)
	p.stored.Complete = p.stored.Complete || response.GetComplete()
	retryGivesNoMore := response.GetKnowsStates() && p.endsAtJoin(response)
	if response.GetComplete() && (hasAllStates || retryGivesNoMore) {
		p.stored.WantedUntil = 0
	}
	p.save()
}

// positionAtJoin returns the position of the last message from before this device's person joined.
func (p *Prologue) positionAtJoin() uint64 {
	for from := p.facts.State().MayReadFrom(p.facts.Self()); ; {
		entries, _ := p.facts.Store().From(p.facts.ChatID(), from, ExpireBatch) // an error ends the chat
		if len(entries) == 0 {
			return p.facts.State().Position
		}
		for _, entry := range entries {
			if entry.Position != 0 {
				return entry.Position - 1
			}
			from = entry.Index + 1
		}
	}
}

// verify returns the event with its plaintext, or nil unless it is a genuine, settled event of this chat.
func (p *Prologue) verify(one *wire.PrologueEvent) *demes.Event {
	e, err := wire.OpenBody(one.GetEvent().GetBody(), one.GetEvent().GetSignature())
	if err != nil || len(one.GetPlain()) > demes.MaxMessagePayload {
		return nil
	}
	if e.Chat != p.facts.ChatID() || !e.Kind.HasContent() || !p.hasSettled(e.ID) {
		return nil
	}
	_, err = wire.OpenContent(e, one.GetPlain())
	if !wire.IsStorable(err) {
		return nil
	}
	e.Plain = one.GetPlain()
	return e
}

// mayContain reports whether a message can belong to the prologue.
func (p *Prologue) mayContain(e *demes.Event) bool {
	author := p.roster.PersonOf(e.ID.Device) // the state does not name the account of a device that is gone
	return wire.IsImport(e.Plain) || author == p.founder() || author == demes.AccountID{}
}

// hasSettled reports whether the state says that an event with this id has settled.
func (p *Prologue) hasSettled(id demes.EventID) bool {
	if member := p.facts.State().Members[id.Device]; member != nil {
		return id.Seq <= member.LastSeq
	}
	return id.Seq <= p.facts.State().Gone[id.Device].LastSeq
}

// lacks reports whether the content of e is new to this device, and neither deleted since nor by a blocked person.
func (p *Prologue) lacks(e *demes.Event) bool {
	c := p.contents
	// The log of an earlier membership may have the event from after the user left, without its content.
	stored := c.findEvent(e.ID).Event
	isNew := stored == nil || stored.Plain == nil && stored.Hash == e.Hash
	if c.aside.events.has(e.ID) || !isNew {
		return false
	}
	isFull := e.Kind == demes.KindMessage && len(p.stored.Received) >= maxAloneMessages+maxPrologueImports
	return !isFull && c.tombstoneOf(e.ID) == nil && !IsDiscarded(c.discardIfBlocked(e, e.Plain))
}

// setAside stores a verified event of the prologue, and notifies the UI. An event that is set aside already only
// moves to the anchor.
func (p *Prologue) setAside(e *demes.Event, at anchor, expiresMs int64) {
	c := p.contents
	if c.aside.events.has(e.ID) {
		c.aside.events.add(e.ID, at, nil)
		c.aside.events.changed = true
	}
	if p.storeAside(e, at, expiresMs) {
		p.stored.Received = append(p.stored.Received, e.ID)
	}
}

// storeAside stores a verified event outside the log, and reports whether it is a new message.
func (p *Prologue) storeAside(e *demes.Event, at anchor, expiresMs int64) bool {
	c, b := p.contents, p.out.Batch()
	if !p.lacks(e) {
		return false
	}
	if c.findEvent(e.ID).Event == nil {
		b.Events = append(b.Events, e)
		c.aside.events.add(e.ID, at, nil)
		c.aside.events.changed = true
	}
	c.Save(e, e.Plain)
	c.timers.expire(e, expiresMs)
	if target := targetOf(e); target != nil && isEdit(wire.AmendIn(e.Plain)) {
		c.unindexReplacedText(*target, version{e.ID, at.index})
	}
	if e.Kind != demes.KindMessage {
		return false
	}
	if c.currentText(e.ID).event != e.ID { // it was edited after this device joined
		b.Outdated = append(b.Outdated, e.ID)
	}
	p.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: e.ID})
	return true
}
