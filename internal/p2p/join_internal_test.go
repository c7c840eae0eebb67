package p2p

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peerstore"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes/internal/node/transporttest"
)

// tardyConn has streams that end their writing only after the other side has stopped reading.
type tardyConn struct{ network.Conn }

func (c tardyConn) NewStream(ctx context.Context) (network.Stream, error) {
	stream, err := c.Conn.NewStream(ctx)
	return tardyStream{stream}, err
}

type tardyStream struct{ network.Stream }

func (s tardyStream) CloseWrite() error {
	_ = s.SetWriteDeadline(time.Now().Add(joinTimeout))
	for {
		if _, err := s.Write(nil); err != nil {
			return s.Stream.CloseWrite()
		}
		time.Sleep(time.Millisecond)
	}
}

func TestAnAnswerCountsThatComesBeforeTheQuestionIsClosed(t *testing.T) {
	open := func() *Transport {
		_, key := newKey(t)
		node, err := Open(Config{Key: key, Handler: transporttest.NewRecorder(), Log: slog.New(slog.DiscardHandler), Loopback: true})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = node.Close() })
		return node
	}
	guest, member := open(), open()
	id := member.host.ID()
	defer guest.gater.AllowDial(id)()
	guest.host.Peerstore().AddAddr(id, ma.StringCast(fmt.Sprintf("/ip4/127.0.0.1/udp/%d/quic-v1", member.Port())), peerstore.TempAddrTTL)
	conn, err := guest.swarm.DialPeer(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	if answer, err := guest.requestJoin(t.Context(), tardyConn{conn}, []byte("quack")); string(answer) != "quack" {
		t.Errorf("got %q, %v", answer, err)
	}
}
