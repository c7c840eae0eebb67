package chat

import (
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Only the founder and admins can take a removed person out of the log. If none of them is here, the
// person's own devices leave, and until then the others are warned (docs/protocol.md#removals).

// lingerFor is how long a removal may be undone before that happens, in ms. Who has the right
// makes it again much sooner.
const lingerFor = 5_000

// lingering is what a device knows of removed people who are members all the same.
type lingering struct {
	since   int64 // Mono ms since when there are some; 0: there are none
	overdue bool  // for lingerFor
}

// lingerers returns the devices of removed people that nobody takes out.
func (c *Chat) lingerers() (out []demes.DeviceID) {
	for _, r := range c.Excluded().GetRemovals() {
		if d := wire.Device(r.GetDevice()); c.membership.Lingers(d) {
			out = append(out, d)
		}
	}
	return out
}

// watchRemovals is called in each turn. It leaves the chat if this device is one of those.
func (c *Chat) watchRemovals() {
	was, devices := c.lingering, c.lingerers()
	switch {
	case len(devices) == 0:
		c.lingering = lingering{}
	case was.since == 0:
		c.lingering.since = c.Now().Mono
	case !was.overdue && c.Now().Mono >= was.since+lingerFor:
		c.lingering.overdue = true
	}
	if c.lingering.overdue != was.overdue {
		c.Notify(session.Notice{Kind: session.NoticeMode})
	}
	if c.lingering.overdue && slices.Contains(devices, c.Self()) && !c.Behind() && !c.outbox.Leaving() {
		_ = c.Leave(c.Now()) // a device that has to be updated first tries again then
	}
}

// lingerAt returns when watchRemovals has something to do.
func lingerAt(c *Chat) int64 {
	if c.lingering.since == 0 || c.lingering.overdue {
		return 0
	}
	return c.lingering.since + lingerFor
}

// lingerProblem warns of removed people who are still members; nil: there are none.
func (c *Chat) lingerProblem() *demes.ProblemView {
	var names []string
	for _, d := range c.lingerers() {
		if name := c.Name(d); c.lingering.overdue && d != c.Self() && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return &demes.ProblemView{
		Code: demes.CodeNotAllowed, Title: "Removed, but still listed: " + strings.Join(names, ", "),
		Detail: "They get nothing that you write. The removal is finished when the founder, an admin or their own device comes online. Until then, others get your messages only while they are online together with somebody who has them.",
	}
}
