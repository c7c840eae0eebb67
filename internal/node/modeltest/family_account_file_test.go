package modeltest

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

func (f *familyWorld) requireNoFile(owner *person, words string) {
	f.t.Helper()
	if _, err := f.typeWords(owner, words); !errors.Is(err, &demes.Error{Code: demes.CodeNoAccountFile}) {
		f.fatalf("the words of %s give %v, want no file", owner.name, err)
	}
}

func TestTheWordsAloneBringTheChatsBack(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, _, cy, di *phone) {
		var words string
		f.visit(di, func() { // nobody turns the file on
			words = f.wordsOf(di)
			_, err := di.SetDesk(ctx, f.chat, demes.DeskChange{Pinned: new(true), Folder: new("Pond"), Draft: new("not for the server")})
			f.must(err)
		})
		f.finish(f.beginMessage(ben))
		private := f.writeTo(cy, "", di) // later than the first upload
		f.finish(private.undertaking)
		p, begun := f.returnByWords(di, words)
		f.finish(begun, f.reaches(&private.text, p), f.reaches(&private.answer, p))
		f.visit(p, func() {
			if name := p.Describe().Name; name != di.owner.name {
				f.fatalf("the new phone's user is called %q", name)
			}
			if desk := p.view().Desk; !desk.Pinned || desk.Folder != "Pond" || desk.Draft != "" {
				f.fatalf("the new phone has the preferences %+v", desk)
			}
		})
		if di.isListedIn(ben.lastChats[f.chat]) {
			f.fatalf("the lost phone is still a member")
		}
	})
}

func TestTheOnlyVoterReturnsByTheWords(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, _, _ *phone) {
		f.finish(f.beginMessage(ana))
		f.finish(f.beginReturnByWords(ben))
		f.finish(f.beginMessage(ana))
	})
}

func TestAWithdrawalOfTheAccountFileHoldsForAllDevices(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, _, di *phone) {
		words := f.storeAccountFile(di)
		f.finish(f.beginDevice(di))
		second := f.phones[len(f.phones)-1] // without the words
		f.visit(second, func() {
			f.must(second.SetServerFile(false))
			f.awaitServerFile(second)
		})
		f.requireNoFile(di.owner, words)
		f.pass(2 * day)
		f.visit(di, func() {
			f.pass(phoneVisit)
			if v := f.awaitServerFile(di); *v.Use {
				f.fatalf("the first device still shows the file as stored")
			}
		})
		f.requireNoFile(di.owner, words)
		f.storeAccountFile(di)
		if _, err := f.typeWords(di.owner, words); err != nil {
			f.fatalf("after a new consent: %v", err)
		}
	})
}

func TestARevokedPhoneCanNeitherReplaceNorWithdrawTheAccountFile(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
		words := f.storeAccountFile(di)
		ask := func(p *phone, file *wire.AccountFileAsk) (answer *wire.JoinAnswer) {
			f.open(p.visitor)
			f.pass(glance)
			raw, _, err := p.endpoint.Load().Join(ctx, wire.Target{Device: f.server.id[:], Address: f.server.Describe().Addresses[0]}, wire.Marshal(&wire.JoinAsk{AccountFile: file}))
			answer = &wire.JoinAnswer{}
			f.must(errors.Join(err, wire.Unmarshal(raw, answer)))
			p.kill()
			return answer
		}
		locator := demes.Sum([]byte("another"))
		replace := &wire.AccountFileAsk{Sealed: []byte("junk"), Locator: locator[:], Agrees: true}
		stored := demes.Sum(ask(cy, replace).GetAccountFile())
		replace.Replaces = stored[:]
		if state := ask(cy, replace).GetState(); state != wire.JoinAnswer_WELCOME {
			f.fatalf("a member's own file gets %v", state)
		}
		_, begun := f.returnByWords(di, words)
		f.finish(begun)
		for _, file := range []*wire.AccountFileAsk{replace, {}} {
			if answer := ask(di, file); answer.GetState() != wire.JoinAnswer_REFUSED || len(answer.GetAccountFile()) > 0 {
				f.fatalf("the revoked phone gets %v", answer)
			}
		}
		if _, err := f.typeWords(di.owner, words); err != nil {
			f.fatalf("the file is gone: %v", err)
		}
	})
}

// Di's first phone writes the file, and stays closed. Her second leaves a chat, blocks Ana and revokes the first.
func TestAnOldAccountFileUndoesNothing(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		group := f.writeTo(cy, "Geese", di, ben)
		f.finish(group.undertaking)
		f.finish(f.beginDevice(di))
		second := f.phones[len(f.phones)-1]
		words := f.storeAccountFile(di)
		di.isLost = true
		f.visit(second, func() {
			f.must(errors.Join(second.SetBlocked(ctx, ana.owner.account, true), second.LeaveChat(ctx, group.chat), second.RevokeDevice(ctx, di.id)))
			f.pass(phoneVisit) // until the relay has all of that
		})
		f.followPushes()
		p, begun := f.returnByWords(di, words)
		f.finish(begun)
		for _, next := range []*phone{cy, ben, second, p, second, p} {
			f.visit(next, nil)
			f.pass(time.Minute)
		}
		f.visit(p, func() {
			devices, err := p.Devices(ctx)
			f.must(err)
			isActive := func(d demes.DeviceView) bool { return d.Device == di.id.String() && !d.Revoked }
			if _, isBack := p.chats()[group.chat]; isBack || len(p.Blocked(ctx)) != 1 || slices.ContainsFunc(devices.Devices, isActive) {
				f.fatalf("back in the chat that was left: %v; blocked: %v; devices: %+v", isBack, p.Blocked(ctx), devices.Devices)
			}
		})
	})
}

// Di returns by a link, and agrees anew. That must not replace her list by a shorter one.
func TestANewConsentKeepsTheChatsOfTheStoredFile(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
		private := f.writeTo(cy, "", di)
		f.finish(private.undertaking)
		f.storeAccountFile(di)
		di.isLost = true
		p := f.openLink(f.makeLink(cy), di.owner, di.manner)
		f.finish(f.enters(p))
		f.visit(p, func() {
			f.must(p.SetServerFile(true))
			f.awaitServerFile(p)
			_, isBack := p.chats()[private.chat]
			if !isBack && !slices.ContainsFunc(p.Returns(ctx), func(j demes.JoinView) bool { return j.Chat == private.chat.String() }) {
				f.fatalf("the private chat is forgotten")
			}
		})
	})
}

func TestTheAccountFileOfARemovedPersonIsDeleted(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, _, _, di *phone) {
		words := f.storeAccountFile(di)
		f.visit(ben, func() { f.remove(ben.visitor, di.visitor) })
		f.followPushes()
		f.pass(2 * time.Hour)
		f.pass(time.Minute)
		f.requireNoFile(di.owner, words)
	})
}

func TestAWithdrawalReachesAServerThatTheChatNoLongerUses(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, _, _, _ *phone) {
		words := f.storeAccountFile(ben)
		f.visit(ben, func() {
			_, err := ben.UseServer(ctx, f.chat, f.server.id, false)
			f.must(err)
			f.pass(phoneVisit)
			if _, err := f.typeWords(ben.owner, words); err != nil {
				f.fatalf("before the withdrawal: %v", err)
			}
			if account, _ := ben.Account(ctx); account.ServerFile == nil {
				f.fatalf("the file is stored, but not shown")
			}
			f.must(ben.SetServerFile(false))
			f.pass(phoneVisit)
		})
		f.requireNoFile(ben.owner, words)
	})
}
