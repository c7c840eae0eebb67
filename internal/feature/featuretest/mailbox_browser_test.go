package featuretest

import (
	"errors"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func inBrowser(c *node.Config) { c.Browser = true }

// browser starts the node of somebody who uses the browser app.
func (w *mailWorld) browser(name string) *nodetest.Person {
	p := w.Add(name, w.withRelays, inBrowser)
	w.agree(p, true)
	return p
}

// admit brings a guest in while the inviter is online.
func (w *mailWorld) admit(inviter, guest *nodetest.Person) {
	w.t.Helper()
	w.join(guest, w.invite(inviter, 1))
	time.Sleep(time.Minute)
	guest.View(w.chat)
}

// namesOf returns the sorted names of the members for which is holds, as somebody sees them.
func (w *mailWorld) namesOf(by *nodetest.Person, is func(demes.MemberView) bool) (names []string) {
	for _, m := range by.View(w.chat).Members {
		if is(m) {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return names
}

func (w *mailWorld) wantVoters(by *nodetest.Person, want ...string) {
	w.t.Helper()
	if got := w.namesOf(by, func(m demes.MemberView) bool { return m.Council }); !slices.Equal(got, want) {
		w.t.Fatalf("%s sees the voters %v, want %v\n%s", by.Name, got, want, w)
	}
}

func TestABrowserVotesOnlyWhileNoInstalledDeviceCan(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, web, cy := w.person("Ann"), w.person("Bo"), w.browser("Web"), w.person("Cy")
		w.found(ann)
		w.admit(ann, web)
		w.wantVoters(ann, "Ann")
		w.admit(ann, bo)
		w.wantVoters(ann, "Ann")
		w.admit(ann, cy)
		for _, p := range []*nodetest.Person{ann, web, cy} {
			w.wantVoters(p, "Ann", "Bo", "Cy")
			if got := w.namesOf(p, func(m demes.MemberView) bool { return m.Browser }); !slices.Equal(got, []string{"Web"}) {
				t.Errorf("%s sees that %v use a browser", p.Name, got)
			}
		}
		if can := web.Describe().Capabilities; !slices.Equal(can, []demes.Capability{demes.CanCall, demes.CanImport}) || !slices.Contains(ann.Describe().Capabilities, demes.CanCall) {
			t.Errorf("the browser can %v, and the installed node %v", web.Describe().Capabilities, ann.Describe().Capabilities)
		}
	})
}

func TestABrowserRefusesALinkWithoutAMailboxAtOnce(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, web := w.person("Ann"), w.browser("Web")
		w.chat = ann.Found("Ducks")
		if _, err := web.Join(ctx, w.invite(ann, 1), "", ""); !errors.Is(err, &demes.Error{Code: demes.CodeUnreachable}) {
			t.Errorf("the join begins: %v", err)
		}
	})
}

// found makes a chat with a mailbox, whose founder stays online.
func (w *mailWorld) found(p *nodetest.Person) {
	w.chat = p.Found("Ducks")
	w.turnOn(p)
}

func (w *mailWorld) wantHost(want string, people ...*nodetest.Person) {
	w.t.Helper()
	for _, p := range people {
		w.wantVoters(p, want)
	}
	if host := w.Person(want).View(w.chat).Host; host == nil || host.Name != want {
		w.t.Fatalf("%s sees the host %v\n%s", want, host, w)
	}
}

func TestABrowserPassesItsOnlyVoteToAnInstalledGuest(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		web, tab, ann, bo := w.browser("Web"), w.browser("Tab"), w.person("Ann"), w.person("Bo")
		w.found(web)
		w.admit(web, tab)
		w.wantHost("Web", web, tab)
		w.admit(web, ann)
		w.wantHost("Web", web, tab, ann) // she may be passing by
		w.Close()
		time.Sleep(day)
		for _, p := range []*nodetest.Person{web, tab, ann, bo} {
			p.Start()
		}
		time.Sleep(5 * time.Second)
		ann.Say(w.chat, "Back")
		time.Sleep(time.Minute)
		w.wantHost("Ann", web, tab, ann)
		w.admit(web, bo) // with the link of a device that has no vote
		web.Say(w.chat, "Hello")
		time.Sleep(time.Minute)
		for _, p := range []*nodetest.Person{web, tab, ann, bo} {
			w.sees(p, "Back", "Hello")()
		}
	})
}

// The handover begins when the browser reads the guest's first letter of the next day. One of the two is killed before, during or after it.
func TestPassingTheVoteSurvivesKills(t *testing.T) {
	longtest.OrRace(t)
	for step := range 8 {
		t.Run(strconv.Itoa(step), func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				web, ann := w.browser("Web"), w.person("Ann")
				w.found(web)
				w.admit(web, ann)
				w.Close()
				time.Sleep(day)
				web.Start()
				ann.Start()
				ann.Say(w.chat, "Back")
				time.Sleep(time.Duration(step/2) * 2 * time.Second)
				first := []*nodetest.Person{web, ann}[step%2]
				first.Kill()
				time.Sleep(10 * time.Second)
				w.Close()
				for range 5 {
					w.visit(web)
					w.visit(ann)
				}
				web.Start()
				ann.Start()
				time.Sleep(5 * time.Second)
				web.Say(w.chat, "One")
				time.Sleep(time.Minute)
				w.wantHost("Ann", web, ann)
				if w.last(web).Position == nil {
					t.Errorf("the message does not settle\n%s", w)
				}
			})
		})
	}
}

func TestALeaderByMailReplacesABrowserByAnInstalledDevice(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, web, cy := w.person("Ann"), w.person("Bo"), w.browser("Web"), w.offline("Cy")
		w.found(ann)
		w.admit(ann, web)
		w.admit(ann, bo)
		di := w.person("Di")
		w.admit(ann, di)
		w.must(di.LeaveChat(ctx, w.chat)) // only the browser can take her seat
		time.Sleep(time.Minute)
		w.wantVoters(ann, "Ann", "Bo", "Web")
		link := w.invite(ann, 1)
		time.Sleep(25 * time.Minute)
		w.Close()
		w.visit(cy, func() { w.join(cy, link) })
		w.takeTurns(func(p *nodetest.Person) bool {
			return p == ann && slices.Equal(w.namesOf(p, func(m demes.MemberView) bool { return m.Council }), []string{"Ann", "Bo", "Cy"})
		}, ann, bo, cy, web)
	})
}

func TestABrowserThatReturnsByMailIsMarkedAtOnce(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.founder("Ann"), w.offline("Bo")
		w.joinByMail(ann, bo)
		web := w.restored("Bo's browser", w.backUp(bo))
		inBrowser(&web.Config)
		w.visit(web, func() { w.agree(web, true) }, w.explains(web, "when Ann next opens DeMes"))
		w.visit(ann, func() {
			time.Sleep(time.Minute)
			if got := w.namesOf(ann, func(m demes.MemberView) bool { return m.Browser }); !slices.Equal(got, []string{"Bo"}) {
				t.Errorf("Ann sees that %v use a browser", got)
			}
		})
	})
}
