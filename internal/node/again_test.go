package node_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// leftBehind is a chat that Alice has continued alone. Only that line knows Carol.
type leftBehind struct {
	*world
	id                      demes.ChatID
	alice, bob, dave, carol *party
	away                    demes.DeviceID // Dave's
}

func newLeftBehind(t *testing.T) leftBehind { return leftBehindIn(newWorld(t)) }

func leftBehindIn(w *world) leftBehind {
	id, all := w.group("Alice", "Bob", "Dave")
	l := leftBehind{w, id, all[0], all[1], all[2], w.add("Carol"), all[2].device()}
	away := []demes.DeviceID{l.bob.device(), l.away}
	l.bob.close()
	l.dave.close()
	l.alice.continuesWithout(id, away...)
	l.carol.join(l.alice.invite(id), "")
	w.until("Carol is in", func() bool { return l.carol.online(id) == 2 })
	return l
}

// write has Alice write texts, until Carol has them.
func (l leftBehind) write(texts ...string) (ids []demes.EventID) {
	for _, text := range texts {
		id, err := demes.ParseEventID(l.alice.say(l.id, text).ID)
		l.must(err)
		ids = append(ids, id)
	}
	l.haveSettled(l.id, []*party{l.alice, l.carol}, texts...)
	return ids
}

// abandon has Alice return to the line of Bob and Dave, where these texts settle again. Those two have
// let Frank in first, so the commit that added Carol is void there. Carol is away meanwhile.
func (l leftBehind) abandon(texts ...string) (frank *party) {
	l.carol.close()
	l.alice.close()
	l.bob.open()
	l.dave.open()
	l.until("Bob has a host", func() bool { return l.bob.chat(l.id).Mode == demes.ModeSettled })
	frank = l.add("Frank")
	frank.join(l.bob.invite(l.id), "")
	l.alice.open()
	l.haveSettled(l.id, []*party{l.bob}, texts...)
	l.bob.say(l.id, "not for Carol")
	l.haveSettled(l.id, []*party{l.alice, l.bob}, "not for Carol")
	return frank
}

// enter starts Carol's node, which comes in by itself.
func (l leftBehind) enter() {
	l.t.Helper()
	l.carol.open()
	l.greet()
}

// enterBy is enter for a Carol who opens a link first.
func (l leftBehind) enterBy(link string) {
	l.t.Helper()
	l.carol.open()
	wantJoin(l.t.(*testing.T), "Carol enters again", l.carol.join(link, ""), demes.JoinJoined, "")
	l.greet()
}

// greet waits until Carol is in, and has Bob greet her.
func (l leftBehind) greet() {
	l.t.Helper()
	l.together(l.id, l.bob, l.carol)
	l.bob.say(l.id, "welcome")
	l.haveSettled(l.id, []*party{l.carol}, "welcome")
}

func (l leftBehind) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// wantShown checks all that Carol can read, and that a search finds it: now, and after a restart.
func (l leftBehind) wantShown(want ...string) {
	l.t.Helper()
	for _, when := range []string{"at once", "after a restart"} {
		var got []string
		for _, m := range l.carol.messages(l.id, 100) {
			if !m.Deleted {
				got = append(got, m.Author.Name+": "+m.Text)
			}
			if m.State != demes.StateSettled {
				l.t.Errorf("%s, %q is %s", when, m.Text, m.State)
			}
			if m.Text != "" && l.found(m.Text) != 1 {
				l.t.Errorf("%s, a search finds %q %d times", when, m.Text, l.found(m.Text))
			}
		}
		if !slices.Equal(got, want) {
			l.t.Errorf("%s, Carol reads %q, want %q", when, got, want)
		}
		l.carol.close()
		l.carol.open()
	}
}

func (l leftBehind) found(text string) int {
	hits, err := l.carol.Search(context.Background(), demes.SearchQuery{Text: text, Limit: 10})
	l.must(err)
	return len(hits)
}

// TestEnteringAgainKeepsWhatTheOthersHaveSettled: the other line has settled Alice's messages before Carol
// comes, so they cannot settle again for her. Edits and deletions still count, from before and after.
func TestEnteringAgainKeepsWhatTheOthersHaveSettled(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		l, ctx := newLeftBehind(t), context.Background()
		ids := l.write("plain", "typo", "draft", "regret", "secret")
		l.must(l.alice.EditMessage(ctx, l.id, ids[1], "corrected"))
		l.must(l.alice.EditMessage(ctx, l.id, ids[2], "better"))
		l.must(l.alice.DeleteMessage(ctx, l.id, ids[3]))
		l.write("last")
		l.abandon("last")
		l.enter()
		l.wantShown("Alice: plain", "Alice: corrected", "Alice: better", "Alice: secret", "Alice: last", "Bob: welcome")

		l.must(l.alice.EditMessage(ctx, l.id, ids[2], "best"))
		l.must(l.alice.DeleteMessage(ctx, l.id, ids[4]))
		l.write("done")
		l.wantShown("Alice: plain", "Alice: corrected", "Alice: best", "Alice: last", "Bob: welcome", "Alice: done")
		if newest := l.carol.messages(l.id, 1); len(newest) != 1 {
			t.Errorf("a page of the newest message has %d", len(newest))
		}
		if entry, _, err := l.carol.store.Event(l.id, ids[4]); err != nil || entry.Event != nil && len(entry.Event.Plain) > 1 {
			t.Errorf("a deleted text is still stored (%v)", err)
		}
	})
}

// TestEnteringAgainWithTheHistoryShowsNothingTwice: what Carol has kept gets its place from the history.
func TestEnteringAgainWithTheHistoryShowsNothingTwice(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		l := newLeftBehind(t)
		l.write("early")
		l.abandon("early")
		l.enterBy(l.alice.inviteWithHistory(l.id))
		l.haveSettled(l.id, []*party{l.carol}, "early", "not for Carol")
		l.wantShown("Alice: early", "Bob: not for Carol", "Bob: welcome")
	})
}

// TestWhatIsKeptStillExpires: nobody restarts, and the other line has no timer.
func TestWhatIsKeptStillExpires(t *testing.T) {
	longtest.Only(t)
	synctest.Test(t, func(t *testing.T) {
		l := newLeftBehind(t)
		l.must(l.alice.SetSettings(context.Background(), l.id, demes.SettingsChange{DisappearAfterS: new(int64(3600))}))
		l.write("fleeting")
		l.must(l.alice.SetSettings(context.Background(), l.id, demes.SettingsChange{DisappearAfterS: new(int64(0))}))
		l.write("lasting")
		l.abandon("lasting")
		l.enter()
		if l.found("fleeting") != 1 {
			t.Error("the message is gone before its time")
		}
		time.Sleep(time.Hour)
		l.wantShown("Alice: lasting", "Bob: welcome")
	})
}

// TestEnteringAgainKeepsWhatNobodyElseHas: Alice's laptop is lost, and Erin is away. The other line has removed
// the one and never knew the other, so it takes the messages of neither. When Erin comes, hers settles after all.
func TestEnteringAgainKeepsWhatNobodyElseHas(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		l := newLeftBehind(t)
		erin := l.add("Erin")
		erin.join(l.alice.invite(l.id), "")
		erin.say(l.id, "hello")
		l.haveSettled(l.id, []*party{l.carol}, "hello")
		l.write("farewell")
		l.carol.say(l.id, "mine")
		l.haveSettled(l.id, []*party{l.carol}, "mine")
		lost := l.alice.device()
		l.alice.kill()
		erin.close()
		l.bob.open()
		l.bob.continuesWithout(l.id, lost, l.away)
		l.meet(l.id, l.bob, l.carol)
		l.greet()
		l.haveSettled(l.id, []*party{l.bob, l.carol}, "mine")
		want := []string{"Erin: hello", "Alice: farewell"}
		for _, m := range l.bob.messages(l.id, 10) {
			want = append(want, m.Author.Name+": "+m.Text)
		}
		l.wantShown(want...)

		erin.open()
		l.meet(l.id, l.carol, erin)
		l.haveSettled(l.id, []*party{l.bob, l.carol}, "hello")
		l.wantShown(append(want[1:], "Erin: hello")...)
	})
}
