package test

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
	"github.com/demes-chat/demes/internal/nostr/relay"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

// withEachRelay runs a test with a relay that others wrote, and with that of a server.
func withEachRelay(t *testing.T, test func(t *testing.T, url string)) {
	long(t)
	t.Parallel()
	t.Run("foreign", func(t *testing.T) { test(t, relaytest.Real(t)) })
	t.Run("own", func(t *testing.T) { test(t, ownRelay(t)) })
}

// ownRelay starts the relay of a server, and returns its URL.
func ownRelay(t *testing.T) string {
	own, err := relay.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(own.Close)
	return own.URL
}

// oneRelay is for tests that are too slow to run twice. DEMES_OWN_RELAY=1 chooses the relay of a server.
func oneRelay(t *testing.T) string {
	if os.Getenv("DEMES_OWN_RELAY") != "" {
		return ownRelay(t)
	}
	return relaytest.Real(t)
}

// addServer starts a server with a link of the admin, who agrees to it. It returns the server's origin.
func addServer(t *testing.T, g *group.Group, admin *group.Node) string {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	origin := fmt.Sprint("http://", free.Addr())
	var invite struct{ Link string }
	admin.Must("POST", "/chats/"+g.Chat+"/invites", map[string]bool{"keeper": true}, &invite)
	server := exec.CommandContext(t.Context(), binary, "serve", "--loopback", "--data", t.TempDir(), "--web", origin, invite.Link)
	server.Env = append(os.Environ(), "DEMES_KEYCHAIN=off")
	_ = free.Close()
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	sees(g, admin, "the server's offer", func(v demes.ChatView) bool { return v.ServerOffer != nil })
	g.Until(group.WaitTimeout, "the server's mailbox", func() error {
		return admin.Call("PUT", "/chats/"+g.Chat+"/server", map[string]string{"keeper": admin.View().ServerOffer.Keeper, "answer": "on"}, nil)
	})
	return origin
}

// TestAGuestUsesAServer has a guest join and write through the chat's server alone.
func TestAGuestUsesAServer(t *testing.T) {
	long(t)
	t.Parallel()
	g := newGroup(t)
	ann, guest := g.Add(localMailboxes), agrees(g.Add(localMailboxes))
	founds(g, ann)
	origin := addServer(t, g, ann)
	guest.SetFaults(demes.LinkFault{Peer: "*", Cut: true})
	guest.Must("POST", "/joins", map[string]string{"link": ann.Invite()}, nil)
	g.Until(group.WaitTimeout, "the guest to be in", func() error { return has(guest, g.Chat) })
	ann.Send("Through our own server")
	untilRead(g, guest, "Through our own server")
	guest.Send("It works")
	untilRead(g, ann, "It works")

	response, err := http.Get(origin + "/api/v1/node")
	if err != nil || response.StatusCode != http.StatusNotFound {
		t.Fatalf("the server's origin answers for the local API: %v, %v", response, err)
	}
	_ = response.Body.Close()
}
