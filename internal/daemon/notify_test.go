package daemon

import (
	"context"
	"log/slog"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
)

// teller is a node that tells of messages and then closes.
type teller struct {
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
			{Title: "Hike", From: "Bo", Text: "hello", Count: 1}, {Title: "Hike", From: "Bo", Text: "seen in the page", Count: 1}, {Title: "Hike", From: "Cy", Text: "bye", Count: 3},
		} {
			node.events <- demes.LiveEvent{Seq: uint64(i + 1), Type: "notify", Detail: n}
			node.events <- demes.LiveEvent{Seq: uint64(i + 1), Type: "settled"}
		}
		close(node.events)
	}()
	var shown []string
	notifyFrom(t.Context(), node, func() int { return <-pages }, func(n demes.NotifyView) error {
		shown = append(shown, n.Text)
		return nil
	}, slog.New(slog.DiscardHandler))
	want := []string{"hello", "bye"}
	if !slices.Equal(shown, want) {
		t.Errorf("shown %q, want %q", shown, want)
	}
}
