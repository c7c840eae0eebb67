package contents

import (
	"errors"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/amends"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/feature/activity"
	"github.com/demes-chat/demes/internal/chat/feature/all"
	"github.com/demes-chat/demes/internal/chat/metadata"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/text/filename"
	"github.com/demes-chat/demes/internal/wire"
)

// Views renders messages for the UI. It is read-only.
type Views struct {
	facts    *session.Facts
	roster   *session.Roster
	peers    *session.Peers
	reads    *session.Reads
	outbox   *outbox.Outbox
	features *all.Features
	metadata *metadata.Metadata
	index    *amends.Index
	contents *Contents
	aside    *Aside
	fetcher  *Fetcher
}

// Message returns the UI view of a stored message, with its edits, reactions and delivery state.
func (vs *Views) Message(entry journal.Entry) demes.MessageView {
	e := entry.Event
	v := demes.MessageView{
		ID: e.ID.String(), Chat: vs.facts.ChatID().String(), Author: vs.aside.author(e.ID.Device), SentAt: session.TimeOf(e.SentAt),
		State: demes.StateSettled, Members: len(vs.facts.State().Members), Mine: vs.roster.IsMine(e.ID.Device),
	}
	vs.fillContent(&v, e, entry.Index)
	if e.ExpiresMs != 0 {
		at := session.TimeOf(e.ExpiresMs)
		v.ExpiresAt = &at
	}
	isSent, isOnlyMailed := vs.outbox.Progress(e.ID)
	switch {
	case entry.Void != "":
		v.State, v.Problem = demes.StateFailed, voidProblem(entry.Void)
	case entry.Position != 0:
		position := entry.Position
		v.Position = &position
		v.HeldBy = vs.countHolders(entry)
	case vs.aside.isAside(entry):
		v.HeldBy = 1 // nothing is known of the others
		vs.aside.showUnsent(&v, e)
	default:
		v.HeldBy = vs.countUnsettledHolders(e.ID)
		v.State = demes.StateSent
		if !isSent {
			v.State = demes.StatePending
		}
	}
	if entry.Index == 0 {
		vs.aside.showTooLate(&v, e)
		vs.aside.showStranded(&v)
	}
	v.Mailed = isOnlyMailed && v.HeldBy <= 1 && v.State != demes.StateFailed
	vs.showRefused(&v, e, entry.Index)
	return v
}

// fillContent fills v with the text, files, edits and reactions of the message e, or with the reason why it cannot
// be shown. index is the log index of e, or 0 if it is uncommitted.
func (vs *Views) fillContent(v *demes.MessageView, e *demes.Event, index uint64) {
	plain := vs.contents.timers.unexpiredContent(e)
	if vs.contents.IsCleared(index) {
		plain = dropped
	}
	content, err := wire.OpenContent(e, plain)
	amends := vs.relevantAmends(e.ID, content)
	switch {
	case vs.facts.IsKeeper():
		v.Problem = demes.Problem(demes.CodeNoKeys, "Only members can read this message", "This device is a server: it has no keys.").View()
	case vs.contents.IsWithheld(e, index):
		v.Deleted, v.Discarded = true, true
	case plain == nil:
		v.Problem = demes.Problem(demes.CodeNoKeys, "This message cannot be opened yet",
			"Wait until a member who can read it is online.").View()
	case IsGone(plain):
		v.Deleted, v.DeletedHere = true, isTombstone(plain, dropped)
		if isTombstone(plain, expired) { // the exact time is not stored
			at := session.TimeOf(e.SentAt)
			v.ExpiresAt = &at
		}
	case errors.Is(err, wire.ErrNewer):
		v.Newer = true
		v.Problem = demes.Problem(demes.CodeNeedsUpdate, "This message needs a newer version of DeMes", "The message is kept, and you can read it after the update.").View()
	case err != nil:
		v.Problem = demes.Problem(demes.CodeBadInput, "This message cannot be read", "Its author sent something that is not a message. Ask them to send it again.").View()
	default:
		v.Text, v.Newer, v.Forwarded = wire.TextOf(content), wire.HasNewer(content), content.GetForwarded()
		for _, file := range wire.Files(content) {
			v.Files = append(v.Files, FileView(file))
		}
		if content.GetReplyTo() != nil {
			v.ReplyTo = wire.GetRef(content.GetReplyTo()).String()
		}
		if !slices.ContainsFunc(amends, amend.Deletes) {
			v.StateMissing = vs.lacksState(e.ID, index)
			message := feature.Message{ID: e.ID, Content: content, Changes: amends, Incomplete: v.StateMissing || vs.awaitsContentAfter(index)}
			if v.StateMissing && !wire.IsCall(content) { // each step of a call stays true whatever follows
				message = message.WithoutActions()
			}
			vs.features.ShowMessage(v, message)
		}
	}
	vs.showAmends(v, amends)
	if current := wordingOf(journal.Entry{Event: e, Index: index}, content, amends); current.text == v.Text {
		v.Tree = vs.treeOf(current)
	}
}

// awaitsContentAfter reports whether keys or plaintext have yet to arrive for a committed event after index.
func (vs *Views) awaitsContentAfter(index uint64) bool {
	return vs.contents.waitingFrom != 0 || vs.fetcher.missing().To > index
}

// lacksState reports whether a message may have amends in a part of the log that this device does not have. index is
// the message's log index, or 0.
func (vs *Views) lacksState(id demes.EventID, index uint64) bool {
	if vs.facts.Config().Planted.Has(planted.Stateless) {
		return false
	}
	first := vs.facts.Log().First()
	isBeforeGap := index != 0 && index+1 < first
	if at, isAside := vs.aside.events.at[id]; isAside && index == 0 {
		// Entering again moves all anchors to the end of the log, also those of a prologue.
		isBeforeGap = at.index < first || vs.contents.prologue.has(id)
	}
	return (isBeforeGap || vs.mayNotReadAfter(index)) && !vs.contents.hasPrologueState(id)
}

// mayNotReadAfter reports whether the log has contents after index that settled between two memberships of the user,
// and that nobody will supply.
func (vs *Views) mayNotReadAfter(index uint64) bool {
	missing, state := vs.fetcher.missing(), vs.facts.State()
	if index == 0 || missing.To <= index || !state.IsMember(vs.facts.Self()) {
		return false
	}
	return max(index, missing.From) < state.MayReadFrom(vs.facts.Self())
}

// FileView returns the UI view of an attached file, which omits the file's key.
func FileView(f *wire.File) demes.FileView {
	view := demes.FileView{
		ID: wire.HashOf(f.GetId()).String(), Name: f.GetName(), Type: f.GetType(), Size: int64(f.GetSize()),
		Preview: f.GetPreview(), Width: f.GetWidth(), Height: f.GetHeight(),
	}
	sound := wire.SoundOf(f)
	view.DurationMs, view.Voice, view.Waveform = sound.DurationMs, sound.Voice, sound.Waveform
	if legal := filename.Portable(view.Name); legal != view.Name {
		view.SaveAs = legal
	}
	if reduced := wire.Reduced(f); reduced != nil {
		view.Reduced = &demes.ReducedFile{ID: wire.HashOf(reduced.GetId()).String(), Size: int64(reduced.GetSize())}
	}
	return view
}

// countHolders returns how many members' devices have a committed message in their log, and their person its content.
func (vs *Views) countHolders(entry journal.Entry) (n int) {
	for d, m := range vs.facts.State().Members {
		if vs.reads.HeldBy(d) < entry.Position {
			continue
		}
		hasContent := m.VisibleFrom <= entry.Index && vs.reads.DeliveredTo(m.Account).Has(entry.Position)
		if hasContent || d == vs.facts.Self() {
			n++
		}
	}
	return n
}

// countUnsettledHolders returns how many members, including this device, are known to have received an uncommitted
// event.
func (vs *Views) countUnsettledHolders(id demes.EventID) int {
	n := 1
	for d, p := range vs.peers.All() {
		holds := p.Holds()[id.Device] >= id.Seq || d == id.Device
		if holds && d != vs.facts.Self() && vs.facts.State().IsMember(d) {
			n++
		}
	}
	return n
}

// Unsettled returns all uncommitted messages for display: first those awaiting commit, in their tentative order,
// then those still in the outbox.
func (vs *Views) Unsettled() []demes.MessageView { return vs.NewestUnsettled(math.MaxInt) }

// NewestUnsettled returns the last messages of Unsettled, and builds no view of the others.
func (vs *Views) NewestUnsettled(limit int) []demes.MessageView {
	var unsent []demes.MessageView
	for _, item := range vs.outbox.Unsigned() {
		if item.Kind == demes.KindMessage {
			unsent = append(unsent, vs.outboxMessage(item))
		}
	}
	unsent = unsent[max(0, len(unsent)-limit):]
	pending := slices.DeleteFunc(vs.facts.Pending().InOrder(), func(e *demes.Event) bool {
		isUnlisted := e.ID.Device != vs.facts.Self() && vs.facts.Config().Planted.Has(planted.Unlisted)
		return e.Kind != demes.KindMessage || isUnlisted
	})
	pending = append(vs.settling(), pending...)
	out := []demes.MessageView{}
	for _, e := range pending[max(0, len(pending)+len(unsent)-limit):] {
		out = append(out, vs.Message(journal.Entry{Event: e}))
	}
	return append(out, unsent...)
}

// settling returns the messages that have settled, and that the store still has as pending. That lasts for as long as
// the disk is full.
func (vs *Views) settling() (events []*demes.Event) {
	batch := vs.contents.index.Unstored()
	if batch == nil {
		return nil
	}
	for _, settled := range batch.Settled {
		if settled.Event == nil || settled.Event.Kind != demes.KindMessage {
			continue
		}
		stored, isStored, _ := vs.facts.Store().Event(vs.facts.ChatID(), settled.Event.ID) // an error ends the chat
		if stored.Index != 0 {
			return nil // a batch is stored as a whole
		}
		if isStored {
			events = append(events, stored.Event)
		}
	}
	return events
}

// outboxMessage returns the UI view of a message that is still in the outbox.
func (vs *Views) outboxMessage(item journal.OutboxItem) demes.MessageView {
	e := vs.contents.unsentEvent(item)
	v := demes.MessageView{
		ID: e.ID.String(), Chat: vs.facts.ChatID().String(), Author: vs.aside.author(vs.facts.Self()), SentAt: session.TimeOf(item.SentAt), State: demes.StatePending,
		HeldBy: 1, Members: len(vs.facts.State().Members), Mine: true,
	}
	vs.fillContent(&v, e, 0)
	vs.aside.showStranded(&v)
	vs.aside.showTooLate(&v, e)
	return v
}

// Find returns the UI form of the uncommitted or unsent message with this ID, and reports whether there is one.
func (vs *Views) Find(id demes.EventID) (demes.MessageView, bool) {
	if e := vs.facts.Pending().Get(id); e != nil && e.Kind == demes.KindMessage {
		return vs.Message(journal.Entry{Event: e}), true
	}
	for _, item := range vs.outbox.Unsigned() {
		if id.Device == vs.facts.Self() && item.Seq == id.Seq && item.Kind == demes.KindMessage {
			return vs.outboxMessage(item), true
		}
	}
	return demes.MessageView{}, false
}

// voidProblems explain why a settled message had no effect.
var voidProblems = map[string]demes.Error{
	ledger.VoidLobby:     {Code: demes.CodeWrongPhase, Title: "The chat had not started", Detail: "Send it again now."},
	ledger.VoidKind:      {Code: demes.CodeBadInput, Title: "This kind of message needs a newer version of DeMes", Detail: "Update DeMes on all devices."},
	ledger.VoidRight:     {Code: demes.CodeNotAllowed, Title: "Its author was not allowed to do this", Detail: "Ask the founder."},
	ledger.VoidFork:      {Code: demes.CodeBadInput, Title: "Its author's device sent contradicting messages", Detail: "That device is blocked, and will be removed from the chat."},
	ledger.VoidLamport:   {Code: demes.CodeBadInput, Title: "Its author's counter was out of range", Detail: "Send the message again."},
	ledger.VoidMalformed: {Code: demes.CodeBadInput, Title: "The message was damaged", Detail: "Send the message again."},
}

// voidProblem returns the user-facing explanation for a message that was committed to the log but rejected as
// invalid.
func voidProblem(reason string) *demes.ProblemView {
	p, known := voidProblems[reason]
	if !known {
		p = demes.Error{Code: demes.CodeBadInput, Title: "The message had no effect", Detail: "Send the message again."}
	}
	return p.View()
}

// showRefused marks the user's own message as failed if it was committed while only admins could post, or is pending
// while only they can. Other devices hide such a message.
func (vs *Views) showRefused(v *demes.MessageView, e *demes.Event, index uint64) {
	isOwnShown := v.Mine && !v.Deleted
	isInLog := index != 0 || vs.facts.Pending().Get(e.ID) != nil
	if isOwnShown && isInLog && !vs.metadata.MayPost(e.ID.Device, index) {
		v.State, v.Problem = demes.StateFailed, outbox.AdminsPostProblem().View()
	}
}

// showAmends applies a message's edits, deletion and reactions to its UI form v.
func (vs *Views) showAmends(v *demes.MessageView, amends []amend) {
	var reactions activity.Reactions
	for _, about := range amends {
		by := about.Event.ID.Device
		samePerson := func(d demes.DeviceID) bool { return vs.roster.SamePerson(d, by) }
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
			lacksOriginal := v.Problem != nil && v.Problem.Code == demes.CodeNoKeys // which may have files
			v.StateMissing = v.StateMissing || lacksOriginal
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
		v.Text, v.ReplyTo, v.EditedAt, v.Problem, v.Files = "", "", nil, nil, nil
		v.Newer, v.Forwarded = false, false
		return
	}
	for _, r := range reactions.First(MaxReactions) {
		shown := demes.ReactionView{Emoji: r.Emoji, Mine: slices.ContainsFunc(r.By, vs.roster.IsMine)}
		for _, d := range r.By {
			shown.By = append(shown.By, vs.aside.author(d))
		}
		v.Reactions = append(v.Reactions, shown)
	}
}

// relevantAmends returns the edits, deletions, reactions and votes that determine how a message is displayed,
// including unsent ones. For a message that embeds a mini app, it adds the app's uncommitted state updates.
func (vs *Views) relevantAmends(id demes.EventID, content *wire.MessageContent) []amend {
	said := vs.index.Of(id)
	if activity.BeginApp(content.GetActivity()) != nil {
		said = append(said, slices.DeleteFunc(amends.Open(vs.pendingAmends(id)...), func(a amend) bool { return !wire.IsOfApp(a.Says.GetAction()) })...)
	}
	said = append(said, amends.Open(vs.unsentAmends(id)...)...)
	return slices.DeleteFunc(said, func(a amend) bool { return a.Index == 0 && !vs.contents.isAuthorized(a, id) })
}

// HasDeletion reports whether there is an authorized deletion of the event id, even an uncommitted or unsent one.
// The event itself need not exist.
func (vs *Views) HasDeletion(id demes.EventID) bool {
	return slices.ContainsFunc(vs.relevantAmends(id, nil), amend.Deletes)
}

// pendingAmends returns the edits, deletions and reactions to message target that were sent but are not committed
// yet.
func (vs *Views) pendingAmends(target demes.EventID) (out []journal.Entry) {
	for _, e := range vs.facts.Pending().InOrder() {
		if e.Kind != demes.KindAmend {
			continue
		}
		if said, err := wire.OpenContent(e, e.Plain); err == nil && wire.GetRef(said.GetAmend().GetTarget()) == target {
			out = append(out, journal.Entry{Event: e})
		}
	}
	return out
}

// unsentAmends returns the user's edits, deletions and reactions to message target that are still in the outbox.
func (vs *Views) unsentAmends(target demes.EventID) (out []journal.Entry) {
	for _, item := range vs.outbox.Unsigned() {
		if item.Kind != demes.KindAmend {
			continue
		}
		e := vs.contents.unsentEvent(item)
		if said, err := wire.OpenContent(e, e.Plain); err == nil && wire.GetRef(said.GetAmend().GetTarget()) == target {
			out = append(out, journal.Entry{Event: e})
		}
	}
	return out
}
