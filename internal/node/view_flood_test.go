package node_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/view/live"
)

func TestAFloodIsPublishedOnlyToPrograms(t *testing.T) {
	const total = 3_000
	for _, skips := range []bool{false, true} {
		r := newFeedReader(t, "Ducks")
		if skips {
			r.skim()
		}
		var published, resets, counted int
		var last demes.NotifyView
		hasMention := false
		hear := func() {
			r.feed.Update(r.chat)
			for _, e := range r.heard() {
				published += len(e.Messages)
				if e.Type == "reset" {
					resets++
				}
				if note, is := e.Detail.(demes.NotifyView); is && !note.Corrects {
					last, counted, hasMention = note, counted+note.Count, hasMention || note.Mention
				}
			}
		}
		for from := 0; from < total; from += 100 {
			var texts []string
			for n := range 100 {
				texts = append(texts, fmt.Sprint("duck ", from+n+1))
			}
			if from == 500 { // more than a notification counts come after it
				r.replyTo = &demes.EventID{Device: r.cfg.Me.Device, Seq: 1}
			}
			out := r.settle(texts...)
			r.feed.Publish(r.chat, out)
			if from == 1_500 { // a later message changes, and overtakes the skipped reply
				changed := session.Notice{Kind: session.NoticeMessage, Event: out.Batch.Settled[0].Event.ID}
				r.feed.Publish(r.chat, &session.Output{Notices: []session.Notice{changed}})
			}
			r.replyTo = nil
			r.now.Mono += 100
			hear()
		}
		for r.feed.Due() != 0 {
			r.now.Mono = max(r.now.Mono, r.feed.Due())
			hear()
		}
		wantPublished, wantResets := total, 0
		if skips {
			wantPublished, wantResets = 200, 1
		}
		if published != wantPublished || resets != wantResets {
			t.Errorf("skips=%v: %d messages and %d resets are published, want %d and %d", skips, published, resets, wantPublished, wantResets)
		}
		if last.Text != "duck 3000" || counted < 1_000 || !hasMention {
			t.Errorf("skips=%v: the notifications count %d and end with %q; with the reply: %v", skips, counted, last.Text, hasMention)
		}

		r.now.Mono += 2_000
		r.feed.Publish(r.chat, r.settle("a late goose"))
		hear()
		if published != wantPublished+1 {
			t.Errorf("skips=%v: the next message is not published", skips)
		}
	}
}

func TestAFloodWithoutAPauseReloadsAndNotifies(t *testing.T) {
	r := newFeedReader(t, "Ducks")
	r.skim()
	var lastReset, lastNotification int64
	for elapsed := int64(0); elapsed < 90_000; elapsed += 400 {
		r.now.Mono += 400
		r.feed.Publish(r.chat, r.settle(slices.Repeat([]string{"duck"}, 30)...))
		r.feed.Update(r.chat)
		for _, e := range r.heard() {
			if e.Type == "reset" || len(e.Messages) > 0 {
				lastReset = elapsed
			}
			if note, is := e.Detail.(demes.NotifyView); is && !note.Corrects {
				lastNotification = elapsed
			}
		}
		if elapsed-lastReset > 4_400 || elapsed-lastNotification > 31_000 { // a notification may be held for 15 s more
			t.Fatalf("after %d ms, the last reload was at %d, and the last notification at %d", elapsed, lastReset, lastNotification)
		}
	}
}

func TestASkippedHistoryReloadsAndDoesNotNotify(t *testing.T) {
	r := newFeedReader(t, "Ducks")
	history := r.settle(slices.Repeat([]string{"duck"}, 1_000)...)
	r.skim()
	r.feed.Publish(r.chat, r.settle("a goose"))
	r.heard()
	opened := history.Notices[0]
	opened.Ids, opened.Opened = opened.Ids[:500], history.Batch.Settled[:500]
	r.feed.Publish(r.chat, &session.Output{Notices: []session.Notice{opened}})
	var kinds []string
	for r.feed.Due() != 0 {
		r.now.Mono = max(r.now.Mono, r.feed.Due())
		r.feed.Update(r.chat)
		for _, e := range r.heard() {
			if note, is := e.Detail.(demes.NotifyView); is && note.Text != "a goose" || len(e.Messages) > 0 {
				t.Fatalf("the history is published: %+v", e)
			}
			kinds = append(kinds, e.Type)
		}
	}
	if !slices.Contains(kinds, "reset") {
		t.Errorf("the events are %v, without a reset", kinds)
	}
}

// skim restarts the feed with a listener that needs not every message.
func (r *feedReader) skim() {
	r.cfg.Hub = live.NewHub()
	r.events, _ = r.cfg.Hub.Skim(r.t.Context(), "", live.FromNow)
	r.restart()
}

func TestABusyChatIsNoFlood(t *testing.T) {
	r := newFeedReader(t, "Ducks")
	r.skim()
	for n := range 1_000 {
		r.now.Mono += 25
		r.feed.Publish(r.chat, r.settle("duck"))
		if !slices.ContainsFunc(r.heard(), func(e demes.LiveEvent) bool { return len(e.Messages) == 1 }) {
			t.Fatalf("message %d is not published", n)
		}
	}
}

func TestAPageCanLimitItsUnsettledMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, bo := w.Add("Ann"), w.Add("Bo")
		id := w.Group("Ducks", ann, bo)
		ann.Kill()
		for _, text := range []string{"one", "two", "three"} {
			bo.Say(id, text)
		}
		for limit, want := range map[int]string{2: "[two three]", 9: "[one two three]"} {
			page, _, err := bo.LimitedMessages(t.Context(), id, 0, 0, 10, limit)
			var texts []string
			for _, m := range page {
				texts = append(texts, m.Text)
			}
			if got := fmt.Sprint(texts); err != nil || got != want {
				t.Errorf("with at most %d, the page has %s, %v; want %s", limit, got, err, want)
			}
		}
	})
}
