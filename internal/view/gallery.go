package view

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/text/richtext"
)

// maxGalleryReads limits the messages read for one gallery page, because the chat is blocked meanwhile.
const maxGalleryReads = 500

// Gallery returns one page of the chat's attachments or web links of the given kind, newest first. The page covers
// at most limit committed messages older than beforePosition. If beforePosition is 0, the page starts at the
// newest message and also covers uncommitted messages.
func (m Messages) Gallery(c *chat.Chat, kind demes.GalleryKind, beforePosition uint64, limit int) (demes.GalleryPage, error) {
	page := demes.GalleryPage{Items: []demes.GalleryItem{}}
	if beforePosition == 0 {
		for _, v := range slices.Backward(c.Views().Unsettled()) {
			page.Items = append(page.Items, GalleryItems(m.complete(c, v), kind)...)
		}
	}
	hits, err := m.store.Search(journal.Query{Chat: m.chat, Kind: kind, Below: cmp.Or(beforePosition, math.MaxInt64), Limit: maxGalleryReads + 1})
	if err != nil {
		return page, err
	}
	var last uint64
	for read, hit := range hits {
		if read == maxGalleryReads || limit == 0 {
			page.Next = last
			return page, nil
		}
		v, known, err := m.Find(c, hit.Message())
		if err != nil || isCleared(c, v) {
			return page, err
		}
		if !known || v.Position == nil {
			continue
		}
		last = *v.Position
		if items := GalleryItems(v, kind); len(items) > 0 {
			page.Items, limit = append(page.Items, items...), limit-1
		}
	}
	aside, err := c.Contents().Aside().Aside() // they have no position, so the last page has them
	for _, v := range slices.Backward(aside) {
		page.Items = append(page.Items, GalleryItems(m.complete(c, v), kind)...)
	}
	return page, err
}

// GalleryItems returns a message's attachments or links of the given gallery kind.
func GalleryItems(v demes.MessageView, kind demes.GalleryKind) (items []demes.GalleryItem) {
	add := func(file *demes.FileView, link string) {
		items = append(items, demes.GalleryItem{File: file, Link: link, Message: v.ID, Position: v.Position, Author: v.Author, SentAt: v.SentAt, ExpiresAt: v.ExpiresAt, Imported: v.Imported})
	}
	if kind == demes.GalleryLinks {
		for _, link := range webLinks(nil, richtext.Parse(v.Text)) {
			add(nil, link)
		}
	}
	isCovered := v.Imported != nil && v.Imported.Spoiler // a thumbnail would lay it open
	for _, f := range v.Files {
		if f.Gallery() == kind && !isCovered {
			add(&f, "")
		}
	}
	return items
}

// webLinks appends the URLs in parsed rich text to found, omitting duplicates and mailto: links. Links inside
// spoilers are skipped, because a spoiler's content is not in its Children field.
func webLinks(found []string, nodes []demes.TextNode) []string {
	for _, n := range nodes {
		if n.Kind == demes.TextLink && !strings.HasPrefix(strings.ToLower(n.Href), "mailto:") && !slices.Contains(found, n.Href) {
			found = append(found, n.Href)
		}
		found = webLinks(found, n.Children)
	}
	return found
}
