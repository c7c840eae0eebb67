package membership

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// RemoveRevoked queues the removal from the chat of a device that its owner has revoked, if this device is
// responsible for removing it.
func (m *Membership) RemoveRevoked(device demes.DeviceID) {
	me, revoked := m.facts.State().Members[m.facts.Self()], m.facts.State().Members[device]
	if me == nil || m.facts.IsSwitchingLine() {
		return
	}
	if revoked.Leaving || !ledger.MayRemove(me, revoked) { // the host removes silenced members
		return
	}
	// Normally the owner's other devices remove it; other members step in only while all of those are offline. A
	// person's last device is never removed, because it preserves the person's role and history for the next device.
	if me.Account == revoked.Account || m.hasOnlyOfflineDevices(revoked.Account) {
		m.removals[device] = true
	}
}

// hasOnlyOfflineDevices reports whether all of an account's devices in the chat are offline. It returns false if
// none of them has ever written to the chat.
func (m *Membership) hasOnlyOfflineDevices(account demes.AccountID) (away bool) {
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

// isFromRevokedDevice reports whether a join request comes from a revoked device, which no invite can admit.
func (m *Membership) isFromRevokedDevice(body *wire.JoinBody) bool {
	return m.roster.HasRevoked(wire.Certified(body.GetCert()))
}
