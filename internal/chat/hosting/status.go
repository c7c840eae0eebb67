package hosting

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/delta"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// statusDelay is how long the host's status is delayed after an entry has settled, in ms. By then most members
// have acknowledged the entry, and one status covers them all.
const statusDelay = 250

// Settled schedules the Raft leader's next status broadcast after a log entry has settled (committed). It also
// resumes any deferred update of the ranking of leader candidates.
func (h *Hosting) Settled() {
	h.resumeSuccession()
	if h.statusSent {
		h.statusSent, h.statusAt = false, max(h.statusAt, h.facts.Now().Mono+statusDelay)
	}
}

// StatusAt returns the time at which the Raft leader's next status broadcast is due, in monotonic ms, or 0 if none
// is.
func (h *Hosting) StatusAt() int64 {
	switch {
	case !h.hosts.Raft().IsHost():
		return 0
	case h.owesKeepersCommit():
		return 1
	case !h.statusSent || h.sleepChanged:
		return max(h.statusAt, 1)
	case !h.matrixSent:
		return max(h.statusAt, h.matrixAt, 1)
	}
	return 0
}

// owesKeepersCommit reports whether a commit has settled that the keepers cannot prove yet. That must not wait: if the
// host's page is closed first, the others go on with keys that the host has given up.
func (h *Hosting) owesKeepersCommit() bool {
	state := h.facts.State()
	return len(state.Keepers) > 0 && state.Epoch != h.signedEpoch && h.facts.Log().Safe() == state.Head
}

// SleepChanged schedules the Raft leader's status broadcast, because a device has entered or left low-power sleep.
// Members without a link to that device learn of the change only from the broadcast.
func (h *Hosting) SleepChanged() {
	h.sleepChanged = true
	h.resumeSuccession()
}

// BroadcastStatus sends the Raft leader's status to the connected peers, if the status has changed and a broadcast
// is due. The status holds who is online, each member's progress, the latency matrix, and the leader's signature
// over the latest log position.
func (h *Hosting) BroadcastStatus() {
	if at := h.StatusAt(); at == 0 || h.facts.Now().Mono < at {
		return
	}
	forSleepers := !h.statusSent
	h.sleepChanged = false
	if h.facts.Log().Safe() == h.facts.State().Head {
		h.signedEpoch = h.facts.State().Epoch
	}
	h.statusSent = !h.proofs.IsNeeded() || h.facts.Log().Safe() == h.facts.State().Head // a proof needs the last head, too
	h.statusAt = h.facts.Now().Mono + h.facts.ScaledInterval(h.facts.Config().Timing.Status)
	status := &wire.Status{Term: h.hosts.HostTerm(), Online: [][]byte{h.facts.RawSelf()}}
	if (len(h.facts.State().Council) > 1 || len(h.facts.State().Keepers) > 0) && h.facts.Log().Safe().Line == h.facts.State().Head.Line {
		status.Head = h.proofs.SignAsLeader(h.facts.Log().Safe())
	}
	status.Held = append(status.Held, &wire.Held{Device: h.facts.RawSelf(), Held: h.facts.State().Position, Read: h.outbox.ReadMarks().Receipt(), Unseen: h.reads.UnseenOf(h.facts.Self()), Lacks: h.reads.OwnLacks().Wire()})
	for _, d := range demes.SortedDevices(h.peers.All()) {
		if d == h.facts.Self() || !h.facts.State().Includes(d) {
			continue
		}
		p := h.peers.All()[d]
		if p.Connected() && !p.Silent() {
			status.Online = append(status.Online, d[:])
		}
		if h.facts.State().IsMember(d) {
			status.Held = append(status.Held, &wire.Held{Device: d[:], Held: h.reads.HeldBy(d), Read: h.reads.ReadBy(d), Unseen: h.reads.UnseenOf(d), Lacks: h.reads.LacksOf(d).Wire()})
		}
	}
	for _, raw := range status.Online {
		if h.hosts.IsAsleep(wire.Device(raw)) {
			status.Asleep = append(status.Asleep, raw)
		}
	}
	if !h.matrixSent && h.facts.Now().Mono >= h.matrixAt {
		h.matrixSent, status.Reports = true, h.reportsToBroadcast()
		if h.facts.State().Live || h.IsLarge() { // people in a lobby watch it
			h.matrixAt = h.facts.Now().Mono + h.facts.ScaledInterval(MatrixInterval)
		}
	}
	if h.IsLarge() {
		h.statusEncoder.Next(h.facts.State().Head.Line, status)
	}
	for _, d := range h.peers.ConnectedPeers() {
		if forSleepers || !h.hosts.IsAsleep(d) {
			h.sendStatus(d, status)
		}
	}
}

// sendStatus sends the Raft leader's status report to one device. A non-member gets the report without read
// receipts. A member of a large chat gets only the changes since the previous report.
func (h *Hosting) sendStatus(to demes.DeviceID, status *wire.Status) {
	switch l := h.links.Of(to); {
	case !h.facts.State().IsMember(to):
		status = proto.CloneOf(status)
		for _, one := range status.GetHeld() {
			one.Read = 0
		}
	case h.IsLarge():
		status = h.statusEncoder.For(&l.status)
	}
	if status != nil {
		h.peers.Send(to, &wire.Frame{Kind: &wire.Frame_Status{Status: status}})
	}
}

// BroadcastFinalHead broadcasts the end of the log (head), signed by the Raft leader, before the leader
// disconnects. The signature lets the others prove the log's order to members who come later.
func (h *Hosting) BroadcastFinalHead() {
	if h.proofs.IsNeeded() {
		h.statusSent, h.statusAt = false, 0
		h.BroadcastStatus()
	}
}

// IsLarge reports whether the chat has too many members to measure and show the latency of every pair.
func (h *Hosting) IsLarge() bool { return len(h.facts.State().Members) > FullMatrixThreshold }

// isBroadcast reports whether the Raft leader's status broadcast includes the latency between two devices. The
// larger the chat, the fewer pairs are included.
func (h *Hosting) isBroadcast(from, to demes.DeviceID) bool {
	state := h.facts.State()
	// A very large chat includes only pairs of voters.
	if len(state.Members) > ledger.BaseMembers && (!state.Votes(from) || !state.Votes(to)) {
		return false
	}
	// A small chat includes all pairs, and a large chat only those that contain the leader.
	return !h.IsLarge() || from == h.facts.Self() || to == h.facts.Self()
}

// reportsToBroadcast returns the latency reports to include in the Raft leader's status broadcast, sorted by
// device.
func (h *Hosting) reportsToBroadcast() (out []*wire.Report) {
	for pair, r := range h.reports {
		if h.facts.State().Members[pair[0]] != nil && h.facts.State().Members[pair[1]] != nil && h.isBroadcast(pair[0], pair[1]) {
			out = append(out, r)
		}
	}
	slices.SortFunc(out, func(a, b *wire.Report) int {
		return cmp.Or(bytes.Compare(a.GetFrom(), b.GetFrom()), bytes.Compare(a.GetTo(), b.GetTo()))
	})
	return out
}

// StepStatus applies a status broadcast from the Raft leader: who is online, each member's progress, and latency
// reports. It returns false if the sender is not the leader, the status is too large, or its delta cannot be
// applied.
func (h *Hosting) StepStatus(from demes.DeviceID, m *wire.Status) (accepted bool) {
	if host, known := h.hosts.CurrentHost(); !known || host != from || len(m.GetReports()) > MaxReports {
		return false
	}
	whole := m
	if m.GetDelta() != nil {
		var err error
		if whole, err = h.statusDecoder.Apply(h.facts.State().Head.Line, m); errors.Is(err, delta.ErrBaseMismatch) {
			h.marks.ForceReport()
		}
		if err != nil {
			return false
		}
	}
	h.hosts.RecordOnline(whole.GetOnline())
	h.hosts.RecordAsleep(whole.GetAsleep())
	for _, one := range whole.GetHeld() {
		h.reads.RecordMarks(wire.Device(one.GetDevice()), one.GetHeld(), one.GetRead(), session.ReadLacks(one.GetLacks()))
		h.reads.RecordUnseen(wire.Device(one.GetDevice()), one.GetUnseen())
	}
	for _, r := range m.GetReports() {
		pair := [2]demes.DeviceID{wire.Device(r.GetFrom()), wire.Device(r.GetTo())}
		known := h.reports[pair] != nil || len(h.reports) < MaxReports
		if known && h.facts.State().Members[pair[0]] != nil && h.facts.State().Members[pair[1]] != nil {
			h.reports[pair] = r
		}
	}
	h.out.Notify(session.Notice{Kind: session.NoticeMembers})
	return true
}

// LatencyView returns the latency matrix for the UI: round trips in ms, by member. In a large chat only the rows
// of the Raft leader and of this device are filled.
func (h *Hosting) LatencyView() demes.LatencyView {
	v := demes.LatencyView{Devices: []string{}, RTTms: [][]*float64{}}
	all := demes.SortedDevices(h.facts.State().Members)
	host, _ := h.hosts.CurrentHost()
	for _, from := range all {
		v.Devices = append(v.Devices, from.String())
		row := []*float64{}
		if !h.IsLarge() || from == host || from == h.facts.Self() {
			row = h.latencyRow(from, all)
		}
		v.RTTms = append(v.RTTms, row)
	}
	return v
}

// latencyRow returns the median round trip in ms from one device to each of the listed devices. An element is nil
// if the round trip is unknown or the device is unreachable.
func (h *Hosting) latencyRow(from demes.DeviceID, all []demes.DeviceID) []*float64 {
	row := make([]*float64, len(all))
	for i, to := range all {
		if r := h.newestReport(from, to); r != nil && !r.GetUnreachable() {
			rtt := float64(r.GetP50Us()) / 1000
			row[i] = &rtt
		}
	}
	return row
}

// RoundTripUs returns the median round trip between two devices in µs, or 0 if it is unknown.
func (h *Hosting) RoundTripUs(from, to demes.DeviceID) int64 {
	for _, r := range []*wire.Report{h.newestReport(from, to), h.newestReport(to, from)} {
		if r != nil && !r.GetUnreachable() {
			return r.GetP50Us()
		}
	}
	return 0
}

// newestReport returns the newest latency report for a pair of devices, preferring this device's own measurement,
// or nil if there is none.
func (h *Hosting) newestReport(from, to demes.DeviceID) *wire.Report {
	if own := h.LatencyTo(to); from == h.facts.Self() && own != nil {
		return own
	}
	return h.reports[[2]demes.DeviceID{from, to}]
}
