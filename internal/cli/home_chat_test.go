package cli

import (
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/porttest"
)

func TestTheOperatorMovesTheHomeChat(t *testing.T) {
	longtest.Only(t)
	ann, dir, origin := t.TempDir(), t.TempDir(), "http://"+porttest.Address(t)
	run := func(dir, command string) string { return command1(t, dir, strings.Fields(command), "") }
	member := startServer(t, ann, "run", "--port", "0", "--local-mailboxes")
	defer member.stop()
	run(ann, "new Garden")
	containsAll(t, run(ann, "node home-chat"), "This node is no server", "exit 1")
	server := startServer(t, dir, "serve", "--web", origin, linkOf(t, ann, "--keeper"))
	defer server.stop()
	awaitOutput(t, ann, "chat server on", "The chat uses "+origin)

	fresh := run(ann, "chat anew")[:8]
	awaitOutput(t, dir, "node home-chat", fresh+"  no")
	containsAll(t, run(dir, "node home-chat nothing"), "Give an id from", "exit 1")
	containsAll(t, run(dir, "node home-chat --from "+fresh), "--from needs", "exit 2")
	containsAll(t, run(dir, "chat anew --chat "+fresh), "Only members can", "exit 1")
	for range 2 { // repeating it changes nothing
		list := run(dir, "node home-chat "+fresh)
		if !strings.Contains(list, fresh+"  yes") || strings.Count(list, "  yes") != 1 {
			t.Fatalf("after the move:\n%s", list)
		}
	}
}
