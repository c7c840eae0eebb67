package node_test

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/longtest"
)

func inWords(changes []demes.ChangeView) (out []string) {
	for _, c := range changes {
		out = append(out, fmt.Sprint(c.AfterPosition, " ", c.Sentence()))
	}
	return out
}

// wantChanges checks the changes that parties show once all is quiet, each behind its position.
func (w *world) wantChanges(id demes.ChatID, want []string, all ...*party) {
	w.t.Helper()
	time.Sleep(10 * time.Second)
	for _, p := range all {
		changes, err := p.Changes(context.Background(), id)
		if got := inWords(changes); err != nil || !slices.Equal(got, want) {
			w.t.Errorf("%s shows\n%q, %v, want\n%q", p.name, got, err, want)
		}
	}
}

// step fails the test after an error, and lets what was done settle.
func (w *world) step(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
	time.Sleep(3 * time.Second)
}

func (p *party) accountID() demes.AccountID {
	account, _ := demes.ParseAccountID(p.Describe().Account)
	return account
}

// eventful is a chat in which everything has changed once. Cleo was removed.
func eventful(t *testing.T) (w *world, id demes.ChatID, ana, ben, cleo *party, want []string) {
	w, ctx := newWorld(t), context.Background()
	w.files = true
	id, all := w.group("Ana", "Ben")
	ana, ben, cleo = all[0], all[1], w.add("Cleo")
	ana.say(id, "one")
	w.step(ana.SetRole(ctx, id, ben.accountID(), demes.RoleAdmin))
	w.step(ben.Retitle(ctx, id, "<b>Geese"))
	w.step(ana.SetRole(ctx, id, ben.accountID(), demes.RoleMember))
	cleo.join(ana.invite(id), "")
	w.step(nil)
	ben.say(id, "two")
	w.step(ben.Rename(ctx, "Benno"))
	week := int64(7 * 24 * 3600)
	w.step(ana.SetSettings(ctx, id, demes.SettingsChange{DisappearAfterS: &week}))
	w.step(ana.RemoveMember(ctx, id, cleo.device()))
	ana.say(id, "three")
	w.step(nil)
	return w, id, ana, ben, cleo, []string{
		"0 Ben joined", "0 Ana started the chat", "1 Ana made Ben an admin", "1 Ben changed the title to “<b>Geese”", "1 Ana made Ben an ordinary member",
		"1 Cleo joined", "2 Ben is now called Benno", "2 Ana set messages to disappear after 1 week", "2 Ana removed Cleo",
	}
}

func TestEverybodyHasTheSameChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, id, ana, ben, cleo, want := eventful(t)
		for range 2 {
			w.wantChanges(id, want, ana, ben)
			w.wantChanges(id, want[5:], cleo) // nothing from before she came, and who removed her
			for _, p := range []*party{ana, ben, cleo} {
				p.close()
				p.open()
			}
		}
		dora := w.add("Dora") // Ben's title counts, although he is no admin any more
		dora.join(ana.inviteWithHistory(id), "")
		w.wantChanges(id, append(want, "3 Ana let new members see earlier messages", "3 Dora joined"), ana, dora)
	})
}

func TestChangesAfterComingBack(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w, id, ana, ben, cleo, want := eventful(t)
		w.step(ana.Retitle(context.Background(), id, "Without Cleo"))
		cleo.join(ana.invite(id), "")
		w.wantChanges(id, slices.Concat(want[5:], []string{"3 Cleo joined"}), cleo)

		w.step(ben.LeaveChat(context.Background(), id))
		want = append(want, "3 Ana changed the title to “Without Cleo”", "3 Cleo joined", "3 Benno left")
		w.wantChanges(id, want, ana, ben)
		w.step(ana.Retitle(context.Background(), id, "Without Ben"))
		ben.join(ana.inviteWithHistory(id), "")
		w.wantChanges(id, append(want, "3 Ana changed the title to “Without Ben”", "3 Ana let new members see earlier messages", "3 Benno joined"), ana, ben)
	})
}

// TestASecondDeviceHasTheChangesOfItsPerson: it fetches the whole log, and may see only a part of it.
func TestASecondDeviceHasTheChangesOfItsPerson(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w, id, ana, ben, _, _ := eventful(t)
		dora := w.add("Dora")
		dora.join(ana.invite(id), "")
		w.step(ben.Rename(context.Background(), "Ben"))
		w.step(ana.RemoveMember(context.Background(), id, ben.device()))
		w.until("Ben is out", func() bool { return !dora.has(id, "Ben") })
		w.wantChanges(id, []string{"3 Dora joined", "3 Benno is now called Ben", "3 Ana removed Ben", "3 Dora added a device"}, dora, w.enrol(dora, "Dora's laptop"))
	})
}

// TestChangesGoWithTheLineThatIsLeft: the commit that added Carol is void in the line that goes on.
func TestChangesGoWithTheLineThatIsLeft(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		l := newLeftBehind(t)
		l.write("one")
		l.abandon("one")
		l.enterBy(l.alice.inviteWithHistory(l.id))
		want := []string{"0 Bob joined", "0 Dave joined", "0 Alice started the chat", "0 Frank joined", "2 Alice let new members see earlier messages", "2 Carol joined"}
		l.wantChanges(l.id, want, l.bob, l.alice, l.carol)
		l.alice.hears("that changes were taken back", func(e demes.LiveEvent) bool { return e.Type == "changes" && e.Detail == nil })
	})
}

func TestANewMemberIsNotifiedToTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ana", "Ben")
		ana, ben, cleo, none := all[0], all[1], w.add("Cleo"), demes.NotifyNone
		_, err := ben.SetDesk(context.Background(), id, demes.DeskChange{Notify: &none})
		w.step(err)
		cleo.join(ana.invite(id), "")
		w.step(nil)
		ben.hears("the new line", func(e demes.LiveEvent) bool {
			fresh, _ := e.Detail.(demes.ChangesView)
			return e.Type == "changes" && slices.Equal(inWords(fresh.Changes), []string{"0 Cleo joined"})
		})
		for p, want := range map[*party]bool{ana: true, ben: false, cleo: false} {
			e, told := p.told(func(e demes.LiveEvent) bool { return e.Type == "notify" })
			if note, _ := e.Detail.(demes.NotifyView); told != want || told && (note.Title != "Ducks" || note.Change.Sentence() != "Cleo joined") {
				t.Errorf("%s is notified: %v, of %+v", p.name, told, note)
			}
		}
	})
}

func TestAnExportHasTheChanges(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		_, id, ana, _, _, want := eventful(t)
		export := func(part transcript.Part) *transcript.Transcript {
			m, err := ana.Transcript(context.Background(), id, part)
			if err != nil {
				t.Fatal(err)
			}
			return m
		}
		signed, unsigned := export(transcript.Part{Signed: true}), export(transcript.Part{From: 2})
		for m, want := range map[*transcript.Transcript][]string{signed: want, unsigned: want[6:]} {
			for _, file := range [][]byte{m.HTML(), m.JSON()} {
				back, err := transcript.Check(file)
				if err != nil || !slices.Equal(inWords(back.Changes), want) || bytes.Contains(file, []byte("<b>Geese")) {
					t.Fatalf("the file does not verify, or lacks %q: %v\n%s", want, err, file)
				}
				if _, err := transcript.Check(bytes.Replace(file, []byte("Ana removed Cleo"), []byte("Cleo left"), 1)); err == nil {
					t.Error("a file with other words verifies")
				}
			}
		}
		if page := string(signed.HTML()); !(strings.Index(page, ">two<") < strings.Index(page, "Ana removed Cleo") && strings.Index(page, "Ana removed Cleo") < strings.Index(page, "<header>3 ·")) {
			t.Errorf("the removal does not stand between its messages:\n%s", page)
		}
		if len(signed.Signers) != 2 || !signed.Signers[0].Changes || !signed.Signers[1].Changes {
			t.Errorf("the changes are signed by %+v", signed.Signers)
		}
		for _, p := range signed.Entries() {
			if len(p.Payload) > 0 && p.Changes[0].Kind != demes.ChangeRole && p.Changes[0].Kind != demes.ChangeTimer {
				t.Errorf("the payload of %q is in the file, and may have addresses", inWords(p.Changes))
			}
		}

		// A liar writes the file anew. Some lies only the signatures show.
		whole, second := export(transcript.Part{}), int64(1)
		for name, lie := range map[string]struct {
			kind     demes.ChangeKind
			change   func(*demes.ChangeView)
			unsigned bool
		}{
			"left, not removed": {demes.ChangeRemoved, func(c *demes.ChangeView) { c.Kind, c.By = demes.ChangeLeft, nil }, true},
			"another remover":   {demes.ChangeRemoved, func(c *demes.ChangeView) { c.By = c.Member }, true},
			"another time":      {demes.ChangeJoined, func(c *demes.ChangeView) { c.At = c.At.Add(time.Hour) }, true},
			"another title":     {demes.ChangeTitle, func(c *demes.ChangeView) { c.Title = "Swans" }, true},
			"another timer":     {demes.ChangeTimer, func(c *demes.ChangeView) { c.DisappearAfterS = &second }, true},
			"another role":      {demes.ChangeRole, func(c *demes.ChangeView) { c.Role = demes.RoleFounder }, true},
			"another old name":  {demes.ChangeName, func(c *demes.ChangeView) { c.FormerName = "Eve" }, false},
			"no join":           {demes.ChangeJoined, nil, false},
		} {
			for m, noticed := range map[*transcript.Transcript]bool{signed: true, whole: lie.unsigned} {
				entries := slices.Clone(m.Entries())
				p := &entries[slices.IndexFunc(entries, func(p transcript.Proof) bool { return len(p.Changes) > 0 && p.Changes[0].Kind == lie.kind })]
				p.Changes = slices.Clone(p.Changes)
				if lie.change == nil {
					p.Changes = nil
				} else {
					lie.change(&p.Changes[0])
				}
				if _, err := transcript.Read(m.Header, entries); noticed && err == nil {
					t.Errorf("%s: a file with %d signatures verifies", name, len(m.Signers))
				}
			}
		}
	})
}

func TestWhoLeavesWithTwoDevicesHasOneChange(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ana", "Ben", "Cleo")
		laptop := w.enrol(all[1], "Ben's laptop")
		want := []string{"0 Ben joined", "0 Cleo joined", "0 Ana started the chat", "0 Ben added a device"}
		w.wantChanges(id, want, laptop)
		w.step(all[1].LeaveChat(context.Background(), id))
		w.wantChanges(id, append(want, "0 Ben left"), append(all, laptop)...)
	})
}
