package contents

import (
	"errors"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/feature/activity"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/text/filename"
	"github.com/demes-chat/demes/internal/wire"
)

// Message returns a stored message as the page shows it.
func (c *Contents) Message(entry journal.Entry) demes.MessageView {
	e := entry.Event
	v := demes.MessageView{
		ID: e.ID.String(), Chat: c.s.ChatID().String(), Author: c.author(e.ID.Device), SentAt: session.TimeOf(e.SentAt),
		State: demes.StateSettled, Members: len(c.s.State().Members), Mine: c.s.IsMine(e.ID.Device),
	}
	c.show(&v, e, entry.Index)
	if e.ExpiresMs != 0 {
		at := session.TimeOf(e.ExpiresMs)
		v.ExpiresAt = &at
	}
	switch {
	case entry.Void != "":
		v.State, v.Problem = demes.StateFailed, voidProblem(entry.Void)
	case entry.Position != 0:
		position := entry.Position
		v.Position = &position
		v.HeldBy = c.heldBy(position)
	case c.isAside(entry):
		v.HeldBy = 1 // nothing is known of the others
		c.showUnsent(&v, e)
	default:
		v.HeldBy = c.heldUnsettled(e.ID)
		v.State = demes.StateSent
		if e.ID.Device == c.s.Self() && !c.outbox.IsSent(e.ID.Seq) {
			v.State = demes.StatePending
		}
	}
	c.showRefused(&v, e, entry.Index)
	return v
}

// show fills in what a message says. index is where it settled.
func (c *Contents) show(v *demes.MessageView, e *demes.Event, index uint64) {
	plain := c.left(e)
	if c.IsCleared(index) {
		plain = dropped
	}
	content, err := wire.OpenContent(e, plain)
	app, amends := c.saidAbout(e.ID, content)
	switch {
	case c.s.IsKeeper():
		v.Problem = &demes.ProblemView{Code: demes.CodeNoKeys, Title: "Only members can read this message", Detail: "This device is a keeper: it has no keys."}
	case c.IsWithheld(e, index):
		v.Deleted, v.Discarded = true, true
	case plain == nil:
		v.Problem = &demes.ProblemView{Code: demes.CodeNoKeys, Title: "This message cannot be opened yet",
			Detail: "Wait until a member who can read it is online."}
	case IsGone(plain):
		v.Deleted, v.DeletedHere = true, is(plain, dropped)
		if is(plain, expired) { // the exact time is not stored
			at := session.TimeOf(e.SentAt)
			v.ExpiresAt = &at
		}
	case errors.Is(err, wire.ErrNewer):
		v.Newer = true
		v.Problem = &demes.ProblemView{Code: demes.CodeNeedsUpdate, Title: "This message needs a newer version of DeMes", Detail: "It is kept, and you can read it after the update."}
	case err != nil:
		v.Problem = &demes.ProblemView{Code: demes.CodeBadInput, Title: "This message cannot be read", Detail: "Its author sent something that is not a message. Ask them to send it again."}
	default:
		v.Text, v.Newer, v.Forwarded = wire.TextOf(content), wire.HasNewer(content), content.GetForwarded()
		for _, file := range wire.Files(content) {
			v.Files = append(v.Files, FileView(file))
		}
		if content.GetReplyTo() != nil {
			v.ReplyTo = wire.GetRef(content.GetReplyTo()).String()
		}
		if poll := activity.BeginPoll(content.GetActivity()); poll != nil {
			v.Poll = c.showPoll(poll, amends, c.lacksAfter(index))
		}
		if wire.IsCall(content) {
			v.Call = c.showCall(e.ID.Device, amends)
		}
		if app != nil {
			v.App = c.showApp(app, amends)
		}
	}
	c.showAmends(v, amends)
}

// lacksAfter reports whether this device cannot read something that settled after an index: its keys
// or its content have not come, or it is from between two memberships.
func (c *Contents) lacksAfter(index uint64) bool {
	return c.waitingFrom != 0 || c.missing().To > index || index != 0 && index+1 < c.s.Log().First()
}

// FileView returns a file as the page shows it: without its key.
func FileView(f *wire.File) demes.FileView {
	view := demes.FileView{
		ID: wire.HashOf(f.GetId()).String(), Name: f.GetName(), Type: f.GetType(), Size: int64(f.GetSize()),
		Preview: f.GetPreview(), Width: f.GetWidth(), Height: f.GetHeight(),
	}
	// What is beyond the limits is ignored, not refused: earlier releases show the file too.
	if sound := (demes.NewFile{Type: view.Type, DurationMs: f.GetDurationMs(), Voice: f.GetVoice(), Waveform: f.GetWaveform()}); sound.CheckSound() == nil {
		view.DurationMs, view.Voice, view.Waveform = sound.DurationMs, sound.Voice, sound.Waveform
	}
	if legal := filename.Portable(view.Name); legal != view.Name {
		view.SaveAs = legal
	}
	return view
}

// heldBy counts the members that have the settled messages up to a position.
func (c *Contents) heldBy(position uint64) (n int) {
	for d := range c.s.State().Members {
		if c.s.HeldBy(d) >= position {
			n++
		}
	}
	return n
}

// heldUnsettled counts the members that are known to have an unsettled event.
func (c *Contents) heldUnsettled(id demes.EventID) int {
	n := 1
	for d, p := range c.s.Peers() {
		if (p.Holds()[id.Device] >= id.Seq || d == id.Device) && d != c.s.Self() && c.s.State().IsMember(d) {
			n++
		}
	}
	return n
}

// Unsettled returns the messages without a position: first the pending ones in provisional
// order, then those that were not sent yet.
func (c *Contents) Unsettled() []demes.MessageView {
	out := []demes.MessageView{}
	for _, e := range c.s.Pending().InOrder() {
		if e.Kind == demes.KindMessage && (e.ID.Device == c.s.Self() || !c.s.Config().Planted.Has(planted.Unlisted)) {
			out = append(out, c.Message(journal.Entry{Event: e}))
		}
	}
	for _, item := range c.outbox.Unsigned() {
		if item.Kind == demes.KindMessage {
			out = append(out, c.pendingMessage(item))
		}
	}
	return out
}

// unsent returns as much of an event as is known before it is signed.
func (c *Contents) unsent(item journal.OutboxItem) *demes.Event {
	return &demes.Event{
		ID: demes.EventID{Device: c.s.Self(), Seq: item.Seq}, Kind: item.Kind, Plain: item.Payload, Content: outbox.Commitment(item), SentAt: item.SentAt,
	}
}

// pendingMessage returns a message that was not sent yet as the page shows it.
func (c *Contents) pendingMessage(item journal.OutboxItem) demes.MessageView {
	e := c.unsent(item)
	v := demes.MessageView{
		ID: e.ID.String(), Chat: c.s.ChatID().String(), Author: c.author(c.s.Self()), SentAt: session.TimeOf(item.SentAt), State: demes.StatePending,
		HeldBy: 1, Members: len(c.s.State().Members), Mine: true,
	}
	c.show(&v, e, 0)
	return v
}

// Find returns a message that is not settled; ok is false if there is none with this id.
func (c *Contents) Find(id demes.EventID) (demes.MessageView, bool) {
	if e := c.s.Pending().Get(id); e != nil && e.Kind == demes.KindMessage {
		return c.Message(journal.Entry{Event: e}), true
	}
	for _, item := range c.outbox.Unsigned() {
		if id.Device == c.s.Self() && item.Seq == id.Seq && item.Kind == demes.KindMessage {
			return c.pendingMessage(item), true
		}
	}
	return demes.MessageView{}, false
}

// voidProblems explain why a settled message had no effect.
var voidProblems = map[string]demes.ProblemView{
	ledger.VoidLobby:     {Code: demes.CodeWrongPhase, Title: "The chat had not started", Detail: "Send it again now."},
	ledger.VoidKind:      {Code: demes.CodeBadInput, Title: "This kind of message needs a newer version of DeMes", Detail: "Update DeMes on all devices."},
	ledger.VoidRight:     {Code: demes.CodeNotAllowed, Title: "Its author was not allowed to do this", Detail: "Ask the founder."},
	ledger.VoidFork:      {Code: demes.CodeBadInput, Title: "Its author's device sent contradicting messages", Detail: "That device is blocked, and will be removed from the chat."},
	ledger.VoidLamport:   {Code: demes.CodeBadInput, Title: "Its author's counter was out of range", Detail: "Send it again."},
	ledger.VoidMalformed: {Code: demes.CodeBadInput, Title: "The message was damaged", Detail: "Send it again."},
}

func voidProblem(reason string) *demes.ProblemView {
	p, known := voidProblems[reason]
	if !known {
		p = demes.ProblemView{Code: demes.CodeBadInput, Title: "The message had no effect", Detail: "Send it again."}
	}
	return &p
}
