package imports

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/view"
)

// past is all readable imports of a chat as one list of messages. The import that begins first comes first. An
// offset counts the messages before one in that list.
type past []item

// pastOf returns the imported past of a chat.
func (im *Imports) pastOf(ctx context.Context, chat demes.ChatID) (past, error) {
	all, err := im.list(ctx, chat)
	all = slices.DeleteFunc(all, func(one item) bool { return one.Problem != nil })
	slices.SortStableFunc(all, func(a, b item) int { return a.First.Compare(b.First) })
	return all, err
}

// length returns the number of messages.
func (p past) length() (n int) {
	for _, one := range p {
		n += one.Messages
	}
	return n
}

// offsetOf returns the offset of the message with an id.
func (p past) offsetOf(id demes.EventID) (int, error) {
	for i, one := range p {
		if one.has(id) {
			return p[:i].length() + int(id.Seq) - 1, nil
		}
	}
	return 0, view.ErrUnknownMessage
}

// ImportedPast returns a page of the messages that were imported into a chat, oldest first. With an empty query it
// is the last page.
func (im *Imports) ImportedPast(ctx context.Context, chat demes.ChatID, q demes.PastQuery) (demes.PastPage, error) {
	p, err := im.pastOf(ctx, chat)
	if err != nil {
		return demes.PastPage{}, err
	}
	from, err := im.pageStart(ctx, chat, p, q)
	if err != nil {
		return demes.PastPage{}, err
	}
	to := min(from+q.Limit, p.length())
	from = max(from, 0)
	messages, err := im.readRange(ctx, chat, p, from, to)
	return demes.PastPage{Messages: messages, HasOlder: from > 0, HasNewer: to < p.length()}, err
}

// pageStart returns the offset at which the page for a query begins. It is negative if the page is cut short there.
func (im *Imports) pageStart(ctx context.Context, chat demes.ChatID, p past, q demes.PastQuery) (int, error) {
	switch {
	case q.After != nil:
		at, err := p.offsetOf(*q.After)
		return at + 1, err
	case q.Before != nil:
		at, err := p.offsetOf(*q.Before)
		return at - q.Limit, err
	case q.Around != nil:
		at, err := p.offsetOf(*q.Around)
		return at - q.Limit/2, err
	case q.Since.IsZero():
		return p.length() - q.Limit, nil
	}
	i := slices.IndexFunc(p, func(one item) bool { return !one.Last.Before(q.Since) })
	if i < 0 {
		return p.length(), nil
	}
	b, err := im.open(ctx, chat, p[i])
	if err != nil {
		return 0, err
	}
	defer func() { _ = b.Close() }()
	before, err := b.CountBefore(q.Since)
	return p[:i].length() + before, err
}

// readRange returns the messages from offset from up to, but not including, offset to.
func (im *Imports) readRange(ctx context.Context, chat demes.ChatID, p past, from, to int) ([]demes.MessageView, error) {
	out := []demes.MessageView{}
	for _, one := range p {
		views, err := im.readPart(ctx, chat, one, max(from, 0), min(to, one.Messages))
		if err != nil {
			return nil, err
		}
		out = append(out, views...)
		from -= one.Messages
		to -= one.Messages
	}
	return out, nil
}

// readPart returns the messages of one import with after < number <= last.
func (im *Imports) readPart(ctx context.Context, chat demes.ChatID, one item, after, last int) (out []demes.MessageView, err error) {
	if after >= last {
		return nil, nil
	}
	b, err := im.open(ctx, chat, one)
	if err != nil {
		return nil, err
	}
	defer func() { _ = b.Close() }()
	v := im.viewerOf(chat, one)
	for after < last {
		page, err := b.Messages(after, last-after)
		if err != nil {
			return nil, err
		}
		for _, m := range page.Messages {
			out = append(out, v.view(m))
		}
		after += len(page.Messages)
	}
	return out, nil
}

// FindImported returns those of the given messages that are imported ones of the chat.
func (im *Imports) FindImported(ctx context.Context, chat demes.ChatID, ids ...demes.EventID) (out []demes.MessageView, err error) {
	p, err := im.pastOf(ctx, chat)
	if err != nil {
		return nil, err
	}
	for _, one := range p {
		views, err := im.findIn(ctx, chat, one, ids)
		out = append(out, views...)
		if err != nil {
			return out, err
		}
	}
	return out, nil
}

// findIn returns those of the given messages that one import has.
func (im *Imports) findIn(ctx context.Context, chat demes.ChatID, one item, ids []demes.EventID) (out []demes.MessageView, err error) {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id demes.EventID) bool { return !one.has(id) })
	if len(ids) == 0 {
		return nil, nil
	}
	b, err := im.open(ctx, chat, one)
	if err != nil {
		return nil, err
	}
	defer func() { _ = b.Close() }()
	v := im.viewerOf(chat, one)
	for _, id := range ids {
		page, err := b.Messages(int(id.Seq)-1, 1)
		if err != nil {
			return out, err
		}
		out = append(out, v.view(page.Messages[0]))
	}
	return out, nil
}
