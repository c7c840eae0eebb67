package api_test

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

const token = "a-token-for-tests"

// serve runs an API server on a free port until stop is called, or the test ends.
func serve(t *testing.T) (ann *nodetest.Person, c *client.Client, stop func()) {
	t.Helper()
	listeners, port, err := api.Listen(0)
	if err != nil {
		t.Fatal(err)
	}
	ann = nodetest.ForTest(t).Add("Ann")
	server := api.New(api.Config{Node: ann.Node, Port: port, Token: token})
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(ctx, listeners, time.Second) }()
	stop = func() { cancel(); <-ended; ended <- nil }
	t.Cleanup(stop)
	return ann, &client.Client{Port: port, Token: token}, stop
}

// refused checks the code and the HTTP status of an error; status 0: the node did not answer.
func refused(t *testing.T, err error, code demes.Code, status client.Status) {
	t.Helper()
	var got client.Status
	errors.As(err, &got)
	if !errors.Is(err, &demes.Error{Code: code}) || got != status {
		t.Errorf("got %v; want %s with status %d", err, code, status)
	}
}

func TestCallsAreTypedAndRefusalsHaveCodes(t *testing.T) {
	_, c, _ := serve(t)
	chat, err := client.Post[demes.ChatView](t.Context(), c, "/chats", map[string]string{"title": "Ducks"})
	if err != nil || chat.Title != "Ducks" {
		t.Fatalf("new chat: %+v, %v", chat, err)
	}
	if chats, err := c.Chats(t.Context()); err != nil || len(chats) != 1 || chats[0].ID != chat.ID {
		t.Errorf("chats: %+v, %v", chats, err)
	}
	first, err := c.Send(t.Context(), chat.ID, "quack", "0123456789abcdef")
	if err != nil {
		t.Fatal(err)
	}
	again, err := c.Send(t.Context(), chat.ID, "quack", "0123456789abcdef")
	if err != nil || again.ID != first.ID {
		t.Errorf("the message was stored twice, as %s and %s: %v", first.ID, again.ID, err)
	}
	reaction := "/chats/" + chat.ID + "/messages/" + first.ID + "/reactions"
	if err := c.Call(t.Context(), "PUT", reaction+client.Path("❤️"), nil, nil); err != nil {
		t.Error(err)
	}
	refused(t, c.Call(t.Context(), "PUT", reaction+client.Path("a/b?c"), nil, nil), demes.CodeBadInput, 400)
	_, err = client.Get[demes.ChatView](t.Context(), c, client.Path("chats", "nobody"))
	refused(t, err, demes.CodeUnknownChat, 404)
}

func TestANodeThatIsGone(t *testing.T) {
	_, c, stop := serve(t)
	stranger := &client.Client{Port: c.Port, Token: "of an earlier start"}
	refused(t, stranger.Call(t.Context(), "GET", "/node", nil, nil), demes.CodeUnreachable, 0)
	stop()
	refused(t, c.Call(t.Context(), "GET", "/node", nil, nil), demes.CodeUnreachable, 0)
	c.Gone = errors.New("start it")
	if err := c.Call(t.Context(), "GET", "/node", nil, nil); !errors.Is(err, c.Gone) {
		t.Errorf("got %v, want the text of the client's owner", err)
	}
}

func TestTheContextEndsACall(t *testing.T) {
	silent, err := net.Listen("tcp4", "127.0.0.1:0") // connects, and never answers
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = silent.Close() }()
	c := client.Client{Port: silent.Addr().(*net.TCPAddr).Port, HTTP: &http.Client{}}
	late, cancel := context.WithDeadline(t.Context(), time.Now())
	defer cancel()
	refused(t, c.Call(late, "GET", "/node", nil, nil), demes.CodeUnreachable, 0)
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if err := c.Call(stopped, "GET", "/node", nil, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want that it was cancelled", err)
	}
}

func TestLiveEventsResumeUntilTheNodeLeaves(t *testing.T) {
	ann, c, stop := serve(t)
	chat := ann.Found("Ducks")
	conns := make(chan net.Conn, 10)
	c.HTTP = &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		conns <- conn
		return conn, err
	}}}
	var seen []string
	var last error
	for event, err := range c.Live(t.Context()) {
		switch {
		case err != nil:
			last = err
			continue
		case event.Type == "hello":
			seen = append(seen, "hello")
		case event.Type == "desk":
			var desk demes.DeskView
			if err := json.Unmarshal(event.Detail, &desk); err != nil {
				t.Fatal(err)
			}
			if desk.Draft == "" {
				continue
			}
			seen = append(seen, desk.Draft)
		default:
			continue
		}
		switch len(seen) {
		case 1:
			draft(t, ann, chat, "one")
		case 2:
			_ = (<-conns).Close()
			draft(t, ann, chat, "two") // nobody listens
		case 4:
			go stop()
		}
	}
	if want := []string{"hello", "one", "hello", "two"}; !slices.Equal(seen, want) {
		t.Errorf("saw %q, want %q", seen, want)
	}
	refused(t, last, demes.CodeUnreachable, 0)
}

// draft makes a node publish one event, of the type "desk".
func draft(t *testing.T, p *nodetest.Person, chat demes.ChatID, text string) {
	t.Helper()
	if _, err := p.SetDesk(t.Context(), chat, demes.DeskChange{Draft: &text}); err != nil {
		t.Fatal(err)
	}
}

func TestLiveEndsWithItsReader(t *testing.T) {
	_, c, _ := serve(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	for event, err := range c.Live(ctx) {
		if err != nil {
			t.Errorf("after the end of its context: %v", err)
		}
		if event.Type == "hello" {
			cancel()
		}
	}
	for range c.Live(t.Context()) {
		break
	}
}

func TestFindReadsTheDataFolder(t *testing.T) {
	dir := t.TempDir()
	if _, err := client.Find(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("an empty folder: %v", err)
	}
	for port, good := range map[string]bool{"3000\n": true, "0": false, "99999": false, "x": false} {
		for name, text := range map[string]string{client.TokenFile: "secret\n", client.PortFile: port} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		c, err := client.Find(dir)
		if good && (err != nil || strconv.Itoa(c.Port)+c.Token != "3000secret") || !good && err == nil {
			t.Errorf("port %q: %+v, %v", port, c, err)
		}
	}
}
