package node_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/storekey"
)

// guest is a person with a join that may have to wait.
type guest struct {
	*nodetest.Person
	t     *testing.T
	world *nodetest.World
	join  string
}

func follow(t *testing.T, w *nodetest.World, p *nodetest.Person, link string) guest {
	t.Helper()
	id, err := p.Join(t.Context(), link, "", "")
	if err != nil {
		t.Fatalf("%s follows a link: %v", p.Name, err)
	}
	return guest{p, t, w, id}
}

// after returns the join as it is some time later.
func (g guest) after(d time.Duration) demes.JoinView {
	g.t.Helper()
	time.Sleep(d)
	v, err := g.JoinStatus(g.t.Context(), g.join)
	if err != nil {
		g.t.Fatalf("the join of %s: %v", g.Name, err)
	}
	return v
}

func (g guest) reaches(state demes.JoinState) {
	g.t.Helper()
	g.world.Until("the join of "+g.Name+" is "+string(state), func() bool { return g.after(100*time.Millisecond).State == state })
}

func (g guest) restart() {
	g.Kill()
	g.Start()
}

// isOver fails unless nothing is left of the join, also after a restart.
func (g guest) isOver() {
	g.t.Helper()
	synctest.Wait()
	names, _ := g.Store.ValueNames()
	if slices.ContainsFunc(names, func(name storekey.Profile) bool { return strings.Contains(name.String(), g.join) }) {
		g.t.Errorf("%s still stores the join: %v", g.Name, names)
	}
	g.restart()
	if waiting := g.WaitingJoins(g.t.Context()); len(waiting) > 0 {
		g.t.Errorf("%s still lists %+v", g.Name, waiting)
	}
}

// absentInviter returns a chat of Ana alone, and a link to it. She is offline.
func absentInviter(t *testing.T) (w *nodetest.World, ana *nodetest.Person, chat demes.ChatID, link string) {
	w = nodetest.ForTest(t)
	ana = w.Add("Ana")
	chat = w.Group("Ducks", ana)
	link = ana.Link(chat)
	time.Sleep(time.Second)
	ana.Stop()
	return w, ana, chat, link
}

func TestAJoinWaitsAcrossRestarts(t *testing.T) {
	longtest.OrRace(t)
	for name, role := range map[string]func(*node.Config){"a person": func(*node.Config) {}, "a keeper": func(c *node.Config) { c.Keeper = true }} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, ana, _, link := absentInviter(t)
				dee := follow(t, w, w.Add("Dee", role), link)
				v := dee.after(10 * time.Minute)
				wantJoin(t, "nobody is online", v, demes.JoinConnecting, "Waiting for Ana.")
				if !v.Unanswered || v.Waits != "Ana" || v.InvitedBy != "Ana" || v.ExpiresAt == nil {
					t.Errorf("the join is %+v", v)
				}
				dee.restart()
				if again := follow(t, w, dee.Person, link); again.join != dee.join {
					t.Errorf("the same link makes the join %s beside %s", again.join, dee.join)
				}
				if waiting := dee.WaitingJoins(t.Context()); len(waiting) != 1 || waiting[0].Join != dee.join || waiting[0].Waits != "Ana" {
					t.Errorf("after a restart, the joins are %+v", waiting)
				}
				ana.Start()
				dee.reaches(demes.JoinJoined)
				dee.isOver()
			})
		})
	}
}

// absentVoters returns a chat of three in which only Ana is online, and a link to it.
func absentVoters(t *testing.T) (w *nodetest.World, ana, ben *nodetest.Person, chat demes.ChatID, link string) {
	w = nodetest.ForTest(t)
	ana, ben, cy := w.Add("Ana"), w.Add("Ben"), w.Add("Cy")
	chat = w.Group("Ducks", ana, ben, cy)
	link = ana.Link(chat)
	w.Settle(chat, ana.Say(chat, "before"), ana, ben, cy)
	ben.Kill()
	cy.Kill()
	time.Sleep(30 * time.Second)
	return w, ana, ben, chat, link
}

// The members add the guest while it is off. It reads what they wrote since, which only its stored key package allows.
func TestAnAdmittedJoinFinishesAfterARestart(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, ana, ben, chat, link := absentVoters(t)
		dee := follow(t, w, w.Add("Dee"), link)
		dee.reaches(demes.JoinWaiting)
		dee.restart()
		if v := dee.after(0); v.State != demes.JoinWaiting || v.Waits != "1 of Ben, Cy" && v.Waits != "1 of Cy, Ben" {
			t.Errorf("after a restart the join is %+v", v)
		}
		dee.Kill()
		ben.Start()
		w.Until("Dee is added", func() bool { return len(ben.View(chat).Members) == 4 })
		welcome := ana.Say(chat, "welcome")
		w.Settle(chat, welcome, ana, ben)
		dee.Start()
		dee.reaches(demes.JoinJoined)
		w.Settle(chat, welcome, dee.Person)
		if m, _ := dee.FindMessage(t.Context(), chat, welcome); m.Text != "welcome" {
			t.Errorf("Dee reads %+v", m)
		}
	})
}

func TestAGuestWhoCancelsAfterBeingAcceptedIsNotListed(t *testing.T) {
	for name, c := range map[string]struct{ knowsIt, triesAgain bool }{"for good": {true, false}, "and tries again": {true, true}, "before the answer": {}} {
		t.Run(name, func(t *testing.T) {
			longtest.OrRace(t)
			synctest.Test(t, func(t *testing.T) {
				w, ana, ben, chat, link := absentVoters(t)
				dee := follow(t, w, w.Add("Dee"), link)
				if c.knowsIt {
					dee.reaches(demes.JoinWaiting)
				} else if v := dee.after(1500 * time.Millisecond); v.State != demes.JoinConnecting {
					t.Fatalf("Ana no longer holds her answer: %+v", v)
				}
				if err := dee.CancelJoin(t.Context(), dee.join); err != nil {
					t.Fatal(err)
				}
				if c.knowsIt {
					dee.restart()
				}
				if waiting := dee.WaitingJoins(t.Context()); len(waiting) > 0 {
					t.Errorf("Dee still lists %+v", waiting)
				}
				want := 0
				if c.triesAgain {
					dee, want = follow(t, w, dee.Person, link), 1
				}
				ben.Start()
				time.Sleep(5 * time.Minute)
				chats, _ := dee.Chats(t.Context())
				if members := ana.View(chat).Members; len(members) != 3+want || len(chats) != want {
					t.Errorf("Ana lists %d members, and Dee has %d chats", len(members), len(chats))
				}
				dee.isOver()
			})
		})
	}
}

func TestWhoCancelsAReturnKeepsTheMessagesFromBefore(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, ana, ben, chat, link := absentVoters(t)
		ben.Start()
		dee := follow(t, w, w.Add("Dee"), link)
		dee.reaches(demes.JoinJoined)
		kept := ana.Say(chat, "kept")
		w.Settle(chat, kept, ana, ben, dee.Person)
		if err := dee.LeaveChat(t.Context(), chat); err != nil {
			t.Fatal(err)
		}
		w.Until("Dee is out", func() bool { return len(ana.View(chat).Members) == 3 })
		link = ana.Link(chat)
		time.Sleep(time.Minute)
		ben.Kill()
		time.Sleep(30 * time.Second)
		dee = follow(t, w, dee.Person, link)
		dee.reaches(demes.JoinWaiting)
		if err := dee.CancelJoin(t.Context(), dee.join); err != nil {
			t.Fatal(err)
		}
		ben.Start()
		time.Sleep(5 * time.Minute)
		m, err := dee.FindMessage(t.Context(), chat, kept)
		if members := ana.View(chat).Members; len(members) != 3 || m.Text != "kept" {
			t.Errorf("Ana lists %d members, and Dee reads %q: %v", len(members), m.Text, err)
		}
	})
}

func TestAWaitingJoinEnds(t *testing.T) {
	longtest.OrRace(t)
	for name, end := range map[string]func(t *testing.T, dee guest, ana *nodetest.Person, chat demes.ChatID){
		"when it is cancelled": func(t *testing.T, dee guest, ana *nodetest.Person, chat demes.ChatID) {
			if err := dee.CancelJoin(t.Context(), dee.join); err != nil {
				t.Fatal(err)
			}
			if err := dee.CancelJoin(t.Context(), dee.join); !errors.Is(err, &demes.Error{Code: demes.CodeUnknownJoin}) {
				t.Errorf("cancelled twice: %v", err)
			}
			ana.Start()
			time.Sleep(2 * time.Minute)
			if len(ana.View(chat).Members) != 1 {
				t.Error("Dee has joined all the same")
			}
		},
		"when the link has expired": func(t *testing.T, dee guest, _ *nodetest.Person, _ demes.ChatID) {
			dee.Kill()
			time.Sleep(7*24*time.Hour - 10*time.Minute)
			dee.Start()
			wantJoin(t, "shortly before", dee.after(5*time.Minute), demes.JoinConnecting, "Waiting for Ana.")
			wantJoin(t, "afterwards", dee.after(10*time.Minute), demes.JoinRefused, "expired before you could join")
		},
		"when the link was cancelled": func(t *testing.T, dee guest, ana *nodetest.Person, chat demes.ChatID) {
			dee.Kill()
			ana.Start()
			open, _ := ana.Invites(t.Context(), chat)
			if err := ana.CancelInvite(t.Context(), chat, open[0].ID); err != nil {
				t.Fatal(err)
			}
			dee.Start()
			dee.reaches(demes.JoinRefused)
		},
		"when another link has worked, and then the chat is deleted": func(t *testing.T, dee guest, ana *nodetest.Person, chat demes.ChatID) {
			ana.Start()
			dee.Enter(ana.Link(chat))
			wantJoin(t, "at once", dee.after(time.Second), demes.JoinJoined, "")
			if err := dee.DeleteChat(t.Context(), chat); err != nil {
				t.Fatal(err)
			}
		},
		"when the profile gets another account": func(t *testing.T, dee guest, _ *nodetest.Person, _ demes.ChatID) {
			words, _ := dee.world.Add("Eve").Words(t.Context())
			if _, err := dee.Restore(t.Context(), demes.RestoreFrom{Words: strings.Join(words, " ")}); err != nil {
				t.Fatal(err)
			}
			dee.restart()
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, ana, chat, link := absentInviter(t)
				dee := follow(t, w, w.Add("Dee"), link)
				dee.after(2 * time.Minute)
				end(t, dee, ana, chat)
				dee.isOver()
			})
		})
	}
}

func TestAKnockWaitsAcrossARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ana, dee := w.Add("Ana"), guest{Person: w.Add("Dee"), t: t, world: w}
		chat := ana.Lobby("Ducks")
		var err error
		if dee.join, err = dee.Join(t.Context(), "", ana.Describe().Addresses[0], ""); err != nil {
			t.Fatal(err)
		}
		code := dee.after(time.Second).Code
		dee.restart()
		if v := dee.after(0); v.State != demes.JoinKnocking || v.Code != code || code == "" {
			t.Errorf("after a restart the join is %+v, and its code was %q", v, code)
		}
		if err := ana.DecideKnock(t.Context(), chat, dee.DeviceID, true); err != nil {
			t.Fatal(err)
		}
		dee.reaches(demes.JoinJoined)
	})
}

func TestAGuestIsToldThatTheNetworksCannotConnect(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		w.ReportCuts()
		ana := w.Add("Ana")
		link := ana.Link(w.Group("Ducks", ana))
		ana.Cut()
		dee := follow(t, w, w.Add("Dee"), link)
		wantJoin(t, "Ana is cut off", dee.after(5*time.Minute), demes.JoinConnecting, "your networks cannot connect. Try another Wi-Fi, or ask whoever invited you to turn on the chat's mailbox")
		ana.Stop()
		wantJoin(t, "Ana is offline", dee.after(10*time.Minute), demes.JoinConnecting, "You will join as soon as a member is online")
		ana.Start()
		dee.reaches(demes.JoinJoined)
	})
}
