package messagecmd

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// tailChanges are the changes that tail prints between the messages.
type tailChanges struct {
	from    uint64             // those after earlier messages than this one are not printed
	waiting []demes.ChangeView // not printed yet, oldest first
}

// loadChanges fetches the changes. Scripts get them as live events, or from demes chat changes.
func (t *tail) loadChanges(ctx context.Context) error {
	if t.JSON {
		return nil
	}
	all, err := client.Get[demes.ChangesView](ctx, t.Node, t.InChat("changes"))
	t.between.waiting = all.Changes
	return err
}

// beginChanges leaves out the changes from before the first page. Those right before its first message stay.
func (t *tail) beginChanges(first demes.PageView) {
	t.between.from = first.Head.Position
	if at := slices.IndexFunc(first.Messages, func(m demes.MessageView) bool { return m.Position != nil }); at >= 0 {
		t.between.from = *first.Messages[at].Position - 1
	}
}

// skipChanges leaves out all changes so far.
func (t *tail) skipChanges() {
	for _, c := range t.between.waiting {
		t.shown[c.ID] = wording.Change(c)
	}
}

// printChanges prints the waiting changes that come before the message with a position; with nil, all.
func (t *tail) printChanges(before *uint64) {
	for b := &t.between; len(b.waiting) > 0 && (before == nil || b.waiting[0].AfterPosition < *before); b.waiting = b.waiting[1:] {
		c := b.waiting[0]
		if text := wording.Change(c); t.shown[c.ID] != text && c.AfterPosition >= b.from && !c.At.Before(t.since) {
			t.shown[c.ID] = text
			t.printGapBefore(c)
			t.Printf("%6s  %s  %s\n", "*", wording.Minute(c.At), console.Plain(text))
		}
	}
}

// printPendingChanges prints each change that waits for a host, once.
func (t *tail) printPendingChanges(chat demes.ChatView) {
	if t.JSON || chat.Mode != demes.ModeProvisional {
		return
	}
	for _, c := range chat.PendingChanges {
		if text := wording.Change(c); t.shown[c.ID] != text {
			t.shown[c.ID] = text
			t.Printf("%6s  %s\n", "*", console.Plain(text+" ("+wording.Waiting(chat)+")"))
		}
	}
}

// printGapBefore prints a line if a change is the first after messages that were not shared with the user.
func (t *tail) printGapBefore(c demes.ChangeView) {
	if at := slices.Index(t.Chat.Gaps, c.AfterPosition); at >= 0 {
		t.Chat.Gaps = slices.Delete(t.Chat.Gaps, at, at+1)
		t.Printf("%6s  %s\n", "*", "Messages from before you joined are missing here: they were not shared with you")
	}
}

// followChanges prints the changes that a live event has, or announces.
func (t *tail) followChanges(ctx context.Context, event client.Event) error {
	var fresh demes.ChangesView
	if json.Unmarshal(event.Detail, &fresh) == nil {
		t.between.waiting = append(t.between.waiting, fresh.Changes...)
	} else if err := t.loadChanges(ctx); err != nil {
		return err
	}
	t.printChanges(nil)
	return nil
}

// freshCall is how long a call counts as going on when its notice has come before any word of its people.
const freshCall = 10 * time.Second

// callText is what a call's notice says.
func callText(m demes.MessageView, goesOn bool) string {
	switch call := m.Call; {
	case call.Merged && !call.Answered:
		return "Called at the same time"
	case goesOn && call.LengthMs == 0 && !call.Declined:
		return "Call (going on)"
	case call.Declined:
		return "Declined"
	case !m.Mine && !call.Joined && !call.Merged:
		return "Missed call" + wording.LengthInBrackets(call.LengthMs)
	case call.Answered:
		return "Call" + wording.LengthInBrackets(call.LengthMs)
	}
	return "No answer"
}

// tailCalls is what tail knows of the chat's calls. A notice does not say whether its call goes on.
type tailCalls struct {
	going, over string                       // the notices of the call that goes on, and of the one before
	notices     map[string]demes.MessageView // those that were printed
}

// worded returns a message, with its text if it is a call's notice.
func (c *tailCalls) worded(m demes.MessageView) demes.MessageView {
	if m.Call == nil {
		delete(c.notices, m.ID)
		return m
	}
	if c.notices == nil {
		c.notices = map[string]demes.MessageView{}
	}
	c.notices[m.ID] = m
	m.Text = callText(m, m.ID == c.going)
	return m
}

// fetchOngoingCall asks the node which call is in progress, if the messages include a call notice.
func (t *tail) fetchOngoingCall(ctx context.Context, messages ...demes.MessageView) error {
	if !slices.ContainsFunc(messages, func(m demes.MessageView) bool { return m.Call != nil }) {
		return nil
	}
	view, err := client.Get[demes.CallView](ctx, t.Node, t.InChat("call"))
	t.calls.going = view.Message
	return err
}

// assumeOngoingCall records the call of a new and recent call notice among the messages as being in progress.
func (t *tail) assumeOngoingCall(messages ...demes.MessageView) {
	for _, m := range messages {
		_, known := t.shown[m.ID]
		isNew := !known && m.ID != t.calls.over
		if m.Call != nil && isNew && time.Since(m.SentAt) < freshCall {
			t.calls.going = m.ID
		}
	}
}

// followCallNotices prints a notice again when its call turns out to go on, or has ended without an
// answer. The length of an answered one comes as a change of its notice.
func (t *tail) followCallNotices(event client.Event) error {
	var view demes.CallView
	if err := json.Unmarshal(event.Detail, &view); err != nil {
		return err
	}
	if view.Message == t.calls.going || view.Message == "" && len(view.People) > 0 {
		return nil
	}
	t.calls.going, t.calls.over = view.Message, t.calls.going
	if m, known := t.calls.notices[t.calls.over]; known && !m.Call.Answered {
		t.print(m)
	}
	if m, known := t.calls.notices[t.calls.going]; known {
		t.print(m)
	}
	return nil
}
