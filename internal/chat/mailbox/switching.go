package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// boxSettled switches the chat to a new box (message queue at the relays). It is called when the event that
// creates the box is settled (committed) at the given log index. The caller has already checked the author's
// permission.
func (m *Mailbox) boxSettled(e *demes.Event, change *wire.Mailbox, index uint64) {
	author := e.ID.Device
	info := &wire.Mailbox{Relays: change.GetRelays(), Spares: change.GetSpares(), Secret: change.GetSecret(), Week: change.GetWeek(), Index: index, Seen: m.roster.SeenBy(e)}
	if change.GetRenews() {
		m.addRenewal(author, info)
		return
	}
	var outdated []*box // they have kept the relays that this choice replaces
	if !m.boxes.isShutOut(author) {
		outdated = m.boxes.cutRenewalsAfter(index)
	}
	m.addOrDeferBox(author, info)
	for _, b := range outdated {
		m.addRenewal(author, b.wireAt(0))
		m.repeater.repostAll() // nobody has read what this device posted there
		m.requester.askAgain()
	}
}

// addRenewal adds a box with a new secret, and the relays of the box before it.
func (m *Mailbox) addRenewal(author demes.DeviceID, info *wire.Mailbox) {
	last, chooser := m.boxes.newest(), author
	if m.boxes.isDeferring() {
		last, chooser = &m.boxes.stored.Deferred.box, m.boxes.stored.Deferred.Author
	}
	// A rotation whose author knew less of the log is no improvement. Hosts of different lines would otherwise answer
	// each other's rotations forever.
	if last == nil || len(last.Relays) == 0 || info.GetSeen() < last.Seen {
		return
	}
	info.Relays, info.Spares, info.Renews = last.Relays, last.Spares, true
	m.addOrDeferBox(chooser, info)
}

// addOrDeferBox switches to a box whose amend has settled, unless a block defers that.
func (m *Mailbox) addOrDeferBox(author demes.DeviceID, info *wire.Mailbox) {
	if !m.boxes.isShutOut(author) {
		m.addBox(info)
		return
	}
	m.boxes.deferBox(author, info)
}

// applyDeferredBox switches to the deferred box if its block has ended.
func (m *Mailbox) applyDeferredBox() {
	deferred := m.boxes.takeDeferred()
	if deferred == nil {
		return
	}
	m.addBox(deferred.wireAt(0))
	m.boxes.persist()
}

// addBox makes the given store-and-forward queue the chat's current one, unless a later queue is already known. If
// there are then more than maxBoxes queues, it evicts the oldest.
func (m *Mailbox) addBox(info *wire.Mailbox) {
	b := m.boxes.newBox(info)
	last := m.boxes.newest()
	switch week := min(b.Week, weekOf(m.wall())+1); {
	case last == nil:
		head := m.facts.State().Head
		m.backlog.setCursor(min(b.Index, head.Index))
		m.backlog.enterLine(head.Line)
		m.numbering.begin(m.wall())
		m.repeater.begin()
		m.boxes.markUnannounced(b.Index)
	case b.Index == last.Index && last.Week > week && b.Week == week: // this device's clock was ahead, and it has deleted secrets too early
		m.boxes.dropNewest()
	case b.Index <= last.Index:
		return
	case last.secretIn(week) == b.secretIn(last.Week): // the log was rolled back, and its amend has settled again
		m.boxes.resettleNewest(b.Index)
		return
	case len(last.Relays) == 0 && m.boxes.lastOpen() != nil: // a member who was away all the time still reads the previous box
		m.endOffPeriod(b)
	case len(last.Relays) == 0: // what was written while it was off stays out of it
		m.boxes.dropAll()
		m.boxes.markUnannounced(b.Index)
		m.backlog.restartAt(b.Index)
		m.copyCheck.stopVouching()
	}
	m.boxes.add(b)
	m.backlog.setSkipsOldBoxes(false)
	if !m.peers.AnyMemberConnected() {
		m.signals.oweLetter() // it confirms the box
	}
	m.stragglers.forget()
	m.boxes.planChanged()
	m.phases.publishStatus()
	m.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// endOffPeriod prepares for the box that follows a mailbox that is off. No member is known to read that until it has
// the box's amend.
func (m *Mailbox) endOffPeriod(next *box) {
	m.backlog.updateReaders()
	m.boxes.reopenAt(next.Index)
	m.backlog.rewind(max(m.readers.acknowledgedIndex()+1, m.facts.Log().First()) - 1)
	// No secret is renewed while the mailbox is off, so a former member may know the last one.
	if len(next.Relays) > 0 && m.boxes.lastOpen().isStale(m.facts.State()) {
		m.repeater.repostAll() // a repetition posts the entries since then to next, and sends pointers to it
		return
	}
	m.boxes.dropNewest() // the box before gets those entries
}

// InitFromBase initializes the mailbox from the base (snapshot) that this device received on joining the chat. It
// replaces any state left from an earlier membership. The secrets of the device's MLS key package may be nil.
func (m *Mailbox) InitFromBase(base *wire.Base, secrets *mls.KeyPackageSecrets) {
	for _, info := range base.GetMailboxes()[:min(len(base.GetMailboxes()), maxBoxes)] {
		if wire.ValidMailbox(info) {
			m.addBox(info)
		}
	}
	m.backlog.setCursor(m.facts.State().Head.Index)
	m.signals.markChanged()
	if me := m.facts.State().Members[m.facts.Self()]; me != nil && m.boxes.HasAny() {
		m.catchUp.beginAbsence(me.SinceMs)
	}
	if secrets != nil && len(m.boxes.stored.Boxes) > 0 {
		stored, _ := secrets.MarshalBinary() // on failure, the history is requested later
		m.requester.awaitResponse(wire.JoinSeed(stored))
	}
}

// StepMailbox handles a member's direct announcement of the chat's current store-and-forward queue. If the
// announcement is acceptable, this device switches to that queue.
func (m *Mailbox) StepMailbox(from demes.DeviceID, info *wire.Mailbox) {
	m.acceptBox(from, info, false)
	if len(m.boxes.stored.Boxes) > 0 && m.facts.State().IsMember(from) {
		m.readers.recordUnread(m.readers.recipient(from), info.GetUnread())
	}
}

// acceptBox switches to a box that a member has named, if that is acceptable. With anyRelays, it is even if the
// member may not choose relays.
func (m *Mailbox) acceptBox(from demes.DeviceID, info *wire.Mailbox, anyRelays bool) {
	isPossible := info.GetSeen() <= info.GetIndex() && info.GetIndex() <= m.facts.State().Head.Index
	// The announcement cannot be verified against the log, so only a member who may choose relays can change them.
	keepsRelays, mayChoose := slices.Equal(info.GetRelays(), m.boxes.Relays()), anyRelays || m.roster.MayChooseRelays(from, 0)
	mayTell := m.boxes.newest() == nil || keepsRelays || mayChoose || m.boxes.mayHaveMissedReopening(info)
	if keepsRelays && (!mayChoose || len(info.GetSpares()) == 0) { // a stored box may lack its spares
		info = &wire.Mailbox{Relays: m.boxes.Relays(), Spares: m.boxes.Spares(), Secret: info.GetSecret(), Week: info.GetWeek(), Index: info.GetIndex(), Seen: info.GetSeen()}
	}
	if !wire.ValidMailbox(info) || !isPossible || !mayTell {
		return
	}
	if m.contents.Standing(from).Allows(policy.Arrange) && !m.roster.IsOut(from) && !m.facts.IsKeeper() {
		m.addBox(info)
	}
}

// FollowWelcome takes the newest box from the answer to such a link, if this device has no mailbox or an earlier one that
// is off. It cannot verify where that box began, so any box in its later log supersedes it.
func (m *Mailbox) FollowWelcome(from demes.DeviceID, boxes []*wire.Mailbox) {
	if len(m.boxes.Relays()) > 0 || len(boxes) == 0 {
		return
	}
	info, head, off := boxes[len(boxes)-1], m.facts.State().Head.Index, m.boxes.newest()
	if off != nil && info.GetIndex() <= off.Index {
		return
	}
	info.Index, info.Seen = min(info.GetIndex(), head), min(info.GetSeen(), head)
	if off != nil && off.Index == head && len(info.GetRelays()) > 0 { // of two boxes at one index, the first would count
		m.boxes.backdate(off)
	}
	m.acceptBox(from, info, true)
}
