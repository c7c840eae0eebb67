package push

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// A server reads the boxes in which devices ask to join. It wakes the members who have to let one in, and then that
// device (spec/server.md#guests).

const (
	// maxGuests bounds the requests that a server remembers for one chat. The oldest is evicted.
	maxGuests = 256
	// guestTTL is for how long a request is remembered, in ms. A device that still waits then posts it again.
	guestTTL = 2 * session.LetterTTL
	// remindDelay is how long after a member's visit a guest whom it has not answered wakes it again, in ms.
	remindDelay = 2 * 60_000
	// welcomeDelay is how long after a guest's addition an open member has to post its welcome, in ms.
	welcomeDelay = 20_000
)

// Guest is a device that has asked to join by mail.
type Guest struct {
	Box       demes.Hash // the secret under which it has asked
	AnswerKey demes.Hash // of the key to which its answer is encrypted
	IsBrowser bool
	NeedsOwn  bool // the chat waits for another device of its person, so its user may have to revoke that

	NeedsApproval bool `json:",omitempty"` // the awaited members are the admins

	// The member who adds it may be one whom it does not believe. Another is then woken for the welcome.
	Welcomers []demes.DeviceID `json:",omitempty"` // those whom it believes; nil: one was woken
	WelcomeAt int64            `json:",omitempty"` // Unix ms; 0: it is no member yet

	AskedAt    int64 // Unix ms
	IsAnswered bool  `json:",omitempty"` // by a welcome or a refusal

	// A member who alone has the next step may close its page too soon. It is woken once more.
	Awaited  demes.DeviceID `json:",omitzero"`  // zero: there is none, or it was reminded
	RemindAt int64          `json:",omitempty"` // Unix ms; 0: it has not been open
}

// AddGuest records a valid request, and wakes some members on behalf of a person.
func (p *Pushes) AddGuest(d demes.DeviceID, g Guest, awaited []demes.DeviceID, by demes.AccountID) {
	g.AskedAt = p.facts.Now().Wall
	p.stored.Guests[d] = &g
	p.version++
	p.isDirty = true
	if len(p.stored.Guests) > maxGuests {
		byAge := func(a, b demes.DeviceID) int {
			return cmp.Compare(p.stored.Guests[a].AskedAt, p.stored.Guests[b].AskedAt)
		}
		p.deleteGuest(slices.MinFunc(demes.SortedDevices(p.stored.Guests), byAge))
	}
	await := p.await
	if g.NeedsApproval && !slices.ContainsFunc(awaited, func(admin demes.DeviceID) bool { return !p.refusesSteps(admin) }) {
		await = p.awaitDespiteMute // otherwise the group's link would silently admit nobody
	}
	for _, member := range awaited {
		if s := p.stored.Subscribers[member]; s != nil && !s.blocks(by) {
			await(member, member, true) // by may have no device here that is not revoked
			if len(awaited) == 1 {
				g.Awaited = member
			}
		}
	}
}

// StepGuestMemo handles the encrypted memo of a device that has asked to join.
func (p *Pushes) StepGuestMemo(d demes.DeviceID, sealed []byte) {
	g := p.stored.Guests[d]
	if g == nil {
		return
	}
	if memo, err := wire.OpenGuestMemo(p.facts.Config().Key, d, p.facts.ChatID(), sealed); err == nil {
		p.subscribe(d, &wire.PushMemo{Subscription: memo.GetSubscription(), Limited: memo.GetLimited()}, g.IsBrowser)
	}
}

// StepAnswer handles a member's answer to the request with a key. isFinal is false if it says to wait.
func (p *Pushes) StepAnswer(from demes.DeviceID, key demes.Hash, isFinal bool) {
	if p.roster.IsOut(from) {
		return
	}
	p.RecordOpen(from)
	for d, g := range p.stored.Guests {
		isItsAnswer := g.AnswerKey == key && !g.IsAnswered
		concernsItsUser := isFinal || g.NeedsOwn
		if !isItsAnswer || !concernsItsUser {
			continue
		}
		g.IsAnswered, g.NeedsOwn, p.isDirty = isFinal, false, true
		s := p.stored.Subscribers[d]
		switch {
		case s == nil || p.facts.Config().Planted.Has(planted.Tacit):
		case s.IsLimited && len(p.stored.Seen) == 0 && p.facts.State().Position == 0: // an offered chat that is still empty
			s.AwaitsFirst = true
		default:
			s.IsAnswered, s.PausedUntil = true, 0
			p.schedule(s, ackTimeout)
		}
	}
}

// awaitsWelcome reports whether a device has asked to join, and cannot enter yet.
func (p *Pushes) awaitsWelcome(d demes.DeviceID) bool {
	g := p.stored.Guests[d]
	return g != nil && !g.IsAnswered && !p.peers.IsConnected(d)
}

func (p *Pushes) deleteGuest(d demes.DeviceID) {
	if p.stored.Guests[d] != nil {
		delete(p.stored.Guests, d)
		p.version++
		p.isDirty = true
	}
}

// planReminders records that a member is open, which may have to answer guests.
func (p *Pushes) planReminders(member demes.DeviceID) {
	for _, g := range p.stored.Guests {
		if g.Awaited == member && !g.IsAnswered && g.RemindAt == 0 {
			g.RemindAt, p.isDirty = p.facts.Now().Wall+remindDelay, true
		}
	}
}

// reviewWelcome wakes a member whom a guest believes, if the guest was added and has no answer after welcomeDelay.
func (p *Pushes) reviewWelcome(d demes.DeviceID, g *Guest) {
	now := p.facts.Now().Wall
	if g.WelcomeAt == 0 && len(g.Welcomers) > 0 && p.facts.State().IsMember(d) {
		g.WelcomeAt, p.isDirty = now+welcomeDelay, true
	}
	if g.WelcomeAt == 0 || now < g.WelcomeAt {
		return
	}
	if at := slices.IndexFunc(g.Welcomers, p.takesSteps); at >= 0 && p.awaitsWelcome(d) && !p.roster.IsOut(d) {
		g.Awaited, g.RemindAt = g.Welcomers[at], 0
		p.await(g.Awaited, g.Awaited, true)
	}
	g.Welcomers, g.WelcomeAt, p.isDirty = nil, 0, true
}

// takesSteps reports whether a member can be woken for a step.
func (p *Pushes) takesSteps(d demes.DeviceID) bool {
	s := p.stored.Subscribers[d]
	return s != nil && !s.IsLimited && !s.HasLapsed && !p.roster.IsOut(d) && !p.refusesSteps(d)
}

// reviewGuests deletes the requests that have expired, and schedules the reminders that are due.
func (p *Pushes) reviewGuests() {
	now := p.facts.Now().Wall
	for d, g := range p.stored.Guests {
		p.reviewWelcome(d, g)
		if g.RemindAt != 0 && g.RemindAt <= now {
			if !g.IsAnswered || p.facts.Config().Planted.Has(planted.Nagging) {
				p.await(g.Awaited, g.Awaited, true)
			}
			g.Awaited, g.RemindAt, p.isDirty = demes.DeviceID{}, 0, true
		}
		if now-g.AskedAt > guestTTL {
			p.deleteGuest(d)
		}
	}
}
