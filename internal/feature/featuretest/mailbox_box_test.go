package featuretest

import (
	"errors"
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

// authors returns the keys with which the notes were signed that a relay gets while something is done.
func (w *mailWorld) authors(do func()) map[string]bool {
	before, out := len(w.relays[0].Events()), map[string]bool{}
	do()
	for _, note := range w.relays[0].Events()[before:] {
		out[note.Author] = true
	}
	return out
}

func TestABoxGetsNewKeysEachWeekAndAfterARemoval(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
		w.joinByMail(ann, bo)
		w.joinByMail(ann, cy)
		used := map[string]bool{}
		fresh := func(when, text string) {
			t.Helper()
			authors := w.authors(func() { w.visit(ann, w.says(ann, text)) })
			for author := range authors {
				if used[author] || len(authors) != 1 {
					t.Errorf("%s, letters are signed by %v, and before by %v", when, authors, used)
				}
			}
			maps.Copy(used, authors)
		}
		fresh("at first", "One")
		time.Sleep(7 * day)
		fresh("a week later", "Two")
		w.visit(ann, func() { w.must(ann.RemoveMember(ctx, w.chat, cy.DeviceID)) })
		fresh("after a removal", "Three")
		w.visit(bo, w.sees(bo, "One", "Two", "Three"))
		w.visit(cy, w.sees(cy, "One", "Two"), func() {
			if v := cy.View(w.chat); v.Phase != demes.PhaseRemoved || v.Mailbox {
				t.Errorf("Cy is %s, and has a mailbox: %v", v.Phase, v.Mailbox)
			}
		})
	})
}

func TestWhoMissedANewSecretForAMonthFindsIt(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
		w.joinByMail(ann, bo)
		w.joinByMail(ann, cy)
		w.visit(ann, func() { w.must(ann.RemoveMember(ctx, w.chat, cy.DeviceID)) }, w.says(ann, "One"))
		time.Sleep(35 * day)
		w.visit(bo, w.sees(bo))
		w.visit(ann)
		w.visit(bo, w.sees(bo, "One"))
	})
}

func TestAMemberWhoIsAwayFollowsTheMailboxToOtherRelays(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.joinByMail(ann, bo)
		own := w.network.Add("wss://own.example")
		w.visit(ann, func() { w.turnOn(ann, " HTTPS://Own.Example/ "); time.Sleep(5 * time.Second) }, w.says(ann, "Moved"))
		w.visit(bo, w.sees(bo, "Moved"), func() {
			if v, err := bo.Mailbox(ctx, w.chat); err != nil || len(v.Relays) != 1 || v.Relays[0].URL != own.URL || v.Relays[0].State != demes.RelayReady {
				t.Errorf("Bo has %v, %v", v, err)
			}
		})
		w.setDown(true)
		w.visit(bo, w.says(bo, "Here"))
		w.visit(ann, w.sees(ann, "Moved", "Here"))
	})
}

// contacts returns how often the relays were dialled, and how many connections they have.
func (w *mailWorld) contacts() (dials, open int) {
	for _, relay := range w.relays {
		stats := relay.Stats()
		dials, open = dials+stats.Dials, open+stats.Connections
	}
	return dials, open
}

// turnedOff returns the founder and a guest of a chat whose members have never met, and know that its mailbox is off.
func (w *mailWorld) turnedOff(add func(name string) *nodetest.Person, others ...*nodetest.Person) (ann, bo *nodetest.Person) {
	ann, bo = w.founder("Ann"), add("Bo")
	bo.Kill()
	guests := append(others, bo)
	for _, p := range guests {
		w.joinByMail(ann, p)
	}
	w.visit(ann, w.says(ann, "Before"), func() { w.must(ann.DeleteMailbox(ctx, w.chat)) })
	for _, p := range guests {
		w.visit(p, w.sees(p, "Before"), w.hasRelays(p, 0))
	}
	return ann, bo
}

// onEachKind runs a test with an installed guest, and with a browser.
func onEachKind(t *testing.T, test func(w *mailWorld, add func(name string) *nodetest.Person)) {
	t.Run("installed", func(t *testing.T) { inMailWorld(t, func(w *mailWorld) { test(w, w.person) }) })
	t.Run("browser", func(t *testing.T) { inMailWorld(t, func(w *mailWorld) { test(w, w.browser) }) })
}

func TestNoRelayIsContactedOnceAMailboxIsOff(t *testing.T) {
	onEachKind(t, func(w *mailWorld, add func(string) *nodetest.Person) {
		ann, bo := w.turnedOff(add)
		before, _ := w.contacts()
		wantNone := func() {
			if dials, open := w.contacts(); dials != before || open != 0 {
				w.t.Errorf("the relays were dialled %d times, and have %d connections", dials-before, open)
			}
		}
		for _, p := range []*nodetest.Person{ann, bo} {
			w.visit(p, w.says(p, "After"), pause(time.Minute), wantNone, pause(25*time.Hour), wantNone)
		}
		time.Sleep(40 * day)
		w.visit(ann, wantNone)
		w.visit(bo, wantNone)
	})
}

func TestAMailboxIsOnAgainAfterAMeetingOrANewLink(t *testing.T) {
	onEachKind(t, func(w *mailWorld, add func(string) *nodetest.Person) {
		cy := w.offline("Cy")
		ann, bo := w.turnedOff(add, cy)
		w.visit(ann, func() { w.turnOn(ann) }, w.says(ann, "One"), pause(10*time.Second), func() {
			if w.last(ann).Mailed {
				w.t.Error("a message counts as mailed, although nobody reads the mailbox")
			}
		})
		w.visit(cy, w.hasRelays(cy, 0))

		var link string
		w.visit(cy, func() {
			w.visit(ann, pause(time.Minute), func() { link = w.invite(ann, 1) })
		}, w.sees(cy, "Before", "One"), w.hasRelays(cy, len(w.relays)))

		w.visit(bo, w.hasRelays(bo, 0), func() { w.join(bo, link) })
		w.visitInTurn(2, ann, bo)
		w.visit(bo, w.sees(bo, "Before", "One"), w.says(bo, "Two"))
		w.visitInTurn(2, ann, bo)
		w.visit(cy, w.sees(cy, "Before", "One", "Two"))
	})
}

func TestOnlyAdminsChooseRelaysAndOnlyOnesThatWork(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.person("Ann"), w.person("Bo"), w.person("Cy")
		w.chat = w.Group("Ducks", ann, bo, cy)
		w.relays[1].SetFaults(relaytest.Faults{Drop: true})
		if _, err := bo.SetMailbox(ctx, w.chat, nil); !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) {
			t.Errorf("a member turns it on: %v", err)
		}
		for _, url := range []string{"ws://one.example", "wss://192.168.1.2", "not a relay", "wss:/one.example", w.relays[1].URL} {
			if _, err := ann.SetMailbox(ctx, w.chat, []string{url}); !errors.Is(err, &demes.Error{Code: demes.CodeBadInput}) {
				t.Errorf("%s: %v", url, err)
			}
		}
		if _, err := ann.SetMailbox(ctx, w.chat, []string{"wss://mistyped.example"}); !errors.Is(err, &demes.Error{Code: demes.CodeUnreachable}) {
			t.Errorf("a relay that does not answer: %v", err)
		}
		if v, err := ann.SetMailbox(ctx, w.chat, nil); err != nil || len(v.Relays) != 2 {
			t.Errorf("of the suggested relays, the chat got %v, %v", v.Relays, err)
		}
		w.Until("Bo has the mailbox", func() bool { return bo.View(w.chat).Mailbox })
		if err := bo.DeleteMailbox(ctx, w.chat); !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) {
			t.Errorf("a member turns it off: %v", err)
		}
	})
}

func TestACopyWaitsForAMembersWordByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.joinByMail(ann, bo)
		bo.Config.Mail.CopyID = "first copy"
		w.visit(bo, w.says(bo, "From a new computer"))
		w.visit(bo)
		w.visit(ann, w.sees(ann))
		w.visit(bo)
		w.visit(ann, w.sees(ann, "From a new computer"))
	})
}

func TestAMailboxHasAsManyRelaysAsMayBe(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann := w.person("Ann")
		w.chat = ann.Found("Ducks")
		var urls []string
		for i := range demes.MaxRelays + 1 {
			urls = append(urls, w.network.Add(fmt.Sprintf("wss://relay%d.example", i)).URL)
		}
		if _, err := ann.SetMailbox(ctx, w.chat, urls); !errors.Is(err, &demes.Error{Code: demes.CodeBadInput}) {
			t.Errorf("one too many: %v", err)
		}
		if v, err := ann.SetMailbox(ctx, w.chat, append(urls[1:], urls[1])); err != nil || len(v.Relays) != demes.MaxRelays {
			t.Errorf("the chat got %v, %v", v.Relays, err)
		}
	})
}

func TestWhoHasLeftContactsNoRelay(t *testing.T) {
	longtest.OrRace(t)
	for _, hostLeaves := range []bool{false, true} {
		t.Run(fmt.Sprint("the host: ", hostLeaves), func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				stays, leaves := w.founder("Ann"), w.offline("Bo")
				w.joinByMail(stays, leaves)
				if hostLeaves {
					stays, leaves = leaves, stays
				}
				w.visit(leaves, func() { w.must(leaves.LeaveChat(ctx, w.chat)) })
				w.visit(stays, func() {
					time.Sleep(10 * time.Second)
					if v := stays.View(w.chat); len(v.Members) != 1 || v.Host == nil {
						t.Errorf("the chat does not go on with one member\n%s", w)
					}
				})
				w.visit(leaves)
				before := w.relays[0].Stats().Dials
				w.visit(leaves)
				if w.relays[0].Stats().Dials != before {
					t.Error("a relay was dialled")
				}
			})
		})
	}
}

func TestOffAndOnAgainReachesWhoWasAway(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.joinByMail(ann, bo)
		w.visit(ann, func() {
			w.must(ann.DeleteMailbox(ctx, w.chat))
			time.Sleep(5 * time.Second)
			w.turnOn(ann)
		}, w.says(ann, "One"))
		w.visit(bo, w.sees(bo, "One"), w.says(bo, "Two"))
		w.visit(ann) // she says that he is no old copy, which the box cannot show for the time when it was off
		w.visit(bo)
		w.visit(ann, w.sees(ann, "One", "Two"))
	})
}

func TestAMailboxThatNobodyElseKnowsOfPromisesNothing(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.person("Ann"), w.person("Bo")
		w.chat = w.Group("Ducks", ann, bo)
		host, other := ann, bo
		if ann.View(w.chat).Host.Device != ann.View(w.chat).Me {
			host, other = bo, ann
		}
		other.Stop()
		w.turnOn(host)
		signs := func(text string, mailed bool) {
			t.Helper()
			host.Say(w.chat, text)
			time.Sleep(10 * time.Second)
			if v, err := host.Mailbox(ctx, w.chat); err != nil || w.last(host).Mailed != mailed || (v.Relays[0].State == demes.RelayReady) != mailed {
				t.Errorf("%s is mailed: %v; the relays are %v, %v", text, w.last(host).Mailed, v.Relays, err)
			}
		}
		signs("One", false)
		w.visit(other, w.sees(other, "One"))
		signs("Two", true)
	})
}
