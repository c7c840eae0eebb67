package modeltest

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
)

func (f *familyWorld) hasWords(p *phone) (has bool) {
	f.visit(p, func() {
		account, err := p.Account(ctx)
		f.must(err)
		has = account.HasWords
	})
	return has
}

// together has a person open two phones at once.
func (f *familyWorld) together(first, second *phone, act func()) {
	f.visit(first, func() { f.visit(second, act) })
}

// moveToNewPhone returns the new phone, and what still waited when its user finished. The old one is then wiped.
func (f *familyWorld) moveToNewPhone(old *phone) (*phone, []demes.MoveWait) {
	p := f.linkPhone(old, (*node.Node).BeginMove)
	f.followPushes()
	var waits []demes.MoveWait
	f.together(old, p, func() {
		f.await(time.Minute, func() bool { v := f.moveOf(old.visitor); return v.HasWords && len(v.Waits) == 0 })
		waits = f.moveOf(old.visitor).Waits
		f.must(old.FinishMove())
		f.await(time.Minute, func() bool { return f.moveOf(old.visitor).Done })
		if !f.moveOf(old.visitor).Done {
			f.fatalf("the move does not end: %+v", f.moveOf(old.visitor))
		}
	})
	old.isLost = true
	return p, waits
}

// beginMove is finished when the new phone has the texts that the old one had in the group.
func (f *familyWorld) beginMove(old *phone) undertaking {
	if !f.hasWords(old) {
		return allOf()
	}
	p, _ := f.moveToNewPhone(old)
	return f.inheritsTexts(p, old)
}

// Cy has left her new group, which nobody else has accepted. Only Di can welcome Ana's new phone there.
func TestANewPhoneIsWelcomedByAMemberWhoHasNotAccepted(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, _ *phone) {
		c := f.startAnew(cy, func() *phone { return ben })
		f.finish(c.undertaking)
		f.returnToOldGroup()
		newAna, _ := f.moveToNewPhone(ana)
		f.visitInRounds(3)
		if _, isIn := newAna.lastChats[c.chat]; !isIn {
			f.fatalf("Ana's new phone shows %s", newAna.lastScreen)
		}
	})
}

func TestAMoveBringsTheWordsTheHistoryAndTheVote(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, _, _ *phone) {
		f.finish(f.beginMessage(ana), f.writeTo(ana, "", ben).undertaking)
		words := f.storeAccountFile(ben)
		p, waits := f.moveToNewPhone(ben)
		f.finish(f.inheritsTexts(p, ben))
		isNewVoter := func(m demes.MemberView) bool { return m.Council && m.Device == p.id.String() }
		if chat := p.lastChats[f.chat]; len(waits) > 0 || len(p.lastChats) != 2 || !slices.ContainsFunc(chat.Members, isNewVoter) || ben.isListedIn(chat) {
			f.fatalf("after the move, %+v waited, and the new phone shows %s", waits, p.lastScreen)
		}
		f.visit(p, func() {
			if v := f.awaitServerFile(p); v.Use == nil || !*v.Use {
				f.fatalf("the new phone does not store the account file")
			}
		})
		if f.storeAccountFile(p) != words {
			f.fatalf("the new phone has other words")
		}
		f.finish(f.beginReturnByWords(p))
	})
}

func TestOnlyTheLinkOfAMovePassesTheWords(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, _, _, cy, di *phone) {
		added := f.linkPhone(di, func(n *node.Node, ctx context.Context) (string, time.Time, error) {
			_, _, err := n.BeginMove(ctx) // which the user gives up
			f.must(err)
			return n.AddDevice(ctx)
		})
		f.finish(f.enters(added))
		f.together(di, added, func() { f.pass(time.Minute) })
		if f.hasWords(added) {
			f.fatalf("an added device has the words")
		}

		moved := f.linkPhone(cy, (*node.Node).BeginMove)
		f.pass(time.Hour)
		for _, p := range []*phone{f.phones[0], cy, moved, cy} { // never together
			f.visit(p, nil)
		}
		if f.hasWords(moved) || !moved.hasJoined(f.chat) {
			f.fatalf("without a link, the new phone has the words, or is not in")
		}
		f.visit(cy, func() {
			if cy.FinishMove() == nil {
				f.fatalf("the move ends although the new phone lacks the words")
			}
		})
	})
}

// The old phone is still listed then, so the text is restricted to the others. They read it
// after the author's own commit has replaced the keys above its leaf. Which keys those are depends on the leaf.
func TestATextRightAfterAMoveIsRead(t *testing.T) {
	longtest.Only(t)
	familyScene(t, func(f *familyWorld, ben, ana, cy, di *phone) {
		f.finish(f.beginJoin(ben))
		guest := f.phones[len(f.phones)-1]
		f.visit(ben, func() { f.remove(ben.visitor, cy.visitor) }) // which frees a leaf
		f.followPushes()
		for _, old := range []*phone{guest, di, ana} {
			p, _ := f.moveToNewPhone(old)
			f.finish(f.beginMessage(p))
		}
	})
}
