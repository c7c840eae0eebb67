package call

import (
	"encoding/binary"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/calls/sframe"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxVoices is how many audio streams a receiver gets at a time: the loudest.
	maxVoices     = 3
	silence       = 127 // the level, in -dBov
	speech        = 50  // a level below this is somebody speaking
	speechTimeout = 500 // after such a level
	// An audio stream's loudness is its last peak, less one decibel per fadeInterval, plus forwardedBonus decibels
	// while it is forwarded. This hysteresis keeps equally loud voices from being chopped.
	fadeInterval   = 40
	forwardedBonus = 6
)

// source is the state of one device's audio and video streams, as a forwarder sees them.
type source struct {
	session    Session
	shows      wire.CallPresence_Picture
	showsSince int64

	peak    int   // in decibels above silence
	peakAt  int64 // when it was
	voiceAt int64 // of the last packet
	spokeAt int64
	chosen  bool // it is among the loudest

	sent     meter // measures the video bitrate
	needs    int   // the recent peak of the video bitrate
	allowed  int   // the video bitrate allotted to it
	wantsKey bool  // a receiver needs a key frame
}

// recordLevel records the level of an audio packet, in -dBov, for ranking the speakers.
func (s *source) recordLevel(now int64, level uint8) {
	if loud := silence - int(min(level, silence)); loud >= s.decayedPeak(now) {
		s.peak, s.peakAt = loud, now
	}
	s.voiceAt = now
	if level < speech {
		s.spokeAt = now
	}
}

func (s *source) decayedPeak(now int64) int {
	return s.peak - int(min((now-s.peakAt)/fadeInterval, silence))
}

func (s *source) speaks(now int64) bool { return s.spokeAt != 0 && now < s.spokeAt+speechTimeout }

// loudness returns the value by which audio streams are ranked, in decibels above silence, or -1 if the source
// sends no audio.
func (s *source) loudness(now int64) int {
	switch {
	case s.voiceAt == 0 || now > s.voiceAt+4*tickInterval:
		return -1
	case s.chosen:
		return max(s.decayedPeak(now), 0) + forwardedBonus
	}
	return max(s.decayedPeak(now), 0)
}

func (s *source) isLouder(now int64, other *source) bool {
	a, b := s.loudness(now), other.loudness(now)
	return a > b || a == b && s.session < other.session
}

// HandlePacket processes a heartbeat, bundle or encrypted packet from a connected device. It takes ownership of
// packet.
func (c *Call) HandlePacket(now int64, from demes.DeviceID, packet []byte) {
	c.now = now
	p := c.peerOf(from)
	h, rest, ok := readHeader(packet)
	stopped := !c.IsActive() && c.lingerUntil == 0
	acceptsPackets := !stopped && !c.cfg.Browser
	if !ok || p == nil || !acceptsPackets {
		return
	}
	p.received.add(packet)
	if h.kind == kindBeat {
		c.handleBeat(p, rest)
	}
	p.packetAt = now
	p.markAlive(now)
	if h.kind == kindBeat {
		return
	}
	p.busyUntil = now + busyTimeout
	if h.kind == kindBundle {
		c.unbundle(p, rest)
	} else {
		c.handleSealed(p, h, packet, rest)
	}
}

// handleSealed forwards an encrypted packet from p if its header requests that, and decrypts it if it is addressed
// to this device. rest is the part of packet after the header.
func (c *Call) handleSealed(p *peer, h header, packet, rest []byte) {
	sealed, _, err := sframe.ReadHeader(rest)
	if err != nil || h.kind < kindVoice || h.kind > kindFeedback {
		return
	}
	author := c.peerIn(sessionOf(sealed.KID))
	if author == nil || !author.isIn() {
		return
	}
	if h.forward && author != p { // only the author may request forwarding
		return
	}
	packet[0] &^= flagForward
	wanted := h.target == 0 || h.target == c.own.session
	if h.forward {
		wanted = c.forward(author, h, packet) && wanted
	}
	if !wanted || c.Session() == 0 {
		return
	}
	if plain, ok := c.keys.open(sealed.KID, packet[:len(packet)-len(rest)], rest); ok {
		c.receive(author, h, plain)
	}
}

// forward relays author's packet to the other participants without decrypting it. It reports whether the local
// user should receive it too.
func (c *Call) forward(author *peer, h header, packet []byte) bool {
	author.reliesUntil = c.now + relyTimeout
	switch {
	case h.kind == kindVoice:
		author.recordLevel(c.now, h.hint)
	case h.kind == kindPicture && h.target == 0:
		author.sent.add(packet)
	}
	return c.fanOut(&author.source, h, packet)
}

// fanOut sends a packet to its target, or to all participants except its source; audio only if it is among the
// loudest. It reports whether the local user should receive it.
func (c *Call) fanOut(from *source, h header, packet []byte) bool {
	louder := 0
	if h.kind == kindVoice {
		louder = c.countLouder(from)
		from.chosen = louder < maxVoices
	}
	gets := func(to *source) bool { // nobody hears their own voice, so there is room for one more
		return louder < maxVoices || louder == maxVoices && to.isLouder(c.now, from)
	}
	for _, p := range c.peers {
		isRecipient := c.exchangesPackets(p) && &p.source != from
		isAddressed := h.target == 0 || h.target == p.session
		if isRecipient && isAddressed && gets(&p.source) {
			c.sendOnLink(p, from, h, packet)
		}
	}
	return gets(&c.own)
}

func (c *Call) countLouder(than *source) (n int) {
	if c.own.isLouder(c.now, than) {
		n++
	}
	for _, p := range c.peers {
		if p.isLouder(c.now, than) {
			n++
		}
	}
	return n
}

// unbundle splits a bundle into its length-prefixed packets and handles each of them.
func (c *Call) unbundle(from *peer, rest []byte) {
	for len(rest) >= 2 {
		end := 2 + int(binary.BigEndian.Uint16(rest))
		if end > len(rest) {
			return
		}
		if h, sealed, ok := readHeader(rest[2:end]); ok {
			c.handleSealed(from, h, rest[2:end], sealed)
		}
		rest = rest[end:]
	}
}
