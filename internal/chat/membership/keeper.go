package membership

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// A keeper has no keys, so it needs no commit: an ordinary event lets it in or takes it out
// (docs/protocol.md#keepers).

// answerKeeper answers a device that wants to be a keeper.
func (m *Membership) answerKeeper(device demes.DeviceID, body *wire.JoinBody, request *wire.JoinRequest) *wire.JoinAnswer {
	if m.s.State().Keepers[device] != nil {
		return m.welcomeKeeper()
	}
	switch reason := m.corrected().CheckKeeper(body, device); {
	case m.shutsOut(body):
		return refuse(demes.CodeRefused)
	case reason == "":
		return m.sayWhoIsMissing(m.admitKeeper(device, request))
	case reason == ledger.VoidFull:
		return refuse(demes.CodeChatFull)
	case reason == ledger.VoidInvite && m.mayBecomeValid(body):
		return m.waitForInvite()
	}
	return refuse(demes.CodeRefused)
}

// admitKeeper writes the event that lets a keeper in, unless one is under way.
func (m *Membership) admitKeeper(device demes.DeviceID, request *wire.JoinRequest) *wire.JoinAnswer {
	settled := m.s.State().Members[m.s.Self()].LastSeq
	for d, seq := range m.keepers {
		if seq <= settled {
			delete(m.keepers, d)
		}
	}
	if m.keepers[device] == 0 {
		if len(m.keepers) >= ledger.MaxKeepers {
			return refuse(demes.CodeTooMany)
		}
		id, err := m.submitKeeper(&wire.KeeperChange{Kind: &wire.KeeperChange_Add{Add: request}})
		if err != nil {
			return refuse(demes.CodeTooMany)
		}
		m.keepers[device] = id.Seq
	}
	return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
}

func (m *Membership) submitKeeper(change *wire.KeeperChange) (demes.EventID, error) {
	return m.outbox.Submit(demes.KindKeeper, wire.Marshal(change), "")
}

// welcomeKeeper returns what a keeper needs to begin: the public state, without the title.
func (m *Membership) welcomeKeeper() *wire.JoinAnswer {
	if !m.s.IsDurable() {
		return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING}
	}
	state := m.s.State().Wire()
	state.Title = ""
	return &wire.JoinAnswer{State: wire.JoinAnswer_WELCOME, Base: &wire.Base{State: state, Lines: m.s.Lines().Wire(), Tree: m.s.State().Group.Tree()}}
}

// When the host writes into the log where a keeper is now, in ms. Each time costs an event.
const (
	PlaceSteady = 10_000      // after the keeper has changed its mind last: it learns its addresses one after the other
	PlaceAgain  = 10 * 60_000 // after the last time
)

// place is where a connected keeper says that it can be dialled, best first.
type place struct {
	addresses []string
	since     int64 // Mono ms when it said so first
	toldAt    int64 // Mono ms when this device last told the others; 0: never
}

// KeeperAt notes where a keeper says that it can be dialled.
func (m *Membership) KeeperAt(keeper demes.DeviceID, addresses []string) {
	if m.s.State().Keepers[keeper] == nil || len(addresses) == 0 || !wire.ValidAddresses(addresses) {
		return
	}
	p := m.places[keeper]
	if p == nil {
		p = &place{}
		m.places[keeper] = p
	}
	if !slices.Equal(p.addresses, addresses) {
		p.addresses, p.since = addresses, m.s.Now().Mono
		m.s.WakeHost(PlaceSteady)
	}
}

// TellPlaces is the host's work: it tells the members where the keepers are that have moved.
// They cannot do so themselves.
func (m *Membership) TellPlaces() {
	maps.DeleteFunc(m.places, func(device demes.DeviceID, _ *place) bool { return m.s.State().Keepers[device] == nil })
	for _, device := range demes.SortedDevices(m.places) {
		p := m.places[device]
		if slices.Contains(m.s.State().Keepers[device].Addresses, p.addresses[0]) {
			continue
		}
		at := p.since + PlaceSteady
		if p.toldAt != 0 {
			at = max(at, p.toldAt+PlaceAgain)
		}
		if at > m.s.Now().Mono {
			m.s.WakeHost(at - m.s.Now().Mono)
			continue
		}
		if _, err := m.submitKeeper(&wire.KeeperChange{Kind: &wire.KeeperChange_Moved{Moved: &wire.KeeperPlace{Device: device[:], Addresses: p.addresses}}}); err == nil {
			p.toldAt = m.s.Now().Mono
		}
	}
}

// removeKeeper takes a keeper out of the chat.
func (m *Membership) removeKeeper(keeper *ledger.Keeper) error {
	if me := m.s.State().Members[m.s.Self()]; me != nil && !ledger.MayRemoveKeeper(me, keeper) {
		return demes.Problem(demes.CodeNotAllowed, "You may not remove this keeper", "Ask the person who added it, the founder or an admin.")
	}
	_, err := m.submitKeeper(&wire.KeeperChange{Kind: &wire.KeeperChange_Remove{Remove: keeper.Device[:]}})
	return err
}
