// Package export writes a part of a chat as a transcript that proves itself, has the members sign it, and signs
// for them.
package export

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/memberlog"
	"github.com/demes-chat/demes/internal/feature/transcript"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/view"
	"github.com/demes-chat/demes/internal/wire"
)

// Config is what exports need of a node.
type Config struct {
	Chats view.Chats
	Store journal.Store
	Key   ed25519.PrivateKey // of this device
	// Signers returns the other members of a chat who are connected.
	Signers func(demes.ChatID) []demes.DeviceID
	// Ask asks one of them for a signature.
	Ask func(context.Context, demes.ChatID, demes.DeviceID, *wire.ConfirmAsk) (*wire.Confirmation, error)
	Now func() demes.Now
	Log *slog.Logger
}

// Exports makes and signs the transcripts of a node's chats.
type Exports struct {
	cfg        Config
	confirming sync.Mutex // guards the memory that a part of a log needs: see Confirm
}

// New returns the exports of a node.
func New(cfg Config) *Exports { return &Exports{cfg: cfg} }

// Transcript returns a part of a chat with its proof.
func (ex *Exports) Transcript(ctx context.Context, id demes.ChatID, part transcript.Part) (*transcript.Transcript, error) {
	var first uint64
	var base demes.Head
	header, err := view.Ask(ctx, ex.cfg.Chats, id, func(c *chat.Chat, f *view.Feed) (transcript.Header, error) {
		first, base = max(c.Facts().Log().First(), 1), c.Facts().Log().Base()
		return transcript.Header{Chat: id.String(), Title: f.Build(c).Title, People: peopleIn(c)}, nil
	})
	if err != nil {
		return nil, err
	}
	if first, err = ex.startOf(id, first, part); err != nil {
		return nil, err
	}
	entries, err := ex.entriesOf(ctx, id, first, part)
	if err != nil {
		return nil, err
	}
	header.After = demes.HeadView{Hash: demes.Hash{}.String()}
	if entries[0].Position != 0 && entries[0].Index == base.Index+1 && base.Hash != (demes.Hash{}) && entries[0].Position >= part.From {
		header.After = demes.HeadView{Generation: base.Line, Index: base.Index, Hash: base.Hash.String()} // the log begins with a message
	} else if entries[0].Index > 1 { // the first entry only says where the others go on
		header.After = demes.HeadView{Generation: entries[0].Line, Index: entries[0].Index, Hash: entries[0].Hash.String()}
		entries = entries[1:]
	}
	for _, entry := range entries {
		if entry.Position != 0 {
			header.Position = entry.Position - 1
			break
		}
	}
	var changes map[uint64][]demes.ChangeView
	shown, err := view.Ask(ctx, ex.cfg.Chats, id, func(c *chat.Chat, _ *view.Feed) (_ exported, err error) {
		changes = maps.Collect(c.Changes().Between(header.After.Index, header.After.Index+uint64(len(entries))))
		header.Unsettled, err = leftOut(c, header.Position, part)
		return chooseContents(c, entries, part.Hide), err
	})
	if err != nil {
		return nil, err
	}
	header.Unsettled.Changes = max(header.Unsettled.Changes, shown.unsettled)
	later, err := shown.readOn(ex.cfg.Store, id, &header, entries)
	if err != nil {
		return nil, err
	}
	entries = append(entries, later...)
	m, err := transcript.Make(header, withChanges(shown.proofs(entries), entries, changes))
	if err != nil {
		return nil, demes.Problem(demes.CodeInternal, "The messages do not prove themselves: "+err.Error(), "Choose messages from after the chat was continued.")
	}
	if part.Signed {
		return m, ex.sign(ctx, id, m)
	}
	return m, nil
}

// leftOut counts what the user sees in a part that begins after a position, and what no log proves.
func leftOut(c *chat.Chat, after uint64, part transcript.Part) (u transcript.Unsettled, _ error) {
	var messages []demes.MessageView
	for _, at := range c.Contents().Aside().AsidePositions() {
		if at >= after && (part.To == 0 || at < part.To) {
			aside, err := c.Contents().Aside().AsideAfter(at)
			if messages = append(messages, aside...); err != nil {
				return u, err
			}
		}
	}
	if part.To == 0 {
		messages = append(messages, c.Views().Unsettled()...)
		u.Changes = c.Views().Provisional().Changes
	}
	u.Messages = len(slices.DeleteFunc(messages, func(v demes.MessageView) bool { return v.Deleted }))
	return u, nil
}

// peopleIn names all devices that are in the chat, or were.
func peopleIn(c *chat.Chat) (out []transcript.Person) {
	for _, d := range c.Roster().Devices() {
		person := transcript.Person{Device: d.String(), Name: c.Roster().PersonName(d)}
		if cert := c.Roster().CertOf(d); cert != nil {
			person.Cert = wire.Marshal(cert)
		}
		out = append(out, person)
	}
	return out
}

// startOf returns the index at which the export of a part begins: the entry before its first message. A device
// that came back has a log with a gap. Unless the user names messages, it is the part from first on.
func (ex *Exports) startOf(id demes.ChatID, first uint64, part transcript.Part) (uint64, error) {
	if part.From == 0 && part.To == 0 {
		return first, nil
	}
	if part.From <= 1 {
		oldest, err := ex.cfg.Store.From(id, 1, 1)
		if err != nil || len(oldest) == 0 {
			return first, err
		}
		return oldest[0].Index, nil
	}
	found, err := ex.cfg.Store.Messages(id, part.From-1, 0, 1)
	if err != nil || len(found) == 0 {
		return 0, cmp.Or(err, noSuchMessages())
	}
	before, err := ex.cfg.Store.From(id, found[0].Index-1, 1)
	if err != nil || len(before) == 0 {
		return first, err
	}
	return before[0].Index, nil
}

func noSuchMessages() error {
	return demes.Problem(demes.CodeUnknownMessage, "There are no such messages", "See their numbers with: demes tail.")
}

// checkEnd returns an error for the user if a part goes on behind a gap in the log.
func (ex *Exports) checkEnd(ctx context.Context, id demes.ChatID, read []journal.Entry, part transcript.Part) ([]journal.Entry, error) {
	next, err := ex.cfg.Store.From(id, read[len(read)-1].Index+1, 1)
	if err != nil || len(next) == 0 || next[0].Index == read[len(read)-1].Index+1 { // no gap: that entry settled after the log was read
		return read, err
	}
	last := uint64(0)
	for _, entry := range read {
		last = max(last, entry.Position)
	}
	if last == 0 {
		return ex.entriesOf(ctx, id, next[0].Index, part)
	}
	later, err := ex.cfg.Store.Messages(id, last, 0, 1)
	if err != nil || len(later) == 0 || part.To != 0 && later[0].Position > part.To {
		return read, err
	}
	return nil, demes.Problem(demes.CodeBadInput, "This device was out of the chat between these messages",
		fmt.Sprintf("One file cannot prove both parts. Export one with --to %d, and one with --from %d.", last, later[0].Position))
}

// entriesOf reads the log from an index to the last message of a part.
func (ex *Exports) entriesOf(ctx context.Context, id demes.ChatID, first uint64, part transcript.Part) (out []journal.Entry, err error) {
	for from := first; ctx.Err() == nil; from = out[len(out)-1].Index + 1 {
		more, err := ex.cfg.Store.Settled(id, from, wire.MaxBatch)
		if err != nil {
			return nil, err
		}
		last := slices.IndexFunc(more, func(e journal.Entry) bool { return part.To != 0 && e.Position >= part.To })
		if last >= 0 && more[last].Position > part.To {
			return nil, noSuchMessages() // this device has only later ones
		} else if last >= 0 {
			return append(out, more[:last+1]...), nil
		}
		if out = append(out, more...); len(more) == 0 && len(out) > 0 {
			return ex.checkEnd(ctx, id, out, part)
		}
		if len(out) == 0 {
			return nil, noSuchMessages()
		}
		if len(out) > transcript.MaxEntries {
			return nil, demes.Problem(demes.CodeTooMany, "These are too many messages for one file", "Choose a part of the chat with --from and --to.")
		}
	}
	return nil, ctx.Err()
}

// withChanges adds to the proofs of entries what these have changed, and what proves that. changes are by index.
func withChanges(proofs []transcript.Proof, entries []journal.Entry, changes map[uint64][]demes.ChangeView) []transcript.Proof {
	for i, entry := range entries {
		p := &proofs[i]
		if p.Changes = changes[entry.Index]; len(p.Changes) == 0 || entry.Event == nil {
			continue
		}
		if transcript.ShowsPayload(entry.Event.Kind) {
			p.Payload = entry.Event.Payload
		}
		if p.Changes[0].Kind != demes.ChangeTitle {
			continue
		}
		if _, readable := memberlog.TitleIn(&entry); readable {
			p.Plain = entry.Event.Plain
		} else {
			p.Changes = nil
		}
	}
	return proofs
}
