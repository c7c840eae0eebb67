package messagecmd

import (
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
)

func TestASearchWarnsOfChatsThatAreCatchingUp(t *testing.T) {
	chats := []demes.ChatView{{ID: "aa", Title: "Ducks", CatchingUp: &demes.Progress{Done: 10, Total: 3000}}, {ID: "bb", Title: "Geese"}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(task.ChatList{Chats: chats}) // as a list of hits, this is empty
	}))
	defer server.Close()
	node := &client.Client{Port: server.Listener.Addr().(*net.TCPAddr).Port}
	for wanted, isBehind := range map[string]bool{"": true, "Ducks": true, "Geese": false} {
		var stdout, stderr strings.Builder
		search := &task.Task{Console: &console.Console{Stdout: &stdout, Stderr: &stderr}, Node: node}
		err := listHits(t.Context(), search, "/search", url.Values{}, wanted, "Nothing was found", "")
		if err != nil {
			t.Fatal(err)
		}
		said := stderr.String()
		if strings.Contains(said, "10 of 3000") != isBehind || strings.Contains(said, "Nothing was found") == isBehind {
			t.Errorf("a search in %q says %q", wanted, said)
		}
	}
}
