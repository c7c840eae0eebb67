package modeltest

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
)

func (o outing) despite(m mishap) outing {
	o.mishap = m
	return o
}

// briefly is for how long a scene's disk is full.
const briefly = 5 * time.Second

// A welcome by mail is not repeated soon, so the guest has to retry what it has read.
func TestDenseWelcomeOutlastsAFullDisk(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, _, _, _ *visitor) {
		w.goOut(after(day, ben), w.inviteGuest)
		ed := w.visitors[4]
		w.goOut(after(time.Hour, ed), nil)
		w.goOut(after(time.Hour, ben), nil)
		w.goOut(after(time.Hour, ed).despite(mishap{operation: 1, fullFor: briefly}), nil)
		if !ed.hasJoined(w.chat) {
			w.flag(ruleWelcome, ed, "is not in the group, although its disk has room again")
		}
	})
}

// Ed's disk has room for the link alone, and his request is posted all the same.
func TestDenseGuestHasTheKeysOfItsRequest(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, _, _, _ *visitor) {
		w.goOut(after(day, ben), w.inviteGuest)
		ed := w.visitors[4]
		w.goOut(after(time.Hour, ed).despite(mishap{operation: 3, inRequest: true, fullFor: wholeVisit, isFinal: true}), nil)
		if ed.link != "" {
			w.fatalf("the scene needs a link that is accepted")
		}
		w.goOut(after(time.Hour, ben), nil)
		w.goOut(after(time.Hour, ed), func(*visitor) {
			if keys := ed.view().Keys.State; keys != demes.KeysGood {
				w.flag(ruleWelcome, ed, "shows its keys as %q", keys)
			}
		})
	})
}

// Ed is in, and needs the only voter for his keys. Neither staying alone nor with Cy sends his text.
func TestDenseMemberWithoutKeysIsNotAskedToStay(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, _, cy, _ *visitor) {
		w.goOut(after(day, ben), w.inviteGuest)
		ed := w.visitors[4]
		w.goOut(after(time.Hour, ed), nil)
		w.loseJoinKeys(ed)
		w.goOut(after(time.Hour, ben), nil)
		w.goOut(after(time.Hour, cy), nil)
		w.goOut(after(time.Hour, ed, cy), w.sendText)
		w.goOut(after(time.Hour, ed), func(*visitor) {
			if keys := ed.view().Keys.State; keys != demes.KeysLost {
				w.fatalf("the scene needs lost keys, not %q", keys)
			}
		})
	})
}

// loseJoinKeys deletes the secrets from the stored joins of a device that is off.
func (w *denseWorld) loseJoinKeys(v *visitor) {
	stored, err := v.disk.openStore(w.log)
	w.must(err)
	defer stored.Close()
	names, err := stored.ValueNames()
	w.must(err)
	for _, name := range names {
		if strings.HasPrefix(name.String(), "join/") {
			raw, err := stored.Value(name)
			w.must(err)
			w.must(stored.SetValue(name, regexp.MustCompile(`"keys":"[^"]*",`).ReplaceAll(raw, nil)))
		}
	}
}

func TestDenseLinkIsRefusedForAFullDisk(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, _, _, _ *visitor) {
		w.goOut(after(day, ben), w.inviteGuest)
		ed := w.visitors[4]
		w.goOut(after(time.Hour, ed).despite(mishap{operation: 1, fullFor: wholeVisit, isFinal: true}), nil)
		if ed.link == "" {
			w.flag(ruleWelcome, ed, "accepts a link that it cannot store")
		}
	})
}

// The disk fills at each operation with which Ana stores a file from the mailbox. Each file is due in that visit.
func TestDenseMailedFileOutlastsAFullDisk(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, ana, _, _ *visitor) {
		for operation := 1; operation <= 30; operation += 2 {
			w.goOut(after(time.Hour, ben), w.sendFile)
			w.goOut(after(time.Hour, ana).despite(mishap{operation: operation, fullFor: briefly}), nil)
		}
	})
}

// Cy writes to Ana for the first time, and does not come again. Ana's disk fills at some operation of her only visit.
func TestDenseFirstPrivateMessageOutlastsAFullDisk(t *testing.T) {
	setup := mailSetup{hasServer: true, linksBrowsers: true, bySetupLink: true, joinsByMail: true, browser: "Ben1 Ana1 Cy1 Di1"}
	for _, operation := range []int{1, 5, 21} {
		t.Run(fmt.Sprint(operation), func(t *testing.T) {
			denseScene(t, setup, func(w *denseWorld, _, ana, cy, _ *visitor) {
				w.goOut(after(time.Hour, ana, cy), func(v *visitor) { w.must(v.ServerRequests().Answer(w.chat, true)) })
				var text *item
				w.goOut(after(time.Hour, cy), func(*visitor) {
					chat := w.chatID(cy.Message(ctx, "", []demes.AccountID{ana.owner.account}))
					text = w.write(cy, chat, 20)
					text.audience = append(text.audience, ana.owner)
				})
				w.goOut(after(time.Hour, ana).despite(mishap{operation: operation, fullFor: briefly}), nil)
				if !ana.has(text) {
					w.flag(ruleClose, ana, "lacks %s", w.describeItem(text))
				}
			})
		})
	}
}

// Each invitation is for a new chat. Ana's disk fills at each operation with which she stores it.
func TestDenseMailedInvitationOutlastsAFullDisk(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, _, ana, cy, _ *visitor) {
		for operation := 1; operation <= 10; operation++ {
			w.goOut(after(time.Hour, cy), func(*visitor) {
				w.must(errorOf(cy.Message(ctx, fmt.Sprint("Geese ", operation), []demes.AccountID{ana.owner.account})))
			})
			w.goOut(after(time.Hour, ana).despite(mishap{operation: operation, fullFor: briefly}), func(*visitor) {
				w.pass(time.Minute)
				if count := len(ana.WaitingJoins(ctx)) + len(ana.chats()) - 1; count != operation {
					w.flag(ruleWelcome, ana, "has %d of %d invitations", count, operation)
				}
			})
		}
	})
}
