package modeltest

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/push/pushtest"
)

// familyWorld is a dense world of browsers around a server (docs/testing.md#families). A page is closed, except while
// its user begins something or answers a push.
//
//	family_deeds_test.go  what people begin, and when it is finished
//	family_seeds_test.go  the drawn families
//	family_table_test.go  the benchmark, whose people also look by themselves
type familyWorld struct {
	*denseWorld
	phones []*phone
	pushed chan *phone
	visits int
	home   demes.ChatID // the server's home chat
}

// manner is how a person uses a phone. Nobody does between 23 and 7 o'clock.
type manner struct {
	perDay  float64       // visits without a push
	answers float64       // the share of the pushes that lead to a visit
	after   time.Duration // the median delay of such a visit; 0: a minute, also at night
}

var byPushOnly = manner{answers: 1}

// phone is a browser with its user's plans.
type phone struct {
	*visitor
	manner
	choices         *rand.Rand
	subscription    *pushtest.Browser
	pushes          int       // since its last visit
	ownAt, answerAt time.Time // of its next visits; zero: none is planned
	isLost          bool
	lastChats       map[demes.ChatID]demes.ChatView // as it showed them when it was closed
	lastScreen      string
	onOpen          []func() (isDone bool) // what its user does as soon as that is possible
}

const (
	// phoneVisit is how long a page stays open after its user has looked at it.
	phoneVisit = 12 * time.Second
	// pushHorizon is within which time of a visit its pushes are sent. They may wait for the rate limit.
	pushHorizon = 6 * time.Minute
)

// newFamilyWorld returns when four people have subscribed, have agreed to the server for new chats, and are gone.
func newFamilyWorld(t *testing.T, seed uint64, habit manner, bugs planted.Bugs) *familyWorld {
	setup := mailSetup{hasServer: true, linksBrowsers: true, bySetupLink: true, joinsByMail: true}
	for _, name := range residentNames {
		setup.browser += fmt.Sprintf("%[1]s1 %[1]s2 %[1]s3 ", name)
	}
	f := &familyWorld{denseWorld: newDenseWorld(t, seed, setup, bugs), pushed: make(chan *phone, 1000)}
	f.home = f.chat
	f.pushes.Store(&pushtest.Service{T: t, Origin: "https://push.example"})
	for _, v := range f.visitors {
		f.addPhone(v, habit)
	}
	for range 2 { // each has then heard of the others
		for _, p := range f.phones {
			f.visit(p, nil)
		}
	}
	return f
}

func (f *familyWorld) addPhone(v *visitor, habit manner) *phone {
	p := &phone{visitor: v, manner: habit, choices: rand.New(rand.NewPCG(f.Uint64(), 0))}
	f.phones = append(f.phones, p)
	return p
}

// visit opens a page. Its user reads, follows its prompts, does what act says, and stays for as long as it asks.
func (f *familyWorld) visit(p *phone, act func()) {
	f.takePushes()
	f.visits++
	f.step++
	f.tracef("day %.3f: %s opens DeMes after %d pushes", f.today(), p.name, p.pushes)
	f.open(p.visitor)
	f.pass(glance)
	f.followPrompts(p)
	if act != nil {
		act()
	}
	if act == nil || f.oneIn(2) {
		f.pass(phoneVisit / 2)
		f.followPrompts(p)
		f.pass(phoneVisit / 2)
	}
	f.judgeKeepOpen(p.visitor)
	f.subscribe(p) // a removal replaces the key
	f.observe(p.visitor)
	f.tracef("    it shows %s", f.screenOf(p))
	if screen := f.screenOf(p); p.pushes > 0 && act == nil && screen == p.lastScreen && !f.isAwaitedByAnother(p) {
		f.flag(rulePush, p.visitor, "gets a push with nothing behind it")
	}
	f.shut(p)
}

// isAwaitedByAnother reports whether another phone was closed while it waited for a welcome, a history or keys in a
// chat of p. Posting those changes nothing on the screen.
func (f *familyWorld) isAwaitedByAnother(p *phone) bool {
	for id, own := range p.chats() {
		waits := func(other *phone) bool {
			chat, isIn := other.lastChats[id]
			awaitsWelcome := !isIn && other.isListedIn(own) && strings.Contains(other.lastScreen, "join of "+id.Short())
			return other != p && (awaitsWelcome || chat.History != nil || chat.Keys.State == demes.KeysLost)
		}
		if slices.ContainsFunc(f.present(), waits) {
			return true
		}
	}
	return false
}

// followPrompts does what the page offers, and what the user has waited to do.
func (f *familyWorld) followPrompts(p *phone) {
	f.answerPrompts(p.visitor)
	f.observe(p.visitor)
	for _, j := range slices.Concat(p.WaitingJoins(ctx), p.Returns(ctx)) {
		for _, other := range f.phones {
			if other.isLost && slices.Contains(j.AwaitedDevices, other.id.String()) {
				f.did(p.visitor, "revokes "+other.name, p.RevokeDevice(ctx, other.id))
				p.lastScreen = "" // that prompt was new
			}
		}
	}
	if home := p.ServerRequests().Home(); home != nil && home.Use == nil {
		f.must(p.ServerRequests().Answer(f.chatID(demes.ChatView{ID: home.Chat}, nil), true))
	}
	f.subscribe(p)
	p.onOpen = slices.DeleteFunc(p.onOpen, func(do func() bool) bool { return do() })
}

func (f *familyWorld) subscribe(p *phone) {
	view, err := p.Wake().Subscription()
	f.must(err)
	if view.Subscribed {
		return
	}
	p.subscription = f.pushes.Load().Subscribe(view.Key)
	p.subscription.Answer(func(w http.ResponseWriter, _ *http.Request) {
		f.pushed <- p
		w.WriteHeader(http.StatusCreated)
	})
	f.must(p.Wake().Subscribe(p.subscription.Endpoint, p.subscription.Key, p.subscription.Auth))
}

// screenOf describes all that a running page shows and a push may be about.
func (f *familyWorld) screenOf(p *phone) string {
	var lines []string
	for id, chat := range p.chats() {
		all, _ := p.messages(id) // none if it is out
		readable := len(slices.DeleteFunc(all, func(m demes.MessageView) bool { return !isReadable(m) }))
		var members []string
		for _, m := range chat.Members {
			members = append(members, m.Device[:2])
			if m.Role != demes.RoleMember { // a voter is woken to settle a role
				members = append(members, m.Device[:2]+":"+string(m.Role))
			}
		}
		slices.Sort(members)
		lines = append(lines, fmt.Sprintf("[%s %s %q: %s, %d invited, %d joining, %d removing, %d texts]",
			id.Short(), chat.Phase, chat.Title, strings.Join(members, " "), len(chat.Invited), len(chat.Joining), len(chat.Removing), readable))
	}
	for _, j := range slices.Concat(p.WaitingJoins(ctx), p.FailedJoins(ctx)) {
		lines = append(lines, fmt.Sprintf("[join of %.8s: %s]", j.Chat, j.State))
	}
	for _, j := range p.Returns(ctx) {
		lines = append(lines, fmt.Sprintf("[return to %.8s]", j.Chat))
	}
	slices.Sort(lines)
	return strings.Join(lines, " ")
}

// shut hides the page, which the phone freezes two seconds later.
func (f *familyWorld) shut(p *phone) {
	p.lastChats, p.lastScreen = p.chats(), f.screenOf(p)
	p.hide()
	limit, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	p.FlushMail(limit)
	<-limit.Done()
	p.kill()
	f.takePushes()
	p.planVisit()
}

// planVisit forgets the pushes, and draws the next visit that needs none.
func (p *phone) planVisit() {
	p.pushes, p.answerAt, p.ownAt = 0, time.Time{}, time.Time{}
	if p.perDay > 0 {
		p.ownAt = afterWakingHours(time.Duration(p.choices.ExpFloat64() / p.perDay * float64(16*time.Hour)))
	}
}

// reseed makes a user's further choices follow from a seed.
func (p *phone) reseed(seed uint64) {
	p.choices = rand.New(rand.NewPCG(seed, 0))
	p.planVisit()
}

// afterWakingHours returns the time at which a span of the hours from 7 to 23 has passed.
func afterWakingHours(span time.Duration) time.Time {
	for at := time.Now(); ; {
		midnight := at.Truncate(day)
		morning, night := midnight.Add(7*time.Hour), midnight.Add(23*time.Hour)
		if at.Before(morning) {
			at = morning
		}
		if at.Add(span).Before(night) {
			return at.Add(span)
		}
		span, at = span-max(0, night.Sub(at)), midnight.Add(day)
	}
}

func (f *familyWorld) takePushes() {
	for len(f.pushed) > 0 {
		f.takePush(<-f.pushed)
	}
}

func (f *familyWorld) takePush(p *phone) {
	f.tracef("    a push to %s", p.name)
	p.pushes++
	switch {
	case p.isLost || !p.answerAt.IsZero():
	case p.after == 0:
		p.answerAt = time.Now().Add(time.Minute)
	case p.choices.Float64() < p.answers:
		p.answerAt = afterWakingHours(time.Minute + time.Duration(float64(p.after)*math.Exp(p.choices.NormFloat64())))
	}
}

// nextVisit returns the phone that is opened next, and when. It returns nil if no visit is planned.
func (f *familyWorld) nextVisit() (first *phone, at time.Time) {
	for _, p := range f.phones {
		for _, planned := range []time.Time{p.ownAt, p.answerAt} {
			if !p.isLost && !planned.IsZero() && (first == nil || planned.Before(at)) {
				first, at = p, planned
			}
		}
	}
	return first, at
}

// awaitVisit lets time pass until the next visit, and returns its phone. It returns nil if no push leads to one.
func (f *familyWorld) awaitVisit() *phone {
	for horizon := time.Now().Add(pushHorizon); ; {
		p, at := f.nextVisit()
		if p == nil || at.After(horizon) {
			at = horizon
		}
		select {
		case pushed := <-f.pushed:
			f.takePush(pushed)
			continue
		case <-time.After(time.Until(at)):
		}
		p, at = f.nextVisit()
		if p != nil && at.After(time.Now()) {
			f.pass(time.Until(at))
		}
		return p
	}
}

// maxPushedVisits ends a family whose pushes cause each other. A club has four for each phone.
const maxPushedVisits = 40

// followPushes has people answer their pushes until there are none.
func (f *familyWorld) followPushes() {
	for range max(maxPushedVisits, 4*len(f.phones)) {
		p := f.awaitVisit()
		if p == nil {
			return
		}
		f.visit(p, nil)
	}
	f.flag(rulePush, f.phones[0].visitor, "has a family whose pushes do not end")
}
