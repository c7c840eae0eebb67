package main

import (
	"context"
	"log/slog"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api"
)

// teller is a node that tells of messages and then closes.
type teller struct {
	api.Node
	events chan demes.LiveEvent
}

func (n teller) Live(context.Context, string, uint64) (<-chan demes.LiveEvent, bool) {
	return n.events, false
}

func TestNotificationsAreShownWhileNoPageIsOpen(t *testing.T) {
	node := teller{events: make(chan demes.LiveEvent)}
	pages := make(chan int, 3)
	for _, open := range []int{0, 1, 0} {
		pages <- open
	}
	go func() {
		for i, n := range []demes.NotifyView{
			{Title: "Hike", From: "Bo", Text: "hello\x1b[31m", Count: 1}, {Title: "Hike", From: "Bo", Text: "seen in the page", Count: 1}, {Title: "Hike", From: "Cy", Text: "bye", Count: 3},
		} {
			node.events <- demes.LiveEvent{Seq: uint64(i + 1), Type: "notify", Detail: n}
			node.events <- demes.LiveEvent{Seq: uint64(i + 1), Type: "settled"}
		}
		close(node.events)
	}()
	var shown []string
	notifyFrom(t.Context(), node, func() int { return <-pages }, func(title, text string) error {
		shown = append(shown, title+"|"+text)
		return nil
	}, slog.New(slog.DiscardHandler))
	want := []string{"Hike|Bo: hello\ufffd[31m", "Hike|3 new messages, the last one from Cy: bye"}
	if len(shown) != 2 || shown[0] != want[0] || shown[1] != want[1] {
		t.Errorf("shown %q, want %q", shown, want)
	}
}

func TestANotificationHasNoDisappearingText(t *testing.T) {
	if _, text := notification(demes.NotifyView{From: "Bo", Text: "a secret", Count: 1, Disappears: true}); text != "Bo: a disappearing message" {
		t.Errorf("the system is told %q", text)
	}
}
