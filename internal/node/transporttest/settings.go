package transporttest

import (
	"context"
	"crypto/ed25519"

	"github.com/demes-chat/demes"
)

// Settings implements node.Transport: a Network has neither a DHT nor routers.
func (e *Endpoint) Settings() demes.NetworkSettings {
	return demes.NetworkSettings{DHTFixed: true, PortMappingFixed: true}
}

// ChangeSettings implements node.Transport.
func (e *Endpoint) ChangeSettings(c demes.NetworkChange) error {
	if c.DHT != nil && *c.DHT || c.PortMapping != nil && *c.PortMapping {
		return demes.Problem(demes.CodeNotAllowed, "This network has no DHT and no routers", "Nothing was changed.")
	}
	return nil
}

// Expect implements node.Transport: on a Network every address is good.
func (e *Endpoint) Expect(context.Context, ed25519.PublicKey) {}
