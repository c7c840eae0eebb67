package hosting

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// StepMarks takes a member's report on how far it has settled and read, and what its
// clock says.
func (h *Hosting) StepMarks(from demes.DeviceID, m *wire.Marks) {
	p := h.Peer(from)
	h.NoteMarks(from, m.GetHeld(), m.GetRead())
	p.NoteHead(wire.GetHead(m.GetHead()))
	p.Clock = h.Now.Wall - h.Now.Mono // a clock that is out of range counts as this device's own
	if ms := m.GetWallMs(); ms > 0 && ms <= MaxWallMs {
		p.Clock = ms - h.Now.Mono
	}
	h.StatusSent = false
	p.Line, p.LostVote = p.Head.Line, m.GetSeatless()
	if p.LostVote && h.State.Votes(from) || len(h.State.Council) < 3 {
		h.WakeHost(20)
	}
	h.Notify(session.Notice{Kind: session.NoticeMembers})
}

// TellMarks reports to the host how far this device has settled and read. The host
// tells everybody.
func (h *Hosting) TellMarks() {
	host, known := h.CurrentHost()
	if !known || h.IsKeeper() || !h.outbox.HasNewMarks() && h.outbox.MarksAt != 0 {
		return
	}
	if host == h.Self { // its own marks are part of the status
		h.outbox.MarksTold()
		h.StatusSent = false
		return
	}
	far := h.State.Head.Index >= h.outbox.Marks.Index+session.CheckpointEvery/2 // soon it would seem too far behind for a vote
	if !far && h.outbox.MarksAt != 0 && h.Now.Mono-h.outbox.MarksAt < h.Calm(MarksPace) {
		return
	}
	h.outbox.MarksTold()
	h.Send(host, &wire.Frame{Kind: &wire.Frame_Marks{Marks: h.OwnMarks()}})
}

// OwnMarks returns this device's report.
func (h *Hosting) OwnMarks() *wire.Marks {
	return &wire.Marks{Held: h.State.Position, Read: h.outbox.Receipt(), Head: wire.PutHead(h.State.Head), WallMs: h.Now.Wall, Seatless: h.Seatless()}
}

// marksWait is how long the status waits after an entry has settled, in ms. By then most members have
// reported that they hold it, and one status says all of that.
const marksWait = 250

// Settled notes that an entry has settled.
func (h *Hosting) Settled() {
	if h.StatusSent {
		h.StatusSent, h.statusAt = false, max(h.statusAt, h.Now.Mono+marksWait)
	}
}

// StatusAt returns when TellStatus has something to do, in Mono ms; 0: it has not.
func (h *Hosting) StatusAt() int64 {
	switch {
	case !h.Raft.IsHost() || h.StatusSent && h.matrixSent:
		return 0
	case h.StatusSent:
		return max(h.statusAt, h.matrixAt, 1)
	}
	return max(h.statusAt, 1)
}

// TellStatus sends everybody the host's view of the chat, when it has changed: who is
// online, how far each member is, the latency matrix, and the host's signed head.
func (h *Hosting) TellStatus() {
	if at := h.StatusAt(); at == 0 || h.Now.Mono < at {
		return
	}
	h.StatusSent = len(h.State.Keepers) == 0 || h.Log.Safe == h.State.Head // a keeper needs the last head, too
	h.statusAt = h.Now.Mono + h.Calm(h.Config.Timing.Status)
	status := &wire.Status{Term: h.HostTerm(), Online: [][]byte{h.Self[:]}}
	if (len(h.State.Council) > 1 || len(h.State.Keepers) > 0) && h.Log.Safe.Line == h.State.Head.Line {
		status.Head = wire.SealHead(h.Config.Key, h.ChatID, h.Log.Safe)
	}
	status.Held = append(status.Held, &wire.Held{Device: h.Self[:], Held: h.State.Position, Read: h.outbox.Receipt()})
	for _, d := range demes.SortedDevices(h.Peers) {
		if d == h.Self || !h.State.Includes(d) {
			continue
		}
		p := h.Peers[d]
		if p.Connected && !p.Silent {
			status.Online = append(status.Online, d[:])
		}
		if h.State.IsMember(d) {
			status.Held = append(status.Held, &wire.Held{Device: d[:], Held: h.HeldBy(d), Read: h.ReadBy(d)})
		}
	}
	if !h.matrixSent && h.Now.Mono >= h.matrixAt {
		h.matrixSent, status.Reports = true, h.shownMatrix()
		if h.State.Live || h.IsLarge() { // people in a lobby watch it
			h.matrixAt = h.Now.Mono + h.Calm(MatrixPace)
		}
	}
	for _, d := range h.ConnectedPeers() {
		h.Send(d, &wire.Frame{Kind: &wire.Frame_Status{Status: status}})
	}
}

// SignLast sends the host's last signed head before this device disconnects. With it, a
// keeper can prove the order to members who come later.
func (h *Hosting) SignLast() {
	if len(h.State.Keepers) > 0 {
		h.StatusSent, h.statusAt = false, 0
		h.TellStatus()
	}
}

// IsLarge reports whether the chat has so many members that not every pair of them is
// measured and shown.
func (h *Hosting) IsLarge() bool { return len(h.State.Members) > MatrixShown }

// isShown reports whether everybody gets the reports of a pair: of all pairs in small chats, in
// large ones only of those with the host.
func (h *Hosting) isShown(from, to demes.DeviceID) bool {
	return !h.IsLarge() || from == h.Self || to == h.Self
}

// shownMatrix returns the reports that everybody gets.
func (h *Hosting) shownMatrix() (out []*wire.Report) {
	for _, from := range demes.SortedDevices(h.State.Members) {
		for _, to := range demes.SortedDevices(h.State.Members) {
			if r := h.Reports[[2]demes.DeviceID{from, to}]; r != nil && h.isShown(from, to) {
				out = append(out, r)
			}
		}
	}
	return out
}

// StepStatus takes the host's status. It reports false if the sender is not the host.
func (h *Hosting) StepStatus(from demes.DeviceID, m *wire.Status) (takes bool) {
	if host, known := h.CurrentHost(); !known || host != from || len(m.GetReports()) > MaxReports {
		return false
	}
	h.OnlineByHost = map[demes.DeviceID]bool{}
	for _, raw := range m.GetOnline() {
		if d := wire.Device(raw); h.State.Includes(d) {
			h.OnlineByHost[d] = true
		}
	}
	for _, one := range m.GetHeld() {
		h.NoteMarks(wire.Device(one.GetDevice()), one.GetHeld(), one.GetRead())
	}
	for _, r := range m.GetReports() {
		pair := [2]demes.DeviceID{wire.Device(r.GetFrom()), wire.Device(r.GetTo())}
		known := h.Reports[pair] != nil || len(h.Reports) < MaxReports
		if known && h.State.Members[pair[0]] != nil && h.State.Members[pair[1]] != nil {
			h.Reports[pair] = r
		}
	}
	h.Notify(session.Notice{Kind: session.NoticeMembers})
	return true
}

// LatencyView returns the latency matrix for the user: round trips in ms, by member. In a
// large chat only the rows of the host and of this device are not empty.
func (h *Hosting) LatencyView() demes.LatencyView {
	v := demes.LatencyView{Devices: []string{}, RTTms: [][]*float64{}}
	all := demes.SortedDevices(h.State.Members)
	host, _ := h.CurrentHost()
	for _, from := range all {
		v.Devices = append(v.Devices, from.String())
		row := []*float64{}
		if !h.IsLarge() || from == host || from == h.Self {
			row = h.latencyRow(from, all)
		}
		v.RTTms = append(v.RTTms, row)
	}
	return v
}

func (h *Hosting) latencyRow(from demes.DeviceID, all []demes.DeviceID) []*float64 {
	row := make([]*float64, len(all))
	for i, to := range all {
		if r := h.reported(from, to); r != nil && !r.GetUnreachable() {
			rtt := float64(r.GetP50Us()) / 1000
			row[i] = &rtt
		}
	}
	return row
}

// reported returns the newest report for a pair, this device's own first; nil: none.
func (h *Hosting) reported(from, to demes.DeviceID) *wire.Report {
	if from == h.Self {
		if p := h.Peers[to]; p != nil && p.Ping != nil {
			return p.Ping
		}
	}
	return h.Reports[[2]demes.DeviceID{from, to}]
}
