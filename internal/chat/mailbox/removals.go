package mailbox

// Members encrypt to a removed person until they hear of the removal. So it is posted at once, also while its commit
// waits for an earlier one: each letter has the notes of removals.

// AnnounceRemoval makes a letter due, because the user has removed somebody.
func (m *Mailbox) AnnounceRemoval() {
	if m.IsOn() && m.hasOfflineReader() {
		m.stored.RemovalFrom = m.stored.Number + 1
		m.announce()
	}
}

// hasOfflineReader reports whether a member who stays reads the mailbox, and is not connected.
func (m *Mailbox) hasOfflineReader() bool {
	for d := range m.stored.Recipients {
		if !m.roster.IsOut(d) && !m.peers.IsConnected(d) && m.IsReadBy(d) {
			return true
		}
	}
	return false
}

// hasUnpostedRemoval reports whether an offline member may lack the user's last removal, and the relays do too.
func (m *Mailbox) hasUnpostedRemoval() bool { return m.stored.RemovalFrom != 0 && m.hasOfflineReader() }

// recordRemovalPosted ends the wait for a removal if a posted letter has completed the news.
func (k *storedState) recordRemovalPosted(l *Letter) {
	if l.body.GetNumber() >= k.RemovalFrom && !l.parcel.more {
		k.RemovalFrom = 0
	}
}
