package chat

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// Backoff for how long a device stays drowsy (reluctant to host or vote) after waking, in ms. Each change of
// council or host costs log entries, so a device that repeatedly wakes briefly waits longer each time.
const (
	drowsyMinDelay = 10_000
	DrowsyMaxDelay = 30 * 60_000
	// drowsyGrowth is the factor by which the delay grows when the device sleeps again after it had become eligible.
	drowsyGrowth = 3
	// drowsyResetTimeout is how long a device must stay awake for the delay to reset to its minimum.
	drowsyResetTimeout = 60 * 60_000
)

// maxPowerResendDelay is the longest delay before the power state is resent to a peer that has not acknowledged
// it, in ms.
const maxPowerResendDelay = 5 * 60_000

// drowsiness tracks how long after waking this device stays reluctant to host or vote. Times are monotonic ms.
type drowsiness struct {
	wokeAt int64 // 0: it has never slept
	wait   int64 // how long it is drowsy when it wakes
	fitAt  int64 // when it stops being drowsy; 0: it is not
}

// sleep records that this device has entered low-power sleep. It computes how long the device must be awake
// afterwards before it is again preferred as Raft leader or voter.
func (n *drowsiness) sleep(now int64) {
	switch {
	case n.wokeAt == 0 || now-n.wokeAt >= drowsyResetTimeout:
		n.wait = drowsyMinDelay
	case n.fitAt == 0:
		n.wait = min(drowsyGrowth*n.wait, DrowsyMaxDelay)
	}
	n.fitAt = 0
}

func (n *drowsiness) wake(now int64) { n.wokeAt, n.fitAt = now, now+n.wait }

// powerBroadcast tracks the peers that have not acknowledged this device's power state. In a quiet chat, nothing
// else would resend it.
type powerBroadcast struct {
	unacked map[demes.DeviceID]bool
	at      int64 // Mono ms of the next resend; 0 if none is scheduled
	wait    int64 // current backoff delay, in ms
}

// SetPower sets this device's power state and, if it changed, broadcasts it to the peers. The state is not
// persisted: call SetPower before any other input, and again on each change.
func (l *Links) SetPower(now demes.Now, power demes.Power) {
	l.owner.SetNow(now)
	before := l.peers.PowerOf(l.facts.Self())
	power = wire.GetPower(wire.PutPower(power))
	// The first state needs a number too: connections outlive a Chat, and peers keep its predecessor's last report.
	isNumbered := l.peers.OwnPower().GetNumber() != 0
	switch {
	case power == before && isNumbered:
		return
	case power.Phone:
		l.drowsiness = drowsiness{wait: drowsyMinDelay} // a phone is the last resort whether asleep or not
	case power.IsAsleep() && !before.IsAsleep():
		l.drowsiness.sleep(now.Mono)
	case before.IsAsleep() && !power.IsAsleep():
		l.drowsiness.wake(now.Mono)
	}
	l.changePower(power)
}

// endDrowsiness announces to the peers that this device has been awake long enough to be a Raft leader or voter.
func (l *Links) endDrowsiness() {
	l.drowsiness.fitAt = 0
	l.changePower(l.peers.PowerOf(l.facts.Self()))
}

// changePower records this device's new power state and starts broadcasting it to the connected peers.
func (l *Links) changePower(power demes.Power) {
	defer l.watchPower(l.facts.Self())()
	l.owner.SetPower(power, l.drowsiness.fitAt != 0)
	l.powerBroadcast = powerBroadcast{unacked: map[demes.DeviceID]bool{}}
	for _, d := range l.peers.ConnectedPeers() {
		l.powerBroadcast.unacked[d] = !l.facts.Gone()
	}
	l.sendPower()
}

// powerBackoff spaces the repeated announcements of this device's power mode.
var powerBackoff = timing.Backoff[int64]{Min: session.RequestTimeout, Max: maxPowerResendDelay}

// sendPower sends this device's power state to the peers that have not acknowledged it, and schedules a retry with
// backoff. Peers that connect later receive it during their initial synchronization.
func (l *Links) sendPower() {
	news := &l.powerBroadcast
	news.at, news.wait = 0, powerBackoff.Next(news.wait)
	for _, d := range demes.SortedDevices(news.unacked) {
		isAwaited := news.unacked[d] && l.peers.IsConnected(d) && l.facts.State().Includes(d)
		if !isAwaited || l.peers.Peer(d).Goodbye() {
			delete(news.unacked, d)
			continue
		}
		l.peers.Send(d, &wire.Frame{Kind: &wire.Frame_Power{Power: l.peers.OwnPower()}})
		news.at = l.facts.Now().Mono + news.wait
	}
}

// stepPower records and acknowledges a peer's announcement of its new power state.
func (l *Links) stepPower(from demes.DeviceID, m *wire.Power) {
	l.recordPower(from, m)
	l.peers.Send(from, &wire.Frame{Kind: &wire.Frame_PowerHeard{PowerHeard: &wire.PowerHeard{Number: m.GetNumber()}}})
}

// stepPowerHeard records a peer's acknowledgement of this device's power state, and stops resending it to that
// peer.
func (l *Links) stepPowerHeard(from demes.DeviceID, m *wire.PowerHeard) {
	if m.GetNumber() != l.peers.OwnPower().GetNumber() {
		return
	}
	delete(l.powerBroadcast.unacked, from)
	if len(l.powerBroadcast.unacked) == 0 {
		l.powerBroadcast.at = 0
	}
}

// recordPower records a peer's power state. If the state has changed, it adjusts the heartbeats and the ranking of
// leader candidates.
func (l *Links) recordPower(from demes.DeviceID, m *wire.Power) {
	defer l.watchPower(from)()
	l.peers.RecordPower(from, m)
}

// watchPower records device d's current power state and returns a function for the caller to defer. If the state
// has changed by then, that function adjusts the heartbeats and reranks the candidates for Raft leader.
func (l *Links) watchPower(d demes.DeviceID) func() {
	before, standing := l.peers.PowerOf(d), l.peers.StandingOf(d)
	return func() {
		now := l.peers.PowerOf(d)
		if l.facts.Gone() {
			return
		}
		if now.Mode != before.Mode {
			l.powerModeChanged(d)
			l.hosting.SleepChanged()
			l.out.Notify(session.Notice{Kind: session.NoticeMembers})
		}
		if l.peers.StandingOf(d) != standing || standing == session.Fit && now.Battery != before.Battery {
			l.hosting.StandingChanged(d)
			l.voting.UpdateSuccession()
		}
	}
}
