package featuretest

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

const day = 24 * time.Hour

// mailWorld has real nodes and three relays, in virtual time.
type mailWorld struct {
	*nodetest.World
	t       *testing.T
	network *relaytest.Network
	relays  []*relaytest.Relay
	chat    demes.ChatID
}

func inMailWorld(t *testing.T, test func(w *mailWorld)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &mailWorld{World: nodetest.ForTest(t), t: t, network: relaytest.NewNetwork()}
		for _, name := range []string{"one", "two", "three"} {
			w.relays = append(w.relays, w.network.Add("wss://"+name+".example"))
		}
		test(w)
	})
}

func (w *mailWorld) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// undecided starts the node of somebody who has not answered the question.
func (w *mailWorld) undecided(name string) *nodetest.Person {
	return w.Add(name, w.withRelays)
}

func (w *mailWorld) withRelays(c *node.Config) {
	c.Mail = courier.Options{Possible: true, Client: nostr.Config{Dial: w.network.Dial}, Suggested: []string{w.relays[0].URL, w.relays[1].URL, w.relays[2].URL}}
}

// person starts the node of somebody who has agreed.
func (w *mailWorld) person(name string) *nodetest.Person {
	p := w.undecided(name)
	w.agree(p, true)
	return p
}

func (w *mailWorld) agree(p *nodetest.Person, yes bool) {
	w.must(p.ChangeNetworkSettings(ctx, demes.NetworkChange{Mailboxes: &yes}))
}

// together makes a chat with a mailbox while all are online. Then they lose power.
func (w *mailWorld) together(people ...*nodetest.Person) {
	w.chat = w.Group("Ducks", people...)
	w.turnOn(people[0])
	time.Sleep(5 * time.Second)
	w.Close()
}

func (w *mailWorld) turnOn(p *nodetest.Person, relays ...string) {
	w.t.Helper()
	_, err := p.SetMailbox(ctx, w.chat, relays)
	w.must(err)
}

// visit has somebody online for ten seconds, and do something in the middle. Then they close the lid.
func (w *mailWorld) visit(p *nodetest.Person, do ...func()) {
	p.Start()
	time.Sleep(5 * time.Second)
	for _, one := range do {
		one()
	}
	time.Sleep(5 * time.Second)
	p.Kill()
	time.Sleep(time.Hour)
}

func (w *mailWorld) says(p *nodetest.Person, text string) func() {
	return func() { p.Say(w.chat, text) }
}

// sees checks all texts that somebody is shown.
func (w *mailWorld) sees(p *nodetest.Person, want ...string) func() {
	return func() {
		w.t.Helper()
		var texts []string
		for _, m := range w.messages(p) {
			texts = append(texts, m.Text)
		}
		if !slices.Equal(texts, want) {
			w.t.Fatalf("%s sees %.300s, want %.300s\n%s", p.Name, fmt.Sprintf("%d: %q", len(texts), texts), fmt.Sprintf("%d: %q", len(want), want), w)
		}
	}
}

func (w *mailWorld) messages(p *nodetest.Person) (all []demes.MessageView) {
	w.t.Helper()
	for before := uint64(0); before != 1; {
		page, _, err := p.Messages(ctx, w.chat, 0, before, 500)
		w.must(err)
		all = append(page, all...)
		if len(page) == 0 || page[0].Position == nil {
			break
		}
		before = *page[0].Position
	}
	return all
}

func (w *mailWorld) last(p *nodetest.Person) demes.MessageView {
	all := w.messages(p)
	return all[len(all)-1]
}

// invite makes a link that shares the history.
func (w *mailWorld) invite(p *nodetest.Person, uses int) string {
	if !p.View(w.chat).Settings.History {
		_ = p.SetSettings(ctx, w.chat, demes.SettingsChange{History: new(true)}) // only an admin can
	}
	link, _, err := p.Invite(ctx, w.chat, uses, 0)
	w.must(err)
	return link
}

// joinByMail brings a guest in who is never online with the inviter. Both are offline.
func (w *mailWorld) joinByMail(inviter, guest *nodetest.Person) {
	w.t.Helper()
	var link string
	w.visit(inviter, func() { link = w.invite(inviter, 1) })
	w.visit(guest, func() { w.join(guest, link) })
	w.visit(inviter)
	w.visit(guest, func() { guest.View(w.chat) })
}

func (w *mailWorld) join(p *nodetest.Person, link string) string {
	id, err := p.Join(ctx, link, "", "")
	w.must(err)
	return id
}

// founder returns somebody who is alone in a chat with a mailbox, and offline.
func (w *mailWorld) founder(name string) *nodetest.Person {
	p := w.person(name)
	w.chat = p.Found("Ducks")
	w.turnOn(p)
	p.Kill()
	return p
}

func (w *mailWorld) offline(name string) *nodetest.Person {
	p := w.person(name)
	p.Kill()
	return p
}

func (w *mailWorld) setDown(down bool) {
	for _, r := range w.relays {
		r.SetDown(down)
	}
}

func (w *mailWorld) forget() {
	for _, r := range w.relays {
		r.Forget()
	}
}

// hostFirst returns the two people of a chat, the one with the vote first.
func (w *mailWorld) hostFirst(a, b *nodetest.Person) (host, other *nodetest.Person) {
	a.Start()
	defer a.Kill()
	if slices.ContainsFunc(a.View(w.chat).Members, func(m demes.MemberView) bool { return m.Council && m.Name == a.Name }) {
		return a, b
	}
	return b, a
}
