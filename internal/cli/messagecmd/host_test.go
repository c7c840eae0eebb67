package messagecmd

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

func TestTailReportsDissentOnce(t *testing.T) {
	const (
		differs = "Bo has this chat in a different order"
		moved   = "The members had this chat in two different orders. This device has taken the other one"
		lied    = "Bo sent the members different versions of this chat. The chat continues without it"
		line    = differs + ". " + wording.DissentAdvice
	)
	bo := []demes.Peer{{Name: "Bo"}}
	var out strings.Builder
	follower := tail{Task: &task.Task{Console: &console.Console{Stdout: &out}}}
	for i, step := range []struct {
		dissenters []demes.Peer
		kind       demes.LineKind
		text, want string
	}{
		{bo, demes.LineDissent, differs, line}, {bo, demes.LineDissent, "Bo, in other words", ""}, {bo, "", "", ""},
		{nil, demes.LineReordered, moved, moved}, {nil, demes.LineDishonest, lied, lied}, {bo, "", "", line},
	} {
		out.Reset()
		detail, _ := json.Marshal(demes.ChatView{Dissenters: step.dissenters})
		event := client.Event{LiveEvent: demes.LiveEvent{Type: "host", Text: step.text, LineKind: step.kind}, Detail: detail}
		if err := follower.show(t.Context(), event); err != nil {
			t.Fatal(err)
		}
		if got := strings.Trim(out.String(), " *\n"); got != step.want {
			t.Errorf("event %d prints %q, want %q", i, got, step.want)
		}
	}
}
