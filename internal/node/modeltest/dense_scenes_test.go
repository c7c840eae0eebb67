package modeltest

import (
	"errors"
	"os"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/planted"
)

// denseScene has four people make chosen visits, which are judged and ended like drawn ones.
func denseScene(t *testing.T, setup mailSetup, story func(w *denseWorld, ben, ana, cy, di *visitor)) {
	skipIfKnown(t)
	if os.Getenv("DEMES_KNOWN") == "" {
		longtest.Only(t)
	}
	reportDense(t, playDense(t, 0, func(t *testing.T) *denseWorld {
		w := newDenseWorld(t, 0, setup, planted.Bugs{})
		story(w, w.visitors[0], w.visitors[1], w.visitors[2], w.visitors[3])
		return w
	}))
}

// Cy writes under keys that Ben has deleted, and her letter expires. She repeats it when she has caught up.
func TestDenseTextFromAnEndedEpochIsReadable(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, _, cy, _ *visitor) {
		w.goOut(after(day, ben), w.inviteGuest)
		w.goOut(after(time.Hour, w.visitors[4]), nil)
		w.goOut(after(time.Hour, ben), nil)
		w.goOut(after(time.Hour, w.visitors[4]), nil)
		w.goOut(after(15*day, cy), w.sendText)
		w.goOut(after(14*day+time.Hour, ben), w.sendText)
		for _, v := range []*visitor{cy, ben} {
			w.goOut(after(time.Hour, v), nil)
		}
	})
}

// Cy writes under keys that the others have deleted. Ben settles the text before she learns of that, and Ana has not asked.
func TestDenseSettledTextFromAnEndedEpochIsReadable(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, ana, cy, di *visitor) {
		w.goOut(after(day, ben), func(*visitor) { w.remove(ben, di) })
		for range 7 {
			w.goOut(after(week, ben), nil)
			w.goOut(after(time.Hour, ana), nil)
		}
		w.goOut(after(day, cy), w.sendText)
		for _, v := range []*visitor{ben, cy, ana} {
			w.goOut(after(time.Hour, v), nil)
		}
		for _, it := range w.lacking(ana) {
			w.flag(ruleFresh, ana, "lacks %s", w.describeItem(it))
		}
	})
}

// Cy has left, and is done with the mailbox when her vote settles a change of keys. Ben needs her signature to follow.
func TestDenseVoterWhoHasLeftStillSigns(t *testing.T) {
	denseScene(t, mailSetup{meets: true}, func(w *denseWorld, ben, ana, cy, di *visitor) {
		w.goOut(after(time.Hour, ben), w.inviteGuest)
		w.goOut(after(time.Hour, ben, ana, cy, w.visitors[4]), func(*visitor) { w.pass(time.Minute) })
		w.goOut(after(time.Hour, ben, ana, cy), func(*visitor) { w.pass(time.Minute) }) // these three vote
		w.goOut(after(day, cy, ana), func(v *visitor) {
			w.pass(time.Minute)
			if v == cy {
				w.must(cy.LeaveChat(ctx, w.chat))
				w.exits[cy.owner] = exit{time.Now(), false}
			} else {
				w.remove(ana, di)
			}
		})
		w.goOut(after(time.Hour, ben), w.sendText)
		w.goOut(after(time.Hour, ana), w.sendText)
		w.goOut(after(time.Hour, ben), nil)
	})
}

// Ana makes a link in her browser just before a removal changes the server's pass.
func TestDenseGuestOfAServerIsAnsweredDuringARemoval(t *testing.T) {
	denseScene(t, mailSetup{meets: true, hasServer: true, linksBrowsers: true, browser: "Ana1 Ed1"}, func(w *denseWorld, ben, ana, _, di *visitor) {
		w.goOut(after(day, ben), func(*visitor) { w.remove(ben, di) })
		w.goOut(after(time.Minute, ana), w.inviteGuest)
		w.goOut(after(time.Minute, w.visitors[4]), nil)
	})
}

// Cy's texts are still on their way when Ana removes her.
func TestDenseRemovedAuthorSeesNoFalseTick(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, _, ana, cy, _ *visitor) {
		w.goOut(after(day, cy, ana), func(v *visitor) {
			if v == cy {
				w.sendBacklog(cy)
			} else {
				w.remove(ana, cy)
			}
		})
	})
}

// Ben lets Ed in on Cy's word, and never sees the request. Cy has it, and learns of that when the link is long expired.
func TestDenseGuestIsWelcomedByAMemberWhoReturnsLate(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, _, cy, _ *visitor) {
		w.goOut(after(day, cy), w.inviteGuest)
		w.goOut(after(time.Minute, w.visitors[4]), nil)
		w.goOut(after(time.Minute, cy), nil)
		w.goOut(after(17*day, cy), nil)
		w.goOut(after(time.Minute, ben), nil)
		w.goOut(after(15*day, cy), nil)
	})
}

// Ana's browser passes the only vote of a private chat to Ben, who has been without a host for half a minute.
func TestDenseReceiverOfTheOnlyVoteDoesNotContinue(t *testing.T) {
	denseScene(t, mailSetup{browser: "Ana1"}, func(w *denseWorld, ben, ana, _, _ *visitor) {
		w.goOut(after(day, ana), w.sendPrivately)
		for range 4 {
			w.goOut(after(day, ben), nil)
			w.goOut(after(time.Hour, ana), nil)
		}
		w.goOut(after(time.Hour, ben, ana), func(v *visitor) {
			if v == ana {
				w.sendPrivately(ana)
			}
		})
		w.goOut(after(day, ben), func(*visitor) {
			for _, chat := range ben.chats() {
				if chat.Generation != 0 {
					w.flag(ruleEnd, ben, "has continued %s", chat.Title)
				}
			}
			w.sendPrivately(ben)
		})
	})
}

// Ben's text is mailed. He edits it, and goes as soon as he is told that he can.
func TestDenseEditIsPostedBeforeTheUserMayClose(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, ana, _, _ *visitor) {
		w.goOut(after(day, ben), w.sendText)
		w.goOut(outing{pause: time.Hour, present: []*visitor{ben}, ending: obeys}, w.editText)
		w.goOut(after(time.Hour, ana), nil)
	})
}

// Cy writes to Ben for the first time, and leaves the group before the invitation is posted.
func TestDenseInvitationWithoutASharedChatKeepsNobodyWaiting(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, _, _, cy, _ *visitor) {
		w.goOut(outing{pause: day, present: []*visitor{cy}, ending: quits, trouble: "is down"}, func(*visitor) {
			w.sendPrivately(cy)
			w.must(cy.LeaveChat(ctx, w.chat))
			w.exits[cy.owner] = exit{time.Now(), false}
		})
	})
}

// Ana's browser is killed before her file leaves. A month later the server gets it, and the others get it there.
func TestDenseFileThatWasNeverMailedIsConfirmed(t *testing.T) {
	denseScene(t, mailSetup{meets: true, hasServer: true, linksBrowsers: true, browser: "Ana1"}, func(w *denseWorld, _, ana, _, _ *visitor) {
		w.goOut(outing{pause: day, present: []*visitor{ana}, ending: killedPosting}, w.sendFile)
		w.goOut(after(31*day, ana), nil)
	})
}

// Di has been silent for months. Ed joins, and does not begin another month of repetitions for her.
func TestDenseNewcomerLeavesASilentMemberToTheOthers(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, ana, cy, _ *visitor) {
		for range 7 {
			w.goOut(after(week, ben, ana, cy), w.sendText)
		}
		w.goOut(after(day, ben), w.inviteGuest)
		ed := w.visitors[4]
		w.goOut(after(time.Hour, ben, ed), nil)
		w.goOut(after(time.Hour, ben, ed).with(w.sendBacklog), nil)
		w.goOut(after(day, ben, ana, cy, ed), nil)
		w.goOut(after(6*day, ben), w.sendText)
		before := ed.traffic.up.Load()
		w.goOut(after(2*day, ed), nil)
		if posted := ed.traffic.up.Load() - before; posted > 3*renewalBytes {
			w.flag(ruleQuiet, ed, "posts %d KB", posted>>10)
		}
	})
}

// Cy comes after seven weeks, writes before she has caught up, and does not come again.
func TestDenseTextFromBehindNeedsNoSecondVisit(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, ana, cy, di *visitor) {
		w.goOut(after(day, ben), func(*visitor) { w.remove(ben, di) })
		for range 7 {
			w.goOut(after(week, ben), nil)
			w.goOut(after(time.Hour, ana), nil)
		}
		var text *item
		w.goOut(after(day, cy), func(*visitor) { text = w.write(cy, w.chat, 20) })
		for _, v := range []*visitor{ben, ana} {
			w.goOut(after(day, v), nil)
			if !v.has(text) {
				w.flag(ruleFresh, v, "lacks %s", w.describeItem(text))
			}
		}
	})
}

// Ben has the only vote, so his text and file settle at once. The others come when the timer's time is over.
func TestDenseTimerBeginsWhenTheMessageHasArrived(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, ana, cy, _ *visitor) {
		w.usesTimer = true
		w.goOut(after(day, ben), w.startTimer)
		w.goOut(after(time.Hour, ben), w.sendFile)
		requireShown := func(pause time.Duration, v *visitor, want bool) {
			w.goOut(after(pause, v), func(*visitor) {
				if m, isShown := w.items[0].in(w.observe(v)); isShown != want || isShown && !hasWhole(m) {
					w.flag(ruleEnd, v, "shows the message: %v, want %v; its files: %+v", isShown, want, m.Files)
				}
			})
		}
		requireShown(denseTimer+day, ben, true)
		requireShown(time.Hour, ana, true)
		requireShown(time.Hour, ben, true)
		requireShown(denseTimer+time.Hour, ben, false)
		requireShown(time.Hour, ana, false)
		requireShown(time.Hour, cy, true)
		requireShown(denseTimer+time.Hour, cy, false)
	})
}

func TestDenseGuestWhoHasGivenUpIsNotAdmitted(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, ana, _, _ *visitor) {
		w.goOut(after(day, ben), w.inviteGuest)
		ed := w.visitors[4]
		w.goOut(after(time.Hour, ed), func(*visitor) {
			w.pass(time.Minute)
			w.must(ed.CancelJoin(ctx, ed.WaitingJoins(ctx)[0].Join))
			w.exits[ed.owner] = exit{at: time.Now()}
		})
		for _, v := range []*visitor{ben, ana, ben} {
			w.goOut(after(time.Hour, v), nil)
		}
		if ed.isAdmitted {
			w.flag(ruleOut, ed, "is admitted after it has given up")
		}
	})
}

// Only a move may pass an only vote to a device without a link. The chat would have no quorum until that is opened.
func TestDenseNoHandoverToAnOwnDeviceThatIsClosed(t *testing.T) {
	denseScene(t, mailSetup{browser: "Ben1 Ben2 Ana1 Cy1 Di1"}, func(w *denseWorld, ben, _, _, _ *visitor) {
		w.goOut(after(time.Hour, ben), w.inviteOwnDevice)
		second := w.visitors[4]
		for _, v := range []*visitor{second, ben, second, ben, second} {
			w.goOut(after(time.Hour, v), nil)
		}
		w.goOut(after(time.Hour, ben), func(*visitor) {
			err := ben.Handover(ctx, w.chat, &second.id)
			if !errors.Is(err, &demes.Error{Code: demes.CodeUnreachable}) {
				w.fatalf("the handover returns %v, want that the device is offline", err)
			}
		})
	})
}

// Ana's second device finds its welcome when what she has posted for it has expired. It lacks no event of the group.
func TestDenseLateSecondDeviceLearnsOfTheOtherChats(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, ana, _, _ *visitor) {
		w.goOut(after(day, ana), w.inviteOwnDevice)
		w.goOut(after(time.Minute, w.visitors[4]), nil)
		w.goOut(after(time.Hour, ana, ben), nil)
		w.goOut(after(time.Hour, ana), w.sendPrivately)
		for range 4 {
			w.goOut(after(10*day, ana, ben), nil)
		}
		w.goOut(after(day, w.visitors[4]), nil)
	})
}
