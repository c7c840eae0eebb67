package contents

import (
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Title is the newest change of the chat's title. It is kept with its event and
// plaintext, because whoever joins later has no keys to read that event: a member
// hands over both, and the newcomer checks them (docs/protocol.md#joining).
type Title struct {
	Text  string      // empty: nobody changed the title of the found event
	Index uint64      // where the change settled
	event *wire.Event // as its author signed it
	plain []byte
}

// Wire is the title as a newcomer gets it; nil if it never changed.
func (t Title) Wire() *wire.Retitled {
	if t.event == nil {
		return nil
	}
	return &wire.Retitled{Event: t.event, Plain: t.plain, Index: t.Index}
}

// OpenTitle checks that a member of this chat signed the change and that the
// plaintext is the signed one. nil is a title that never changed.
func OpenTitle(id demes.ChatID, r *wire.Retitled) (Title, error) {
	if r == nil {
		return Title{}, nil
	}
	e, err := wire.OpenEvent(r.GetEvent())
	if err != nil {
		return Title{}, fmt.Errorf("open title: %w", err)
	}
	if e.Chat != id || e.Kind != demes.KindAmend || len(r.GetPlain()) > demes.MaxMessagePayload {
		return Title{}, fmt.Errorf("open title: event %s is no amend of this chat: %w", e.ID, wire.ErrInvalid)
	}
	said, err := wire.OpenContent(e, r.GetPlain())
	if err != nil {
		return Title{}, fmt.Errorf("open title: %w", err)
	}
	change, is := said.GetAmend().GetKind().(*wire.Amend_Title)
	if !is {
		return Title{}, fmt.Errorf("open title: event %s changes something else: %w", e.ID, wire.ErrInvalid)
	}
	return Title{change.Title, r.GetIndex(), r.GetEvent(), r.GetPlain()}, nil
}

// ReadTitle reads what SetTitle kept.
func ReadTitle(id demes.ChatID, value []byte) (Title, error) {
	if len(value) == 0 {
		return Title{}, nil
	}
	kept := &wire.Retitled{}
	if err := wire.Unmarshal(value, kept); err != nil {
		return Title{}, fmt.Errorf("read title: %w", err)
	}
	return OpenTitle(id, kept)
}

// SetTitle changes what the chat is called here, and keeps it.
func (c *Contents) SetTitle(t Title) {
	c.title = t
	var value []byte
	if t.event != nil {
		value = wire.Marshal(t.Wire())
	}
	c.s.Put("retitled", value)
}

// LowerTitle moves the change down to an index of the settled log, so that any
// change above it wins.
func (c *Contents) LowerTitle(to uint64) {
	if c.title.Index > to {
		t := c.title
		t.Index = to
		c.SetTitle(t)
	}
}

// RestoreTitle reads the title after a restart.
func (c *Contents) RestoreTitle(values map[string][]byte) (err error) {
	c.title, err = ReadTitle(c.s.ChatID(), values["retitled"])
	return err
}
