package membership

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// A keeper has no keys, so it needs no commit: an ordinary event adds or removes it (spec/members.md#keepers).

// handleKeeperJoin returns the response to a device that asks to join as a keeper (keyless storage peer), and adds
// the device if its invite is valid.
func (js *JoinServer) handleKeeperJoin(device demes.DeviceID, body *wire.JoinBody, request *wire.JoinRequest) *wire.JoinAnswer {
	if js.facts.State().Keepers[device] != nil {
		return js.welcomeKeeper()
	}
	switch reason := js.membership.clockCorrectedState().CheckKeeper(body, device); {
	case js.membership.excludes(body):
		return refuse(demes.CodeRefused)
	case reason == "":
		return js.addWaitReason(js.admitKeeper(device, request))
	case reason == ledger.VoidFull:
		return refuse(demes.CodeChatFull)
	case reason == ledger.VoidInvite && js.mayBecomeValid(body):
		return js.inviteNotReadyResponse()
	}
	return refuse(demes.CodeRefused)
}

// admitKeeper submits the event that adds a keeper (storage-only peer) to the chat, unless one is in flight. It
// returns a WAITING response, or a refusal if too many are queued.
func (js *JoinServer) admitKeeper(device demes.DeviceID, request *wire.JoinRequest) *wire.JoinAnswer {
	settled := js.facts.State().Members[js.facts.Self()].LastSeq
	for d, seq := range js.keepers {
		if seq <= settled {
			delete(js.keepers, d)
		}
	}
	if js.keepers[device] == 0 {
		if len(js.keepers) >= ledger.MaxKeepers {
			return refuse(demes.CodeTooMany)
		}
		id, err := js.submitKeeper(&wire.KeeperChange{Kind: &wire.KeeperChange_Add{Add: request}})
		if err != nil {
			return refuse(demes.CodeTooMany)
		}
		js.keepers[device] = id.Seq
	}
	return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
}

// isKeeperBeingAdded reports whether a pending event of any member adds the device as a keeper.
func (js *JoinServer) isKeeperBeingAdded(device demes.DeviceID) bool {
	for _, log := range js.facts.Pending().Logs {
		for _, e := range log {
			change := &wire.KeeperChange{}
			if e.Kind != demes.KindKeeper || wire.Unmarshal(e.Payload, change) != nil {
				continue
			}
			if _, d, err := js.facts.Checker().OpenJoin(change.GetAdd()); err == nil && d == device {
				return true
			}
		}
	}
	return false
}

// submitKeeper queues an event that adds, removes or updates a keeper (storage-only peer), and returns the event's
// ID.
func (js *JoinServer) submitKeeper(change *wire.KeeperChange) (demes.EventID, error) {
	return js.outbox.Submit(demes.KindKeeper, wire.Marshal(change), "")
}

// welcomeKeeper returns the response that completes the join of a keeper (storage-only peer). The response holds
// the chat's public state, without the title. Until the committed log is durable, a WAITING response is returned
// instead.
func (js *JoinServer) welcomeKeeper() *wire.JoinAnswer {
	if !js.facts.IsDurable() {
		return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
	}
	state := js.facts.State().Wire()
	state.Title = ""
	return &wire.JoinAnswer{State: wire.JoinAnswer_WELCOME, Base: &wire.Base{State: state, Lines: js.facts.Lines().Wire(), Tree: js.facts.State().Group.Tree()}}
}

// Delays before the host publishes a keeper's new addresses in the log, in ms. Each update costs an event.
const (
	KeeperAddressDelay       = 10_000      // after the addresses last changed: a keeper discovers them one by one
	MinKeeperAddressInterval = 10 * 60_000 // after the previous update
)

// advertisement holds the addresses at which a connected keeper reports that it can be dialled, best first.
type advertisement struct {
	addresses   []string
	since       int64 // Mono ms when it first reported them
	publishedAt int64 // Mono ms when this device last published its addresses; 0: never
}

// isCoveredBy reports whether the addresses in the log have the keeper's preferred one, and agree on that for browsers.
func (a *advertisement) isCoveredBy(logged []string) bool {
	direct := wire.WithoutPipes(a.addresses)
	hasPreferred := len(direct) == 0 || slices.Contains(logged, direct[0])
	return hasPreferred && wire.PipeAddress(logged) == wire.PipeAddress(a.addresses)
}

// RecordKeeperAddresses stores the network addresses that a keeper (storage-only peer) advertises, so that the
// Raft leader can write them to the log. It does nothing if the addresses are invalid or the device is not a
// keeper.
func (js *JoinServer) RecordKeeperAddresses(keeper demes.DeviceID, addresses []string) {
	if js.facts.State().Keepers[keeper] == nil || len(addresses) == 0 || !wire.ValidAddresses(addresses) {
		return
	}
	p := js.keeperAddresses[keeper]
	if p == nil {
		p = &advertisement{}
		js.keeperAddresses[keeper] = p
	}
	if !slices.Equal(p.addresses, addresses) {
		p.addresses, p.since = addresses, js.facts.Now().Mono
		js.hosts.ScheduleDuties(KeeperAddressDelay)
	}
}

// PublishKeeperAddresses writes to the log the network addresses of each keeper (storage-only peer) whose
// preferred address has changed. Updates are rate limited. The Raft leader calls it, because keepers cannot write
// events.
func (js *JoinServer) PublishKeeperAddresses() {
	maps.DeleteFunc(js.keeperAddresses, func(device demes.DeviceID, _ *advertisement) bool { return js.facts.State().Keepers[device] == nil })
	for _, device := range demes.SortedDevices(js.keeperAddresses) {
		p := js.keeperAddresses[device]
		if p.isCoveredBy(js.facts.State().Keepers[device].Addresses) {
			continue
		}
		at := p.since + KeeperAddressDelay
		if p.publishedAt != 0 {
			at = max(at, p.publishedAt+MinKeeperAddressInterval)
		}
		if at > js.facts.Now().Mono {
			js.hosts.ScheduleDuties(at - js.facts.Now().Mono)
			continue
		}
		if _, err := js.submitKeeper(&wire.KeeperChange{Kind: &wire.KeeperChange_NewAddresses{NewAddresses: &wire.KeeperAddresses{Device: device[:], Addresses: p.addresses}}}); err == nil {
			p.publishedAt = js.facts.Now().Mono
		}
	}
}

// removeKeeper submits the event that removes a keeper (storage-only peer) from the chat, if this device has the
// right.
func (js *JoinServer) removeKeeper(keeper *ledger.Keeper) error {
	if me := js.facts.State().Members[js.facts.Self()]; me != nil && !ledger.MayRemoveKeeper(me, keeper) {
		return demes.Problem(demes.CodeNotAllowed, "You may not remove this server", "Ask the person who added it, the founder or an admin.")
	}
	_, err := js.submitKeeper(&wire.KeeperChange{Kind: &wire.KeeperChange_Remove{Remove: keeper.Device[:]}})
	return err
}
