package live

import (
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
)

// BenchmarkExpiry publishes 2,100 messages as a chat does, and then a tombstone for each.
func BenchmarkExpiry(b *testing.B) {
	messages := make([]demes.MessageView, 2_100)
	for i := range messages {
		messages[i] = demes.MessageView{ID: fmt.Sprint("a/", i), Text: "quack"}
	}
	for b.Loop() {
		h := NewHub()
		for _, m := range messages {
			h.Publish(demes.LiveEvent{Type: "message", Message: &m})
		}
		for settled := range slices.Chunk(messages, 100) {
			h.Publish(demes.LiveEvent{Type: "settled", Messages: settled})
		}
		for _, m := range messages {
			h.Publish(demes.LiveEvent{Type: "message", Message: &demes.MessageView{ID: m.ID, Deleted: true}})
		}
	}
}
