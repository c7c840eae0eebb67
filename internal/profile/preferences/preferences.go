// Package preferences holds a user's private preferences for a chat, which are synchronised between their devices:
// the draft, stars, scheduled messages, notification settings, and the place in the chat list. The API and the
// protocol call them the desk.
package preferences

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

const (
	// MaxStars bounds the starred messages of a chat, together with those that were.
	MaxStars = 1_000
	// MaxDraft bounds a draft, in bytes.
	MaxDraft = 2 * demes.MaxText
	// maxStamp is far from an overflow.
	maxStamp = 1 << 62
)

// Preferences are the user's private settings for a chat: a draft, when to be notified, its place in the list, and
// stars. The user's devices exchange them, and merging them in any order gives the same result
// (spec/contents.md#preferences). The maps of a value in use must not be modified.
type Preferences struct {
	Draft        string            `json:"draft,omitempty"`
	Notify       demes.NotifyLevel `json:"notify,omitempty"`
	MutedUntil   time.Time         `json:"muted_until,omitzero"`
	Pinned       bool              `json:"pinned,omitempty"`
	Archived     bool              `json:"archived,omitempty"` // never together with Pinned
	MarkedUnread bool              `json:"marked_unread,omitempty"`
	At           stamps            `json:"at,omitzero"`
	Stars        map[string]Star   `json:"stars,omitempty"` // by message
	Folder       string            `json:"folder,omitempty"`
	Later        map[string]Later  `json:"later,omitempty"` // by id
	PastName     string            `json:"past_name,omitempty"`
	AdminAsked   bool              `json:"admin_asked,omitempty"`
}

// stamps hold the time of the last change of each field.
type stamps struct {
	Draft   Stamp `json:"draft,omitempty"`
	Notify  Stamp `json:"notify,omitempty"`
	Muted   Stamp `json:"muted,omitempty"`
	Listing Stamp `json:"place,omitempty"` // pinned and archived
	Unread  Stamp `json:"unread,omitempty"`
	Folder  Stamp `json:"folder,omitempty"`

	PastName   Stamp `json:"past_name,omitempty"`
	AdminAsked Stamp `json:"admin_asked,omitempty"`
}

// Star is the latest starring or unstarring of a message.
type Star struct {
	At  Stamp `json:"at"`
	Off bool  `json:"off,omitempty"`
}

// Stamp orders changes: Unix ms, followed by 16 bits of the device that made the change. 0: there was none.
type Stamp uint64

// StampOf returns the stamp of a change by a device, at a time in Unix ms.
func StampOf(device demes.DeviceID, wall int64) Stamp {
	return Stamp(max(wall, 0))<<16 | Stamp(binary.BigEndian.Uint16(device[:]))
}

// Ms returns the time, in Unix ms.
func (s Stamp) Ms() int64 { return int64(s >> 16) }

// After returns s, advanced beyond the stamp old that it replaces, regardless of clock skew between devices.
func (s Stamp) After(old Stamp) Stamp { return max(s, (old>>16+1)<<16|s&0xffff) }

// put sets *value to *next and updates its stamp, if next is set and differs.
func put[T comparable](value, next *T, at *Stamp, now Stamp) {
	if next != nil && *next != *value {
		*value, *at = *next, now.After(*at)
	}
}

// listing is where a chat is in the list.
type listing struct{ pinned, archived bool }

// With returns the preferences after applying a change at the time now.
func (d Preferences) With(change demes.DeskChange, now Stamp) Preferences {
	put(&d.Draft, change.Draft, &d.At.Draft, now)
	put(&d.Notify, change.Notify, &d.At.Notify, now)
	put(&d.MarkedUnread, change.MarkedUnread, &d.At.Unread, now)
	put(&d.Folder, change.Folder, &d.At.Folder, now)
	put(&d.PastName, change.PastName, &d.At.PastName, now)
	put(&d.AdminAsked, change.AdminAsked, &d.At.AdminAsked, now)
	if change.MutedUntil != nil {
		put(&d.MutedUntil, new(change.MutedUntil.UTC()), &d.At.Muted, now)
	}
	old := listing{d.Pinned, d.Archived}
	next := listing{*cmp.Or(change.Pinned, &old.pinned), *cmp.Or(change.Archived, &old.archived)}
	if change.Pinned != nil && next.pinned {
		next.archived = false
	} else if next.archived {
		next.pinned = false
	}
	put(&old, &next, &d.At.Listing, now)
	d.Pinned, d.Archived = old.pinned, old.archived
	return d
}

// Stamped gives the stamp earliest to the values that an earlier release stored without one, so that they are
// synchronised to the other devices.
func (d Preferences) Stamped(earliest Stamp) Preferences {
	for at, set := range map[*Stamp]bool{
		&d.At.Draft: d.Draft != "", &d.At.Notify: d.Notify != "", &d.At.Muted: !d.MutedUntil.IsZero(), &d.At.Listing: d.Pinned || d.Archived,
	} {
		if set && *at == 0 {
			*at = earliest.After(0)
		}
	}
	return d
}

// Inheriting returns the preferences with the notification settings and the place in the list of a chat that this one
// replaces, except where the user has chosen here. All of them then count as chosen, so that archiving the old chat
// later does not archive this one.
func (d Preferences) Inheriting(old Preferences) Preferences {
	isOpen := func(at *Stamp, oldAt Stamp) bool {
		if *at != 0 {
			return false
		}
		*at = max(oldAt, 1)
		return true
	}
	if isOpen(&d.At.Notify, old.At.Notify) {
		d.Notify = old.Notify
	}
	if isOpen(&d.At.Muted, old.At.Muted) {
		d.MutedUntil = old.MutedUntil
	}
	if isOpen(&d.At.Listing, old.At.Listing) {
		d.Pinned, d.Archived = old.Pinned, old.Archived
	}
	if isOpen(&d.At.Folder, old.At.Folder) {
		d.Folder = old.Folder
	}
	return d
}

// HasChosenAll reports whether Inheriting would change nothing.
func (d Preferences) HasChosenAll() bool { return d.Inheriting(Preferences{}).At == d.At }

// Merged merges the preferences of two devices: for each field, the last writer wins.
func (d Preferences) Merged(other Preferences) Preferences {
	if other.At.Draft > d.At.Draft {
		d.Draft, d.At.Draft = other.Draft, other.At.Draft
	}
	if other.At.Notify > d.At.Notify {
		d.Notify, d.At.Notify = other.Notify, other.At.Notify
	}
	if other.At.Muted > d.At.Muted {
		d.MutedUntil, d.At.Muted = other.MutedUntil, other.At.Muted
	}
	if other.At.Listing > d.At.Listing {
		d.Pinned, d.Archived, d.At.Listing = other.Pinned, other.Archived, other.At.Listing
	}
	if other.At.Unread > d.At.Unread {
		d.MarkedUnread, d.At.Unread = other.MarkedUnread, other.At.Unread
	}
	if other.At.Folder > d.At.Folder {
		d.Folder, d.At.Folder = other.Folder, other.At.Folder
	}
	if other.At.PastName > d.At.PastName {
		d.PastName, d.At.PastName = other.PastName, other.At.PastName
	}
	if other.At.AdminAsked > d.At.AdminAsked {
		d.AdminAsked, d.At.AdminAsked = other.AdminAsked, other.At.AdminAsked
	}
	return d.WithStars(other.Stars).WithLater(other.Later)
}

// WithStars merges stars; the later stamp wins. Beyond MaxStars, it evicts removed stars first, the oldest first.
func (d Preferences) WithStars(more map[string]Star) Preferences {
	all := make(map[string]Star, len(d.Stars)+len(more))
	maps.Copy(all, d.Stars)
	for id, s := range more {
		if s.At > all[id].At {
			all[id] = s
		}
	}
	if extra := len(all) - MaxStars; extra > 0 {
		weight := func(s Star) Stamp {
			if s.Off {
				return s.At
			}
			return s.At + maxStamp
		}
		order := func(a, b string) int { return cmp.Or(cmp.Compare(weight(all[a]), weight(all[b])), cmp.Compare(a, b)) }
		for _, id := range slices.SortedFunc(maps.Keys(all), order)[:extra] {
			delete(all, id)
		}
	}
	d.Stars = all
	return d
}

// IsStarred reports whether a message has a star.
func (d Preferences) IsStarred(id string) bool {
	s, known := d.Stars[id]
	return known && !s.Off
}

// CountStars returns how many messages have a star.
func (d Preferences) CountStars() (n int) {
	for _, s := range d.Stars {
		if !s.Off {
			n++
		}
	}
	return n
}

// Version identifies preferences by their stamps alone, so it reveals nothing about their values. It is never
// zero.
type Version struct {
	Draft uint64
	Rest  demes.Hash
}

// Hash returns the digest of the version that devices compare.
func (v Version) Hash() demes.Hash {
	return demes.Sum(binary.BigEndian.AppendUint64(v.Rest[:], v.Draft))
}

// Version returns the version of the preferences, which is derived from their stamps.
func (d Preferences) Version() Version {
	all := []Stamp{d.At.Notify, d.At.Muted, d.At.Listing, d.At.Unread}
	for _, id := range slices.Sorted(maps.Keys(d.Stars)) {
		all = append(all, d.Stars[id].At)
	}
	if d.At.Folder != 0 { // without these, an earlier release has the same version
		all = append(all, d.At.Folder)
	}
	for _, id := range slices.Sorted(maps.Keys(d.Later)) {
		all = append(all, d.Later[id].precedence())
	}
	if d.At.PastName != 0 {
		all = append(all, d.At.PastName)
	}
	if d.At.AdminAsked != 0 {
		all = append(all, d.At.AdminAsked)
	}
	var raw []byte
	for _, at := range all {
		raw = binary.BigEndian.AppendUint64(raw, uint64(at))
	}
	return Version{Draft: uint64(d.At.Draft), Rest: demes.Sum(raw)}
}

// IsEmpty reports whether nothing was ever chosen.
func (d Preferences) IsEmpty() bool { return d.At == stamps{} && len(d.Stars)+len(d.Later) == 0 }

// Lasting returns the preferences without texts and without the unread mark, for a copy that may be old when it is read.
func (d Preferences) Lasting() Preferences {
	d.Draft, d.At.Draft = "", 0
	d.MarkedUnread, d.At.Unread = false, 0
	d.Later = nil
	return d
}

// Check validates the preferences received from another device.
func (d Preferences) Check() error {
	levels := []demes.NotifyLevel{"", demes.NotifyAll, demes.NotifyMentions, demes.NotifyNone}
	switch {
	case len(d.Draft) > MaxDraft || len(d.Stars) > MaxStars:
		return errors.New("the draft is too long, or there are too many stars")
	case len(d.Folder) > 4*demes.MaxFolder || len(d.PastName) > 4*demes.MaxPastName || !validScheduled(d.Later):
		return errors.New("a name or a scheduled message is beyond the limits")
	case !slices.Contains(levels, d.Notify) || d.Pinned && d.Archived:
		return errors.New("an unknown level or place")
	case max(d.At.Draft, d.At.Notify, d.At.Muted, d.At.Listing, d.At.Unread, d.At.Folder, d.At.PastName, d.At.AdminAsked) > maxStamp:
		return errors.New("a stamp is out of range")
	}
	for text, s := range d.Stars {
		if id, err := demes.ParseEventID(text); err != nil || id.String() != text || s.At > maxStamp {
			return fmt.Errorf("a star of %.100q", text)
		}
	}
	return nil
}
