// Package turn relays the pairs of a call, as a TURN server (RFC 8656; spec/server.md#the-relay-for-calls).
//
// Its relay addresses exist only in memory, in one table for each chat. So it needs one port, and passes packets only
// between the devices of one chat: it has no socket with which to reach anything else.
//
//	turn.go     the ports, and who may use them
//	network.go  the relay addresses of a chat, and its quota
//	udp.go      the source address of answers
//	probe.go    the test of demes node doctor
package turn

import (
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/pion/logging"
	pion "github.com/pion/turn/v5"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	realm = "demes"
	// idleTimeout ends a silent TCP connection. A client renews its allocation within ten minutes.
	idleTimeout = 11 * time.Minute
	// writeTimeout ends one whose client has stopped reading.
	writeTimeout = 10 * time.Second
)

// Relay is a TURN server. It is safe for concurrent use.
type Relay struct {
	server *pion.Server

	mu    sync.Mutex
	chats map[demes.ChatID]*network
}

// Serve starts a relay, which takes ownership of the sockets. udp may be nil. The listeners may be for TCP or TLS. The
// relay admits nobody until SetMembers is called.
func Serve(udp *net.UDPConn, listeners ...net.Listener) (*Relay, error) {
	r := &Relay{chats: map[demes.ChatID]*network{}}
	onlyRelayAddresses := func(_ net.Addr, peer net.IP) bool { return peer.Equal(relayIP) }
	config := pion.ServerConfig{
		Realm: realm, AuthHandler: r.authenticate,
		LoggerFactory:       &logging.DefaultLoggerFactory{Writer: io.Discard}, // it would log addresses
		StrictAddressFamily: true,                                              // so a client with IPv6 meets one with IPv4
	}
	var sockets []io.Closer
	if udp != nil {
		sockets = append(sockets, udp)
		config.PacketConnConfigs = []pion.PacketConnConfig{{PacketConn: withReplySource(udp), RelayAddressGenerator: allocator{r}, PermissionHandler: onlyRelayAddresses}}
	}
	for _, listener := range listeners {
		sockets = append(sockets, listener)
		config.ListenerConfigs = append(config.ListenerConfigs,
			pion.ListenerConfig{Listener: timedListener{listener}, RelayAddressGenerator: allocator{r}, PermissionHandler: onlyRelayAddresses})
	}
	var err error
	r.server, err = pion.NewServer(config)
	if err == nil {
		return r, nil
	}
	for _, socket := range sockets {
		err = errors.Join(err, socket.Close())
	}
	return nil, err
}

// Close ends all allocations, and closes the sockets.
func (r *Relay) Close() error {
	r.mu.Lock()
	for _, n := range r.chats {
		n.setMembers(nil)
	}
	clear(r.chats)
	r.mu.Unlock()
	return r.server.Close()
}

// SetMembers sets the password of each device that may use the relay in a chat, and ends the allocations of all others.
// The caller must not modify the map afterwards.
func (r *Relay) SetMembers(chat demes.ChatID, passwords map[demes.DeviceID]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.chats[chat] == nil {
		r.chats[chat] = newNetwork()
	}
	r.chats[chat].setMembers(passwords)
	if len(passwords) == 0 {
		delete(r.chats, chat)
	}
}

// find returns the chat and the device that a username names. The network is nil if there is no such chat.
func (r *Relay) find(username string) (*network, demes.DeviceID) {
	chatText, deviceText, _ := strings.Cut(username, wire.CallUserSeparator)
	chat, _ := demes.ParseChatID(chatText) // the zero ids match nothing
	device, _ := demes.ParseDeviceID(deviceText)
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.chats[chat], device
}

func (r *Relay) authenticate(request *pion.RequestAttributes) (userID string, key []byte, ok bool) {
	n, device := r.find(request.Username)
	if n == nil {
		return "", nil, false
	}
	password, isMember := n.passwordOf(device)
	return request.Username, pion.GenerateAuthKey(request.Username, realm, password), isMember
}

// allocator implements pion.RelayAddressGenerator. It has no TCP allocations (RFC 6062), which would connect outwards.
type allocator struct{ relay *Relay }

func (allocator) Validate() error { return nil }

func (a allocator) AllocatePacketConn(request pion.AllocateListenerConfig) (net.PacketConn, net.Addr, error) {
	n, device := a.relay.find(request.UserID)
	if n == nil || request.Network != "udp4" {
		return nil, nil, errors.ErrUnsupported
	}
	p, err := n.allocate(device)
	if err != nil {
		return nil, nil, err
	}
	return p, p.address, nil
}

func (allocator) AllocateListener(pion.AllocateListenerConfig) (net.Listener, net.Addr, error) {
	return nil, nil, errors.ErrUnsupported
}

func (allocator) AllocateConn(pion.AllocateConnConfig) (net.Conn, error) {
	return nil, errors.ErrUnsupported
}

// timedListener gives its connections timeouts, which pion does not.
type timedListener struct{ net.Listener }

func (l timedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return timedConn{conn}, nil
}

type timedConn struct{ net.Conn }

func (c timedConn) Read(p []byte) (int, error) {
	_ = c.SetReadDeadline(time.Now().Add(idleTimeout)) // the read fails too
	return c.Conn.Read(p)
}

func (c timedConn) Write(p []byte) (int, error) {
	_ = c.SetWriteDeadline(time.Now().Add(writeTimeout)) // the write fails too
	n, err := c.Conn.Write(p)
	if err != nil {
		_ = c.Close() // a partial message has broken the framing
	}
	return n, err
}
