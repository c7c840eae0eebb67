package contents

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
)

// A chat can be set so that only its founder and admins post. The host cannot enforce that, because
// the setting is encrypted. So each device leaves out what others post meanwhile, by the place
// where it settled (docs/protocol.md#the-board).

// adminsPostValue names the stored periods: after is 1 where only admins post.
const adminsPostValue = "admins-post"

// adminsPostAt reports whether only admins post at an index of the settled log; 0: at its end.
func (c *Contents) adminsPostAt(index uint64) bool {
	if index == 0 {
		index = c.s.State().Head.Index
	}
	on, known := c.adminsPost.at(index)
	return known && on != 0
}

// mayPost reports whether a device may post a message that settles at an index; 0: it has not.
func (c *Contents) mayPost(by demes.DeviceID, index uint64) bool {
	return !c.adminsPostAt(index) || c.s.Leads(by, index) && !c.changes.WasMember(by, index) || c.s.Config().Planted.Has(planted.Outspoken)
}

// showRefused shows a message of the user that no other device shows as failed.
func (c *Contents) showRefused(v *demes.MessageView, e *demes.Event, index uint64) {
	if v.Mine && !v.Deleted && index != 0 && !c.mayPost(e.ID.Device, index) {
		v.State, v.Problem = demes.StateFailed, outbox.AdminsPostProblem().View()
	}
}

// noteAdminsPost notes who posts after an entry of the settled log.
func (c *Contents) noteAdminsPost(index uint64, on bool) {
	next := period{from: index}
	if on {
		next.after = 1
	}
	c.adminsPost = c.adminsPost.with(next)
	c.saveAdminsPost()
}

// cutAdminsPost follows a log that ends at an index.
func (c *Contents) cutAdminsPost(to uint64) {
	if at := slices.IndexFunc(c.adminsPost, func(p period) bool { return p.from > to }); at >= 0 {
		c.adminsPost = c.adminsPost[:at]
		c.saveAdminsPost()
	}
}

func (c *Contents) saveAdminsPost() { c.s.Put(adminsPostValue, c.adminsPost.bytes()) }

// ChangesWhoPosts reports whether a batch changes where only admins post.
func ChangesWhoPosts(b *journal.Batch) bool {
	return slices.ContainsFunc(b.Put, func(v journal.Value) bool { return v.Name == adminsPostValue })
}
