package mailbox

import "github.com/demes-chat/demes/internal/wire"

// SetEnabled sets whether this device may contact the chat's store-and-forward relays.
//
// copyID signals that the device's data directory is a copy and may be outdated. Pass a new, non-empty value after
// each copy; otherwise pass "" or the previous value.
func (m *Mailbox) SetEnabled(enabled bool, copyID string) {
	// After a copy, the mailbox alone cannot confirm that the local state is current. That decision is persisted
	// together with copyID, so a crash cannot undo it.
	isNewCopy := m.copyCheck.recordCopyID(copyID)
	if !enabled || isNewCopy {
		m.copyCheck.distrustBox()
	}
	if !enabled && m.numbering.Last != 0 && !m.signals.stored.OwesLetter {
		m.signals.oweLetter()
		m.signals.markChanged()
	}
	if m.boxes.enabled == enabled {
		return
	}
	m.boxes.setEnabled(enabled)
	m.slips.clear()
	m.phases.publishStatus()
	m.boxes.sendBoxToAll()
}

// SayFarewell queues the slip that says that the user is turning mailboxes off. This device posts nothing else for
// partingTimeout, within which the caller turns them off.
func (m *Mailbox) SayFarewell() {
	m.boxes.beginParting()
	m.signals.oweLetter()
	m.boxes.persist()
	m.slips.queueFarewell(wire.Slip_OFF)
}

// UsesServer reports whether the chat's mailbox is at its own server, was there before it was turned off, or is moving
// there by a link that the user has opened. That needs no consent to public relays (spec/server.md#known-servers).
func (m *Mailbox) UsesServer() bool {
	last := m.boxes.lastOpen()
	if last == nil { // a device that is out still posts its farewell
		farewell := m.slips.lanes[Short].Next()
		return farewell != nil && m.boxes.servers.HasAny(farewell.Relays)
	}
	return m.boxes.servers.HasAny(last.Relays) || m.boxes.servers.HasAny(m.boxes.stored.LinkRelays)
}
