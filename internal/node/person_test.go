package node_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/longtest"
)

// ok ends the test if a call of the party has failed.
func (p *party) ok(err error) {
	p.w.t.Helper()
	if err != nil {
		p.w.t.Fatalf("%s: %v\n%s", p.name, err, p.w)
	}
}

func (p *party) restart() {
	p.close()
	p.open()
}

// writes sends a message and returns its id.
func (p *party) writes(id demes.ChatID, text string) demes.EventID {
	p.w.t.Helper()
	event, err := demes.ParseEventID(p.say(id, text).ID)
	p.ok(err)
	return event
}

// story is the chat as a party reads it, as in "Ann: at 9 (edited) 👍2 | Bo: Lunch? [1 0]".
func (p *party) story(id demes.ChatID) string {
	views, _, _ := p.Messages(p.w.t.Context(), id, 0, 0, 200) // it may not have the chat yet
	var out []string
	for _, v := range views {
		text := v.Author.Name + ": " + v.Text
		switch {
		case v.Deleted:
			text += "(deleted)"
		case v.Problem != nil:
			text += "(unreadable)"
		case v.EditedAt != nil:
			text += " (edited)"
		}
		for _, r := range v.Reactions {
			text += fmt.Sprintf(" %s%d", r.Emoji, len(r.By))
		}
		if v.Poll != nil {
			var votes []int
			for _, option := range v.Poll.Options {
				votes = append(votes, len(option.By))
			}
			text += fmt.Sprint(" ", votes)
			if v.Poll.Incomplete {
				text += "?"
			}
		}
		out = append(out, text)
	}
	return strings.Join(out, " | ")
}

// tell checks that after two seconds all of them read the same story.
func (w *world) tell(id demes.ChatID, want string, all ...*party) {
	w.t.Helper()
	time.Sleep(2 * time.Second)
	for _, p := range all {
		if got := p.story(id); got != want {
			w.t.Fatalf("%s reads\n\t%s, want\n\t%s\n%s", p.name, got, want, w)
		}
	}
}

// secondDevice gives a person another device, and waits until it is in the chat.
func (w *world) secondDevice(of *party, id demes.ChatID) *party {
	w.t.Helper()
	p := w.enrol(of, of.name+"'s laptop")
	p.store = p.config.Store.(*journaltest.MemoryStore)
	w.until(p.name+" is in the chat", func() bool { return p.phase(id) == demes.PhaseLive && p.chat(id).History == nil })
	return p
}

// phase is empty if the party does not have the chat.
func (p *party) phase(id demes.ChatID) demes.Phase {
	v, _ := p.Chat(p.w.t.Context(), id)
	return v.Phase
}

func (p *party) lists(id demes.ChatID, d demes.DeviceID) bool {
	return slices.ContainsFunc(p.chat(id).Members, func(m demes.MemberView) bool { return m.Device == d.String() })
}

// comesBy lets a party join with a new link for one device.
func (p *party) comesBy(inviter *party, id demes.ChatID, history bool) {
	p.w.t.Helper()
	if history {
		inviter.ok(inviter.SetSettings(p.w.t.Context(), id, demes.SettingsChange{History: &history}))
	}
	link, _, err := inviter.Invite(p.w.t.Context(), id, 1, 0)
	inviter.ok(err)
	if v := p.join(link, ""); v.State != demes.JoinJoined {
		p.w.t.Fatalf("%s did not join: %+v, %v", p.name, v, v.Problem)
	}
}

// forgetsRoster restarts a party with what a release has stored that did not keep former devices.
func (p *party) forgetsRoster(id demes.ChatID) {
	p.close()
	p.store.Reopen()
	saved, err := p.store.Load(id)
	p.ok(err)
	batch := &journal.Batch{Chat: id}
	for name := range saved.Values {
		if strings.HasPrefix(name.String(), "roster") {
			batch.Put = append(batch.Put, journal.Put{Key: name})
		}
	}
	p.ok(p.store.Commit([]*journal.Batch{batch}))
	p.open()
}

func TestWhatARevokedDeviceWroteStaysThePersons(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		laptop := w.secondDevice(bo, id)
		first, second := laptop.writes(id, "at 7"), bo.writes(id, "by bus")
		time.Sleep(time.Second)
		want := "Bo: at 9 (edited) 👍1 | Bo: by train (edited)"
		if strings.HasPrefix(ann.story(id), "Bo: by bus") {
			want = "Bo: by train (edited) | Bo: at 9 (edited) 👍1"
		}
		bo.ok(bo.EditMessage(ctx, id, first, "at 9"))
		laptop.ok(laptop.EditMessage(ctx, id, second, "by train"))
		bo.ok(bo.React(ctx, id, first, "👍", true))
		laptop.ok(laptop.React(ctx, id, first, "👍", true))
		w.tell(id, want, ann, bo, laptop)

		lost := laptop.device()
		laptop.close()
		bo.ok(bo.RevokeDevice(ctx, lost))
		w.until("the laptop is out", func() bool { return !ann.lists(id, lost) && !bo.lists(id, lost) })
		cy := w.add("Cy")
		cy.comesBy(ann, id, true)
		ann.restart()
		bo.forgetsRoster(id)
		w.tell(id, want, ann, bo, cy)

		v, err := bo.FindMessage(ctx, id, first)
		if err != nil || !v.Mine || v.Author.Account != bo.Describe().Account || !v.Reactions[0].Mine || bo.chat(id).Desk.Unread != 0 {
			t.Errorf("Bo has %d unread messages, and sees his own as %+v, %v", bo.chat(id).Desk.Unread, v, err)
		}
		if hits, err := cy.Search(ctx, demes.SearchQuery{From: v.Author.Account, Limit: 10}); err != nil || len(hits) != 2 {
			t.Errorf("Cy finds %+v, %v by Bo's account, want both messages", hits, err)
		}
		file, err := cy.Transcript(ctx, id, transcript.Part{})
		cy.ok(err)
		for _, m := range file.Messages {
			if !m.Edited {
				t.Errorf("Cy's export has %q, without the edit", m.Text)
			}
		}
		if err := cy.DeleteMessage(ctx, id, first); err == nil {
			t.Error("Cy can delete Bo's message")
		}
		bo.ok(bo.Rename(ctx, "Bob"))
		bo.ok(bo.React(ctx, id, first, "👍", false))
		time.Sleep(10 * time.Second)
		want = strings.NewReplacer("Bo:", "Bob:", " 👍1", "").Replace(want)
		w.tell(id, want, ann, bo, cy)
		bo.ok(bo.DeleteMessage(ctx, id, first))
		w.tell(id, strings.Replace(want, "at 9 (edited)", "(deleted)", 1), ann, bo, cy)
	})
}

// marksOf is how far a party believes the person of an account to have the chat, and to have read it.
func (p *party) marksOf(id demes.ChatID, account string) (held, read uint64) {
	for _, m := range p.chat(id).Members {
		if m.Account == account {
			held, read = max(held, m.Held), max(read, m.Read)
		}
	}
	return held, read
}

func (p *party) wantUnread(id demes.ChatID, want int, when string) {
	p.w.t.Helper()
	if got := p.chat(id).Desk.Unread; got != want {
		p.w.t.Fatalf("%s, %s has %d unread messages, want %d\n%s", when, p.name, got, want, p.w)
	}
}

func TestWhatWasReadIsThePersons(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		account := bo.Describe().Account
		for _, text := range []string{"one", "two", "three", "four"} {
			ann.say(id, text)
		}
		w.settled(id, 4, all...)
		bo.ok(bo.MarkRead(ctx, id, 1))
		laptop := w.secondDevice(bo, id)
		laptop.wantUnread(id, 3, "when it is new")

		time.Sleep(3 * time.Second)
		ann.kill() // with the host
		time.Sleep(10 * time.Second)
		laptop.ok(laptop.MarkRead(ctx, id, 2))
		time.Sleep(time.Second)
		bo.wantUnread(id, 2, "without a host")
		bo.close()
		laptop.ok(laptop.MarkRead(ctx, id, 3))
		ann.open()
		time.Sleep(20 * time.Second)
		laptop.close()
		ann.kill()
		ann.open()
		if held, read := ann.marksOf(id, account); held != 4 || read != 3 || ann.messages(id, 1)[0].HeldBy != 3 {
			t.Errorf("alone after a power cut, Ann believes that Bo has %d messages and has read %d, want 4 and 3", held, read)
		}
		bo.open()
		time.Sleep(20 * time.Second)
		bo.wantUnread(id, 1, "although the two devices did not meet")

		file := bo.exports()
		bo.kill()
		restored := w.imports(file, "Bo's new computer")
		w.shows(restored, id, "one", "two", "three", "four")
		restored.wantUnread(id, 1, "after a restore")
		if _, read := ann.marksOf(id, account); read != 3 {
			t.Errorf("after the restore, Ann believes that Bo has read %d messages, want 3", read)
		}
	})
}
