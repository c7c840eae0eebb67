package export

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// selection is the set of messages, edits and reactions whose plaintext an export includes: those that determine
// how the chat currently appears. It excludes everything that was hidden, rejected or retracted.
type selection struct {
	messages  map[demes.EventID]bool   // the visible messages; true: edited
	amends    map[demes.EventID]uint64 // the current edits and reactions, with their log indexes
	unsettled int                      // number of further current edits and reactions that are not committed
	changed   []unproven               // the messages that those belong to, and those of which only an edit is readable
	hidden    []demes.EventID          // the messages that are blacked out
}

// unprovenWith returns the messages to state without proof: the changed ones, and those of outside that have not
// settled since they were listed.
func (x *selection) unprovenWith(outside []unproven) []unproven {
	outside = slices.DeleteFunc(outside, func(v unproven) bool {
		id, _ := demes.ParseEventID(v.ID) // the node formatted it
		_, isProven := x.messages[id]
		return isProven || slices.Contains(x.hidden, id)
	})
	return slices.DeleteFunc(slices.Concat(x.changed, outside), func(v unproven) bool { return v.Deleted || sharesImport(v.MessageView) })
}

// add adds the messages in the given log entries to the export, along with their current edits and reactions. It
// skips messages that are deleted, unauthorized or unreadable, and blacks out those that isBlackedOut names.
func (x *selection) add(c *chat.Chat, entries []journal.Entry, hiddenPositions []uint64) {
	deleted := c.Views().Provisional().Deleted
	for _, entry := range entries {
		e := entry.Event
		if e == nil || e.Kind != demes.KindMessage || deleted[e.ID] {
			continue
		}
		hidden := isBlackedOut(c, entry, hiddenPositions)
		if hidden {
			x.hidden = append(x.hidden, e.ID)
		}
		if hidden || !c.Contents().IsAuthorizedEntry(entry) {
			continue
		}
		if _, err := wire.OpenContent(e, e.Plain); err != nil {
			x.addEditOfUnreadable(c, entry)
			continue
		}
		standing, edited := c.Views().InForce(entry)
		x.messages[e.ID] = edited
		before := x.unsettled
		for _, amend := range standing {
			if amend.Hash == (demes.Hash{}) { // it is pending, or set aside
				x.unsettled++
			} else {
				x.amends[amend.Event.ID] = amend.Index
			}
		}
		if x.unsettled > before && entry.Position != 0 {
			x.changed = append(x.changed, unproven{c.Views().Message(entry), transcript.KindChanged, entry.Position})
		}
	}
}

// isBlackedOut reports whether an export leaves out the content of a settled message: it disappears, or the user has
// named its position.
func isBlackedOut(c *chat.Chat, entry journal.Entry, hiddenPositions []uint64) bool {
	isNamed := entry.Position != 0 && slices.Contains(hiddenPositions, entry.Position)
	return isNamed || c.Contents().Timers().Disappears(entry.Event)
}

// addEditOfUnreadable states a message without proof if the chat shows its edit in place of the unreadable original.
func (x *selection) addEditOfUnreadable(c *chat.Chat, entry journal.Entry) {
	if v := c.Views().Message(entry); v.EditedAt != nil && entry.Position != 0 {
		x.changed = append(x.changed, unproven{v, transcript.KindChanged, entry.Position})
	}
}

// extendToAmends extends an export's log range to include later edits and reactions ("amends") to its messages. It
// returns the new last index, and updates the transcript header h to match. It stops at a gap in the log or at the
// size limit.
func (x *selection) extendToAmends(log journal.Log, id demes.ChatID, h *transcript.Header, part *extent) (uint64, error) {
	end := part.end
	lastUpTo := func(limit uint64) (last uint64) {
		last, h.Beyond = end, 0
		for _, index := range x.amends {
			if index > limit {
				// Count the edits and reactions that are left out.
				h.Beyond++
			} else {
				last = max(last, index)
			}
		}
		return last
	}
	last := lastUpTo(h.After.Index + transcript.MaxEntries)
	for next := end + 1; next <= last; {
		more, err := log.Settled(id, next, wire.MaxBatch)
		if err != nil {
			return 0, err
		}
		next += uint64(len(more))
		if len(more) == 0 { // the log has a gap
			last = lastUpTo(next - 1)
		}
	}
	// If the range grew, the header must say which message is the last one exported.
	if last > end {
		h.Last = part.lastPosition
	}
	return last, nil
}

// proof converts a log entry to a signed entry of an exported transcript. It includes the plaintext only for the
// messages, edits and reactions that x selects. Attachment keys are stripped, since they are for members only.
func (x *selection) proof(entry journal.Entry) transcript.Proof {
	p, e := signedPart(entry), entry.Event
	if e == nil {
		return p
	}
	said, err := wire.OpenContent(e, e.Plain)
	_, ofShown := x.messages[wire.GetRef(said.GetAmend().GetTarget())]
	switch edited, shown := x.messages[e.ID]; {
	case err != nil:
	case edited:
		p.Original = transcript.OriginalOf(said)
	case shown:
		p.Plain = wire.WithoutKeys(e.Plain)
	case x.amends[e.ID] != 0, e.Kind == demes.KindAmend && ofShown && wire.IsOfApp(said.GetAmend().GetAction()):
		p.Plain = e.Plain
	}
	return p
}

// signedPart converts a log entry to a transcript entry that has the signed body and the signature, but no message
// content.
func signedPart(entry journal.Entry) transcript.Proof {
	p := transcript.Proof{Line: entry.Line, LogMs: entry.LogMs, Void: entry.Void}
	if e := entry.Event; e != nil {
		p.Body, p.Signature = e.Body, e.Signature
		return p
	}
	record := &wire.Record{}
	_ = wire.Unmarshal(entry.Record, record) // it was checked when it settled
	p.Device, p.Body, p.Signature = record.GetDevice(), record.GetBody(), record.GetSignature()
	return p
}
