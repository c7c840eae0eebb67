package mailbox

// Members encrypt to a removed person until they hear of the removal. So it is posted at once, also while its commit
// waits for an earlier one: each letter has the notes of removals.

// AnnounceRemoval makes a letter due, because the user has removed somebody.
func (w *Writer) AnnounceRemoval() {
	if w.boxes.IsOn() && w.readers.hasOfflineReader() {
		w.stored.RemovalFrom = w.numbering.Number + 1
		w.signals.announce()
	}
}

// hasUnpostedRemoval reports whether an offline member may lack the user's last removal, and the relays do too.
func (w *Writer) hasUnpostedRemoval() bool {
	return w.stored.RemovalFrom != 0 && w.readers.hasOfflineReader()
}

// recordRemovalPosted ends the wait for a removal if a posted letter has completed the news.
func (w *Writer) recordRemovalPosted(l *Letter) {
	if l.body.GetNumber() >= w.stored.RemovalFrom && !l.parcel.more {
		w.stored.RemovalFrom = 0
	}
}
