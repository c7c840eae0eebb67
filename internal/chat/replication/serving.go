package replication

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/audit"
	"github.com/demes-chat/demes/internal/chat/proof"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

// HandleRemovedPeer responds to a frame from a device that was removed from the chat while offline. It sends the
// device the log up to its removal.
func (v *serving) HandleRemovedPeer(from demes.DeviceID, f *wire.Frame) error {
	err := v.sendRemoval(from, f)
	// Also send the sequence number of the device's last event. The device needs it if it has since been readmitted.
	if m := f.GetHave(); m != nil && !m.GetAnswer() {
		v.peers.Send(from, &wire.Frame{Kind: &wire.Frame_Have{Have: &wire.Have{Answer: true, Remembered: v.facts.State().Gone[from].LastSeq, Version: v.facts.OwnVersion()}}})
	}
	return err
}

// sendRemoval sends a removed device the committed log up to the entry that removes it. Otherwise the device would
// wait forever.
func (v *serving) sendRemoval(from demes.DeviceID, f *wire.Frame) error {
	if m := f.GetHave(); m != nil {
		v.peers.Peer(from).RecordLastHead(wire.GetHead(m.GetHead()))
	}
	next, last := max(v.peers.SettledBy(from)+1, f.GetFetch().GetFrom()), v.facts.State().Gone[from].Index
	if next > last || next < v.facts.Log().First() {
		return nil
	}
	entries, err := v.facts.Store().Settled(v.facts.ChatID(), next, wire.MaxBatch)
	if err != nil {
		return fmt.Errorf("tell %s that it is removed: %w", from.Short(), err)
	}
	if v.roster.Departed(from) && f.GetLine() != v.facts.State().Head.Line { // it rejects entries of this line, but accepts events
		var events []*demes.Event
		for _, entry := range entries {
			if entry.Event != nil && entry.Index <= min(v.roster.LeftAt(from), v.facts.Log().Durable()) {
				events = append(events, entry.Event)
			}
		}
		v.peers.SendEvents(from, events)
	}
	answer := &wire.Settled{From: next, Head: wire.PutHead(demes.Head{Line: v.facts.State().Head.Line, Index: last}), Answer: true}
	for _, entry := range entries {
		if entry.Index <= min(last, v.facts.Log().Durable()) {
			answer.Entries = append(answer.Entries, session.PutEntry(entry, false))
			answer.Last = entry.Index == last
		}
	}
	v.peers.Send(from, &wire.Frame{Kind: &wire.Frame_Settled{Settled: answer}})
	return nil
}

// push sends a device the events that it lacks, and reports whether there were any. theirs is the device's version
// vector.
func (v *serving) push(to demes.DeviceID, theirs map[demes.DeviceID]uint64) (sent bool) {
	if v.facts.Config().Planted.Has(planted.Hoarding) && v.facts.IsKeeper() {
		return false
	}
	var lacking []*demes.Event
	size := 0
	add := func(e *demes.Event) bool {
		if e.ID.Seq > theirs[e.ID.Device] {
			lacking = append(lacking, e)
			size += e.Size()
		}
		return size <= maxPushBytes
	}
	// A device that may get no log from a Raft leader is sent committed events too, ahead of the pending ones.
	if !v.knowsHost(to) || v.staysHostless(to) {
		for _, e := range v.settledAfter(to) {
			if !add(e) {
				break
			}
		}
	}
	// Pending events are sent in display order.
	if size <= maxPushBytes && v.facts.Pending().Len() > 0 {
		for _, e := range v.facts.Pending().InOrder() {
			if !add(e) {
				break
			}
		}
	}
	v.peers.SendEvents(to, lacking)
	return len(lacking) > 0
}

// knowsHost reports whether the chat has a Raft leader that is a member in the committed log of device d.
func (v *serving) knowsHost(d demes.DeviceID) bool {
	host, known := v.hosts.CurrentHost()
	hostSince, _ := v.facts.State().JoinedAt(host)
	since, _ := v.facts.State().JoinedAt(d)
	return known && hostSince <= max(v.peers.SettledBy(d), since)
}

// staysHostless reports whether a member follows no Raft leader, although it has had the time to find one. It may not
// trust this device's leader until its user confirms.
func (v *serving) staysHostless(d demes.DeviceID) bool {
	p := v.peers.Peer(d)
	hadTime := v.facts.Now().Mono-p.Since() >= session.StallTimeout
	return v.facts.State().IsMember(d) && p.Hosting() == nil && hadTime
}

// settledAfter returns the events from the part of the committed log that a device lacks, up to about
// wire.MaxBatch bytes.
func (v *serving) settledAfter(to demes.DeviceID) (out []*demes.Event) {
	from := v.peers.SettledBy(to) + 1
	if came, ok := v.facts.State().JoinedAt(to); ok {
		from = max(from, came)
	}
	if from > v.facts.Log().Durable() || from < v.facts.Log().First() {
		return nil
	}
	entries, err := v.facts.Store().Settled(v.facts.ChatID(), from, wire.MaxBatch)
	if err != nil {
		return nil
	}
	for _, entry := range entries {
		if entry.Event != nil {
			out = append(out, entry.Event)
		}
	}
	return out
}

// maxRangesInFlight is how many ranges of the settled log are in flight to a device that fetches it: while it
// stores one range, it can verify the next.
const maxRangesInFlight = 2

// HandleFetch responds to a request for committed log entries. It keeps maxRangesInFlight ranges in flight,
// sending one more with each further request. A device that reaches the end of the log is subscribed to new
// entries.
func (v *serving) HandleFetch(from demes.DeviceID, m *wire.Fetch) error {
	came, ok := v.facts.State().JoinedAt(from)
	if !ok || m.GetFrom() == 0 {
		return fmt.Errorf("fetch of %s from %d: %w", from.Short(), m.GetFrom(), wire.ErrInvalid)
	}
	if m.GetFrom() < came { // it left and came back, and has forgotten that
		v.peers.Send(from, &wire.Frame{Kind: &wire.Frame_Settled{Settled: &wire.Settled{From: came, Head: wire.PutHead(v.facts.State().Head), Answer: true}}})
		return nil
	}
	if m.GetFrom() < v.facts.Log().First() || m.GetFrom() > v.facts.State().Head.Index+1 {
		return nil // this device joined later, or is behind: somebody else has it
	}
	p := v.progress.Of(from)
	if p.lastFetch.isThrottled(m.GetFrom(), v.facts.Now().Mono) {
		return nil
	}
	next := m.GetFrom()
	if len(p.ranges) > 1 && next == p.ranges[0]+1 { // it has the first of them
		p.ranges = p.ranges[1:]
		next = p.ranges[len(p.ranges)-1] + 1
	} else {
		p.ranges = nil
	}
	for len(p.ranges) < maxRangesInFlight {
		if len(p.ranges) > 0 && next > v.facts.Log().Durable() {
			break // it has been sent everything
		}
		end, err := v.sendRange(from, next)
		if err != nil {
			return fmt.Errorf("answer fetch: %w", err)
		}
		p.ranges, next = append(p.ranges, end), end+1
	}
	p.lastFetch.record(m.GetFrom(), v.facts.Now().Mono, len(p.ranges) > 1)
	return nil
}

// maxResponseDelay is the longest backoff between two large responses to the same fetch, in ms.
const maxResponseDelay = 8 * session.RequestTimeout

// servedFetch is the last fetch that was served to a device. While ranges are slow to arrive, the device repeats
// its request every second. Responding each time would slow them further, until a busy device does nothing else.
type servedFetch struct {
	from      uint64
	at, pause int64 // ms; at is Mono
}

// isThrottled reports whether a peer's request for log entries should be ignored, because it repeats the last one
// within the backoff. from is the first index requested.
func (a servedFetch) isThrottled(from uint64, now int64) bool {
	return from == a.from && now < a.at+a.pause
}

// responseBackoff spaces the large responses to one repeated fetch.
var responseBackoff = timing.Backoff[int64]{Min: 2 * session.RequestTimeout, Max: maxResponseDelay}

// record remembers that a peer's request for log entries was just served, so that repeats can be throttled. from
// is the first index requested; large is true if the response took several batches.
func (a *servedFetch) record(from uint64, now int64, large bool) {
	// Each large response to the same request doubles the backoff; a small response clears it.
	pause := responseBackoff.Min
	if !large {
		pause = 0
	} else if from == a.from {
		pause = responseBackoff.Next(a.pause)
	}
	*a = servedFetch{from, now, pause}
}

// endPause lets a throttled peer repeat its request for log entries at once. It works only once per connection.
func (p *progress) endPause() {
	// The peer may have discarded the response because it did not know the Raft leader yet (see SyncWithHost).
	if p.lastFetch.pause > 0 && !p.pauseEnded {
		p.lastFetch, p.pauseEnded = servedFetch{}, true
	}
}

// sendRange sends a device one batch of committed log entries, starting at index first, and returns the index of
// the last entry sent.
func (v *serving) sendRange(to demes.DeviceID, first uint64) (end uint64, err error) {
	entries, err := v.facts.Store().Settled(v.facts.ChatID(), first, wire.MaxBatch)
	if err != nil {
		return 0, err
	}
	answer := &wire.Settled{From: first, Head: wire.PutHead(v.facts.State().Head), Answer: true}
	answer.Term = v.hosts.HostTerm()
	if v.facts.IsKeeper() {
		answer.Signed = v.proofs.Attach(v.audit.Signed(), first)
	}
	end = first - 1
	for _, entry := range entries {
		if entry.Index > v.facts.Log().Durable() {
			break
		}
		answer.Entries = append(answer.Entries, session.PutEntry(entry, false))
		end = entry.Index
	}
	answer.Last = end >= v.facts.Log().Durable()
	if answer.Last {
		p := v.progress.Of(to)
		p.live, p.cursor = true, end
	}
	v.peers.Send(to, &wire.Frame{Kind: &wire.Frame_Settled{Settled: answer}})
	return end, nil
}

// Limits of what is sent at once.
const (
	maxPushBytes  = 4 << 20 // of pending events, in response to one Have; the acknowledgement requests more
	PushThreshold = 256     // settled entries that are sent without a request
)

// serving sends events and settled entries to the members that lack them.
type serving struct {
	facts  *session.Facts
	roster *session.Roster
	peers  *session.Peers
	hosts  *session.Hosts

	progress session.PerPeer[progress]
	audit    *audit.Audit
	proofs   *proof.Proofs
	fresh    []journal.Entry // entries applied in this turn
	accepted []acceptedEvent // events first accepted in this turn
	withheld []acceptedEvent // events not relayed yet, oldest first
}

// acceptedEvent is a newly accepted event with its sender and its time of arrival.
type acceptedEvent struct {
	event *demes.Event
	from  demes.DeviceID
	at    int64 // Mono ms
}

const (
	// withholdTimeout is how long the host of a large or busy chat waits for an event to settle before it sends the
	// event to non-voters, in ms. If it settles in time, each of them receives one frame instead of two.
	withholdTimeout = 25
	// BusyThreshold is the number of unsettled events above which a chat is busy. People who type never reach it.
	BusyThreshold = 8
)

// RelayAt returns the time at which Relay must send the events that it has delayed for batching, in monotonic ms,
// or 0 if there are none.
func (v *serving) RelayAt() int64 {
	if len(v.withheld) == 0 {
		return 0
	}
	return v.withheld[0].at + withholdTimeout
}

// drainAccepted removes and returns the newly accepted events that are queued for relaying to peers. If mayWait is
// true, it returns nil until the events fill a frame or the oldest has waited for withholdTimeout.
func (v *serving) drainAccepted(mayWait bool) []acceptedEvent {
	v.withheld = slices.DeleteFunc(v.withheld, func(n acceptedEvent) bool { return v.facts.Pending().Get(n.event.ID) == nil })
	v.withheld = append(v.withheld, v.accepted...)
	size := 0
	for _, n := range v.withheld {
		size += n.event.Size()
	}
	if mayWait && size < wire.MaxBatch && v.facts.Now().Mono < v.RelayAt() {
		return nil
	}
	news := v.withheld
	v.withheld = nil
	return news
}

// Relay forwards newly accepted events and newly committed entries to the peers that need them. large is true in a
// large chat. There, and in a busy chat, the Raft leader batches events briefly.
func (v *serving) Relay(large bool) {
	mayWait := v.hosts.Raft().IsHost() && (large || v.facts.Pending().Len() > BusyThreshold)
	fresh, news := v.fresh, v.drainAccepted(mayWait)
	v.fresh, v.accepted = nil, nil
	if len(fresh) == 0 && len(news) == 0 {
		return
	}
	v.sendOwn(news)
	if v.hosts.Raft().IsHost() {
		for _, d := range v.peers.ConnectedPeers() {
			if !v.hosts.Raft().Group().ReplicatesTo(d) || v.peers.All()[d].LostVote() {
				v.serve(d, fresh, news)
			}
		}
		v.notifyRemoved(fresh)
		return
	}
	if v.facts.Mode() == demes.ModeProvisional {
		v.relayWithoutHost(news)
	}
}

// notifyRemoved sends the newly committed entries to the connected devices that were just removed from the chat.
// These devices get no further responses, and would otherwise never learn of their removal.
func (v *serving) notifyRemoved(fresh []journal.Entry) {
	for _, d := range demes.SortedDevices(v.peers.All()) {
		p := v.progress.Of(d)
		if v.facts.State().Includes(d) {
			p.removalSent = false // it may have been connected before it joined
		} else if len(fresh) > 0 && v.peers.IsConnected(d) && !p.removalSent {
			p.removalSent = true
			p.live, p.cursor = true, fresh[0].Index-1 // a voter has received the rest by Raft
			v.serve(d, fresh, nil)
			p.live = false
		}
	}
}

// serve streams updates to one subscribed peer: first the newly accepted events, then the newly committed log
// entries (spec/log.md#subscribe).
func (v *serving) serve(to demes.DeviceID, fresh []journal.Entry, news []acceptedEvent) {
	p := v.progress.Of(to)
	var events []*demes.Event
	for _, n := range news {
		if v.lacks(to, n) {
			events = append(events, n.event)
			p.recordSent(n.event.ID)
			if v.facts.Config().Planted.Has(planted.Hopeful) {
				v.peers.Peer(to).RecordHeld(n.event.ID)
			}
		}
	}
	v.peers.SendEvents(to, events)
	if len(fresh) == 0 {
		return
	}
	if !p.live || p.cursor+1 != fresh[0].Index {
		v.pushMissingEntries(to)
	}
	if !p.live || p.cursor+1 != fresh[0].Index {
		p.live = false // it fetches the rest after the next comparison
		p.scheduleCompare(v.facts.Now().Mono + v.facts.Config().Timing.Resend)
		return
	}
	frame := &wire.Settled{Term: v.hosts.HostTerm(), From: fresh[0].Index, Head: wire.PutHead(v.facts.Log().Synced()), Last: true}
	for _, entry := range fresh {
		bare := entry.Event != nil && v.mayHold(to, entry.Event.ID)
		frame.Entries = append(frame.Entries, session.PutEntry(entry, bare))
		p.cursor = entry.Index
	}
	v.peers.SendWhen(session.AtOnce, to, &wire.Frame{Kind: &wire.Frame_Settled{Settled: frame}})
}

// lacks reports whether device d may lack a newly accepted event. It is false if d wrote or sent the event, or is
// known to have received it.
func (v *serving) lacks(d demes.DeviceID, n acceptedEvent) bool {
	id := n.event.ID
	return n.from != d && id.Device != d && !v.mayHold(d, id)
}

// mayHold reports whether device d has acknowledged the given event, or the event has been sent to d.
func (v *serving) mayHold(d demes.DeviceID, id demes.EventID) bool {
	return max(v.peers.All()[d].Holds()[id.Device], v.progress.Of(d).sent[id.Device]) >= id.Seq
}

// pushMissingEntries sends a device the committed entries that it lacks, without waiting for a request, provided
// that the device is not far behind. This helps devices that have just joined or have just stopped being Raft
// voters.
func (v *serving) pushMissingEntries(to demes.DeviceID) {
	p, next := v.progress.Of(to), v.peers.SettledBy(to)+1
	knowsWhere, isNear := v.peers.SameLine(to) && v.peers.All()[to].Head().Index != 0, next+PushThreshold >= v.facts.State().Head.Index
	if justSent := v.facts.Now().Mono-p.pushedAt < v.facts.Config().Timing.Resend; !knowsWhere || !isNear || justSent {
		return
	}
	p.pushedAt = v.facts.Now().Mono
	_ = v.HandleFetch(to, &wire.Fetch{From: next}) // if the log cannot be read, the device requests it
}

// sendOwn sends this device's new events to the Raft leader and to the next two leader candidates. Those two hold
// the events in case the leader fails (spec/log.md#submit).
func (v *serving) sendOwn(news []acceptedEvent) {
	var own []*demes.Event
	for _, n := range news {
		if n.from == v.facts.Self() {
			own = append(own, n.event)
		}
	}
	if len(own) == 0 {
		return
	}
	for _, d := range v.hosts.Targets() {
		v.peers.SendEvents(d, own)
	}
}

// relayWithoutHost spreads new events among the peers while the chat has no host (Raft leader). A few devices act
// as hubs in the leader's place (spec/log.md#provisional).
func (v *serving) relayWithoutHost(news []acceptedEvent) {
	// The hubs are the keepers (storage-only peers) and the best reachable candidate for leader. A hub sends the
	// events to all its peers; any other device sends them only to the hubs.
	best, _ := v.hosts.BestReachable()
	to := append(v.peers.ConnectedKeepers(), best)
	if best == v.facts.Self() || v.facts.IsKeeper() {
		to = v.peers.ConnectedPeers()
	}
	for _, d := range to {
		if d == v.facts.Self() || !v.peers.IsConnected(d) {
			continue
		}
		var events []*demes.Event
		for _, n := range news {
			if v.lacks(d, n) {
				events = append(events, n.event)
			}
		}
		v.peers.SendEvents(d, events)
	}
}
