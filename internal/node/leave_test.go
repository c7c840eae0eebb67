package node_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/longtest"
)

// devicesOf counts the devices of an account that a party lists in a chat.
func (p *party) devicesOf(id demes.ChatID, account string) int {
	return len(slices.DeleteFunc(slices.Clone(p.chat(id).Members), func(m demes.MemberView) bool { return m.Account != account }))
}

// hasLeft waits until a party shows that it has left, and checks that it has not read the secret.
func (p *party) hasLeft(id demes.ChatID) {
	p.w.t.Helper()
	p.w.until(p.name+" has left", func() bool { return p.phase(id) == demes.PhaseLeft })
	time.Sleep(2 * time.Second)
	if _, err := p.SendMessage(p.w.t.Context(), id, "still here", nil, ""); err == nil || p.phase(id) != demes.PhaseLeft {
		p.w.t.Errorf("%s can still write, or is in the phase %s", p.name, p.phase(id))
	}
	if story := p.story(id); strings.Contains(story, "secret") {
		p.w.t.Errorf("%s has left, and reads %s", p.name, story)
	}
}

func TestAPersonLeavesAndReturnsWithAllDevices(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		account, yes := bo.Describe().Account, true
		ann.ok(ann.SetSettings(ctx, id, demes.SettingsChange{AdminsInvite: &yes}))
		online, offline := w.secondDevice(bo, id), w.secondDevice(bo, id)
		ann.say(id, "hello")
		w.tell(id, "Ann: hello", online, offline)
		file := bo.exports()

		offline.ok(offline.SetFaults(ctx, []demes.LinkFault{{Peer: "*", Cut: true}}))
		time.Sleep(15 * time.Second)
		offline.ok(offline.LeaveChat(ctx, id)) // must not count when the person is back
		bo.ok(bo.LeaveChat(ctx, id))
		w.until("all devices of Bo are out", func() bool { return ann.devicesOf(id, account) == 0 })
		ann.say(id, "secret")
		bo.hasLeft(id)
		online.hasLeft(id)
		offline.ok(offline.SetFaults(ctx, nil))
		restored := w.imports(file, "Bo's backup")
		time.Sleep(30 * time.Second)
		offline.restart()
		offline.hasLeft(id)
		if n := ann.devicesOf(id, account); n != 0 {
			t.Fatalf("%d devices of Bo are in the chat again", n)
		}
		restored.close()
		if file, err := online.Transcript(ctx, id, transcript.Part{Signed: true}); err != nil || len(file.Messages) != 1 || file.Messages[0].Text != "hello" {
			t.Errorf("the export of the chat that was left: %+v, %v", file, err)
		}

		online.comesBy(ann, id, false)
		w.until("all devices of Bo are back", func() bool { return bo.phase(id) == demes.PhaseLive && offline.phase(id) == demes.PhaseLive })
		offline.say(id, "back")
		w.tell(id, "Ann: hello | Bo: back", bo, online, offline)
		if n := ann.devicesOf(id, account); n != 3 {
			t.Errorf("Bo is back with %d devices, want 3", n)
		}
	})
}

func TestLeavingTakesAlongTheHostThatIsAway(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		account := ann.Describe().Account
		laptop, phone := w.secondDevice(ann, id), w.secondDevice(ann, id)
		time.Sleep(3 * time.Second)
		host, others := w.host(id, ann, bo)
		if host != ann {
			t.Fatalf("%s hosts, not Ann beside %s", host.name, others[0].name)
		}
		ann.kill()
		time.Sleep(10 * time.Second)
		laptop.ok(laptop.LeaveChat(ctx, id))
		time.Sleep(time.Second)
		bo.say(id, "secret")
		phone.hasLeft(id)
		w.until("all devices of Ann are out", func() bool { return bo.devicesOf(id, account) == 0 })
		ann.open()
		ann.hasLeft(id)
		laptop.hasLeft(id)
	})
}

func TestWhoComesBackSeesWhatTheOthersSee(t *testing.T) {
	longtest.Only(t)
	for _, removed := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w, ctx := newWorld(t), t.Context()
			id, all := w.group("Ann", "Bo", "Cy")
			ann, bo, cy := all[0], all[1], all[2]
			admin, _ := demes.ParseAccountID(cy.Describe().Account)
			ann.ok(ann.SetRole(ctx, id, admin, demes.RoleAdmin))
			meet, oops, spam, later := ann.writes(id, "at 6"), ann.writes(id, "oops"), ann.writes(id, "spam"), ann.writes(id, "by bus")
			sent, err := ann.SendPoll(ctx, id, demes.NewPoll{Question: "Lunch?", Options: []string{"yes", "no"}}, "")
			ann.ok(err)
			poll, _ := demes.ParseEventID(sent.ID)
			w.settled(id, 5, all...)
			ann.ok(ann.EditMessage(ctx, id, meet, "at 8"))
			bo.ok(bo.React(ctx, id, meet, "👍", true))
			bo.ok(bo.Choose(ctx, id, poll, demes.Choice{Text: "yes"}))
			ann.ok(ann.DeleteMessage(ctx, id, oops))
			w.tell(id, "Ann: at 8 (edited) 👍1 | Ann: (deleted) | Ann: spam | Ann: by bus | Ann: Lunch? [1 0]", all...)
			goes := func() {
				if removed {
					ann.ok(ann.RemoveMember(ctx, id, bo.device()))
				} else {
					bo.ok(bo.LeaveChat(ctx, id))
				}
				w.until("Bo is out", func() bool { return !ann.lists(id, bo.device()) && bo.phase(id) != demes.PhaseLive })
			}
			goes()
			if file, err := bo.Transcript(ctx, id, transcript.Part{}); err != nil || file.Messages[0].Text != "at 8" {
				t.Errorf("Bo's export: %+v, %v", file, err)
			}
			ann.ok(ann.EditMessage(ctx, id, later, "by train"))
			ann.ok(ann.Choose(ctx, id, poll, demes.Choice{Text: "no"}))
			cy.ok(cy.DeleteMessage(ctx, id, spam))
			time.Sleep(time.Second)
			cy.ok(cy.LeaveChat(ctx, id))
			w.until("Cy is out", func() bool { return !ann.lists(id, cy.device()) })

			likes := "👍1"
			if !removed { // first without the history
				bo.comesBy(ann, id, false)
				ann.ok(ann.React(ctx, id, meet, "👍", true))
				w.tell(id, "Ann: at 8 (edited) 👍2 | Ann: (deleted) | Ann: (deleted) | Ann: by bus | Ann: Lunch? [0 0]?", bo) // a stale result is not shown
				goes()
				likes = "👍2"
			}
			bo.comesBy(ann, id, true)
			if story := bo.story(id); !strings.HasPrefix(story, "Ann: at 8 (edited) "+likes+" | Ann: (deleted)") {
				t.Errorf("as soon as he is back, Bo reads %s", story)
			}
			want := "Ann: at 8 (edited) " + likes + " | Ann: (deleted) | Ann: (deleted) | Ann: by train (edited) | Ann: Lunch? [1 1]"
			w.tell(id, want, ann, bo)
			if hits, err := bo.Search(ctx, demes.SearchQuery{Text: "train", Limit: 10}); err != nil || len(hits) != 1 {
				t.Errorf("Bo finds %+v, %v", hits, err)
			}
			bo.restart()
			w.tell(id, want, bo)
		})
	}
}
