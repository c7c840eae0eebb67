package node_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/storekey"
)

func writable(p *nodetest.Person, chat demes.ChatID) func() bool {
	return func() bool { v := p.View(chat); return v.Phase == demes.PhaseLive && v.Problem == nil && v.Host != nil }
}

func TestThePartnerDropsALostDeviceUnasked(t *testing.T) {
	longtest.OrRace(t)
	for _, story := range []string{"online", "restarted", "offline until later"} {
		t.Run(story, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := nodetest.ForTest(t)
				ana, ben := w.Add("Ana"), w.Add("Ben")
				chat := w.Group("Ducks", ana, ben)
				w.Settle(chat, ana.Say(chat, "before"), ana, ben)
				file := saveBackup(t, ana)
				ana.Kill()
				if story != "online" {
					ben.Kill()
				}
				if story == "restarted" {
					ben.Start()
				}
				again := restoreBackup(t, w, "new", file)
				time.Sleep(5 * time.Minute)
				must(t, again.RevokeDevice(t.Context(), ana.DeviceID))
				if story == "offline until later" {
					again.Stop()
					ben.Start()
					again.Start()
				}
				w.Until("Ana can write again", writable(again, chat))
				w.Settle(chat, again.Say(chat, "back"), again, ben)
				w.Until("the lost device is out", func() bool { return len(ben.View(chat).Members) == 2 })

				ana.Start()
				w.Settle(chat, ben.Say(chat, "secret"), again, ben)
				time.Sleep(time.Minute)
				if len(readableLines(t, ana, chat)) != 1 {
					t.Errorf("the lost device shows %q", readableLines(t, ana, chat))
				}
			})
		})
	}
}

func TestNotesGoOnAfterARestore(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		ctx, w := t.Context(), nodetest.ForTest(t)
		ana := w.Add("Ana")
		made, err := ana.Notes(ctx)
		must(t, err)
		notes, _ := demes.ParseChatID(made.ID)
		ana.Share(notes, demes.NewFile{Name: "pond.bin", Type: "application/octet-stream"}, twoChunks)
		w.Settle(notes, ana.Say(notes, "milk"), ana)
		want, file := readableLines(t, ana, notes), saveBackup(t, ana)
		ana.Kill()

		last := ana
		for _, name := range []string{"second", "third"} { // notes that went on can be lost again
			p := restoreBackup(t, w, name, file)
			letNodesFinish()
			if v, err := p.Notes(ctx); err != nil || v.ID != made.ID || v.Problem == nil || !strings.Contains(v.Problem.Detail, "remove it") {
				t.Fatalf("before the lost device is revoked, the notes are %s with %+v: %v", v.ID, v.Problem, err)
			}
			must(t, p.RevokeDevice(ctx, last.DeviceID))
			w.Until("the notes go on", writable(p, notes))
			w.Settle(notes, p.Say(notes, "bread"), p)
			p.Kill()
			p.Start()
			w.Settle(notes, p.Say(notes, "tea"), p)
			got := readableLines(t, p, notes)
			if len(got) != len(want)+2 || !slices.Equal(got[:len(want)], want) || countHits(t, p, "milk") != 1 {
				t.Errorf("the %s device shows\n%s\nand the one before\n%s", name, strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
			if all, _ := p.Chats(ctx); len(all) != 1 || !all[0].Notes || len(all[0].Members) != 1 || len(p.Returns(ctx)) > 0 {
				t.Errorf("the %s device has the chats %+v, and returns to %+v", name, all, p.Returns(ctx))
			}
			if exported, err := p.Transcript(ctx, notes, transcript.Part{}); err != nil || len(exported.Messages) != len(got) {
				t.Errorf("the %s device cannot export all notes: %v", name, err)
			}
			want, file, last = got, saveBackup(t, p), p
			if name == "second" {
				p.Kill()
			}
		}

		phone := w.Add("phone")
		link, _, err := last.AddDevice(ctx)
		must(t, err)
		asked, err := phone.Restore(ctx, demes.RestoreFrom{Link: link})
		must(t, errors.Join(err, last.ConfirmDevice(ctx, asked.Code)))
		_, err = phone.Restore(ctx, demes.RestoreFrom{Link: link})
		must(t, err)
		phone.Stop()
		phone.Start()
		time.Sleep(time.Minute)
		if !slices.Equal(readableLines(t, phone, notes), want) {
			t.Errorf("a device that is added afterwards shows\n%s", strings.Join(readableLines(t, phone, notes), "\n"))
		}
		w.Settle(notes, phone.Say(notes, "jam"), phone, last)
	})
}

// Somebody may have joined since the backup, so a chat that can have other people does not go on by itself.
func TestOnlyNotesGoOnAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ana := w.Add("Ana")
		chat := w.Group("Ducks", ana)
		file := saveBackup(t, ana)
		ana.Kill()
		again := restoreBackup(t, w, "new", file)
		must(t, again.RevokeDevice(t.Context(), ana.DeviceID))
		time.Sleep(time.Minute)
		if writable(again, chat)() {
			t.Error("the chat has gone on")
		}
	})
}

func TestTheDoorTakesOnlyRevocationsOfKnownPeople(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ana, ben := w.Add("Ana"), w.Add("Ben")
		chat := w.Group("Ducks", ben, ana)
		file := saveBackup(t, ana)
		must(t, ben.RemoveMember(t.Context(), chat, ana.DeviceID))
		time.Sleep(time.Minute)
		ana.Kill()
		must(t, restoreBackup(t, w, "new", file).RevokeDevice(t.Context(), ana.DeviceID))
		time.Sleep(time.Minute)
		if stored, _ := ben.Store.Value(storekey.StoredProfile("revocations")); len(stored) > 0 {
			t.Error("Ben stores the revocation of somebody who is in none of his chats")
		}
	})
}

func TestARestoredChatSaysThatItsUserIsOut(t *testing.T) {
	longtest.OrRace(t)
	for name, goOut := range map[string]func(t *testing.T, chat demes.ChatID, ana, ben *nodetest.Person){
		"left": func(t *testing.T, chat demes.ChatID, ana, _ *nodetest.Person) {
			must(t, ana.LeaveChat(t.Context(), chat))
		},
		"removed": func(t *testing.T, chat demes.ChatID, ana, ben *nodetest.Person) {
			must(t, ben.RemoveMember(t.Context(), chat, ana.DeviceID))
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := nodetest.ForTest(t)
				ana, ben, cy := w.Add("Ana"), w.Add("Ben"), w.Add("Cy")
				chat := w.Group("Ducks", ben, ana, cy)
				file := saveBackup(t, ana)
				goOut(t, chat, ana, ben)
				time.Sleep(time.Minute)
				ana.Kill()
				cy.Stop()

				again := restoreBackup(t, w, "new", file)
				saysSo := func(when string) {
					t.Helper()
					if why := again.View(chat).Problem; why == nil || why.Title != "You are no longer in this chat" {
						t.Errorf("%s, the chat says %+v", when, why)
					}
				}
				time.Sleep(15 * time.Second)
				saysSo("soon after the restore")
				ben.Stop()
				again.Stop()
				again.Start()
				saysSo("after a restart, with nobody online")

				ben.Start()
				cy.Start()
				w.Ready(chat, ben, cy)
				again.Enter(ben.Link(chat))
				w.Until("a new link lets her write again", writable(again, chat))
			})
		})
	}
}
