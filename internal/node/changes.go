package node

import (
	"context"
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
)

// maxArrivalNotes bounds the notifications about new members in one turn, such as a catch-up.
const maxArrivalNotes = 3

// Changes returns the lines between the messages of a chat, oldest first, without those of a cleared history.
func (cs calls) Changes(ctx context.Context, id demes.ChatID) ([]demes.ChangeView, error) {
	r, err := cs.find(id)
	if err != nil {
		return nil, err
	}
	return ask(ctx, r, nil, func(c *chat.Chat) ([]demes.ChangeView, error) {
		var out []demes.ChangeView
		for _, changes := range c.Changes.Between(c.Contents.ClearedIndex(), math.MaxUint64) {
			out = append(out, changes...)
		}
		return out, nil
	})
}

// showChanges publishes the changes of a turn as one live event, and notifies of new members. The
// event has no detail if pages have to fetch all changes again, or if there are many.
func (f *feed) showChanges(c *chat.Chat, notices []session.Notice) {
	var fresh []demes.ChangeView
	all := false
	for _, n := range notices {
		if n.Kind == session.NoticeChanges {
			fresh, all = append(fresh, n.Changes...), all || n.Changes == nil
		}
	}
	switch {
	case all || len(fresh) > maxShown:
		f.send(demes.LiveEvent{Type: string(session.NoticeChanges)})
	case len(fresh) > 0:
		f.send(demes.LiveEvent{Type: string(session.NoticeChanges), Detail: demes.ChangesView{Changes: fresh}})
	}
	notes := f.desk.arrivals(c, fresh)
	for _, note := range notes[max(0, len(notes)-maxArrivalNotes):] {
		f.sendNote(c, note)
	}
}

// arrivals returns a notification for each person who has joined, if the user wants them. A lobby
// shows who waits in it, and needs none.
func (d *desk) arrivals(c *chat.Chat, changes []demes.ChangeView) (notes []demes.NotifyView) {
	if c.Phase != demes.PhaseLive || d.muted() || d.kept.Notify == demes.NotifyNone || d.kept.Notify == demes.NotifyMentions {
		return nil
	}
	for _, change := range changes {
		if change.Kind == demes.ChangeJoined && change.Member.Account != d.me.Account.String() && d.notified.first(change.ID+" "+change.Member.Device) {
			notes = append(notes, demes.NotifyView{From: change.Member.Name, Text: "joined the chat", Count: 1, Change: &change})
		}
	}
	return notes
}
