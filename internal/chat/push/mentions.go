package push

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// The server cannot read a mention, so its author names the people. That wakes a browser whose chat is set to mentions
// (spec/server.md#pushes-for-mentions).

// maxMentions bounds the mentions in a memo, those that wait for one, and those that count for a browser.
const maxMentions = 99

// maxMemoAccounts is how many people a memo names before it takes no further mention. It has to fit one note.
const maxMemoAccounts = 128

// Mention says whom a message or an edit is for.
type Mention struct {
	Event    demes.EventID // the message, or its edit
	Message  demes.EventID
	Accounts []demes.AccountID `json:",omitempty"`
	IsAll    bool              `json:",omitempty"`
}

// AddMention records whom an event of this device is for. The server learns only of those who have a browser.
func (n *Memos) AddMention(m Mention) {
	b := n.boxes[n.Pusher()]
	if b == nil || m.Event.Seq <= b.Mentioned {
		return
	}
	m.Accounts = slices.DeleteFunc(m.Accounts, func(account demes.AccountID) bool { return !n.hasBrowser(account) })
	if len(m.Accounts) == 0 && !m.IsAll || len(b.Mentions) >= maxMentions {
		return
	}
	b.Mentions, b.Mentioned = append(b.Mentions, m), m.Event.Seq
	n.persist()
}

func (n *Memos) hasBrowser(account demes.AccountID) bool {
	for _, m := range n.facts.State().Members {
		if m.Account == account && m.IsBrowser() {
			return true
		}
	}
	return false
}

// addMentions adds the mentions to a memo whose events a woken browser would find.
func (n *Memos) addMentions(keeper demes.DeviceID, b *pushBox, memo *wire.PushMemo) {
	accounts := 0
	for _, m := range b.Mentions {
		isPosted := m.Event.Seq <= n.facts.Mail().Last || n.peers.IsConnected(keeper)
		if !isPosted || accounts >= maxMemoAccounts {
			return
		}
		one := &wire.PushMemo_Mention{Seq: m.Event.Seq, All: m.IsAll}
		if m.Message != m.Event {
			one.Edited = wire.PutRef(m.Message)
		}
		for _, account := range m.Accounts {
			one.Accounts = append(one.Accounts, account[:])
		}
		memo.Mentions, accounts = append(memo.Mentions, one), accounts+len(m.Accounts)
	}
}

// mention is a message that is for a subscriber, and that its other reasons for a push do not cover.
type mention struct {
	Event, Message demes.EventID
	IsOwed         bool `json:",omitempty"` // no push has announced it yet
}

func (m mention) isEdit() bool { return m.Event != m.Message }

// addMention schedules a push to the browsers of the people whom a member has named.
func (p *Pushes) addMention(from demes.DeviceID, named *wire.PushMemo_Mention) {
	if !p.stored.Mentioned.raise(from, named.GetSeq()) {
		return
	}
	p.isDirty = true
	state, id := p.facts.State(), demes.EventID{Device: from, Seq: named.GetSeq()}
	m := mention{Event: id, Message: id, IsOwed: true}
	if named.GetEdited() != nil {
		m.Message = wire.GetRef(named.GetEdited())
	}
	isForAll := named.GetAll() && p.roster.HasAdminRights(from, 0)
	for d, s := range p.stored.Subscribers {
		account := state.AccountOf(d)
		isNamed := isForAll || slices.ContainsFunc(named.GetAccounts(), func(raw []byte) bool { return demes.AccountID(wire.HashOf(raw)) == account })
		canReadIt := state.IsMember(d) && !p.awaitsWelcome(d) && account != state.AccountOf(from)
		mute := p.muteOf(d)
		wantsIt := !s.IsLimited && !mute.silencesMentions(p.facts.Now().Wall)
		isOrdinary := !m.isEdit() && !mute.OnlyMentions // its message wakes the browser
		if isNamed && canReadIt && wantsIt && !isOrdinary {
			s.Mentions = append(s.Mentions[max(0, len(s.Mentions)+1-maxMentions):], m)
			p.schedule(s, ackTimeout)
		}
	}
}

// pruneMentions deletes the mentions that a browser has received, or that its person has read or muted.
func (p *Pushes) pruneMentions(d demes.DeviceID, s *subscriber) {
	if len(s.Mentions) == 0 {
		return
	}
	isMuted := s.IsLimited || p.muteOf(d).silencesMentions(p.facts.Now().Wall)
	p.deleteMentions(s, func(m mention) bool {
		by := m.Event.Device
		hasArrived := m.Event.Seq <= max(s.Held[by], p.readBy(d, by)) || m.isEdit() && p.peers.IsConnected(d)
		return isMuted || hasArrived || p.isBarred(s, by)
	})
}

// deleteMentions deletes some of a subscriber's mentions, and reports whether there were any.
func (p *Pushes) deleteMentions(s *subscriber, isOver func(mention) bool) bool {
	before := len(s.Mentions)
	s.Mentions = slices.DeleteFunc(s.Mentions, isOver)
	p.isDirty = p.isDirty || len(s.Mentions) < before
	return len(s.Mentions) < before
}

// owedMention returns the newest mention that needs a push.
func (s *subscriber) owedMention() (mention, bool) {
	for _, m := range slices.Backward(s.Mentions) {
		if m.IsOwed {
			return m, true
		}
	}
	return mention{}, false
}

func (s *subscriber) owesMention() bool {
	_, isOwed := s.owedMention()
	return isOwed
}

// markMentionsSent ends the pushes for some mentions. They go on counting.
func (s *subscriber) markMentionsSent(sent []mention) {
	for at, m := range s.Mentions {
		s.Mentions[at].IsOwed = m.IsOwed && !slices.Contains(sent, m)
	}
}

// countMentions returns how many messages count for a subscriber only because they mention its person.
func (s *subscriber) countMentions() int {
	messages := map[demes.EventID]bool{}
	for _, m := range s.Mentions {
		author, seq := m.Message.Device, m.Message.Seq
		if s.Held[author] < seq && seq <= s.Skipped[author] {
			messages[m.Message] = true
		}
	}
	return len(messages)
}
