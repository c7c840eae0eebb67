package chat

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// rosterFilled is the stored value that says that fillRoster has nothing more to find.
const rosterFilled = "roster.filled"

// restoreRoster reads the roster after a restart. Earlier releases kept none: then it is filled,
// once, from what they have stored.
func (c *Chat) restoreRoster(values map[string][]byte) error {
	if err := c.RestoreRoster(values); err != nil {
		return err
	}
	unknown := func(d demes.DeviceID) bool { return c.CertOf(d) == nil && !c.State().Gone[d].Keeper }
	if len(values[rosterFilled]) > 0 || c.IsKeeper() || !slices.ContainsFunc(c.Devices(), unknown) {
		return nil
	}
	c.fillRoster(values)
	c.Put(rosterFilled, []byte{1})
	return nil
}

// fillRoster finds the devices that were members when this device came, and those that were added
// in the part of the log that it holds.
func (c *Chat) fillRoster(values map[string][]byte) {
	states := [][]byte{values["history.fold"]}
	for _, line := range slices.Sorted(maps.Keys(c.snapshots.earlier)) {
		states = append(states, c.snapshots.earlier[line].state)
	}
	for _, raw := range append(states, c.snapshots.start.state) {
		if state := (&wire.State{}); wire.Unmarshal(raw, state) == nil {
			c.NoteMembers(state)
		}
	}
	if found := (&wire.Found{}); wire.Unmarshal(c.Found().GetPayload(), found) == nil {
		c.noteAdded(found.GetCert(), found.GetName(), found.GetAddresses())
	}
	if end := c.noteAddedFrom(1); end < c.Log().First() { // an earlier membership may have left a part before a gap
		c.noteAddedFrom(c.Log().First())
	}
}

// noteAddedFrom notes the devices that commits have added from an index on. It returns the index
// at which the log ends or has a gap.
func (c *Chat) noteAddedFrom(index uint64) uint64 {
	for {
		entries, err := c.Store().Settled(c.ChatID(), index, wire.MaxBatch)
		if err != nil || len(entries) == 0 {
			return index
		}
		for _, entry := range entries {
			index = entry.Index + 1
			commit := &wire.Commit{}
			if e := entry.Event; e == nil || e.Kind != demes.KindCommit || entry.Void != "" || wire.Unmarshal(e.Payload, commit) != nil {
				continue
			}
			for _, change := range commit.GetChanges() {
				if body := (&wire.JoinBody{}); wire.Unmarshal(change.GetAdd().GetBody(), body) == nil {
					c.noteAdded(body.GetCert(), body.GetName(), body.GetAddresses())
				}
			}
		}
	}
}

// noteAdded notes a device as it came in, unless more is known of it.
func (c *Chat) noteAdded(cert *wire.DeviceCert, name string, addresses []string) {
	if d, _, err := wire.OpenCert(cert); err == nil && c.CertOf(d) == nil {
		c.NoteDevice(&wire.KnownDevice{Cert: cert, Name: name, Addresses: addresses})
	}
}
