package server

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/wire"
)

// A lost server stays in the log until somebody with the right removes it. Meanwhile each device decides for itself
// which keeper has taken its place (spec/server.md#replacing-a-server).

// ReplacementOf returns the server that has proved the origin which a keeper had, or zero. The addresses in the log
// tell the origin of an older keeper from which this device has no offer.
func (o *Offers) ReplacementOf(keeper demes.DeviceID) demes.DeviceID {
	keepers := o.facts.State().Keepers
	own, hasOffered := o.all[keeper]
	if own.IsProved || keepers[keeper] == nil {
		return demes.DeviceID{}
	}
	for _, d := range demes.SortedDevices(keepers) {
		hasBeenServer := hasOffered || keepers[keeper].SinceIndex < keepers[d].SinceIndex
		if one := o.all[d]; one.IsProved && hasBeenServer && o.endpointsOf(keeper).Has(one.Relay) {
			return d
		}
	}
	return demes.DeviceID{}
}

// IsReplaced reports whether another server has taken a keeper's place.
func (o *Offers) IsReplaced(keeper demes.DeviceID) bool { return !o.ReplacementOf(keeper).IsZero() }

// ActiveServer returns the first active keeper that has proved its origin, or else the first that names one, or zero.
func (o *Offers) ActiveServer() (first demes.DeviceID) {
	for _, keeper := range o.ActiveKeepers() {
		if o.all[keeper].IsProved {
			return keeper
		}
		if first.IsZero() && len(o.endpointsOf(keeper)) > 0 {
			first = keeper
		}
	}
	return first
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
		if o.FailedClaimOf(d) == "" {
			linked = append(linked, o.endpointsOf(d)...)
		}
	}
	tag := wire.ServerTag(state.Group.ID())
	for _, relay := range relays {
		if wire.HasServerTag(relay, tag) && !linked.Has(relay) {
			origins = append(origins, wire.ServerOrigin(relay))
		}
	}
	return origins
}
