package modeltest

import (
	"testing"

	"github.com/demes-chat/demes"
)

// privateChats returns a running device's chats without a title.
func (d *device) privateChats() (private []demes.ChatView) {
	all, err := d.Chats(ctx)
	d.world.must(err)
	for _, v := range all {
		if v.Untitled {
			private = append(private, v)
		}
	}
	return private
}

// answerPrivatePrompts has a user ask Ben for a link where a private chat says so, and open it at a later visit.
func (w *mailWorld) answerPrivatePrompts(d *device) {
	if w.privateLinks == nil {
		w.privateLinks = map[demes.ChatID]string{}
	}
	for _, v := range d.privateChats() {
		chat := w.chatID(v, nil)
		link, isAsked := w.privateLinks[chat]
		switch {
		case d.owner == w.ben && isAsked && link == "":
			made, _, err := d.Invite(ctx, chat, 1, 0)
			w.must(err)
			w.privateLinks[chat] = made
		case v.Apart == nil || v.Apart.Step != demes.ApartAskInvite:
		case link == "":
			w.privateLinks[chat] = ""
		default:
			w.tracef("%s gets a link to the private chat", d.name)
			_, err := d.Join(ctx, link, "", "")
			w.must(err)
		}
	}
}

// Ben hears of the revocation first, and so ignores the letter in which the stolen device has added the other.
func TestMailMendsAPrivateChatThatARevokedDeviceHasExtended(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, ana, phone, ben, _ *device) {
		w.visit(phone, "private")
		w.takeTurns(2, ben, phone)
		w.takeTurns(2, ana, phone)
		w.during(ana, func() { w.revokeStolen(ana, phone) })
		w.visit(ben)
		w.visit(ana, "private")
	})
}

func TestMailBeginsAPrivateChatWithWhoIsAwayForMonths(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, _, cy *device) {
		w.visit(cy, "private")
		w.pass(100 * day)
	})
}

func TestMailBeginsAPrivateChatWhoseFounderIsAwayForMonths(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, cy *device) {
		w.visit(cy, "private")
		w.visit(ben)
		w.pass(100 * day)
	})
}

func TestMailContinuesAPrivateChatOnTheFoundersOtherDevice(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, ana, phone, _, _ *device) {
		w.visit(phone, "private")
		w.takeTurns(2, ana, phone)
		w.during(ana, func() {
			w.play(ana, "private")
			if private := ana.privateChats(); len(private) != 1 || private[0].Title != "Ben" {
				w.fatalf("Ana has %d private chats, want one that is named after Ben: %v", len(private), private)
			}
		})
	})
}

func TestMailRenewsAnInvitationWhoseDeviceIsRevoked(t *testing.T) {
	for name, isAdmitted := range map[string]bool{"before the person asks": false, "after they are admitted": true} {
		t.Run(name, func(t *testing.T) {
			mailScene(t, neverMet, func(w *mailWorld, ana, phone, ben, _ *device) {
				w.visit(phone, "private")
				w.takeTurns(2, ana, phone)
				if isAdmitted {
					w.visit(ben)
				}
				w.during(ana, func() { w.revokeStolen(ana, phone) })
				w.takeTurns(maxRounds, ana, ben)
				w.during(ben, func() {
					if !ben.finds(w.sideMessages[0].word) {
						w.fatalf("Ben lacks what Ana wrote on the revoked device")
					}
				})
				w.during(ana, func() {
					open, err := ana.Invites(ctx, w.chatID(ana.privateChats()[0], nil))
					if err != nil || len(open) > 0 {
						w.fatalf("Ben has joined, and Ana has the open links %v: %v", open, err)
					}
				})
			})
		})
	}
}

func TestMailBeginsAPrivateChatWhoseWelcomeIsLostForMonths(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, _, _, ben, cy *device) {
		w.visit(cy, "private")
		w.visit(ben)
		w.visit(cy)
		w.pass(100 * day)
	})
}

func TestMailRenewsNoInvitationThatAnotherDeviceHasCancelled(t *testing.T) {
	mailScene(t, neverMet, func(w *mailWorld, ana, phone, ben, _ *device) {
		var private demes.ChatID
		w.during(phone, func() { private = w.chatID(phone.Message(ctx, "", []demes.AccountID{w.ben.account})) })
		w.takeTurns(2, ana, phone)
		w.during(phone, func() {
			open, err := phone.Invites(ctx, private)
			w.must(err)
			w.must(phone.CancelInvite(ctx, private, open[0].ID))
		})
		w.takeTurns(4, ana, phone, ben)
		w.during(ben, func() {
			if got := ben.privateChats(); len(got) > 0 {
				w.fatalf("Ben has joined %v", got)
			}
		})
	})
}
