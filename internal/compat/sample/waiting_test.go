package sample_test

import (
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat"
)

// visitLength is how long a member's program runs in a visit, which is enough to read and post.
const visitLength = time.Minute

// withWaitingMail runs a test with today's server on the scene "waiting". Its members reach only the mailboxes.
func withWaitingMail(t *testing.T, test func(*world, *ownServer)) {
	withServerOf(t, compat.All()[7:], "waiting", test)
}

// isIn reports whether the person has a chat.
func (p *person) isIn(id demes.ChatID) bool {
	return slices.ContainsFunc(must(p.Chats(p.w.t.Context()))(p.w.t), func(v demes.ChatView) bool { return v.ID == id.String() })
}

func (p *person) awaitChat(id demes.ChatID) {
	p.w.t.Helper()
	p.w.until(p.name+" is in the chat", func() bool { return p.isIn(id) })
}

// No member comes, so the welcome can only be the stored one.
func TestAWelcomeThatWaitsIsTakenAfterAnUpdate(t *testing.T) {
	withWaitingMail(t, func(w *world, s *ownServer) {
		family, ed := w.chat("Family"), w.openByMail("Ed", s)
		ed.awaitChat(family)
		ed.awaitMessage(family, "Welcome, Ed")
		ed.awaitMessage(family, "Is anybody there?")
	})
}

// Di is away while the members come, so they can only read her stored request. Fay follows the stored link.
func TestARequestAndALinkWorkAfterAnUpdate(t *testing.T) {
	withWaitingMail(t, func(w *world, s *ownServer) {
		family := w.chat("Family")
		members := []*person{w.openByMail("Ann", s), w.openByMail("Bo", s), w.openByMail("Cy", s)}
		w.until("Di is admitted", func() bool {
			return slices.ContainsFunc(members[0].view(family).Members, func(m demes.MemberView) bool { return m.Name == "Di" })
		})
		di := w.openByMail("Di", s)
		di.awaitChat(family)
		fay := w.blank("Fay").useOnlyMail(s).start("Fay").join(w.Invite)
		for _, guest := range []*person{di, fay} {
			must(guest.SendMessage(w.t.Context(), family, guest.name+" is here", nil, ""))(w.t)
			members[0].awaitMessage(family, guest.name+" is here")
		}
	})
}

// Ann does not come again.
func TestAnOfferThatWaitsIsFollowedAfterAnUpdate(t *testing.T) {
	withWaitingMail(t, func(w *world, s *ownServer) {
		private, bo := w.chat("Private"), w.openByMail("Bo", s)
		bo.awaitChat(private)
		bo.awaitMessage(private, "Just between us")
	})
}

// The prepared chats of 0.0.8 are gone, and Cy has no prekey until he has updated.
func TestAChatBeginsWithSomebodyWhoUpdatesLater(t *testing.T) {
	withWaitingMail(t, func(w *world, s *ownServer) {
		t, ann := w.t, w.openByMail("Ann", s)
		account := must(demes.ParseAccountID(decode[demes.AccountView](t, w.Profile("Cy").Account).Account))(t)
		id := must(demes.ParseChatID(must(ann.Message(t.Context(), "", []demes.AccountID{account}))(t).ID))(t)
		must(ann.SendMessage(t.Context(), id, "Only for you", nil, ""))(t)
		time.Sleep(visitLength)
		cy := w.openByMail("Cy", s)
		cy.awaitChat(id)
		cy.awaitMessage(id, "Only for you")
	})
}
