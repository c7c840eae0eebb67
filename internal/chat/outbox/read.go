package outbox

import "github.com/demes-chat/demes/internal/journal"

// receiptValue is stored only while the receipt is behind the read mark. It is the receipt plus one.
const receiptValue = "receipt"

// Receipt returns the read mark that others are told.
func (o *Outbox) Receipt() uint64 {
	if o.receipt == 0 || o.s.IsSilent() || o.s.HidesRead() {
		return 0
	}
	return o.receipt
}

// MarkRead notes that the user has read the chat up to a position.
func (o *Outbox) MarkRead(position uint64) {
	if o.s.HidesRead() {
		o.RaiseRead(position, 0)
	} else {
		o.RaiseRead(position, position)
	}
}

// RaiseRead raises the read mark, and the part of it that others may know. It reports whether the read mark has moved.
func (o *Outbox) RaiseRead(read, receipt uint64) (moved bool) {
	end, wasBehind := o.s.State().Position, o.receipt < o.read
	receipt = max(o.receipt, min(receipt, end))
	read = max(o.read, receipt, min(read, end))
	if read == o.read && receipt == o.receipt {
		return false
	}
	moved, o.read, o.receipt = read > o.read, read, receipt
	o.saveRead(wasBehind)
	return moved
}

// saveRead stores the read mark with this turn. wasBehind says that a receipt may be stored.
func (o *Outbox) saveRead(wasBehind bool) {
	o.s.Put("read", journal.Number(o.read))
	if o.receipt < o.read {
		o.s.Put(receiptValue, journal.Number(o.receipt+1))
	} else if wasBehind {
		o.s.Put(receiptValue, nil)
	}
}

// StoredRead returns the read mark and the receipt among the values of a chat.
func StoredRead(values map[string][]byte) (read, receipt uint64) {
	read = journal.ReadNumber(values["read"])
	if stored := journal.ReadNumber(values[receiptValue]); stored != 0 {
		return read, min(read, stored-1)
	}
	return read, read
}

// RestoreRead reads the read mark after a restart.
func (o *Outbox) RestoreRead(values map[string][]byte) {
	o.read, o.receipt = StoredRead(values)
	o.RestoreReadAhead(values)
}

// ForgetRead deletes the read mark.
func (o *Outbox) ForgetRead() {
	o.read, o.receipt, o.ahead = 0, 0, readAhead{}
	o.saveAhead()
	o.s.Put("read", nil)
	o.s.Put(receiptValue, nil)
}
