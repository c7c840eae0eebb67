package node_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
)

// answers sends a reply.
func (p *party) answers(id demes.ChatID, to demes.EventID, text string) demes.EventID {
	p.w.t.Helper()
	sent, err := p.SendMessage(p.w.t.Context(), id, text, &to, "")
	p.ok(err)
	return eventID(p.w.t, sent.ID)
}

// wantThread wants the thread of a message to have these texts, and its first message to count the others.
func (p *party) wantThread(id demes.ChatID, of demes.EventID, want ...string) {
	p.w.t.Helper()
	thread, err := p.Thread(p.w.t.Context(), id, of, 0, 100)
	p.ok(err)
	got := []string{thread.Root.Text}
	for _, m := range thread.Replies {
		got = append(got, m.Text)
	}
	if !slices.Equal(got, want) || thread.Root.Replies != len(want)-1 {
		p.w.t.Errorf("the thread is %q and counts %d replies, want %q", got, thread.Root.Replies, want)
	}
}

// lastCount returns how many replies a message had in the last live event about it; -1 if there was none.
func (p *party) lastCount(of demes.EventID) int {
	synctest.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, e := range slices.Backward(p.seen) {
		if e.Message != nil && e.Message.ID == of.String() {
			return e.Message.Replies
		}
	}
	return -1
}

func TestAThreadIsAViewOfReplies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		root := eventID(t, ann.say(id, "lunch?").ID)
		w.settled(id, 1, all...)
		yes := bo.answers(id, root, "yes")
		bo.say(id, "something else")
		where := bo.answers(id, yes, "where?")
		w.settled(id, 4, all...)
		ann.wantThread(id, where, "lunch?", "yes", "where?")
		if n := ann.lastCount(root); n != 2 {
			t.Errorf("Ann's page was last told of %d replies, want 2", n)
		}

		last, err := ann.Thread(ctx, id, root, 0, 1)
		ann.ok(err)
		first, err := ann.Thread(ctx, id, root, *last.Replies[0].Position, 1)
		if err != nil || last.Earlier != 1 || first.Earlier != 0 || first.Replies[0].Text != "yes" {
			t.Errorf("the thread by pages of one: %+v, then %+v, %v", last, first, err)
		}
		if _, err := ann.Thread(ctx, id, demes.EventID{Seq: 9}, 0, 1); !errors.Is(err, &demes.Error{Code: demes.CodeUnknownMessage}) {
			t.Errorf("the thread of an unknown message: %v", err)
		}

		bo.ok(bo.DeleteMessage(ctx, id, where))
		time.Sleep(2 * time.Second)
		if n := ann.lastCount(root); n != 1 {
			t.Errorf("after a deletion, Ann's page was last told of %d replies, want 1", n)
		}
		bo.close()
		ann.close()
		ann.open()
		ann.answers(id, yes, "at noon")
		ann.wantThread(id, root, "lunch?", "yes", "at noon")
	})
}

func TestAMessageIsNotSentUntilAnotherDeviceHasIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		id, all := w.group("Ann", "Bo")
		host, others := w.host(id, all...)
		others[0].close()
		time.Sleep(10 * time.Second)
		isSent := func(m demes.MessageView) bool { return m.State != demes.StatePending && !m.OnlyHere }
		sent := host.say(id, "hello?")
		time.Sleep(time.Second)
		if later := host.messages(id, 1)[0]; isSent(sent) || isSent(later) {
			t.Errorf("while the other is offline, the message is %+v, and then %+v", sent, later)
		}
		others[0].open()
		w.until("the message is sent", func() bool { return isSent(host.messages(id, 1)[0]) })
		w.settled(id, 1, all...)
	})
}

func TestTheCountOfRepliesIsThatOfTheThread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx, random := newWorld(t), t.Context(), rand.New(rand.NewPCG(1, 0))
		id, all := w.group("Ann", "Bo")
		ann, bo := all[0], all[1]
		there := []demes.EventID{ann.writes(id, "first"), ann.writes(id, "second")}
		for n := range 40 {
			if at := random.IntN(len(there)); n%4 == 3 {
				ann.ok(ann.DeleteMessage(ctx, id, there[at]))
				there = slices.Delete(there, at, at+1)
			} else {
				there = append(there, all[n%2].answers(id, there[at], "reply"))
			}
			time.Sleep(time.Second)
			for _, m := range bo.messages(id, 100) {
				if thread, err := bo.Thread(ctx, id, eventID(t, m.ID), 0, 100); err != nil || m.ReplyTo == "" && m.Replies != len(thread.Replies) {
					t.Fatalf("after step %d, a message counts %d of %d replies, %v", n, m.Replies, len(thread.Replies), err)
				}
			}
		}
	})
}
