package nostr

import (
	"encoding/hex"
	"slices"
)

// ReportRead tells a chat's own server that a device has persisted the letters of this box from before a Unix second.
// It does not wait, and returns false if that relay is not connected.
func (b *Box) ReportRead(url string, device [32]byte, until int64) (isSent bool) {
	b.client.mu.Lock()
	defer b.client.mu.Unlock()
	at := slices.IndexFunc(b.readers, func(rd *reader) bool { return rd.relay.url == url && rd.conn != nil })
	if at < 0 {
		return false
	}
	c, authors := b.readers[at].conn, b.authors()
	if c.limits.takesReads {
		b.client.start(func() {
			_ = c.send("READ", hex.EncodeToString(device[:]), until, authors[:min(len(authors), c.limits.authors)])
		})
	}
	return true
}
