package view

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/push"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/profile/preferences"
)

const eventPrefs = "desk"

// chatPrefs is the user's state for one chat: the persisted preferences (draft, stars, notification settings), and
// which messages are unread or have been notified. Only the chat's goroutine uses it.
type chatPrefs struct {
	cfg       *Config
	id        demes.ChatID
	stored    preferences.Preferences
	version   preferences.Version // of stored
	stars     int                 // number of stars in stored
	loaded    bool                // stored has been loaded
	unread    unread
	notified  notified
	published []byte // the JSON last published to the UI; nil before the first view

	newestMentions newestMentions
}

// openPrefs loads a chat's preferences. On failure, loading is retried whenever the chat's UI state is rebuilt,
// and the UI shows the error.
func openPrefs(cfg *Config, id demes.ChatID) chatPrefs {
	d := chatPrefs{cfg: cfg, id: id}
	_ = d.load()
	return d
}

// load reads the chat's preferences from the store, unless they are already loaded.
func (d *chatPrefs) load() error {
	if d.loaded {
		return nil
	}
	err := readValue(d.cfg.Store, d.cfg.Log, profile.PreferencesValue.Of(d.id), &d.stored)
	d.loaded = err == nil
	d.setCached(d.stored.Stamped(preferences.StampOf(d.cfg.Me.Device, 0)))
	return err
}

// setCached replaces the in-memory preferences without persisting them.
func (d *chatPrefs) setCached(next preferences.Preferences) {
	d.stored, d.version, d.stars = next, next.Version(), next.CountStars()
}

// newStamp returns the last-writer-wins timestamp for a preference change made now on this device.
func (d *chatPrefs) newStamp() preferences.Stamp {
	return preferences.StampOf(d.cfg.Me.Device, d.cfg.Now().Wall)
}

// save persists next as the chat's preferences and, on success, makes it current.
func (d *chatPrefs) save(next preferences.Preferences) error {
	raw, err := json.Marshal(next)
	if err != nil {
		return fmt.Errorf("encode desk: %w", err)
	}
	if err := d.cfg.Store.SetValue(profile.PreferencesValue.Of(d.id), raw); err != nil {
		return err
	}
	d.setCached(next)
	return nil
}

// unarchive moves an archived chat back to the chat list, and reports whether it did.
func (d *chatPrefs) unarchive() bool {
	if !d.stored.Archived {
		return false
	}
	// Use the earliest stamp, so that later changes on the user's other devices win.
	next := d.stored.With(demes.DeskChange{Archived: new(false)}, preferences.StampOf(d.cfg.Me.Device, 0))
	if err := d.save(next); err != nil {
		d.cfg.Log.Warn("a chat stays in the archive", "chat", d.id.Short(), "err", err)
		return false
	}
	return true
}

// clearSentDraft clears the user's draft for the chat if one of the given messages is that draft, sent from
// another of the user's devices. That device may have gone offline before it could sync the cleared draft.
func (f *Feed) clearSentDraft(c *chat.Chat, messages []demes.MessageView) {
	draft := strings.TrimSpace(f.prefs.stored.Draft)
	sends := func(m demes.MessageView) bool {
		fromOtherDevice := m.Mine && m.Author.Device != c.Facts().Self().String()
		return fromOtherDevice && strings.HasPrefix(strings.TrimSpace(m.Text), draft) && m.SentAt.UnixMilli() >= f.prefs.stored.At.Draft.Ms()
	}
	if draft == "" || !slices.ContainsFunc(messages, sends) {
		return
	}
	// Use the earliest stamp, so that a draft begun since then wins.
	if err := f.replacePrefs(c, f.prefs.stored.With(demes.DeskChange{Draft: new("")}, preferences.StampOf(f.cfg.Me.Device, 0))); err != nil {
		f.cfg.Log.Warn("a draft stays although it was sent", "chat", f.id.Short(), "err", err)
	}
}

// addToView fills v.Desk with the chat's preferences and unread counts, and reports whether they have changed
// since the UI last received them.
func (d *chatPrefs) addToView(c *chat.Chat, v *demes.ChatView) (changed bool, err error) {
	loadErr := d.load()
	unread, unsettled, mentioned, countErr := d.countUnread(c, v)
	v.Desk = demes.DeskView{
		Unread: unread, UnreadUnsettled: unsettled, Mentioned: mentioned, Read: c.Outbox().ReadMarks().Read(), Draft: d.stored.Draft, Notify: d.stored.Notify,
		Pinned: d.stored.Pinned, Archived: d.stored.Archived, MarkedUnread: d.stored.MarkedUnread, Stars: d.stars, Folder: d.stored.Folder,
		PastName: d.stored.PastName,
	}
	var stamps []byte
	for _, id := range d.stored.Scheduled() {
		stamps = binary.BigEndian.AppendUint64(stamps, uint64(d.stored.Later[id].At))
		v.Desk.Scheduled++
	}
	if len(stamps) > 0 {
		v.Desk.ScheduledTag = demes.Sum(stamps).String()[:12]
	}
	if v.Desk.Notify == "" {
		v.Desk.Notify = demes.NotifyAll
	}
	if until := d.stored.MutedUntil; d.muted() {
		v.Desk.MutedUntil = &until
	}
	if err := cmp.Or(loadErr, countErr); err != nil {
		d.published = []byte{} // force the next successful read to be published
		return false, err
	}
	now, err := json.Marshal(v.Desk)
	if err != nil || bytes.Equal(now, d.published) {
		return false, err
	}
	first := d.published == nil
	d.published = now
	return !first, nil
}

func (d *chatPrefs) muted() bool {
	return time.UnixMilli(d.cfg.Now().Wall).Before(d.stored.MutedUntil)
}

// Mute returns which of the chat's notifications the user does not want.
func (f *Feed) Mute() push.Mute {
	prefs, err := f.Prefs()
	mute := push.Mute{Until: max(prefs.MutedUntil.UnixMilli(), 0), Stamp: uint64(max(prefs.At.Notify, prefs.At.Muted))}
	mute.OnlyMentions = prefs.Notify == demes.NotifyMentions
	if err != nil || prefs.Notify == demes.NotifyNone {
		mute.Until = push.Forever
	}
	return mute
}

// ChangePrefs applies and persists a change to the chat's preferences, and returns the result in its UI form.
func (f *Feed) ChangePrefs(c *chat.Chat, change demes.DeskChange) (demes.DeskView, error) {
	err := f.EditPrefs(c, func(d preferences.Preferences, now preferences.Stamp) (preferences.Preferences, error) {
		return d.With(change, now), nil
	})
	return f.Last().Desk, err
}

// Prefs returns the user's preferences for the chat (draft, stars, notification settings), loading them if
// necessary.
func (f *Feed) Prefs() (preferences.Preferences, error) {
	err := f.prefs.load()
	return f.prefs.stored, err
}

// EditPrefs replaces the user's preferences for the chat with the result of edit, persists them and updates the
// UI. edit receives the timestamp to use for its changes.
func (f *Feed) EditPrefs(c *chat.Chat, edit func(preferences.Preferences, preferences.Stamp) (preferences.Preferences, error)) error {
	next, err := f.Prefs()
	if err == nil {
		next, err = edit(next, f.prefs.newStamp())
	}
	if err != nil {
		return err
	}
	return f.replacePrefs(c, next)
}

// replacePrefs persists next as the user's preferences for the chat, and rebuilds the chat's UI state. Messages
// that became starred or unstarred are sent to the UI again.
func (f *Feed) replacePrefs(c *chat.Chat, next preferences.Preferences) error {
	before := f.prefs.stored
	if err := f.prefs.save(next); err != nil {
		return err
	}
	for id := range next.Stars {
		if next.IsStarred(id) == before.IsStarred(id) {
			continue
		}
		if v, known := f.find(c, parseValidEventID(id)); known {
			f.send(c, demes.LiveEvent{Type: string(session.NoticeMessage), Message: &v})
		}
	}
	f.Build(c)
	if next.AdminAsked != before.AdminAsked { // it shows in the chat, not in its desk
		f.ShowMembers(c)
	}
	return nil
}

// PrefsVersion returns the version of the chat's preferences. known is false if they could not be loaded.
func (f *Feed) PrefsVersion() (v preferences.Version, known bool) {
	return f.prefs.version, f.prefs.loaded
}

// MergePrefs merges the chat's preferences from another of the user's devices into the local ones; the later change
// wins.
func (f *Feed) MergePrefs(c *chat.Chat, theirs preferences.Preferences) error {
	if err := f.prefs.load(); err != nil {
		return err
	}
	maps.DeleteFunc(theirs.Stars, func(id string, s preferences.Star) bool { return s.At <= f.prefs.stored.Stars[id].At })
	theirs.Stars = f.withoutRemoved(c, theirs.Stars)
	if next := f.prefs.stored.Merged(theirs); next.Version() != f.prefs.version {
		return f.replacePrefs(c, next)
	}
	return nil
}

// ForgetPrefs clears a deleted chat's preferences from memory, so that they are not persisted again.
func (f *Feed) ForgetPrefs() { f.prefs.setCached(preferences.Preferences{}) }
