package p2p

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	"github.com/libp2p/go-libp2p/core/protocol"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/multiformats/go-multistream"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/inspect/traffic"
	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/admission"
	"github.com/demes-chat/demes/internal/p2p/framing"
	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/wire"
)

// joinProtocol is the only protocol open to non-members. A stream carries one request and one response
// (spec/members.md#joining).
const joinProtocol protocol.ID = "/demes/join/2"

const (
	// joinTimeout bounds a request and its response, on either side.
	joinTimeout = admission.StrangerTimeout
	// maxJoins bounds the requests that are served concurrently.
	maxJoins = admission.MaxStrangers
	// joinLinger is how long the connection stays open after a response: an admitted guest keeps using it as a member,
	// and a waiting guest repeats its request.
	joinLinger = 5 * time.Second
	// negotiateTimeout bounds the protocol negotiation before a non-member's request.
	negotiateTimeout = 5 * time.Second
)

// joinServer serves the requests of the join protocol.
type joinServer struct {
	t     *Transport
	slots chan struct{}
	mux   *multistream.MultistreamMuxer[protocol.ID]
}

func newJoinServer(t *Transport) *joinServer {
	j := &joinServer{
		t: t, slots: make(chan struct{}, maxJoins),
		mux: multistream.NewMultistreamMuxer[protocol.ID](),
	}
	j.mux.AddHandler(joinProtocol, nil)
	j.mux.AddHandler(retiredJoinProtocol, nil)
	return j
}

// handleStrangerStream negotiates and serves a stream from a non-member. It resets the stream unless it is for the
// join protocol.
func (j *joinServer) handleStrangerStream(stream network.Stream) {
	var id protocol.ID
	err := stream.SetDeadline(time.Now().Add(negotiateTimeout))
	if err == nil {
		id, _, err = j.mux.Negotiate(stream)
	}
	if err == nil {
		err = stream.SetProtocol(id)
	}
	if err != nil {
		_ = stream.Reset()
		return
	}
	j.handleStream(stream)
}

// handleStream serves one join request and closes the stream, or resets it on failure.
func (j *joinServer) handleStream(stream network.Stream) {
	if !j.t.beginWork() {
		_ = stream.Reset()
		return
	}
	defer j.t.work.Done()
	if err := j.serve(stream); err != nil {
		_ = stream.Reset()
		j.t.logPeerEvent("join question dropped", "err", err)
		return
	}
	_ = stream.Close()
}

// serve reads a join request, passes it to the Handler and writes the response. It rejects the request if the peer
// has used up its quota, or if maxJoins requests are already being served.
func (j *joinServer) serve(stream network.Stream) error {
	id := stream.Conn().RemotePeer()
	device, err := libhost.DeviceOf(id)
	if err != nil {
		return err
	}
	if !j.t.gater.AllowRequest(id) {
		return errors.New("a second question")
	}
	select {
	case j.slots <- struct{}{}:
		defer func() { <-j.slots }()
	default:
		return errors.New("too many questions at once")
	}
	ctx, cancel := context.WithTimeout(j.t.ctx, joinTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = stream.Reset() })
	defer stop()
	ask, err := j.t.readMessage(stream, traffic.JoinAsk, wire.MaxJoinAsk, joinTimeout)
	if err != nil {
		return fmt.Errorf("read question: %w", err)
	}
	if err := j.t.faults.Apply(ctx, device); err != nil {
		return err
	}
	var answer []byte
	if stream.Protocol() == retiredJoinProtocol {
		answer = refuseOutdatedGuest(ask)
	} else {
		answer = j.t.handler.HandleJoin(ctx, device, stream.Conn().RemoteMultiaddr().String(), ask)
	}
	if answer == nil || len(answer) > wire.MaxJoinAnswer {
		return errors.New("no answer to give")
	}
	if err := j.t.faults.Apply(ctx, device); err != nil {
		return err
	}
	return j.t.writeMessage(stream, traffic.JoinAnswer, answer)
}

// readMessage reads the single frame of a stream, of at most max bytes. It also reports the frame to the traffic
// inspector.
func (t *Transport) readMessage(stream network.Stream, of traffic.Type, max int, timeout time.Duration) ([]byte, error) {
	message, err := framing.NewReader(stream, max).Next(time.Now().Add(timeout))
	if err == nil {
		t.tapMessage(traffic.In, stream, of, message)
	}
	return message, err
}

// tapMessage reports a message sent or received on stream to the traffic inspector (a debugging view), if that is
// in use. It is for one-off streams, such as those of join requests.
func (t *Transport) tapMessage(direction traffic.Direction, stream network.Stream, of traffic.Type, message []byte) {
	if !t.tap.IsWatched() {
		return
	}
	if device, err := libhost.DeviceOf(stream.Conn().RemotePeer()); err == nil {
		t.tap.Observe(direction, device, of, message)
	}
}

// writeMessage writes one frame and closes the write side of the stream.
func (t *Transport) writeMessage(stream network.Stream, of traffic.Type, message []byte) error {
	t.tapMessage(traffic.Out, stream, of, message)
	if err := framing.NewWriter(stream).Send(message); err != nil {
		return err
	}
	_ = stream.CloseWrite() // over QUIC, this fails if the other side has read the frame and closed already
	return nil
}

// unreachable returns the user-facing error for a device that a join request could not reach.
func unreachable(detail string, cause error) error {
	return &demes.Error{
		Code: demes.CodeUnreachable, Title: "This device does not answer.", Detail: detail, Cause: cause,
	}
}

const (
	detailAddress = "Check the address: it looks like 192.168.1.20:4001."
	detailOffline = "Ask whether it is online and reachable from here, then try again."
	detailOther   = "Another device answers at this address. Ask for a new link."
	detailSelf    = "This is the address of this very device."
)

// Join sends a request to join a chat to the given device, and returns the response and the responder's id.
//
// On failure it returns a *demes.Error with CodeUnreachable, although the request may have arrived. If the device
// was reached but did not respond, the error wraps wire.ErrBusy; if it lacks the protocol, wire.ErrOutdated.
func (t *Transport) Join(ctx context.Context, contact wire.Target, ask []byte) ([]byte, demes.DeviceID, error) {
	var device demes.DeviceID
	if len(ask) > wire.MaxJoinAsk {
		return nil, device, unreachable("The question is too long.", framing.ErrOversized)
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout+negotiateTimeout)
	defer cancel()
	defer context.AfterFunc(t.ctx, cancel)()
	id, addrs, err := t.resolveTarget(ctx, contact)
	if err != nil {
		return nil, device, err
	}
	if device, err = libhost.DeviceOf(id); err != nil {
		return nil, device, unreachable(detailOther, err)
	}
	if device == t.self {
		return nil, device, unreachable(detailSelf, nil)
	}
	if err := t.faults.Apply(ctx, device); err != nil {
		return nil, device, unreachable(detailOffline, err)
	}
	answer, err := t.dialAndRequest(ctx, id, addrs, ask)
	if err == nil {
		err = t.faults.Apply(ctx, device)
	}
	if err != nil {
		return nil, device, unreachable(detailOffline, err)
	}
	return answer, device, nil
}

// resolveTarget returns the peer id and addresses of the node to which a join request is sent. If only an address
// is given, it learns the id by a handshake.
func (t *Transport) resolveTarget(ctx context.Context, contact wire.Target) (peer.ID, []ma.Multiaddr, error) {
	var expected peer.ID
	if len(contact.Device) > 0 {
		device := demes.DeviceID{}
		if len(contact.Device) != len(device) {
			return "", nil, unreachable(detailOther, libhost.ErrNoDevice)
		}
		copy(device[:], contact.Device)
		id, err := libhost.PeerID(device)
		if err != nil {
			return "", nil, unreachable(detailOther, err)
		}
		expected = id
	}
	if contact.Address == "" && expected != "" {
		return expected, address.ParseAll(contact.Addresses, expected), nil
	}
	addrs, named, err := address.Parse(contact.Address)
	if err != nil {
		return "", nil, unreachable(detailAddress, err)
	}
	switch {
	case expected != "" && named != "" && expected != named:
		return "", nil, unreachable(detailOther, errors.New("the address names another device"))
	case expected != "":
		return expected, addrs, nil
	case named != "":
		return named, addrs, nil
	}
	found, err := libhost.IdentifyPeer(ctx, t.key, addrs, t.spawn)
	if err != nil {
		return "", nil, unreachable(detailOffline, err)
	}
	return found, addrs, nil
}

// dialAndRequest connects to a peer if necessary, sends a join request and returns the response. If the peer is
// not a member, the connection is closed after the delay joinLinger, unless another request is using it.
func (t *Transport) dialAndRequest(ctx context.Context, id peer.ID, addrs []ma.Multiaddr, ask []byte) ([]byte, error) {
	done := t.gater.AllowDial(id)
	defer func() {
		t.spawn(func() {
			select {
			case <-time.After(joinLinger):
			case <-t.ctx.Done():
			}
			if done() {
				_ = t.swarm.ClosePeer(id)
			}
		})
	}()
	t.swarm.Backoff().Clear(id)
	t.host.Peerstore().AddAddrs(id, addrs, peerstore.TempAddrTTL)
	if p := t.pairByPeerID(id); p != nil {
		t.host.Peerstore().AddAddrs(id, p.dialer.addresses(), peerstore.TempAddrTTL)
	}
	conn, err := t.dialWithRetry(ctx, id)
	if err != nil {
		return nil, fmt.Errorf("dial: %w", err)
	}
	answer, err := t.requestJoin(ctx, conn, ask)
	if errors.Is(err, multistream.ErrNotSupported[protocol.ID]{}) {
		return nil, fmt.Errorf("%w: %w", wire.ErrOutdated, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", wire.ErrBusy, err)
	}
	return answer, nil
}

// requestJoin sends a join request on a new stream of conn, and returns the response.
func (t *Transport) requestJoin(ctx context.Context, conn network.Conn, ask []byte) ([]byte, error) {
	stream, err := framing.OpenStream(ctx, conn, joinProtocol)
	if err != nil {
		return nil, fmt.Errorf("open join stream: %w", err)
	}
	defer func() { _ = stream.Reset() }()
	stop := context.AfterFunc(ctx, func() { _ = stream.Reset() })
	defer stop()
	if err := t.writeMessage(stream, traffic.JoinAsk, ask); err != nil {
		return nil, fmt.Errorf("ask: %w", err)
	}
	answer, err := t.readMessage(stream, traffic.JoinAnswer, wire.MaxJoinAnswer, joinTimeout)
	if err != nil {
		return nil, fmt.Errorf("read answer: %w", err)
	}
	return answer, nil
}

// dialAttemptTimeout bounds one dial of a device whose address is being looked up in the DHT.
const dialAttemptTimeout = 4 * time.Second

// dialWithRetry dials a device. While the device's address is being looked up in the DHT, it repeats short dials
// until one succeeds or ctx ends, because a dial in progress does not pick up new addresses.
func (t *Transport) dialWithRetry(ctx context.Context, id peer.ID) (network.Conn, error) {
	device, err := libhost.DeviceOf(id)
	if err != nil || !t.policy.IsSearchingFor(device) {
		return t.swarm.DialPeer(ctx, id)
	}
	for {
		short, cancel := context.WithTimeout(ctx, dialAttemptTimeout)
		conn, err := t.swarm.DialPeer(short, id)
		cancel()
		if err == nil {
			return conn, nil
		}
		t.swarm.Backoff().Clear(id)
		select {
		case <-time.After(minDialDelay):
		case <-ctx.Done():
			return nil, err
		}
	}
}
