package outbox

import (
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/richtext"
	"github.com/demes-chat/demes/internal/wire"
)

// maxWithMentions is the size up to which a content has room for its mentions, in bytes. Readers resolve the names in a
// larger one themselves.
const maxWithMentions = demes.MaxText + 2<<10

// SetMentionsOf sets the function that returns the mentions in a message's current text.
func (o *Outbox) SetMentionsOf(mentionsOf func(demes.EventID) []richtext.Mention) {
	o.mentionsOf = mentionsOf
}

// Mentionable returns the members under their current names.
func (o *Outbox) Mentionable() (people []richtext.Person) {
	for _, d := range demes.SortedDevices(o.facts.State().Members) {
		people = append(people, richtext.Person{Account: o.roster.PersonOf(d).String(), Name: wire.GetLine(o.roster.Name(d))})
	}
	return people
}

// addMentions resolves the names in a new text or edit (spec/contents.md#mentions).
func (o *Outbox) addMentions(content *wire.MessageContent) {
	amend := content.GetAmend()
	text := content.GetText() + amend.GetEdit()
	if !richtext.MayMention(text) {
		return
	}
	resolved := &wire.Mentions{}
	if !content.GetForwarded() { // its names were written for another chat
		resolved.Names = encodeMentions(richtext.Resolve(text, o.knownMentions(amend), o.Mentionable()))
	}
	field := &content.Mentions
	if amend != nil {
		field = &amend.Mentions
	}
	*field = resolved
	if proto.Size(content) > maxWithMentions {
		*field = nil
	}
}

// knownMentions returns the names whose meaning does not depend on today's members. edit is nil for a new message.
func (o *Outbox) knownMentions(edit *wire.Amend) (known []richtext.Mention) {
	if edit != nil && o.mentionsOf != nil {
		known = o.mentionsOf(wire.GetRef(edit.GetTarget()))
	}
	if o.roster.HasAdminRights(o.facts.Self(), 0) {
		known = append(known, richtext.Mention{Name: richtext.Everybody, IsAll: true})
	}
	return known
}

func encodeMentions(mentions []richtext.Mention) (names []*wire.Mentions_Name) {
	for _, m := range mentions {
		name := &wire.Mentions_Name{Text: m.Name, All: m.IsAll}
		for _, text := range m.Accounts {
			account, _ := demes.ParseAccountID(text) // this device wrote it
			name.Accounts = append(name.Accounts, account[:])
		}
		names = append(names, name)
	}
	return names
}
