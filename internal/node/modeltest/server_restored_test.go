package modeltest

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// restoreServer puts a snapshot back while all devices are off.
func (f *family) restoreServer(from serverSnapshot) {
	f.close()
	f.server.restore(from)
}

// open has somebody open DeMes alone, for half a minute. act may be nil.
func (f *family) open(r *resident, act func()) {
	f.come(r)
	f.pass(15 * time.Second)
	if act != nil {
		act()
	}
	f.pass(15 * time.Second)
	r.stop()
}

func (f *family) serverHolds(chat demes.ChatID) bool {
	v, err := f.server.Chat(ctx, chat)
	return err == nil && v.Phase == demes.PhaseLive
}

func (f *family) isHome(chat demes.ChatID) bool {
	homes, err := f.server.HomeChats()
	f.must(err)
	return slices.Contains(homes, chat)
}

func (f *family) tell(r *resident, chat demes.ChatID, text string) {
	_, err := r.SendMessage(ctx, chat, text, nil, "")
	f.must(err)
}

func (f *family) requireText(r *resident, chat demes.ChatID, text string) {
	f.t.Helper()
	all, err := r.messages(chat)
	f.must(err)
	if !slices.ContainsFunc(all, func(m demes.MessageView) bool { return m.Text == text }) {
		f.fatalf("%s lacks %q", r.name, text)
	}
}

// beginPrivate returns an accepted private chat that uses the server.
func (f *family) beginPrivate(from, to *resident) demes.ChatID {
	private := f.agreeAndMessage(from, to)
	f.requireUse(private, from, to)
	f.must(to.AcceptChat(ctx, private))
	f.pass(10 * time.Second)
	return private
}

// homeOfStranger has a new person found a group with a setup link.
func (f *family) homeOfStranger() (*resident, demes.ChatID) {
	di := f.addResident(daily)
	group := f.found(di)
	f.must(di.ServerRequests().Add(ctx, group, f.setupLink()))
	f.requireUse(group, di)
	f.pass(10 * time.Second)
	return di, group
}

func TestARestoredServerGetsItsNewerChatsAgain(t *testing.T) {
	withFamily(t, func(f *family) {
		backup := f.server.snapshot()
		private := f.beginPrivate(f.cy, f.ana)
		ana := f.subscribeAndClose(f.ana)
		f.tell(f.cy, private, "before")
		f.pass(10 * time.Second)
		f.restoreServer(backup)
		f.open(f.cy, func() { f.tell(f.cy, private, "after") })
		f.open(f.ana, func() {
			f.requireText(f.ana, private, "before")
			f.requireText(f.ana, private, "after")
		})
		if f.isHome(private) {
			f.fatalf("the private chat has become a home chat")
		}
		ana.Drain()
		f.open(f.cy, func() { f.tell(f.cy, private, "again") })
		f.wantPushes(ana, 0, 1, "a message in the chat that has returned")
	})
}

// Di shares no other chat with the server, which therefore refuses her link.
func TestARestoredServerGetsAHomeChatAgain(t *testing.T) {
	withFamily(t, func(f *family) {
		backup := f.server.snapshot()
		di, group := f.homeOfStranger()
		f.restoreServer(backup)
		f.open(di, nil)
		if !f.serverHolds(group) || !f.isHome(group) {
			f.fatalf("held: %v, a home chat: %v", f.serverHolds(group), f.isHome(group))
		}
	})
}

func TestAnotherServersTicketChangesNothing(t *testing.T) {
	withFamily(t, func(f *family) {
		di := f.addResident(daily)
		chat := f.found(di)
		_, otherKey, err := ed25519.GenerateKey(nil)
		f.must(err)
		ticket := &wire.Ticket{Chat: chat[:], Standing: wire.Ticket_HOME, DecidedMs: 1}
		ticket.Mac = wire.TicketMAC(otherKey, ticket)
		asked := []*wire.Holding{{Chat: chat[:], Tag: wire.ServerTag(nil), Ticket: ticket}}
		answer := &wire.JoinAnswer{}
		f.must(wire.Unmarshal(f.server.HandleCheck(ctx, di.id, asked), answer))
		if answer.GetHoldings()[0].GetTicket() != nil || answer.GetShelf() != nil {
			f.fatalf("a stranger gets %v", answer)
		}
		ticket.Chat, ticket.Standing = f.chat[:], wire.Ticket_DROPPED
		ticket.DecidedMs = time.Now().UnixMilli()
		ticket.Mac = wire.TicketMAC(otherKey, ticket)
		f.server.HandleCheck(ctx, f.cy.id, []*wire.Holding{{Chat: f.chat[:], Ticket: ticket}})
		f.pass(10 * time.Second)
		if !f.serverHolds(f.chat) {
			f.fatalf("the ticket has dropped the group")
		}
	})
}

func TestAServerRefusesACheckOfTooManyChats(t *testing.T) {
	withFamily(t, func(f *family) {
		for count, want := range map[int]wire.JoinAnswer_State{wire.MaxHoldings: wire.JoinAnswer_WELCOME, wire.MaxHoldings + 1: wire.JoinAnswer_REFUSED} {
			answer := &wire.JoinAnswer{}
			f.must(wire.Unmarshal(f.server.HandleCheck(ctx, f.cy.id, slices.Repeat([]*wire.Holding{{Chat: f.chat[:]}}, count)), answer))
			if answer.GetState() != want {
				f.fatalf("%d chats: %v", count, answer.GetState())
			}
		}
	})
}

func TestARestoredServerLearnsThatItsHomeChatHasMoved(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		private := f.beginPrivate(f.cy, f.ana)
		backup := f.server.snapshot()
		f.must(f.server.MoveHomeChat(ctx, f.chat, private))
		f.pass(time.Minute)
		f.restoreServer(backup)
		f.open(f.cy, nil)
		if f.isHome(f.chat) || !f.isHome(private) {
			f.fatalf("home chats: the old %v, the new %v", f.isHome(f.chat), f.isHome(private))
		}
	})
}

// The hidden page has no link, so only its letter has the text.
func TestARestoredServerGetsMailAgain(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		backup := f.server.snapshot()
		f.close()
		f.open(f.ana, func() {
			f.ana.hide()
			f.tell(f.ana, f.chat, "by mail")
		})
		f.restoreServer(backup)
		f.ana.start()
		f.ana.hide()
		f.pass(30 * time.Second)
		f.ana.stop()
		f.cy.start()
		f.cy.hide()
		f.pass(30 * time.Second)
		f.requireText(f.cy, f.chat, "by mail")
	})
}

func TestAServerHealsFromAYearOldBackup(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		backup := f.server.snapshot()
		f.part(f.residents...)
		for range 6 {
			f.pass(2 * month)
			f.meet(func() {
				f.write(f.ben, 3, 20)
				f.pass(11 * time.Minute) // the server prunes, and keys are renewed
			}, f.residents...)
		}
		f.restoreServer(backup)
		f.open(f.ana, func() { f.tell(f.ana, f.chat, "a year later") })
		f.open(f.cy, func() { f.requireText(f.cy, f.chat, "a year later") })
		f.open(f.ben, func() {
			if there, _ := f.server.Chat(ctx, f.chat); there.Head.Index != f.ben.view().Head.Index {
				f.fatalf("the server is at %d, and Ben at %d", there.Head.Index, f.ben.view().Head.Index)
			}
		})
	})
}

// largeFileSize is too much for mail.
const largeFileSize = demes.MaxMailedInParts + 1

func (f *family) sendLargeFile(r *resident, chat demes.ChatID) {
	file := demes.NewFile{Name: "noise.bin", Type: "application/octet-stream"}
	_, err := r.SendFile(ctx, chat, file, largeFileSize, bytes.NewReader(noise(largeFileSize)), "")
	f.must(err)
}

// serverFileBytes returns the size of the complete files on the server's disk.
func (f *family) serverFileBytes() (sum int64) {
	entries, err := os.ReadDir(filepath.Join(f.server.disk.dir, blob.Folder))
	f.must(err)
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && !entry.IsDir() && filepath.Ext(entry.Name()) == "" {
			sum += info.Size()
		}
	}
	return sum
}

func TestARestoredServerGetsFilesAgain(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.close()
		f.hasNoFiles = false
		f.pass(time.Hour)
		backup := f.server.snapshot()
		f.come(f.ben, f.ana)
		chats := []demes.ChatID{f.chat, f.beginPrivate(f.ben, f.ana)}
		f.ana.stop()
		for _, chat := range chats {
			f.sendLargeFile(f.ben, chat)
		}
		hasBoth := func() bool { return f.serverFileBytes() >= 2*largeFileSize }
		f.await("the server has the files", hasBoth)
		f.restoreServer(backup)
		if f.serverFileBytes() != 0 {
			f.fatalf("the backup has files")
		}
		f.come(f.ben)
		f.await("the restored server has the files", hasBoth)
	})
}

func TestARestoredServerGetsTheNewerBlocksOfASubscription(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		cy := f.subscribeAndClose(f.cy)
		backup := f.server.snapshot()
		f.open(f.cy, func() { f.must(f.cy.SetBlocked(ctx, f.ana.owner.account, true)) })
		f.restoreServer(backup)
		f.open(f.cy, nil)
		cy.Drain()
		f.open(f.ana, func() { f.tell(f.ana, f.chat, "blocked") })
		f.wantPushes(cy, 0, 0, "a blocked person")
		f.open(f.ben, func() { f.tell(f.ben, f.chat, "not blocked") })
		f.wantPushes(cy, 0, 1, "another person")
	})
}

// With Di's prekey, a chat admits her while she is away.
func TestARestoredServerGetsPrekeysAgain(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		backup := f.server.snapshot()
		di, _ := f.enterBy(f.makeLink(f.ben), true)
		f.pass(time.Minute)
		f.restoreServer(backup)
		f.open(f.ben, nil)
		f.open(di, nil)
		f.come(f.ben)
		private := f.agreeAndMessage(f.ben, di)
		f.await("Di is admitted", func() bool {
			v, _ := f.server.Chat(ctx, private) // Ben shows her as invited
			return slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Device == di.id.String() })
		})
	})
}

// fetchAccountFile returns the name that somebody's words get from the server.
func (f *family) fetchAccountFile(owner *person, words []string) (string, error) {
	d := f.addDevice(owner)
	d.start()
	defer d.stop()
	if _, err := d.Restore(ctx, demes.RestoreFrom{Words: strings.Join(words, " "), Server: serverName}); err != nil {
		return "", err
	}
	d.stop()
	d.start()
	return d.Describe().Name, nil
}

func TestARestoredServerGetsTheAccountFileAndItsWithdrawalAgain(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.pass(time.Minute)
		anas, err := f.ana.Words(ctx)
		f.must(err)
		cys, err := f.cy.Words(ctx)
		f.must(err)
		backup := f.server.snapshot()
		f.must(f.cy.SetServerFile(false))
		f.must(f.ana.Rename(ctx, "Anabel"))
		f.pass(time.Minute)
		f.restoreServer(backup)
		f.open(f.cy, nil)
		f.open(f.ana, nil)
		if _, err := f.fetchAccountFile(f.cy.owner, cys); !errors.Is(err, &demes.Error{Code: demes.CodeNoAccountFile}) {
			f.fatalf("the withdrawn file: %v", err)
		}
		if name, err := f.fetchAccountFile(f.ana.owner, anas); name != "Anabel" {
			f.fatalf("Ana's file has the name %q: %v", name, err)
		}
	})
}
