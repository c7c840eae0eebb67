package push

import (
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A browser shows one notification for each chat, and each push replaces it (spec/server.md#notifications).

// The rate at which a notification is updated.
const (
	minUpdateInterval = 4_000 // ms
	updateBurst       = 30
	updateRefill      = time.Minute

	// appleInterval is the least pause after a push to WebKit, in ms. Its tags replace nothing, and it refuses to close a
	// notification for its first 30 s (its pull request 65495).
	appleInterval = 31_000
)

// delivery is a push that is under way, with the reasons that it ends.
type delivery struct {
	owed       marks
	mentions   []mention
	call       *ring
	invitation *invitation // set if the notification is that of another chat, and so ends nothing else
}

// start queues a subscriber's next push.
func (p *Pushes) start(d demes.DeviceID, s *subscriber, to *wire.Subscription) {
	s.underWay = &delivery{owed: maps.Clone(s.Owed), mentions: slices.Clone(s.Mentions), call: s.Call}
	notification := p.notificationOf(d, s)
	if notification.Step == StepInvited {
		s.underWay.invitation = new(s.Invitations[len(s.Invitations)-1])
	}
	p.due = append(p.due, Wake{To: d, Subscription: to, Notification: notification})
}

// notificationOf describes the most important reason for a push.
func (p *Pushes) notificationOf(d demes.DeviceID, s *subscriber) Notification {
	notification := Notification{Chat: p.facts.ChatID().String()}
	switch {
	case s.IsAnswered && s.IsLimited: // an offered chat has a message
		p.describeMessages(&notification, d, s)
	case s.IsAnswered && p.facts.State().IsMember(d):
		notification.Step = StepAdmitted
	case s.IsAnswered:
		notification.Step = StepAnswered
	case len(s.Owed) > 0:
		p.describeMessages(&notification, d, s)
	case s.owesMention():
		m, _ := s.owedMention()
		notification.Count = p.countFor(s)
		p.describeEvent(&notification, d, s, m.Event)
	case s.Call != nil:
		notification.From, notification.Count = s.Call.ID.Device.String(), p.countFor(s)
		notification.CallBeganMs, notification.CallEnd = s.Call.BeganAt, s.Call.End
	case len(s.Invitations) > 0:
		last := s.Invitations[len(s.Invitations)-1]
		notification = Notification{Chat: last.Chat.String(), From: last.By.String(), Step: StepInvited}
	case s.IsForJoin:
		notification.Step = StepJoin
	default:
		notification.Step = StepAwaited
	}
	return notification
}

// describeMessages adds the newest message that is owed, and how many the browser lacks.
func (p *Pushes) describeMessages(notification *Notification, d demes.DeviceID, s *subscriber) {
	notification.Count = p.countFor(s)
	for _, author := range slices.Backward(p.stored.Authors) {
		seq, isOwed := s.Owed[author]
		if !isOwed && len(s.Owed) > 0 {
			continue
		}
		p.describeEvent(notification, d, s, demes.EventID{Device: author, Seq: seq})
		return
	}
}

// describeEvent adds an event's author, and its excerpt if there is one.
func (p *Pushes) describeEvent(notification *Notification, d demes.DeviceID, s *subscriber, id demes.EventID) {
	notification.From = id.Device.String()
	if excerpts := p.excerpts[id.Device]; excerpts.GetSeq() == id.Seq && s.ExcerptKey != nil {
		notification.Seq, notification.Excerpt = id.Seq, excerpts.For(d)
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
	if result.IsAccepted && !wake.IsDecoy && isOfApple(wake.Subscription) {
		s.PausedUntil = now + appleInterval
	}
	if wake.Notification.Rings() { // such a push is of no use later, and the rate limit does not count it
		p.finishRing(s, result)
		return
	}
	sent := s.underWay
	if sent == nil || wake.Notification.Step == StepTest {
		return
	}
	s.underWay, p.isDirty = nil, true
	if result.RetryInMs > 0 {
		s.RetryAt = now + result.RetryInMs
		return
	}
	s.AwaitsFirst = s.AwaitsFirst && len(sent.owed) == 0
	s.PausedUntil = max(s.PausedUntil, now+s.pauseAfterUpdate(p.facts.Now().Mono))
	s.clearSent(sent)
}

func isOfApple(subscription *wire.Subscription) bool {
	return strings.HasPrefix(subscription.GetEndpoint(), "https://web.push.apple.com/")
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
	s.markMentionsSent(sent.mentions)
	if s.IsLimited && !s.AwaitsFirst {
		clear(s.Owed)
	}
	clear(s.AwaitedBy)
	s.IsAnswered, s.IsForJoin = false, false
	if s.Call == sent.call {
		s.Call = nil
	}
}
