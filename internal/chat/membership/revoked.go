package membership

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// RemoveRevoked has a revoked member removed, if that is up to this device. It is up to the person's other
// devices. While none of them is online, anybody with the right does it for them. But nobody takes out a
// person's last device: it holds their role and their history for the next one.
func (m *Membership) RemoveRevoked(device demes.DeviceID) {
	me, revoked := m.facts.State().Members[m.facts.Self()], m.facts.State().Members[device]
	if me == nil || m.facts.Moving() || revoked.Leaving || !ledger.MayRemove(me, revoked) { // the host takes out who is silenced
		return
	}
	if me.Account == revoked.Account || m.isAwayOnOtherDevice(revoked.Account) {
		m.removals[device] = true
	}
}

// isAwayOnOtherDevice reports whether a person has arrived in the chat with a device that stays, and is not
// online.
func (m *Membership) isAwayOnOtherDevice(account demes.AccountID) (away bool) {
	for d, member := range m.facts.State().Members {
		if member.Account != account || m.roster.IsOut(d) {
			continue
		}
		if m.hosts.Online(d) {
			return false
		}
		away = away || member.LastSeq > 0
	}
	return away
}

// isOfRevoked reports whether a join request is that of a revoked device. No invite helps it.
func (m *Membership) isOfRevoked(body *wire.JoinBody) bool {
	return m.roster.HasRevoked(wire.Certified(body.GetCert()))
}
