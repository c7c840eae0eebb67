package server

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/wire"
)

// A lost server stays in the log until somebody with the right removes it. Meanwhile each device decides for itself
// which keeper has taken its place (spec/server.md#replacing-a-server).

// reviewReplacements records which keepers each server replaces. That is persisted, because a hidden page has no links.
func (o *Offers) reviewReplacements() {
	if len(o.facts.State().Keepers) < 2 {
		return
	}
	for _, d := range demes.SortedDevices(o.facts.State().Keepers) {
		one, exists := o.all[d]
		if !exists {
			continue
		}
		if lost := o.predecessorsOf(d, one); !slices.Equal(lost, one.Replaces) {
			one.Replaces = lost
			o.put(d, one)
		}
	}
}

// predecessorsOf returns the keepers that a server replaces. Any keeper can claim an origin, so a linked one is never
// among them.
func (o *Offers) predecessorsOf(server demes.DeviceID, one offer) (lost []demes.DeviceID) {
	keepers := o.facts.State().Keepers
	isServing := one.isCurrent && o.peers.IsConnected(server)
	for _, d := range demes.SortedDevices(keepers) {
		isOlder := keepers[d].SinceIndex < keepers[server].SinceIndex
		if !isOlder || o.peers.IsConnected(d) {
			continue
		}
		if slices.Contains(one.Replaces, d) || isServing && o.endpointsOf(d).Has(one.Relay) {
			lost = append(lost, d)
		}
	}
	return lost
}

// ReplacementOf returns the newest server that has taken a keeper's place, or zero.
func (o *Offers) ReplacementOf(keeper demes.DeviceID) (newest demes.DeviceID) {
	var since uint64
	for d, k := range o.facts.State().Keepers {
		if k.SinceIndex > since && slices.Contains(o.all[d].Replaces, keeper) {
			newest, since = d, k.SinceIndex
		}
	}
	return newest
}

// IsReplaced reports whether another server has taken a keeper's place.
func (o *Offers) IsReplaced(keeper demes.DeviceID) bool { return !o.ReplacementOf(keeper).IsZero() }

// ActiveServer returns the first of the active keepers that is a server, or zero.
func (o *Offers) ActiveServer() demes.DeviceID {
	for _, keeper := range o.ActiveKeepers() {
		if len(o.endpointsOf(keeper)) > 0 {
			return keeper
		}
	}
	return demes.DeviceID{}
}

// ActiveKeepers returns the chat's keepers without the replaced ones, sorted.
func (o *Offers) ActiveKeepers() []demes.DeviceID {
	return slices.DeleteFunc(demes.SortedDevices(o.facts.State().Keepers), o.IsReplaced)
}

// ReplaceableOrigins returns where the user may add a server without the right to choose relays: at the origins of the
// chat's own mailbox at which no keeper is linked.
func (o *Offers) ReplaceableOrigins() (origins []string) {
	state := o.facts.State()
	relays, _ := o.chosenRelays()
	if o.facts.Gone() || !state.MayInvite(o.facts.Self()) || !demes.HasServerRelay(relays) {
		return nil
	}
	var linked mailbox.Servers
	for _, d := range o.peers.ConnectedKeepers() {
		linked = append(linked, o.endpointsOf(d)...)
	}
	tag := wire.ServerTag(state.Group.ID())
	for _, relay := range relays {
		if wire.HasServerTag(relay, tag) && !linked.Has(relay) {
			origins = append(origins, wire.ServerOrigin(relay))
		}
	}
	return origins
}
