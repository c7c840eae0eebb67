package transcript

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

// item is a message, with or without proof, or a change of members or settings.
type item struct {
	*Message // nil for a change
	change   *demes.ChangeView

	kind      Kind // empty if it is proven
	after     uint64
	files     []File
	lacksFile bool
	choices   []choice
	reactions []reaction
}

func (it *item) time() time.Time {
	if it.change != nil {
		return it.change.At
	}
	return it.SentAt
}

// eachItem calls visit for all that the transcript shows, in the order of the chat, until that fails.
func (m *Transcript) eachItem(visit func(*item) error) error {
	if err := m.eachImported(visit); err != nil {
		return err
	}
	anchored := slices.SortedStableFunc(slices.Values(m.stated.anchored), func(a, b *StatedMessage) int { return cmp.Compare(a.After, b.After) })
	position := m.Position
	for _, r := range m.rows {
		var due []*item
		for len(anchored) > 0 && anchored[0].After <= position {
			due = append(due, statedItem(anchored[0]))
			anchored = anchored[1:]
		}
		if r.message != nil {
			position = max(position, r.message.Position)
			due = append(due, m.provenItem(r.message))
		}
		for i := range r.changes {
			due = append(due, &item{change: &r.changes[i]})
		}
		for _, it := range due {
			if err := visit(it); err != nil {
				return err
			}
		}
	}
	for _, v := range slices.Concat(anchored, m.stated.unsettled) {
		if err := visit(statedItem(v)); err != nil {
			return err
		}
	}
	return nil
}

func (m *Transcript) eachImported(visit func(*item) error) error {
	for past := json.NewDecoder(m.stated.past.open()); past.More(); {
		var l statementLine
		if err := past.Decode(&l); err != nil {
			return err
		}
		if err := visit(statedItem(l.Statement.Message)); err != nil {
			return err
		}
	}
	return nil
}

// provenItem takes the number and the names of a message's files from its entry, so that no statement can supply them.
func (m *Transcript) provenItem(v *Message) *item {
	it := &item{Message: v, choices: m.choices(v), reactions: m.reactions(v)}
	if len(v.Files) == 0 {
		return it
	}
	it.files = make([]File, len(v.Files))
	copy(it.files, m.stated.files[v.ID.String()])
	for i, name := range v.Files {
		it.files[i].Name = name
		it.files[i].Voice = it.files[i].Voice || v.isVoice
	}
	return it
}

func statedItem(v *StatedMessage) *item {
	at, _ := instant(v.SentAt).(time.Time)
	return &item{
		Message: &Message{Author: v.Author, SentAt: at.UTC(), Text: v.Text, Edited: v.Edited, ClosedBy: v.ClosedBy, replyTo: v.ReplyTo},
		kind:    v.Kind, after: v.After, files: v.Files, lacksFile: v.LacksFile, choices: v.Choices, reactions: v.Reactions,
	}
}
