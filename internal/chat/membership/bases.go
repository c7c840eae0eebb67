package membership

import (
	"bytes"
	"encoding/json"
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// ValueBases is the name under which the join snapshots of devices that joined by mail are stored, as JSON.
var ValueBases = storekey.NewChat("bases", storekey.OfDevice, storekey.KeptOnRejoin)

// maxPersistedBases bounds those snapshots. Each has the whole state and tree, and the devices of one commit share it.
const maxPersistedBases = 8

// joinBase is a snapshot of the state right after a device was added. The device's MLS Welcome is valid only for
// this state.
type joinBase struct {
	State []byte
	Tree  []byte // nil until it is persisted
	Index uint64
	Epoch uint64
	// LastSeq is the device's last event in State. Only a former member has one.
	LastSeq uint64 `json:",omitempty"`

	group     *mls.Observer // nil after a restart
	persisted bool
}

// newBase returns a join snapshot of the current chat state, whose encoding is given.
func (js *JoinServer) newBase(encoded []byte) *joinBase {
	state := js.facts.State()
	return &joinBase{State: encoded, Index: state.Head.Index, Epoch: state.Group.Epoch(), group: state.Group}
}

func (at *joinBase) tree() []byte {
	if at.group == nil {
		return at.Tree
	}
	return at.group.Tree()
}

// buildBase returns the base for a newly added device: a snapshot of the chat state to start from, with the MLS
// Welcome. It returns nil until the committed log is durable.
func (js *JoinServer) buildBase(device demes.DeviceID) *wire.Base {
	if !js.facts.IsDurable() {
		return nil
	}
	at, member := js.bases[device], js.facts.State().Members[device]
	// The Welcome fits only the state right after the addition. If that state is no longer cached, use the newest one;
	// in a later epoch the device must join by an external commit (spec/members.md#rejoining).
	if at == nil || at.Index != member.SinceIndex {
		at = js.newBase(js.facts.State().Encode())
	}
	base := &wire.Base{State: &wire.State{}, Lines: js.facts.Lines().Wire(), Found: js.facts.Found(), Tree: at.tree(), Admission: js.signAdmission(member)}
	base.Removals = js.membership.newestSignedRemovals()
	if wire.Unmarshal(at.State, base.State) != nil {
		return nil
	}
	if member.SinceEpoch == at.Epoch {
		base.Welcome = js.WelcomeAt(member.SinceIndex)
	}
	return base
}

// commitAt reads the MLS commit at a log index. It returns nil if there is none, or this device does not have that
// part of the log.
func (js *JoinServer) commitAt(index uint64) *wire.Commit {
	entries, err := js.facts.Store().Settled(js.facts.ChatID(), index, 1)
	if err != nil || len(entries) == 0 {
		return nil
	}
	if entries[0].Event == nil || entries[0].Event.Kind != demes.KindCommit {
		return nil
	}
	commit := &wire.Commit{}
	if wire.Unmarshal(entries[0].Event.Payload, commit) != nil {
		return nil
	}
	return commit
}

// WelcomeAt returns the Welcome message of the MLS commit at a log index.
func (js *JoinServer) WelcomeAt(index uint64) []byte { return js.commitAt(index).GetWelcome() }

// SaveBase caches the current chat state as the join snapshot for the devices that were just added. It evicts the
// snapshots that are no longer needed. Call it right after applying an MLS commit.
func (js *JoinServer) SaveBase() {
	isStoreOutdated := false
	for device, at := range js.bases {
		member := js.facts.State().Members[device]
		unneeded := member == nil || member.LastSeq > at.LastSeq || js.peers.IsConnected(device)
		rolledBack := at.Index > js.facts.State().Head.Index
		if unneeded || rolledBack {
			delete(js.bases, device)
			isStoreOutdated = isStoreOutdated || at.persisted
		}
	}
	var state []byte
	for _, device := range demes.SortedDevices(js.facts.State().Members) {
		if member := js.facts.State().Members[device]; member.SinceIndex == js.facts.State().Head.Index && device != js.facts.Self() && len(js.bases) < MaxWanted {
			if state == nil {
				state = js.facts.State().Encode()
			}
			js.cacheBase(device, state)
		}
	}
	if isStoreOutdated {
		js.storeBases()
	}
}

// cacheBase caches the current chat state, whose encoding is given, as the join snapshot of a device. A snapshot of
// the same entry stays, because the log is applied again after a restart.
func (js *JoinServer) cacheBase(device demes.DeviceID, encoded []byte) {
	if old := js.bases[device]; old == nil || !bytes.Equal(old.State, encoded) {
		js.bases[device] = js.newBase(encoded)
		js.bases[device].LastSeq = js.facts.State().Members[device].LastSeq
	}
}

// PersistBase stores the cached join snapshot of a device until that device has written, so that it can be welcomed
// again after a restart and in a later epoch. By mail, an external commit would cost further visits.
func (js *JoinServer) PersistBase(device demes.DeviceID) {
	at := js.bases[device]
	if at == nil || at.persisted {
		return
	}
	indexes := map[uint64]bool{at.Index: true}
	for _, other := range js.persistedBases() {
		indexes[other.Index] = true
	}
	if len(indexes) > maxPersistedBases {
		return
	}
	at.Tree, at.persisted = at.tree(), true
	js.storeBases()
}

func (js *JoinServer) persistedBases() map[demes.DeviceID]*joinBase {
	out := maps.Clone(js.bases)
	maps.DeleteFunc(out, func(_ demes.DeviceID, at *joinBase) bool { return !at.persisted })
	return out
}

func (js *JoinServer) storeBases() {
	var value []byte
	all, written := js.persistedBases(), map[uint64]bool{}
	for _, d := range demes.SortedDevices(all) {
		index := all[d].Index
		if written[index] {
			all[d] = &joinBase{Index: index, LastSeq: all[d].LastSeq}
		}
		written[index] = true
	}
	if len(all) > 0 {
		value, _ = json.Marshal(all) // never fails
	}
	js.out.Put(ValueBases, value)
}

// restoreBases loads the persisted join snapshots. Empty input means that there are none.
func (js *JoinServer) restoreBases(raw []byte) error {
	if len(raw) == 0 {
		return nil
	}
	var all map[demes.DeviceID]joinBase
	err := json.Unmarshal(raw, &all)
	full := map[uint64]joinBase{}
	for _, at := range all {
		if at.State != nil {
			full[at.Index] = at
		}
	}
	for device, stored := range all {
		at := full[stored.Index]
		at.LastSeq, at.persisted = stored.LastSeq, true
		js.bases[device] = &at
	}
	return err
}
