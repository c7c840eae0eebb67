// Package export writes a range of a chat as a verifiable transcript, collects the members' signatures for it, and
// signs the transcripts of other members.
package export

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"io"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/feature/memberlog"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/wire"
)

// Config holds the dependencies that a node provides for exports.
type Config struct {
	Chats view.Chats
	Store journal.Store
	Key   ed25519.PrivateKey // of this device
	Past  Past
	// FindMessage returns a message with the state of its files, and OpenFile reads one of those.
	FindMessage func(context.Context, demes.ChatID, demes.EventID) (demes.MessageView, error)
	OpenFile    func(context.Context, demes.ChatID, demes.Hash) (demes.FileView, io.ReadSeekCloser, error)
	// Signers returns the other members of a chat who are connected.
	Signers func(demes.ChatID) []demes.DeviceID
	// RequestSignature requests a member's signature for a range of the log.
	RequestSignature func(context.Context, demes.ChatID, demes.DeviceID, *wire.ConfirmAsk) (*wire.Confirmation, error)
	Now              func() demes.Now
	Log              *slog.Logger
}

// Exports creates and signs the transcripts of a node's chats.
type Exports struct {
	cfg        Config
	confirming sync.Mutex // serializes Confirm, to bound its memory
}

// New returns the service that exports a node's chats as verifiable transcripts.
func New(cfg Config) *Exports { return &Exports{cfg: cfg} }

// Transcript exports the given range of a chat's messages as a cryptographically verifiable transcript, with
// statements for what cannot be proven. If part.Signed is set, the online members sign it. The transcript reads the
// log lazily, so ctx must stay valid until the transcript has been written out.
func (ex *Exports) Transcript(ctx context.Context, id demes.ChatID, part transcript.Part) (*transcript.Transcript, error) {
	d, err := ex.DraftExport(ctx, id, part)
	if err != nil {
		return nil, err
	}
	return d.transcript, d.complete(ctx)
}

// DraftExport is like Transcript, for an export with files.
func (ex *Exports) DraftExport(ctx context.Context, id demes.ChatID, part transcript.Part) (*Draft, error) {
	d := &Draft{cfg: &ex.cfg, chat: id}
	found := &extent{Exports: ex, id: id, part: part, unmatched: slices.Clone(part.Hide)}
	var first uint64
	header, err := view.Query(ctx, ex.cfg.Chats, id, func(c *chat.Chat, f *view.Feed) (_ transcript.Header, err error) {
		first, found.base = max(c.Facts().Log().First(), 1), c.Facts().Log().Base()
		d.unproven, err = outsideLog(c, part) // before the log is read, so that a message that settles meanwhile is not lost
		return transcript.Header{Chat: id.String(), Title: f.Build(c).Title, People: peopleIn(c)}, err
	})
	if err == nil && part.From == 0 {
		err = d.listImports(ctx)
	}
	if err == nil {
		first, err = ex.startOf(id, first, part)
	}
	if err != nil {
		return nil, err
	}
	err = found.read(ctx, first)
	isLogEmpty := errors.Is(err, &demes.Error{Code: demes.CodeUnknownMessage}) && isWhole(part)
	if isLogEmpty || err == nil && isWhole(part) {
		all, err := found.withEarlier(ctx, d.unproven)
		if err != nil {
			return nil, err
		}
		d.unproven = all
	}
	if refusal := found.checkHidden(); refusal != nil && (err == nil || isLogEmpty) {
		return nil, refusal
	}
	d.unproven = found.shown.unprovenWith(d.unproven)
	if isLogEmpty && len(d.unproven)+len(d.imports) > 0 {
		header.After.Hash = demes.Hash{}.String()
		none := func(func(transcript.Proof, error) bool) {}
		d.transcript, err = transcript.Make(header, none, none)
	} else if err == nil {
		d.transcript, err = ex.prove(ctx, header, found)
	}
	return d, err
}

// prove returns the transcript of the entries in an extent.
func (ex *Exports) prove(ctx context.Context, header transcript.Header, found *extent) (*transcript.Transcript, error) {
	id, part := found.id, found.part
	header.After, header.Position = found.after, max(found.firstPosition, 1)-1
	changes, err := view.Query(ctx, ex.cfg.Chats, id, func(c *chat.Chat, _ *view.Feed) (map[uint64][]demes.ChangeView, error) {
		if part.To == 0 {
			header.Unsettled.Changes = c.Views().Provisional().Changes
		}
		return maps.Collect(c.Changes().Between(header.After.Index, found.end)), nil
	})
	if err != nil {
		return nil, err
	}
	header.Unsettled.Changes = max(header.Unsettled.Changes, found.shown.unsettled)
	last, err := found.shown.extendToAmends(ex.cfg.Store, id, &header, found)
	if err != nil {
		return nil, err
	}
	whole := func(entry journal.Entry) transcript.Proof {
		return withChanges(found.shown.proof(entry), entry, changes[entry.Index])
	}
	m, err := transcript.Make(header, ex.proofs(ctx, id, header.After.Index, last, whole), ex.proofs(ctx, id, header.After.Index, last, signedPart))
	if problem := (*demes.Error)(nil); errors.As(err, &problem) || ctx.Err() != nil {
		return nil, cmp.Or(ctx.Err(), err)
	} else if err != nil {
		return nil, demes.ProblemOf(demes.CodeInternal, demes.Wordsf("The messages do not prove themselves: %s", err.Error()), "Choose messages from after the chat was continued.")
	}
	if part.Signed {
		return m, ex.sign(ctx, id, m)
	}
	return m, nil
}

// peopleIn returns the name and certificate of every current and former device of the chat.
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

// startOf returns the log index at which an export starts reading, normally just before the first requested
// message. If part sets neither a first nor a last message, it returns defaultIndex.
func (ex *Exports) startOf(id demes.ChatID, defaultIndex uint64, part transcript.Part) (uint64, error) {
	if isWhole(part) {
		return defaultIndex, nil
	}
	if part.From <= 1 {
		oldest, err := ex.cfg.Store.From(id, 1, 1)
		if err != nil || len(oldest) == 0 {
			return defaultIndex, err
		}
		return oldest[0].Index, nil
	}
	found, err := ex.cfg.Store.Messages(id, part.From-1, 0, 1)
	if err != nil || len(found) == 0 {
		return 0, cmp.Or(err, noSuchMessages())
	}
	before, err := ex.cfg.Store.From(id, found[0].Index-1, 1)
	if err != nil || len(before) == 0 {
		return defaultIndex, err
	}
	return before[0].Index, nil
}

// noSuchMessages returns the user-facing error for an export range that contains no messages.
func noSuchMessages() error {
	return demes.Problem(demes.CodeUnknownMessage, "There are no such messages", "See their numbers with: demes tail.")
}

// proofs returns an iterator over a chat's log entries with indexes in (after, last], for an exported transcript.
// It reads the log in batches, and passes each entry through convert.
func (ex *Exports) proofs(ctx context.Context, id demes.ChatID, after, last uint64, convert func(journal.Entry) transcript.Proof) transcript.Proofs {
	return func(yield func(transcript.Proof, error) bool) {
		for next := after + 1; next <= last; {
			entries, err := ex.cfg.Store.Settled(id, next, wire.MaxBatch)
			if err = cmp.Or(err, ctx.Err()); err == nil && len(entries) == 0 {
				err = errors.New("the log was taken back")
			}
			if err != nil {
				yield(transcript.Proof{}, err)
				return
			}
			for _, entry := range entries[:min(uint64(len(entries)), last-next+1)] {
				next++
				if !yield(convert(entry), nil) {
					return
				}
			}
		}
	}
}

// withChanges returns the transcript entry p, annotated with the membership and settings changes that its log
// entry caused. It also attaches the payload or plaintext needed to verify them. A change of the chat's title is
// omitted if this device cannot decrypt the title.
func withChanges(p transcript.Proof, entry journal.Entry, changes []demes.ChangeView) transcript.Proof {
	changes = transcript.Exported(changes)
	p.Changes = changes
	if len(changes) == 0 || entry.Event == nil {
		return p
	}
	if transcript.ShowsPayload(entry.Event.Kind) {
		p.Payload = entry.Event.Payload
	}
	if changes[0].Kind != demes.ChangeTitle {
		return p
	}
	if _, readable := memberlog.TitleIn(&entry); readable {
		p.Plain = entry.Event.Plain
	} else {
		p.Changes = nil
	}
	return p
}
