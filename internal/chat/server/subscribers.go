package server

import (
	"cmp"
	"slices"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// maxSubscriptionBytes bounds an encoded subscription.
const maxSubscriptionBytes = 2200

// subscriber is a browser that wants pushes. Times are Unix ms.
type subscriber struct {
	Subscription []byte
	HasLapsed    bool
	Blocked      []demes.AccountID
	IsLimited    bool   `json:",omitempty"` // see Wish
	AwaitsFirst  bool   `json:",omitempty"`
	LastingSince int64  `json:",omitempty"` // 0: the subscription is only for this chat
	ReturnKey    []byte `json:",omitempty"`

	PreviewKey []byte `json:",omitempty"` // encoded

	Held        marks
	Owed        marks                   // the messages that need a push
	Lacks       map[demes.DeviceID]int  `json:",omitempty"` // how many messages of each author are beyond Held
	AwaitedBy   map[demes.DeviceID]bool // the members who wait for it in this chat
	IsForJoin   bool                    `json:",omitempty"` // one of them waits with a join
	Invitations []invitation            `json:",omitempty"` // to other chats, oldest first
	IsAnswered  bool                    `json:",omitempty"` // it is a guest, and has yet to hear that
	Call        *ring                   `json:",omitempty"` // whose end it has yet to hear

	OwedAt      int64 // of the newest reason
	DueAt       int64 // 0: no push is owed
	PausedUntil int64 // by the rate limit
	InvitedAt   int64 `json:",omitempty"` // when an invitation last ended that pause
	RetryAt     int64

	Last LastPush `json:",omitzero"`

	underWay *delivery     // nil: no push is
	updates  *rate.Limiter // of its card; nil until the first push
	tests    *rate.Limiter // nil until the first
	rung     ring          // the last call that it was told of
}

// invitation says that a member waits for a browser in another chat.
type invitation struct {
	By   demes.DeviceID
	Chat demes.ChatID `json:",omitzero"`
}

func newSubscriber(subscription []byte) *subscriber {
	return &subscriber{Subscription: subscription, Held: marks{}, Owed: marks{}, AwaitedBy: map[demes.DeviceID]bool{}}
}

// decode returns the subscription, or nil if no push can reach it.
func (s *subscriber) decode() *wire.Subscription {
	subscription := &wire.Subscription{}
	if s.HasLapsed || wire.Unmarshal(s.Subscription, subscription) != nil {
		return nil
	}
	return subscription
}

func (s *subscriber) blocks(account demes.AccountID) bool { return slices.Contains(s.Blocked, account) }

// nextAt returns when the next push may start. None replaces the card of a call that rings.
func (s *subscriber) nextAt() int64 {
	at := max(s.DueAt, s.PausedUntil, s.RetryAt)
	if s.Call != nil {
		return max(at, s.Call.EndsAt)
	}
	return at
}

// hasStep reports whether something other than a message or call waits for the browser.
func (s *subscriber) hasStep() bool { return len(s.AwaitedBy)+len(s.Invitations) > 0 || s.IsAnswered }

// isOwed reports whether there is a reason for a push.
func (s *subscriber) isOwed() bool { return len(s.Owed) > 0 || s.hasStep() || s.Call != nil }

func (s *subscriber) clearSteps() {
	clear(s.AwaitedBy)
	s.Invitations, s.IsAnswered, s.IsForJoin = nil, false, false
}

func (s *subscriber) cancel() {
	clear(s.Owed)
	s.clearSteps()
	s.Call, s.DueAt = nil, 0
}

// owe records a message that needs a push.
func (s *subscriber) owe(id demes.EventID) {
	s.Owed[id.Device] = id.Seq
	if s.Lacks == nil {
		s.Lacks = map[demes.DeviceID]int{}
	}
	if id.Seq > s.Held[id.Device] {
		s.Lacks[id.Device]++
	}
}

// hold records the last message that the browser has of an author, who has written up to seen.
func (s *subscriber) hold(id demes.EventID, seen uint64) {
	s.Held[id.Device] = id.Seq
	if id.Seq >= seen {
		delete(s.Lacks, id.Device)
	} else if lacks := s.Lacks[id.Device]; uint64(lacks) > seen-id.Seq {
		s.Lacks[id.Device] = int(seen - id.Seq)
	}
}

// subscribe stores or deletes a device's subscription, and records what it holds.
func (p *Pushes) subscribe(d demes.DeviceID, note *wire.PushNote, isBrowser bool) {
	state, raw := p.facts.State(), note.GetSubscription()
	if len(raw) == 0 || len(raw) > maxSubscriptionBytes || !isBrowser {
		p.unsubscribe(d)
		return
	}
	s := p.stored.Subscribers[d]
	if s == nil || !slices.Equal(s.Subscription, raw) {
		p.unsubscribe(d)
		s = newSubscriber(raw)
		p.stored.Subscribers[d] = s
	}
	before := *s
	p.isDirty = true
	s.IsLimited, s.AwaitsFirst = note.GetLimited(), note.GetAwaitsFirst()
	s.Blocked, s.ReturnKey, s.LastingSince = nil, nil, 0
	if s.IsLimited && !s.AwaitsFirst {
		clear(s.Owed)
		clear(s.Lacks)
	}
	p.setPreviewKey(d, s, note.GetPreviewKey())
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
			s.hold(demes.EventID{Device: author, Seq: mark.GetSeq()}, p.stored.Seen[author])
		}
	}
}

func (p *Pushes) unsubscribe(d demes.DeviceID) {
	if s := p.stored.Subscribers[d]; s != nil {
		p.setPreviewKey(d, s, nil)
		delete(p.stored.Subscribers, d)
		p.version++
		p.resultsVersion++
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
		isTheirBrowser := m.Account == account && m.IsBrowser()
		if p.elsewhere == nil || !isTheirBrowser || p.stored.Subscribers[d] != nil {
			continue
		}
		if known := p.elsewhere(d); known.Subscription != nil {
			p.stored.Subscribers[d] = newSubscriber(known.Subscription)
			p.stored.Subscribers[d].Blocked = known.Blocked
		}
	}
}
