package outbox

import "github.com/demes-chat/demes/internal/journal"

// Receipt returns the read mark that others are told.
func (o *Outbox) Receipt() uint64 {
	if o.read == 0 || o.s.IsSilent() {
		return 0
	}
	return o.read
}

// MarkRead notes that the user has read the chat up to a position.
func (o *Outbox) MarkRead(position uint64) {
	if position = min(position, o.s.State().Position); position > o.read {
		o.read = position
		o.s.Put("read", journal.Number(position))
	}
}

// RestoreRead reads the read mark after a restart.
func (o *Outbox) RestoreRead(values map[string][]byte) { o.read = journal.ReadNumber(values["read"]) }

// ForgetRead deletes the read mark.
func (o *Outbox) ForgetRead() {
	o.read = 0
	o.s.Put("read", nil)
}
