package runner

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/inspect/histogram"
)

// Stats holds a node's metrics for operators. Totals count from the start of the node.
type Stats struct {
	Chats       int    // chats of this profile
	Connections int    // devices that are connected now
	Messages    uint64 // messages settled on this device, total
	WakeUps     uint64 // wake-ups of the chats' goroutines, total

	Elections     uint64              // how often a chat got a host, also its first or the same again, total
	HostChanges   uint64              // how often that was another device than before, total
	HostLosses    uint64              // how often a chat lost its host, total
	Hosted        int                 // chats that this device hosts now
	Hostless      int                 // chats that have no host now
	HostlessTime  time.Duration       // time that chats had no host, total
	ElectionTimes histogram.Durations // from the loss of a host to the next one

	RoundTrips histogram.Durations // to connected devices
	LostProbes uint64              // round-trip probes without a response, total
	Own        Delays              // of this device's messages, from their sending
	Others     Delays              // of other devices' messages, from their arrival

	Outbox       int    // events of this device that wait to be signed
	Pending      int    // events that are not settled
	InboxFrames  int    // frames that wait for their chat's goroutine
	LinkBytes    int    // bytes that wait to be sent
	InboxDrops   uint64 // frames dropped because a chat's inbox was full, total
	LinkDrops    uint64 // frames dropped because their link was full or down, total
	StoreBatches int    // batches that wait for a transaction

	Commits           uint64              // transactions of the store, total
	CommitErrors      uint64              // those that failed, total
	CommitSeconds     float64             // time that they took, total
	CommitSecondsMost float64             // the longest of them
	CommitTimes       histogram.Durations // of each
	StoreBytes        int64               // size of the store's files
	Checkpoints       uint64              // of its write-ahead log, total

	Pushes, FailedPushes    uint64 // of a server, total
	SpansSent, SpansDropped uint64 // by the Exporter, total
}

// Delays holds the latencies of messages until they were shown and settled (committed) on this device.
type Delays struct{ Shown, Settled histogram.Durations }

type delays struct{ shown, settled histogram.Histogram }

func (d *delays) read() Delays { return Delays{d.shown.Read(), d.settled.Read()} }

// OnDisk is implemented by a store that can report its disk usage.
type OnDisk interface {
	Usage() (bytes int64, checkpoints uint64)
}

// counters holds the metrics that the chats' and the transport's goroutines update.
type counters struct {
	elections, hostChanges, hostLosses atomic.Uint64
	wakeUps                            atomic.Uint64
	lostProbes                         atomic.Uint64
	inboxDrops, linkDrops              atomic.Uint64
	hosted, outbox, pending            atomic.Int64 // sums over all chats
	hostless                           hostless
	electionTimes, roundTrips          histogram.Histogram
	own, others                        delays
}

func (c *counters) delaysOf(f *flight) *delays {
	if f.from.IsZero() {
		return &c.own
	}
	return &c.others
}

// Stats returns the node's current metrics. It wakes no chat, and does not wait for the store.
func (cs *Set) Stats() Stats {
	c, runners := &cs.stats, cs.All()
	s := Stats{
		Chats: len(runners), Connections: cs.cfg.Links.Count(), Messages: cs.cfg.Feeds.SettledCount(), WakeUps: c.wakeUps.Load(),
		Elections: c.elections.Load(), HostChanges: c.hostChanges.Load(), HostLosses: c.hostLosses.Load(),
		Hosted: int(c.hosted.Load()), ElectionTimes: c.electionTimes.Read(),
		RoundTrips: c.roundTrips.Read(), LostProbes: c.lostProbes.Load(), Own: c.own.read(), Others: c.others.read(),
		Outbox: int(c.outbox.Load()), Pending: int(c.pending.Load()), LinkBytes: cs.cfg.Network.Queued(),
		InboxDrops: c.inboxDrops.Load(), LinkDrops: c.linkDrops.Load(),
	}
	s.Hostless, s.HostlessTime = c.hostless.add(0, cs.cfg.Now)
	for _, r := range runners {
		s.InboxFrames += r.inbox.frameCount()
	}
	if disk, is := cs.cfg.Store.(OnDisk); is {
		s.StoreBytes, s.Checkpoints = disk.Usage()
	}
	if cs.cfg.Export != nil {
		s.SpansSent, s.SpansDropped = cs.cfg.Export.Totals()
	}
	cs.writer.fillStats(&s)
	return s
}

// hostless counts the chats without a host, and sums up their time.
type hostless struct {
	mu    sync.Mutex
	chats int
	at    int64 // Mono ms up to which total is summed up
	total time.Duration
}

// add adds delta to the number of chats without a Raft leader. It returns the new number, and the total time that
// chats have spent without a leader.
func (h *hostless) add(delta int, now func() demes.Now) (int, time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	at := now().Mono
	h.total += time.Duration(int64(h.chats)*(at-h.at)) * time.Millisecond
	h.chats, h.at = h.chats+delta, at
	return h.chats, h.total
}

// chatStats is one chat's contribution to the node's metrics. Only the chat's goroutine uses it.
type chatStats struct {
	load
	host   demes.DeviceID // the last host; zero: the chat has had none since it was opened
	lostAt int64          // Mono ms when that host was lost; 0: it still hosts
}

// load holds one chat's gauge values. They are zero for a chat that is not running.
type load struct {
	hosted, hostless, outbox, pending int64
}

// updateStats updates the node's metrics from the chat's state, after each iteration of the event loop.
func (r *Runner) updateStats() {
	if r.broken != nil || r.chat.Facts().Gone() {
		r.setLoad(load{})
		return
	}
	r.setLoad(r.observeHost(r.chat))
}

// observeHost records Raft leader losses, leader changes and election times in the metrics. It returns the chat's
// current gauge values.
func (r *Runner) observeHost(c *chat.Chat) load {
	now := load{outbox: int64(len(c.Outbox().Unsigned())), pending: int64(c.Facts().Pending().Len())}
	s := &r.counted
	host, known := c.Hosts().CurrentHost()
	if !known {
		now.hostless = 1
		if s.lostAt == 0 && !s.host.IsZero() {
			s.lostAt = r.cfg.Now().Mono
			r.stats.hostLosses.Add(1)
		}
		return now
	}
	if s.lostAt != 0 {
		r.stats.electionTimes.Add(time.Duration(r.cfg.Now().Mono-s.lostAt) * time.Millisecond)
	}
	if host != s.host && !s.host.IsZero() {
		r.stats.hostChanges.Add(1)
	}
	s.host, s.lostAt = host, 0
	if host == r.cfg.Me.Device {
		now.hosted = 1
	}
	return now
}

// setLoad sets this chat's share of the node's gauge metrics, such as the number of queued and uncommitted events.
func (r *Runner) setLoad(now load) {
	before := r.counted.load
	if now == before {
		return
	}
	r.counted.load = now
	r.stats.hosted.Add(now.hosted - before.hosted)
	r.stats.outbox.Add(now.outbox - before.outbox)
	r.stats.pending.Add(now.pending - before.pending)
	if now.hostless != before.hostless {
		r.stats.hostless.add(int(now.hostless-before.hostless), r.cfg.Now)
	}
}

// RecordProbe counts a measured round trip, or a lost probe.
func (cs *Set) RecordProbe(rttMs float64, isLost bool) {
	if isLost {
		cs.stats.lostProbes.Add(1)
		return
	}
	cs.stats.roundTrips.Add(time.Duration(rttMs * float64(time.Millisecond)))
}
