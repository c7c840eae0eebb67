package story

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab"
	"github.com/demes-chat/demes/internal/nostr/relay"
)

// meetOnce follows the table of visits in docs/guide.md#when-nobody-is-online-together.
func meetOnce(p *player) {
	s, hello := p.introduce(2)
	all := cast(s)
	box, err := relay.Start()
	p.must(err)
	defer box.Close()
	founder := p.openMailbox(all, box.URL)
	p.narrate(mailboxOpened, values{"owner": founder})

	people := p.choosePeople(founder, all)
	first, second, third, leaver := people[0], people[1], people[2], people[3]
	var account struct{ Words []string }
	p.must(p.call(founder, "POST", "/account/words", struct{}{}, &account))
	council := p.part(all)
	deciders := without(council, founder, leaver)

	p.sendFiles(first, second)
	private := p.writePrivately(second, third)
	guest := p.admitGuest(first, deciders)
	device := p.linkDevice(first, deciders)
	last := p.removeAndVanish(founder, leaver, device)
	p.settleRemoval(leaver, last, deciders)
	rest := append(without(all, founder, leaver), guest, device)
	p.reachOneHead(guest, leaver, rest)

	p.next()
	p.must(p.lab.Revive(p.ctx, rest...))
	p.untilHost(rest)
	for _, name := range []string{second, third} { // its relay ends with the story
		p.must(p.call(name, "DELETE", "/chats/"+private, nil, nil))
	}
	p.restoreFounder(founder, strings.Join(account.Words, " "), rest)
	p.untilSettled(hello, founder, device) // both get the earlier messages
	p.closeMailbox(founder, append(rest, founder))
	p.narrate(founderReturns, values{"founder": founder})
}

// choosePeople returns one device each of at least four people other than the founder.
func (p *player) choosePeople(founder string, all []string) (people []string) {
	view := p.view(founder)
	seen := map[string]bool{memberOf(view, p.device(founder)).Account: true}
	for _, name := range all {
		if account := memberOf(view, p.device(name)).Account; !seen[account] {
			seen[account], people = true, append(people, name)
		}
	}
	if len(people) < 4 {
		p.must(errors.New("this story needs five people, and some members are devices of one person; add a member"))
	}
	return people
}

// part ends the meeting, once everybody knows that the others use the mailbox. It returns the voters.
func (p *player) part(all []string) (council []string) {
	p.next()
	for _, name := range all {
		untilReports(p, name, p.chatPath(), "that all use the mailbox", func(v demes.ChatView) bool {
			return !slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Online && m.NoMailbox })
		})
	}
	p.untilSettled(p.write(all[0], "Goodbye, let's write"), all...)
	council = voters(p.untilSteady(2))
	p.until("the members to have the same head", func(lab.State) error { return p.lab.Lag() })
	p.must(p.lab.Kill(all...)) // at once: members that quit one by one would hand over their votes
	p.narrate(parted, values{"voters": len(council)})
	return council
}

// writePrivately has one member start a private chat with another, and returns the id of that chat.
func (p *player) writePrivately(from, to string) string {
	const text = "Just between us"
	p.next()
	p.visits = 0
	var private demes.ChatView
	p.visit(from, func() {
		account := memberOf(p.view(from), p.device(to)).Account
		p.must(p.call(from, "POST", "/chats", map[string]any{"title": "", "with": []string{account}}, &private))
		p.must(p.call(from, "POST", "/chats/"+private.ID+"/messages", map[string]string{"text": text}, nil))
		untilReports(p, from, "/chats/"+private.ID, "that the relay has the invitation", func(v demes.ChatView) bool { return v.InvitedByMail })
	})
	p.visit(to, func() { p.untilRequestMailed(to) })
	p.inTurns("the join", []string{from}, func(name string) error {
		var view demes.ChatView
		err := p.call(name, "GET", "/chats/"+private.ID, nil, &view)
		if err == nil && memberOf(view, p.device(to)).Device == "" {
			err = errors.New(name + " has not admitted " + to)
		}
		return err
	})
	p.fetchWelcome(to, from, func(name string) error {
		var page demes.PageView
		err := p.call(name, "GET", "/chats/"+private.ID+"/messages", nil, &page)
		if err == nil && !slices.ContainsFunc(page.Messages, func(m demes.MessageView) bool { return m.Text == text }) {
			err = errors.New(name + " does not show the message")
		}
		return err
	})
	p.narrate(privateArrives, values{"from": from, "to": to, "visits": p.visits})
	return private.ID
}

// removeAndVanish has the founder catch up to the newest member, remove another and write. Then the founder's
// device is lost. It returns the founder's last message.
func (p *player) removeAndVanish(founder, leaver, newest string) (last demes.MessageView) {
	p.next()
	p.visit(founder, func() {
		p.until(founder+" to catch up", func(lab.State) error { return p.lists(p.device(newest), true)(founder) })
		p.must(p.call(founder, "DELETE", p.chatPath()+"/members/"+p.device(leaver), nil, nil))
		untilReports(p, founder, p.chatPath(), "that the removal waits for turns", func(v demes.ChatView) bool { return v.MembersChanging && v.DecidesByMail })
		last = p.write(founder, "This is for those who stay")
		p.untilMailed(founder, last)
	})
	p.must(p.lab.Lose(founder))
	p.narrate(founderLost, values{"founder": founder, "removed": leaver})
	return last
}

// settleRemoval has some voters decide a removal by mail. They must show the message that followed it, and the
// removed member must not.
func (p *player) settleRemoval(leaver string, last demes.MessageView, deciders []string) {
	p.next()
	p.visits = 0
	p.inTurns("the removal", deciders, forEach(p.showsWithout(last, leaver), deciders...))
	visits := p.visits
	p.visit(leaver, func() {
		untilReports(p, leaver, p.chatPath(), "its removal", func(v demes.ChatView) bool { return v.Phase == demes.PhaseRemoved })
		if _, err := p.lookUp(leaver, last); err == nil {
			p.must(fmt.Errorf("%s reads %q, which was written after the removal", leaver, last.Text))
		}
	})
	p.narrate(removalDecided, values{"removed": leaver, "visits": visits})
}

// reachOneHead has a member write once it knows of the removal, and all take turns until they show that message and
// have the same head.
func (p *player) reachOneHead(writer, leaver string, all []string) {
	p.next()
	p.visits = 0
	var m demes.MessageView
	p.visit(writer, func() {
		p.until(writer+" to catch up", func(lab.State) error { return p.lists(p.device(leaver), false)(writer) })
		m = p.write(writer, "We go on")
		p.untilMailed(writer, m)
	})
	heads, allShowIt := map[string]demes.HeadView{}, forEach(p.showsWithout(m, leaver), all...)
	p.inTurns("one head", all, func(visitor string) error {
		heads[visitor] = p.view(visitor).Head
		err := allShowIt(visitor)
		if err == nil && slices.ContainsFunc(all, func(name string) bool { return heads[name] != heads[visitor] }) {
			err = fmt.Errorf("the heads are %v", heads)
		}
		return err
	})
	p.narrate(oneHead, values{"guest": writer, "visits": p.visits, "devices": len(all)})
}

// showsWithout returns a check that a member shows a message, and no longer lists a removed member.
func (p *player) showsWithout(m demes.MessageView, removed string) func(name string) error {
	return func(name string) error {
		_, err := p.lookUp(name, m)
		return errors.Join(err, p.lists(p.device(removed), false)(name))
	}
}

// restoreFounder gives the founder a new device and revokes the lost one, so that later stories have somebody who
// may remove members and change the mailbox.
func (p *player) restoreFounder(founder, words string, rest []string) {
	lost := p.device(founder)
	p.must(p.lab.Replace(p.ctx, founder, words))
	epoch := p.view(founder).Epoch
	p.must(p.call(founder, "DELETE", "/account/devices/"+lost, nil, nil))
	p.untilOut(lost, epoch, startingWith(founder, rest))
}
