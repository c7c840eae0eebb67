package mailbox

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Letters of an earlier protocol wait at the relays for weeks, and their authors count them as posted. So what they
// prove is accepted, but their senders have no say until they have updated (spec/wire.md#versions).

// dropOutdatedParts removes the votes and requests from another device's letter of an earlier protocol.
func (m *Mailbox) dropOutdatedParts(l *letter) {
	if l.from != m.facts.Self() && wire.IsOutdated(l.GetHave().GetVersion()) {
		l.Council, l.Resend, l.Ask, l.Keys = nil, 0, nil, nil
	}
}

// recordProtocol records whether the sender of its newest letter has to update.
func (m *Mailbox) recordProtocol(l *letter, r *recipient) {
	hasLinked := m.peers.Peer(l.from).Since() != 0 // so it has updated since it wrote the letter
	r.Outdated = wire.IsOutdated(l.GetHave().GetVersion()) && !hasLinked
	m.publishProtocol(l.from, r)
}

// publishProtocol tells the chat what the last letter of device d says of its protocol.
func (m *Mailbox) publishProtocol(d demes.DeviceID, r *recipient) {
	switch {
	case r.Outdated:
		m.peers.SetForeign(d, demes.ReleaseOlder, r.WroteAt)
	case m.peers.Foreign(d) == demes.ReleaseOlder:
		m.peers.SetForeign(d, "", r.WroteAt)
	}
}

// repeatAfterUpdate posts this device's votes and requests again if its last letter is of an earlier protocol. The
// new letter also tells the others that it has updated.
func (m *Mailbox) repeatAfterUpdate() {
	k := &m.stored
	if k.Last == 0 || !wire.IsOutdated(&wire.Version{Release: k.LastRelease}) {
		return
	}
	k.ResendAt, k.Asked = 0, nil
	m.council.Repost()
	m.announce()
}
