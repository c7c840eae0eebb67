package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// seal encrypts and signs what the user did, once, before it is first sent: when this
// device is known not to be an old copy, and somebody can take it
// (docs/protocol.md#sealing).
func (c *Chat) seal() {
	if len(c.outbox.Unsigned()) == 0 || !c.Checked() && !c.Config().Planted.Has(planted.Unasked) || c.Trouble() != nil || !c.outbox.HasAudience() {
		return
	}
	if me := c.State().Members[c.Self()]; me == nil || me.Leaving {
		return // nobody accepts it any more
	}
	var burst []*demes.Event
	for e := c.buildNext(); e != nil; e = c.buildNext() {
		burst = append(burst, e)
	}
	wire.SignEvents(c.Config().Key, burst...)
	for _, e := range burst {
		c.accepted(e, c.Self())
	}
}

// buildNext makes the first item of the outbox a pending event, without a signature yet. It returns
// nil if there is none, or it has to wait.
func (c *Chat) buildNext() *demes.Event {
	if len(c.outbox.Unsigned()) == 0 {
		return nil
	}
	if c.outbox.WindowFull() && !c.membership.WantsCommit() { // a commit can only come after all that was written before
		return nil
	}
	if c.outbox.Unsigned()[0].Kind == demes.KindLeave && !c.prepareLeave() {
		return nil
	}
	item := c.outbox.Unsigned()[0]
	seq, _ := c.Pending().End(c.State(), c.Self())
	draft := c.outbox.Draft(item)
	if item.Seq != seq+1 || !c.Pending().HasRoom(c.State(), c.Self(), draft.Lamport, len(item.Payload)+wire.MaxSealing) {
		return nil // the tail is full
	}
	payload := func(demes.Hash) ([]byte, error) { return item.Payload, nil }
	if item.Kind.HasContent() {
		if c.keys.Group() == nil && !c.keys.Restarts() || c.outbox.WaitsForRemoval() {
			return nil
		}
		payload = func(context demes.Hash) ([]byte, error) { return c.keys.SealContent(item.Payload, context) }
	}
	e, err := wire.Build(draft, payload)
	if err != nil || c.Pending().Accept(c.State(), e) != ledger.Accepted {
		return nil
	}
	c.outbox.Signed()
	if item.Kind.HasContent() {
		c.contents.Save(e, item.Payload)
	}
	return e
}
