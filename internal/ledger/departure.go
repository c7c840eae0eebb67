package ledger

import (
	"math"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// departureEpoch is an epoch that no chat reaches. A commit for it is void, but marks the devices that it removes
// as Leaving. This lets a person leave with all their devices, without needing the group keys and without revoking
// the devices (spec/members.md#leaving).
const departureEpoch = math.MaxUint64

// Departure builds the event payload by which a departing device takes its account's other devices out of the
// chat, with those that are still being added. It returns nil if there are no other devices.
func (s *State) Departure(author demes.DeviceID, joining ...demes.DeviceID) []byte {
	// The author sends this payload as an MLS commit event, just before its own leave event.
	commit := &wire.Commit{Epoch: departureEpoch}
	for _, d := range demes.SortedDevices(s.Members) {
		if m := s.Members[d]; d != author && m.Account == s.AccountOf(author) && !m.Leaving {
			commit.Changes = append(commit.Changes, &wire.Change{Kind: &wire.Change_Remove{Remove: d[:]}})
		}
	}
	for _, d := range joining {
		commit.Changes = append(commit.Changes, &wire.Change{Kind: &wire.Change_Remove{Remove: d[:]}})
	}
	if len(commit.Changes) == 0 {
		return nil
	}
	return wire.Marshal(commit)
}

// IsDeparture reports whether the event e marks all other devices of its author's account as leaving the chat. e
// may be nil.
func IsDeparture(e *demes.Event) bool {
	if e == nil || e.Kind != demes.KindCommit {
		return false
	}
	commit := &wire.Commit{}
	return wire.UnmarshalChanges(e.Payload, commit) == nil && commit.GetEpoch() == departureEpoch
}

// LeavesAsPerson reports whether the event e announces that a person leaves the chat with all of their devices,
// rather than with just one. e may be nil.
func LeavesAsPerson(e *demes.Event) bool {
	if IsDeparture(e) {
		return true
	}
	if e == nil || e.Kind != demes.KindLeave {
		return false
	}
	leave := &wire.Leave{}
	return wire.Unmarshal(e.Payload, leave) == nil && leave.GetPerson()
}
