package mailbox

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// Servers lists the endpoints (scheme, host and port) that a device knows to be servers (spec/server.md#known-servers).
type Servers []string

// Has reports whether a relay is a mailbox at one of the servers.
func (s Servers) Has(relay string) bool {
	at := ServersAt(relay)
	return len(at) > 0 && slices.Contains(s, at[0])
}

// HasAny reports whether any of the relays is.
func (s Servers) HasAny(relays []string) bool { return slices.ContainsFunc(relays, s.Has) }

// ServersAt returns the endpoints of those relays whose path has a chat's tag. Anybody can spell such a path, so the
// caller needs another reason to trust them.
func ServersAt(relays ...string) (all Servers) {
	for _, relay := range relays {
		tag, _ := wire.SplitServerPath(relay)
		if !demes.IsServerRelay(relay) || !wire.ValidServerPass(tag) { // a tag has the form of a pass
			continue
		}
		if u, err := url.Parse(relay); err == nil {
			all = append(all, endpoint(u.Scheme, u.Hostname(), cmp.Or(u.Port(), defaultPorts[u.Scheme])))
		}
	}
	return all
}

var defaultPorts = map[string]string{"ws": "80", "wss": "443"}

// ServerOfKeeper returns the endpoint of the pipe among a keeper's addresses, if there is one.
func ServerOfKeeper(addresses []string) Servers {
	parts := strings.Split(wire.PipeAddress(addresses), "/") // /dns/NAME/tcp/PORT/wss
	if len(parts) != 6 {
		return nil
	}
	return Servers{endpoint(parts[5], parts[2], parts[4])}
}

func endpoint(scheme, host, port string) string {
	return scheme + "://" + strings.ToLower(host) + ":" + port
}

// Servers returns what was last passed to SetServers.
func (bs *Boxes) Servers() Servers { return bs.servers }

// SetServers sets the servers that this device knows from all its chats.
func (bs *Boxes) SetServers(known Servers) {
	if slices.Equal(bs.servers, known) {
		return
	}
	bs.servers = known
	bs.planChanged()
	bs.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// UsesOnlyServers reports whether no letter can go to a public relay, so that the budgets for those do not apply.
func (bs *Boxes) UsesOnlyServers() bool {
	all := slices.Concat(bs.Relays(), bs.Spares())
	return len(all) > 0 && !slices.ContainsFunc(all, func(relay string) bool { return !bs.servers.Has(relay) })
}
