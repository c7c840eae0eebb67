package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Letters of an earlier protocol wait at the relays for weeks, and their authors count them as posted. So what they
// prove is accepted, but their senders have no say until they have updated (spec/wire.md#versions).

// recordProtocol records whether the sender of its newest letter has to update.
func (rs *Readers) recordProtocol(l *letter, r *recipient) {
	hasLinked := rs.peers.Peer(l.from).Since() != 0 // so it has updated since it wrote the letter
	r.Outdated = wire.IsOutdated(l.GetHave().GetVersion()) && !hasLinked
	rs.publishProtocol(l.from, r)
}

// publishProtocol tells the chat what the last letter of device d says of its protocol.
func (rs *Readers) publishProtocol(d demes.DeviceID, r *recipient) {
	switch {
	case r.Outdated:
		rs.peers.SetForeign(d, demes.ReleaseOlder, r.WroteAt)
	case rs.peers.Foreign(d) == demes.ReleaseOlder:
		rs.peers.SetForeign(d, "", r.WroteAt)
	}
}
