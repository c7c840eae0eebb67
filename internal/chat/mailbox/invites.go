package mailbox

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// Each invite has a box of its own, in which the members find the join requests of guests. Further devices of
// members leave theirs in the chat's return box (spec/members.md#joining-by-mail).

const (
	// maxInvites bounds the boxes of invites that a device reads for one chat: the newest of its own, and as many of
	// other members.
	maxInvites = 16
	// maxJoinReaders is the number of devices up to which all members read join requests. In a larger chat only the
	// council does, and an invite's maker.
	maxJoinReaders = 16
)

// invite is an invite whose box this device reads. It is retained after it is used up: a guest may still be
// waiting for its welcome.
type invite struct {
	Key      []byte
	NotAfter int64  // Unix ms
	Index    uint64 // of this device's head when it was made, or of its entry; 0: unknown
	Foreign  bool   `json:",omitempty"` // another device has made it
	Settled  bool   `json:",omitempty"`
}

// invitesVersion changes whenever the chat may have a new invite.
type invitesVersion struct {
	own     uint64 // this device's last sequence number
	log     progress
	onlyOwn bool // this device reads only the boxes of its own invites
}

// readsAllJoins reports whether this device reads the return box, and the boxes of other members' invites.
func (m *Mailbox) readsAllJoins() bool {
	state := m.facts.State()
	return len(state.Members) <= maxJoinReaders || slices.Contains(state.Council, m.facts.Self())
}

// updateInvites refreshes the list of invites whose boxes this device reads. It adds new invites, and drops those
// that expired long ago.
func (m *Mailbox) updateInvites() {
	version := invitesVersion{m.outbox.LastOwn(), m.progress(), !m.readsAllJoins()}
	if m.invitesAt == version {
		return
	}
	if m.invitesAt.onlyOwn != version.onlyOwn {
		m.planChanged()
	}
	m.invitesAt = version
	state := m.facts.State()
	for _, open := range m.membership.Invites() {
		one := invite{Key: open.Key[:], NotAfter: open.NotAfter, Foreign: open.Author != m.facts.Self(), Settled: state.Invites[open.Key] != nil}
		if !one.Foreign {
			one.Index = state.Head.Index
		}
		if !open.Keeper {
			m.watchInvite(one)
		}
	}
	for key, open := range m.membership.PendingInvites() {
		if !open.Keeper {
			m.watchInvite(invite{Key: key[:], NotAfter: open.NotAfter, Index: state.Head.Index, Foreign: open.Author != m.facts.Self()})
		}
	}
	m.evictInvites()
}

// watchSettledInvite starts reading the box of the invite that a settled entry creates, if any. The same letter may
// bring the entry that uses the invite up.
func (m *Mailbox) watchSettledInvite(entry journal.Entry) {
	e, made := entry.Event, &wire.Invite{}
	isInvite := e != nil && e.Kind == demes.KindInvite && entry.Void == ""
	if !isInvite || len(m.stored.Boxes) == 0 {
		return
	}
	if wire.Unmarshal(e.Payload, made) == nil && !made.GetKeeper() {
		m.watchInvite(invite{Key: made.GetInviteKey(), NotAfter: made.GetNotAfterMs(), Index: entry.Index, Foreign: e.ID.Device != m.facts.Self(), Settled: true})
		m.evictInvites()
	}
}

// watchInvite adds an invite to those whose boxes this device reads, or records that a known one has settled.
func (m *Mailbox) watchInvite(one invite) {
	if known := m.findInvite(one.Key); known != nil {
		m.changed = m.changed || one.Settled && !known.Settled
		known.Settled = known.Settled || one.Settled
		return
	}
	isTooOld := one.NotAfter+wire.InviteBoxMs < m.wall()
	isCrowdedOut := m.countLater(one) >= maxInvites
	isLeftToOthers := one.Foreign && !m.readsAllJoins()
	if isTooOld || isCrowdedOut || isLeftToOthers {
		return
	}
	at, _ := slices.BinarySearchFunc(m.stored.Invites, one, compareInvites)
	m.stored.Invites, m.changed = slices.Insert(m.stored.Invites, at, one), true
	m.planChanged()
}

// evictInvites stops reading the boxes of invites that expired long ago, or exceed maxInvites.
func (m *Mailbox) evictInvites() {
	rest := slices.DeleteFunc(slices.Clone(m.stored.Invites), func(i invite) bool {
		return i.NotAfter+wire.InviteBoxMs < m.wall() || m.countLater(i) >= maxInvites
	})
	if len(rest) != len(m.stored.Invites) {
		m.stored.Invites, m.changed = rest, true
		m.planChanged()
	}
}

// countLater returns how many watched invites expire after the given one. Own and foreign invites count separately,
// so that other members cannot crowd out this device's.
func (m *Mailbox) countLater(than invite) (n int) {
	for _, i := range m.stored.Invites {
		if i.Foreign == than.Foreign && compareInvites(i, than) > 0 {
			n++
		}
	}
	return n
}

func compareInvites(a, b invite) int {
	return cmp.Or(cmp.Compare(a.NotAfter, b.NotAfter), bytes.Compare(a.Key, b.Key))
}

// findInvite returns the watched invite with this public key, or nil.
func (m *Mailbox) findInvite(key []byte) *invite {
	if at := slices.IndexFunc(m.stored.Invites, func(i invite) bool { return bytes.Equal(i.Key, key) }); at >= 0 {
		return &m.stored.Invites[at]
	}
	return nil
}

// joinSecrets returns the secrets of all boxes in which this device looks for join requests.
func (m *Mailbox) joinSecrets() (secrets []demes.Hash) {
	for _, i := range m.stored.Invites {
		secrets = append(secrets, wire.InviteSecret(m.facts.ChatID(), i.Key))
	}
	if m.readsAllJoins() {
		secrets = append(secrets, m.returnSecrets()...)
	}
	return secrets
}

func (m *Mailbox) returnSecrets() []demes.Hash {
	return wire.ReturnSecrets(wire.ReturnKey(m.facts.Found()), m.wall())
}

// MailedJoin describes a valid join request from a relay that may still need an answer.
type MailedJoin struct {
	OwnInvite bool // it uses an invite of this device
	Spent     bool // its invite can no longer let it in
}

// CheckJoin validates a join request that was read from the box with the given secret. It returns false if the
// request is invalid or needs no answer any more.
func (m *Mailbox) CheckJoin(from demes.DeviceID, box demes.Hash, ask *wire.JoinAsk) (MailedJoin, bool) {
	body, device, err := m.facts.Checker().OpenJoin(ask.GetRequest())
	isPlainJoin := !body.GetKeeper() && ask.GetCard() == nil
	if err != nil || device != from || !isPlainJoin {
		return MailedJoin{}, false
	}
	key := body.GetInviteKey()
	if len(key) == 0 { // without returns it would be a knock
		return MailedJoin{}, ask.GetReturns() && slices.Contains(m.returnSecrets(), box) && m.awaitsAnswer(from, 0)
	}
	used := m.findInvite(key)
	if used == nil || box != wire.InviteSecret(m.facts.ChatID(), key) {
		return MailedJoin{}, false
	}
	spent := used.Settled && m.membership.JoinServer().IsSpent(key, from)
	return MailedJoin{OwnInvite: !used.Foreign, Spent: spent}, m.awaitsAnswer(from, used.Index)
}

// awaitsAnswer reports whether a device may still wait for the answer to a join request that it made after the given
// log index. Relays can replay requests for weeks, so that excludes a device that has finished joining, or has left
// the chat since that index.
func (m *Mailbox) awaitsAnswer(from demes.DeviceID, made uint64) bool {
	state := m.facts.State()
	if member := state.Members[from]; member != nil && member.SinceIndex > made {
		r := m.stored.Recipients[from]
		if member.Leaving || m.peers.IsConnected(from) {
			return false
		}
		neverSeen := r == nil || r.Index <= member.SinceIndex && r.Number == 0
		wasMemberBefore := state.Gone[from].Index != 0
		return neverSeen || wasMemberBefore
	}
	return state.Gone[from].Index <= made
}
