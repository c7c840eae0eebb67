package mailbox

import (
	"context"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/feature/mailbox/nostr"
	"github.com/demes-chat/demes/internal/wire"
)

// reopenInterval is how often the stored join requests are checked for a welcome that is running out.
const reopenInterval = time.Hour

// reopenRequests treats the join requests that the chat has stored as if they had been read again, once in a
// reopenInterval.
func (co *Courier) reopenRequests(ctx context.Context) {
	g := &co.guests
	if !co.snapshot().hasJoinRequests || time.Since(g.reopenedAt).Abs() < reopenInterval {
		return
	}
	stored := map[demes.DeviceID]*guest{}
	load := func(c *chat.Chat) {
		boxes := c.Mailbox().JoinBoxes()
		for _, r := range boxes.Requests() {
			one := &guest{letter: &wire.LetterBody{}, box: nostr.Secret(boxes.SecretOf(r))}
			if wire.Unmarshal(r.Letter, one.letter) == nil {
				stored[r.Device] = one
			}
		}
	}
	if !co.doWithRetry(ctx, load) {
		return
	}
	for d, one := range g.open {
		isRotated := stored[d] != nil && stored[d].letter.GetNumber() == one.letter.GetNumber() && stored[d].box != one.box
		if !isRotated {
			stored[d] = one
		}
	}
	g.open = stored
	g.reopenedAt = time.Now().Round(0) // the monotonic clock stops while a computer is suspended
	time.AfterFunc(reopenInterval+time.Second, co.signal)
}

// retainIfAdmitted stores the request of a member. It deletes that of one who is no longer served, and then returns
// false if it is out.
func retainIfAdmitted(c *chat.Chat, d demes.DeviceID, one *guest, join joinbox.MailedJoin) bool {
	boxes := c.Mailbox().JoinBoxes()
	if c.Mailbox().MayServe(d) {
		boxes.Retain(d, one.letter, join)
	} else if c.Facts().State().Members[d] != nil && boxes.RequestedAt(d) != 0 {
		boxes.Forget(d)
		return !c.Roster().IsOut(d) // a farewell may be from an earlier membership
	}
	return true
}

// expireResponses forgets the final responses to a request that are running out at the relays.
func (g *guests) expireResponses(one *guest, by []demes.DeviceID) {
	key := demes.Sum(one.letter.GetAsk().GetKey())
	for _, from := range by {
		r := response{key, from, true}
		if held, exists := g.responses[r]; exists && time.Since(held.postedAt) >= repostInterval {
			held.covers = 0
			g.responses[r] = held
		}
	}
}
