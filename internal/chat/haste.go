package chat

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// When a chat wants how many heartbeats, in ms (docs/protocol.md#beats).
const (
	// hasteAfter is how long an event may wait for its place in the order. Most have it
	// sooner, so a busy chat in which everything works has no more heartbeats than others.
	hasteAfter = 100
	// hasteMost ends the wait: after that, it is not the host that is missing.
	hasteMost = 10_000
	// alarmFor is how long another voter's suspicion makes this device look by itself.
	alarmFor = 1_000
	// calmAfter is how long nobody says anything until the chat counts as quiet.
	calmAfter = 60_000
	// seekFor is how long a device without a host keeps looking after the last news. It is longer
	// than session.FollowAfter.
	seekFor = 10_000
	// electionMost is how long a device is without a host before quick beats are of no use.
	electionMost = 5_000
)

// haste knows how soon a host that is gone has to be noticed: at once while this device
// waits for it, and later the longer the chat is quiet.
type haste struct {
	facts *session.Facts
	peers *session.Peers
	hosts *session.Hosts

	saidAt    int64 // Mono ms when somebody's message or change of one settled last
	pendingAt int64 // Mono ms when there was something pending again; 0: nothing waits
	alarmedAt int64 // Mono ms when another device suspected the host; 0: none did
	quick     bool  // whether this device waits
	calmAt    int64 // Mono ms when the chat is quiet; 0: it is
	hostless  bool  // this device has no host, or its Raft group has none
	seekTo    int64 // Mono ms until which it looks for one; 0: it does not

	asleep []demes.DeviceID // the connected devices whose link sleeps, sorted
}

// pending notes that an event waits for its place in the order.
func (h *haste) pending() {
	h.stir()
	if h.pendingAt == 0 {
		h.pendingAt = h.facts.Now().Mono
	}
}

// said notes that somebody's message or change of one has settled.
func (h *haste) said() { h.saidAt = h.facts.Now().Mono }

// calm reports whether the chat is quiet.
func (h *haste) calm() bool { return h.facts.Now().Mono >= h.saidAt+calmAfter }

// stir notes news after which a device without a host may find one.
func (h *haste) stir() {
	if h.hostless {
		h.seekTo = h.facts.Now().Mono + seekFor
	}
}

// seeks reports whether this device has no host, and may find one soon.
func (h *haste) seeks() bool { return h.seekTo != 0 }

// inVain reports whether there has been no host for so long that nobody has to be found silent.
func (h *haste) inVain() bool {
	lostAt := h.hosts.Raft().LostAt()
	return lostAt != 0 && h.facts.Now().Mono >= lostAt+electionMost
}

// linksChanged notes that a link has begun, ended, fallen asleep or woken up.
func (h *haste) linksChanged() {
	h.asleep = nil
	for d, p := range h.peers.All() {
		if p.Connected() && h.peers.Sleeps(d) {
			h.asleep = append(h.asleep, d)
		}
	}
	slices.SortFunc(h.asleep, demes.DeviceID.Compare)
}

// alarm notes that another device suspects the host.
func (h *haste) alarm() {
	if h.alarmedAt == 0 && !h.inVain() {
		h.alarmedAt = h.facts.Now().Mono
	}
}

// patience returns how long an event may wait before this device wants quick heartbeats. In a large
// chat, those who elect nobody wait longer: their heartbeats would make a slow host slower.
func (h *haste) patience() int64 {
	if h.facts.State().Votes(h.facts.Self()) {
		return hasteAfter
	}
	return h.facts.Calm(hasteAfter)
}

// update ends waits that are over, and tells the Raft group since when there is one.
func (h *haste) update() {
	now := h.facts.Now().Mono
	if h.facts.Pending().Len() == 0 || h.hosts.Raft().IsHost() || now >= h.pendingAt+hasteMost {
		h.pendingAt = 0
	}
	if h.hosts.Raft().IsHost() || now >= h.alarmedAt+alarmFor {
		h.alarmedAt = 0
	}
	if h.calmAt = h.saidAt + calmAfter; h.calm() {
		h.calmAt = 0
	}
	h.quick = h.alarmedAt != 0 || h.pendingAt != 0 && now >= h.pendingAt+h.patience()
	if g := h.hosts.Raft().Group(); g != nil {
		g.Await(h.facts.Now(), session.Earlier(h.pendingAt, h.alarmedAt))
	}
	h.updateSeeking()
}

// updateSeeking begins to look for a host when it is lost, and ends that.
func (h *haste) updateSeeking() {
	g, had := h.hosts.Raft().Group(), !h.hostless
	h.hostless = h.hosts.Raft().LostAt() != 0 || g != nil && g.Suspected() && h.facts.State().Votes(h.facts.Self())
	if had {
		h.stir()
	}
	if !h.hostless || h.facts.Now().Mono >= h.seekTo {
		h.seekTo = 0
	}
}

// due returns when update has something to change.
func (h *haste) due() int64 {
	at := session.Earlier(h.calmAt, h.seekTo)
	if h.pendingAt != 0 {
		wait := int64(hasteMost)
		if !h.quick {
			wait = h.patience()
		}
		at = session.Earlier(at, h.pendingAt+wait)
	}
	if h.alarmedAt != 0 {
		at = session.Earlier(at, h.alarmedAt+alarmFor)
	}
	return at
}

// Pace returns how many heartbeats the chat wants, and of whom.
func (l *Links) Pace() wire.Pace {
	h := l.haste
	p := wire.Pace{Others: wire.SlowBeat, Asleep: h.asleep}
	if h.calmAt == 0 && !h.seeks() {
		p.Others = wire.CalmBeat
	}
	hurries := h.quick && !h.inVain()
	if p.Others == wire.CalmBeat && !hurries {
		return p
	}
	peers := l.CouncilPeers()
	host, known := l.hosts.CurrentHost()
	switch {
	case hurries:
		p.Every, p.With, p.Urgent = wire.FastBeat, peers, true
	case h.seeks():
		p.Every, p.With, p.Urgent = wire.SlowBeat, peers, true
	case !known || peers == nil || !l.facts.State().Votes(l.facts.Self()) && len(l.facts.State().Members) > SmallChat:
	case host == l.facts.Self():
		p.Every, p.With = wire.IdleBeat, peers
	default:
		p.Every, p.With = wire.IdleBeat, []demes.DeviceID{host}
	}
	return p
}

// alertCouncil sends an event of this device to the voters that it does not go to anyway, if they have
// hardly any beats of the host. If that is gone, a majority then waits for it from the start.
func (l *Links) alertCouncil(e *demes.Event) {
	host, known := l.hosts.CurrentHost()
	if !known || l.facts.State().Votes(l.facts.Self()) || !l.haste.calm() && !l.peers.PowerOf(host).IsAsleep() {
		return
	}
	targets := l.hosts.Targets()
	for _, d := range l.facts.State().Council {
		if l.peers.SameLine(d) && !slices.Contains(targets, d) {
			l.peers.SendEvents(d, []*demes.Event{e})
		}
	}
}
