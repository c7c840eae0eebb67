package keys

import (
	"cmp"

	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Load restores the MLS state from the saved secrets. If they are missing or damaged, the keys are lost and this
// device rejoins with new ones.
func (k *Keys) Load(saved *journal.Saved) {
	if records := saved.Secrets[SpaceNow]; len(records) > 0 {
		group, err := mls.Load(MlsRecords(records), k.facts.Policy())
		switch {
		case err != nil:
			k.changes = append(k.changes, journal.SecretChange{Space: SpaceNow, Reset: true}) // other members can supply what it would decrypt
		case k.facts.State().Group.Matches(group):
			k.group = group
		default:
			k.suspended = group
		}
	}
	k.leaf = loadLeafAge(saved)
	k.LoadPast(saved)
	k.loadOwn(saved.Secrets[SpaceOwn])
	k.loadRejoin(saved.Secrets[SpaceBack])
}

// MlsRecords converts stored values to records of package mls.
func MlsRecords(values []journal.Value) []mls.Record {
	out := make([]mls.Record, 0, len(values))
	for _, v := range values {
		out = append(out, mls.Record{Name: v.Name, Value: v.Data})
	}
	return out
}

// recordsOf converts records of package mls to values for the store.
func recordsOf(records []mls.Record) []journal.Value {
	out := make([]journal.Value, 0, len(records))
	for _, r := range records {
		out = append(out, journal.Value{Name: r.Name, Data: r.Value})
	}
	return out
}

// loadOwn restores this device's staged MLS commit from records, unless its epoch has ended.
func (k *Keys) loadOwn(records []journal.Value) {
	own := &ownCommit{}
	for _, r := range records {
		switch r.Name {
		case "event":
			own.event = wire.HashOf(r.Data)
		case "staged":
			if k.group != nil {
				own.staged, _ = k.group.ParseStaged(r.Data) // an error means that its epoch is over: another commit won
			}
		}
	}
	if own.staged != nil {
		k.own = own
	}
}

// loadRejoin restores this device's pending MLS external commit from records.
func (k *Keys) loadRejoin(records []journal.Value) {
	back, rest := &ExternalCommit{}, []journal.Value(nil)
	for _, r := range records {
		switch r.Name {
		case "commit":
			back.mls = r.Data
		case "ends":
			back.epoch = journal.ReadNumber(r.Data)
		default:
			rest = append(rest, r)
		}
	}
	if group, err := mls.Load(MlsRecords(rest), k.facts.Policy()); err == nil && len(back.mls) > 0 {
		back.group = group
		k.rejoin = back
	}
}

// Save adds all unsaved changes of the MLS secrets to the current write batch. The deletion of a message key is
// thus stored atomically with the message's plaintext.
func (k *Keys) Save() {
	changes := k.changes
	k.changes = nil
	if group := cmp.Or(k.group, k.suspended); k.changed && group != nil {
		changes = appendChanges(changes, SpaceNow, group)
	}
	k.changed = false
	for i := range k.past {
		if p := &k.past[i]; p.changed {
			p.changed = false
			changes = appendChanges(changes, SpacePast+p.name, p.group)
		}
	}
	if len(changes) > 0 {
		k.out.Batch().Secrets = append(k.out.Batch().Secrets, changes...)
	}
}

// appendChanges appends a group's unsaved changes to list, under the storage namespace space, and marks the group
// as saved.
func appendChanges(list []journal.SecretChange, space string, group *mls.Group) []journal.SecretChange {
	changes := group.Changes()
	if !changes.Reset && len(changes.Delete) == 0 && len(changes.Put) == 0 {
		return list
	}
	group.Saved() // the batch is stored before anything else happens
	return append(list, journal.SecretChange{Space: space, Reset: changes.Reset, Delete: changes.Delete, Put: recordsOf(changes.Put)})
}
