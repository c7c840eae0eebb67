package node

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/push/wake"
	"github.com/demes-chat/demes/internal/view"
)

// partsOf returns what the other components do in each turn of a chat, in their order.
func (n *Node) partsOf(r *runner.Runner) []runner.Part {
	return []runner.Part{
		n.ChatOps.Part(r), n.MessageOps.Part(r), n.CallOps.Part(r),
		n.Service.Part(r),
		n.Founder.Part(r), n.door.Part(r), n.prekeys.Part(r),
		n.Self.Part(r), n.ownChats.Part(r), n.document.Part(r),
		&router{
			r: r, network: n.transport, links: n.links, rounds: n.rounds, realtime: &n.realtime, calls: n.CallOps,
			invitee: n.invitee, vacancies: n.vacancies, document: n.document,
		},
		&mailPart{courier: n.mail.Courier(r.ID, r.Submit, n.drive), now: n.now},
		&pushPart{waking: n.waking, feed: r.Feed},
	}
}

// mailPart carries a chat's letters.
type mailPart struct {
	runner.NoPart
	courier *courier.Courier
	now     func() demes.Now
}

func (p *mailPart) Before(c *chat.Chat, now demes.Now) { p.courier.Prepare(c, now) }

func (p *mailPart) Continue(c *chat.Chat) (again bool) {
	again = p.courier.NeedsPrepare(c)
	if again {
		p.courier.Prepare(c, p.now())
	}
	return again
}

func (p *mailPart) After(c *chat.Chat) { p.courier.Update(c) }
func (p *mailPart) Close()             { p.courier.Close() }

// pushPart subscribes a browser to a chat's pushes, or sends them on a server.
type pushPart struct {
	runner.NoPart
	waking *wake.Service
	feed   *view.Feed
}

func (p *pushPart) Before(c *chat.Chat, _ demes.Now) { p.waking.Prepare(c, p.feed.Mute()) }

func (p *pushPart) Continue(c *chat.Chat) (again bool) {
	return p.waking.Resubscribe(c, p.feed.Mute()) || p.waking.SealExcerpt(c, p.feed.Excerpt)
}

func (p *pushPart) After(c *chat.Chat) { p.waking.Update(c) }
