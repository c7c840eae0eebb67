package chat

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/snapshots"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// rosterFilled is the storage key that marks the roster as backfilled.
var rosterFilled = storekey.NewChat("roster.filled", storekey.OfChat, storekey.KeptOnRejoin)

// rosterFiller backfills the roster of a chat that an earlier release stored without one.
type rosterFiller struct {
	facts     *session.Facts
	roster    *session.Roster
	out       *session.Turn
	snapshots *snapshots.Snapshots
}

// restoreRoster loads the roster after a restart. Earlier releases stored none, so it is backfilled once from
// their data.
func (rf *rosterFiller) restoreRoster(values journal.Values) error {
	if err := rf.roster.RestoreRoster(values); err != nil {
		return err
	}
	unknown := func(d demes.DeviceID) bool { return rf.roster.CertOf(d) == nil && !rf.facts.State().Gone[d].Keeper }
	if len(values[rosterFilled]) > 0 || rf.facts.IsKeeper() || !slices.ContainsFunc(rf.roster.Devices(), unknown) {
		return nil
	}
	rf.fillRoster(values)
	rf.out.Put(rosterFilled, []byte{1})
	return nil
}

// fillRoster backfills the roster from stored data. It adds the devices that were members when this device joined,
// and every device added in the local log.
func (rf *rosterFiller) fillRoster(values journal.Values) {
	for _, raw := range append([][]byte{values[history.ValueState]}, rf.snapshots.Starts()...) {
		if state := (&wire.State{}); wire.Unmarshal(raw, state) == nil {
			rf.roster.RecordMembers(state)
		}
	}
	if found := (&wire.Found{}); wire.Unmarshal(rf.facts.Found().GetPayload(), found) == nil {
		rf.recordAdded(found.GetCert(), found.GetName(), found.GetAddresses())
	}
	if end := rf.recordAddedFrom(1); end < rf.facts.Log().First() { // an earlier membership may have left a part before a gap
		rf.recordAddedFrom(rf.facts.Log().First())
	}
}

// recordAddedFrom scans the log from index and records in the roster every device that an MLS commit added. It
// returns the index at which the log ends or has a gap.
func (rf *rosterFiller) recordAddedFrom(index uint64) uint64 {
	for {
		entries, err := rf.facts.Store().Settled(rf.facts.ChatID(), index, wire.MaxBatch)
		if err != nil || len(entries) == 0 {
			return index
		}
		for _, entry := range entries {
			index = entry.Index + 1
			commit := &wire.Commit{}
			if !entry.EndsEpoch() || wire.Unmarshal(entry.Event.Payload, commit) != nil {
				continue
			}
			for _, change := range commit.GetChanges() {
				if body := (&wire.JoinBody{}); wire.Unmarshal(change.GetAdd().GetBody(), body) == nil {
					rf.recordAdded(body.GetCert(), body.GetName(), body.GetAddresses())
				}
			}
		}
	}
}

// recordAdded adds a device to the roster with the details that it joined with, unless its certificate is invalid
// or it is already known.
func (rf *rosterFiller) recordAdded(cert *wire.DeviceCert, name string, addresses []string) {
	if d, _, err := wire.OpenCert(cert); err == nil && rf.roster.CertOf(d) == nil {
		rf.roster.RecordDevice(&wire.KnownDevice{Cert: cert, Name: name, Addresses: addresses})
	}
}
