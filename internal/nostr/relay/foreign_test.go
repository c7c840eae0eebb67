package relay

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestNostrToolsPostsQueriesAndSubscribes(t *testing.T) {
	longtest.Only(t)
	const folder = "../../../test/relay/"
	if _, err := os.Stat(folder + "node_modules/nostr-tools"); err != nil {
		t.Skip("needs Node.js and nostr-tools: npm ci --ignore-scripts --prefix test/relay")
	}
	url := strings.Replace(startRelay(t, Config{}).url, "http", "ws", 1) + "/chat/0"
	output, err := exec.CommandContext(t.Context(), "node", folder+"client.mjs", url).CombinedOutput()
	if err != nil || string(output) != "done\n" {
		t.Errorf("%v\n%s", err, output)
	}
}
