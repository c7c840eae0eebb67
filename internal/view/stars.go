package view

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/profile/preferences"
	"github.com/demes-chat/demes/internal/text/tokenize"
)

// A star is only a message ID in the chat's preferences. It retains no content, and is deleted with its message.

// Star stars or unstars a message, and persists the change.
func (f *Feed) Star(c *chat.Chat, id demes.EventID, on bool) error {
	v, err := f.messages.Lookup(c, id)
	switch {
	case err != nil:
		return err
	case on && isRemoved(c, v):
		return demes.Problem(demes.CodeUnknownMessage, "This message is gone", "A message that was deleted or has disappeared cannot be starred.")
	}
	return f.SetStar(c, v.ID, on)
}

// SetStar is like Star, for a message that the caller has looked up. That may be an imported one.
func (f *Feed) SetStar(c *chat.Chat, id string, on bool) error {
	err := f.prefs.load()
	switch {
	case err != nil || f.prefs.stored.IsStarred(id) == on:
		return err
	case on && f.prefs.stored.CountStars() >= preferences.MaxStars:
		return demes.ProblemOf(demes.CodeTooMany, "This chat has too many starred messages", demes.Wordsf("The limit is %d. Remove a star first.", preferences.MaxStars))
	}
	next := preferences.Star{At: f.prefs.newStamp().After(f.prefs.stored.Stars[id].At), Off: !on}
	return f.replacePrefs(c, f.prefs.stored.WithStars(map[string]preferences.Star{id: next}))
}

// Starred returns the chat's starred messages that are stored locally, in no particular order.
func (f *Feed) Starred(c *chat.Chat) (out []demes.HitView, err error) {
	ids, err := f.StarredIDs()
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		v, known, err := f.messages.Find(c, id)
		if err != nil {
			return nil, err
		}
		if known && !isRemoved(c, v) {
			out = append(out, StarredHit(v))
		}
	}
	return out, nil
}

// StarredIDs returns the ids of the starred messages, including those that this device does not have.
func (f *Feed) StarredIDs() (ids []demes.EventID, err error) {
	if err := f.prefs.load(); err != nil {
		return nil, err
	}
	for id, s := range f.prefs.stored.Stars {
		if !s.Off {
			ids = append(ids, parseValidEventID(id))
		}
	}
	return ids, nil
}

// StarredHit returns the entry for a message in the list of stars.
func StarredHit(v demes.MessageView) demes.HitView {
	return hitView(asAlbum(v), tokenize.Query{}, demes.FileView.Label)
}

// asAlbum returns v with its files collapsed into one entry such as "3 photos", if it has several files and all
// are pictures or videos.
func asAlbum(v demes.MessageView) demes.MessageView {
	isVideo := func(f demes.FileView) bool { return strings.HasPrefix(f.Type, "video/") }
	if len(v.Files) < 2 || slices.ContainsFunc(v.Files, func(f demes.FileView) bool { return !f.IsPicture() && !isVideo(f) }) {
		return v
	}
	kinds := "photos and videos"
	switch {
	case !slices.ContainsFunc(v.Files, isVideo):
		kinds = "photos"
	case !slices.ContainsFunc(v.Files, demes.FileView.IsPicture):
		kinds = "videos"
	}
	v.Files = []demes.FileView{{Name: fmt.Sprintf("%d %s", len(v.Files), kinds)}}
	return v
}

// parseValidEventID parses an event ID that has already been validated.
func parseValidEventID(text string) demes.EventID {
	id, _ := demes.ParseEventID(text)
	return id
}

// isRemoved reports whether a message was deleted, for everybody or locally, or cleared from the history.
func isRemoved(c *chat.Chat, v demes.MessageView) bool {
	return v.Deleted || v.DeletedHere || isCleared(c, v)
}

// withoutRemoved returns a copy of the starred message set without the messages that were deleted or cleared from
// the history. Unknown messages stay in the set, since they may still arrive.
func (f *Feed) withoutRemoved(c *chat.Chat, stars map[string]preferences.Star) map[string]preferences.Star {
	stars = maps.Clone(stars)
	maps.DeleteFunc(stars, func(id string, _ preferences.Star) bool {
		v, known := f.find(c, parseValidEventID(id))
		return known && isRemoved(c, v)
	})
	return stars
}

// pruneStars unstars the messages that were deleted or cleared from the history, and persists the change.
func (f *Feed) pruneStars(c *chat.Chat) {
	next := f.prefs.stored
	next.Stars = f.withoutRemoved(c, next.Stars)
	if len(next.Stars) == len(f.prefs.stored.Stars) {
		return
	}
	if err := f.prefs.save(next); err != nil {
		f.cfg.Log.Warn("the star of a deleted message stays stored", "chat", f.id.Short(), "err", err)
	}
	f.scheduleUpdate()
}

// maybePruneStars removes deleted messages from the user's starred messages. It does nothing unless the given
// output of the chat's state machine shows that the history was cleared or a starred message was deleted.
func (f *Feed) maybePruneStars(c *chat.Chat, out *session.Output) {
	if len(f.prefs.stored.Stars) == 0 {
		return
	}
	isStarGone := func(content journal.Content) bool {
		_, known := f.prefs.stored.Stars[content.Event.String()]
		return known && contents.IsGone(content.Plain)
	}
	isClearing := func(n session.Notice) bool { return n.Kind == session.NoticeCleared }
	if out.Batch != nil && slices.ContainsFunc(out.Batch.Contents, isStarGone) || slices.ContainsFunc(out.Notices, isClearing) {
		f.pruneStars(c)
	}
}
