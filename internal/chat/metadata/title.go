package metadata

import (
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// titleValue is the storage key of the changed title, with its proof.
var titleValue = storekey.NewChat("retitled", storekey.OfChat, storekey.KeptOnRejoin)

// Title is the newest change of the chat's title. It is stored with its event and plaintext, because a member who
// joins later has no keys to decrypt that event: another member sends both, and the newcomer verifies them
// (spec/members.md#joining).
type Title struct {
	Text  string      // empty: nobody changed the title of the found event
	Index uint64      // where the change settled
	event *wire.Event // as its author signed it
	plain []byte
}

// Wire returns the signed title change in the form that is sent to a new member, or nil if the title never
// changed.
func (t Title) Wire() *wire.Retitled {
	if t.event == nil {
		return nil
	}
	return &wire.Retitled{Event: t.event, Plain: t.plain, Index: t.Index}
}

// OpenTitle decodes a signed change of the chat's title. It verifies that the change was signed for chat id, and
// that its plaintext matches the signed hash. A nil r means that the title never changed, and yields the zero
// Title.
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

// ReadTitle decodes and verifies a stored title change. An empty value yields the zero Title.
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

// SetTitle sets and persists the chat's title on this device. It sends nothing.
func (md *Metadata) SetTitle(t Title) {
	md.title = t
	var value []byte
	if t.event != nil {
		value = wire.Marshal(t.Wire())
	}
	md.out.Put(titleValue, value)
}

// RollBackTitle lets new title changes override the current title after the log was rolled back to the given
// index. It lowers the title's recorded log index, and leaves its text unchanged.
func (md *Metadata) RollBackTitle(to uint64) {
	if md.title.Index > to {
		t := md.title
		t.Index = to
		md.SetTitle(t)
	}
}

// RestoreTitle loads the stored title after a restart.
func (md *Metadata) RestoreTitle(values journal.Values) (err error) {
	md.title, err = ReadTitle(md.facts.ChatID(), values[titleValue])
	return err
}

// Title returns the latest committed title change, or the zero Title if there was none.
func (md *Metadata) Title() Title { return md.title }

// ApplyTitle applies a title change that was committed at index, unless a later one is already in effect. The
// caller has checked that its author was authorized.
func (md *Metadata) ApplyTitle(e *demes.Event, text string, index uint64) {
	if index >= md.title.Index {
		md.SetTitle(Title{text, index, wire.PutEvent(e), e.Plain})
		md.out.Notify(session.Notice{Kind: session.NoticeMembers})
	}
}
