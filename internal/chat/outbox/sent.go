package outbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/storekey"
)

// An event is sent once a member or a keeper holds it. Its author may then go offline for days, so that state is
// persisted (spec/log.md#holding).

// sentValue is the storage key of the sequence number and hash of the last event that another device holds.
var sentValue = storekey.NewChat("sent", storekey.OfDevice, storekey.KeptOnRejoin)

// usualSettleTime is how long a host usually needs to settle an event, in ms. Until then, the event's sent state
// is not worth a disk write.
const usualSettleTime = 100

// IsSent reports whether this device's pending event seq is known to have reached another device, or a
// store-and-forward relay and no browser is still to be woken for it.
func (o *Outbox) IsSent(seq uint64) bool {
	return o.IsHeld(seq) || o.facts.Mail().Has(seq)
}

// IsHeld reports whether this device's pending event seq is known to have reached another member or a keeper
// (storage-only peer). Store-and-forward relays do not count.
func (o *Outbox) IsHeld(seq uint64) bool { return seq <= o.sentUpTo() || seq <= o.heldUpTo() }

// sentUpTo returns the sequence number up to which this device's uncommitted events are recorded on disk as sent,
// or 0 if none is.
func (o *Outbox) sentUpTo() uint64 {
	if e := o.facts.Pending().Get(demes.EventID{Device: o.facts.Self(), Seq: o.sent.Seq}); e != nil && e.Hash == o.sent.Hash {
		return o.sent.Seq
	}
	return 0
}

// heldUpTo returns the highest sequence number of this device's events that a member or keeper (storage-only peer)
// has acknowledged.
func (o *Outbox) heldUpTo() (seq uint64) {
	for d, p := range o.peers.All() {
		if held := p.Holds()[o.facts.Self()]; held > seq && d != o.facts.Self() && o.facts.State().Includes(d) {
			seq = held
		}
	}
	return seq
}

// SaveSent persists which of this device's pending events other devices have acknowledged, and notifies the UI of
// newly sent messages.
func (o *Outbox) SaveSent() {
	own := o.facts.Pending().Logs[o.facts.Self()]
	if len(own) == 0 {
		return
	}
	if _, known := o.hosts.CurrentHost(); known && o.facts.Now().Wall-own[0].SentAt < usualSettleTime {
		return
	}
	o.SaveAcknowledged()
}

// SaveAcknowledged persists the sent state of pending events, however young they are. Call it after an explicit
// acknowledgement: the UI shows that at once, and no further turn may follow.
func (o *Outbox) SaveAcknowledged() {
	own := o.facts.Pending().Logs[o.facts.Self()]
	if len(own) == 0 {
		return
	}
	before, held := o.sent, o.heldUpTo()
	for _, e := range own[max(o.sentUpTo()+1, own[0].ID.Seq)-own[0].ID.Seq:] {
		if e.ID.Seq > held {
			break
		}
		o.sent = demes.Mark{Seq: e.ID.Seq, Hash: e.Hash}
		if e.Kind == demes.KindMessage {
			o.out.Notify(session.Notice{Kind: session.NoticeMessage, Event: e.ID})
		}
	}
	if o.sent != before {
		o.putSent()
	}
}

// SaveSettledSent persists how far peer has acknowledged this device's settled (committed) events. This lets the
// UI still show them as sent if the log is rolled back.
func (o *Outbox) SaveSettledSent(peer demes.DeviceID) {
	me := o.facts.State().Members[o.facts.Self()]
	if me == nil {
		return
	}
	seq := min(o.peers.Peer(peer).Holds()[o.facts.Self()], me.LastSeq)
	if seq <= o.sent.Seq {
		return
	}
	e := o.findSigned(demes.EventID{Device: o.facts.Self(), Seq: seq})
	if e == nil {
		return
	}
	o.sent = demes.Mark{Seq: seq, Hash: e.Hash}
	o.putSent()
}

// putSent persists the sequence number and hash of this device's last sent event.
func (o *Outbox) putSent() {
	o.out.Put(sentValue, append(journal.Number(o.sent.Seq), o.sent.Hash[:]...))
}

// RestoreSent loads the record of this device's last sent event, after a restart or after rejoining the chat.
func (o *Outbox) RestoreSent(values journal.Values) {
	if value := values[sentValue]; len(value) == 8+len(demes.Hash{}) && !o.facts.Config().Planted.Has(planted.Doubtful) {
		o.sent = demes.Mark{Seq: journal.ReadNumber(value), Hash: demes.Hash(value[8:])}
	}
}
