package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/porttest"
	"github.com/demes-chat/demes/internal/server"
)

// servedChat is a running server, and Ann's running node with a chat that uses it.
type servedChat struct {
	t                *testing.T
	ann, dir, origin string
	link             string // with which the server has joined
	server           *runningNode
}

func newServedChat(t *testing.T) *servedChat {
	s := &servedChat{t: t, ann: t.TempDir(), dir: t.TempDir(), origin: "http://" + porttest.Address(t)}
	startServer(t, s.ann, "run", "--port", "0", "--local-mailboxes")
	s.run(s.ann, "new Garden", "")
	s.link = linkOf(t, s.ann, "--keeper")
	s.server = startServer(t, s.dir, "serve", "--web", s.origin, s.link)
	awaitOutput(t, s.ann, "chat server on", "The chat uses "+s.origin)
	return s
}

func (s *servedChat) run(dir, command, input string) string {
	return command1(s.t, dir, strings.Fields(command), input)
}

// chatID returns the short id of the server's first chat.
func (s *servedChat) chatID() string { return strings.Fields(s.run(s.dir, "node home-chat", ""))[3] }

func TestARunningServerIsBackedUpAndRestoredElsewhere(t *testing.T) {
	longtest.Only(t)
	const passphrase = "seven green geese fly over the pond\n"
	s, folder := newServedChat(t), t.TempDir()
	file, photo := filepath.Join(folder, "server.demes-backup"), filepath.Join(folder, "notes.txt")
	certificate := filepath.Join(server.Folder, "some", "certificate.pem")
	if err := os.MkdirAll(filepath.Dir(filepath.Join(s.dir, certificate)), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{photo, filepath.Join(s.dir, certificate)} {
		if err := os.WriteFile(name, []byte("content"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s.run(s.ann, "send --file "+photo, "")
	containsAll(t, s.run(s.dir, "account backup schedule daily "+filepath.Join(folder, "daily")+" -", passphrase), "1 chat, the server's key and mail")
	awaitOutput(t, s.dir, "account backup now", "1 file")
	containsAll(t, s.run(s.dir, "account backup save "+file+" -", passphrase), "1 chat, the server's key and mail, 1 file")
	id := s.chatID()
	s.server.stop()

	containsAll(t, s.run(s.dir, "account import "+file+" -", passphrase), "needs an empty data folder", "exit 1")
	s.dir = t.TempDir()
	containsAll(t, s.run(s.dir, "account import "+file+" -", passphrase), "The server is restored", "Backups go on daily")
	if content, err := os.ReadFile(filepath.Join(s.dir, certificate)); string(content) != "content" {
		t.Errorf("the certificate is %q: %v", content, err)
	}
	startServer(t, s.dir, "serve", "--web", s.origin)
	awaitOutput(t, s.dir, "node home-chat", id+"  yes")
	awaitOutput(t, s.dir, "account backup now", "1 chat, the server's key and mail, 1 file")
	fresh := s.run(s.ann, "chat anew", "")[:8] // Ann asks the server by its key
	awaitOutput(t, s.dir, "node home-chat", fresh+"  no")
}

func TestTheOperatorDropsAChat(t *testing.T) {
	longtest.Only(t)
	s := newServedChat(t)
	id := s.chatID()
	containsAll(t, s.run(s.ann, "node drop-chat --yes "+id, ""), "This node is no server", "exit 1")
	containsAll(t, s.run(s.dir, "node drop-chat --yes nothing", ""), "Give an id from", "exit 1")
	containsAll(t, s.run(s.dir, "node drop-chat "+id, ""), "use --yes", "exit 2")
	containsAll(t, s.run(s.dir, "node drop-chat "+id, "n\n"), "It is a home chat")
	containsAll(t, s.run(s.dir, "node home-chat", ""), id)
	containsAll(t, s.run(s.dir, "node drop-chat "+id, "y\n"), "The chat is dropped")
	if list := s.run(s.dir, "node home-chat", ""); strings.Contains(list, id) {
		t.Errorf("after the drop:\n%s", list)
	}
	containsAll(t, s.run(s.dir, "join "+s.link, ""), "has dropped that chat", "exit 1")
	awaitOutput(t, s.ann, "status", "has dropped")
	containsAll(t, s.run(s.ann, "chat server", ""), "has dropped this chat", "Your messages stay")
}

func TestAMemberMakesRoom(t *testing.T) {
	longtest.Only(t)
	s, file := newServedChat(t), filepath.Join(t.TempDir(), "notes.txt")
	if err := os.WriteFile(file, []byte("content"), 0o600); err != nil {
		t.Fatal(err)
	}
	s.run(s.ann, "send --file "+file, "")
	awaitOutput(t, s.ann, "file list", "+ 1 server")
	containsAll(t, s.run(s.dir, "node make-room --older-than 1d", ""), "makes room by itself", "exit 1")
	containsAll(t, s.run(s.ann, "node make-room --older-than 3m", ""), "minutes or months", "exit 2")
	containsAll(t, s.run(s.ann, "node make-room --older-than 3months", ""), "has no file")
	containsAll(t, s.run(s.ann, "file drop notes.txt", ""), "stays: it may be the last copy", "--last-copies")
	containsAll(t, s.run(s.ann, "file drop notes.txt --last-copies", ""), "it may have been the last copy")
	containsAll(t, s.run(s.ann, "file save notes.txt -o -", ""), "content")
}
