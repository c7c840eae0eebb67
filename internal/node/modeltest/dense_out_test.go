package modeltest

import (
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
)

func (v *visitor) isBeingRemovedIn(chat demes.ChatView) bool {
	return slices.ContainsFunc(chat.Removing, func(p demes.PersonView) bool { return p.Account == v.owner.account.String() })
}

// isOutIn reports whether a chat shows a device as gone, or on its way out.
func (v *visitor) isOutIn(chat demes.ChatView) bool {
	return !v.isListedIn(chat) || v.isLeavingIn(chat) || v.isBeingRemovedIn(chat)
}

// judgeOut checks that a device shows nothing that was written in the knowledge that it is out. Nor does it show what
// somebody wrote after their removal, if it knows of that. A leader who did not may have settled it.
func (w *denseWorld) judgeOut(v *visitor, shown map[string]demes.MessageView) {
	group := v.view()
	for _, it := range w.items {
		m, isShown := shown[it.word]
		if !isShown || it.chat != w.chat || it.author.owner == v.owner {
			continue
		}
		if slices.Contains(it.shutOut, v) {
			w.flag(ruleOut, v, "is out, and reads %s", w.describeItem(it))
		}
		exit := w.exits[it.author.owner]
		followsRemoval := exit.isRemoval && it.writtenAt.After(exit.at)
		isUnsettled := m.Position == nil && it.settledAt.IsZero()
		if followsRemoval && isUnsettled && it.author.isBeingRemovedIn(group) {
			w.flag(ruleOut, v, "knows of the removal, and shows %s", w.describeItem(it))
		}
	}
}

// Ben has the only vote, and is away. Ana's commit for Di waits behind that for her guest.
func TestDenseRemovedMemberDoesNotWriteOnWhileAGuestWaits(t *testing.T) {
	denseScene(t, mailSetup{}, writeOnWhileAGuestWaits)
}

func writeOnWhileAGuestWaits(w *denseWorld, ben, ana, cy, di *visitor) {
	var before, later *item
	w.goOut(after(time.Hour, di), func(*visitor) { before = w.write(di, w.chat, 20) })
	w.goOut(after(time.Hour, ana), w.inviteGuest)
	w.goOut(after(time.Hour, w.visitors[4]), nil)
	w.goOut(after(time.Hour, ana), func(*visitor) {
		w.pass(time.Minute)
		w.remove(ana, di)
	})
	w.goOut(after(time.Hour, di), func(*visitor) { later = w.write(di, w.chat, 20) })
	if later == nil {
		w.fatalf("the scene needs a text of Di")
	}
	for _, v := range []*visitor{cy, ana, cy, ben, ana, ben, cy} {
		w.goOut(after(time.Hour, v), w.sendText)
		if v.has(later) || !v.has(before) {
			w.flag(ruleOut, v, "shows Di's text from before her removal: %v, and from after it: %v", v.has(before), v.has(later))
		}
	}
}

func TestDenseWhoHasLeftIsShownAsLeavingWithoutTheVoter(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, _, ana, cy, _ *visitor) {
		w.goOut(after(time.Hour, cy), func(*visitor) {
			w.must(cy.LeaveChat(ctx, w.chat))
			w.exits[cy.owner] = exit{time.Now(), false}
		})
		w.goOut(after(time.Hour, ana), func(*visitor) {
			if !cy.isLeavingIn(ana.view()) {
				w.flag(ruleOut, ana, "lists Cy like any member")
			}
			w.sendText(ana)
		})
	})
}
