package featuretest

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

func TestTwoWhoAreNeverOnlineTogetherReachOneHead(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.relays[0].SetDown(true)
		w.relays[2].SetDown(true)
		w.visit(ann, w.says(ann, "Before Bo came"))
		w.joinByMail(ann, bo)
		want := []string{"Before Bo came"}
		writes := func(p *nodetest.Person) func() {
			return func() {
				for i := range 100 {
					want = append(want, fmt.Sprint(p.Name, i))
					p.Say(w.chat, want[len(want)-1])
				}
			}
		}
		w.visit(bo, w.sees(bo, want...), writes(bo))
		var head demes.HeadView
		w.visit(ann, w.sees(ann, want...), writes(ann), func() { time.Sleep(time.Second); head = ann.View(w.chat).Head })
		w.visit(bo, w.sees(bo, want...), func() {
			if got := bo.View(w.chat).Head; got != head {
				t.Errorf("Bo is at %v, and Ann at %v", got, head)
			}
		})
	})
}

func TestTwoWhoCannotConnectSeeEachOthersMessages(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.person("Ann"), w.person("Bo")
		w.together(ann, bo)
		ann.Start()
		bo.Start()
		time.Sleep(5 * time.Second)
		bo.Cut() // for some seconds they still look connected
		var want []string
		for i := range 6 {
			from, to := []*nodetest.Person{ann, bo}[i%2], []*nodetest.Person{bo, ann}[i%2]
			want = append(want, fmt.Sprint("number ", i))
			from.Say(w.chat, want[i])
			time.Sleep(5 * time.Second)
			w.sees(to, want...)()
		}
	})
}

func TestMembersWhoAreTogetherPostNoMessages(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		people := []*nodetest.Person{w.person("Ann"), w.person("Bo"), w.person("Cy")}
		w.chat = w.Group("Ducks", people...)
		w.turnOn(people[0])
		time.Sleep(5 * time.Second)
		before := w.relays[0].Stats()
		for i := range 30 {
			people[i%3].Say(w.chat, strings.Repeat("long ", 3000))
			time.Sleep(time.Second)
		}
		time.Sleep(35 * time.Second)
		after := w.relays[0].Stats()
		if notes := after.Notes - before.Notes; notes == 0 || after.Bytes-before.Bytes > notes*2500 {
			t.Errorf("the relay got %d bytes in %d notes, want some that only name the last events", after.Bytes-before.Bytes, notes)
		}
	})
}

func TestSignsSayWhoHasAMessage(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.person("Ann"), w.person("Bo")
		w.together(ann, bo)
		host, other := w.hostFirst(ann, bo)
		shows := func(p *nodetest.Person, state demes.MessageState, mailed bool, heldBy int) func() {
			return func() {
				t.Helper()
				time.Sleep(time.Second)
				if m := w.last(p); m.State != state || m.Mailed != mailed || (m.HeldBy > 1) != (heldBy > 1) {
					t.Errorf("%s shows %q as %s, mailed %v, held by %d; want %s, %v, %d", p.Name, m.Text, m.State, m.Mailed, m.HeldBy, state, mailed, heldBy)
				}
			}
		}
		w.setDown(true)
		w.visit(other, w.says(other, "One"), shows(other, demes.StatePending, false, 1))
		w.setDown(false)
		w.visit(other, shows(other, demes.StateSent, true, 1))
		w.setDown(true)
		w.visit(other, shows(other, demes.StateSent, true, 1))
		w.setDown(false)
		w.visit(host, w.says(host, "Two"), func() { time.Sleep(2 * time.Second) }, shows(host, demes.StateSettled, true, 1))
		w.visit(other)
		w.visit(host, shows(host, demes.StateSettled, false, 2))
	})
}

func TestARelayThatRefusesHasNotTakenAMessage(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.person("Ann"), w.person("Bo")
		w.together(ann, bo)
		w.visit(bo, func() {
			for _, r := range w.relays {
				r.SetFaults(relaytest.Faults{Payment: true})
			}
			bo.Say(w.chat, "Hello")
			time.Sleep(10 * time.Second)
			v, err := bo.Mailbox(ctx, w.chat)
			if m := w.last(bo); err != nil || m.Mailed || m.State == demes.StateSent || v.Relays[0].State != demes.RelayRefused {
				t.Errorf("the message is %s, mailed %v; the relays are %v, %v", m.State, m.Mailed, v.Relays, err)
			}
		})
	})
}

func TestAnOrderlyStopPostsWhatWasJustWritten(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.person("Ann"), w.person("Bo")
		w.together(ann, bo)
		ann.Start()
		time.Sleep(time.Second)
		ann.Say(w.chat, "Good night")
		ann.Stop()
		w.visit(bo, w.sees(bo, "Good night"))
	})
}

func TestThreeVotersReadEachOtherWithoutAMajority(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.person("Ann"), w.person("Bo"), w.person("Cy")
		w.together(ann, bo, cy)
		w.visit(ann, w.says(ann, "A"))
		w.visit(bo, w.says(bo, "B"))
		w.visit(cy, w.sees(cy, "A", "B"), func() {
			time.Sleep(30 * time.Second)
			if offered := cy.View(w.chat).CanContinue; len(offered) > 0 {
				t.Errorf("Cy is offered to continue without %v, who write letters", offered)
			}
		})
		ann.Start()
		w.visit(bo, func() { time.Sleep(10 * time.Second) })
		ann.Kill()
		w.visit(cy, func() {
			if m := w.last(cy); m.State != demes.StateSettled {
				t.Errorf("after two have met, Cy shows %s", m.State)
			}
		})
	})
}

func TestLostLettersArePostedAgain(t *testing.T) {
	longtest.OrRace(t)
	t.Run("by their author's next visit", func(t *testing.T) {
		inMailWorld(t, func(w *mailWorld) {
			ann, bo := w.person("Ann"), w.person("Bo")
			w.together(ann, bo)
			w.visit(bo, w.says(bo, "One"))
			w.forget()
			w.visit(bo)
			w.visit(ann, w.sees(ann, "One"))
		})
	})
	t.Run("when the relays come back empty", func(t *testing.T) {
		inMailWorld(t, func(w *mailWorld) {
			ann, bo := w.person("Ann"), w.person("Bo")
			w.together(ann, bo)
			w.visit(bo, w.says(bo, "One"), func() {
				time.Sleep(10 * time.Second)
				w.setDown(true)
				w.forget()
				time.Sleep(time.Second)
				w.setDown(false)
				time.Sleep(time.Minute)
			})
			w.visit(ann, w.sees(ann, "One"))
		})
	})
	t.Run("when a reader finds a gap", func(t *testing.T) {
		inMailWorld(t, func(w *mailWorld) {
			ann, bo := w.person("Ann"), w.person("Bo")
			w.together(ann, bo)
			w.visit(bo, w.says(bo, "One"), func() { time.Sleep(3 * time.Second); w.forget() }, w.says(bo, "Two"))
			w.visit(ann, w.sees(ann))
			w.visit(bo)
			w.visit(ann, w.sees(ann, "One", "Two"))
		})
	})
	t.Run("before they expire", func(t *testing.T) {
		inMailWorld(t, func(w *mailWorld) {
			ann, bo := w.person("Ann"), w.person("Bo")
			w.together(ann, bo)
			w.visit(bo, w.says(bo, "One"))
			for range 5 {
				time.Sleep(5 * day)
				w.visit(bo)
			}
			w.visit(ann, w.sees(ann, "One"))
		})
	})
	t.Run("for somebody who was away for months", func(t *testing.T) {
		inMailWorld(t, func(w *mailWorld) {
			ann, bo := w.person("Ann"), w.person("Bo")
			w.together(ann, bo)
			time.Sleep(40 * day)
			w.visit(bo, w.says(bo, "One"))
			time.Sleep(40 * day)
			w.visit(ann, w.sees(ann))
			w.visit(bo)
			w.visit(ann, w.sees(ann, "One"))
		})
	})
}

func TestBadRelaysLoseAndAlterNothing(t *testing.T) {
	longtest.OrRace(t)
	for name, faults := range map[string][3]relaytest.Faults{
		"dropping, forging, cutting": {{Drop: true}, {Alter: true}, {Page: 1, Repeat: true, Forge: true}},
		"unpaid, silent, slow":       {{Payment: true}, {Silent: true}, {Delay: 200 * time.Millisecond}},
	} {
		t.Run(name, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, bo := w.person("Ann"), w.person("Bo")
				w.together(ann, bo)
				for i, r := range w.relays {
					r.SetFaults(faults[i])
				}
				linger := func() { time.Sleep(15 * time.Second) }
				w.visit(ann, w.says(ann, "One"), linger)
				w.visit(bo, linger, w.says(bo, "Two"))
				w.visit(ann, linger, w.sees(ann, "One", "Two"))
			})
		})
	}
}

func TestWithAllRelaysGoneAChatWorksOverLinks(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.person("Ann"), w.person("Bo")
		w.together(ann, bo)
		w.setDown(true)
		ann.Start()
		bo.Start()
		w.Settle(w.chat, bo.Say(w.chat, "Hello"), ann, bo)
	})
}

func TestRelaysLearnNoNamesIDsKeysOrTexts(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Annabelle"), w.offline("Bonifatius")
		w.joinByMail(ann, bo)
		w.visit(bo, w.says(bo, "The key is under the mat"))
		raw, err := json.Marshal(w.relays[0].Events())
		w.must(err)
		seen := string(raw)
		for _, note := range w.relays[0].Events() {
			content, err := base64.StdEncoding.DecodeString(note.Content)
			w.must(err)
			seen += string(content)
		}
		for _, id := range [][32]byte{w.chat, ann.DeviceID, bo.DeviceID, ann.AccountID, bo.AccountID} {
			if strings.Contains(seen, string(id[:8])) || strings.Contains(seen, fmt.Sprintf("%x", id[:8])) {
				t.Errorf("a relay sees the id %x", id)
			}
		}
		for _, text := range []string{"Annabelle", "Bonifatius", "Ducks", "under the mat"} {
			if strings.Contains(seen, text) || len(seen) < 20_000 {
				t.Errorf("a relay sees %q in %d bytes", text, len(seen))
			}
		}
	})
}

// A message that was sealed before a change of keys, and posted days after it, has no key any more. Its author encloses it.
func TestALateMessageIsReadableByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.joinByMail(ann, bo)
		w.visit(bo, func() { bo.Say(w.chat, "Late"); w.setDown(true) })
		w.setDown(false)
		w.joinByMail(ann, w.offline("Cy"))
		time.Sleep(2 * day)
		w.visit(ann)
		w.visit(bo)
		w.visit(ann, w.sees(ann, "Late"), func() {
			if missing := ann.View(w.chat).Keys.Missing; missing != nil {
				t.Errorf("Ann still waits for contents: %v", missing)
			}
		})
	})
}
