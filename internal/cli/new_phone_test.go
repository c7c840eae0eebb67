package cli

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/porttest"
)

// startWithServer runs Ann's node, whose chat Garden uses a server, and returns her folder and the server's address.
func startWithServer(t *testing.T) (ann, origin string) {
	ann, origin = t.TempDir(), "http://"+porttest.Address(t)
	startServer(t, ann, "run", "--port", "0", "--local-mailboxes")
	command1(t, ann, []string{"new", "Garden"}, "")
	containsAll(t, command1(t, ann, []string{"account", "server-file", "on"}, ""), "None of your chats has a server")
	startServer(t, t.TempDir(), "serve", "--web", origin, linkOf(t, ann, "--keeper"))
	awaitOutput(t, ann, "chat server on", "The chat uses "+origin)
	return ann, origin
}

func TestTheShellRecoversByTheWordsUntilTheFileIsWithdrawn(t *testing.T) {
	longtest.Only(t)
	ann, origin := startWithServer(t)
	ben := t.TempDir() // the file has only chats in which somebody else can admit her
	startServer(t, ben, "run", "--port", "0", "--local-mailboxes")
	command1(t, ben, []string{"join", linkOf(t, ann)}, "")
	command1(t, ben, []string{"send", "hello"}, "")
	words := command1(t, ann, []string{"account", "words"}, "")
	words, _, _ = strings.Cut(words, "\n!") // without the warning
	recoverInto := func(dir string) string {
		return command1(t, dir, []string{"account", "recover", "-", "--server", origin}, words)
	}
	awaitOutput(t, ann, "account server-file on", "has the current file")
	fresh := t.TempDir()
	containsAll(t, recoverInto(fresh), "You rejoin each chat")
	startServer(t, fresh, "run", "--port", "0", "--local-mailboxes")
	awaitOutput(t, fresh, "tail --once", "hello")

	awaitOutput(t, ann, "account server-file off", "has no file from this device")
	containsAll(t, recoverInto(t.TempDir()), "no list of chats", "exit 1")
}

func TestTheShellMovesToANewDevice(t *testing.T) {
	longtest.Only(t)
	old, _ := startWithServer(t)
	run := func(dir, command string) string { return command1(t, dir, strings.Fields(command), "") }
	run(old, "send hello")
	containsAll(t, run(old, "device move --finish"), "No move is under way", "exit 1")
	containsAll(t, run(old, "device move --cancel"), "The move is cancelled")
	link, _, _ := strings.Cut(run(old, "device move"), "\n")

	fresh, confirmed := t.TempDir(), make(chan string, 1)
	go func() {
		var devices demes.DevicesView
		for devices.Pending == nil && t.Context().Err() == nil {
			time.Sleep(100 * time.Millisecond)
			_ = json.Unmarshal([]byte(run(old, "device list --json")), &devices) // a failure is retried
		}
		if devices.Pending != nil {
			confirmed <- run(old, "device confirm --code "+devices.Pending.Code)
		}
	}()
	startServer(t, fresh, "run", "--port", "0", "--local-mailboxes", "--by-mail", "--link", link)
	containsAll(t, <-confirmed, "is added")
	awaitOutput(t, old, "device move", "ready: demes device move --finish")
	run(old, "device move --finish")
	awaitOutput(t, old, "device move", "this device is revoked")
	containsAll(t, run(fresh, "tail --once"), "hello")
	if had, has := run(old, "account words"), run(fresh, "account words"); had != has {
		t.Errorf("the old device shows\n%s\nand the new one\n%s", had, has)
	}
}

func TestTheShellRefusesToMoveAServer(t *testing.T) {
	longtest.Only(t)
	server := t.TempDir()
	startServer(t, server, "serve", "--web", "http://"+porttest.Address(t))
	containsAll(t, command1(t, server, []string{"device", "move"}, ""), "A server cannot move this way", "exit 1")
}

func TestTheServerFileCommandNamesItsArguments(t *testing.T) {
	containsAll(t, command1(t, t.TempDir(), []string{"account", "server-file", "yes"}, ""), "takes on or off")
}
