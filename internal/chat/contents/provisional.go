package contents

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Title, board and pins need no majority. The user sees those of the settled log, followed by the amends that
// have not settled. Nothing of that is stored, so it is right again when an amend settles or is dropped
// (docs/protocol.md#provisional-order).

// Provisional is what the amends of a chat add up to, settled or not.
type Provisional struct {
	Title   string                 // empty: nobody has changed it
	Pins    []demes.EventID        // the one that was pinned last first
	Deleted map[demes.EventID]bool // messages whose deletion has not settled
	Changes int                    // how many amends have not settled
	board   map[part]posting
}

// Provisional returns what the user sees of the chat now.
func (c *Contents) Provisional() Provisional {
	p := Provisional{Title: c.title.Text, Pins: c.settledPins(), Deleted: map[demes.EventID]bool{}, board: maps.Clone(c.board)}
	p.Pins = slices.DeleteFunc(p.Pins, func(id demes.EventID) bool { return !c.canShow(id) }) // it may have gone with its author
	unsettled := amends.Open(c.unsettledAmends()...)
	p.Changes = len(unsettled)
	for _, about := range unsettled {
		target := wire.GetRef(about.Says.GetTarget())
		isTarget := func(id demes.EventID) bool { return id == target }
		_, deletes := about.Says.GetKind().(*wire.Amend_Delete)
		switch {
		case !c.counts(about, target) || c.s.Config().Planted.Has(planted.Stiff):
		case wire.IsPin(about.Says):
			p.Pins = slices.DeleteFunc(p.Pins, isTarget)
			if about.Says.GetBoard().GetPin() && !p.Deleted[target] && c.canShow(target) {
				p.Pins = slices.Insert(p.Pins[:min(len(p.Pins), demes.MaxPins-1)], 0, target)
			}
		case about.Says.GetBoard() != nil:
			if posted := newPosting(about.Event, about.Event.Plain, about.Says.GetBoard(), 0); posted.part != "" {
				p.board[posted.part] = posted
			}
		case deletes:
			p.Pins, p.Deleted[target] = slices.DeleteFunc(p.Pins, isTarget), true
		case about.Says.GetTitle() != "":
			p.Title = about.Says.GetTitle()
		}
	}
	return p
}

// unsettledAmends returns the amends that may still settle: the pending ones in provisional order, then those that were not sent yet.
func (c *Contents) unsettledAmends() (out []journal.Entry) {
	for _, e := range c.s.Pending().InOrder() {
		if m := c.s.State().Members[e.ID.Device]; e.Kind == demes.KindAmend && m != nil && !m.Leaving {
			out = append(out, journal.Entry{Event: e})
		}
	}
	for _, item := range c.outbox.Unsigned() {
		if item.Kind == demes.KindAmend && !c.outbox.IsClosed() {
			out = append(out, journal.Entry{Event: c.unsent(item)})
		}
	}
	return out
}

// canShow reports whether a message is on this device, and not gone.
func (c *Contents) canShow(message demes.EventID) bool {
	if message.Device == c.s.Self() && c.outbox.IsUnsigned(message.Seq) {
		return true
	}
	entry := c.held(message)
	e := entry.Event
	return e != nil && e.Kind == demes.KindMessage && !IsGone(e.Plain) && (e.Plain == nil || !c.IsWithheld(e, entry.Index))
}

// Show adds the board to the view of a chat, and the portraits to its members.
func (p Provisional) Show(v *demes.ChatView) {
	v.Description, v.Picture = p.board[partDescription].says.GetDescription(), p.board[partPicture].picture
	for _, id := range p.Pins {
		v.Pins = append(v.Pins, id.String())
	}
	for i, m := range v.Members {
		if !m.Keeper && len(p.board) > 0 {
			v.Members[i].Picture = p.board[part(portraitPrefix+m.Account)].picture
		}
	}
}

// Picture returns the picture with an id, of the chat or a member; nil: there is none.
func (p Provisional) Picture(id string) []byte {
	for _, posted := range p.board {
		if posted.picture == id {
			return slices.Concat(posted.says.GetPicture(), posted.says.GetPortrait().GetPicture())
		}
	}
	return nil
}
