package address

import (
	"cmp"
	"fmt"
	"net"
	"net/url"

	ma "github.com/multiformats/go-multiaddr"
)

// IsPipe reports whether addr is that of a WebSocket: a host, a TCP port, and /ws or /wss.
func IsPipe(addr ma.Multiaddr) bool {
	if len(addr) != 3 {
		return false
	}
	isWebSocket := addr[2].Code() == ma.P_WS || addr[2].Code() == ma.P_WSS
	return addr[1].Code() == ma.P_TCP && isWebSocket
}

// UsesPipe reports whether addr is that of a WebSocket, or of a circuit through one.
func UsesPipe(addr ma.Multiaddr) bool { return IsPipe(addr[:min(len(addr), 3)]) }

// PipeAt returns the address of the WebSocket at a web origin, such as https://chat.example.org.
func PipeAt(origin string) (ma.Multiaddr, error) {
	parsed, err := url.Parse(origin)
	if err != nil {
		return nil, err
	}
	port, protocol := "443", "/wss"
	if parsed.Scheme == "http" {
		port, protocol = "80", "/ws"
	}
	addrs, _, err := Parse(net.JoinHostPort(parsed.Hostname(), cmp.Or(parsed.Port(), port)))
	if err != nil {
		return nil, fmt.Errorf("origin %q: %w", origin, err)
	}
	tcp := addrs[len(addrs)-1]
	return tcp.Encapsulate(ma.StringCast(protocol)), nil
}
