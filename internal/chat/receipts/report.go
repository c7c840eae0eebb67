package receipts

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// Early is a receipt for an author's messages by sequence number, which they have before they settle.
type Early struct {
	Author demes.DeviceID
	Seqs   session.Positions // each message among them has arrived with its content
	Read   uint64            // the last one that was read; 0: none was, or that is hidden
}

// PutEarly encodes early receipts.
func PutEarly(all []Early) (out []*wire.EarlyReceipt) {
	for _, one := range all {
		out = append(out, &wire.EarlyReceipt{Author: one.Author[:], Seqs: one.Seqs.Wire(), Read: one.Read})
	}
	return out
}

// GetEarly decodes early receipts.
func GetEarly(all []*wire.EarlyReceipt) (out []Early) {
	for _, one := range all[:min(len(all), session.MaxMarks)] {
		out = append(out, getEarly(one))
	}
	return out
}

func getEarly(m *wire.EarlyReceipt) Early {
	return Early{wire.Device(m.GetAuthor()), session.ReadPositions(m.GetSeqs()), m.GetRead()}
}

// IsCoveredBy reports whether another receipt says all that e does.
func (e Early) IsCoveredBy(other Early) bool {
	hasSeqs := other.Seqs.From <= e.Seqs.From && e.Seqs.To <= other.Seqs.To
	return e.Author == other.Author && hasSeqs && e.Read <= other.Read
}

// Reporter produces this device's early receipts. While no host relays receipts, it sends them over the links.
type Reporter struct {
	facts  *session.Facts
	roster *session.Roster
	peers  *session.Peers
	reads  *session.Reads
	outbox *outbox.Outbox

	sent map[demes.DeviceID]report // the last one to each member
}

// report is what one member is sent.
type report struct {
	settled settledReport
	early   []Early
}

type settledReport struct {
	held, read uint64
	lacks      session.Lacks
}

// newReporter returns the reporter of a chat.
func newReporter(facts *session.Facts, roster *session.Roster, peers *session.Peers, reads *session.Reads, outbox *outbox.Outbox) *Reporter {
	return &Reporter{facts: facts, roster: roster, peers: peers, reads: reads, outbox: outbox, sent: map[demes.DeviceID]report{}}
}

// isActive reports whether this device gives receipts that bypass the host.
func (r *Reporter) isActive() bool {
	return !r.facts.IsKeeper() && !r.roster.IsSilent()
}

// reportsTo reports whether a device gets receipts. The pending messages of one that is out may never be shown.
func (r *Reporter) reportsTo(d demes.DeviceID) bool {
	return !r.roster.IsMine(d) && !r.roster.Blocks(d) && !r.roster.IsOut(d)
}

// Early returns this device's receipts for the pending messages of other people.
func (r *Reporter) Early() (all []Early) {
	if !r.isActive() {
		return nil
	}
	logs := r.facts.Pending().Logs
	for _, author := range demes.SortedDevices(logs) {
		seqs := newestOpened(logs[author])
		if seqs.To == 0 || !r.reportsTo(author) {
			continue
		}
		if r.facts.Config().Planted.Has(planted.Presuming) {
			all = append(all, Early{author, seqs, seqs.To})
			continue
		}
		read := min(r.outbox.ReadMarks().EarlyReceipt(author), seqs.To)
		all = append(all, Early{author, seqs, read})
	}
	return all
}

// newestOpened returns the last range of a pending log in which every message has its content.
func newestOpened(log []*demes.Event) (seqs session.Positions) {
	for _, e := range slices.Backward(log[max(0, len(log)-maxEarly):]) {
		switch {
		case e.Kind != demes.KindMessage:
		case e.Plain != nil:
			seqs = session.Positions{From: e.ID.Seq, To: max(seqs.To, e.ID.Seq)}
		case seqs.To != 0:
			return seqs
		}
	}
	return seqs
}

// Resend makes the next Send repeat the report to a member, which may have missed it.
func (r *Reporter) Resend(d demes.DeviceID) { delete(r.sent, d) }

// Send sends each connected member the receipts that concern it, if they have changed.
func (r *Reporter) Send() {
	if r.facts.Mode() != demes.ModeProvisional || !r.peers.AnyMemberConnected() || !r.isActive() {
		return
	}
	early := map[demes.AccountID][]Early{}
	for _, one := range r.Early() {
		person := r.roster.PersonOf(one.Author)
		early[person] = append(early[person], one)
	}
	settled := settledReport{r.facts.State().Position, r.outbox.ReadMarks().Receipt(), r.reads.OwnLacks()}
	for _, d := range r.peers.ConnectedMembers() {
		next := report{settled, early[r.roster.PersonOf(d)]}
		isSent := next.settled == r.sent[d].settled && slices.Equal(next.early, r.sent[d].early)
		if isSent || !r.reportsTo(d) {
			continue
		}
		r.sent[d] = next
		body := &wire.DirectReceipts{Held: settled.held, Read: settled.read, Lacks: settled.lacks.Wire(), Early: PutEarly(next.early)}
		r.peers.Send(d, &wire.Frame{Kind: &wire.Frame_Appended{Appended: &wire.Appended{Receipts: body}}})
	}
}
