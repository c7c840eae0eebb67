package story

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab"
)

// admitGuest has a plain member invite a guest, whom some voters admit by mail. It returns the guest.
func (p *player) admitGuest(inviter string, voters []string) string {
	p.next()
	p.visits = 0
	var invite demes.InviteView
	p.visit(inviter, func() {
		if view := p.view(inviter); memberOf(view, p.device(inviter)).Role != demes.RoleMember {
			p.must(fmt.Errorf("%s is no plain member", inviter))
		}
		p.must(p.call(inviter, "POST", p.chatPath()+"/invites", struct{}{}, &invite))
	})
	guest := p.bringIn(func(guest string) {
		p.visit(guest, func() {
			p.must(p.call(guest, "POST", "/joins", map[string]string{"link": invite.Link}, nil))
			p.untilRequestMailed(guest)
		})
		p.inTurns("the join", startingWith(inviter, voters), forEach(p.lists(p.device(guest), true), inviter))
		p.fetchWelcome(guest, inviter, p.lists(p.device(guest), true))
	})
	p.narrate(guestAdmitted, values{"guest": guest, "inviter": inviter, "visits": p.visits})
	return guest
}

// linkDevice gives a member a second device, which some voters admit by mail. It returns that device's name in the
// lab.
func (p *player) linkDevice(owner string, voters []string) string {
	p.next()
	p.visits = 0
	var link demes.InviteView
	p.visit(owner, func() { p.must(p.call(owner, "POST", "/account/devices?by_mail=true", nil, &link)) })
	device := p.bringIn(func(device string) {
		request := p.useDeviceLink(device, link.Link, "the relay to take the request", func(r demes.RestoreView) bool { return r.Mailed })
		p.visit(owner, func() {
			untilReports(p, owner, "/account/devices", "the code "+request.Code, func(d demes.DevicesView) bool {
				return d.Pending != nil && d.Pending.Code == request.Code
			})
			p.must(p.call(owner, "POST", "/account/devices/confirm", map[string]string{"code": request.Code}, nil))
			untilReports(p, owner, "/account/devices", "that the relay has its answer", func(d demes.DevicesView) bool { return !d.Awaited })
		})
		p.useDeviceLink(device, link.Link, "the account", func(r demes.RestoreView) bool { return r.Done })
		p.visit(device, func() {
			untilReports(p, device, "/chats", "that the relay has its request", func(all struct{ Returning []demes.JoinView }) bool {
				return slices.ContainsFunc(all.Returning, func(j demes.JoinView) bool { return j.Chat == p.lab.Chat() && j.Mailed })
			})
		})
		p.inTurns("the second device", startingWith(owner, voters), forEach(p.lists(p.device(device), true), owner))
		p.fetchWelcome(device, owner, p.lists(p.device(device), true))
	})
	p.narrate(deviceLinked, values{"owner": owner, "device": device, "visits": p.visits})
	return device
}

// useDeviceLink has a new device visit, and open the link to an account until the response satisfies is.
func (p *player) useDeviceLink(name, link, what string, is func(demes.RestoreView) bool) (state demes.RestoreView) {
	p.visit(name, func() {
		p.until(what, func(lab.State) error {
			err := p.call(name, "POST", "/account/restore", map[string]string{"link": link}, &state)
			if err == nil && !is(state) {
				err = fmt.Errorf("%s reports %+v", name, state)
			}
			return err
		})
	})
	return state
}

// untilRequestMailed waits until a node reports that the relay has its request to join a chat.
func (p *player) untilRequestMailed(name string) {
	untilReports(p, name, "/joins", "that the relay has its request", func(all struct{ Joins []demes.JoinView }) bool {
		return slices.ContainsFunc(all.Joins, func(j demes.JoinView) bool { return j.Mailed })
	})
}

// bringIn starts a new node that agrees to mailboxes, has admit bring it into the chat, and returns its name. If the
// story ends before that, the node is lost: a later story would wait for it in vain.
func (p *player) bringIn(admit func(name string)) string {
	name, err := p.lab.AddOutsider(p.ctx)
	p.must(err)
	defer func() {
		if p.err != nil {
			_ = p.lab.Lose(name) // fails only if the lab has ended
		}
	}()
	p.agreeToMailboxes(name)
	admit(name)
	return name
}

// startingWith returns first, followed by the other names.
func startingWith(first string, names []string) []string {
	return append([]string{first}, without(names, first)...)
}
