package modeltest

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
)

// stock gives a phone one of each thing that no other device has. It leaves the chat club.
func (f *familyWorld) stock(p *phone, club, cleared demes.ChatID) {
	say := func(chat demes.ChatID, text string) demes.EventID {
		m, err := p.SendMessage(ctx, chat, text, nil, "")
		f.must(err)
		return f.eventID(m)
	}
	attach := func(chat demes.ChatID, size int) {
		_, err := p.SendFile(ctx, chat, demes.NewFile{Name: "a.bin", Type: "application/octet-stream"}, int64(size), bytes.NewReader(noise(size)), "")
		f.must(err)
	}
	view, err := p.Notes(ctx)
	f.must(err)
	notes, err := demes.ParseChatID(view.ID)
	f.must(err)
	starred, unwanted := say(notes, "buy milk"), say(f.chat, "never mind")
	attach(notes, largeFile)
	attach(club, 1000)
	for _, chat := range []demes.ChatID{f.chat, club} {
		_, err = p.Import(ctx, chat, demes.NewImport{}, int64(len(shortExport)), strings.NewReader(shortExport))
		f.must(err)
	}
	f.pass(time.Minute)
	f.must(p.Star(ctx, notes, starred, true))
	f.must(p.DeleteHere(ctx, f.chat, unwanted))
	f.must(p.ClearHistory(ctx, cleared))
	say(cleared, "a fresh start")
	_, err = p.SetDesk(ctx, f.chat, demes.DeskChange{Draft: new("I was about to")})
	f.must(err)
	_, err = p.Schedule(ctx, f.chat, "Happy birthday", nil, time.Now().Add(100*day), "")
	f.must(err)
	f.must(p.LeaveChat(ctx, club))
	f.pass(time.Minute)
}

func TestAReadyMoveHasBroughtEverything(t *testing.T) {
	longtest.Only(t)
	for name, interrupt := range map[string]func(f *familyWorld, old, next *phone){
		"at once": func(*familyWorld, *phone, *phone) {},
		"after both were killed again and again": func(f *familyWorld, old, next *phone) {
			for wait := 2 * time.Second; wait < 9*time.Second; wait += 700 * time.Millisecond {
				f.open(old.visitor)
				f.open(next.visitor)
				f.pass(wait)
				old.kill()
				next.kill()
			}
		},
		"after the new disk was full again and again": func(f *familyWorld, old, next *phone) {
			f.open(next.visitor)
			next.disk.planFull(1, 2*time.Minute)
			f.open(old.visitor)
			waitsForSpace := func(wait demes.MoveWait) bool { return wait.For == demes.MoveWaitsForSpace }
			if !f.await(time.Minute, func() bool { return slices.ContainsFunc(f.moveOf(old.visitor).Waits, waitsForSpace) }) {
				f.fatalf("the old phone does not say that the new one is full: %+v", f.moveOf(old.visitor))
			}
			if f.moveOf(old.visitor).HasWords {
				f.fatalf("the old phone says that the full one has the words")
			}
			next.disk.mend()
			for operation := 1; operation < 200; operation += 1 + operation/3 {
				next.disk.planFull(operation, 3*time.Second)
				f.pass(4 * time.Second)
			}
			next.disk.mend()
			old.stop()
			next.stop()
		},
	} {
		t.Run(name, func(t *testing.T) {
			familyScene(t, func(f *familyWorld, ben, ana, cy, _ *phone) {
				club, pair := f.writeTo(ben, "Club", ana, cy), f.writeTo(ana, "", ben)
				f.finish(f.beginMessage(ben), club.undertaking, pair.undertaking)
				var before belongings
				f.visit(ana, func() { f.stock(ana, club.chat, pair.chat) })
				f.followPushes()
				next := f.linkPhone(ana, (*node.Node).BeginMove)
				f.followPushes()
				interrupt(f, ana, next)
				f.together(ana, next, func() {
					before = f.belongingsOf(ana.visitor)
					f.await(3*time.Minute, func() bool { v := f.moveOf(ana.visitor); return v.HasWords && len(v.Waits) == 0 })
					if v := f.moveOf(ana.visitor); len(v.Waits)+len(v.Disappearing) > 0 {
						f.fatalf("the move is not ready, or names a loss: %+v", v)
					}
					f.must(ana.FinishMove())
					f.await(time.Minute, func() bool { return f.moveOf(ana.visitor).Done })
				})
				ana.isLost = true
				f.visit(next, func() {
					if len(next.chats()) != 4 {
						f.fatalf("the new phone shows %s", describe(next.device))
					}
					f.judgeSame(next.visitor, "the move", before)
				})
			})
		})
	}
}
