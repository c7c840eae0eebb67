package activity

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Reactions holds the reactions to one message. The zero value is empty.
type Reactions struct {
	order []*Reaction
	byKey map[string]*Reaction
}

// Reaction is an emoji, with one device of each person who has given it.
type Reaction struct {
	Emoji string
	By    []demes.DeviceID
}

// Add counts a device's reaction, unless its person has given it already, in any spelling.
func (all *Reactions) Add(emoji string, by demes.DeviceID, samePerson func(demes.DeviceID) bool) {
	key := wire.EmojiKey(emoji)
	if all.byKey == nil {
		all.byKey = map[string]*Reaction{}
	}
	if all.byKey[key] == nil {
		all.byKey[key] = &Reaction{}
		all.order = append(all.order, all.byKey[key])
	}
	if r := all.byKey[key]; !slices.ContainsFunc(r.By, samePerson) {
		r.By = append(r.By, by)
		emoji = wire.GetEmoji(emoji)
		if len(emoji) > len(r.Emoji) { // with its selectors, it is drawn in colour
			r.Emoji = emoji
		}
	}
}

// Remove removes a person's reaction, if there is one.
func (all *Reactions) Remove(emoji string, samePerson func(demes.DeviceID) bool) {
	if r := all.byKey[wire.EmojiKey(emoji)]; r != nil {
		r.By = slices.DeleteFunc(r.By, samePerson)
	}
}

// First returns up to limit reactions that at least one person has given, in order of first use.
func (all *Reactions) First(limit int) (out []Reaction) {
	for _, r := range all.order {
		if len(r.By) > 0 && len(out) < limit {
			out = append(out, *r)
		}
	}
	return out
}
