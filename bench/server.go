package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
	"github.com/demes-chat/demes/internal/nostr/nip01"
)

const (
	serverChats   = 32
	serverReaders = 200
	serverQueries = 1000
	queriedNotes  = 50
	noteBytes     = 2732 // the content of a note with a short text
)

// serverLoad measures a real server whose readers get each new note of their chat.
func serverLoad(b *bench) string {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	g := b.group()
	admin := g.Add("--local-mailboxes")
	server := b.startServer(ctx, g.Folder(1), b.freeAddress())
	defer func() { cancel(); _ = server.Wait() }()
	var urls []string
	var writers []relayClient
	for range serverChats {
		urls = append(urls, b.addServerChat(ctx, g, admin))
		writers = append(writers, b.dialRelay(ctx, urls[len(urls)-1]))
	}
	key := nip01.NewKey([]byte{1})
	filter := map[string]any{"authors": []string{key.Author}, "limit": queriedNotes}
	for i := range serverReaders {
		reader := b.dialRelay(ctx, urls[i%serverChats])
		reader.call(ctx, "EOSE", "REQ", "live", filter)
		go reader.drain(ctx)
	}
	var results []string
	posted := 0
	for _, total := range []int{10_000, 100_000} {
		for ; posted < total; posted++ {
			writers[posted%serverChats].post(ctx, key, posted)
		}
		var took times
		for i := range serverQueries {
			took = append(took, writers[i%serverChats].query(ctx, filter))
		}
		results = append(results, fmt.Sprintf("a query at %d notes %s", total, b.recordMedian(fmt.Sprint("query at ", total), took)))
	}
	return fmt.Sprintf("%s; peak %.0f MB", strings.Join(results, "; "), b.record("peak, MB", b.memoryMB(server.Process.Pid, "VmHWM:")))
}

func (b *bench) freeAddress() string {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatalf("find a port: %v", err)
	}
	_ = free.Close()
	return free.Addr().String()
}

func (b *bench) startServer(ctx context.Context, dir, at string) *exec.Cmd {
	// As behind a proxy: otherwise it limits the connections from one address.
	server := exec.CommandContext(ctx, b.binary, "serve", "--loopback", "--data", dir, "--web", "http://"+at, "--web-listen", at)
	server.Env = append(os.Environ(), "DEMES_KEYCHAIN=off")
	if err := server.Start(); err != nil {
		b.Fatalf("start the server: %v", err)
	}
	return server
}

// addServerChat founds a chat that uses the server, and returns the URL of its mailbox.
func (b *bench) addServerChat(ctx context.Context, g *group.Group, admin *group.Node) string {
	var chat demes.ChatView
	admin.Must("POST", "/chats", map[string]any{"title": "Served"}, &chat)
	g.Chat = chat.ID
	var invite demes.InviteView
	admin.Must("POST", "/chats/"+chat.ID+"/invites", map[string]bool{"keeper": true}, &invite)
	for _, args := range [][]string{{"join", invite.Link, "--data", g.Folder(1)}, {"chat", "server", "on", "-c", chat.ID, "--data", g.Folder(0)}} {
		g.Until(group.WaitTimeout, "demes "+args[0], func() error { return exec.CommandContext(ctx, b.binary, args...).Run() })
	}
	var mailbox demes.MailboxView
	admin.Must("GET", "/chats/"+chat.ID+"/mailbox", nil, &mailbox)
	return mailbox.Relays[0].URL
}

type relayClient struct {
	bench  *bench
	socket *websocket.Conn
}

func (b *bench) dialRelay(ctx context.Context, url string) relayClient {
	socket, _, err := websocket.Dial(ctx, url, nil)
	if err != nil {
		b.Fatalf("dial the relay: %v", err)
	}
	context.AfterFunc(ctx, func() { _ = socket.CloseNow() })
	return relayClient{b, socket}
}

// call sends a request, and reads up to an answer with the verb end. It returns that, and how many notes came before.
func (c relayClient) call(ctx context.Context, end string, request ...any) (answer nip01.Message, notes int) {
	_ = c.socket.Write(ctx, websocket.MessageText, nip01.Encode(request...)) // the read fails too
	for ; ; notes++ {
		_, data, err := c.socket.Read(ctx)
		if strings.HasPrefix(string(data), `["EVENT"`) {
			continue
		}
		answer = nip01.Decode(data)
		if answer.Text(0) != end {
			c.bench.Fatalf("the relay answers %.200s: %v", data, err)
		}
		return answer, notes
	}
}

func (c relayClient) post(ctx context.Context, key nip01.Key, number int) {
	note := &nip01.Event{CreatedAt: int64(number), Kind: nip01.KindNote, Tags: nip01.ExpiresAt(time.Now().Unix() + 7200), Content: strings.Repeat("x", noteBytes)}
	key.Sign(note)
	answer, _ := c.call(ctx, "OK", "EVENT", note)
	if reason := answer.Text(3); reason != "" {
		c.bench.Fatalf("note %d is refused: %s", number, reason)
	}
}

func (c relayClient) query(ctx context.Context, filter any) time.Duration {
	begin := time.Now()
	_, notes := c.call(ctx, "EOSE", "REQ", "q", filter)
	took := time.Since(begin)
	if notes != queriedNotes {
		c.bench.Fatalf("a query finds %d notes", notes)
	}
	_ = c.socket.Write(ctx, websocket.MessageText, nip01.Encode("CLOSE", "q")) // the next call fails too
	return took
}

// drain discards what a reader gets, until ctx is done.
func (c relayClient) drain(ctx context.Context) {
	for {
		_, _, err := c.socket.Read(ctx)
		if err != nil {
			return
		}
	}
}
