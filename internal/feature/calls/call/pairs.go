package call

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A browser sends and receives no packets of this package. Its page and that of each other participant form a pair,
// with a WebRTC connection of its own. The call only carries their signals (spec/contents.md#pairs).

// pairFileRate limits file transfers while this device is in a pair, whose line no beats measure.
const pairFileRate = 500_000

func (p *peer) isBrowser() bool { return p.presence.GetPairing() == wire.CallPresence_ONLY_PAIRS }

// handlesPackets reports whether p sends, receives or forwards the call's packets.
func (p *peer) handlesPackets() bool { return p.isActive() && !p.isBrowser() }

// SetTakesPairs says whether the user's page connects to browsers. Call it before Start or Join.
func (c *Call) SetTakesPairs(takes bool) { c.takesPairs = takes }

func (c *Call) ownPairing() wire.CallPresence_Pairing {
	switch {
	case c.cfg.Browser:
		return wire.CallPresence_ONLY_PAIRS
	case c.takesPairs:
		return wire.CallPresence_PAIRS_TOO
	}
	return wire.CallPresence_NO_PAIRS
}

// exchangesPackets reports whether p is in the call, and gets its media from this device as packets.
func (c *Call) exchangesPackets(p *peer) bool { return p.isIn() && !p.isBrowser() && !c.cfg.Browser }

// countPacketPeers counts the other devices in the call that are no browsers.
func (c *Call) countPacketPeers() (n int) {
	for _, p := range c.peers {
		if c.exchangesPackets(p) {
			n++
		}
	}
	return n
}

// isPairedWith reports whether this device and p are both in the call, and form a pair.
func (c *Call) isPairedWith(p *peer) bool {
	bothTakePairs := c.ownPairing() != wire.CallPresence_NO_PAIRS && p.presence.GetPairing() != wire.CallPresence_NO_PAIRS
	bothAreIn, oneIsBrowser := c.Session() != 0 && p.isIn(), c.cfg.Browser || p.isBrowser()
	return bothAreIn && bothTakePairs && oneIsBrowser
}

// hasBrowser reports whether the call has a browser, or would have one with this device.
func (c *Call) hasBrowser() bool {
	return c.cfg.Browser || slices.ContainsFunc(c.peers, func(p *peer) bool { return p.isIn() && p.isBrowser() })
}

// MaxDevices returns how many devices the call can have with this one.
func (c *Call) MaxDevices() int {
	if c.hasBrowser() {
		return demes.MaxInCallWithBrowser
	}
	return demes.MaxInCall
}

// countPictures counts the other devices that show a camera or a screen.
func (c *Call) countPictures() (n int) {
	for _, p := range c.peers {
		if p.isIn() && p.shows != wire.CallPresence_NONE {
			n++
		}
	}
	return n
}

// MayShow reports whether this device may show a picture.
func (c *Call) MayShow() bool {
	isShowing := c.own.shows != wire.CallPresence_NONE
	return isShowing || !c.hasBrowser() || c.countPictures() < demes.MaxPicturesWithBrowser
}

// HasTooManyPictures reports whether this device is a browser, and the call shows more pictures than one may get.
func (c *Call) HasTooManyPictures() bool {
	return c.cfg.Browser && c.Session() == 0 && c.countPictures() > demes.MaxPicturesWithBrowser
}

// signals holds the latest signal of each side of a pair. A signal replaces the one before, and is repeated in each
// presence until the other side names it, so neither a lost link nor a restart of the server loses it.
type signals struct {
	sent, received *wire.CallSignal
}

// SendSignal replaces this device's signal for the participant with a session. It returns false if they form no pair.
func (c *Call) SendSignal(now int64, to Session, signal demes.CallSignal) bool {
	c.now = now
	p := c.peerIn(to)
	if p == nil || !c.isPairedWith(p) {
		return false
	}
	p.signals.sent = &wire.CallSignal{Id: max(1, c.cfg.Rand()), To: uint64(to), Round: signal.Round, Sdp: signal.SDP}
	delete(c.presenceSentAt, p.device)
	c.sendPresences()
	return true
}

// Signal returns the latest signal of the participant with a session, if there is one.
func (c *Call) Signal(from Session) (_ demes.CallSignal, exists bool) {
	p := c.peerIn(from)
	if p == nil || !c.isPairedWith(p) || p.signals.received == nil {
		return demes.CallSignal{}, false
	}
	return demes.CallSignal{Round: p.signals.received.GetRound(), SDP: p.signals.received.GetSdp()}, true
}

// handleSignal stores the signal in a presence that p has sent itself. The fingerprint in it is all that keeps the relay
// from listening, so a presence that another device has passed on must never get here.
func (c *Call) handleSignal(p *peer, signal *wire.CallSignal) {
	isForThisSession := signal != nil && Session(signal.GetTo()) == c.Session()
	isWithinLimits := len(signal.GetRound()) <= demes.MaxSignalRound && len(signal.GetSdp()) <= demes.MaxSignalSDP
	if isForThisSession && isWithinLimits && c.isPairedWith(p) {
		p.signals.received = signal
	}
}

// addSignals adds to a presence for p the signal that p has yet to name, and the id of the one from p.
func (p *peer) addSignals(said *wire.CallPresence) {
	said.SignalHeard = p.signals.received.GetId()
	if p.signals.sent.GetId() != p.presence.GetSignalHeard() {
		said.Signal = p.signals.sent
	}
}

// showPairing adds to the view of a participant how it takes part in pairs.
func (c *Call) showPairing(v *demes.CallerView, p *peer) {
	describePairing(v, p.presence.GetPairing(), c.hasBrowser())
	v.Paired = c.isPairedWith(p)
	if v.Paired && p.signals.received != nil {
		v.Signal = Session(p.signals.received.GetId()).String()
	}
}

func describePairing(v *demes.CallerView, how wire.CallPresence_Pairing, hasBrowser bool) {
	v.Browser = how == wire.CallPresence_ONLY_PAIRS
	v.MissesBrowsers = how == wire.CallPresence_NO_PAIRS && hasBrowser
}
