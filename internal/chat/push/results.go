package push

import (
	"net/url"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// A server keeps the push service's last answer for each subscriber, and reports it to that browser
// (spec/server.md#results).

const (
	// maxReason bounds the reason of a failure, in bytes.
	maxReason = 256
	// The rate at which a subscription is tested in a chat.
	testBurst  = 10
	testRefill = 10 * time.Second
)

// LastPush is a push service's answer. The zero value means that there is none.
type LastPush struct {
	Outcome wire.PushResult_Outcome `json:",omitempty"`
	Reason  string                  `json:",omitempty"`
	At      int64                   // Unix ms
}

var outcomes = map[wire.PushResult_Outcome]demes.PushOutcome{
	wire.PushResult_ACCEPTED:    demes.PushAccepted,
	wire.PushResult_REFUSED:     demes.PushRefused,
	wire.PushResult_UNREACHABLE: demes.PushUnreachable,
}

func (l LastPush) encode() *wire.PushResult {
	if l.At == 0 {
		return nil
	}
	return &wire.PushResult{Outcome: l.Outcome, Reason: l.Reason, AtMs: l.At}
}

// view describes the answer for a subscription. It returns nil if there is none.
func (l LastPush) view(server demes.DeviceID, encoded []byte) *demes.PushResultView {
	subscription := &wire.Subscription{}
	if l.At == 0 || outcomes[l.Outcome] == "" || wire.Unmarshal(encoded, subscription) != nil {
		return nil
	}
	v := &demes.PushResultView{Server: server.String(), Outcome: outcomes[l.Outcome], Reason: l.Reason, At: time.UnixMilli(l.At).UTC()}
	if endpoint, err := url.Parse(subscription.GetEndpoint()); err == nil {
		v.Service = cleanReason(endpoint.Host)
	}
	return v
}

// cleanReason returns the printable ASCII at the beginning of a text.
func cleanReason(text string) string {
	text = strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return -1
		}
		return r
	}, text)
	return text[:min(len(text), maxReason)]
}

func (p *Pushes) recordResult(d demes.DeviceID, s *subscriber, result Result) {
	s.Last = LastPush{Reason: cleanReason(result.Reason), At: p.facts.Now().Wall}
	switch {
	case result.RetryInMs > 0:
		s.Last.Outcome = wire.PushResult_UNREACHABLE
	case !result.IsAccepted:
		s.Last.Outcome = wire.PushResult_REFUSED
	}
	if result.IsGone {
		s.HasLapsed = true
		p.version++
	}
	p.resultsVersion++
	p.outdated[d], p.isDirty = true, true
}

// test pushes to a browser at once, and only once.
func (p *Pushes) test(d demes.DeviceID) {
	s := p.stored.Subscribers[d]
	if s == nil {
		return
	}
	if s.tests == nil {
		s.tests = rate.NewLimiter(rate.Every(testRefill), testBurst)
	}
	if to := s.decode(); to != nil && s.tests.AllowN(time.UnixMilli(p.facts.Now().Mono), 1) {
		p.due = append(p.due, Wake{To: d, Subscription: to, Notification: Notification{Step: StepTest}})
	}
}

// ResultsVersion changes whenever Results may.
func (p *Pushes) ResultsVersion() int { return p.resultsVersion }

// Results returns the last answer for each subscription that has not ended.
func (p *Pushes) Results() map[demes.DeviceID]demes.PushResultView {
	all := map[demes.DeviceID]demes.PushResultView{}
	for d, s := range p.stored.Subscribers {
		if v := s.Last.view(p.facts.Self(), s.Subscription); v != nil && !s.HasLapsed {
			all[d] = *v
		}
	}
	return all
}

// setLastPush records the answer in an offer, unless that is about another subscription.
func (n *Memos) setLastPush(b *pushBox, m *wire.PushResult) {
	var last LastPush
	if !b.isOutOfStep {
		last = LastPush{Outcome: m.GetOutcome(), Reason: cleanReason(m.GetReason()), At: m.GetAtMs()}
	}
	if last != b.last {
		b.last = last
		n.out.Notify(session.Notice{Kind: session.NoticeMode})
	}
}

// LastPush returns the answer to the last push that this browser was sent for the chat, or nil.
func (n *Memos) LastPush() *demes.PushResultView {
	pusher := n.Pusher()
	b := n.boxes[pusher]
	if b == nil || b.isOutOfStep || n.wish.Subscription == nil {
		return nil
	}
	return b.last.view(pusher, n.wish.Subscription)
}

// Tester returns the server that can send this browser a test now, or zero.
func (n *Memos) Tester() demes.DeviceID {
	if n.wish.Subscription != nil && n.mailbox.IsRead() {
		return n.Pusher()
	}
	return demes.DeviceID{}
}

// RequestTest asks the Tester for a push.
func (n *Memos) RequestTest() { n.owesTest = true }
