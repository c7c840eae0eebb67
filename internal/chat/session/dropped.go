package session

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// MayAcceptEvent reports whether uncommitted event e may be accepted from a peer. It normally refuses an event
// whose payload has been stripped, so that peers cannot censor messages.
func (ps *Peers) MayAcceptEvent(e *demes.Event) bool {
	// The exception is a log that has forked: the stripped event may have been committed on the other fork.
	return !wire.IsDropped(e) || len(ps.facts.lines.Known) > 0
}
