package server

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/waking"
	"github.com/demes-chat/demes/internal/wire"
)

// subscriber is a browser that wants pushes. Times are Unix ms.
type subscriber struct {
	Subscription []byte
	HasLapsed    bool
	Blocked      []demes.AccountID
	IsLimited    bool   `json:",omitempty"` // see Wish
	AwaitsFirst  bool   `json:",omitempty"`
	LastingSince int64  `json:",omitempty"` // 0: the subscription is only for this chat
	ReturnKey    []byte `json:",omitempty"`

	Held       marks
	Owed       marks                   // the messages that need a push
	AwaitedBy  map[demes.DeviceID]bool // the members who wait for it in this chat
	InvitedBy  []demes.DeviceID        `json:",omitempty"` // those who wait for it in another
	IsAnswered bool                    `json:",omitempty"` // it is a guest, and has yet to hear that

	OwedAt      int64 // of the newest reason
	DueAt       int64 // 0: no push is owed
	PausedUntil int64 // by the rate limit
	InvitedAt   int64 `json:",omitempty"` // when an invitation last ended that pause
	RetryAt     int64

	isUnderWay bool
	rung       ringing
}

func newSubscriber(subscription []byte) *subscriber {
	return &subscriber{Subscription: subscription, Held: marks{}, Owed: marks{}, AwaitedBy: map[demes.DeviceID]bool{}}
}

func (s *subscriber) blocks(account demes.AccountID) bool { return slices.Contains(s.Blocked, account) }

func (s *subscriber) nextAt() int64 { return max(s.DueAt, s.PausedUntil, s.RetryAt) }

// hasStep reports whether something other than a message waits for the browser.
func (s *subscriber) hasStep() bool { return len(s.AwaitedBy)+len(s.InvitedBy) > 0 || s.IsAnswered }

func (s *subscriber) clearSteps() {
	clear(s.AwaitedBy)
	s.InvitedBy, s.IsAnswered = nil, false
}

func (s *subscriber) cancel() {
	clear(s.Owed)
	s.clearSteps()
	s.DueAt = 0
}

// subscribe stores or deletes a device's subscription, and records what it holds.
func (p *Pushes) subscribe(d demes.DeviceID, note *wire.PushNote, isBrowser bool) {
	state, raw := p.facts.State(), note.GetSubscription()
	if len(raw) == 0 || len(raw) > waking.MaxSubscriptionBytes || !isBrowser {
		p.unsubscribe(d)
		return
	}
	s := p.stored.Subscribers[d]
	if s == nil || !slices.Equal(s.Subscription, raw) {
		s = newSubscriber(raw)
		p.stored.Subscribers[d] = s
	}
	before := *s
	p.isDirty = true
	s.IsLimited, s.AwaitsFirst = note.GetLimited(), note.GetAwaitsFirst()
	s.Blocked, s.ReturnKey, s.LastingSince = nil, nil, 0
	if s.IsLimited && !s.AwaitsFirst {
		clear(s.Owed)
	}
	if note.GetLasting() {
		s.LastingSince = cmp.Or(before.LastingSince, p.facts.Now().Wall)
	}
	if len(note.GetReturnKey()) == len(demes.Hash{}) {
		s.ReturnKey = note.GetReturnKey()
	}
	for _, blocked := range note.GetBlocked() {
		if m := state.Members[wire.Device(blocked)]; m != nil && !s.blocks(m.Account) {
			s.Blocked = append(s.Blocked, m.Account)
		}
	}
	if s.LastingSince != before.LastingSince || !slices.Equal(s.ReturnKey, before.ReturnKey) || !slices.Equal(s.Blocked, before.Blocked) {
		p.version++ // most notes only acknowledge a message
	}
	for _, mark := range note.GetHeld() {
		if author := wire.Device(mark.GetDevice()); state.IsMember(author) {
			if s.DueAt != 0 && mark.GetSeq() > s.Held[author] { // it is keeping up with a conversation
				s.DueAt = max(s.DueAt, s.OwedAt+ackTimeout)
			}
			s.Held[author] = mark.GetSeq()
		}
	}
}

func (p *Pushes) unsubscribe(d demes.DeviceID) {
	if p.stored.Subscribers[d] != nil {
		delete(p.stored.Subscribers, d)
		p.version++
		p.isDirty = true
	}
}

// Lasting is a subscription that also holds for its browser's later chats at the server.
type Lasting struct {
	Subscription []byte // nil: there is none
	Blocked      []demes.AccountID
	Since        int64 // Unix ms at which the chat got it
}

// Lasting returns the lasting subscriptions of this chat.
func (p *Pushes) Lasting() map[demes.DeviceID]Lasting {
	all := map[demes.DeviceID]Lasting{}
	for d, s := range p.stored.Subscribers {
		if s.LastingSince != 0 && !s.HasLapsed {
			all[d] = Lasting{s.Subscription, slices.Clone(s.Blocked), s.LastingSince}
		}
	}
	return all
}

// SetElsewhere sets the function that returns what a device has given the server's other chats.
func (p *Pushes) SetElsewhere(elsewhere func(demes.DeviceID) Lasting) { p.elsewhere = elsewhere }

// inherit subscribes those browsers of a person that have posted no note here. The person has written in the chat, and so
// has accepted it.
func (p *Pushes) inherit(account demes.AccountID) {
	for d, m := range p.facts.State().Members {
		if p.elsewhere == nil || m.Account != account || !m.IsBrowser() || p.stored.Subscribers[d] != nil {
			continue
		}
		if known := p.elsewhere(d); known.Subscription != nil {
			p.stored.Subscribers[d] = newSubscriber(known.Subscription)
			p.stored.Subscribers[d].Blocked = known.Blocked
		}
	}
}
