package p2p

import (
	"cmp"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes/internal/p2p/libhost"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// pulseTiming holds the keep-alive timing of links without heartbeats.
type pulseTiming struct {
	// periods lists how long a NAT mapping may be left without a packet. The first suits routers that expire mappings
	// after 20 s; each lapse (expired mapping) moves on to the next.
	periods []time.Duration
	// replyTimeout is how long the peer has to prove that it is alive.
	replyTimeout time.Duration
}

var defaultPulseTiming = pulseTiming{
	periods:      []time.Duration{18 * time.Second, 12 * time.Second, 8 * time.Second, 5 * time.Second},
	replyTimeout: silenceTimeout,
}

const (
	// lapseMemory is how long an expired NAT mapping keeps the period shortened: the cause may have been a transient
	// outage.
	lapseMemory = time.Hour
	// reconnectWindow is how soon a peer must reconnect for its lost link to be blamed on an expired NAT mapping.
	reconnectWindow = time.Minute
	// knocksPerPulse is the number of knocks (unacknowledged keep-alive datagrams) between two pulses.
	knocksPerPulse = 2
	// The first earlyPulses pulses are sent in quick succession on a link younger than youngLink. QUIC discovers the
	// path MTU only while it sends, and would add a large probe to each of the first pulses.
	earlyPulses = 6
	youngLink   = time.Minute
	// pulsesPerReply is how many pulses over TCP share one reply. TCP acknowledgements prove nothing, because the
	// peer's kernel sends them even for a frozen process.
	pulsesPerReply = 4
	// maxLostKnocks is the number of consecutive lost knocks that indicates an expired NAT mapping.
	maxLostKnocks = 2
	// maxSleepWait is the longest timer of a sleeping device: timers stop while its processor is suspended.
	maxSleepWait = 5 * time.Second
)

var (
	errNoAnswer = errors.New("no sign of life")
	errFrozen   = errors.New("this node stood still for too long")
)

// keepAlivePeriod is the adaptive estimate of how long this node's NAT retains an idle mapping.
type keepAlivePeriod struct {
	pulseTiming

	mu     sync.Mutex
	lapses int
	at     time.Time // when lapses changed
}

// current returns the interval between NAT keep-alive packets. As a side effect, it lets a shortened interval grow
// back by one step after an hour (lapseMemory) without changes.
func (p *keepAlivePeriod) current() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.lapses > 0 && timing.Elapsed(p.at) > lapseMemory {
		p.lapses, p.at = p.lapses-1, time.Now()
	}
	return p.periods[p.lapses]
}

// shorten lowers the NAT keep-alive interval to less than the given duration, or as far as its minimum allows.
func (p *keepAlivePeriod) shorten(tooLong time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.lapses < len(p.periods)-1 && p.periods[p.lapses] >= tooLong {
		p.lapses++
	}
	p.at = time.Now()
}

// reset restores the longest NAT keep-alive interval, after this node has moved to another network.
func (p *keepAlivePeriod) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lapses = 0
}

// pulseLoss records that a link was closed because the peer's pulses did not arrive.
type pulseLoss struct {
	session uint64
	at      time.Time
	period  time.Duration
}

// keepAlive keeps the NAT mappings of a link without heartbeats open, and detects its failure.
//
// On a direct link one side is the caller. One period after its last sleep message it sends a pulse: an empty
// sleep message, which QUIC acknowledges. The other side, the listener, can delay the pulse twice with a knock: an
// unacknowledged datagram. Routers thus see a packet in each period, at a cost of four packets in three periods,
// and a listener whose timers are suspended is woken in time.
//
// A relayed link lives as long as the links that carry it. It is checked only when frames are sent.
type keepAlive struct {
	link  *link
	sleep *sleep
	quic  *libhost.QUICConn // nil for TCP and relayed links
	from  netip.AddrPort    // expected source of knocks

	running  bool
	isCaller bool
	last     time.Time // when the caller last sent a sleep message
	knocked  time.Time // the last knock since then; zero: there was none
	knocks   int       // that this side has sent since then
	pulses   int       // sent
	lost     int       // consecutive knocks that did not delay the pulse

	requestedAt    time.Time // when this side last requested a reply
	deadline       time.Time // by when the peer must have sent something; zero: no deadline
	receivedBefore uint64    // countReceived when the deadline was set
	overdue        bool      // the caller's pulse is late
}

func newKeepAlive(l *link) *keepAlive {
	p := &keepAlive{link: l, sleep: l.pair.t.sleep}
	if !l.relayed {
		l.conn.As(&p.quic)
	}
	return p
}

// stop unregisters the link, so that it no longer receives the peer's keep-alive datagrams.
func (p *keepAlive) stop() { p.listenForKnocks(netip.AddrPort{}) }

// step advances the link's keep-alive state machine, given the link's recent activity. It returns the message to
// send (nil if none) and the delay until the next call (0 if no timer is needed). On error the caller must close
// the link.
//
// The state argument is this node's new power and relay status, to be sent to the peer, or nil if there is none to
// send.
func (p *keepAlive) step(activity linkActivity, state *wire.Sleep) (msg *wire.Sleep, wait time.Duration, err error) {
	p.updateRole()
	if p.running && timing.Elapsed(p.last) > p.cycleLength()+p.period()+p.sleep.period.replyTimeout {
		if p.sleep.IsAsleep() {
			p.link.pair.t.reach.HandleNetworkChange()
		}
		return nil, 0, errFrozen // the other side has given up
	}
	p.applyActivity(activity)
	if err := p.checkDeadline(); err != nil {
		return nil, 0, err
	}
	send, ask := state != nil || activity.replyWanted, p.startLivenessCheck(activity)
	nothingToSend := !send && !ask
	switch {
	case !p.running:
	case p.isCaller && nothingToSend && p.untilPing() <= 0:
		p.pulses++
		send, ask = true, p.quic == nil && p.pulses%pulsesPerReply == 0
		if p.quic != nil || ask {
			p.expectReply(p.sleep.period.replyTimeout)
		}
	case !p.isCaller:
		ask = p.stepListener() || ask
	}
	if send || ask {
		msg = p.buildMessage(state, ask, activity.replyWanted)
	}
	return msg, p.untilNextStep(), nil
}

// updateRole turns the link's keep-alive on or off, and decides which side sends the pings. The keep-alive runs on
// a direct link while either end is in low-power mode.
func (p *keepAlive) updateRole() {
	l := p.link
	running := l.inSleepMode() && !l.relayed
	l.lifeline.SetPaused(running)
	theyRest, weRest := l.sleepStream.remoteState.Load().GetAsleep(), p.sleep.IsAsleep()
	calls := theyRest && (!weRest || l.pair.first)
	if running != p.running || calls != p.isCaller {
		p.running, p.isCaller, p.overdue = running, calls, false
		p.restartCycle(time.Now())
	}
	if !l.inSleepMode() {
		p.deadline = time.Time{} // heartbeats monitor the link
	}
	if lost := l.pair.lastPulseLoss.Load(); running && lost != nil && l.pair.lastPulseLoss.CompareAndSwap(lost, nil) {
		if lost.session == l.remoteSession() && timing.Elapsed(lost.at) < reconnectWindow {
			p.handleLapse(lost.period) // the router gave the knocks another port
		}
	}
	if running && calls {
		p.listenForKnocks(p.remoteAddr())
	}
}

// remoteAddr returns the peer's current UDP address, or an invalid address unless the link is direct QUIC.
func (p *keepAlive) remoteAddr() (at netip.AddrPort) {
	if p.quic != nil {
		if addr, is := p.quic.RemoteAddr().(*net.UDPAddr); is {
			return libhost.Unmapped(addr)
		}
	}
	return at
}

// listenForKnocks sets the source address from which the link accepts knocks (NAT keep-alive datagrams). If the
// address is invalid, the link accepts none.
func (p *keepAlive) listenForKnocks(from netip.AddrPort) {
	if from == p.from {
		return
	}
	p.link.pair.t.knockListeners.move(p.link.sleepStream, p.from, from)
	p.from = from
}

// knockListeners maps source addresses to the links that expect knocks (keep-alive datagrams) from them. Two links
// of a pair can share an address.
type knockListeners struct {
	mu sync.Mutex
	at map[netip.AddrPort][]*sleepStream
}

// move changes the source address from which a link accepts knocks (NAT keep-alive datagrams). The link is
// identified by its stream n. If the new address is invalid, the link accepts no more knocks.
func (k *knockListeners) move(n *sleepStream, from, to netip.AddrPort) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.at == nil {
		k.at = map[netip.AddrPort][]*sleepStream{}
	}
	k.at[from] = slices.DeleteFunc(k.at[from], func(other *sleepStream) bool { return other == n })
	if len(k.at[from]) == 0 {
		delete(k.at, from)
	}
	if to.IsValid() {
		k.at[to] = append(k.at[to], n)
	}
}

// handleKnock records that a knock (NAT keep-alive datagram) has arrived, on every link that expects knocks from
// that source address.
func (k *knockListeners) handleKnock(from netip.AddrPort) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, n := range k.at[from] {
		n.recordActivity(func(got *linkActivity) { got.knocked = time.Now() })
	}
}

// period returns the link's keep-alive interval: the shorter of the intervals that the two sides request, clamped
// to the configured range.
func (p *keepAlive) period() time.Duration {
	periods := p.sleep.period.periods
	period := periods[0]
	for _, notice := range []*wire.Sleep{p.link.pair.sleepState.Load(), p.link.sleepStream.remoteState.Load()} {
		if ms := notice.GetPeriodMs(); ms > 0 {
			period = min(period, max(time.Duration(ms)*time.Millisecond, periods[len(periods)-1]))
		}
	}
	return period
}

// maxSilence returns the longest time that the link may go without a packet: the keep-alive interval over QUIC,
// and 1.5 times that over TCP.
func (p *keepAlive) maxSilence() time.Duration {
	if p.quic == nil {
		// Routers retain TCP mappings for minutes, but the kernel would send its own probes after 30 s.
		return p.period() * 3 / 2
	}
	return p.period()
}

// margin returns the slack that keep-alive timers allow: how early this node sends its own keep-alives, and how
// late the peer's pings may arrive.
func (p *keepAlive) margin() time.Duration { return p.sleep.period.periods[0] / 12 }

// cycleLength returns the longest possible time between two keep-alive pings on the link.
func (p *keepAlive) cycleLength() time.Duration {
	if p.quic == nil {
		return p.maxSilence()
	}
	// Over QUIC, small UDP datagrams keep the NAT mapping open between pings, so the pings can be further apart.
	return p.maxSilence() + knocksPerPulse*(p.maxSilence()-p.margin())
}

// restartCycle restarts the link's keep-alive timers. at is the time when the latest keep-alive ping was sent or
// received.
func (p *keepAlive) restartCycle(at time.Time) { p.last, p.knocked, p.knocks = at, time.Time{}, 0 }

// sinceLastPacket returns the time since the last keep-alive ping or datagram on the link.
func (p *keepAlive) sinceLastPacket() time.Duration { return timing.Elapsed(cmp.Or(p.knocked, p.last)) }

// untilPing returns the time until the next keep-alive ping must be sent. It is negative if the ping is overdue.
func (p *keepAlive) untilPing() time.Duration {
	if p.quic != nil && p.pulses < earlyPulses && time.Since(p.link.createdAt) < youngLink {
		return p.margin() - timing.Elapsed(p.last)
	}
	return min(p.maxSilence()-p.sinceLastPacket(), p.cycleLength()-timing.Elapsed(p.last))
}

// mayKnock reports whether this side may send another knock (NAT keep-alive datagram). Knocks require QUIC, and at
// most knocksPerPulse are sent between two pings from the peer.
func (p *keepAlive) mayKnock() bool { return p.quic != nil && p.knocks < knocksPerPulse }

// applyActivity updates the link's keep-alive timers after packets have arrived from the peer. If it detects that
// a NAT mapping has expired, it shortens the keep-alive interval.
func (p *keepAlive) applyActivity(activity linkActivity) {
	if p.isCaller && !activity.knocked.IsZero() {
		p.knocked = activity.knocked
	}
	if p.isCaller || !p.running || activity.receivedAt.IsZero() {
		return
	}
	// Lost knocks matter only to a sleeping caller whose router expires mappings sooner than this node's.
	ignored := !p.knocked.IsZero() && timing.Elapsed(p.knocked) < 2*p.margin() && p.link.sleepStream.remoteState.Load().GetAsleep()
	p.lost++
	if !ignored {
		p.lost = 0
	}
	if p.overdue && activity.unsolicited || p.lost == maxLostKnocks { // the pulse was sent, but got through only after the request
		p.handleLapse(p.period())
	}
	p.overdue = false
	p.restartCycle(activity.receivedAt)
}

// handleLapse reacts to an expired NAT mapping by shortening the keep-alive interval to less than tooLong. The
// peers are then sent the new interval.
func (p *keepAlive) handleLapse(tooLong time.Duration) {
	p.lost = 0
	p.sleep.period.shorten(tooLong)
	p.link.pair.t.log.Debug("a router forgot a connection", "after", tooLong, "period", p.sleep.period.current())
	p.sleep.scheduleReconcile()
}

// stepListener sends a NAT keep-alive datagram if one is due, and reports whether the peer's ping has become
// overdue. If so, the caller must request a reply from the peer. It runs only on the listener, the end of the link
// that receives pings.
func (p *keepAlive) stepListener() (ask bool) {
	if p.mayKnock() && p.sinceLastPacket() >= p.maxSilence()-p.margin() {
		p.knocked, p.knocks = time.Now(), p.knocks+1
		p.link.pair.t.sockets.Knock(p.quic.LocalAddr(), p.remoteAddr())
	}
	if p.overdue || timing.Elapsed(p.last) < p.cycleLength()+p.margin() {
		return false
	}
	// Ask only once per overdue ping, and set a deadline for the reply.
	p.overdue = true
	p.expectReply(p.sleep.period.replyTimeout / 2)
	return true
}

// startLivenessCheck reports whether the caller should ping the peer now to check that it is alive, and if so sets
// a deadline for the reply. Only links in low-power mode are checked.
func (p *keepAlive) startLivenessCheck(activity linkActivity) bool {
	answer := p.sleep.period.replyTimeout
	// A ping is due if a check was explicitly requested, or if a frame was just sent and there was no recent ping.
	switch {
	case !p.link.inSleepMode():
		return false
	case activity.checkWanted:
		p.expectReply(answer / 3)
	case activity.sent && (p.requestedAt.IsZero() || timing.Elapsed(p.requestedAt) > answer):
		p.expectReply(answer)
	default:
		return false
	}
	return true
}

// expectReply sets a deadline, timeout from now, by which the peer must show a sign of life. An existing earlier
// deadline is kept.
func (p *keepAlive) expectReply(timeout time.Duration) {
	if p.deadline.IsZero() {
		p.receivedBefore = p.countReceived()
	}
	if until := time.Now().Add(timeout); p.deadline.IsZero() || until.Before(p.deadline) {
		p.deadline = until
	}
}

// countReceived returns a counter that grows with every frame, keep-alive message or QUIC packet from the peer.
func (p *keepAlive) countReceived() uint64 {
	signs := p.link.sleepStream.received.Load()
	if p.quic != nil {
		signs += p.quic.ConnectionStats().PacketsReceived
	}
	return signs
}

// checkDeadline clears the reply deadline if the peer has sent anything, and returns errNoAnswer if the deadline
// has passed.
func (p *keepAlive) checkDeadline() error {
	switch l := p.link; {
	case l.inSleepMode() && l.pair.t.faults.Cuts(l.pair.device): // an injected cut hides all received traffic
		p.expectReply(p.sleep.period.replyTimeout)
	case p.countReceived() != p.receivedBefore:
		p.deadline = time.Time{}
	}
	if p.deadline.IsZero() || time.Now().Before(p.deadline) {
		return nil
	}
	if p.overdue {
		p.link.pair.lastPulseLoss.Store(&pulseLoss{p.link.remoteSession(), time.Now(), p.period()})
	}
	return errNoAnswer
}

// buildMessage returns the next keep-alive message for the peer, and updates the timers as if it had been sent.
// The state argument is this node's power and relay status to include, or nil.
func (p *keepAlive) buildMessage(state *wire.Sleep, wantsReply, isReply bool) *wire.Sleep {
	msg := &wire.Sleep{}
	if state != nil {
		msg = proto.CloneOf(state)
	}
	msg.Ask, msg.Answer = wantsReply, isReply
	if wantsReply {
		p.requestedAt = time.Now()
	}
	if p.isCaller {
		p.restartCycle(time.Now())
	}
	return msg
}

// untilNextStep returns the time until the next keep-alive packet or reply deadline is due, or 0 if none is
// scheduled.
func (p *keepAlive) untilNextStep() time.Duration {
	var due []time.Duration
	switch {
	case !p.running:
	case p.isCaller:
		due = append(due, p.untilPing())
	case p.mayKnock():
		due = append(due, p.maxSilence()-p.margin()-p.sinceLastPacket())
	case !p.overdue:
		due = append(due, p.cycleLength()+p.margin()-timing.Elapsed(p.last))
	}
	if p.running && p.sleep.IsAsleep() {
		due = append(due, maxSleepWait)
	}
	if !p.deadline.IsZero() {
		due = append(due, time.Until(p.deadline))
	}
	if len(due) == 0 {
		return 0
	}
	return max(slices.Min(due), time.Millisecond)
}
