package contents

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/text/richtext"
	"github.com/demes-chat/demes/internal/wire"
)

// wording is one version of a message's text: the original, or an edit.
type wording struct {
	text     string
	mentions *wire.Mentions // nil: its author has not resolved them
	by       demes.DeviceID
	index    uint64 // 0: it is uncommitted
}

// wordingOf returns the current text of a message, given its content and amends.
func wordingOf(message journal.Entry, content *wire.MessageContent, amends []amend) wording {
	current := wording{wire.TextOf(content), content.GetMentions(), message.Event.ID.Device, message.Index}
	if content.GetActivity().GetPoll() != nil || wire.IsCall(content) {
		return current
	}
	for _, about := range amends {
		if text := about.Says.GetEdit(); text != "" && about.Says.GetBoard() == nil {
			current = wording{text, about.Says.GetMentions(), about.Event.ID.Device, about.Index}
		}
	}
	return current
}

// mentionsIn returns whom a text mentions (spec/contents.md#mentions).
func (vs *Views) mentionsIn(w wording) (all []richtext.Mention) {
	if !richtext.MayMention(w.text) {
		return nil
	}
	if w.mentions == nil {
		return richtext.Resolve(w.text, nil, vs.outbox.Mentionable())
	}
	for _, name := range w.mentions.GetNames() {
		m := richtext.Mention{Name: name.GetText(), IsAll: name.GetAll() && vs.roster.HasAdminRights(w.by, w.index)}
		for _, account := range name.GetAccounts() {
			m.Accounts = append(m.Accounts, demes.AccountID(wire.HashOf(account)).String())
		}
		all = append(all, m)
	}
	return all
}

// treeOf returns the tree of a text that may mention somebody, and nil for any other.
func (vs *Views) treeOf(w wording) []demes.TextNode {
	if !richtext.MayMention(w.text) {
		return nil
	}
	return richtext.ParseResolved(w.text, vs.mentionsIn(w))
}

// findWording returns the current text of a message without one of its edits, which may be zero.
func (vs *Views) findWording(id, without demes.EventID) wording {
	message := vs.contents.findEvent(id)
	for _, item := range vs.outbox.Unsigned() {
		if id == (demes.EventID{Device: vs.facts.Self(), Seq: item.Seq}) {
			message.Event = vs.contents.unsentEvent(item)
		}
	}
	if message.Event == nil {
		return wording{}
	}
	content, _ := wire.OpenContent(message.Event, message.Event.Plain) // an unreadable message mentions nobody
	amends := slices.DeleteFunc(slices.Clone(vs.relevantAmends(id, content)), func(a amend) bool { return a.Event.ID == without })
	return wordingOf(message, content, amends)
}

// Addressees are the people whom a message is for, beyond its other readers.
type Addressees struct {
	Accounts []demes.AccountID
	IsAll    bool
}

// AddresseesOf returns whom this device's message mentions or replies to, or whom its edit mentions anew.
func (vs *Views) AddresseesOf(e *demes.Event) (to Addressees) {
	content, err := wire.OpenContent(e, e.Plain)
	if err != nil {
		return to
	}
	written := wordingOf(journal.Entry{Event: e}, content, nil)
	if edit := content.GetAmend(); edit != nil {
		written.text, written.mentions = edit.GetEdit(), edit.GetMentions()
	}
	tree := vs.treeOf(written)
	var before []demes.TextNode
	if tree != nil && content.GetAmend() != nil {
		before = vs.treeOf(vs.findWording(wire.GetRef(content.GetAmend().GetTarget()), e.ID))
	}
	var repliedTo demes.AccountID
	if content.GetReplyTo() != nil {
		repliedTo = vs.roster.PersonOf(wire.GetRef(content.GetReplyTo()).Device)
	}
	if richtext.MentionsAll(tree) {
		return Addressees{IsAll: !richtext.MentionsAll(before)}
	}
	for _, d := range demes.SortedDevices(vs.facts.State().Members) {
		account := vs.facts.State().AccountOf(d)
		isNamed := tree != nil && richtext.Mentions(tree, account.String()) && !richtext.Mentions(before, account.String())
		isAddressed := isNamed || account == repliedTo
		if isAddressed && !vs.roster.IsMine(d) && !slices.Contains(to.Accounts, account) {
			to.Accounts = append(to.Accounts, account)
		}
	}
	return to
}

// Outline returns only the reply and the tree of a message's view, at less cost than Message.
func (vs *Views) Outline(message journal.Entry) (v demes.MessageView) {
	content, _ := wire.OpenContent(message.Event, message.Event.Plain) // an unreadable message mentions nobody
	if content.GetReplyTo() != nil {
		v.ReplyTo = wire.GetRef(content.GetReplyTo()).String()
	}
	v.Tree = vs.treeOf(wordingOf(message, content, vs.relevantAmends(message.Event.ID, content)))
	return v
}
