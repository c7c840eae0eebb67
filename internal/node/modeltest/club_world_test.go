package modeltest

import (
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/admission"
	"github.com/demes-chat/demes/internal/node/ops"
)

const (
	clubSize = 40
	// clubRounds is how many things the members of a full club begin.
	clubRounds = 5
)

// club is a family that grows by a poster with its lasting link (docs/testing.md#families).
type club struct {
	*familyWorld
	clubPlan
	poster  string
	founder *phone
	admins  []*phone // with the founder
	quiet   []*phone // who want only mentions
}

// clubPlan says how a club is set up.
type clubPlan struct {
	approval bool
	steady   steadyTime
}

// steadyTime says when a member that stays on gets the vote.
type steadyTime string

const (
	steadyNever        steadyTime = "never"
	steadyBeforePoster steadyTime = "before the poster"
	steadyAfterPoster  steadyTime = "after the poster"
)

// newClub returns when the poster is made, and no push is left.
func newClub(f *familyWorld, plan clubPlan) *club {
	f.tracef("the club: %+v", plan)
	f.partBytes = 0
	c := &club{familyWorld: f, clubPlan: plan, founder: f.phones[0]}
	c.addAdmin(f.phones[0])
	c.addAdmin(f.phones[1])
	if plan.steady == steadyBeforePoster {
		c.addSteadyHost()
	}
	c.makePoster(pick(f.world, c.admins))
	if plan.steady == steadyAfterPoster {
		c.addSteadyHost()
	}
	return c
}

// addAdmin has a phone's user approve all guests that it shows.
func (c *club) addAdmin(p *phone) {
	c.admins = append(c.admins, p)
	p.onOpen = append(p.onOpen, func() bool {
		for _, knock := range p.view().Knocks {
			guest := c.phones[slices.IndexFunc(c.phones, func(one *phone) bool { return one.id.String() == knock.Device })]
			c.did(p.visitor, "approves "+guest.name, p.DecideKnock(ctx, c.chat, guest.id, true))
		}
		return false
	})
}

func (c *club) makePoster(admin *phone) {
	c.visit(admin, func() {
		poster, err := admin.InviteLasting(ctx, c.chat, admission.LastingOptions{Approval: &c.approval})
		c.must(err)
		c.poster = poster.Link
	})
	c.followPushes()
}

// addSteadyHost has the founder invite a computer, and give it the vote. It is no phone, and stays on.
func (c *club) addSteadyHost() {
	owner := &person{name: "Door"}
	c.guests = append(c.guests, owner)
	door := c.addVisitor(owner)
	c.visit(c.founder, func() {
		link, _, err := c.founder.Invite(ctx, c.chat, 1, 0)
		c.must(err)
		_, err = door.Join(ctx, link, "", "")
		c.must(err)
		if !c.await(time.Minute, door.isMember) {
			c.fatalf("%s does not get in", door.name)
		}
		c.pass(glance)
		c.must(c.founder.SetSteadyHost(ctx, c.chat, door.id))
		if !c.await(time.Minute, func() bool { return votesIn(c.founder.view(), owner) && !votesIn(c.founder.view(), c.founder.owner) }) {
			c.fatalf("%s does not get the vote", door.name)
		}
	})
	c.followPushes()
}

// beginGuests has some people scan the poster, before anybody answers a push.
func (c *club) beginGuests(count int) undertaking {
	var joins []undertaking
	for range count {
		guest := c.addClubPhone()
		guest.link, guest.invitedAt = c.poster, time.Now()
		c.visit(guest, nil)
		joins = append(joins, c.enters(guest))
	}
	return allOf(joins...)
}

// fill has guests come in waves, and reports whether all are in.
func (c *club) fill(size int) bool {
	for len(c.phones) < size {
		if !c.finish(c.beginGuests(min(8+c.IntN(12), size-len(c.phones)))) {
			return false
		}
	}
	return true
}

// plainMembers returns the present phones whose users are no admins.
func (c *club) plainMembers() []*phone {
	return slices.DeleteFunc(c.present(), func(p *phone) bool { return slices.Contains(c.admins, p) })
}

// wantOnlyMentions sets a phone to mentions.
func (c *club) wantOnlyMentions(p *phone) {
	c.visit(p, func() { c.must(errorOf(p.SetDesk(ctx, c.chat, demes.DeskChange{Notify: new(demes.NotifyMentions)}))) })
	c.quiet = append(c.quiet, p)
}

// say has a running phone send a text that ends with some words.
func (c *club) say(author *phone, words string) *item {
	word := c.newWord()
	m, err := author.SendMessage(ctx, c.chat, word+" "+words, nil, word)
	c.must(err)
	c.tracef("    %s writes %s %s", author.name, word, words)
	return c.addItem(author.visitor, item{kind: kindText, chat: c.chat, id: m.ID, word: word})
}

// attentive returns the present phones that every text wakes.
func (c *club) attentive() []*phone {
	return slices.DeleteFunc(c.present(), func(p *phone) bool { return slices.Contains(c.quiet, p) })
}

func (c *club) beginText() undertaking {
	var text *item
	author := pick(c.world, c.present())
	c.visit(author, func() { text = c.say(author, "for the club") })
	return c.reaches(&text, c.attentive()...)
}

func (c *club) beginMention() undertaking {
	var text *item
	meant := pick(c.world, c.present())
	author := pick(c.world, slices.DeleteFunc(c.present(), func(p *phone) bool { return p == meant }))
	c.wantOnlyMentions(meant)
	c.visit(author, func() { text = c.say(author, "@"+nameIn(author.view(), meant)+" look") })
	return c.reaches(&text, append(c.attentive(), meant)...)
}

// nameIn returns the name under which a chat lists a phone, or "".
func nameIn(chat demes.ChatView, p *phone) string {
	for _, m := range chat.Members {
		if m.Device == p.id.String() {
			return m.Name
		}
	}
	return ""
}

func (c *club) beginMentionOfAll() undertaking {
	var text *item
	admin := pick(c.world, c.admins)
	c.wantOnlyMentions(pick(c.world, c.plainMembers()))
	c.visit(admin, func() { text = c.say(admin, "@all look") })
	return c.reaches(&text, c.present()...)
}

func (c *club) beginFirstMessage() undertaking { return c.beginPrivateChat(pick(c.world, c.present())) }

func (c *club) beginGuest() undertaking { return c.beginGuests(1) }

// beginExpulsion has a nuisance write, and an admin remove them with their messages. It is finished when any phone
// opens without both, and none was closed with the text. The admin then prints a new poster if the removal has ended the link.
func (c *club) beginExpulsion() undertaking {
	var text *item
	admin, nuisance := pick(c.world, c.admins), pick(c.world, c.plainMembers())
	c.visit(nuisance, func() { text = c.say(nuisance, "buy now") })
	c.visit(admin, func() {
		c.must(admin.Expel(ctx, c.chat, nuisance.id, ops.ExpelOptions{DeleteMessages: true, Everywhere: true}))
		c.tracef("    %s removes %s", admin.name, nuisance.name)
		c.exits[nuisance.owner] = exit{time.Now(), true}
	})
	showsText := map[*phone]bool{}
	for _, p := range c.present() {
		p.onOpen = append(p.onOpen, func() bool {
			_, showsText[p] = text.in(c.observe(p.visitor))
			return !nuisance.isListedIn(p.view()) && !showsText[p]
		})
	}
	return func() (*phone, string) {
		if at := slices.IndexFunc(c.phones, func(p *phone) bool { return showsText[p] }); at >= 0 {
			return c.phones[at], "the deletion of " + text.word
		}
		isGone, witness := false, pick(c.world, c.present())
		c.visit(witness, func() {
			_, isShown := text.in(c.observe(witness.visitor))
			isGone = !isShown && !nuisance.isListedIn(witness.view())
		})
		if !isGone {
			return witness, "the end of " + nuisance.name + " and their text"
		}
		c.makePoster(admin)
		return nil, ""
	}
}

// beginRole has an admin give a role. It is finished when the phone that gets it shows that at its next visit.
func (c *club) beginRole(by, to *phone, role demes.Role) undertaking {
	c.visit(by, func() {
		c.must(by.SetRole(ctx, c.chat, to.owner.account, role))
		c.tracef("    %s makes %s %s", by.name, to.name, role)
	})
	return func() (*phone, string) {
		c.visit(to, func() {})
		hasRole := func(m demes.MemberView) bool { return m.Device == to.id.String() && m.Role == role }
		if !slices.ContainsFunc(to.lastChats[c.chat].Members, hasRole) {
			return to, "the role of " + string(role)
		}
		return nil, ""
	}
}

func (c *club) beginNewAdmin() undertaking {
	by, to := pick(c.world, c.admins), pick(c.world, c.plainMembers())
	c.addAdmin(to)
	return c.beginRole(by, to, demes.RoleAdmin)
}

func (c *club) beginNewFounder() undertaking {
	old := c.founder
	c.founder = pick(c.world, slices.DeleteFunc(slices.Clone(c.admins), func(p *phone) bool { return p == old }))
	return c.beginRole(old, c.founder, demes.RoleFounder)
}

// liveAsClub ends at the first thing that stays unfinished.
func (f *familyWorld) liveAsClub() {
	c := newClub(f, clubPlan{approval: f.oneIn(2), steady: pick(f.world, []steadyTime{steadyNever, steadyBeforePoster, steadyAfterPoster})})
	if !c.fill(clubSize) {
		return
	}
	urn := []func() undertaking{
		c.beginText, c.beginMention, c.beginMentionOfAll, c.beginFirstMessage, c.beginGuest, c.beginExpulsion, c.beginNewAdmin, c.beginNewFounder,
	}
	c.Shuffle(len(urn), func(i, j int) { urn[i], urn[j] = urn[j], urn[i] })
	for _, begin := range append(urn[:clubRounds-1], c.beginGuest) {
		c.pass(time.Duration(1+c.IntN(60)) * time.Minute)
		if !c.finish(begin()) {
			return
		}
	}
}

func TestClubsFinishEverythingByPushes(t *testing.T) {
	playSeeds(t, []uint64{6}, func(t *testing.T, seed uint64) []string {
		return playFamily(t, seed, byPushOnly, (*familyWorld).liveAsClub)
	})
}
