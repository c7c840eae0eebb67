package transporttest

import (
	"context"
	"crypto/ed25519"

	"github.com/demes-chat/demes"
)

// Settings reports the DHT and port mapping as permanently off, because the simulated network has neither.
func (e *Endpoint) Settings() demes.NetworkSettings {
	return demes.NetworkSettings{DHTFixed: true, PortMappingFixed: true}
}

// ChangeSettings rejects a change that enables the DHT or port mapping, and ignores any other.
func (e *Endpoint) ChangeSettings(c demes.NetworkChange) error {
	enablesDHT := c.DHT != nil && *c.DHT
	enablesPortMapping := c.PortMapping != nil && *c.PortMapping
	if enablesDHT || enablesPortMapping {
		return demes.Problem(demes.CodeNotAllowed, "This network has no DHT and no routers", "Nothing was changed.")
	}
	return nil
}

// Expect only counts its calls on the simulated network. A real transport uses the call to discover better addresses for
// this device before an invite link is created.
func (e *Endpoint) Expect(context.Context, ed25519.PublicKey) { e.expected.Add(1) }

// Expected returns how often Expect was called.
func (e *Endpoint) Expected() int { return int(e.expected.Load()) }
