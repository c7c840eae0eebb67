package server

import (
	"bytes"
	"encoding/json"
	"iter"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/waking"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// valuePushes is the key of a server's subscribers and the pushes that it owes, as JSON.
var valuePushes = storekey.NewChat("server pushes", storekey.NotInBackup, storekey.KeptOnRejoin)

// How long an open browser has to acknowledge a message before it gets a push, in ms.
const (
	ackTimeout       = 3_000 // a hidden page has to wait for the author's letter
	mailedAckTimeout = 2_000 // that letter is posted
	// linkedStepTimeout is how long a linked browser has for a step. One that is closed sooner gets a push.
	linkedStepTimeout = 10_000
)

// marks has a sequence number for each author.
type marks map[demes.DeviceID]uint64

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
	}
	isDirty   bool
	version   int // changes with Boxes and Lasting, apart from the log
	elsewhere func(demes.DeviceID) Lasting
	due       []waking.Wake
}

// NewPushes returns the pushes of a chat. There are none on a device that is no server.
func NewPushes(facts *session.Facts, roster *session.Roster, peers *session.Peers, out *session.Turn) *Pushes {
	p := &Pushes{facts: facts, roster: roster, peers: peers, out: out}
	p.stored.Subscribers, p.stored.Guests, p.stored.Seen = map[demes.DeviceID]*subscriber{}, map[demes.DeviceID]*Guest{}, marks{}
	return p
}

// Restore loads the stored subscribers.
func (p *Pushes) Restore(values journal.Values) {
	_ = json.Unmarshal(values[valuePushes], &p.stored) // browsers repeat what is missing
}

// Step handles a note from a device's push box.
func (p *Pushes) Step(from demes.DeviceID, raw []byte) {
	note := &wire.PushNote{}
	if p.roster.IsOut(from) || wire.Unmarshal(raw, note) != nil {
		return
	}
	p.deleteGuest(from)
	p.subscribe(from, note, p.facts.State().Members[from].IsBrowser())
	p.RecordOpen(from)
	p.addMessage(demes.EventID{Device: from, Seq: note.GetMessage()}, mailedAckTimeout)
	for _, voter := range note.GetAwaited() {
		if wire.Device(voter) != from {
			p.await(wire.Device(voter), from)
		}
	}
	for _, invited := range note.GetInvited() {
		if wire.Device(invited) != from {
			p.invite(wire.Device(invited), from)
		}
	}
}

// invite schedules a push to a member for whom another waits in another chat. That has a rate limit of its own.
func (p *Pushes) invite(d, by demes.DeviceID) {
	s, now := p.stored.Subscribers[d], p.facts.Now().Wall
	if s == nil || s.blocks(p.facts.State().AccountOf(by)) {
		return
	}
	if now-s.InvitedAt >= waking.Interval {
		s.InvitedAt, s.PausedUntil = now, 0
	}
	if !slices.Contains(s.InvitedBy, by) {
		s.InvitedBy = append(s.InvitedBy, by)
	}
	p.schedule(s, ackTimeout)
}

// await schedules a push to a member, on behalf of another whose change waits for it.
func (p *Pushes) await(d, by demes.DeviceID) {
	if s := p.stored.Subscribers[d]; s != nil && !s.IsLimited {
		s.AwaitedBy[by] = true
		p.schedule(s, ackTimeout)
	}
}

// RecordOpen ends the rate limit of a browser that is running, and the pushes for its steps.
func (p *Pushes) RecordOpen(d demes.DeviceID) {
	p.planReminders(d)
	s := p.stored.Subscribers[d]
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
	p.inherit(state.AccountOf(id.Device))
	for d, s := range p.stored.Subscribers {
		wantsIt := !s.IsLimited || s.AwaitsFirst
		if wantsIt && state.IsMember(d) && state.AccountOf(d) != state.AccountOf(id.Device) && !p.awaitsWelcome(d) {
			s.Owed[id.Device] = id.Seq
			p.schedule(s, timeout)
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
		switch {
		case !p.facts.State().IsMember(d) && p.stored.Guests[d] == nil:
			p.unsubscribe(d)
		case s.DueAt != 0 && !s.isUnderWay:
			p.advance(d, s)
		}
	}
	if p.isDirty {
		value, _ := json.Marshal(p.stored) // never fails
		p.out.Put(valuePushes, value)
		p.isDirty = false
	}
}

// advance cancels a push that has lost its reasons, or starts it if it is due.
func (p *Pushes) advance(d demes.DeviceID, s *subscriber) {
	now, subscription := p.facts.Now().Wall, &wire.Subscription{}
	isBarred := func(by demes.DeviceID) bool { return p.roster.IsOut(by) || s.blocks(p.facts.State().AccountOf(by)) }
	maps.DeleteFunc(s.Owed, func(by demes.DeviceID, seq uint64) bool { return seq <= s.Held[by] || isBarred(by) })
	maps.DeleteFunc(s.AwaitedBy, func(by demes.DeviceID, _ bool) bool { return isBarred(by) })
	s.InvitedBy = slices.DeleteFunc(s.InvitedBy, isBarred)
	isLinked := p.peers.IsConnected(d)
	if isLinked && now >= s.OwedAt+linkedStepTimeout {
		s.clearSteps()
	}
	isStale := now-s.OwedAt > waking.TTL || s.nextAt()-now > waking.TTL // or the clock was set back
	isOut := p.roster.IsOut(d) && !s.IsAnswered
	isUnreachable := s.HasLapsed || isOut || wire.Unmarshal(s.Subscription, subscription) != nil
	if isStale {
		s.PausedUntil, s.RetryAt = 0, 0
	}
	switch {
	case isStale || isUnreachable || len(s.Owed) == 0 && !s.hasStep():
		s.cancel()
		p.isDirty = true
	case s.nextAt() > now:
	case isLinked && len(s.Owed) == 0:
		s.DueAt = s.OwedAt + linkedStepTimeout
	default:
		s.isUnderWay = true
		p.due = append(p.due, waking.Wake{To: d, Subscription: subscription, Step: p.stepOf(d, s)})
	}
}

// stepOf returns what a push is for. An invitation has a message behind it.
func (p *Pushes) stepOf(d demes.DeviceID, s *subscriber) waking.Step {
	switch {
	case s.IsAnswered && !s.IsLimited && p.facts.State().IsMember(d):
		return waking.StepAdmitted
	case s.IsAnswered && !s.IsLimited:
		return waking.StepAnswered
	case len(s.AwaitedBy) > 0 && len(s.Owed)+len(s.InvitedBy) == 0:
		return waking.StepAwaited
	}
	return ""
}

// Deadline returns the time of the next push, in monotonic ms, or 0 if there is none.
func (p *Pushes) Deadline() (at int64) {
	now := p.facts.Now()
	for _, s := range p.stored.Subscribers {
		if s.DueAt != 0 && !s.isUnderWay {
			at = session.Earlier(at, max(1, now.Mono+s.nextAt()-now.Wall))
		}
	}
	for _, g := range p.stored.Guests {
		if g.RemindAt != 0 {
			at = session.Earlier(at, max(1, now.Mono+g.RemindAt-now.Wall))
		}
	}
	return at
}

// DrainWakes returns the pushes that should be sent now.
func (p *Pushes) DrainWakes() []waking.Wake {
	due := p.due
	p.due = nil
	return due
}

// Finished records the outcome of a push.
func (p *Pushes) Finished(wake waking.Wake, result waking.Result) {
	s, now := p.stored.Subscribers[wake.To], p.facts.Now().Wall
	if s == nil || !s.isUnderWay || wake.CallBeganMs != 0 { // a call's push is of no use later, and starts no pause
		return
	}
	s.isUnderWay, p.isDirty = false, true
	if result.RetryInMs > 0 {
		s.RetryAt = now + result.RetryInMs
		return
	}
	s.HasLapsed, s.PausedUntil = result.IsGone, now+waking.Interval
	s.AwaitsFirst = s.AwaitsFirst && len(s.Owed) == 0
	s.cancel()
	if result.IsGone {
		p.version++
	}
}

// describe adds a device's push box to an offer, with the state of its subscription.
func (p *Pushes) describe(d demes.DeviceID, offer *wire.ServerOffer) {
	box := p.boxOf(d)
	offer.PushBox, offer.WakesForSteps = box[:], true
	if s := p.stored.Subscribers[d]; s != nil {
		hash := demes.Sum(s.Subscription)
		offer.Subscription, offer.Lapsed = hash[:], s.HasLapsed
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
