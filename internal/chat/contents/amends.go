package contents

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/feature/activity"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// MaxReactions limits how many different emoji a message shows, so that a flood of
// reactions fills nobody's page. Any number of people can use the same one.
const MaxReactions = amends.MaxEach

// applyAmend does what a settled amend says. What it deletes is removed from the disk, and
// the page is told what has changed. index is where the amend settled, because it may be
// opened late.
func (c *Contents) applyAmend(e *demes.Event, index uint64) {
	said, err := wire.OpenContent(e, e.Plain)
	if !wire.IsKept(err) {
		return
	}
	a := said.GetAmend()
	target := wire.GetRef(a.GetTarget())
	c.settledInApp(target, amend{Entry: journal.Entry{Index: index, Event: e}, Says: a})
	if !c.s.MayAmend(e.ID.Device, target.Device, a, index) {
		return
	}
	if a.GetBoard() != nil {
		c.applyBoard(e, a, index)
		return
	}
	switch kind := a.GetKind().(type) {
	case *wire.Amend_Title:
		if index < c.title.Index {
			return
		}
		c.SetTitle(Title{kind.Title, index, wire.PutEvent(e), e.Plain})
		c.s.Notify(session.Notice{Kind: session.NoticeMembers})
		return
	case *wire.Amend_Delete:
		c.eraseBut(target, Gone, e.ID)
	default:
		if !c.followTarget(e, target) && a.GetEdit() != "" {
			c.outdate(target, version{e.ID, index})
		}
	}
	c.s.Notify(session.Notice{Kind: session.NoticeMessage, Event: target})
}

// isDeleted reports whether an amend deletes a message whose content is not here.
func (c *Contents) isDeleted(target demes.EventID) bool {
	for _, about := range c.index.Of(target) {
		if _, deletes := about.Says.GetKind().(*wire.Amend_Delete); deletes && c.counts(about, target) {
			return true
		}
	}
	return false
}

// amendsOf reads all amends of an event, in the order in which they count. The index is cheaper.
func (c *Contents) amendsOf(target demes.EventID) []journal.Entry {
	if !c.amended {
		return nil
	}
	entries, err := c.s.Store().Amends(c.s.ChatID(), []demes.EventID{target})
	if err != nil {
		return nil
	}
	return c.placeAside(entries)
}

// pendingAmends returns the amends of an event that were sent and have not settled.
func (c *Contents) pendingAmends(target demes.EventID) (out []journal.Entry) {
	for _, e := range c.s.Pending().InOrder() {
		if e.Kind != demes.KindAmend {
			continue
		}
		if said, err := wire.OpenContent(e, e.Plain); err == nil && wire.GetRef(said.GetAmend().GetTarget()) == target {
			out = append(out, journal.Entry{Event: e})
		}
	}
	return out
}

type amend = amends.Amend

// counts reports whether the author of an amend had the right to make it.
func (c *Contents) counts(about amend, target demes.EventID) bool {
	return c.s.MayAmend(about.Event.ID.Device, target.Device, about.Says, about.Index) &&
		c.standingAt(about.Event, about.Index).Allows(c.effectOf(about.Event, about.Says))
}

// newIndex returns what finds the amends of a message.
func (c *Contents) newIndex() *amends.Index {
	return amends.NewIndex(amends.Chat{
		Stored:    c.amendsOf,
		Departure: c.changes.Departure,
		Pending:   func(id demes.EventID) *demes.Event { return c.s.Pending().Get(id) },
		Author: func(about amend, target demes.EventID) (demes.AccountID, bool) {
			by := about.Event.ID.Device
			if action := about.Says.GetAction(); action != nil && about.Says.GetBoard() == nil {
				return c.personOf(action.GetCert(), by)
			}
			return cmp.Or(c.s.PersonOf(by), demes.AccountID(by)), c.counts(about, target)
		},
		Poll: func(id demes.EventID) *activity.Poll {
			e := c.held(id).Event
			if e == nil {
				return nil
			}
			content, _ := wire.OpenContent(e, e.Plain)
			return activity.BeginPoll(content.GetActivity())
		},
	})
}

// held returns an event that is pending or stored. Otherwise the entry has none.
func (c *Contents) held(id demes.EventID) journal.Entry {
	if e := c.s.Pending().Get(id); e != nil {
		return journal.Entry{Event: e}
	}
	entry, _, _ := c.s.Store().Event(c.s.ChatID(), id) // an error ends the chat
	return entry
}

// Follow takes the batch of an output. Call it with nil when that is stored.
func (c *Contents) Follow(b *journal.Batch) {
	c.index.Follow(b)
	c.edited = nil
}

// unsentAmends returns the user's own amends of an event that have not been sent yet.
func (c *Contents) unsentAmends(target demes.EventID) (out []journal.Entry) {
	for _, item := range c.outbox.Unsigned() {
		if item.Kind != demes.KindAmend {
			continue
		}
		e := c.unsent(item)
		if said, err := wire.OpenContent(e, e.Plain); err == nil && wire.GetRef(said.GetAmend().GetTarget()) == target {
			out = append(out, journal.Entry{Event: e})
		}
	}
	return out
}

// showAmends applies all amends of a message to the way it is shown.
func (c *Contents) showAmends(v *demes.MessageView, amends []amend) {
	var reactions activity.Reactions
	for _, about := range amends {
		by := about.Event.ID.Device
		samePerson := func(d demes.DeviceID) bool { return c.s.SamePerson(d, by) }
		v.Newer = v.Newer || wire.HasNewer(&wire.MessageContent{Amend: about.Says})
		if about.Says.GetBoard() != nil || wire.ClosesPoll(about.Says) {
			continue
		}
		switch kind := about.Says.GetKind().(type) {
		case *wire.Amend_Edit:
			if v.Poll != nil || v.Call != nil {
				continue // people have answered it as it was
			}
			at := session.TimeOf(about.Event.SentAt)
			v.Text, v.EditedAt, v.Problem = kind.Edit, &at, nil
			if v.Text == wire.NoCaption && len(v.Files) > 0 {
				v.Text = ""
			}
		case *wire.Amend_Delete:
			v.Deleted = true
		case *wire.Amend_React:
			reactions.Add(kind.React, by, samePerson)
		case *wire.Amend_Unreact:
			reactions.Remove(kind.Unreact, samePerson)
		}
	}
	if v.Deleted {
		v.Text, v.ReplyTo, v.EditedAt, v.Problem, v.Poll, v.App, v.Files = "", "", nil, nil, nil, nil, nil
		v.Newer, v.Forwarded, v.Call = false, false, nil
		return
	}
	for _, r := range reactions.First(MaxReactions) {
		shown := demes.ReactionView{Emoji: r.Emoji, Mine: slices.ContainsFunc(r.By, c.s.IsMine)}
		for _, d := range r.By {
			shown.By = append(shown.By, c.author(d))
		}
		v.Reactions = append(v.Reactions, shown)
	}
}
