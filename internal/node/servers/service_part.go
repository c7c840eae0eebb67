package servers

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/server"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/wire"
)

// pushBoxesVersion changes whenever a chat's push boxes may.
type pushBoxesVersion struct {
	head            demes.Head
	pending, pushes int
	week            int64 // of the return box
}

// Part returns the part that tells the web server who may use a chat's mailbox, push boxes and relay for calls.
func (s *Service) Part(r *runner.Runner) runner.Part {
	if s.cfg.Web == nil {
		return runner.NoPart{}
	}
	return &webPart{web: s.cfg.Web, admissions: s.admissions, r: r}
}

type webPart struct {
	runner.NoPart
	web         Web
	admissions  *Admissions
	r           *runner.Runner
	pushBoxesAt pushBoxesVersion // for which the server has the push boxes
}

func (p *webPart) After(c *chat.Chat) {
	p.updatePushBoxes(c)
	if passwords, hasChanged := c.DrainCallers(); hasChanged {
		p.web.SetCallers(p.r.ID, passwords)
	}
	p.setAccess(c.ServerAccess())
}

// Close closes the chat's mailbox.
func (p *webPart) Close() {
	p.setAccess(server.Access{})
	p.web.SetPushBoxes(p.r.ID, nil, nil)
	p.web.SetCallers(p.r.ID, nil)
}

func (p *webPart) setAccess(access server.Access) {
	if !p.admissions.ClaimTag(p.r.ID, access.Tag) {
		access = server.Access{}
	}
	access.Readers = p.readers
	p.web.SetAccess(p.r.ID, access)
}

// readers returns the devices that still read the chat's mail.
func (p *webPart) readers() (devices [][32]byte) {
	for _, m := range p.r.Summary().Members {
		if !m.IsKeeper && !m.IsRevoked && !m.IsLeaving {
			devices = append(devices, m.Device)
		}
	}
	return devices
}

// updatePushBoxes passes on the push boxes, if they may have changed.
func (p *webPart) updatePushBoxes(c *chat.Chat) {
	facts := c.Facts()
	version := pushBoxesVersion{facts.State().Head, facts.Pending().Len(), c.Pushes().Version(), facts.Now().Wall / wire.WeekMs}
	if p.pushBoxesAt == version {
		return
	}
	p.pushBoxesAt = version
	p.web.SetPushBoxes(p.r.ID, c.PushBoxes(), func(ctx context.Context, box demes.Hash, memo []byte) error {
		return p.r.Mutate(ctx, func(c *chat.Chat, now demes.Now) error {
			c.At(now).HandlePushBox(box, memo)
			return nil
		})
	})
}
