package featuretest

import (
	"fmt"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// penPals returns a founder and a guest who has just joined by mail. Both are online, and cannot connect.
func (w *mailWorld) penPals() (ann, bo *nodetest.Person) {
	ann, bo = w.person("Ann"), w.person("Bo")
	ann.Cut()
	w.chat = ann.Found("Ducks")
	w.turnOn(ann)
	w.join(bo, w.invite(ann, 1))
	time.Sleep(10 * time.Second)
	return ann, bo
}

// converse has each author send ten messages in a row. That is long enough for the receipts to back off to minutes.
func (w *mailWorld) converse(authors ...*nodetest.Person) {
	for _, author := range authors {
		for i := range 10 {
			author.Say(w.chat, fmt.Sprint("Message ", i))
			time.Sleep(5 * time.Second)
		}
	}
}

// postsNothingFor checks that no note is posted for some time, from a minute later.
func (w *mailWorld) postsNothingFor(length time.Duration) {
	w.t.Helper()
	time.Sleep(time.Minute)
	before := w.posts()
	time.Sleep(length)
	if more := w.posts() - before; more > 0 {
		w.t.Errorf("%v of silence have posted %d notes", length, more)
	}
}

func TestTheLastReceiptFollowsAConversationWithinAMinute(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.penPals()
		time.Sleep(30 * time.Minute)
		w.converse(ann, bo)
		w.postsNothingFor(time.Hour)
	})
}

func TestAGuestByMailRenewsItsKeysOnlyAfterAWeek(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, bo := w.penPals()
		joined := bo.View(w.chat).Epoch
		w.postsNothingFor(time.Hour)
		if epoch := bo.View(w.chat).Epoch; epoch != joined {
			t.Errorf("after an hour the epoch is %d, want %d", epoch, joined)
		}
		w.Close()
		time.Sleep(7 * day)
		w.visit(bo, func() { time.Sleep(15 * time.Minute) })
		w.visit(ann, func() {
			if ann.View(w.chat).Epoch == joined {
				t.Error("after a week the guest has not renewed its keys")
			}
		})
	})
}
