package messagecmd

import (
	"encoding/json"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// followHost prints whom the chat waits for and who has it in another order, if a live event changes that.
func (t *tail) followHost(event client.Event) {
	var chat demes.ChatView
	hasChat := event.Type == "mode" || event.Type == "members" || event.Type == "host"
	if hasChat && json.Unmarshal(event.Detail, &chat) == nil {
		t.printNoHost(chat)
		t.printPendingChanges(chat)
		t.printDissent(chat)
	}
}

// printDissent prints who has a chat in another order, unless that is unchanged.
func (t *tail) printDissent(chat demes.ChatView) {
	text := wording.Dissent(chat)
	if !t.JSON && text != "" && text != t.dissent {
		t.Printf("%6s  %s. %s\n", "*", console.Plain(text), wording.DissentAdvice)
	}
	t.dissent = text
}

// printNoHost prints whom a chat without a host waits for, and when that wait is over.
func (t *tail) printNoHost(chat demes.ChatView) {
	switch text := wording.NoHost(chat); {
	case t.JSON || text == t.noHost:
	case text != "":
		t.noHost = text
		t.Printf("%6s  %s\n", "*", text)
	case chat.Host != nil:
		t.noHost = ""
		t.Printf("%6s  The chat has a host again.\n", "*")
	}
}
