package replication

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// receiptWait is how long an event may go unacknowledged, in ms. Most settle before, and then
// the order itself tells their senders that they arrived. It is well below Timing.Resend,
// after which an event is sent again.
const receiptWait = 100

// receipts are the acknowledgements that this device owes for events.
type receipts struct {
	facts *session.Facts
	peers *session.Peers
	hosts *session.Hosts
	out   *session.Turn

	owed map[demes.DeviceID]map[demes.DeviceID]bool // by who sent the events, their authors
	due  int64                                      // Mono ms when they are sent; 0: none is owed
}

// OweReceipt notes that a device sent events of an author.
func (r *receipts) OweReceipt(to, author demes.DeviceID) {
	if r.owed[to] == nil {
		r.owed[to] = map[demes.DeviceID]bool{}
	}
	r.owed[to][author] = true
	wait := int64(receiptWait)
	if to == r.hosts.Raft().Host() { // it does not send again, and a busy host must not hear from everybody at once
		wait = r.facts.Calm(wait)
	}
	r.due = session.Earlier(r.due, r.facts.Now().Mono+wait)
}

// SendReceipts tells the senders up to where this device has the logs of the authors, except for what
// has settled. The frames leave after a sync.
func (r *receipts) SendReceipts() {
	if r.facts.Pending().Len() == 0 { // all have settled
		clear(r.owed)
		r.due = 0
	}
	if r.due == 0 || r.facts.Now().Mono < r.due {
		return
	}
	for _, to := range demes.SortedDevices(r.owed) {
		var marks []demes.Mark
		for _, d := range demes.SortedDevices(r.owed[to]) {
			seq, hash := r.facts.Pending().End(r.facts.State(), d)
			if m := r.facts.State().Members[d]; m != nil && seq > m.LastSeq {
				marks = append(marks, demes.Mark{Device: d, Seq: seq, Hash: hash})
			}
		}
		if len(marks) > 0 && r.peers.IsConnected(to) {
			r.peers.Send(to, &wire.Frame{Kind: &wire.Frame_Appended{Appended: &wire.Appended{Marks: wire.PutMarks(marks)}}})
		}
	}
	clear(r.owed)
	r.due = 0
}

// ReceiptsAt returns when SendReceipts has something to send, in Mono ms; 0: none is owed.
func (r *receipts) ReceiptsAt() int64 { return r.due }

// StepAppended takes the receipts of another device.
func (r *receipts) StepAppended(from demes.DeviceID, m *wire.Appended) {
	if len(m.GetMarks()) > session.MaxMarks {
		return
	}
	p := r.peers.Peer(from)
	for _, raw := range m.GetMarks() {
		mark := wire.GetMark(raw)
		p.NoteHeld(demes.EventID{Device: mark.Device, Seq: mark.Seq})
		if id := (demes.EventID{Device: r.facts.Self(), Seq: mark.Seq}); mark.Device == r.facts.Self() && r.facts.Pending().Get(id) != nil {
			r.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: id})
		}
	}
}
