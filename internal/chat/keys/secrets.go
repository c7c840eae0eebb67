package keys

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// Load reads the saved secrets. What is missing or damaged is lost: then this device
// rejoins with new keys.
func (k *Keys) Load(saved *journal.Saved) {
	if records := saved.Secrets[SpaceNow]; len(records) > 0 {
		group, err := mls.Load(MlsRecords(records), k.facts.Policy())
		switch {
		case err != nil:
			k.changes = append(k.changes, journal.SecretChange{Space: SpaceNow, Reset: true}) // other members can show what it would open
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

// LoadPast reads the keys of earlier epochs. A device that enters again needs them too: it has to delete
// them in time, and those of the messages that it reads.
func (k *Keys) LoadPast(saved *journal.Saved) {
	for _, space := range slices.Sorted(maps.Keys(saved.Secrets)) {
		name, is := strings.CutPrefix(space, SpacePast)
		if !is {
			continue
		}
		number, _, _ := strings.Cut(name, "-")
		epoch, err1 := strconv.ParseUint(number, 10, 64)
		group, err2 := mls.Load(MlsRecords(saved.Secrets[space]), k.facts.Policy())
		if err1 != nil || err2 != nil {
			k.changes = append(k.changes, journal.SecretChange{Space: space, Reset: true})
			continue
		}
		k.past = append(k.past, PastKeys{epoch: epoch, name: name, untilMs: int64(journal.ReadNumber(saved.Values["past."+name])), group: group})
	}
	slices.SortFunc(k.past, func(a, b PastKeys) int { return int(int64(a.epoch) - int64(b.epoch)) })
	k.SchedulePrune()
}

// MlsRecords returns stored values as records of package mls.
func MlsRecords(values []journal.Value) []mls.Record {
	out := make([]mls.Record, 0, len(values))
	for _, v := range values {
		out = append(out, mls.Record{Name: v.Name, Value: v.Data})
	}
	return out
}

// recordsOf returns records of package mls as values to store.
func recordsOf(records []mls.Record) []journal.Value {
	out := make([]journal.Value, 0, len(records))
	for _, r := range records {
		out = append(out, journal.Value{Name: r.Name, Data: r.Value})
	}
	return out
}

// loadOwn reads this device's commit, if it can still settle.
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

// loadRejoin reads this device's external commit.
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

// Save adds all changes of secrets to the batch of this turn. The same batch has what was
// read with them.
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

// appendChanges adds what has changed in a group since it was last saved.
func appendChanges(list []journal.SecretChange, space string, group *mls.Group) []journal.SecretChange {
	changes := group.Changes()
	if !changes.Reset && len(changes.Delete) == 0 && len(changes.Put) == 0 {
		return list
	}
	group.Saved() // the batch is stored before anything else happens
	return append(list, journal.SecretChange{Space: space, Reset: changes.Reset, Delete: changes.Delete, Put: recordsOf(changes.Put)})
}
