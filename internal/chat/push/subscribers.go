package push

import (
	"cmp"
	"maps"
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

	ExcerptKey []byte `json:"PreviewKey,omitempty"` // encoded

	Settings demes.Hash `json:",omitzero"` // of its last memo; see hashOfSettings

	Held        marks
	Skipped     marks                   `json:",omitempty"` // up to where messages do not count, though it may lack them
	Announced   marks                   `json:",omitempty"` // up to where it has had a push
	Owed        marks                   // the messages that need a push
	Mentions    []mention               `json:",omitempty"` // oldest first
	AwaitedBy   map[demes.DeviceID]bool // the members who wait for it in this chat
	IsForJoin   bool                    `json:",omitempty"` // one of them waits with a join
	Invitations []invitation            `json:",omitempty"` // to other chats, oldest first
	IsAnswered  bool                    `json:",omitempty"` // it is a guest, and has yet to hear that
	Call        *ring                   `json:",omitempty"` // whose end it has yet to hear

	// Since the browser was last open:
	CorrectedAt     int64 `json:",omitempty"` // when another device last lowered its count; 0: none has
	IsReadElsewhere bool  `json:",omitempty"` // all that it holds was read or muted on another device

	OwedAt      int64 // of the newest reason
	DueAt       int64 // 0: no push is owed
	PausedUntil int64 // by the rate limit
	InvitedAt   int64 `json:",omitempty"` // when an invitation last ended that pause
	RetryAt     int64

	Last LastPush `json:",omitzero"`

	underWay *delivery     // nil: no push is
	updates  *rate.Limiter // of its notification; nil until the first push
	tests    *rate.Limiter // nil until the first
	rung     ring          // the last call that it was told of
}

// invitation says that a member waits for a browser in another chat.
type invitation struct {
	By   demes.DeviceID
	Chat demes.ChatID `json:",omitzero"`
}

// newSubscriber returns a subscriber for whom the messages after seen count.
func newSubscriber(subscription []byte, seen marks) *subscriber {
	return &subscriber{Subscription: subscription, Held: marks{}, Skipped: maps.Clone(seen), Owed: marks{}, AwaitedBy: map[demes.DeviceID]bool{}}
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

// nextAt returns when the next push may start. None replaces the notification of a call that rings.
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
func (s *subscriber) isOwed() bool {
	return len(s.Owed) > 0 || s.owesMention() || s.hasStep() || s.Call != nil
}

func (s *subscriber) clearSteps() {
	clear(s.AwaitedBy)
	s.Invitations, s.IsAnswered, s.IsForJoin = nil, false, false
}

func (s *subscriber) cancel() {
	clear(s.Owed)
	s.markMentionsSent(s.Mentions)
	s.clearSteps()
	s.Call, s.DueAt = nil, 0
}

// countsAfter returns the sequence number after which an author's messages are news to the browser.
func (s *subscriber) countsAfter(author demes.DeviceID) uint64 {
	return max(s.Held[author], s.Skipped[author])
}

// subscribe stores or deletes a device's subscription, and records what it holds.
func (p *Pushes) subscribe(d demes.DeviceID, memo *wire.PushMemo, isBrowser bool) {
	state, raw := p.facts.State(), memo.GetSubscription()
	if len(raw) == 0 || len(raw) > maxSubscriptionBytes || !isBrowser {
		p.unsubscribe(d)
		return
	}
	s := p.stored.Subscribers[d]
	if s == nil || !slices.Equal(s.Subscription, raw) {
		p.unsubscribe(d)
		s = newSubscriber(raw, p.stored.Seen)
		p.stored.Subscribers[d] = s
	}
	before := *s
	p.isDirty = true
	s.IsLimited, s.AwaitsFirst = memo.GetLimited(), memo.GetAwaitsFirst()
	s.Blocked, s.ReturnKey, s.LastingSince = nil, nil, 0
	if s.IsLimited && !s.AwaitsFirst {
		s.Skipped = maps.Clone(p.stored.Seen)
	}
	p.setExcerptKey(d, s, memo.GetExcerptKey())
	s.Settings = hashOfSettings(memo)
	if memo.GetLasting() {
		s.LastingSince = cmp.Or(before.LastingSince, p.facts.Now().Wall)
	}
	if len(memo.GetReturnKey()) == len(demes.Hash{}) {
		s.ReturnKey = memo.GetReturnKey()
	}
	for _, blocked := range memo.GetBlocked() {
		if m := state.Members[wire.Device(blocked)]; m != nil && !s.blocks(m.Account) {
			s.Blocked = append(s.Blocked, m.Account)
		}
	}
	if s.LastingSince != before.LastingSince || !slices.Equal(s.ReturnKey, before.ReturnKey) || !slices.Equal(s.Blocked, before.Blocked) {
		p.version++ // most memos only acknowledge a message
	}
	for _, mark := range memo.GetHeld() {
		if author := wire.Device(mark.GetDevice()); state.IsMember(author) {
			if s.DueAt != 0 && mark.GetSeq() > s.Held[author] { // it is keeping up with a conversation
				s.DueAt = max(s.DueAt, s.OwedAt+ackTimeout)
			}
			s.Held[author] = mark.GetSeq()
		}
	}
}

func (p *Pushes) unsubscribe(d demes.DeviceID) {
	if s := p.stored.Subscribers[d]; s != nil {
		p.setExcerptKey(d, s, nil)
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

// inherit subscribes those browsers of a person that have posted no memo here. The person has written in the chat, and so
// has accepted it.
func (p *Pushes) inherit(account demes.AccountID) {
	for d, m := range p.facts.State().Members {
		isTheirBrowser := m.Account == account && m.IsBrowser()
		if p.elsewhere == nil || !isTheirBrowser || p.stored.Subscribers[d] != nil {
			continue
		}
		if known := p.elsewhere(d); known.Subscription != nil {
			p.stored.Subscribers[d] = newSubscriber(known.Subscription, p.stored.Seen)
			p.stored.Subscribers[d].Blocked = known.Blocked
		}
	}
}
