// Package push decides which closed browsers a chat's server wakes, and what each push says (spec/server.md#pushes).
// Package internal/push/wake sends the pushes.
//
// Pushes is the server's side:
//
//	push.go           when a push is due
//	subscribers.go    the browsers that it can wake
//	people.go         what their people have read and muted
//	counts.go         the unread messages of each browser
//	guests.go         pushes for a join
//	ring.go           pushes for a call
//	notifications.go  the body of a push
//	wake.go           a push and its result, as the caller sees them
//
// Memos is a member's side:
//
//	memos.go          its subscription, and its messages that need a push
//	reports.go        what its user has read, muted and deleted
//
// Both have a part in excerpts.go, the texts that authors seal for a push, in mentions.go, whom a message is for, and in
// results.go, the responses of the push services.
package push

import (
	"bytes"
	"encoding/json"
	"iter"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// valuePushes is the key of a server's subscribers and the pushes that it owes, as JSON.
var valuePushes = storekey.NewChat("server pushes", storekey.OfDevice, storekey.KeptOnRejoin)

// How long an open browser has to acknowledge a message before it gets a push, in ms.
const (
	ackTimeout       = 3_000 // a hidden page has to wait for the author's letter
	mailedAckTimeout = 2_000 // that letter is posted
	// linkedStepTimeout is how long a linked browser has for a step. One that is closed sooner gets a push.
	linkedStepTimeout = 10_000
)

const (
	// pushTTL is for how long after its reason a push is tried, in ms.
	pushTTL = 24 * 3_600_000
	// inviteInterval is the least time between two invitations that end a browser's pause, in ms.
	inviteInterval = 5 * 60_000
)

// marks has a sequence number for each author.
type marks map[demes.DeviceID]uint64

// raise sets an author's mark to seq if that is higher, and reports whether it was.
func (m *marks) raise(author demes.DeviceID, seq uint64) bool {
	if seq <= (*m)[author] {
		return false
	}
	if *m == nil {
		*m = marks{}
	}
	(*m)[author] = seq
	return true
}

// Pushes decides which browsers a server wakes, and when (spec/server.md#pushes). The caller sends the pushes of
// DrainWakes, and reports each to Finished.
type Pushes struct {
	facts  *session.Facts
	roster *session.Roster
	peers  *session.Peers
	out    *session.Turn

	stored struct {
		Subscribers map[demes.DeviceID]*subscriber
		Guests      map[demes.DeviceID]*Guest `json:",omitempty"`
		Seen        marks                     // a message wakes once, by whichever route it comes first
		Mentioned   marks                     `json:",omitempty"` // so does a mention
		Authors     []demes.DeviceID          `json:",omitempty"` // by their last message, oldest first
		Counted     counted                   `json:",omitempty"`
		People      map[string]reports        `json:",omitempty"` // by account
	}
	isDirty        bool
	version        int // changes with Boxes and Lasting, apart from the log
	resultsVersion int // changes with Results
	revision       int // changes with anything that is stored
	elsewhere      func(demes.DeviceID) Lasting
	due            []Wake

	excerpts map[demes.DeviceID]*wire.Excerpts // each author's newest, while a push may need it
	ringing  marks                             // each caller's last call that has rung
	outdated map[demes.DeviceID]bool           // the members who need a new offer
}

// NewPushes returns the pushes of a chat. There are none on a device that is no server.
func NewPushes(facts *session.Facts, roster *session.Roster, peers *session.Peers, out *session.Turn) *Pushes {
	p := &Pushes{facts: facts, roster: roster, peers: peers, out: out}
	p.excerpts, p.ringing, p.outdated = map[demes.DeviceID]*wire.Excerpts{}, marks{}, map[demes.DeviceID]bool{}
	p.stored.Subscribers, p.stored.Guests, p.stored.Seen = map[demes.DeviceID]*subscriber{}, map[demes.DeviceID]*Guest{}, marks{}
	p.stored.Counted, p.stored.People = counted{}, map[string]reports{}
	return p
}

// Restore loads the stored subscribers.
func (p *Pushes) Restore(values journal.Values) {
	_ = json.Unmarshal(values[valuePushes], &p.stored) // browsers repeat what is missing
}

// Step handles a memo from a device's push box.
func (p *Pushes) Step(from demes.DeviceID, raw []byte) {
	memo := &wire.PushMemo{}
	if p.roster.IsOut(from) || wire.Unmarshal(raw, memo) != nil {
		return
	}
	p.deleteGuest(from)
	p.subscribe(from, memo, p.facts.State().Members[from].IsBrowser())
	p.RecordOpen(from)
	p.recordReport(from, memo)
	for _, seq := range memo.GetEarlier()[:min(len(memo.GetEarlier()), maxEarlier)] {
		p.addMessage(demes.EventID{Device: from, Seq: seq}, mailedAckTimeout)
	}
	p.addMessage(demes.EventID{Device: from, Seq: memo.GetMessage()}, mailedAckTimeout)
	p.addExcerpts(from, memo.GetExcerpts())
	for _, mention := range memo.GetMentions()[:min(len(memo.GetMentions()), maxMentions)] {
		p.addMention(from, mention)
	}
	for _, deleted := range memo.GetDeleted()[:min(len(memo.GetDeleted()), maxDeleted)] {
		p.deleteMessage(from, wire.GetRef(deleted))
	}
	for _, voter := range memo.GetAwaited() {
		if wire.Device(voter) != from {
			p.await(wire.Device(voter), from, memo.GetAwaitedForJoin())
		}
	}
	for at, invited := range memo.GetInvited() {
		one := invitation{By: from}
		if at < len(memo.GetInvitedTo()) {
			one.Chat = demes.ChatID(wire.HashOf(memo.GetInvitedTo()[at]))
		}
		if wire.Device(invited) != from {
			p.invite(wire.Device(invited), one)
		}
	}
	if memo.GetTest() {
		p.test(from)
	}
}

// invite schedules a push to a member for whom another waits in another chat. That has a rate limit of its own.
func (p *Pushes) invite(d demes.DeviceID, one invitation) {
	s, now := p.stored.Subscribers[d], p.facts.Now().Wall
	if s == nil || s.blocks(p.facts.State().AccountOf(one.By)) {
		return
	}
	if now-s.InvitedAt >= inviteInterval {
		s.InvitedAt, s.PausedUntil = now, 0
	}
	s.Invitations = slices.DeleteFunc(s.Invitations, func(old invitation) bool { return old.By == one.By })
	s.Invitations = append(s.Invitations, one)
	p.schedule(s, ackTimeout)
}

// await schedules a push to a member, on behalf of another whose change waits for it.
func (p *Pushes) await(d, by demes.DeviceID, isForJoin bool) {
	if !p.refusesSteps(d) {
		p.awaitDespiteMute(d, by, isForJoin)
	}
}

// refusesSteps reports whether a device's person has muted the chat. A step is for one person, as a mention is.
func (p *Pushes) refusesSteps(d demes.DeviceID) bool {
	return p.muteOf(d).silencesMentions(p.facts.Now().Wall)
}

func (p *Pushes) awaitDespiteMute(d, by demes.DeviceID, isForJoin bool) {
	if s := p.stored.Subscribers[d]; s != nil && !s.IsLimited {
		s.AwaitedBy[by] = true
		s.IsForJoin = s.IsForJoin || isForJoin
		p.schedule(s, ackTimeout)
	}
}

// RecordOpen ends the rate limit of a browser that is running, and the pushes for its steps.
func (p *Pushes) RecordOpen(d demes.DeviceID) {
	p.planReminders(d)
	s := p.stored.Subscribers[d]
	if s != nil {
		s.updates = nil
		p.isDirty = p.isDirty || s.CorrectedAt != 0
		s.CorrectedAt, s.IsReadElsewhere = 0, false // its page counts for itself
		p.deleteMentions(s, mention.isEdit)         // no memo acknowledges an edit
	}
	if s == nil || s.PausedUntil == 0 && !s.hasStep() {
		return
	}
	s.clearSteps()
	s.PausedUntil, p.isDirty = 0, true
	if s.DueAt != 0 {
		s.DueAt = p.facts.Now().Wall + ackTimeout
	}
}

// AddMessage schedules a push to the subscribers, except the author's own devices.
func (p *Pushes) AddMessage(id demes.EventID) { p.addMessage(id, ackTimeout) }

func (p *Pushes) addMessage(id demes.EventID, timeout int64) {
	if len(p.stored.Subscribers) == 0 && p.elsewhere == nil || id.Seq <= p.stored.Seen[id.Device] {
		return
	}
	state := p.facts.State()
	p.stored.Seen[id.Device], p.isDirty = id.Seq, true
	p.stored.Authors = slices.DeleteFunc(p.stored.Authors, func(d demes.DeviceID) bool { return d == id.Device || !state.IsMember(d) })
	p.stored.Authors = append(p.stored.Authors, id.Device)
	p.inherit(state.AccountOf(id.Device))
	p.stored.Counted[id.Device] = append(p.stored.Counted[id.Device], id.Seq)
	for d, s := range p.stored.Subscribers {
		wantsIt := (!s.IsLimited || s.AwaitsFirst) && !p.isMuted(d)
		canReadIt := state.IsMember(d) && !p.awaitsWelcome(d)
		isNews := state.AccountOf(d) != state.AccountOf(id.Device) && id.Seq > p.readBy(d, id.Device)
		if wantsIt && canReadIt && isNews {
			s.Owed[id.Device] = id.Seq
			p.schedule(s, timeout)
		} else {
			s.Skipped.raise(id.Device, id.Seq)
		}
	}
}

func (p *Pushes) schedule(s *subscriber, timeout int64) {
	s.OwedAt, p.isDirty = p.facts.Now().Wall, true
	s.DueAt = session.Earlier(s.DueAt, s.OwedAt+timeout)
}

// Review drops former members, starts the pushes that are due, and persists what has changed.
func (p *Pushes) Review() {
	p.reviewGuests()
	for _, d := range demes.SortedDevices(p.stored.Subscribers) {
		s := p.stored.Subscribers[d]
		p.pruneMentions(d, s)
		switch {
		case !p.facts.State().IsMember(d) && p.stored.Guests[d] == nil:
			p.unsubscribe(d)
		case s.DueAt != 0 && s.underWay == nil:
			p.advance(d, s)
		}
	}
	p.pruneExcerpts()
	if p.isDirty {
		p.pruneCounted()
		p.pruneReports()
		p.revision++
		value, _ := json.Marshal(p.stored) // never fails
		p.out.Put(valuePushes, value)
		p.isDirty = false
	}
}

// isBarred reports whether nothing of a device may wake a subscriber.
func (p *Pushes) isBarred(s *subscriber, by demes.DeviceID) bool {
	return p.roster.IsOut(by) || s.blocks(p.facts.State().AccountOf(by))
}

// advance cancels a push that has lost its reasons, or starts it if it is due.
func (p *Pushes) advance(d demes.DeviceID, s *subscriber) {
	now, subscription := p.facts.Now().Wall, s.decode()
	isBarred := func(by demes.DeviceID) bool { return p.isBarred(s, by) }
	maps.DeleteFunc(s.Owed, func(by demes.DeviceID, seq uint64) bool {
		return seq <= s.countsAfter(by) || isBarred(by) || s.rung.covers(by, seq)
	})
	maps.DeleteFunc(s.AwaitedBy, func(by demes.DeviceID, _ bool) bool { return isBarred(by) })
	s.Invitations = slices.DeleteFunc(s.Invitations, func(one invitation) bool { return isBarred(one.By) })
	isLinked := p.peers.IsConnected(d)
	if isLinked {
		s.Call = nil // its page shows the call
	}
	if isLinked && now >= s.OwedAt+linkedStepTimeout {
		s.clearSteps()
	}
	isStale := now-s.OwedAt > pushTTL || s.nextAt()-now > pushTTL // or the clock was set back
	isOut := p.roster.IsOut(d) && !s.IsAnswered
	isUnreachable := isOut || subscription == nil
	if isStale {
		s.PausedUntil, s.RetryAt = 0, 0
	}
	switch {
	case isStale || isUnreachable || !s.isOwed():
		s.cancel()
		p.isDirty = true
	case s.nextAt() > now:
	case isLinked && len(s.Owed) == 0 && !s.owesMention():
		s.DueAt = s.OwedAt + linkedStepTimeout
	default:
		p.start(d, s, subscription)
	}
}

// Deadline returns the time of the next push, in monotonic ms, or 0 if there is none.
func (p *Pushes) Deadline() (at int64) {
	now := p.facts.Now()
	for _, s := range p.stored.Subscribers {
		if s.DueAt != 0 && s.underWay == nil {
			at = session.Earlier(at, max(1, now.Mono+s.nextAt()-now.Wall))
		}
	}
	for _, g := range p.stored.Guests {
		if due := session.Earlier(g.RemindAt, g.WelcomeAt); due != 0 {
			at = session.Earlier(at, max(1, now.Mono+due-now.Wall))
		}
	}
	return at
}

// DrainWakes returns the pushes that should be sent now.
func (p *Pushes) DrainWakes() []Wake {
	due := p.due
	p.due = nil
	return due
}

// DrainOutdated returns the members who need a new offer since the last call.
func (p *Pushes) DrainOutdated() []demes.DeviceID {
	outdated := demes.SortedDevices(p.outdated)
	clear(p.outdated)
	return outdated
}

// AddToOffer adds a device's push box to an offer, with the state of its subscription.
func (p *Pushes) AddToOffer(d demes.DeviceID, offer *wire.ServerOffer) {
	box := p.boxOf(d)
	offer.PushBox = box[:]
	offer.ExcerptKeys = p.excerptKeysFor(d)
	if seq := p.ringing[d]; seq != 0 {
		offer.Ringing = wire.PutRef(demes.EventID{Device: d, Seq: seq})
	}
	delete(p.outdated, d)
	if s := p.stored.Subscribers[d]; s != nil {
		hash, settings := demes.Sum(s.Subscription), s.Settings
		offer.Subscription, offer.Lapsed = hash[:], s.HasLapsed
		offer.LastPush, offer.PushSettings = s.Last.encode(), settings[:]
	}
}

func (p *Pushes) boxOf(d demes.DeviceID) demes.Hash {
	return wire.PushBox(p.facts.Config().Key, p.facts.ChatID(), d)
}

// Version changes whenever Boxes or Lasting may change without the log.
func (p *Pushes) Version() int { return p.version }

// Boxes returns the secrets of the members' push boxes, and of the boxes in which guests ask or wait.
func (p *Pushes) Boxes(invites iter.Seq[[32]byte]) (all []demes.Hash) {
	for d := range p.facts.State().Members {
		all = append(all, p.boxOf(d))
	}
	for key := range invites {
		all = append(all, wire.InviteSecret(p.facts.ChatID(), key[:]))
	}
	for _, g := range p.stored.Guests {
		all = append(all, g.Box)
	}
	for _, s := range p.stored.Subscribers {
		if s.ReturnKey != nil {
			all = append(all, wire.ReturnSecrets(s.ReturnKey, p.facts.Now().Wall)...)
		}
	}
	slices.SortFunc(all, func(a, b demes.Hash) int { return bytes.Compare(a[:], b[:]) })
	return slices.Compact(all)
}

// OwnerOf returns the member whose push box has a secret.
func (p *Pushes) OwnerOf(box demes.Hash) (demes.DeviceID, bool) {
	for d := range p.facts.State().Members {
		if p.boxOf(d) == box {
			return d, true
		}
	}
	return demes.DeviceID{}, false
}
