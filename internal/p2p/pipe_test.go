package p2p_test

import (
	"bytes"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/transporttest"
	"github.com/demes-chat/demes/internal/p2p"
	"github.com/demes-chat/demes/internal/p2p/pipe"
	"github.com/demes-chat/demes/internal/wire"
)

// webOrigin is a web server that outlives its keepers.
type webOrigin struct {
	url    string
	pipes  atomic.Pointer[pipe.Listener]
	isCut  atomic.Bool   // what it sends is lost
	isSlow atomic.Bool   // it sends 128 KB a second
	lagged chan struct{} // signals that it has delayed a write
}

type originListener struct {
	net.Listener
	origin *webOrigin
}

func (l originListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return originConn{conn, l.origin}, err
}

type originConn struct {
	net.Conn
	origin *webOrigin
}

func (c originConn) Write(data []byte) (int, error) {
	if c.origin.isCut.Load() {
		return len(data), nil
	}
	for part := range slices.Chunk(data, 12_800) {
		if c.origin.isSlow.Load() {
			c.origin.lag()
		}
		if _, err := c.Conn.Write(part); err != nil {
			return 0, err
		}
	}
	return len(data), nil
}

func (o *webOrigin) lag() {
	time.Sleep(100 * time.Millisecond)
	select {
	case o.lagged <- struct{}{}:
	default:
	}
}

func newWebOrigin(t *testing.T) *webOrigin {
	o := &webOrigin{lagged: make(chan struct{}, 1)}
	routes := http.NewServeMux()
	routes.HandleFunc(pipe.Path, func(w http.ResponseWriter, r *http.Request) { o.pipes.Load().ServeHTTP(w, r) })
	web := httptest.NewUnstartedServer(routes)
	web.Listener = originListener{web.Listener, o}
	web.Start()
	t.Cleanup(web.Close)
	o.url = strings.Replace(web.URL, "127.0.0.1", "localhost", 1)
	return o
}

func (o *webOrigin) newKeeper(t *testing.T) *device {
	pipes, err := pipe.NewListener(o.url)
	if err != nil {
		t.Fatal(err)
	}
	o.pipes.Store(pipes)
	return openDevice(t, p2p.Config{Pipes: pipes})
}

// shareChat gives each device the addresses of all, as a chat's log does.
func shareChat(all ...*device) {
	peers := map[demes.DeviceID][]string{}
	for _, d := range all {
		peers[d.id] = d.Addresses()
		if d.Port() == 0 {
			peers[d.id] = []string{wire.BrowserAddress}
		}
	}
	for _, d := range all {
		d.SetPeers(peers)
	}
}

func awaitLinks(t *testing.T, wanted bool, d *device, others ...*device) {
	t.Helper()
	isAsWanted := func(h transporttest.Observed) bool { return h.Connected == wanted }
	for _, other := range others {
		d.Await(t, other.id, "the state of the link", isAsWanted)
		other.Await(t, d.id, "the state of the link", isAsWanted)
	}
}

func TestBrowsersLinkThroughAServerUntilTheyAreRemoved(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	keeper, member := newWebOrigin(t).newKeeper(t), newDevice(t, true)
	ben, cleo := openDevice(t, p2p.Config{Browser: true}), openDevice(t, p2p.Config{Browser: true})
	shareChat(keeper, member, ben, cleo)
	awaitLinks(t, true, ben, keeper, member, cleo)
	frame := bytes.Repeat([]byte{7}, wire.MaxFrame)
	for _, to := range []*device{member, cleo} {
		if relay, _ := ben.Path(to.id); relay != keeper.id {
			t.Errorf("a browser's link goes through %s, want the server", relay.Short())
		}
		ben.Send(to.id, frame)
		to.Await(t, ben.id, "the frame", func(h transporttest.Observed) bool { return len(h.Frames) == 1 && bytes.Equal(h.Frames[0], frame) })
	}

	ben.SetPaused(true)
	if ben.Of(keeper.id).Connected {
		t.Error("a paused browser has a link")
	}
	awaitLinks(t, false, ben, keeper, member, cleo)
	ben.SetPaused(false)
	awaitLinks(t, true, ben, keeper, member, cleo)

	keeper.SetPeers(map[demes.DeviceID][]string{member.id: nil, cleo.id: {wire.BrowserAddress}}) // the others do not know yet
	awaitLinks(t, false, ben, keeper, member, cleo)
	if keeper.Send(ben.id, frame) || member.Send(ben.id, frame) {
		t.Error("a frame for a removed browser was taken")
	}
	awaitLinks(t, true, cleo, keeper, member)
}

func TestABrowserReplacesOnlyAPipeThatIsCut(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	origin := newWebOrigin(t)
	keeper, ben := origin.newKeeper(t), openDevice(t, p2p.Config{Browser: true})
	shareChat(keeper, ben)
	awaitLinks(t, true, ben, keeper)
	ben.CheckPipes()
	if !ben.Send(keeper.id, []byte{1}) {
		t.Fatal("a pipe that works was closed")
	}
	origin.isCut.Store(true)
	ben.CheckPipes()
	if ben.Send(keeper.id, []byte{2}) {
		t.Fatal("a pipe that is cut stays open")
	}
	ben.Await(t, keeper.id, "the end of the link", func(h transporttest.Observed) bool { return !h.Connected })
	origin.isCut.Store(false)
	awaitLinks(t, true, ben, keeper)
}

func TestABrowserKeepsASlowPipeThatIsBusy(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	origin := newWebOrigin(t)
	keeper, ben := origin.newKeeper(t), openDevice(t, p2p.Config{Browser: true})
	shareChat(keeper, ben)
	awaitLinks(t, true, ben, keeper)
	origin.isSlow.Store(true)
	keeper.Send(ben.id, make([]byte, 1<<20)) // the reply waits 2 s, behind a window of the multiplexer
	<-origin.lagged
	ben.CheckPipes()
	origin.isSlow.Store(false)
	if !ben.Send(keeper.id, []byte{1}) {
		t.Fatal("a pipe was closed while data arrived on it")
	}
}

func TestABrowserLinksToANewKeeperAtTheSameName(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	origin := newWebOrigin(t)
	lost, member, ben := origin.newKeeper(t), newDevice(t, false), openDevice(t, p2p.Config{Browser: true})
	shareChat(lost, member, ben)
	awaitLinks(t, true, ben, lost, member)
	if err := lost.Close(); err != nil {
		t.Fatal(err)
	}
	awaitLinks(t, false, ben, member)
	next := origin.newKeeper(t)
	shareChat(lost, next, member, ben)
	awaitLinks(t, true, ben, next, member)
	if ben.Of(lost.id).Connected {
		t.Error("the new keeper passes for the lost one")
	}
}

func TestAPipeFromAnyPageHasItsClientsAddress(t *testing.T) {
	pipes, err := pipe.NewListener("https://chat.example.org")
	if err != nil {
		t.Fatal(err)
	}
	defer pipes.Close()
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.RemoteAddr = "192.0.2.7:4321" // as behind a proxy
		pipes.ServeHTTP(w, r)
	}))
	defer web.Close()
	client, _, err := websocket.Dial(t.Context(), web.URL, &websocket.DialOptions{HTTPHeader: http.Header{"Origin": {"https://app.example.net"}}})
	if err != nil {
		t.Fatal(err)
	}
	defer client.CloseNow()
	conn, err := pipes.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	from, to := conn.RemoteMultiaddr().String(), conn.LocalMultiaddr().String()
	if from != "/ip4/192.0.2.7/tcp/4321/ws" || to != "/dns/chat.example.org/tcp/443/wss" {
		t.Errorf("the pipe goes from %s to %s", from, to)
	}
}
