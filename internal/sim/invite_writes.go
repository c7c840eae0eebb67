package sim

import (
	"crypto/ed25519"
	"slices"
)

// inviteWrites tracks which invites of a node are not stored yet, by public key. A real node returns a link only
// once it is stored, so its user makes another after a crash. A simulated joiner gets the link at once.
type inviteWrites struct {
	unstored    []string
	interrupted []string // a crash came before they were stored
}

func (iw *inviteWrites) begin(key ed25519.PublicKey) { iw.unstored = append(iw.unstored, string(key)) }

func (iw *inviteWrites) markStored() { iw.unstored = nil }

func (iw *inviteWrites) interrupt() {
	iw.interrupted = append(iw.interrupted, iw.unstored...)
	iw.unstored = nil
}

func (iw *inviteWrites) wasInterrupted(key ed25519.PublicKey) bool {
	return slices.Contains(iw.interrupted, string(key))
}
