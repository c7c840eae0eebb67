package export

import (
	"cmp"
	"context"
	"io"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/view"
)

// Past reads the messages that were imported into a chat.
type Past interface {
	ListImports(context.Context, demes.ChatID) ([]demes.ImportView, error)
	WalkPast(context.Context, demes.ChatID, func(demes.MessageView, func() (*io.SectionReader, error)) error) error
	FindImported(context.Context, demes.ChatID, ...demes.EventID) ([]demes.MessageView, error)
	GroupImportedIDs(context.Context, demes.ChatID, []demes.EventID) (map[string][]demes.EventID, error)
}

// Draft is an export whose proven part is complete. It adds what the chat shows besides, and can be written once.
type Draft struct {
	cfg        *Config
	chat       demes.ChatID
	transcript *transcript.Transcript
	unproven   []unproven
	imports    []demes.ImportView // empty if the export begins after the past
	files      *fileSaver         // nil: files are only named
}

// unproven is a message that the chat shows, and that the log does not have in that form.
type unproven struct {
	demes.MessageView
	kind  transcript.Kind
	after uint64
}

// outsideLog returns the set-aside and unsettled messages in a part of a chat, except those that may disappear.
func outsideLog(c *chat.Chat, part transcript.Part) (out []unproven, _ error) {
	for _, at := range c.Contents().Aside().AsidePositions() {
		if at < part.From || part.To != 0 && at >= part.To {
			continue
		}
		aside, err := c.Contents().Aside().AsideAfter(at)
		if err != nil {
			return nil, err
		}
		for _, v := range aside {
			out = append(out, unproven{v, transcript.KindAside, at})
		}
	}
	if part.To == 0 {
		for _, v := range c.Views().Unsettled() {
			out = append(out, unproven{MessageView: v, kind: transcript.KindUnsettled})
		}
	}
	return slices.DeleteFunc(out, func(v unproven) bool { return disappears(c, v.ID) }), nil
}

// disappears reports whether a message has a timer, or may get one when it settles.
func disappears(c *chat.Chat, message string) bool {
	id, _ := demes.ParseEventID(message) // the node formatted it
	entry, isStored, err := c.Facts().Store().Event(c.Facts().ChatID(), id)
	if isStored && entry.Position != 0 {
		return c.Contents().Timers().Disappears(entry.Event)
	}
	return err != nil || c.Outbox().Disappears(id)
}

// listImports records the chat's imports, except those that disappear with the message that shared them.
func (d *Draft) listImports(ctx context.Context) error {
	all, err := d.cfg.Past.ListImports(ctx, d.chat)
	if err != nil {
		return err
	}
	d.imports, err = view.Query(ctx, d.cfg.Chats, d.chat, func(c *chat.Chat, _ *view.Feed) ([]demes.ImportView, error) {
		return slices.DeleteFunc(all, func(one demes.ImportView) bool { return one.Message != "" && disappears(c, one.Message) }), nil
	})
	return err
}

// hasImportOf reports whether an imported message belongs to one of the export's imports.
func (d *Draft) hasImportOf(v demes.MessageView) bool {
	return slices.ContainsFunc(d.imports, func(one demes.ImportView) bool { return one.ID == v.Imported.Import })
}

func sharesImport(v demes.MessageView) bool {
	return len(v.Files) == 1 && v.Files[0].Type == demes.ImportType
}

// Title returns the chat's title.
func (d *Draft) Title() string { return d.transcript.Title }

// Lacks returns what the export lacks, once it is written.
func (d *Draft) Lacks() transcript.Lacks { return d.transcript.Lacks() }

// WriteArchive streams the export as a ZIP, with a page and the messages' files.
func (d *Draft) WriteArchive(ctx context.Context, to io.Writer) error {
	archive := transcript.NewArchive(to)
	d.files = &fileSaver{cfg: d.cfg, chat: d.chat, archive: archive}
	if err := d.complete(ctx); err != nil {
		return err
	}
	return archive.Finish(d.transcript, time.UnixMilli(d.cfg.Now().Wall))
}

// WritePages streams the export as a ZIP with pages by month.
func (d *Draft) WritePages(ctx context.Context, to io.Writer, options transcript.PageOptions) error {
	archive := transcript.NewPagedArchive(to, d.transcript)
	d.files = &fileSaver{cfg: d.cfg, chat: d.chat, archive: archive, isForPages: true}
	if err := d.complete(ctx); err != nil {
		return err
	}
	return archive.FinishPages(d.transcript, options, time.UnixMilli(d.cfg.Now().Wall))
}

// complete adds all statements to the transcript.
func (d *Draft) complete(ctx context.Context) error {
	for _, step := range []func(context.Context) error{d.addPast, d.addFiles, d.addUnproven, d.addQuotes} {
		if err := cmp.Or(step(ctx), ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// addPast adds the imported messages, and names the imports that cannot be read.
func (d *Draft) addPast(ctx context.Context) error {
	if len(d.imports) == 0 {
		return nil
	}
	for _, one := range d.imports {
		if one.Problem == nil {
			continue
		}
		if err := d.transcript.State(transcript.Statement{MissingImport: &transcript.MissingImport{Importer: one.By.Name}}); err != nil {
			return err
		}
	}
	var writeErr error
	err := d.cfg.Past.WalkPast(ctx, d.chat, func(v demes.MessageView, open func() (*io.SectionReader, error)) error {
		if !d.hasImportOf(v) {
			return ctx.Err()
		}
		writeErr = cmp.Or(d.addImported(v, open), ctx.Err())
		return writeErr
	})
	if err == nil || writeErr != nil {
		return writeErr
	}
	d.cfg.Log.Warn("an export lacks imported messages", "err", err)
	return d.transcript.State(transcript.Statement{MissingImport: &transcript.MissingImport{Partly: true}})
}

func (d *Draft) addImported(v demes.MessageView, open func() (*io.SectionReader, error)) (err error) {
	stated := transcript.StatedFrom(transcript.KindImported, v)
	if d.files != nil && len(v.Files) > 0 {
		stated.Files[0], err = d.files.saveImported(v, open)
	}
	return cmp.Or(err, d.transcript.State(transcript.Statement{Message: stated}))
}

// addFiles saves the files of the proven messages that are not blacked out.
func (d *Draft) addFiles(ctx context.Context) error {
	for _, v := range d.transcript.Messages {
		if d.files == nil || len(v.Files) == 0 {
			continue
		}
		files := make([]transcript.File, len(v.Files))
		for i, name := range v.Files {
			files[i].Name = name
		}
		if err := d.files.saveAll(ctx, v.ID, files); err != nil {
			return err
		}
		if err := d.transcript.State(transcript.Statement{Files: &transcript.MessageFiles{ID: v.ID.String(), Files: files}}); err != nil {
			return err
		}
	}
	return nil
}

func (d *Draft) addUnproven(ctx context.Context) error {
	for _, v := range d.unproven {
		stated := transcript.StatedFrom(v.kind, v.MessageView)
		stated.After = v.after
		if d.files != nil && len(v.Files) > 0 && v.kind != transcript.KindChanged {
			id, _ := demes.ParseEventID(v.ID) // the node formatted it
			if err := d.files.saveAll(ctx, id, stated.Files); err != nil {
				return err
			}
		}
		if err := d.transcript.State(transcript.Statement{Message: stated}); err != nil {
			return err
		}
	}
	return nil
}

// addQuotes quotes the unproven messages that others reply to.
func (d *Draft) addQuotes(ctx context.Context) error {
	targets := d.transcript.UnknownTargets()
	quotes := d.quotesOfPast(ctx, targets)
	isTarget := map[demes.EventID]bool{}
	for _, id := range targets {
		isTarget[id] = true
	}
	for _, v := range d.unproven {
		if id, err := demes.ParseEventID(v.ID); err == nil && isTarget[id] {
			quotes = append(quotes, transcript.QuoteOf(id, v.MessageView))
		}
	}
	for _, quote := range quotes {
		if err := d.transcript.State(transcript.Statement{Quote: quote}); err != nil {
			return err
		}
	}
	return nil
}

// quotesOfPast quotes the imported ones among the targets. It ignores read errors, which addPast has reported.
func (d *Draft) quotesOfPast(ctx context.Context, targets []demes.EventID) (quotes []*transcript.Quote) {
	if len(d.imports) == 0 || len(targets) == 0 {
		return nil
	}
	aliases, _ := d.cfg.Past.GroupImportedIDs(ctx, d.chat, targets)
	found, _ := d.cfg.Past.FindImported(ctx, d.chat, targets...)
	for _, v := range found {
		if !d.hasImportOf(v) {
			continue
		}
		for _, id := range aliases[v.ID] {
			quotes = append(quotes, transcript.QuoteOf(id, v))
		}
	}
	return quotes
}
