package p2p

import (
	"context"
	"errors"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/protocol"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/inspect/traffic"
	"github.com/demes-chat/demes/internal/wire"
)

// filesProtocol carries files between members, on streams of its own: frames and beats never
// wait behind a file (docs/protocol.md#files).
const filesProtocol protocol.ID = "/demes/files/1"

var errCut = errors.New("cut off by a fault")

// OpenFiles opens a stream of the file protocol to a connected device, whose handler gets the
// other end. The caller closes it.
func (t *Transport) OpenFiles(ctx context.Context, to demes.DeviceID) (wire.Stream, error) {
	p := t.pairOf(to)
	if p == nil {
		return nil, errNoDevice
	}
	conn := p.connection()
	if conn == nil || t.isCut(p.id) {
		return nil, errors.New("not connected")
	}
	ctx, cancel := context.WithTimeout(ctx, setupTime)
	defer cancel()
	t.tellFileRate(to, 0) // before the first chunk is asked for
	stream, err := openStream(ctx, conn, filesProtocol)
	if err != nil {
		return nil, err
	}
	return filesStream{stream, t, to, t.tap.Files(traffic.Out, to)}, nil
}

// connection returns the one over which frames are sent; nil if there is none.
func (p *pair) connection() network.Conn {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.active == nil || p.active.dead() {
		return nil
	}
	return p.active.conn
}

// serveFiles hands a member's stream to the handler.
func (t *Transport) serveFiles(stream network.Stream) {
	device, err := deviceOf(stream.Conn().RemotePeer())
	if err != nil || !t.begin() {
		_ = stream.Reset()
		return
	}
	defer t.work.Done()
	t.handler.Files(device, filesStream{stream, t, device, t.tap.Files(traffic.In, device)})
}

// filesStream ends when a fault cuts the link, and gives way to calls.
type filesStream struct {
	network.Stream
	t      *Transport
	device demes.DeviceID
	tap    *traffic.Files
}

func (s filesStream) Read(p []byte) (int, error) {
	if s.t.isCut(s.Conn().RemotePeer()) {
		return 0, errors.Join(errCut, s.Reset())
	}
	n, err := s.Stream.Read(p[:s.t.tellFileRate(s.device, len(p))])
	s.t.awaitReading(n)
	s.tap.See(traffic.In, p[:n])
	return n, err
}

func (s filesStream) Write(p []byte) (written int, err error) {
	if s.t.isCut(s.Conn().RemotePeer()) {
		return 0, errors.Join(errCut, s.Reset())
	}
	s.tap.See(traffic.Out, p)
	for n := 0; written < len(p) && err == nil; written += n {
		n, err = s.Stream.Write(p[written:][:s.t.awaitSending(s.device, len(p)-written)])
	}
	return written, err
}
