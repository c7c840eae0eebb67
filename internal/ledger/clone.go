package ledger

import (
	"maps"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// A voter works out what entries would do before it signs them (spec/log.md#proofs).

// Clone returns a copy to which entries can be applied without a change to s.
func (s *State) Clone() *State {
	clone := *s
	clone.Members, clone.Keepers, clone.Invites = cloneValues(s.Members), cloneValues(s.Keepers), cloneValues(s.Invites)
	clone.Gone = maps.Clone(s.Gone)
	return &clone
}

// ApplyPending applies the payload of an unsettled event to a clone, for display, and reports whether it has an effect. It
// skips commits, which depend on their place in the log.
func (s *State) ApplyPending(e *demes.Event) bool {
	author := s.Members[e.ID.Device]
	if author == nil || author.Leaving || e.Kind == demes.KindCommit {
		return false
	}
	return s.applyPayload(author, e) == ""
}

func cloneValues[K comparable, V any](m map[K]*V) map[K]*V {
	out := make(map[K]*V, len(m))
	for key, value := range m {
		out[key] = new(*value)
	}
	return out
}

// IsTakeover reports whether a council of these voters would let one person decide alone, where none can now.
func (s *State) IsTakeover(voters []demes.DeviceID) bool {
	if len(voters) == 0 || s.Planted.Has(planted.Meek) {
		return false
	}
	return council.IsTakeover(s.ownersOf(s.Council), s.ownersOf(voters), s.Electorate())
}

// Admits reports whether a voter that knows the given rules may append or sign a record. record may be nil.
func (s *State) Admits(record *wire.Record, rules uint32) bool {
	_, voters := wire.HostRecordIn(record)
	return wire.RulesIn(record) <= rules && !s.IsTakeover(voters) && !wire.IsResigned(record)
}

// ownersOf returns the account of each distinct member among the devices.
func (s *State) ownersOf(devices []demes.DeviceID) (owners []demes.AccountID) {
	seen := map[demes.DeviceID]bool{}
	for _, d := range devices {
		if s.IsMember(d) && !seen[d] {
			seen[d] = true
			owners = append(owners, s.AccountOf(d))
		}
	}
	return owners
}
