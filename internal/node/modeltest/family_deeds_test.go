package modeltest

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/store"
)

// The rules that only families have (docs/testing.md#families).
const (
	ruleFinish rule = "finish"
	rulePush   rule = "push"
)

// An undertaking is something that somebody has begun. It returns a device that still waits, and for what, or nil.
type undertaking func() (waiter *phone, what string)

// present returns the phones that are in use, and in the group.
func (f *familyWorld) present() []*phone {
	return slices.DeleteFunc(slices.Clone(f.phones), func(p *phone) bool { return p.isLost || f.isOut(p.owner) || !p.hasJoined(f.chat) })
}

// othersThan returns the present phones of other people, one for each and in a drawn order. It omits those whom a phone has
// yet to hear of.
func (f *familyWorld) othersThan(p *phone) (others []*phone) {
	for _, other := range f.present() {
		isNew := !slices.ContainsFunc(others, func(one *phone) bool { return one.owner == other.owner })
		if other.owner != p.owner && isNew && other.isListedIn(p.view()) {
			others = append(others, other)
		}
	}
	f.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	return others
}

// reaches is finished when some phones have shown a text. A nil text was refused, or is not written yet.
func (f *familyWorld) reaches(text **item, readers ...*phone) undertaking {
	return func() (*phone, string) {
		for _, p := range readers {
			if it := *text; it != nil && !p.has(it) && slices.Contains(f.present(), p) {
				return p, f.describeItem(it)
			}
		}
		return nil, ""
	}
}

func allOf(parts ...undertaking) undertaking {
	return func() (waiter *phone, what string) {
		for _, part := range parts {
			waiter, what = part()
			if waiter != nil {
				break
			}
		}
		return waiter, what
	}
}

func (f *familyWorld) beginMessage(author *phone) undertaking {
	var text *item
	f.visit(author, func() { text = f.write(author.visitor, f.chat, 20) })
	return f.reaches(&text, slices.DeleteFunc(f.present(), func(p *phone) bool { return p.owner == author.owner })...)
}

func (f *familyWorld) beginPrivateChat(author *phone) undertaking {
	return f.beginChat(author, "", func() []*phone { return f.othersThan(author)[:1] }).undertaking
}

func (f *familyWorld) beginGroup(author *phone) undertaking {
	return f.beginChat(author, "Geese", func() []*phone { others := f.othersThan(author); return others[:min(2, len(others))] }).undertaking
}

// conversation is the first text of a chat, and its first reader's answer.
type conversation struct {
	undertaking
	chat         demes.ChatID
	text, answer *item
}

// beginChat has somebody write to chosen people, of whom the first answers as soon as it has read that.
func (f *familyWorld) beginChat(author *phone, title string, choose func() []*phone) *conversation {
	c := &conversation{}
	var readers []*phone
	f.visit(author, func() {
		readers = choose()
		var accounts []demes.AccountID
		for _, p := range readers {
			accounts = append(accounts, p.owner.account)
		}
		chat, err := author.Message(ctx, title, accounts)
		if f.did(author.visitor, "opens a chat with "+readers[0].name, err) {
			c.chat = f.chatID(chat, nil)
			c.text = f.write(author.visitor, c.chat, 20)
		}
	})
	isRequest := func(p *phone) bool { return p.lastChats[c.chat].Request != nil }
	if len(readers) == 1 && isRequest(readers[0]) { // it has notified once
		readers[0].ownAt = time.Now().Add(time.Hour)
	}
	readers[0].onOpen = append(readers[0].onOpen, func() bool {
		if c.text != nil && readers[0].has(c.text) {
			c.answer = f.write(readers[0].visitor, c.chat, 20)
		}
		return c.text == nil || c.answer != nil
	})
	c.undertaking = allOf(f.reaches(&c.text, readers...), f.reaches(&c.answer, author))
	return c
}

// enters is finished when a phone is in the group.
func (f *familyWorld) enters(p *phone) undertaking {
	return func() (*phone, string) {
		if p.hasJoined(f.chat) {
			return nil, ""
		}
		return p, "its welcome"
	}
}

// makeLink has a member make a link with one use.
func (f *familyWorld) makeLink(maker *phone) (link string) {
	f.visit(maker, func() {
		var err error
		link, _, err = maker.Invite(ctx, f.chat, 1, 0)
		f.must(err)
	})
	f.pass(time.Minute)
	return link
}

// openLink has a person open a link on a new phone.
func (f *familyWorld) openLink(link string, owner *person, habit manner) *phone {
	p := f.addPhone(f.addVisitor(owner), habit)
	p.link, p.invitedAt = link, time.Now()
	f.visit(p, nil)
	return p
}

func (f *familyWorld) beginJoin(maker *phone) undertaking {
	return f.enters(f.openLink(f.makeLink(maker), f.newPerson(), maker.manner))
}

// beginReturn has somebody lose their only phone, and come back with the 24 words and another's link.
func (f *familyWorld) beginReturn(lost *phone) undertaking {
	maker := pick(f.world, slices.DeleteFunc(f.present(), func(p *phone) bool { return p.owner == lost.owner }))
	f.tracef("%s is lost", lost.name)
	lost.isLost = true
	p := f.openLink(f.makeLink(maker), lost.owner, lost.manner)
	p.onOpen = append(p.onOpen, func() bool {
		return p.isMember() && (!lost.isListedIn(p.view()) || f.did(p.visitor, "revokes "+lost.name, p.RevokeDevice(ctx, lost.id)))
	})
	return f.enters(p)
}

// storeAccountFile has a phone's user agree to the account file, and returns the 24 words.
func (f *familyWorld) storeAccountFile(p *phone) (words string) {
	f.visit(p, func() {
		f.must(p.SetServerFile(true))
		f.awaitServerFile(p)
		words = f.wordsOf(p)
	})
	return words
}

func (f *familyWorld) wordsOf(p *phone) string {
	all, err := p.Words(ctx)
	f.must(err)
	return strings.Join(all, " ")
}

// awaitServerFile waits until a running phone has nothing more to tell the server, and returns what it shows.
func (f *familyWorld) awaitServerFile(p *phone) (v *demes.ServerFileView) {
	f.await(time.Minute, func() bool {
		account, err := p.Account(ctx)
		f.must(err)
		v = account.ServerFile
		return !v.Servers[0].Waits || v.Servers[0].Problem != nil
	})
	return v
}

// typeWords has a person enter the words and the server on a new phone, which has not been opened since.
func (f *familyWorld) typeWords(owner *person, words string) (*device, error) {
	d := f.addDevice(owner)
	d.hasWords = true
	d.start()
	defer d.stop()
	_, err := d.Restore(ctx, demes.RestoreFrom{Words: words, Server: serverName})
	return d, err
}

// beginReturnByWords has somebody lose their only phone, and come back with the 24 words alone.
func (f *familyWorld) beginReturnByWords(lost *phone) undertaking {
	_, begun := f.returnByWords(lost, f.storeAccountFile(lost))
	return begun
}

// returnByWords is finished when the new phone has the group, with the texts that the lost one had there.
func (f *familyWorld) returnByWords(lost *phone, words string) (*phone, undertaking) {
	f.tracef("%s is lost", lost.name)
	lost.isLost = true
	d, err := f.typeWords(lost.owner, words)
	f.must(err)
	p := f.addPhone(f.addVisitorOf(d), lost.manner)
	p.onOpen = append(p.onOpen, func() bool {
		return p.isMember() && (!lost.isListedIn(p.view()) || f.did(p.visitor, "revokes "+lost.name, p.RevokeDevice(ctx, lost.id)))
	})
	f.visit(p, nil)
	return p, f.inheritsTexts(p, lost)
}

// inheritsTexts is finished when a person's new phone has the group, with the texts that their old one had there.
// A member is woken for the history. The new phone has to be opened once more for it.
func (f *familyWorld) inheritsTexts(p, lost *phone) undertaking {
	var texts []undertaking
	for _, it := range f.items {
		if it.chat == f.chat && lost.has(it) {
			texts = append(texts, f.reaches(&it, p))
		}
	}
	return allOf(f.enters(p), func() (*phone, string) {
		if waiter, _ := allOf(texts...)(); waiter != nil {
			f.followPushes()
			f.visit(p, nil)
			f.followPushes()
		}
		return allOf(texts...)()
	})
}

// beginDevice links a second browser. Its user closes the first as soon as the codes are confirmed.
func (f *familyWorld) beginDevice(first *phone) undertaking {
	return f.enters(f.linkPhone(first, (*node.Node).AddDevice))
}

// linkPhone adds a phone by a link that makeLink returns, and opens it once.
func (f *familyWorld) linkPhone(first *phone, makeLink func(*node.Node, context.Context) (string, time.Time, error)) *phone {
	added := f.addDevice(first.owner)
	f.visit(first, func() {
		link, _, err := makeLink(first.Node, ctx)
		f.must(err)
		f.must(added.prepare(func(profile *store.Store) error {
			confirm := func(code string) { f.await(time.Minute, func() bool { return first.ConfirmDevice(ctx, code) == nil }) }
			return node.Enrol(ctx, node.Enrolment{Store: profile, Link: link, OpenTransport: added.openTransport, Show: confirm, ByMail: true, Mail: added.mailOptions()})
		}))
	})
	p := f.addPhone(f.addVisitorOf(added), first.manner)
	f.visit(p, nil)
	return p
}

func votesIn(chat demes.ChatView, p *person) bool {
	return slices.ContainsFunc(chat.Members, func(m demes.MemberView) bool { return m.Council && m.Account == p.account.String() })
}

// beginRemoval has an admin remove somebody. It is finished when a phone has shown the group without that person.
// It spares the voter, because a server wakes nobody who is being removed.
func (f *familyWorld) beginRemoval(admin *phone) undertaking {
	var target *phone
	f.visit(admin, func() {
		others := slices.DeleteFunc(f.othersThan(admin), func(p *phone) bool { return !f.mayGo(p.owner) || votesIn(admin.view(), p.owner) })
		if len(others) > 0 && len(f.othersThan(admin)) > 2 {
			target = others[0]
			f.remove(admin.visitor, target.visitor)
		}
	})
	return func() (*phone, string) {
		isGoneFor := func(p *phone) bool { return !target.isListedIn(p.lastChats[f.chat]) }
		if target == nil || !f.isOut(target.owner) || slices.ContainsFunc(f.present(), isGoneFor) {
			return nil, ""
		}
		return admin, "the removal of " + target.name
	}
}

// beginAnything has a drawn phone begin something that it may.
func (f *familyWorld) beginAnything() undertaking {
	p := pick(f.world, f.present())
	urn := []func(*phone) undertaking{f.beginMessage, f.beginMessage, f.beginPrivateChat, f.beginPrivateChat, f.beginPrivateChat, f.beginGroup, f.beginAnew, f.beginReplacement}
	if !f.isAtHome(p) {
		urn = []func(*phone) undertaking{f.beginMessage, f.beginMessage}
	}
	if hasRoom := len(f.phones) <= maxDenseDevices; hasRoom {
		urn = append(urn, f.beginJoin, f.beginJoin)
	}
	if f.isAtHome(p) && len(p.owner.devices) == 1 && len(f.phones) <= maxDenseDevices {
		urn = append(urn, f.beginReturn, f.beginReturnByWords, f.beginDevice, f.beginMove)
	}
	if f.isAdmin(p.owner) {
		urn = append(urn, f.beginRemoval, f.beginRemoval)
	}
	return pick(f.world, urn)(p)
}

// finish has people answer their pushes, and then reports whether all that was begun is finished.
func (f *familyWorld) finish(begun ...undertaking) bool {
	f.followPushes()
	waiter, what := allOf(begun...)()
	if waiter != nil {
		f.flag(ruleFinish, waiter.visitor, "waits for %s, and nobody gets a push", what)
	}
	return waiter == nil
}
