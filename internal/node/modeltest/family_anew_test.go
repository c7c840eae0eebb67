package modeltest

import (
	"bytes"
	"image"
	"image/jpeg"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// startAnew has a member start the group anew without the owner of a phone, and write there. It is finished when one
// phone of everybody else has shown that text.
func (f *familyWorld) startAnew(founder *phone, choose func() *phone) *conversation {
	c := &conversation{}
	var leftOut *phone
	var readers []*phone
	f.visit(founder, func() {
		leftOut = choose()
		readers = slices.DeleteFunc(f.othersThan(founder), func(p *phone) bool { return p.owner == leftOut.owner })
		chat, err := founder.StartAnew(ctx, f.chat, []demes.AccountID{leftOut.owner.account}, "")
		if f.did(founder.visitor, "starts anew without "+leftOut.name, err) {
			c.chat = f.chatID(chat, nil)
			c.text = f.write(founder.visitor, c.chat, 20)
			f.requireClosed(founder)
		}
	})
	staysOut := func() bool {
		if _, isIn := leftOut.chats()[c.chat]; isIn {
			f.fatalf("%s is in the group that has left it out", leftOut.name)
		}
		return false
	}
	leftOut.onOpen = append(leftOut.onOpen, staysOut)
	c.undertaking = f.reaches(&c.text, readers...)
	return c
}

// requireClosed checks that a phone sends no text to the group, and makes no link for it.
func (f *familyWorld) requireClosed(p *phone) {
	_, ofText := p.SendMessage(ctx, f.chat, "by mistake", nil, "")
	_, _, ofLink := p.Invite(ctx, f.chat, 1, 0)
	if ofText == nil || ofLink == nil {
		f.fatalf("%s has accepted the new group. In the old one, a text gives %v, and a link %v", p.name, ofText, ofLink)
	}
}

// returnToOldGroup has whoever has started the group anew leave the new one, so that the story can go on in the old.
func (f *familyWorld) returnToOldGroup() {
	for _, p := range f.present() {
		if fresh, err := demes.ParseChatID(p.lastChats[f.chat].Successor); err == nil {
			f.visit(p, func() { f.must(p.LeaveChat(ctx, fresh)) })
			f.followPushes()
		}
	}
}

func (f *familyWorld) beginAnew(founder *phone) undertaking {
	return f.startAnew(founder, func() *phone { return f.othersThan(founder)[0] }).undertaking
}

// furnish gives the group a description, a picture, and settings other than the defaults.
func (f *familyWorld) furnish(admin *phone) {
	var photo bytes.Buffer
	f.must(jpeg.Encode(&photo, image.NewGray(image.Rect(0, 0, 64, 64)), nil))
	f.visit(admin, func() {
		f.must(admin.SetDescription(ctx, f.chat, "Sunday at noon"))
		f.must(admin.SetChatPicture(ctx, f.chat, photo.Bytes()))
		f.must(admin.SetSettings(ctx, f.chat, demes.SettingsChange{AdminsInvite: new(true), DisappearAfterS: new(int64(30 * 86_400)), History: new(true)}))
		f.pass(phoneVisit)
	})
	f.followPushes()
}

// requireLike checks that a new chat looks like the one that it replaces, and has its server.
func (f *familyWorld) requireLike(fresh, old demes.ChatView) {
	f.t.Helper()
	looksAlike := fresh.Title == old.Title && fresh.Picture == old.Picture && fresh.Description == old.Description
	hasServer := slices.ContainsFunc(fresh.Members, func(m demes.MemberView) bool { return m.Server != nil && m.Server.InUse })
	if !looksAlike || old.Picture == "" || fresh.Settings != old.Settings || fresh.WebApp != old.WebApp || !hasServer {
		f.fatalf("the new chat is\n%+v\nand the old one\n%+v", fresh, old)
	}
}

// Ben is the founder, and has the only vote. Cy is no admin.
func TestAGroupStartsAnewWithoutItsLostFounder(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		f.furnish(ben)
		ben.isLost = true
		c := f.startAnew(cy, func() *phone { return ben })
		f.finish(c.undertaking)
		if cy.lastChats[f.chat].Successor != c.chat.String() {
			f.fatalf("Cy's old chat does not point to the new one")
		}

		f.visit(di, func() {
			_, err := di.SetDesk(ctx, f.chat, demes.DeskChange{Notify: new(demes.NotifyMentions), Folder: new("Home")})
			f.must(err)
			fresh := di.chats()[c.chat]
			f.requireLike(fresh, di.view())
			namesFounder := fresh.Request != nil && fresh.Request.Account == cy.owner.account.String()
			namesLeftOut := fresh.Anew != nil && fresh.Anew.Chat == f.chat.String() && slices.Equal(fresh.Anew.Without, []string{ben.owner.account.String()})
			if !namesFounder || !namesLeftOut || di.view().Successor != "" {
				f.fatalf("Di is asked by %+v about %+v, and her old chat points to %q", fresh.Request, fresh.Anew, di.view().Successor)
			}
			all, err := di.messages(c.chat)
			f.must(err)
			if !slices.ContainsFunc(all, func(m demes.MessageView) bool { return strings.Contains(m.Text, "anew, without") }) {
				f.fatalf("Di lacks the first message: %+v", all)
			}
			f.must(di.AcceptChat(ctx, c.chat))
			if di.view().Successor != c.chat.String() {
				f.fatalf("Di has accepted, and her old chat does not point to the new one")
			}
			f.requireClosed(di)
			if desk := di.chats()[c.chat].Desk; desk.Notify != demes.NotifyMentions || desk.Folder != "Home" {
				f.fatalf("Di's new chat has the preferences %+v", desk)
			}
			_, err = di.SetDesk(ctx, c.chat, demes.DeskChange{Notify: new(demes.NotifyAll)})
			f.must(err)
			c.answer = f.write(di.visitor, c.chat, 20)
		})
		f.finish(f.reaches(&c.answer, cy))
		f.open(di.visitor)
		if di.view().Successor != c.chat.String() {
			f.fatalf("Di's old chat is open before the new one has started")
		}
		f.requireClosed(di)
		f.visit(di, nil)

		f.visit(ana, func() {
			f.must(ana.DeleteChat(ctx, c.chat))
			if v := ana.view(); v.Successor != "" || v.Phase != demes.PhaseLive {
				f.fatalf("Ana has declined, and her old chat is %s and points to %q", v.Phase, v.Successor)
			}
		})

		for range 2 { // whoever has found the phone
			f.visit(ben, nil)
			f.visit(cy, nil)
		}
		knowsOfIt := len(ben.lastChats) != 1 || ben.lastChats[f.chat].Successor != "" || strings.Contains(ben.lastScreen, "[join of")
		if knowsOfIt || ben.has(c.text) || ben.has(c.answer) {
			f.fatalf("the lost phone shows %s", ben.lastScreen)
		}
		f.visit(di, func() {
			if di.view().Successor != c.chat.String() {
				f.fatalf("Di's old chat has lost its successor with a restart")
			}
			f.must(di.DeleteChat(ctx, c.chat))
			if di.view().Successor != "" {
				f.fatalf("Di's old chat points to a deleted one")
			}
		})
	})
}

func TestAGroupStartsAnewRightAfterAnotherIsBegun(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		ben.isLost = true
		other := f.writeTo(cy, "Geese", ana)
		c := f.startAnew(cy, func() *phone { return ben })
		f.finish(other.undertaking, c.undertaking)
		if di.lastChats[c.chat].Anew == nil {
			f.fatalf("Di is not told who is left out")
		}
	})
}

func TestTheLeftOutBringNoChatsOnceTheHomeChatHasMoved(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, _, cy, di *phone) {
		ben.isLost = true
		c := f.startAnew(cy, func() *phone { return ben })
		f.finish(c.undertaking)
		if f.server.MoveHomeChat(ctx, c.chat, f.chat) == nil || f.server.MoveHomeChat(ctx, f.chat, f.chat) == nil || f.server.MoveHomeChat(ctx, f.chat, demes.ChatID{1}) == nil {
			f.fatalf("the server moves what is no home chat, or to no other chat of its own")
		}
		f.visit(di, func() {
			f.must(di.AcceptChat(ctx, c.chat))
			f.must(f.server.MoveHomeChat(ctx, f.chat, c.chat))
			f.pass(phoneVisit)
			if home := di.ServerRequests().Home(); home == nil || home.Chat != c.chat.String() {
				f.fatalf("Di's home server is %+v", home)
			}
		})
		f.server.stop()
		f.server.start()
		brings := func(p *phone) (isTaken bool) {
			f.visit(p, func() {
				chat := f.chatID(p.FoundLive(ctx, "Geese"))
				f.must(p.ServerRequests().AddLike(ctx, chat, f.chat))
				f.pass(phoneVisit)
				_, err := f.server.Chat(ctx, chat)
				isTaken = err == nil
			})
			return isTaken
		}
		if brings(ben) || !brings(di) {
			f.fatalf("the lost phone brings a chat, or Di cannot")
		}
		f.finish(f.beginMessage(cy)) // the old chat keeps its mailbox
	})
}
