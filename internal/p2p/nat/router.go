package nat

import (
	"crypto/sha256"
	"slices"
	"time"

	ma "github.com/multiformats/go-multiaddr"

	"github.com/demes-chat/demes/internal/p2p/address"
	"github.com/demes-chat/demes/internal/p2p/portmap"
)

// router holds the node's two port mappers. Both are nil if port mapping is disabled.
type router struct {
	nat *portmap.Mapper
	// firewall opens IPv6 pinholes for addresses that are advertised anyway. They are never treated as open, because
	// members that have only IPv4 still need a relay or the DHT.
	firewall *portmap.Mapper
}

// newRouter creates the port mappers for the IPv4 NAT and the IPv6 firewall, with a PCP secret derived from the
// device key.
func (r *Reach) newRouter(wanted, paused func() bool) router {
	key, _ := r.host.Peerstore().PrivKey(r.host.ID()).Raw() // never fails for Ed25519
	secret := sha256.Sum256(append([]byte("DeMes port mapping\x00"), key...))
	cfg := portmap.Config{Port: r.port, Secret: secret[:], Log: r.log, Wanted: wanted, Paused: paused, Changed: r.handleMappingChange}
	nat := portmap.New(cfg)
	cfg.IPv6, cfg.Changed = true, func() {}
	return router{nat, portmap.New(cfg)}
}

// mappers returns the IPv4 and IPv6 port mappers, or nil if port mapping is disabled.
func (r router) mappers() []*portmap.Mapper {
	if r.nat == nil {
		return nil
	}
	return []*portmap.Mapper{r.nat, r.firewall}
}

// startMappers runs the port mappers until the context ends.
func (r *Reach) startMappers() {
	if !address.HasSockets {
		return
	}
	for _, mapper := range r.router.mappers() {
		r.spawn(func() { mapper.Run(r.ctx) })
	}
}

// CheckPort makes the port mappers re-evaluate immediately whether a mapping is wanted.
func (r *Reach) CheckPort() {
	for _, mapper := range r.router.mappers() {
		mapper.Wake()
	}
}

// MappingAttempted returns a channel that is closed once the first port mapping attempt has finished. It must not
// be called if port mapping is disabled, that is, if Config.WantsPort is nil.
func (r *Reach) MappingAttempted() <-chan struct{} { return r.router.nat.Attempted() }

// handleMappingChange updates this node's external addresses after the router's port mappings have changed, and
// announces them to the members.
func (r *Reach) handleMappingChange() {
	now := r.mappedAddresses()
	r.mu.Lock()
	before := r.opened
	if len(now) > 0 {
		r.opened = now
	}
	// Forget the confirmed addresses that are no longer mapped.
	r.confirmed = slices.DeleteFunc(slices.Clone(r.confirmed), func(a ma.Multiaddr) bool { return ma.Contains(before, a) && !ma.Contains(now, a) })
	r.probedAt = time.Time{}
	r.mu.Unlock()
	elsewhere := len(before) > 0 && len(now) > 0 && !before[0][0].Equal(&now[0][0]) // the IP address
	// A new external IP is treated as a change of network.
	if elsewhere {
		r.resetExternal()
	}
	r.spawn(func() {
		if elsewhere {
			r.members.HandleNetworkChange()
		}
		r.members.Announce()
		// Have one member test the new addresses by dialling back.
		r.probeViaAnyMember()
	})
}

// mappedAddresses lists the external IPv4 addresses of the router's port mappings.
func (r *Reach) mappedAddresses() []ma.Multiaddr {
	if r.router.nat == nil {
		return nil
	}
	return r.router.nat.Addresses()
}

// pinholes lists the IPv6 addresses for which the router's firewall has been opened.
func (r *Reach) pinholes() []ma.Multiaddr {
	if r.router.firewall == nil {
		return nil
	}
	return r.router.firewall.Addresses()
}
