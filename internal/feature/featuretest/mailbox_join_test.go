package featuretest

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/nostr/nip01"
	"github.com/demes-chat/demes/internal/wire"
)

func TestAGuestIsInAfterTheInvitersNextVisitWithTheHistory(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		var link, join string
		var want []string
		w.visit(ann, func() {
			for i := range 40 {
				want = append(want, fmt.Sprint(i, strings.Repeat(" long", 2000)))
				ann.Say(w.chat, want[i])
			}
			link = w.invite(ann, 1)
		})
		w.visit(bo, func() { join = w.join(bo, link) })
		w.visit(bo, func() {
			v, err := bo.JoinStatus(ctx, join)
			if err != nil || !v.Mailbox || !v.Mailed || !strings.Contains(v.Problem.Detail, "when Ann next opens") {
				t.Errorf("the join is %+v, %v", v, err)
			}
		})
		w.visit(ann)
		time.Sleep(10 * day) // the link has expired
		w.visit(bo, w.sees(bo, want...), func() {
			if v := bo.View(w.chat); v.History != nil || v.Keys.Missing != nil || len(bo.WaitingJoins(ctx)) > 0 {
				t.Errorf("Bo still waits: %v, %v", v.History, v.Keys.Missing)
			}
		})
	})
}

func TestAGuestWithoutTheRightGetsNoHistory(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
		w.joinByMail(ann, bo)
		var link string
		w.visit(ann, w.says(ann, "Only for Bo"), func() {
			link = ann.Link(w.chat)
			w.must(ann.SetSettings(ctx, w.chat, demes.SettingsChange{History: new(false)}))
		})
		w.visit(cy, func() { w.join(cy, link) })
		w.visit(ann, w.says(ann, "For all"))
		w.visit(cy, w.sees(cy, "For all"), w.says(cy, "Thanks"))
		w.visit(bo, w.sees(bo, "Only for Bo", "For all", "Thanks"))
	})
}

func TestAGuestJoinsThroughAnInviterWithoutAVote(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
		w.joinByMail(ann, bo)
		var link string
		w.visit(bo, w.says(bo, "Hello"), func() { link = w.invite(bo, 1) })
		w.visit(cy, func() { w.join(cy, link) }, w.isTold(cy, "when Ann next opens DeMes. One member has to open it before the link expires"))
		w.visit(ann)
		w.visit(cy, w.sees(cy, "Hello"))
	})
}

// isTold checks what the only pending join or return of somebody says, once a relay has its request.
func (w *mailWorld) isTold(p *nodetest.Person, want string) func() {
	return func() {
		w.t.Helper()
		time.Sleep(4 * time.Second)
		all := append(p.WaitingJoins(ctx), p.Returns(ctx)...)
		if len(all) != 1 || all[0].Problem == nil {
			w.t.Fatalf("%s waits for %+v, want one join with a reason", p.Name, all)
		}
		if got := all[0].Problem.Detail; !strings.Contains(got, want) {
			w.t.Fatalf("%s is told %q, want %q", p.Name, got, want)
		}
	}
}

func TestAGuestIsToldOfACouncilThatHasGrownSinceTheLink(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy, di := w.person("Ann"), w.person("Bo"), w.person("Cy"), w.offline("Di")
		w.chat = w.Group("Ducks", ann, bo)
		w.turnOn(ann)
		time.Sleep(5 * time.Second)
		link := w.invite(bo, 2)
		w.join(cy, link)
		time.Sleep(20 * time.Minute) // the council grows, and the first keys are renewed
		w.Close()
		w.visit(di, func() { w.join(di, link) }, w.isTold(di, "next opens DeMes"))
		w.visit(bo)
		w.visit(di, w.isTold(di, "most of these members"))
		for range 3 {
			w.visit(ann)
			w.visit(bo)
		}
		w.visit(di, w.says(di, "Hello"))
		w.visit(bo, w.sees(bo, "Hello"))
	})
}

func without(all, some []nip01.Event) []nip01.Event {
	return slices.DeleteFunc(all, func(e nip01.Event) bool {
		return slices.ContainsFunc(some, func(other nip01.Event) bool { return other.ID == e.ID })
	})
}

func TestAnInviteAndItsFirstUseSettleInOneRound(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
		w.joinByMail(ann, bo)
		var link string
		w.visit(bo, func() { link = w.invite(bo, 1) })
		before := w.relays[0].Events()
		w.visit(cy, func() { w.join(cy, link) })
		request := without(w.relays[0].Events(), before)
		w.visit(bo)
		rest := without(w.relays[0].Events(), request)
		w.forget()
		w.relays[0].Store(rest...) // without the request, Ann learns of the guest only from Bo's commit
		w.visit(ann, func() {
			if members := ann.View(w.chat).Members; len(members) != 3 {
				t.Errorf("the chat has %v", members)
			}
		})
	})
}

func TestAGuestWhoseWelcomeHasExpiredGetsInWithKeys(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
		w.joinByMail(ann, bo)
		var link string
		w.visit(ann, func() { link = w.invite(ann, 1) })
		w.visit(cy, func() { w.join(cy, link) })
		w.visit(ann, w.says(ann, "Welcome"))
		w.visit(bo)
		time.Sleep(16 * day)
		w.forget()
		w.visit(ann, func() { time.Sleep(15 * time.Minute) }) // she renews her keys
		w.forget()                                            // her repeated welcome is lost too
		w.visit(cy, w.isTold(cy, "The link has expired"), func() { time.Sleep(5 * time.Minute) })
		w.visit(ann)
		w.visit(cy, w.sees(cy, "Welcome"), w.says(cy, "Thanks"))
		w.visit(ann, w.sees(ann, "Welcome", "Thanks"))
	})
}

func TestAMemberWithoutAHostRefusesALinkThatIsUsedUp(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy, di := w.founder("Ann"), w.offline("Bo"), w.offline("Cy"), w.offline("Di")
		w.joinByMail(ann, bo)
		var link string
		w.visit(ann, func() { link = w.invite(ann, 1) })
		w.visit(cy, func() { w.join(cy, link) })
		w.visit(ann)
		w.visit(di, func() { w.join(di, link) })
		w.visit(bo)
		w.visit(di, w.hasFailedJoins(di, 1))
	})
}

func TestACancelledLinkIsRefusedByMail(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		var link, join string
		w.visit(ann, func() {
			link = w.invite(ann, 1)
			open, err := ann.Invites(ctx, w.chat)
			w.must(err)
			w.must(ann.CancelInvite(ctx, w.chat, open[0].ID))
		})
		w.visit(bo, func() { join = w.join(bo, link) })
		w.visit(ann)
		w.visit(bo, func() {
			if v, err := bo.JoinStatus(ctx, join); err != nil || v.State != demes.JoinRefused {
				t.Errorf("the join is %+v, %v", v, err)
			}
		})
	})
}

func TestARepeatedRequestDoesNotBringBackWhoHasLeft(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		var link string
		w.visit(ann, func() { link = w.invite(ann, 10) })
		w.visit(bo, func() { w.join(bo, link) })
		request := w.relays[0].Events()
		w.visit(ann)
		w.visit(bo, func() { w.must(bo.LeaveChat(ctx, w.chat)) })
		w.visit(ann)
		w.forget()
		w.relays[0].Store(request...)
		w.visit(ann, func() {
			if members := ann.View(w.chat).Members; len(members) != 1 {
				t.Errorf("the chat has %v", members)
			}
		})
	})
}

func TestNoRelayIsContactedBeforeTheUserAgrees(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann := w.founder("Ann")
		var link string
		w.visit(ann, func() { link = w.invite(ann, 10) })
		quiet := func(what string, do func()) {
			t.Helper()
			before := w.relays[0].Stats().Dials
			do()
			time.Sleep(10 * time.Second)
			if now := w.relays[0].Stats(); now.Dials != before || now.Connections > 0 {
				t.Errorf("%s: a relay is contacted", what)
			}
		}
		bo := w.undecided("Bo")
		quiet("a link is opened", func() { w.join(bo, link) })
		w.visit(ann, func() { time.Sleep(30 * time.Second) })
		quiet("in a chat with a mailbox", func() {
			bo.Say(w.chat, "Hello")
			if _, err := bo.SetMailbox(ctx, w.chat, []string{w.relays[0].URL}); err == nil {
				t.Error("Bo has chosen a relay")
			}
			if all := bo.CheckRelays(ctx); len(all) != 3 || all[0].State != demes.RelayOff {
				t.Errorf("the relays are %v", all)
			}
		})
		w.agree(bo, true)
		time.Sleep(5 * time.Second)
		if !w.last(bo).Mailed {
			t.Error("after a yes, the message is not mailed")
		}
		quiet("after a no", func() { w.agree(bo, false); bo.Say(w.chat, "Bye") })
	})
}

func TestAHistoryAboveOneEnclosureArrivesByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		text := strings.Repeat("x", demes.MaxText)
		want := slices.Repeat([]string{text}, mailbox.MaxEnclosed/len(text)+1)
		w.visit(ann, func() {
			for range want {
				ann.Say(w.chat, text)
			}
		})
		w.joinByMail(ann, bo)
		w.visit(ann, w.says(ann, "Hello"), pause(time.Minute)) // the parts and their labels exceed two bursts at a public relay
		w.visit(bo, w.sees(bo, append(want, "Hello")...))
	})
}

func TestAFormerMemberWhoOpensTheOldLinkIsAnswered(t *testing.T) {
	longtest.OrRace(t)
	for _, how := range []string{"left", "removed"} {
		t.Run(how, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, bo := w.founder("Ann"), w.offline("Bo")
				var link, join string
				w.visit(ann, func() { link = w.invite(ann, 10) })
				w.visit(bo, func() { w.join(bo, link) })
				w.turns(1, ann, bo)
				want := demes.JoinJoined
				if how == "left" {
					w.visit(bo, func() { w.must(bo.LeaveChat(ctx, w.chat)) })
				} else {
					w.visit(ann, func() { w.must(ann.RemoveMember(ctx, w.chat, bo.DeviceID)) })
					want = demes.JoinRefused
				}
				w.visit(ann)
				w.visit(bo, func() { join = w.join(bo, link) })
				w.visit(ann)
				w.visit(bo, func() {
					if v, err := bo.JoinStatus(ctx, join); err != nil || v.State != want {
						t.Errorf("the join is %s (%v), want %s", v.State, err, want)
					}
				})
			})
		})
	}
}

func TestAGuestReadsAtOnceWhatWasWrittenWhileItWaited(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
		w.joinByMail(ann, bo)
		var link string
		w.visit(ann, func() { link = w.invite(ann, 1) })
		w.visit(cy, func() { w.join(cy, link) })
		w.visit(bo, w.says(bo, "Between"))
		w.visit(ann)
		w.visit(cy, w.sees(cy, "Between"))
	})
}

// slowJoins is a transport whose join requests time out, as those to an offline address do.
type slowJoins struct{ node.Transport }

func (slowJoins) Join(ctx context.Context, _ wire.Target, _ []byte) ([]byte, demes.DeviceID, error) {
	<-ctx.Done()
	return nil, demes.DeviceID{}, ctx.Err()
}

func withSlowJoins(c *node.Config) {
	open := c.OpenTransport
	c.OpenTransport = func(key ed25519.PrivateKey, handler node.Handler) (node.Transport, error) {
		transport, err := open(key, handler)
		return slowJoins{transport}, err
	}
}

func TestAGuestWhoQuitsAtOnceRemembersThatTheRequestWasInTime(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.Add("Bo", w.withRelays, withSlowJoins)
		w.agree(bo, true)
		var link string
		w.visit(ann, func() { link = w.invite(ann, 1) })
		w.join(bo, link)
		w.Until("the request is posted", func() bool { return bo.WaitingJoins(ctx)[0].Mailed })
		time.Sleep(time.Millisecond)
		bo.Stop()
		time.Sleep(10 * day)
		w.visit(bo, pause(3*time.Minute), func() {
			if failed := bo.FailedJoins(ctx); len(failed) > 0 {
				t.Errorf("Bo has given up: %+v", failed[0].Problem)
			}
		})
	})
}

// Adding people by name, or starting a club anew, makes an invite for each.
func TestTheOldestOfAHundredInvitesWorksByMail(t *testing.T) {
	longtest.Only(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		var oldest string
		w.visit(ann, func() {
			oldest = w.invite(ann, 1)
			for range 99 {
				time.Sleep(time.Second)
				w.invite(ann, 1)
			}
		})
		w.visit(bo, func() { w.join(bo, oldest) })
		w.visit(ann, w.says(ann, "Hello"))
		w.visit(bo, w.hasChats(bo, 1))
	})
}
