package server

import (
	"cmp"
	"math"
	"net"
	"net/url"
	"strconv"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// maxCredential bounds the name and the password for a server's call relay, in bytes.
const maxCredential = 256

// callRelay is a server's offer to relay this device's calls (spec/server.md#the-relay-for-calls). The zero value is none.
type callRelay struct {
	Port     int  `json:",omitempty"`
	IsClosed bool `json:",omitempty"` // the server could not open the port
	OverTLS  bool `json:",omitempty"` // it also relays at the port of its origin

	username, password string // not persisted: a call needs a link to the server, which brings its offer
}

func callRelayOf(m *wire.CallRelay) callRelay {
	hasValidPort := m.GetPort() > 0 && m.GetPort() <= math.MaxUint16
	if !hasValidPort || max(len(m.GetUsername()), len(m.GetPassword())) > maxCredential {
		return callRelay{}
	}
	return callRelay{Port: int(m.GetPort()), IsClosed: m.GetClosed(), OverTLS: m.GetOverTls(), username: m.GetUsername(), password: m.GetPassword()}
}

// callURLs returns the addresses of the offer's relay (RFC 7065), the best first.
func (o offer) callURLs() (urls []string) {
	origin, err := url.Parse(o.Origin)
	if err != nil {
		return nil
	}
	if !o.Calls.IsClosed {
		address := "turn:" + net.JoinHostPort(origin.Hostname(), strconv.Itoa(o.Calls.Port))
		urls = append(urls, address+"?transport=udp", address+"?transport=tcp")
	}
	if port := o.tlsCallPort(); port != 0 {
		urls = append(urls, "turns:"+net.JoinHostPort(origin.Hostname(), strconv.Itoa(port))+"?transport=tcp")
	}
	return urls
}

// tlsCallPort returns the port at which the server relays over TLS, or 0.
func (o offer) tlsCallPort() int {
	origin, err := url.Parse(o.Origin)
	if err != nil || !o.Calls.OverTLS || origin.Scheme != "https" {
		return 0
	}
	port, _ := strconv.Atoi(cmp.Or(origin.Port(), "443")) // 0 if it is no number
	return port
}

// shownCallPort returns the port that a caller is told of. A closed one is named only if TLS does not replace it.
func (o offer) shownCallPort() (port int, isClosed bool) {
	if tlsPort := o.tlsCallPort(); o.Calls.IsClosed && tlsPort != 0 {
		return tlsPort, false
	}
	return o.Calls.Port, o.Calls.IsClosed
}

// CallRelays returns the relays that the chat's servers have offered in this run. Each is at its server's origin, so
// a keeper can name no other host.
func (o *Offers) CallRelays() []demes.CallRelay {
	all := []demes.CallRelay{}
	for _, d := range o.ActiveKeepers() {
		one := o.all[d]
		if urls := one.callURLs(); one.Calls.username != "" && len(urls) > 0 {
			all = append(all, demes.CallRelay{URLs: urls, Username: one.Calls.username, Credential: one.Calls.password})
		}
	}
	return all
}

// OffersCalls reports whether the chat has a server whose release knows calls with browsers.
func (o *Offers) OffersCalls() bool {
	for _, d := range o.ActiveKeepers() {
		if o.all[d].Calls.Port != 0 {
			return true
		}
	}
	return false
}
