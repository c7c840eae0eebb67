package push

import (
	"maps"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A browser shows one card for each chat, and each push replaces it (spec/server.md#cards).

// The rate at which a card is updated.
const (
	minUpdateInterval = 4_000 // ms
	updateBurst       = 30
	updateRefill      = time.Minute
)

// delivery is a push that is under way, with the reasons that it ends.
type delivery struct {
	owed       marks
	call       *ring
	invitation *invitation // set if the card is that of another chat, and so ends nothing else
}

// start queues a subscriber's next push.
func (p *Pushes) start(d demes.DeviceID, s *subscriber, to *wire.Subscription) {
	s.underWay = &delivery{owed: maps.Clone(s.Owed), call: s.Call}
	card := p.cardOf(d, s)
	if card.Step == StepInvited {
		s.underWay.invitation = new(s.Invitations[len(s.Invitations)-1])
	}
	p.due = append(p.due, Wake{To: d, Subscription: to, Card: card})
}

// cardOf describes the most important reason for a push.
func (p *Pushes) cardOf(d demes.DeviceID, s *subscriber) Card {
	card := Card{Chat: p.facts.ChatID().String()}
	switch {
	case s.IsAnswered && s.IsLimited: // an offered chat has a message
		p.describeMessages(&card, d, s)
	case s.IsAnswered && p.facts.State().IsMember(d):
		card.Step = StepAdmitted
	case s.IsAnswered:
		card.Step = StepAnswered
	case len(s.Owed) > 0:
		p.describeMessages(&card, d, s)
	case s.Call != nil:
		card.From, card.Count = s.Call.ID.Device.String(), p.countFor(s)
		card.CallBeganMs, card.CallEnd = s.Call.BeganAt, s.Call.End
	case len(s.Invitations) > 0:
		last := s.Invitations[len(s.Invitations)-1]
		card = Card{Chat: last.Chat.String(), From: last.By.String(), Step: StepInvited}
	case s.IsForJoin:
		card.Step = StepJoin
	default:
		card.Step = StepAwaited
	}
	return card
}

// describeMessages adds the newest message that is owed, and how many the browser lacks.
func (p *Pushes) describeMessages(card *Card, d demes.DeviceID, s *subscriber) {
	card.Count = p.countFor(s)
	for _, author := range slices.Backward(p.stored.Authors) {
		seq, isOwed := s.Owed[author]
		if !isOwed && len(s.Owed) > 0 {
			continue
		}
		card.From = author.String()
		if previews := p.previews[author]; previews.GetSeq() == seq && s.PreviewKey != nil {
			card.Seq, card.Preview = seq, previews.For(d)
		}
		return
	}
}

// Finished records the outcome of a push.
func (p *Pushes) Finished(wake Wake, result Result) {
	s, now := p.stored.Subscribers[wake.To], p.facts.Now().Wall
	if s == nil || s.decode().GetEndpoint() != wake.Subscription.GetEndpoint() {
		return
	}
	if !wake.IsDecoy {
		p.recordResult(wake.To, s, result)
	}
	if wake.Card.Rings() { // such a push is of no use later, and starts no pause
		p.finishRing(s, result)
		return
	}
	sent := s.underWay
	if sent == nil || wake.Card.Step == StepTest {
		return
	}
	s.underWay, p.isDirty = nil, true
	if result.RetryInMs > 0 {
		s.RetryAt = now + result.RetryInMs
		return
	}
	s.AwaitsFirst = s.AwaitsFirst && len(sent.owed) == 0
	s.PausedUntil = now + s.pauseAfterUpdate(p.facts.Now().Mono)
	s.clearSent(sent)
}

// pauseAfterUpdate counts a push against the rate limit, and returns the time until the next, in ms.
func (s *subscriber) pauseAfterUpdate(mono int64) int64 {
	if s.updates == nil {
		s.updates = rate.NewLimiter(rate.Every(updateRefill), updateBurst-1)
	}
	now := time.UnixMilli(mono)
	wait := s.updates.ReserveN(now, 1).DelayFrom(now)
	return min(max(wait.Milliseconds(), minUpdateInterval), updateRefill.Milliseconds())
}

// clearSent deletes the reasons that a push has ended. Those that have come meanwhile get the next.
func (s *subscriber) clearSent(sent *delivery) {
	if sent.invitation != nil {
		s.Invitations = slices.DeleteFunc(s.Invitations, func(one invitation) bool { return one == *sent.invitation })
		return
	}
	maps.DeleteFunc(s.Owed, func(by demes.DeviceID, seq uint64) bool { return seq <= sent.owed[by] })
	for author, seq := range sent.owed {
		s.Announced.raise(author, seq)
	}
	if s.IsLimited && !s.AwaitsFirst {
		clear(s.Owed)
	}
	clear(s.AwaitedBy)
	s.IsAnswered, s.IsForJoin = false, false
	if s.Call == sent.call {
		s.Call = nil
	}
}
