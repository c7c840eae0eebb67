package server

import (
	"math"
	"net"
	"net/url"
	"strconv"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// maxCredential bounds the name and the password for a server's call relay, in bytes.
const maxCredential = 256

// callRelay is a server's offer to relay this device's calls (spec/server.md#calls). The zero value is none.
type callRelay struct {
	Port     int  `json:",omitempty"`
	IsClosed bool `json:",omitempty"` // the server could not open the port

	username, password string // not persisted: a call needs a link to the server, which brings its offer
}

func callRelayOf(m *wire.CallRelay) callRelay {
	hasValidPort := m.GetPort() > 0 && m.GetPort() <= math.MaxUint16
	if !hasValidPort || max(len(m.GetUsername()), len(m.GetPassword())) > maxCredential {
		return callRelay{}
	}
	return callRelay{Port: int(m.GetPort()), IsClosed: m.GetClosed(), username: m.GetUsername(), password: m.GetPassword()}
}

// CallRelays returns the relays that the chat's servers have offered in this run. Each is at its server's origin, so
// a keeper can name no other host.
func (o *Offers) CallRelays() []demes.CallRelay {
	all := []demes.CallRelay{}
	for _, d := range demes.SortedDevices(o.facts.State().Keepers) {
		one := o.all[d]
		origin, err := url.Parse(one.Origin)
		if err != nil || one.Calls.username == "" || one.Calls.IsClosed {
			continue
		}
		address := "turn:" + net.JoinHostPort(origin.Hostname(), strconv.Itoa(one.Calls.Port))
		all = append(all, demes.CallRelay{
			URLs: []string{address + "?transport=udp", address + "?transport=tcp"}, Username: one.Calls.username, Credential: one.Calls.password,
		})
	}
	return all
}

// OffersCalls reports whether the chat has a server whose release knows calls with browsers.
func (o *Offers) OffersCalls() bool {
	for d := range o.facts.State().Keepers {
		if o.all[d].Calls.Port != 0 {
			return true
		}
	}
	return false
}
