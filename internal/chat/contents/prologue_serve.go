package contents

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// prologueIndex is the From and To of a request for the prologue and of its response. No log reaches it, so earlier
	// releases ignore them.
	prologueIndex = pendingIndex - 1

	// maxAloneMessages limits the founder's messages in a prologue, because set-aside messages are listed in one page.
	maxAloneMessages = 200
	// maxAloneEntries limits the log entries that are scanned for them, because the chat is blocked meanwhile.
	maxAloneEntries = 2_000
	// maxPrologueImports is how many shared imports a chat lists.
	maxPrologueImports = 20
	// maxPrologueEvents allows one edit for each message.
	maxPrologueEvents = 2 * (maxAloneMessages + maxPrologueImports)
	// maxPrologueBytes lets a prologue fit into a frame and into an enclosure.
	maxPrologueBytes = 1 << 20
)

// recordImport persists that a settled message shares an import, so that the log need not be searched for it.
func (p *Prologue) recordImport(e *demes.Event) {
	if !wire.IsImport(e.Plain) || slices.Contains(p.stored.Imports, e.ID) {
		return
	}
	imports := slices.DeleteFunc(p.stored.Imports, func(id demes.EventID) bool { return p.contents.tombstoneOf(id) != nil })
	imports = append(imports, e.ID)
	p.stored.Imports = imports[max(len(imports)-maxPrologueImports, 0):]
	p.save()
}

// isComplete reports whether this device has the whole prologue.
func (p *Prologue) isComplete() bool {
	hasBeginning := p.facts.Log().First() <= 1 || p.stored.Complete
	return hasBeginning && p.contents.ClearedIndex() == 0 && !p.isFetching()
}

// isFetching reports whether contents are still to arrive, which may be a part of the prologue or delete one.
func (p *Prologue) isFetching() bool {
	return p.contents.waitingFrom != 0 || !p.contents.fetcher.noKeys.Empty()
}

// IsOwedTo reports whether a guest is entitled to the prologue, and that may have messages.
func (p *Prologue) IsOwedTo(guest demes.DeviceID) bool {
	return p.isGrantedTo(guest) && (!p.isComplete() || len(p.messagesBelow(p.facts.State().MayReadFrom(guest))) > 0)
}

// Audience returns the members who are entitled to the prologue and, if there are any, its messages.
func (p *Prologue) Audience() (guests []demes.DeviceID, messages []demes.EventID) {
	guests = slices.DeleteFunc(demes.SortedDevices(p.facts.State().Members), func(d demes.DeviceID) bool { return !p.isGrantedTo(d) })
	if len(guests) == 0 {
		return nil, nil
	}
	for _, entry := range p.candidates() {
		messages = append(messages, entry.Event.ID)
	}
	return guests, messages
}

// ForMail returns the prologue for an enclosure. It returns nil if the member is not entitled or this device has only
// a part: the first enclosure keeps all other members from answering.
func (p *Prologue) ForMail(to demes.DeviceID) *wire.Prologue {
	if !p.isGrantedTo(to) || !p.isComplete() {
		return nil
	}
	return p.build(to)
}

// queueRequest records that a member has requested the prologue.
func (p *Prologue) queueRequest(from demes.DeviceID) {
	if p.requesters == nil {
		p.requesters = map[demes.DeviceID]bool{}
	}
	p.requesters[from] = true
}

// respond sends the prologue to the entitled members among those that have requested it.
func (p *Prologue) respond() {
	if len(p.requesters) == 0 || p.isFetching() {
		return
	}
	for _, d := range demes.SortedDevices(p.requesters) {
		if p.isGrantedTo(d) {
			response := &wire.Revealed{From: prologueIndex, To: prologueIndex, Contents: []*wire.Content{{Plain: wire.Marshal(p.build(d))}}}
			p.peers.Send(d, &wire.Frame{Kind: &wire.Frame_Revealed{Revealed: response}})
		}
	}
	p.requesters = nil
}

// build returns the part of the prologue that this device has, from before a member joined. Within the limits,
// imports take precedence, then the oldest messages, and then their states.
func (p *Prologue) build(to demes.DeviceID) *wire.Prologue {
	since := p.facts.State().MayReadFrom(to)
	messages := p.messagesBelow(since)
	encoded, room := make([][]*wire.PrologueEvent, len(messages)), maxPrologueBytes
	take := func(imports bool, limit int) {
		for i, entry := range messages {
			if limit == 0 || wire.IsImport(entry.Event.Plain) != imports {
				continue
			}
			events := p.withLastEdit(entry.Event, since)
			if size := len(wire.Marshal(&wire.Prologue{Events: events})); size <= room {
				encoded[i], room, limit = events, room-size, limit-1
			}
		}
	}
	take(true, maxPrologueImports)
	take(false, maxAloneMessages)
	var included []journal.Entry
	for i, entry := range messages {
		if encoded[i] != nil {
			included = append(included, entry)
		}
	}
	response := &wire.Prologue{Events: slices.Concat(encoded...), Complete: p.isComplete(), Below: since}
	p.addStates(response, included, room)
	return response
}

// messagesBelow returns the messages of the prologue that settled below an index and may be passed on.
func (p *Prologue) messagesBelow(index uint64) []journal.Entry {
	return slices.DeleteFunc(p.candidates(), func(entry journal.Entry) bool { return entry.Index >= index || !p.mayPassOn(entry) })
}

// candidates returns the stored messages that belong to the prologue, oldest first and each once.
func (p *Prologue) candidates() []journal.Entry {
	entries := p.writtenAlone()
	for _, id := range slices.Concat(p.stored.Received, p.stored.Imports) {
		isListed := slices.ContainsFunc(entries, func(entry journal.Entry) bool { return entry.Event.ID == id })
		if isListed {
			continue
		}
		entry := p.contents.findEvent(id)
		if entry.Event == nil {
			continue
		}
		// After a rollback, another event may have the id.
		isReceived := p.contents.aside.isAside(entry) && p.has(id)
		if isReceived || entry.Index != 0 && wire.IsImport(entry.Event.Plain) {
			entries = append(entries, entry)
		}
	}
	return entries
}

// has reports whether a message came with a prologue.
func (p *Prologue) has(id demes.EventID) bool { return slices.Contains(p.stored.Received, id) }

// writtenAlone returns the messages that settled before the founder's first guest was added. It returns none if this
// device lacks the beginning of the log.
func (p *Prologue) writtenAlone() (messages []journal.Entry) {
	founder := p.founder()
	isGuest := func(join *wire.JoinBody) bool {
		return demes.AccountID(wire.HashOf(join.GetCert().GetAccount())) != founder
	}
	for next := uint64(1); next <= maxAloneEntries; {
		entries, _ := p.facts.Store().From(p.facts.ChatID(), next, ExpireBatch) // an error ends the chat
		if len(entries) == 0 {
			break
		}
		for _, entry := range entries {
			if entry.Index != next { // a guest may have joined in the gap
				return messages
			}
			next++
			switch e := entry.Event; {
			case e == nil || entry.Void != "":
			case e.Kind == demes.KindCommit && slices.ContainsFunc(joinsIn(e), isGuest):
				return messages
			case e.Kind == demes.KindMessage:
				messages = append(messages, entry)
			}
		}
	}
	return messages
}

// mayPassOn reports whether a message is readable, shown to all members, and not deleted. The message of a call is
// left out.
func (p *Prologue) mayPassOn(entry journal.Entry) bool {
	c, e := p.contents, entry.Event
	content, err := wire.OpenContent(e, c.timers.unexpiredContent(e))
	if !wire.IsStorable(err) || content.GetActivity().GetCall() != nil || content.GetFallback() {
		return false
	}
	isDeleted := c.IsCleared(entry.Index) || c.views.HasDeletion(e.ID)
	return entry.Void == "" && c.IsAuthorizedEntry(entry) && !isDeleted
}

// withLastEdit encodes a message, followed by its last edit that settled below an index, if it has one.
func (p *Prologue) withLastEdit(message *demes.Event, below uint64) []*wire.PrologueEvent {
	events := []*wire.PrologueEvent{encodeForPrologue(journal.Entry{Event: message}, message)}
	for _, about := range slices.Backward(amends.Open(p.contents.amendsOf(message.ID)...)) {
		isEarlier := about.Index != 0 && about.Index < below
		if isEarlier && about.Says.GetEdit() != "" && p.contents.isAuthorized(about, message.ID) {
			return append(events, encodeForPrologue(about.Entry, message))
		}
	}
	return events
}

// encodeForPrologue encodes a message or one of its amends, which expires with the message at the latest.
func encodeForPrologue(entry journal.Entry, message *demes.Event) *wire.PrologueEvent {
	e := entry.Event
	return &wire.PrologueEvent{
		Event: &wire.Event{Body: e.Body, Signature: e.Signature}, Plain: e.Plain, Index: entry.Index,
		ExpiresMs: session.Earlier(e.ExpiresMs, message.ExpiresMs),
	}
}
