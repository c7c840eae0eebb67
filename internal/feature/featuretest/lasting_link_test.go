package featuretest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/admission"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/wire"
)

func (w *mailWorld) poster(p *nodetest.Person, options admission.LastingOptions) string {
	w.t.Helper()
	link, err := p.InviteLasting(ctx, w.chat, options)
	w.must(err)
	return link.Link
}

// memberNamed returns somebody's device as a member sees it.
func (w *mailWorld) memberNamed(p *nodetest.Person, name string) (demes.DeviceID, demes.AccountID) {
	w.t.Helper()
	members := p.View(w.chat).Members
	at := slices.IndexFunc(members, func(m demes.MemberView) bool { return m.Name == name })
	if at < 0 {
		w.t.Fatalf("%s does not see %s", p.Name, name)
	}
	device, _ := demes.ParseDeviceID(members[at].Device)
	account, _ := demes.ParseAccountID(members[at].Account)
	return device, account
}

func (w *mailWorld) givesRole(p *nodetest.Person, name string, role demes.Role) func() {
	return func() {
		w.t.Helper()
		_, account := w.memberNamed(p, name)
		w.must(p.SetRole(ctx, w.chat, account, role))
	}
}

func (w *mailWorld) expels(p *nodetest.Person, name string) func() {
	return func() {
		w.t.Helper()
		device, _ := w.memberNamed(p, name)
		w.must(p.RemoveMember(ctx, w.chat, device))
	}
}

// isAskedAbout checks who waits for somebody's decision. The name of one who was removed ends with "!", and of one
// who was declined with "?".
func (w *mailWorld) isAskedAbout(p *nodetest.Person, want ...string) func() {
	return func() {
		w.t.Helper()
		var got []string
		for _, k := range p.View(w.chat).Knocks {
			got = append(got, k.Name+map[bool]string{true: "!"}[k.WasRemoved]+map[bool]string{true: "?"}[k.WasDeclined])
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			w.t.Fatalf("%s is asked about %q, want %q", p.Name, got, want)
		}
	}
}

func (w *mailWorld) decides(p *nodetest.Person, name string, admit bool) func() {
	return func() {
		w.t.Helper()
		knocks := p.View(w.chat).Knocks
		at := slices.IndexFunc(knocks, func(k demes.KnockView) bool { return k.Name == name })
		if at < 0 {
			w.t.Fatalf("%s is asked about %+v, want %s", p.Name, knocks, name)
		}
		device, _ := demes.ParseDeviceID(knocks[at].Device)
		w.must(p.DecideKnock(ctx, w.chat, device, admit))
	}
}

// wasRefused checks the reason that somebody's last failed join gives.
func (w *mailWorld) wasRefused(p *nodetest.Person, want string) func() {
	return func() {
		w.t.Helper()
		failed := p.FailedJoins(ctx)
		if len(failed) == 0 {
			w.t.Fatalf("%s is not refused, and waits for %+v", p.Name, p.WaitingJoins(ctx))
		}
		if got := failed[len(failed)-1].Problem.Detail; !strings.HasPrefix(got, want) {
			w.t.Fatalf("%s is told %q, want %q", p.Name, got, want)
		}
	}
}

func (w *mailWorld) asks(p *nodetest.Person, link string) func() {
	return func() { w.join(p, link) }
}

func TestAnyAdminDecidesOnTheGuestsOfThePosterByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy, di, ed := w.founder("Ann"), w.offline("Bo"), w.offline("Cy"), w.offline("Di"), w.offline("Ed")
		w.joinByMail(ann, bo)
		var link string
		w.visit(ann, w.says(ann, "Hello"), w.givesRole(ann, "Bo", demes.RoleAdmin), func() {
			time.Sleep(time.Second)
			link = w.poster(ann, admission.LastingOptions{})
		})
		time.Sleep(10 * day)
		for _, guest := range []*nodetest.Person{cy, di, ed} {
			w.visit(guest, w.asks(guest, link), w.isTold(guest, "An admin of the group has to let you in"))
		}
		w.visit(ann, w.isAskedAbout(ann, "Cy", "Di", "Ed"))
		w.visit(bo, w.decides(bo, "Cy", true), w.decides(bo, "Di", false), w.decides(bo, "Ed", true), w.isAskedAbout(bo), func() {
			if shown := w.poster(bo, admission.LastingOptions{}); shown != link {
				t.Errorf("Bo shows the link\n%s, want\n%s", shown, link)
			}
		})
		w.visit(ann, w.isAskedAbout(ann))
		w.visit(cy, w.sees(cy, "Hello"))
		w.visit(ed, w.sees(ed, "Hello"))
		w.visit(di, w.wasRefused(di, "An admin of the group did not let you in"))
	})
}

func TestWhoWasRemovedNeedsANewApprovalAndThePosterStays(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		var link string
		w.visit(ann, func() { link = w.poster(ann, admission.LastingOptions{}) })
		w.visit(bo, w.asks(bo, link))
		w.visit(ann, w.decides(ann, "Bo", true))
		w.visit(bo, w.says(bo, "Spam"))
		w.visit(ann, w.expels(ann, "Bo"))
		w.visit(ann, w.isAskedAbout(ann), func() { // the relays still have his first request
			if members := ann.View(w.chat).Members; len(members) != 1 {
				t.Fatalf("the members are %+v", members)
			}
		})
		w.visit(bo)
		w.visit(bo, w.asks(bo, link))
		w.visit(ann, w.isAskedAbout(ann, "Bo!"), w.decides(ann, "Bo", true))
		w.visit(bo, func() {
			if phase := bo.View(w.chat).Phase; phase != demes.PhaseLive {
				t.Errorf("Bo's chat is %s", phase)
			}
		})
	})
}

func TestWhoWasDeclinedAndAsksAgainOnlyWaitsAndIsRecognised(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
		w.joinByMail(ann, bo)
		var link string
		w.visit(ann, w.givesRole(ann, "Bo", demes.RoleAdmin), func() {
			time.Sleep(time.Second)
			link = w.poster(ann, admission.LastingOptions{})
		})
		w.visit(cy, w.asks(cy, link))
		w.visit(bo, w.isAskedAbout(bo, "Cy"), w.decides(bo, "Cy", false))
		w.visit(ann)
		w.visit(cy, w.wasRefused(cy, "An admin of the group did not let you in"), w.asks(cy, link), func() {
			if failed := cy.FailedJoins(ctx); len(failed) > 0 {
				t.Errorf("Cy waits, and is also told %+v", failed[0].Problem)
			}
		})
		w.visit(bo, w.isAskedAbout(bo, "Cy?"))
		w.visit(ann, w.isAskedAbout(ann, "Cy?"), w.decides(ann, "Cy", true))
		w.visit(cy, w.says(cy, "Hello"))
	})
}

func TestGuestsWhoWaitAreToldOfAReset(t *testing.T) {
	longtest.OrRace(t)
	for _, byMail := range []bool{false, true} {
		t.Run(fmt.Sprint("by mail: ", byMail), func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, bo, cy := w.person("Ann"), w.person("Bo"), w.person("Cy")
				w.chat = w.Group("Ducks", ann, bo)
				if byMail {
					w.turnOn(ann)
					cy.Cut()
				}
				w.givesRole(ann, "Bo", demes.RoleAdmin)()
				w.join(cy, w.poster(ann, admission.LastingOptions{}))
				time.Sleep(time.Hour)
				w.isAskedAbout(bo, "Cy")()
				w.poster(bo, admission.LastingOptions{Reset: true})
				time.Sleep(time.Minute)
				w.isAskedAbout(ann)()
				w.wasRefused(cy, "It was cancelled")()
			})
		})
	}
}

func TestAGuestWhoIsAwayIsToldOfAResetByAnAdminWithoutAVote(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.founder("Ann"), w.offline("Bo"), w.offline("Cy")
		w.joinByMail(ann, bo)
		var link string
		w.visit(ann, w.givesRole(ann, "Bo", demes.RoleAdmin), func() {
			time.Sleep(time.Second)
			link = w.poster(ann, admission.LastingOptions{})
		})
		w.visit(cy, w.asks(cy, link))
		w.visit(bo, w.isAskedAbout(bo, "Cy"), func() {
			w.poster(bo, admission.LastingOptions{Reset: true})
			time.Sleep(time.Minute)
		}, w.isAskedAbout(bo))
		w.visit(cy, w.wasRefused(cy, "It was cancelled"))
	})
}

func TestAGuestWhoCancelsIsNoLongerAskedAbout(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.person("Bo")
		ann.Start()
		ann.Cut()
		join := w.join(bo, w.poster(ann, admission.LastingOptions{}))
		time.Sleep(20 * time.Second)
		w.isAskedAbout(ann, "Bo")()
		w.must(bo.CancelJoin(ctx, join))
		time.Sleep(20 * time.Second)
		w.isAskedAbout(ann)()
	})
}

func TestAPosterWithoutApprovalGivesNoHistoryAndEndsWithARemoval(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, late := w.founder("Ann"), w.offline("Late")
		var link string
		w.visit(ann, w.says(ann, "Secret"), func() {
			w.must(ann.SetSettings(ctx, w.chat, demes.SettingsChange{History: new(true)}))
			link = w.poster(ann, admission.LastingOptions{Approval: new(false)})
		})
		var guests []*nodetest.Person
		for i := range 11 {
			guest := w.offline(fmt.Sprint("Guest ", i))
			w.visit(guest, w.asks(guest, link))
			guests = append(guests, guest)
		}
		w.visit(ann, w.says(ann, "Welcome"))
		w.visit(guests[10], w.sees(guests[10], "Welcome"))
		w.visit(ann, w.expels(ann, "Guest 0"))
		w.visit(late, w.asks(late, link))
		w.visit(ann)
		w.visit(late, w.wasRefused(late, "It was cancelled"))
	})
}

func TestResettingThePosterEndsTheOldOne(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		var old, link string
		w.visit(ann, func() { old = w.poster(ann, admission.LastingOptions{}) })
		w.visit(bo, w.asks(bo, old))
		w.visit(ann, w.isAskedAbout(ann, "Bo"), func() {
			_, err := ann.InviteLasting(ctx, w.chat, admission.LastingOptions{Approval: new(false)})
			if !errors.Is(err, &demes.Error{Code: demes.CodeBadInput}) {
				t.Errorf("a change of approval without a reset: %v", err)
			}
			for range 20 {
				w.poster(ann, admission.LastingOptions{Reset: true})
			}
		}, w.isAskedAbout(ann))
		w.visit(bo, w.wasRefused(bo, "It was cancelled"))
		w.visit(ann, func() { link = w.invite(ann, 1) }) // the boxes of the old posters do not crowd it out
		w.visit(bo, w.asks(bo, link))
		w.visit(ann)
		w.visit(bo, w.says(bo, "Hello"))
	})
}

func TestThePosterOutlivesItsMakerAndNamesNoAddress(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy := w.person("Ann"), w.person("Bo"), w.offline("Cy")
		w.chat = w.Group("Ducks", ann, bo)
		w.turnOn(ann)
		w.givesRole(ann, "Bo", demes.RoleAdmin)()
		time.Sleep(5 * time.Second)
		link := w.poster(ann, admission.LastingOptions{})
		read, err := wire.GetLink(link)
		w.must(err)
		if slices.ContainsFunc(read.GetContacts(), func(c *wire.Contact) bool { return len(c.GetAddresses()) > 0 }) {
			t.Errorf("the link names %v", read.GetContacts())
		}
		time.Sleep(5 * time.Second)
		w.must(ann.LeaveChat(ctx, w.chat))
		time.Sleep(time.Minute)
		w.Close()
		w.visit(cy, w.asks(cy, link))
		w.visit(bo, w.decides(bo, "Cy", true))
		w.visit(cy, w.says(cy, "Hello"))
	})
}

func TestAMemberPassesAGuestOfThePosterOnToTheAdminsOverLinks(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, cy, di := w.undecided("Ann"), w.undecided("Bo"), w.undecided("Cy"), w.undecided("Di")
		w.chat = w.Group("Ducks", ann, bo)
		if _, err := bo.LastingLink(ctx, w.chat); !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) {
			t.Errorf("a member asks for the link: %v", err)
		}
		link := w.poster(ann, admission.LastingOptions{})
		throughBo, err := wire.GetLink(link)
		w.must(err)
		ordinary, err := wire.GetLink(bo.Link(w.chat))
		w.must(err)
		throughBo.Contacts = ordinary.GetContacts()[:1]
		time.Sleep(time.Second)
		w.join(cy, wire.PutLink(throughBo))
		w.join(di, link)
		time.Sleep(3 * time.Minute)
		w.isAskedAbout(ann, "Cy", "Di")()
		w.isAskedAbout(bo)()
		w.decides(ann, "Cy", true)()
		w.decides(ann, "Di", false)()
		time.Sleep(2 * time.Minute)
		w.says(cy, "Hello")()
		w.wasRefused(di, "An admin of the group did not let you in")()
	})
}

func TestARefusedGuestIsToldTheOneReason(t *testing.T) {
	longtest.OrRace(t)
	ends := map[string]func(w *mailWorld, ann, bo *nodetest.Person, link string){
		"It was cancelled.": func(w *mailWorld, ann, _ *nodetest.Person, link string) {
			w.must(ann.CancelInvite(ctx, w.chat, ann.InviteID(link)))
		},
		"It was used as often as it allows.": func(w *mailWorld, _, _ *nodetest.Person, link string) { w.person("First").Enter(link) },
		"The device that made it is no longer in the chat.": func(w *mailWorld, _, bo *nodetest.Person, _ string) {
			w.must(bo.LeaveChat(ctx, w.chat))
		},
		"Only admins may invite to this chat now.": func(w *mailWorld, ann, _ *nodetest.Person, _ string) {
			w.must(ann.SetSettings(ctx, w.chat, demes.SettingsChange{AdminsInvite: new(true)}))
		},
		"It was valid until": func(*mailWorld, *nodetest.Person, *nodetest.Person, string) { time.Sleep(time.Hour) },
	}
	for want, end := range ends {
		for _, byMail := range []bool{false, true} {
			t.Run(fmt.Sprint(want, " by mail: ", byMail), func(t *testing.T) {
				inMailWorld(t, func(w *mailWorld) {
					ann, bo, cy := w.person("Ann"), w.person("Bo"), w.offline("Cy")
					w.chat = w.Group("Ducks", ann, bo)
					if byMail {
						w.turnOn(ann)
					}
					time.Sleep(5 * time.Second)
					link, _, err := bo.Invite(ctx, w.chat, 1, 30*time.Minute)
					w.must(err)
					time.Sleep(5 * time.Second)
					end(w, ann, bo, link)
					time.Sleep(time.Minute)
					ann.Kill()
					ann.Start()
					cy.Start()
					if byMail {
						cy.Cut()
					}
					w.join(cy, link)
					time.Sleep(3 * time.Minute)
					w.wasRefused(cy, want)()
				})
			})
		}
	}
}
