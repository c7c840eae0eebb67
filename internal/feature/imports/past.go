package imports

import (
	"cmp"
	"context"
	"io"
	"slices"
	"sort"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/view"
)

// past is all readable imports of a chat as one list of messages (spec/formats.md#the-past).
type past struct {
	*layout
	chat    demes.ChatID
	sources []item
	me      string              // the user's account
	myName  string              // what the user says they are called in the past; empty: the importers decide
	members []map[string]string // by source and shown name: the member whom its importer takes that person for
}

// readable returns the imports that can be read, in the order in which they are merged. The shared ones come first,
// the oldest first, so that all members get the same ids.
func readable(all []item) []item {
	all = slices.DeleteFunc(slices.Clone(all), func(one item) bool { return one.Problem != nil })
	slices.SortStableFunc(all, func(a, b item) int { return cmp.Compare(b.age, a.age) })
	return all
}

// pastOf returns the imported past of a chat.
func (im *Imports) pastOf(ctx context.Context, chat demes.ChatID) (*past, error) {
	all, err := im.list(ctx, chat)
	if err != nil {
		return nil, err
	}
	return im.pastFrom(ctx, chat, all)
}

// pastFrom is like pastOf, for a caller that has listed the imports.
func (im *Imports) pastFrom(ctx context.Context, chat demes.ChatID, all []item) (_ *past, err error) {
	p := &past{chat: chat, sources: readable(all), me: im.node.Describe().Account}
	p.layout, err = im.layoutOf(ctx, chat, p.sources)
	if err != nil || p.length == 0 {
		return p, err
	}
	for source, one := range p.sources {
		accounts := map[string]string{}
		for _, author := range one.Whole.Authors {
			accounts[p.nameOf(source, author.Name)] = author.Account
		}
		p.members = append(p.members, accounts)
	}
	current, err := im.node.Chat(ctx, chat)
	p.myName = p.shownName(current.Desk.PastName)
	return p, err
}

// shownName returns a name if somebody is shown under it, and otherwise the name that is shown in its place.
func (p *past) shownName(name string) string {
	for _, accounts := range p.members {
		if _, isShown := accounts[name]; isShown || name == "" {
			return name
		}
	}
	for _, renames := range p.renames {
		if shown := renames[name]; shown != "" {
			return shown
		}
	}
	return name
}

// sourceOf returns the index of an import, or -1 if it cannot be read.
func (p *past) sourceOf(id string) int {
	return slices.IndexFunc(p.sources, func(one item) bool { return one.ID == id })
}

// describe returns the summary of an import, with its share in the past.
func (p *past) describe(one demes.ImportView) demes.ImportView {
	source := p.sourceOf(one.ID)
	if source < 0 {
		return one
	}
	one.Elsewhere = one.Whole.Messages - p.unique[source]
	return one
}

// ImportedPast returns a page of the messages that were imported into a chat, oldest first. With an empty query it
// is the last page.
func (im *Imports) ImportedPast(ctx context.Context, chat demes.ChatID, q demes.PastQuery) (demes.PastPage, error) {
	r, err := im.openPast(ctx, chat)
	if err != nil {
		return demes.PastPage{}, err
	}
	defer r.close()
	from, err := r.pageStart(q)
	if err != nil {
		return demes.PastPage{}, err
	}
	to := min(from+q.Limit, r.length)
	page := demes.PastPage{Messages: []demes.MessageView{}, HasOlder: from > 0, HasNewer: to < r.length, Total: r.length}
	for offset := max(from, 0); offset < to; offset++ {
		v, err := r.read(offset)
		if err != nil {
			return demes.PastPage{}, err
		}
		page.Messages = append(page.Messages, v)
	}
	return page, nil
}

// pageStart returns the offset at which the page for a query begins. It is negative if the page is cut short there.
func (r *pastReader) pageStart(q demes.PastQuery) (start int, err error) {
	beside := func(id demes.EventID, distance int) (int, error) {
		if offset, exists := r.offsetOf(id); exists {
			return offset + distance, nil
		}
		return 0, view.ErrUnknownMessage
	}
	switch {
	case q.After != nil:
		return beside(*q.After, 1)
	case q.Before != nil:
		return beside(*q.Before, -q.Limit)
	case q.Around != nil:
		return beside(*q.Around, -q.Limit/2)
	case q.Since.IsZero():
		return r.length - q.Limit, nil
	}
	start = sort.Search(r.length, func(offset int) bool { // approximate where an export's times are out of order
		var v demes.MessageView
		if err == nil {
			v, err = r.read(offset)
		}
		return !v.SentAt.Before(q.Since)
	})
	return start, err
}

// FindImported returns those of the given messages that are imported ones of the chat, each once, in their order there.
func (im *Imports) FindImported(ctx context.Context, chat demes.ChatID, ids ...demes.EventID) (out []demes.MessageView, err error) {
	r, err := im.openPast(ctx, chat)
	if err != nil {
		return nil, err
	}
	defer r.close()
	var offsets []int
	for _, id := range ids {
		if offset, exists := r.offsetOf(id); exists {
			offsets = append(offsets, offset)
		}
	}
	slices.Sort(offsets)
	for _, offset := range slices.Compact(offsets) {
		v, err := r.read(offset)
		if err != nil {
			return out, err
		}
		out = append(out, v)
	}
	return out, nil
}

// GroupImportedIDs groups ids by the id that their message is shown with. A message has a further id for each import
// that has it. Ids of other messages than imported ones are left out.
func (im *Imports) GroupImportedIDs(ctx context.Context, chat demes.ChatID, ids []demes.EventID) (map[string][]demes.EventID, error) {
	p, err := im.pastOf(ctx, chat)
	if err != nil {
		return nil, err
	}
	groups := map[string][]demes.EventID{}
	for _, id := range ids {
		if offset, exists := p.offsetOf(id); exists {
			shown := p.idOf(p.at(offset)).String()
			groups[shown] = append(groups[shown], id)
		}
	}
	return groups, nil
}

// WalkPast calls visit for each imported message of a chat, oldest first, until that fails. openFile opens the message's
// file, if it has one; the result is valid until WalkPast returns. ListImports names the imports that are left out.
func (im *Imports) WalkPast(ctx context.Context, chat demes.ChatID, visit func(v demes.MessageView, openFile func() (*io.SectionReader, error)) error) error {
	r, err := im.openPast(ctx, chat)
	if err != nil {
		return err
	}
	defer r.close()
	for offset := range r.length {
		v, err := r.read(offset)
		if err == nil {
			err = visit(v, func() (*io.SectionReader, error) { return r.openFile(offset) })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// pastReader reads the messages of a past. It opens each import when it first needs it.
type pastReader struct {
	*past
	open    func(item) (opened, error)
	bundles map[int16]opened
}

func (im *Imports) openPast(ctx context.Context, chat demes.ChatID) (*pastReader, error) {
	p, err := im.pastOf(ctx, chat)
	open := func(one item) (opened, error) { return im.open(ctx, chat, one) }
	return &pastReader{p, open, map[int16]opened{}}, err
}

func (r *pastReader) close() {
	for _, b := range r.bundles {
		_ = b.Close()
	}
}

func (r *pastReader) read(offset int) (demes.MessageView, error) {
	at := r.at(offset)
	if _, isOpen := r.bundles[at.source]; !isOpen {
		b, err := r.open(r.sources[at.source])
		if err != nil {
			return demes.MessageView{}, err
		}
		r.bundles[at.source] = b
	}
	m, err := r.bundles[at.source].Message(int(at.number))
	return r.view(at, m), err
}

// openFile opens the file of a message that has been read.
func (r *pastReader) openFile(offset int) (*io.SectionReader, error) {
	at := r.at(offset)
	_, content, err := r.bundles[at.source].File(int(at.number))
	return content, err
}
