package node

import (
	"context"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/lineup"
	"github.com/demes-chat/demes/internal/minutes"
	"github.com/demes-chat/demes/internal/wire"
)

// Minutes returns a part of a chat with its proof.
func (cs calls) Minutes(ctx context.Context, id demes.ChatID, part minutes.Part) (*minutes.Minutes, error) {
	r, err := cs.find(id)
	if err != nil {
		return nil, err
	}
	var first uint64
	header, err := ask(ctx, r, nil, func(c *chat.Chat) (minutes.Header, error) {
		first = max(c.Log.First, 1)
		return minutes.Header{Format: minutes.Format, Chat: id.String(), Title: r.feed.view(c).Title, People: peopleIn(c)}, nil
	})
	if err != nil {
		return nil, err
	}
	entries, err := cs.entriesOf(ctx, id, first, part)
	if err != nil {
		return nil, err
	}
	header.After = demes.HeadView{Hash: demes.Hash{}.String()}
	if entries[0].Index > 1 { // the first entry only says where the others go on
		header.After = demes.HeadView{Generation: entries[0].Line, Index: entries[0].Index, Hash: entries[0].Hash.String()}
		entries = entries[1:]
	}
	for _, entry := range entries {
		if entry.Position != 0 {
			header.Position = entry.Position - 1
			break
		}
	}
	changes, err := ask(ctx, r, nil, func(c *chat.Chat) (map[uint64][]demes.ChangeView, error) {
		return maps.Collect(c.Changes.Between(header.After.Index, header.After.Index+uint64(len(entries)))), nil
	})
	if err != nil {
		return nil, err
	}
	m, err := minutes.Read(header, withChanges(proofs(entries, part.Hide), entries, changes))
	if err != nil {
		return nil, demes.Problem(demes.CodeInternal, "The messages do not prove themselves: "+err.Error(), "Choose messages from after the chat was continued.")
	}
	if part.Signed {
		return m, cs.sign(ctx, id, m)
	}
	return m, nil
}

// peopleIn names all devices that are in the chat, or were.
func peopleIn(c *chat.Chat) (out []minutes.Person) {
	for _, d := range c.Devices() {
		person := minutes.Person{Device: d.String(), Name: c.PersonName(d)}
		if cert := c.CertOf(d); cert != nil {
			person.Cert = wire.Marshal(cert)
		}
		out = append(out, person)
	}
	return out
}

// entriesOf reads the log from the entry before the first message to the last one. first is the
// first entry that this device holds.
func (cs calls) entriesOf(ctx context.Context, id demes.ChatID, first uint64, part minutes.Part) (out []journal.Entry, err error) {
	if part.From > 1 {
		found, err := cs.store.Messages(id, part.From-1, 0, 1)
		if err != nil {
			return nil, err
		}
		if len(found) > 0 {
			first = max(found[0].Index-1, first)
		}
	}
	for from := first; ctx.Err() == nil; from = out[len(out)-1].Index + 1 {
		more, err := cs.store.Settled(id, from, wire.MaxBatch)
		if err != nil {
			return nil, err
		}
		last := slices.IndexFunc(more, func(e journal.Entry) bool { return part.To != 0 && e.Position >= part.To })
		if last >= 0 {
			return append(out, more[:last+1]...), nil
		}
		if out = append(out, more...); len(more) == 0 && len(out) > 0 {
			return out, nil
		}
		if len(out) == 0 {
			return nil, demes.Problem(demes.CodeUnknownMessage, "There are no such messages", "See their numbers with: demes tail.")
		}
		if len(out) > minutes.MaxEntries {
			return nil, demes.Problem(demes.CodeTooMany, "These are too many messages for one file", "Choose a part of the chat with --from and --to.")
		}
	}
	return nil, ctx.Err()
}

// proofs returns what proves the entries. Hidden messages lose their text, and so does what was
// said about them or about messages outside this part. Keys of files are for members only.
func proofs(entries []journal.Entry, hide []uint64) (out []minutes.Proof) {
	shown := map[demes.EventID]int{} // the messages that are not hidden, with where their text is
	for i, entry := range entries {
		p := minutes.Proof{Line: entry.Line, LogMs: entry.LogMs, Void: entry.Void}
		if e := entry.Event; e != nil {
			p.Body, p.Signature = e.Body, e.Signature
			said, err := wire.OpenContent(e, e.Plain)
			target := wire.GetRef(said.GetAmend().GetTarget())
			at, about := shown[target]
			switch {
			case err != nil || slices.Contains(hide, entry.Position) && entry.Position != 0:
			case e.Kind == demes.KindMessage:
				shown[e.ID] = i
				p.Plain = wire.WithoutKeys(e.Plain)
			case about:
				p.Plain = e.Plain
				if said.GetAmend().GetEdit() != "" && target.Device == e.ID.Device && entry.Void == "" {
					out[at].Plain, shown[target] = nil, i // nobody sees the old text any more
				}
			}
		} else {
			record := &wire.Record{}
			_ = wire.Unmarshal(entry.Record, record) // it was checked when it settled
			p.Device, p.Body, p.Signature = record.GetDevice(), record.GetBody(), record.GetSignature()
		}
		out = append(out, p)
	}
	return out
}

// withChanges adds to the proofs of entries what these have changed, and what proves that. changes are by index.
func withChanges(proofs []minutes.Proof, entries []journal.Entry, changes map[uint64][]demes.ChangeView) []minutes.Proof {
	for i, entry := range entries {
		p := &proofs[i]
		if p.Changes = changes[entry.Index]; len(p.Changes) == 0 || entry.Event == nil {
			continue
		}
		if minutes.ShowsPayload(entry.Event.Kind) {
			p.Payload = entry.Event.Payload
		}
		if p.Changes[0].Kind != demes.ChangeTitle {
			continue
		}
		if _, readable := lineup.TitleIn(&entry); readable {
			p.Plain = entry.Event.Plain
		} else {
			p.Changes = nil
		}
	}
	return proofs
}
