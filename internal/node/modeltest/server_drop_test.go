package modeltest

import (
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func showsDrop(r *resident, chat demes.ChatID) bool {
	v, _ := r.Chat(ctx, chat)
	return slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Server != nil && m.Server.Dropped })
}

func (f *family) requireDropped(chat demes.ChatID) {
	f.t.Helper()
	_, err := f.server.Chat(ctx, chat)
	f.requireCode(err, demes.CodeUnknownChat)
	if size := f.server.web.MailBytes()[chat.String()]; size != 0 {
		f.fatalf("the server has %d bytes of the chat's mail", size)
	}
}

func TestADroppedChatIsDeletedAndItsMembersAreTold(t *testing.T) {
	withFamily(t, func(f *family) {
		private := f.beginPrivate(f.cy, f.ana)
		f.tell(f.cy, private, "kept")
		ana := f.subscribeAndClose(f.ana)
		f.must(f.server.DropChat(ctx, private))
		f.requireDropped(private)
		f.await("Cy, who is linked, is told", func() bool { return showsDrop(f.cy, private) })
		f.tell(f.cy, private, "too late")
		f.wantPushes(ana, 2*pushAim, 0, "a dropped chat")
		f.requireCode(f.cy.ServerRequests().Add(ctx, private, ""), demes.CodeRefused)
		f.come(f.ana)
		f.await("Ana is told at her next visit", func() bool { return showsDrop(f.ana, private) })
		f.requireText(f.ana, private, "kept")
		f.pass(time.Minute)
		f.requireDropped(private)
		if showsDrop(f.ana, f.chat) || !f.serverHolds(f.chat) {
			f.fatalf("the group is dropped too")
		}
	})
}

func TestASetupLinkEndsADrop(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		di, group := f.homeOfStranger()
		di.stop()
		f.must(f.server.DropChat(ctx, group))
		f.come(di)
		f.await("Di is told, although the server refuses her link", func() bool { return showsDrop(di, group) })
		f.requireDropped(group)
		f.must(di.ServerRequests().Add(ctx, group, f.setupLink()))
		f.await("the chat is back", func() bool { return f.serverHolds(group) && !showsDrop(di, group) })
	})
}

func TestADropOutlastsARestore(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		without := f.server.snapshot()
		private := f.beginPrivate(f.cy, f.ana)
		with := f.server.snapshot()
		f.pass(time.Minute)
		f.must(f.server.DropChat(ctx, private))
		f.await("Cy is told", func() bool { return showsDrop(f.cy, private) })
		for _, backup := range []serverSnapshot{with, without} {
			f.restoreServer(backup)
			f.open(f.cy, nil)
			f.open(f.ana, nil)
			f.requireDropped(private)
		}
	})
}

func TestADroppedChatsFilesAreDeleted(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.close()
		f.hasNoFiles = false
		f.pass(time.Hour)
		f.come(f.ben)
		f.sendLargeFile(f.ben, f.chat)
		f.await("the server has the file", func() bool { return f.serverFileBytes() >= largeFileSize })
		f.must(f.server.DropChat(ctx, f.chat))
		f.await("the server has no file", func() bool { return f.serverFileBytes() == 0 })
	})
}
