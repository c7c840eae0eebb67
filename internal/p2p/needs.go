package p2p

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// SetNeeds says which links are needed less or more than usual. The map belongs to the transport.
func (t *Transport) SetNeeds(needs map[demes.DeviceID]wire.Need) {
	t.sleep.needs.Store(&needs)
	t.sleep.nudge()
}

// isNeedless reports whether this node needs no link to a device. It needs those to its relays and wards.
func (a *arrangement) isNeedless(seen sight) bool {
	return a.needs[seen.device] == wire.NeedNone && seen.heard.GetMinder() == wire.Sleep_NONE && !a.care.chose(seen.device)
}

// endIfNeedless ends a link that neither side needs, if one of them says itself that it sleeps.
// It waits for one that is being set up, which would take its place.
func (a *arrangement) endIfNeedless(seen sight) {
	isSettled := seen.link != nil && !seen.fluid
	if isSettled && a.hushes(seen) && a.isNeedless(seen) && seen.heard.GetNeedless() {
		seen.link.close("neither side needs it")
	}
}
