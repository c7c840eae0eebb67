package api

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// liveServer is newTestServer on a port.
func liveServer(t *testing.T) (*Server, *nodetest.Person, string) {
	t.Helper()
	ann := nodetest.ForTest(t).Add("Ann")
	s, address := listening(t, ann)
	return s, ann, address
}

// listening serves a person's node on a free port of both loopbacks until the test ends.
func listening(t *testing.T, p *nodetest.Person) (*Server, string) {
	t.Helper()
	listeners, port, err := Listen(0)
	if err != nil {
		t.Fatal(err)
	}
	s := New(Config{Node: p.Node, UI: testPage, Port: port, Token: testToken, Faults: true})
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- s.Serve(ctx, listeners, 5*time.Second) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Errorf("serving ended with %v", err)
		}
	})
	return s, net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
}

func tokenProtocol() string {
	return "token." + base64.RawURLEncoding.EncodeToString([]byte(testToken))
}

func dial(t *testing.T, address, query string, options *websocket.DialOptions) (*websocket.Conn, *http.Response, error) {
	t.Helper()
	if options == nil {
		options = &websocket.DialOptions{Subprotocols: []string{liveProtocol, tokenProtocol()}}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	conn, res, err := websocket.Dial(ctx, "ws://"+address+route.BasePath+"/live"+query, options)
	if conn != nil {
		t.Cleanup(func() { _ = conn.CloseNow() })
	}
	return conn, res, err
}

func follow(t *testing.T, address, query string) *websocket.Conn {
	t.Helper()
	conn, _, err := dial(t, address, query, nil)
	if err != nil {
		t.Fatalf("follow %s: %v", query, err)
	}
	return conn
}

func next(t *testing.T, conn *websocket.Conn) demes.LiveEvent {
	t.Helper()
	event, _ := nextFrame(t, conn)
	return event
}

func nextFrame(t *testing.T, conn *websocket.Conn) (demes.LiveEvent, []byte) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	_, frame, err := conn.Read(ctx)
	if err != nil {
		t.Fatalf("read live event: %v", err)
	}
	var event demes.LiveEvent
	if err := json.Unmarshal(frame, &event); err != nil {
		t.Fatalf("live event %q: %v", frame, err)
	}
	return event, frame
}

func expect(t *testing.T, conn *websocket.Conn, words ...string) {
	t.Helper()
	for _, word := range words {
		event := next(t, conn)
		if got := event.Type + "@" + strconv.FormatUint(event.Seq, 10); got != word || event.Run == "" {
			t.Fatalf("got %s of the run %q, want %s", got, event.Run, word)
		}
	}
}

// draft makes a node publish one event, of the type "desk".
func draft(t *testing.T, p *nodetest.Person, chat demes.ChatID, text string) {
	t.Helper()
	if _, err := p.SetDesk(t.Context(), chat, demes.DeskChange{Draft: &text}); err != nil {
		t.Fatal(err)
	}
}

func TestLiveEventsResume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, ann := newTestServer(t)
		chat := ann.Found("Ducks")
		rest()
		hello := followPipe(t, s, "").next()
		seq := func(later uint64) string { return strconv.FormatUint(hello.Seq+later, 10) }
		resume := func(since uint64, run string) *websocket.Conn { return followPipe(t, s, "?since="+seq(since)+run).conn }

		draft(t, ann, chat, "one")
		first := followPipe(t, s, "").conn
		expect(t, first, "hello@"+seq(1))
		draft(t, ann, chat, "two")
		expect(t, first, "desk@"+seq(2))
		expect(t, resume(0, "&run="+hello.Run), "hello@"+seq(0), "desk@"+seq(1), "desk@"+seq(2))
		expect(t, resume(1, "&run="+hello.Run), "hello@"+seq(1), "desk@"+seq(2))
		expect(t, resume(1, ""), "hello@"+seq(1), "desk@"+seq(2))
		expect(t, resume(99, "&run="+hello.Run), "reset@"+seq(2))
		late := resume(1, "&run=another")
		expect(t, late, "reset@"+seq(2))
		draft(t, ann, chat, "three")
		if event := next(t, late); event.Seq != hello.Seq+3 || event.Run != hello.Run {
			t.Errorf("after the reset comes %+v, want event %s of the run %s", event, seq(3), hello.Run)
		}
	})
}

func TestLiveSocketNamesItsProtocolOnly(t *testing.T) {
	_, _, address := liveServer(t)
	conn, res, err := dial(t, address, "", nil)
	if err != nil || conn.Subprotocol() != liveProtocol {
		t.Fatalf("got protocol %q, %v; want %s", conn.Subprotocol(), err, liveProtocol)
	}
	if echoed := res.Header.Get("Sec-WebSocket-Protocol"); echoed != liveProtocol {
		t.Errorf("echoes %q, want %s and no token", echoed, liveProtocol)
	}
	header := http.Header{"Authorization": {"Bearer " + testToken}}
	if _, _, err := dial(t, address, "", &websocket.DialOptions{HTTPHeader: header}); err != nil {
		t.Errorf("a program with a header: %v", err)
	}
	plain := []string{liveProtocol, "token." + testToken}
	if _, _, err := dial(t, address, "", &websocket.DialOptions{Subprotocols: plain}); err != nil {
		t.Errorf("the token as it is: %v", err)
	}
}

func TestLiveSocketsThatAreRefused(t *testing.T) {
	_, _, address := liveServer(t)
	for _, c := range []struct {
		name      string
		protocols []string
		header    http.Header
		host      string
		status    int
	}{
		{"no token", []string{liveProtocol}, nil, "", 401},
		{"no protocols", nil, nil, "", 401},
		{"wrong token", []string{liveProtocol, "token.eA"}, nil, "", 401},
		{"no base64", []string{liveProtocol, "token.!!"}, nil, "", 401},
		{"wrong header beside the right protocol", []string{liveProtocol, tokenProtocol()}, http.Header{"Authorization": {"Bearer x"}}, "", 401},
		{"another protocol", []string{"demes.v9", tokenProtocol()}, nil, "", 400},
		{"a foreign page", []string{liveProtocol, tokenProtocol()}, http.Header{"Origin": {"http://evil.example"}}, "", 403},
		{"another port's page", []string{liveProtocol, tokenProtocol()}, http.Header{"Origin": {"http://127.0.0.1:1"}}, "", 403},
		{"no page at all", []string{liveProtocol, tokenProtocol()}, http.Header{"Origin": {"null"}}, "", 403},
		{"a cross-site page", []string{liveProtocol, tokenProtocol()}, http.Header{"Sec-Fetch-Site": {"cross-site"}}, "", 403},
		{"a rebound name", []string{liveProtocol, tokenProtocol()}, nil, "evil.example", 421},
	} {
		conn, res, err := dial(t, address, "", &websocket.DialOptions{Subprotocols: c.protocols, HTTPHeader: c.header, Host: c.host})
		if err == nil || conn != nil || res == nil || res.StatusCode != c.status {
			t.Errorf("%s: got %v, %v; want status %d", c.name, res, err, c.status)
		}
	}
	own := http.Header{"Origin": {"http://" + address}, "Sec-Fetch-Site": {"same-origin"}}
	if _, _, err := dial(t, address, "", &websocket.DialOptions{Subprotocols: []string{liveProtocol, tokenProtocol()}, HTTPHeader: own}); err != nil {
		t.Errorf("the node's own page: %v", err)
	}
}

func TestLiveWithoutWebSocket(t *testing.T) {
	s, _ := newTestServer(t)
	refused(t, s, 426, problem.CodeUpgrade, ask{path: "live"})
	refused(t, s, 426, problem.CodeUpgrade, ask{path: "live", header: map[string]string{"Upgrade": "websocket"}})
}

// closedWith waits until the server ends the socket and says why.
func closedWith(t *testing.T, conn *websocket.Conn) websocket.StatusCode {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	for {
		if _, _, err := conn.Read(ctx); err != nil {
			var closed websocket.CloseError
			if !errors.As(err, &closed) {
				t.Fatalf("the socket broke: %v", err)
			}
			return closed.Code
		}
	}
}

func TestSlowReadersAreDropped(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		s, ann := newTestServer(t)
		chat := ann.Found("Ducks")
		slow := followPipe(t, s, "")
		slow.next()
		for i := range 1500 { // more than the node and the cork hold for a listener
			draft(t, ann, chat, strconv.Itoa(i))
		}
		if code := closedWith(t, slow.conn); code != websocket.StatusTryAgainLater {
			t.Errorf("closed with %v, want try again later", code)
		}
	})
}

func TestWhoTalksOnTheLiveSocketIsCutOff(t *testing.T) {
	_, _, address := liveServer(t)
	for _, text := range []string{"hello", strings.Repeat("x", 10*maxLiveInput)} {
		conn := follow(t, address, "")
		expect(t, conn, "hello@0")
		if err := conn.Write(t.Context(), websocket.MessageText, []byte(text)); err != nil {
			t.Fatal(err)
		}
		if code := closedWith(t, conn); code != websocket.StatusPolicyViolation {
			t.Errorf("%d bytes: closed with %v, want policy violation", len(text), code)
		}
	}
}

func TestTooManyLiveSockets(t *testing.T) {
	_, ann, address := liveServer(t)
	var open []*websocket.Conn
	for range maxLive {
		open = append(open, follow(t, address, ""))
	}
	if _, res, err := dial(t, address, "", nil); err == nil || res.StatusCode != http.StatusTooManyRequests {
		t.Fatalf("socket %d: %v, want status 429", maxLive+1, err)
	}
	expect(t, open[maxLive-1], "hello@0") // else it may begin after the event
	chat := ann.Found("Ducks")
	if event := next(t, open[maxLive-1]); event.Seq != 1 || event.Chat != chat.String() {
		t.Errorf("the last socket got %+v, want the first event of the new chat", event)
	}
}

func TestClosingEndsLiveSockets(t *testing.T) {
	s, _, address := liveServer(t)
	conn := follow(t, address, "")
	expect(t, conn, "hello@0")
	go s.Close()
	if code := closedWith(t, conn); code != websocket.StatusGoingAway {
		t.Errorf("closed with %v, want going away", code)
	}
}

// TestClosingDoesNotWaitForAClientThatIsBusy as long as the WebSocket library would: five seconds.
func TestClosingDoesNotWaitForAClientThatIsBusy(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	s, _, address := liveServer(t)
	expect(t, follow(t, address, ""), "hello@0")
	closed := make(chan struct{})
	go func() { s.Close(); close(closed) }()
	select {
	case <-closed:
	case <-time.After(4500 * time.Millisecond):
		t.Fatal("the server waits for a client that reads nothing")
	}
}

func TestManySocketsAndCallsLeaveNoGoroutine(t *testing.T) {
	longtest.OrRace(t)
	_, _, address := liveServer(t)
	expect(t, follow(t, address, ""), "hello@0")
	before, heapBefore := runtime.NumGoroutine(), heapInUse()
	for range 200 {
		conn := follow(t, address, "")
		expect(t, conn, "hello@0")
		_ = conn.CloseNow()
	}
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for range 200 {
		res, err := client.Get("http://" + address + "/healthz")
		if err != nil {
			t.Fatal(err)
		}
		_ = res.Body.Close()
	}
	deadline := time.Now().Add(20 * time.Second)
	for runtime.NumGoroutine() > before+5 {
		if time.Now().After(deadline) {
			stacks := make([]byte, 1<<20)
			t.Fatalf("%d goroutines, %d before\n%s", runtime.NumGoroutine(), before, stacks[:runtime.Stack(stacks, true)])
		}
		runtime.Gosched()
	}
	if grown := heapInUse() - heapBefore; grown > 10<<20 { // the node has a queue of over 100 KiB for each listener
		t.Errorf("the heap has grown by %d KiB: listeners are left at the node", grown>>10)
	}
}

func heapInUse() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestEventsAreWhatTheirDescriptionSays(t *testing.T) {
	s, _ := newTestServer(t)
	position, rtt := uint64(3), 1.5
	message := demes.MessageView{ID: "d/1", Position: &position, State: demes.StateSettled}
	good := demes.KeysView{State: demes.KeysGood}
	live := demes.ChatView{Keys: good, Phase: demes.PhaseLive, Mode: demes.ModeSettled}
	chat := demes.ChatView{Keys: good, Phase: demes.PhaseLobby, Mode: demes.ModeProvisional, Members: []demes.MemberView{{RTTms: &rtt, Role: demes.RoleFounder}}, Host: &demes.Peer{}, Problem: &demes.ProblemView{}, CatchingUp: &demes.Progress{}}
	for _, event := range []demes.LiveEvent{
		{Type: "message", Chat: "c", Message: &message},
		{Type: "settled", Chat: "c", Messages: []demes.MessageView{message, {State: demes.StatePending}}},
		{Type: "host", Chat: "c", Detail: chat, Text: "Ann hosts now"}, {Type: "members", Chat: "c", Detail: &chat},
		{Type: "latency", Chat: "c", Detail: live}, {Type: "mode", Chat: "c"}, {Type: "election", Chat: "c", Text: "…"},
		{Type: "knock", Chat: "c", Detail: demes.KnockView{}}, {Type: "join", Detail: demes.JoinView{State: demes.JoinKnocking}},
		{Type: "typing", Chat: "c", Detail: demes.Peer{}}, {Type: "hello", Run: "r"}, {Type: "reset", Run: "r"},
	} {
		raw, err := json.Marshal(shownEvent(event))
		if err != nil {
			t.Fatal(err)
		}
		checkEvent(t, s, raw)
		if strings.Contains(string(raw), `"members":null`) || strings.Contains(string(raw), `"tried":null`) {
			t.Errorf("%s has null for a list: %s", event.Type, raw)
		}
	}
}

// Every field of the sent event stands in one of the described ones.
func TestDescribedEventsCoverTheSentOne(t *testing.T) {
	described := map[string]bool{}
	for _, event := range eventTypes {
		for _, field := range reflect.VisibleFields(event) {
			described[strings.Split(field.Tag.Get("json"), ",")[0]] = true
		}
	}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[demes.LiveEvent]()) {
		if name := strings.Split(field.Tag.Get("json"), ",")[0]; !described[name] {
			t.Errorf("events have %s, and openapi.json does not: add it in events.go", name)
		}
	}
}
