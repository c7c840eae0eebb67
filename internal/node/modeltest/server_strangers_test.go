package modeltest

import (
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

func (f *family) keeperLink(r *resident, chat demes.ChatID) *wire.Link {
	text, _, err := r.InviteKeeper(ctx, chat)
	f.must(err)
	link, err := wire.GetLink(text)
	f.must(err)
	return link
}

// isTaken sends the server a request for a new chat, as a changed program could, and reports whether it joins.
func (f *family) isTaken(r *resident, request func(*wire.Link) *wire.JoinAsk) bool {
	chat := f.found(r)
	link := f.keeperLink(r, chat)
	link.Contacts[0].Addresses = []string{r.id.String()}
	_, _, err := r.endpoint.Load().Join(ctx, wire.Target{Device: f.server.id[:]}, wire.Marshal(request(link)))
	f.must(err)
	f.pass(10 * time.Second)
	_, err = f.server.Chat(ctx, chat)
	return err == nil
}

func bringing(link *wire.Link) *wire.JoinAsk { return &wire.JoinAsk{Serve: &wire.ServeAsk{Link: link}} }

func TestOnlyAServersPeopleBringChats(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		if !f.isTaken(f.cy, bringing) {
			f.fatalf("a member of the home chat cannot bring a chat")
		}
		outsider := f.addResident(daily)
		guessing := func(link *wire.Link) *wire.JoinAsk {
			return &wire.JoinAsk{Serve: &wire.ServeAsk{Link: link, Setup: make([]byte, 16)}}
		}
		f.setupLink()
		if f.isTaken(outsider, bringing) || f.isTaken(outsider, guessing) {
			f.fatalf("a stranger has brought a chat")
		}

		group := f.found(f.cy)
		f.must(f.cy.ServerRequests().Add(ctx, group, ""))
		link, _, err := f.cy.Invite(ctx, group, 1, 0)
		f.must(err)
		_, err = outsider.Join(ctx, link, "", "")
		f.must(err)
		f.requireUse(group, outsider)
		f.server.stop()
		f.server.start()
		f.pass(time.Minute)
		offering := func(link *wire.Link) *wire.JoinAsk { return &wire.JoinAsk{Offer: link} }
		if outsider.ServerRequests().Home() != nil || f.isTaken(outsider, bringing) || f.isTaken(outsider, offering) {
			f.fatalf("a guest of a brought chat can bring another")
		}

		f.must(f.ben.RemoveMember(ctx, f.chat, f.cy.id))
		f.pass(glance)
		if f.isTaken(f.cy, bringing) {
			f.fatalf("a removed person has brought a chat")
		}
		f.requireUse(group, f.cy, outsider)
	})
}

func TestABroughtChatCannotTakeAnothersMailbox(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		for _, chat := range []demes.ChatID{f.chat, f.agreeAndMessage(f.ben, f.ana)} {
			tag := f.keeperLink(f.ben, chat).GetServerTag()
			if f.isTaken(f.cy, func(link *wire.Link) *wire.JoinAsk { link.ServerTag = tag; return bringing(link) }) {
				f.fatalf("the server has taken a chat with the tag of another")
			}
		}
	})
}
