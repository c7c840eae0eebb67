package apitest

import (
	"context"

	"github.com/demes-chat/demes"
)

// Network shows a node in a home whose router lets nobody in.
func (f *Node) Network(context.Context) demes.NetworkView {
	return demes.NetworkView{Reach: demes.ReachNear, Port: 4001, Open: []string{}, Search: demes.SearchOff, Router: demes.RouterClosed}
}

// NetworkSettings shows a node that was started with --no-dht.
func (f *Node) NetworkSettings(context.Context) demes.NetworkSettings {
	f.mu.Lock()
	defer f.mu.Unlock()
	return demes.NetworkSettings{DHTFixed: true, PortMapping: !f.noPortMapping}
}

// ChangeNetworkSettings keeps the choice about the router.
func (f *Node) ChangeNetworkSettings(_ context.Context, change demes.NetworkChange) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if change.DHT != nil && *change.DHT {
		return demes.Problem(demes.CodeNotAllowed, "This node was started without the BitTorrent network", "Nothing was changed.")
	}
	if change.PortMapping != nil {
		f.noPortMapping = !*change.PortMapping
	}
	return f.Fail
}
