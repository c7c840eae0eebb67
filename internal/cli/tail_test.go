package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/apitest"
)

// TestTailSinceShowsMoreThanOnePage has more messages than the API returns at once.
func TestTailSinceShowsMoreThanOnePage(t *testing.T) {
	node := apitest.NewNode()
	chat, err := node.FoundLive(t.Context(), "Ducks")
	if err != nil {
		t.Fatal(err)
	}
	id, err := demes.ParseChatID(chat.ID)
	if err != nil {
		t.Fatal(err)
	}
	const sent = 2*pageLimit + 1
	for i := range sent {
		if _, err := node.SendMessage(t.Context(), id, fmt.Sprint("quack ", i), nil, ""); err != nil {
			t.Fatal(err)
		}
	}
	dir, _ := serve(t, node)
	text := command1(t, dir, []string{"tail", "--once", "--since", "1970-01-01"}, "")
	if shown := strings.Count(text, "quack"); shown != sent {
		t.Errorf("tail --since showed %d of %d messages", shown, sent)
	}
}
