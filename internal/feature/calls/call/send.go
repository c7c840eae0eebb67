package call

import (
	"bytes"
	"slices"

	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxPayload is more than a browser puts into one packet.
	maxPayload = 1_500
	// maxRedundantPayload bounds an audio packet that is sent redundantly: with the next two, it fits one datagram.
	maxRedundantPayload = 350
	// retransmitBufferSize is how many packets of the local video can be retransmitted.
	retransmitBufferSize = 512
	// minKeyFrameInterval is the minimum time between two key frames that peers request. They are large.
	minKeyFrameInterval = 1_000
	// A receiver earns one retransmission per packetsPerRepair packets, and saves up to maxRepairCredit, so a bad
	// connection costs the others little.
	packetsPerRepair = 4
	maxRepairCredit  = 100
	sealBytes        = 48 // room for a header, and what SFrame adds
)

// sender is the state of this device's outgoing audio and video streams.
type sender struct {
	voice, picture numbering
	before         []entry // the last two voice packets
	history        []entry // by number, in a ring
	pictures       int     // how many packets were sent
	key            uint32  // the number with which the last key frame begins
	keyRequested   bool    // the encoder was asked for the next
	keyAt          int64   // when the encoder was last asked for a key frame
}

// numbering extends RTP's 16-bit sequence numbers to 32 bits.
type numbering struct{ last uint32 }

func (n *numbering) extend(number uint16) uint32 {
	if n.last == 0 {
		n.last = 1<<16 | uint32(number)
	}
	n.last += uint32(int32(int16(number - uint16(n.last))))
	return n.last
}

// Send encrypts a packet of the user's audio or video, and sends it to the other participants.
func (c *Call) Send(now int64, m Media) {
	c.now = now
	if c.Session() == 0 || len(m.Payload) > maxPayload {
		return
	}
	if m.Picture {
		c.sendPicture(m)
	} else {
		c.sendVoice(m)
	}
}

// sendVoice sends an audio packet together with the previous one, or the previous two on lossy links, because
// audio cannot wait for a retransmission.
func (c *Call) sendVoice(m Media) {
	s := &c.sender
	e := entry{number: s.voice.extend(m.Number), time: m.Time, payload: bytes.Clone(m.Payload)}
	if c.muted {
		return
	}
	repeated := s.before
	if !c.isLossy() {
		repeated = repeated[max(0, len(repeated)-1):]
	}
	var plain []byte
	for _, earlier := range repeated {
		plain = earlier.append(plain)
	}
	if len(e.payload) <= maxRedundantPayload {
		s.before = append(s.before[max(0, len(s.before)-1):], e)
	} else {
		s.before = nil
	}
	c.own.recordLevel(c.now, m.Level)
	c.emit(header{kind: kindVoice, hint: m.Level}, e.append(plain))
}

func (c *Call) isLossy() bool {
	return c.now < c.lossyUntil || slices.ContainsFunc(c.peers, func(p *peer) bool { return p.presence.GetLossy() })
}

func (c *Call) sendPicture(m Media) {
	s := &c.sender
	e := entry{number: s.picture.extend(m.Number), time: m.Time, payload: bytes.Clone(m.Payload)}
	if c.own.shows == wire.CallPresence_NONE {
		return
	}
	if m.Key {
		e.hint, c.own.wantsKey, s.key, s.keyRequested = hintKey, false, e.number, false
	}
	if m.Last {
		e.hint |= hintLast
	}
	if s.history == nil {
		s.history = make([]entry, retransmitBufferSize)
	}
	s.history[e.number%retransmitBufferSize] = e
	s.pictures++
	c.own.sent.add(e.payload)
	c.emit(header{kind: kindPicture, hint: e.hint}, e.append(nil))
}

// handleFeedback processes a receiver's key frame request and retransmits the video packets that it is missing,
// within its rate limit, unless a key frame makes them obsolete.
func (c *Call) handleFeedback(from *peer, plain []byte) {
	feedback, s := &wire.CallFeedback{}, &c.sender
	if wire.Unmarshal(plain, feedback) != nil || c.own.shows == wire.CallPresence_NONE {
		return
	}
	c.own.wantsKey = c.own.wantsKey || feedback.GetKeyFrame()
	earned := s.pictures/packetsPerRepair + maxRepairCredit
	from.repaired = min(max(from.repaired, earned-maxRepairCredit), earned)
	for _, number := range feedback.GetMissing() {
		keyFramePending := s.keyRequested && c.now < s.keyAt+minKeyFrameInterval
		if s.history == nil || from.repaired >= earned || keyFramePending {
			return
		}
		if e := s.history[number%retransmitBufferSize]; e.number == number && number >= max(s.key, 1) {
			from.repaired++
			c.emit(header{kind: kindPicture, hint: e.hint, target: from.session}, e.append(nil))
		}
	}
}

// emit encrypts a packet and sends it through the forwarder, and directly to every participant that the forwarder
// does not reach.
func (c *Call) emit(h header, plain []byte) {
	packet := c.keys.seal(c.now, c.own.session, h.append(make([]byte, 0, len(plain)+sealBytes), c.cfg.Chat), plain)
	if packet == nil {
		return
	}
	if c.via == nil {
		c.fanOut(&c.own, h, packet)
		return
	}
	up := bytes.Clone(packet)
	up[0] |= flagForward
	c.sendOnLink(c.via, &c.own, h, up)
	for _, p := range c.peers {
		if c.isLeftOut(p) && (h.target == 0 || h.target == p.session) {
			c.sendOnLink(p, &c.own, h, packet)
		}
	}
}

// isLeftOut reports whether p is a participant that this device reaches directly, but its forwarder does not.
func (c *Call) isLeftOut(p *peer) bool { return p.isIn() && p.alive && !c.reaches(c.via, p) }

// requestKeyFrame requests a key frame from the local encoder if a receiver needs one, at most once per
// minKeyFrameInterval.
func (c *Call) requestKeyFrame() {
	s := &c.sender
	needed := c.own.wantsKey && c.own.shows != wire.CallPresence_NONE
	rateLimited := s.keyAt != 0 && c.now < s.keyAt+minKeyFrameInterval
	if needed && !rateLimited {
		c.own.wantsKey, s.keyAt, s.keyRequested = false, c.now, true
		c.world.WantKeyFrame()
	}
}

// sendOnLink sends a source's packet to one peer. Video is paced, audio is bundled in large calls, and everything
// else is sent immediately.
func (c *Call) sendOnLink(to *peer, from *source, h header, packet []byte) {
	switch {
	case h.kind == kindVoice && c.via == nil && c.countPacketPeers() >= minBundlePeers:
		to.busyUntil = c.now + busyTimeout
		c.out.bundle(c.now, to, packet)
	case h.kind != kindPicture || c.cfg.Planted.Has(planted.Unpaced):
		to.busyUntil = c.now + busyTimeout
		c.out.sendNow(to, packet)
	case to.pacer.admits(from, h):
		to.busyUntil = c.now + busyTimeout
		to.pacer.add(queuedPacket{packet, from.session, c.now}, h.target != 0)
		c.out.drain(c.now, to, c.IsActive())
	}
}
