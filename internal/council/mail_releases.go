package council

import (
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// isNominated reports whether a voter of version 0.0.5 or 0.0.6 has begun the newest term with a vote for this device.
// That voter now waits for it, so it campaigns in the next term.
func (m *Mail) isNominated() bool {
	term := m.newestTerm()
	for _, s := range m.states {
		if s.GetRole() == wire.VoterState_NOMINATOR && s.GetTerm() == term && s.GetVote() == m.replica.self {
			return !m.HasIncumbent() && !m.planted.Has(planted.Aloof)
		}
	}
	return false
}
