package server

import (
	"encoding/json"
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
)

// marks has a sequence number for each author.
type marks map[demes.DeviceID]uint64

// subscriber is a browser that wants pushes. Times are Unix ms.
type subscriber struct {
	Subscription []byte
	HasLapsed    bool
	Blocked      []demes.AccountID
	Held         marks
	Owed         marks                   // the messages that need a push
	AwaitedBy    map[demes.DeviceID]bool // the members who wait for its vote
	OwedAt       int64                   // of the newest reason
	DueAt        int64                   // 0: no push is owed
	PausedUntil  int64                   // by the rate limit
	RetryAt      int64

	isUnderWay bool
	rung       ringing
}

// Pushes decides which browsers a server wakes, and when (spec/server.md#pushes). The caller sends the pushes of
// DrainWakes, and reports each to Finished.
type Pushes struct {
	facts  *session.Facts
	roster *session.Roster
	out    *session.Turn

	stored struct {
		Subscribers map[demes.DeviceID]*subscriber
		Seen        marks // a message wakes once, by whichever route it comes first
	}
	isDirty bool
	due     []waking.Wake
}

// NewPushes returns the pushes of a chat. There are none on a device that is no server.
func NewPushes(facts *session.Facts, roster *session.Roster, out *session.Turn) *Pushes {
	p := &Pushes{facts: facts, roster: roster, out: out}
	p.stored.Subscribers, p.stored.Seen = map[demes.DeviceID]*subscriber{}, marks{}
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
	p.subscribe(from, note)
	p.addMessage(demes.EventID{Device: from, Seq: note.GetMessage()}, mailedAckTimeout)
	for _, voter := range note.GetAwaited() {
		if wire.Device(voter) != from {
			p.Await(wire.Device(voter), from)
		}
	}
}

// Await schedules a push to a voter, on behalf of the member whose change waits for it.
func (p *Pushes) Await(voter, by demes.DeviceID) {
	if s := p.stored.Subscribers[voter]; s != nil {
		s.AwaitedBy[by], p.isDirty = true, true
		p.schedule(s, ackTimeout)
	}
}

// subscribe stores or deletes a browser's subscription, and records what it holds.
func (p *Pushes) subscribe(d demes.DeviceID, note *wire.PushNote) {
	state, raw := p.facts.State(), note.GetSubscription()
	p.isDirty = true
	if len(raw) == 0 || len(raw) > waking.MaxSubscriptionBytes || !state.Members[d].IsBrowser() {
		delete(p.stored.Subscribers, d)
		return
	}
	s := p.stored.Subscribers[d]
	if s == nil || !slices.Equal(s.Subscription, raw) {
		s = &subscriber{Subscription: raw, Held: marks{}, Owed: marks{}, AwaitedBy: map[demes.DeviceID]bool{}}
		p.stored.Subscribers[d] = s
	}
	s.Blocked = nil
	for _, blocked := range note.GetBlocked() {
		if m := state.Members[wire.Device(blocked)]; m != nil && !slices.Contains(s.Blocked, m.Account) {
			s.Blocked = append(s.Blocked, m.Account)
		}
	}
	for _, mark := range note.GetHeld() {
		if author := wire.Device(mark.GetDevice()); state.IsMember(author) {
			if s.DueAt != 0 && mark.GetSeq() > s.Held[author] { // it is keeping up with a conversation
				s.DueAt = max(s.DueAt, s.OwedAt+ackTimeout)
			}
			s.Held[author] = mark.GetSeq()
		}
	}
	p.RecordOpen(d)
}

// RecordOpen ends the rate limit of a browser that is running, and the calls for its vote.
func (p *Pushes) RecordOpen(d demes.DeviceID) {
	s := p.stored.Subscribers[d]
	if s == nil || s.PausedUntil == 0 && len(s.AwaitedBy) == 0 {
		return
	}
	clear(s.AwaitedBy)
	s.PausedUntil, p.isDirty = 0, true
	if s.DueAt != 0 {
		s.DueAt = p.facts.Now().Wall + ackTimeout
	}
}

// AddMessage schedules a push to the subscribers, except the author's own devices.
func (p *Pushes) AddMessage(id demes.EventID) { p.addMessage(id, ackTimeout) }

func (p *Pushes) addMessage(id demes.EventID, timeout int64) {
	if len(p.stored.Subscribers) == 0 || id.Seq <= p.stored.Seen[id.Device] {
		return
	}
	state := p.facts.State()
	p.stored.Seen[id.Device], p.isDirty = id.Seq, true
	for d, s := range p.stored.Subscribers {
		if state.AccountOf(d) != state.AccountOf(id.Device) {
			s.Owed[id.Device] = id.Seq
			p.schedule(s, timeout)
		}
	}
}

func (p *Pushes) schedule(s *subscriber, timeout int64) {
	s.OwedAt = p.facts.Now().Wall
	s.DueAt = session.Earlier(s.DueAt, s.OwedAt+timeout)
}

// Review drops former members, starts the pushes that are due, and persists what has changed.
func (p *Pushes) Review() {
	for _, d := range demes.SortedDevices(p.stored.Subscribers) {
		s := p.stored.Subscribers[d]
		switch {
		case !p.facts.State().IsMember(d):
			delete(p.stored.Subscribers, d)
			p.isDirty = true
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
	isBarred := func(by demes.DeviceID) bool {
		return p.roster.IsOut(by) || slices.Contains(s.Blocked, p.facts.State().AccountOf(by))
	}
	maps.DeleteFunc(s.Owed, func(by demes.DeviceID, seq uint64) bool { return seq <= s.Held[by] || isBarred(by) })
	maps.DeleteFunc(s.AwaitedBy, func(by demes.DeviceID, _ bool) bool { return isBarred(by) })
	isStale := now-s.OwedAt > waking.TTL || s.nextAt()-now > waking.TTL // or the clock was set back
	isUnreachable := s.HasLapsed || p.roster.IsOut(d) || wire.Unmarshal(s.Subscription, subscription) != nil
	if isStale {
		s.PausedUntil, s.RetryAt = 0, 0
	}
	switch {
	case isStale || isUnreachable || len(s.Owed)+len(s.AwaitedBy) == 0:
		s.cancel()
		p.isDirty = true
	case s.nextAt() <= now:
		s.isUnderWay = true
		p.due = append(p.due, waking.Wake{To: d, Subscription: subscription})
	}
}

func (s *subscriber) nextAt() int64 { return max(s.DueAt, s.PausedUntil, s.RetryAt) }

func (s *subscriber) cancel() {
	clear(s.Owed)
	clear(s.AwaitedBy)
	s.DueAt = 0
}

// Deadline returns the time of the next push, in monotonic ms, or 0 if there is none.
func (p *Pushes) Deadline() (at int64) {
	now := p.facts.Now()
	for _, s := range p.stored.Subscribers {
		if s.DueAt != 0 && !s.isUnderWay {
			at = session.Earlier(at, max(1, now.Mono+s.nextAt()-now.Wall))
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
	s.cancel()
}

// describe adds a device's push box to an offer, with the state of its subscription.
func (p *Pushes) describe(d demes.DeviceID, offer *wire.ServerOffer) {
	box := p.boxOf(d)
	offer.PushBox = box[:]
	if s := p.stored.Subscribers[d]; s != nil {
		hash := demes.Sum(s.Subscription)
		offer.Subscription, offer.Lapsed = hash[:], s.HasLapsed
	}
}

func (p *Pushes) boxOf(d demes.DeviceID) demes.Hash {
	return wire.PushBox(p.facts.Config().Key, p.facts.ChatID(), d)
}

// Boxes returns the secrets of the boxes that the server reads: the members' push boxes, and those of open invites.
func (p *Pushes) Boxes() (all []demes.Hash) {
	state := p.facts.State()
	for d := range state.Members {
		all = append(all, p.boxOf(d))
	}
	for key, invite := range state.Invites {
		if !invite.Keeper && invite.UsesLeft > 0 && invite.NotAfter >= state.LogMs {
			all = append(all, wire.InviteSecret(p.facts.ChatID(), key[:]))
		}
	}
	return all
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
