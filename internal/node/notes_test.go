package node_test

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// notes opens a party's notes to self.
func (p *party) notes() demes.ChatID {
	v, err := p.Notes(p.w.t.Context())
	if err != nil || !v.Notes || v.Phase != demes.PhaseLive {
		p.w.t.Errorf("the notes: %+v, %v", v, err)
	}
	id, _ := demes.ParseChatID(v.ID)
	return id
}

func TestAPersonHasOneChatOfNotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		ann := w.add("Ann")
		if v, err := ann.FoundLive(t.Context(), demes.NotesTitle); err != nil || v.Notes {
			t.Fatalf("a group that is called like the notes: notes %t, %v", v.Notes, err)
		}
		var ids [2]demes.ChatID
		var clicks sync.WaitGroup
		for i := range ids {
			clicks.Go(func() { ids[i] = ann.notes() })
		}
		clicks.Wait()
		ann.say(ids[0], "buy milk")
		ann.close()
		ann.open()
		laptop := w.enrol(ann, "laptop")
		w.shows(laptop, ids[0], "buy milk")
		for where, id := range map[string]demes.ChatID{"at the same time": ids[1], "after a restart": ann.notes(), "on her laptop": laptop.notes()} {
			if id != ids[0] {
				t.Errorf("Ann opens her notes %s, and gets another chat", where)
			}
		}
		if err := ann.DeleteChat(t.Context(), ids[0]); err != nil {
			t.Fatal(err)
		}
		if ann.notes() == ids[0] {
			t.Error("Ann's deleted notes are back")
		}
	})
}

func TestNotesThatWereCreatedAndNotStartedAreStarted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann := newWorld(t).add("Ann")
		lobby, err := ann.FoundNotesLobby(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		ann.close()
		ann.open()
		synctest.Wait()
		if v, err := ann.Notes(t.Context()); err != nil || v.ID != lobby.ID || v.Phase != demes.PhaseLive {
			t.Errorf("the notes are %s, %s (%v), want %s, live", v.ID, v.Phase, err, lobby.ID)
		}
	})
}

func TestDevicesThatMadeNotesApartAgreeOnOne(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bob")
		ann := all[0]
		ann.say(id, "hello")
		laptop := w.enrol(ann, "laptop")
		w.shows(laptop, id, "hello")
		laptop.close()
		first := ann.notes()
		ann.say(first, "at home")
		ann.close()
		laptop.open()
		second := laptop.notes()
		laptop.say(second, "on the train")
		ann.open()
		w.until("both have both", func() bool {
			_, here := ann.Chat(t.Context(), second)
			_, there := laptop.Chat(t.Context(), first)
			return here == nil && there == nil
		})
		w.shows(ann, second, "on the train")
		w.shows(laptop, first, "at home")
		if ann.notes() != laptop.notes() {
			t.Error("Ann's devices open different notes")
		}
	})
}

func TestNobodyIsInvitedToNotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, all := newWorld(t).group("Ann", "Bob")
		ann, refused := all[0], &demes.Error{Code: demes.CodeNotAllowed}
		if _, _, err := ann.Invite(t.Context(), ann.notes(), 0, 0); !errors.Is(err, refused) {
			t.Errorf("a link to Ann's notes: %v", err)
		}
		if err := ann.AddPeople(t.Context(), ann.notes(), []demes.AccountID{all[1].person()}); !errors.Is(err, refused) {
			t.Errorf("Bob is added to Ann's notes: %v", err)
		}
	})
}

func TestAChatOfTwoIsNeverCalledAfterItsUser(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		group, all := w.group("Ben", "Cleo")
		ben, cleo := all[0], all[1]
		ben.say(group, "hello")
		laptop := w.enrol(ben, "laptop")
		w.shows(laptop, group, "hello")
		people := []demes.AccountID{cleo.person()}
		cleo.close()
		v, err := ben.Message(t.Context(), "", people)
		if err != nil {
			t.Fatal(err)
		}
		w.until("the laptop names the chat after the invitee", func() bool { return laptop.titled("Cleo") != nil })
		if _, err := ben.FoundLive(t.Context(), ""); err != nil {
			t.Fatal(err)
		}
		w.until("the laptop calls a chat without an invitee empty", func() bool { return laptop.titled(demes.EmptyTitle) != nil })
		cleo.open()
		w.until("Cleo is in", func() bool {
			c := laptop.titled("Cleo")
			return cleo.titled("Ben") != nil && c != nil && len(c.Members) == 3
		})
		id, _ := demes.ParseChatID(v.ID)
		if err := cleo.LeaveChat(t.Context(), id); err != nil {
			t.Fatal(err)
		}
		w.until("Cleo has left, and the chat keeps her name", func() bool {
			c := ben.titled("Cleo")
			return c != nil && len(c.Members) == 2 && c.Members[0].Account == c.Members[1].Account
		})
	})
}
