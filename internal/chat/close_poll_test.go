package chat

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

func (r *room) asks(by *guest) demes.EventID {
	r.t.Helper()
	id, err := by.chat.At(r.clock()).Features().Polls.Send("Lunch?", &wire.Poll{Options: []string{"noon", "one"}}, "")
	r.done(by, err)
	return id
}

func TestChoicesAfterAPollWasClosedDoNotCount(t *testing.T) {
	r := newRoom(t, 4)
	author, early, late := r.followers()[0], r.followers()[1], r.followers()[2]
	id := r.asks(author)
	r.done(early, early.chat.At(r.clock()).Features().Polls.Choose(id, 0, false))
	r.loses(late)
	if err := late.chat.At(r.clock()).Features().Polls.Choose(id, 1, false); err != nil {
		t.Fatal(err)
	}
	if err := author.chat.At(r.clock()).Features().Polls.Close(id, author.shows(id).Poll); err != nil {
		t.Fatal(err)
	}
	r.run(1_000)
	r.finds(late)
	r.run(10_000)
	r.done(early, early.chat.At(r.clock()).Features().Polls.Choose(id, 0, true))
	for _, g := range r.guests {
		v := g.shows(id)
		noon, one := v.Poll.Options[0], v.Poll.Options[1]
		if v.Poll.ClosedBy == nil || v.Poll.Closing || len(noon.By) != 1 || len(noon.Withdrawn)+len(one.By)+len(one.Pending)+len(v.Reactions) != 0 {
			t.Errorf("%s sees %+v with %v, want it closed with one vote for noon", g.Name, v.Poll, v.Reactions)
		}
	}
}

func TestOnlyItsAuthorAndAdminsCloseAPoll(t *testing.T) {
	r := newRoom(t, 3)
	founder, author, other := r.guests[0], r.guests[1], r.guests[2]
	id := r.asks(author)
	if other.chat.At(r.clock()).Features().Polls.Close(id, other.shows(id).Poll) == nil {
		t.Error("a member may close somebody else's poll")
	}
	r.submits(other, demes.KindAmend, &wire.MessageContent{Amend: wire.ClosePoll(wire.PutRef(id))})
	for _, g := range r.guests {
		if v := g.shows(id); v.Poll.ClosedBy != nil || v.Poll.Closing || len(v.Reactions) != 0 {
			t.Errorf("%s sees %+v with %v after a member without the right has closed it", g.Name, v.Poll, v.Reactions)
		}
	}
	r.done(founder, founder.chat.At(r.clock()).Features().Polls.Close(id, founder.shows(id).Poll))
	if by := other.shows(id).Poll.ClosedBy; by == nil || by.Device != founder.ID.String() {
		t.Errorf("it is closed by %v, want the founder", by)
	}
}
