package chat

import (
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/audit"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// tellGone answers a device that was removed while it was away. It also says what this device
// remembers of it: if somebody has let it in again since, it may have nobody else to ask.
func (v *serving) tellGone(from demes.DeviceID, f *wire.Frame) error {
	err := v.tellRemoval(from, f)
	if m := f.GetHave(); m != nil && !m.GetAnswer() {
		v.Send(from, &wire.Frame{Kind: &wire.Frame_Have{Have: &wire.Have{Answer: true, Remembered: v.State.Gone[from].LastSeq, Version: v.OwnVersion()}}})
	}
	return err
}

// tellRemoval sends a device the log up to the entry that removes it. Otherwise it would wait for
// ever.
func (v *serving) tellRemoval(from demes.DeviceID, f *wire.Frame) error {
	if m := f.GetHave(); m != nil {
		v.Peer(from).Head = wire.GetHead(m.GetHead())
	}
	next, last := max(v.SettledBy(from)+1, f.GetFetch().GetFrom()), v.State.Gone[from].Index
	if next > last || next < v.Log.First {
		return nil
	}
	entries, err := v.Config.Log.Settled(v.ChatID, next, wire.MaxBatch)
	if err != nil {
		return fmt.Errorf("tell %s that it is removed: %w", from.Short(), err)
	}
	if v.Departed(from) && f.GetLine() != v.State.Head.Line { // it takes no entries of this line, but it takes events
		var events []*demes.Event
		for _, entry := range entries {
			if entry.Event != nil && entry.Index <= min(v.LeftAt(from), v.Log.Durable) {
				events = append(events, entry.Event)
			}
		}
		v.SendEvents(from, events)
	}
	answer := &wire.Settled{From: next, Head: wire.PutHead(demes.Head{Line: v.State.Head.Line, Index: last}), Answer: true}
	for _, entry := range entries {
		if entry.Index <= min(last, v.Log.Durable) {
			answer.Entries = append(answer.Entries, session.PutEntry(entry, false))
			answer.Last = entry.Index == last
		}
	}
	v.Send(from, &wire.Frame{Kind: &wire.Frame_Settled{Settled: answer}})
	return nil
}

// push sends a device the pending events that it lacks, in provisional order. Without a
// host, who would send what is settled, it starts where the other's settled log ends.
func (v *serving) push(to demes.DeviceID, theirs map[demes.DeviceID]uint64) {
	var lacking []*demes.Event
	size := 0
	add := func(e *demes.Event) bool {
		if e.ID.Seq > theirs[e.ID.Device] {
			lacking = append(lacking, e)
			size += e.Size()
		}
		return size <= PushBytes
	}
	if _, known := v.CurrentHost(); !known {
		for _, e := range v.settledAfter(to) {
			if !add(e) {
				break
			}
		}
	}
	if size <= PushBytes && v.Pending.Len() > 0 {
		for _, e := range v.Pending.InOrder() {
			if !add(e) {
				break
			}
		}
	}
	v.SendEvents(to, lacking)
}

// settledAfter lists events that this device has settled and another one has not, about
// wire.MaxBatch bytes of them.
func (v *serving) settledAfter(to demes.DeviceID) (out []*demes.Event) {
	from := v.SettledBy(to) + 1
	if came, ok := v.State.CameAt(to); ok {
		from = max(from, came)
	}
	if from > v.Log.Durable || from < v.Log.First {
		return nil
	}
	entries, err := v.Config.Log.Settled(v.ChatID, from, wire.MaxBatch)
	if err != nil {
		return nil // the disk says so to its user elsewhere; the other asks again
	}
	for _, entry := range entries {
		if entry.Event != nil {
			out = append(out, entry.Event)
		}
	}
	return out
}

// rangesAhead is how many ranges of the settled log are on their way to a device that fetches it:
// while it stores one, it can check the next.
const rangesAhead = 2

// answerFetch sends ranges of the settled log. It keeps rangesAhead of them on their way: a device
// that has the first of them asks for the next, and is sent one more. Whoever has reached the end of
// the log is sent new entries from then on.
func (v *serving) answerFetch(from demes.DeviceID, m *wire.Fetch) error {
	came, ok := v.State.CameAt(from)
	if !ok || m.GetFrom() == 0 {
		return fmt.Errorf("fetch of %s from %d: %w", from.Short(), m.GetFrom(), wire.ErrInvalid)
	}
	if m.GetFrom() < came { // it left and came back, and has forgotten that
		v.Send(from, &wire.Frame{Kind: &wire.Frame_Settled{Settled: &wire.Settled{From: came, Head: wire.PutHead(v.State.Head), Answer: true}}})
		return nil
	}
	if m.GetFrom() < v.Log.First || m.GetFrom() > v.State.Head.Index+1 {
		return nil // this device joined later, or is behind: somebody else has it
	}
	p := v.Peer(from)
	next := m.GetFrom()
	if len(p.Ranges) > 1 && next == p.Ranges[0]+1 { // it has the first of them
		p.Ranges = p.Ranges[1:]
		next = p.Ranges[len(p.Ranges)-1] + 1
	} else {
		p.Ranges = nil
	}
	for len(p.Ranges) < rangesAhead {
		if len(p.Ranges) > 0 && next > v.Log.Durable {
			break // it has been sent everything
		}
		end, err := v.sendRange(from, next)
		if err != nil {
			return fmt.Errorf("answer fetch: %w", err)
		}
		p.Ranges, next = append(p.Ranges, end), end+1
	}
	return nil
}

// sendRange sends a device entries of the settled log, and returns the index of the last one.
func (v *serving) sendRange(to demes.DeviceID, first uint64) (end uint64, err error) {
	entries, err := v.Config.Log.Settled(v.ChatID, first, wire.MaxBatch)
	if err != nil {
		return 0, err
	}
	answer := &wire.Settled{From: first, Head: wire.PutHead(v.State.Head), Answer: true}
	answer.Term = v.HostTerm()
	if v.IsKeeper() {
		answer.Signed = v.audit.Signed()
	}
	end = first - 1
	for _, entry := range entries {
		if entry.Index > v.Log.Durable {
			break
		}
		answer.Entries = append(answer.Entries, session.PutEntry(entry, false))
		end = entry.Index
	}
	answer.Last = end >= v.Log.Durable
	if answer.Last {
		p := v.Peer(to)
		p.Live, p.Cursor = true, end
	}
	v.Send(to, &wire.Frame{Kind: &wire.Frame_Settled{Settled: answer}})
	return end, nil
}

// Limits of what is sent at once.
const (
	PushBytes = 4 << 20 // of what is pending, at one Have; the acknowledgement asks for more
	BringMost = 256     // entries of the settled log sent unasked
)

// serving sends events and settled entries to the members that lack them.
type serving struct {
	*session.Session
	audit    *audit.Audit
	fresh    []journal.Entry // consumed this turn
	spread   []spread        // held for the first time this turn
	withheld []spread        // not sent on yet, oldest first
}

// spread is an event that was accepted in this turn, and who sent it.
type spread struct {
	event *demes.Event
	from  demes.DeviceID
	at    int64 // Mono ms
}

// withholdFor is how long the host of a large chat waits for an event to settle before it sends the
// event to members without a vote, in ms. If it settles in time, each of them gets one frame instead
// of two.
const withholdFor = 25

// withheldUntil returns when withheld events have to be sent, in Mono ms; 0: there are none.
func (v *serving) withheldUntil() int64 {
	if len(v.withheld) == 0 {
		return 0
	}
	return v.withheld[0].at + withholdFor
}

// takeNews returns the events to send on now. If they may wait, that is none until the oldest one
// has waited long enough, or they fill a frame.
func (v *serving) takeNews(mayWait bool) []spread {
	v.withheld = slices.DeleteFunc(v.withheld, func(n spread) bool { return v.Pending.Get(n.event.ID) == nil })
	v.withheld = append(v.withheld, v.spread...)
	size := 0
	for _, n := range v.withheld {
		size += n.event.Size()
	}
	if mayWait && size < wire.MaxBatch && v.Now.Mono < v.withheldUntil() {
		return nil
	}
	news := v.withheld
	v.withheld = nil
	return news
}

// relay sends on what was accepted and settled in this turn. large says whether the chat is large.
func (v *serving) relay(large bool) {
	fresh, news := v.fresh, v.takeNews(large && v.Raft.IsHost())
	v.fresh, v.spread = nil, nil
	if len(fresh) == 0 && len(news) == 0 {
		return
	}
	v.sendOwn(news)
	if v.Raft.IsHost() {
		for _, d := range v.ConnectedPeers() {
			if !v.Raft.Group.Serves(d) || v.Peers[d].LostVote {
				v.serve(d, fresh, news)
			}
		}
		v.dismiss(fresh)
		return
	}
	if v.Mode == demes.ModeProvisional {
		v.passOn(news)
	}
}

// dismiss sends devices that were just removed the entry that says so. Nobody listens to
// them any more, and they would wait for ever.
func (v *serving) dismiss(fresh []journal.Entry) {
	for _, d := range demes.SortedDevices(v.Peers) {
		p := v.Peers[d]
		if v.State.Includes(d) {
			p.ToldRemoved = false // it may have been connected before it joined
		} else if len(fresh) > 0 && p.Connected && !p.ToldRemoved {
			p.ToldRemoved = true
			p.Live, p.Cursor = true, fresh[0].Index-1 // a council's member has the rest by Raft
			v.serve(d, fresh, nil)
			p.Live = false
		}
	}
}

// serve streams to one subscriber: events as soon as they are accepted, then their place
// in the order (docs/protocol.md#subscribe).
func (v *serving) serve(to demes.DeviceID, fresh []journal.Entry, news []spread) {
	p := v.Peers[to]
	var events []*demes.Event
	for _, n := range news {
		if n.from != to && n.event.ID.Device != to && p.Holds[n.event.ID.Device] < n.event.ID.Seq {
			events = append(events, n.event)
			p.NoteHeld(n.event.ID)
		}
	}
	v.SendEvents(to, events)
	if len(fresh) == 0 {
		return
	}
	if !p.Live || p.Cursor+1 != fresh[0].Index {
		v.bringUp(to)
	}
	if !p.Live || p.Cursor+1 != fresh[0].Index {
		p.Live = false // it asks for the rest when it hears of it
		if p.CompareAt == 0 {
			p.CompareAt = v.Now.Mono + v.Config.Timing.Resend
		}
		return
	}
	frame := &wire.Settled{Term: v.HostTerm(), From: fresh[0].Index, Head: wire.PutHead(v.Log.Synced), Last: true}
	for _, entry := range fresh {
		bare := entry.Event != nil && p.Holds[entry.Event.ID.Device] >= entry.Event.ID.Seq
		frame.Entries = append(frame.Entries, session.PutEntry(entry, bare))
		p.Cursor = entry.Index
	}
	v.SendWhen(session.AtOnce, to, &wire.Frame{Kind: &wire.Frame_Settled{Settled: frame}})
}

// bringUp sends a device that has just lost its vote, or has just joined, the entries
// that it lacks, without being asked. Until now Raft brought them.
func (v *serving) bringUp(to demes.DeviceID) {
	p, next := v.Peers[to], v.SettledBy(to)+1
	if !v.SameLine(to) || p.Head.Index == 0 || next+BringMost < v.State.Head.Index || v.Now.Mono-p.BroughtAt < v.Config.Timing.Resend {
		return
	}
	p.BroughtAt = v.Now.Mono
	_ = v.answerFetch(to, &wire.Fetch{From: next}) // if it cannot be read, the device asks
}

// sendOwn sends this device's new events to the host and to the next two in line, who keep
// them in case the host dies (docs/protocol.md#submit).
func (v *serving) sendOwn(news []spread) {
	var own []*demes.Event
	for _, n := range news {
		if n.from == v.Self {
			own = append(own, n.event)
		}
	}
	if len(own) == 0 {
		return
	}
	for _, d := range v.Targets() {
		v.SendEvents(d, own)
	}
}

// passOn relays events while there is no host. Whoever considers itself the best placed
// sends to everybody, and so does a keeper. The others send to whoever they consider it, and
// to the keepers (docs/protocol.md#provisional).
func (v *serving) passOn(news []spread) {
	best, _ := v.BestReachable()
	to := append(v.ConnectedKeepers(), best)
	if best == v.Self || v.IsKeeper() {
		to = v.ConnectedPeers()
	}
	for _, d := range to {
		if d == v.Self || !v.IsConnected(d) {
			continue
		}
		p := v.Peers[d]
		var events []*demes.Event
		for _, n := range news {
			if n.from != d && n.event.ID.Device != d && p.Holds[n.event.ID.Device] < n.event.ID.Seq {
				events = append(events, n.event)
			}
		}
		v.SendEvents(d, events)
	}
}
