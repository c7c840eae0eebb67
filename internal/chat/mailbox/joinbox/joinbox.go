// Package joinbox has both sides of joining by mail (spec/mail.md#joining-by-mail). Each invite has a box for its
// guests. Further devices of members use the chat's return box.
//
//	joinbox.go   the boxes that a member reads, and which requests are valid
//	inbox.go     the requests and responses that it has read there
//	guests.go    when it submits a request; answer.go decides the response
//	accepted.go  guests who have asked in time; requests.go has those who wait
//	prekey.go    guests who have not asked
//	joiner.go    the side of the device that joins
package joinbox

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/membership"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxInvites bounds the boxes of invites that a device reads for one chat: the newest of its own, and as many of
	// other members. A group that starts anew has one for each of up to that many people.
	maxInvites = 200
	// maxJoinReaders is the number of devices up to which all members read join requests. In a larger chat only the
	// council does, and an invite's maker.
	maxJoinReaders = 16
)

// Boxes is the list of boxes in which this device looks for join requests.
type Boxes struct {
	facts      *session.Facts
	roster     *session.Roster
	peers      *session.Peers
	hosts      *session.Hosts
	membership *membership.Membership
	stored     *Stored
	owed       *inventory.Table
	owner      Owner

	invitesAt invitesVersion // when the invites were last listed
	guests    guests
}

// Stored is the part of Boxes that its owner persists, as JSON.
type Stored struct {
	Invites     []invite
	Acceptances map[demes.DeviceID]acceptance `json:",omitempty"`
	Requests    []Request                     `json:",omitempty"`
}

// Owner has the callbacks of the mailbox that reads the boxes.
type Owner struct {
	Persist     func()                    // Stored has changed
	Replan      func()                    // Secrets has changed
	Announce    func()                    // the other members need Accepted
	HasArrived  func(demes.DeviceID) bool // whether a member has been heard of since it was added
	MayServe    func(demes.DeviceID) bool // whether answers may be repeated for a device
	MayBeBehind func() bool               // whether this device may lack entries that have added a guest
	Relays      func() []string           // of the newest box

	// HandleJoin returns the chat's reply to a request.
	HandleJoin func(demes.DeviceID, *wire.JoinAsk) *wire.JoinAnswer
	// Welcomed is told of each welcome: the ask in the request, the index of the base, and the welcome's size.
	Welcomed func(guest demes.DeviceID, ask *wire.EnclosureAsk, index uint64, size int)
	// Post queues the response to a guest who has asked in a box. The result reports whether it is still queued.
	Post func(guest demes.DeviceID, box demes.Hash, response Response, onPosted func()) (isQueued func() bool)
}

// New returns the list of boxes that stored describes.
func New(
	facts *session.Facts, roster *session.Roster, peers *session.Peers, hosts *session.Hosts, members *membership.Membership,
	stored *Stored, owed *inventory.Table, owner Owner,
) *Boxes {
	return &Boxes{facts: facts, roster: roster, peers: peers, hosts: hosts, membership: members, stored: stored, owed: owed, owner: owner}
}

// Reset forgets all invites, guests and requests, also the stored ones.
func (b *Boxes) Reset() {
	*b.stored = Stored{}
	*b = *New(b.facts, b.roster, b.peers, b.hosts, b.membership, b.stored, b.owed, b.owner)
}

// invite is an invite whose box this device reads. It is retained after it is used up: a guest may still be
// waiting for its welcome.
type invite struct {
	Key      []byte
	NotAfter int64  // Unix ms
	Index    uint64 // of this device's head when it was made, or of its entry; 0: unknown
	Foreign  bool   `json:",omitempty"` // another device has made it
	Settled  bool   `json:",omitempty"`
	Lasting  bool   `json:",omitempty"`
}

// invitesVersion changes whenever the chat may have a new invite.
type invitesVersion struct {
	own     uint64 // this device's last sequence number
	head    demes.Head
	pending int
	week    int64
	onlyOwn bool // this device reads only the boxes of its own invites
}

// ReadsAll reports whether this device reads the return box, and the boxes of other members' invites.
func (b *Boxes) ReadsAll() bool {
	state := b.facts.State()
	return len(state.Members) <= maxJoinReaders || slices.Contains(state.Council, b.facts.Self())
}

// Update refreshes the list of invites whose boxes this device reads. It adds new invites, and drops those
// that expired long ago. lastOwn is this device's last sequence number.
func (b *Boxes) Update(lastOwn uint64) {
	b.deleteRequests(b.isOver)
	version := invitesVersion{lastOwn, b.facts.State().Head, b.facts.Pending().Len(), b.facts.Now().Wall / wire.WeekMs, !b.ReadsAll()}
	if b.invitesAt == version {
		return
	}
	if b.invitesAt.onlyOwn != version.onlyOwn {
		b.owner.Replan()
	}
	if b.invitesAt.head != version.head {
		b.persistBases()
	}
	b.invitesAt = version
	state := b.facts.State()
	for _, open := range b.membership.Invites() {
		one := invite{Key: open.Key[:], NotAfter: open.NotAfter, Foreign: open.Author != b.facts.Self(), Settled: state.Invites[open.Key] != nil, Lasting: open.Lasting}
		if !one.Foreign {
			one.Index = state.Head.Index
		}
		if !open.Keeper {
			b.watchInvite(one)
		}
	}
	for key, open := range b.membership.PendingInvites() {
		if !open.Keeper {
			b.watchInvite(invite{Key: key[:], NotAfter: open.NotAfter, Index: state.Head.Index, Foreign: open.Author != b.facts.Self(), Lasting: open.Lasting})
		}
	}
	b.evictInvites()
	b.dropAcceptances()
}

// persistBases stores the join snapshots of the members that may still wait for a welcome by mail. This device may have
// to welcome one whose request it has not seen yet.
func (b *Boxes) persistBases() {
	if b.peers.AnyMemberConnected() || !b.ReadsAll() {
		return
	}
	for _, d := range demes.SortedDevices(b.facts.State().Members) {
		if !b.owner.HasArrived(d) {
			b.membership.JoinServer().PersistBase(d)
		}
	}
}

// Settled starts reading the box of the invite that a settled entry creates, if any. The same letter may
// bring the entry that uses the invite up.
func (b *Boxes) Settled(entry journal.Entry) {
	e, made := entry.Event, &wire.Invite{}
	isInvite := e != nil && e.Kind == demes.KindInvite && entry.Void == ""
	if !isInvite {
		return
	}
	if wire.Unmarshal(e.Payload, made) == nil && !made.GetKeeper() {
		b.watchInvite(invite{Key: made.GetInviteKey(), NotAfter: made.GetNotAfterMs(), Index: entry.Index, Foreign: e.ID.Device != b.facts.Self(), Settled: true, Lasting: made.GetLasting()})
		b.evictInvites()
	}
}

// watchInvite adds an invite to those whose boxes this device reads, or records that a known one has settled.
func (b *Boxes) watchInvite(one invite) {
	if known := b.findInvite(one.Key); known != nil {
		if one.Settled && !known.Settled {
			known.Settled = true
			b.owner.Persist()
		}
		return
	}
	decidesOnGuests := one.Lasting && b.roster.HasAdminRights(b.facts.Self(), 0)
	isLeftToOthers := one.Foreign && !b.ReadsAll() && !decidesOnGuests
	if b.isTooOld(one) || b.isCrowdedOut(one) || isLeftToOthers {
		return
	}
	at, _ := slices.BinarySearchFunc(b.stored.Invites, one, compareInvites)
	b.stored.Invites = slices.Insert(b.stored.Invites, at, one)
	b.owner.Persist()
	b.owner.Replan()
}

func (b *Boxes) isTooOld(i invite) bool { return i.NotAfter+wire.InviteBoxMs < b.facts.Now().Wall }

// evictInvites stops reading the boxes of invites that expired long ago, or exceed maxInvites, unless a guest waits there.
func (b *Boxes) evictInvites() {
	rest := slices.DeleteFunc(slices.Clone(b.stored.Invites), func(i invite) bool {
		return !b.hasRequest(i) && (b.isTooOld(i) || b.isCrowdedOut(i))
	})
	if len(rest) != len(b.stored.Invites) {
		b.stored.Invites = rest
		b.owner.Persist()
		b.owner.Replan()
	}
}

func (b *Boxes) isCrowdedOut(i invite) bool {
	return len(b.stored.Invites) >= maxInvites && b.countLater(i) >= maxInvites
}

// countLater returns how many watched invites expire after the given one. Own and foreign invites count separately,
// so that other members cannot crowd out this device's. So do lasting links, which would crowd out all others.
func (b *Boxes) countLater(than invite) (n int) {
	for _, i := range b.stored.Invites {
		if i.Foreign == than.Foreign && i.Lasting == than.Lasting && compareInvites(i, than) > 0 {
			n++
		}
	}
	return n
}

func compareInvites(a, b invite) int {
	return cmp.Or(cmp.Compare(a.NotAfter, b.NotAfter), bytes.Compare(a.Key, b.Key))
}

// findInvite returns the watched invite with this public key, or nil.
func (b *Boxes) findInvite(key []byte) *invite {
	if at := slices.IndexFunc(b.stored.Invites, func(i invite) bool { return bytes.Equal(i.Key, key) }); at >= 0 {
		return &b.stored.Invites[at]
	}
	return nil
}

// Secrets returns the secrets of all boxes in which this device looks for join requests.
func (b *Boxes) Secrets() (secrets []demes.Hash) {
	for _, i := range b.stored.Invites {
		secrets = append(secrets, wire.InviteSecret(b.facts.ChatID(), i.Key))
	}
	if b.ReadsAll() {
		secrets = append(secrets, b.returnSecrets()...)
	}
	return secrets
}

func (b *Boxes) returnSecrets() []demes.Hash {
	return wire.ReturnSecrets(wire.ReturnKey(b.facts.Found()), b.facts.Now().Wall)
}

// MailedJoin describes a valid join request from a relay that may still need an answer.
type MailedJoin struct {
	OwnInvite bool // it uses an invite of this device
	Spent     bool // its invite can no longer let it in
	Late      bool // its invite had expired before any member saw it
	Former    bool // its device left or was removed after the invite was made

	invite *invite
	body   *wire.JoinBody
}

// CheckJoin validates a join request that was read from the box with the given secret. It returns false if the
// request is invalid or needs no answer any more.
func (b *Boxes) CheckJoin(from demes.DeviceID, box demes.Hash, ask *wire.JoinAsk) (MailedJoin, bool) {
	body, device, err := b.facts.Checker().OpenJoin(ask.GetRequest())
	isPlainJoin := !body.GetKeeper() && ask.GetAdvert() == nil
	if err != nil || device != from || !isPlainJoin {
		return MailedJoin{}, false
	}
	key := body.GetInviteKey()
	if len(key) == 0 { // without returns it would be a knock
		return MailedJoin{}, ask.GetReturns() && slices.Contains(b.returnSecrets(), box) && b.awaitsAnswer(from, 0)
	}
	used := b.findInvite(key)
	if used == nil || box != wire.InviteSecret(b.facts.ChatID(), key) {
		return MailedJoin{}, false
	}
	if b.isTooOld(*used) && !b.facts.State().IsMember(from) { // the box is read only for those who are admitted
		return MailedJoin{}, false
	}
	spent := used.Settled && b.membership.JoinServer().IsSpent(key, from)
	state := b.facts.State()
	isFormer := !state.IsMember(from) && state.Gone[from].Index > used.Index
	join := MailedJoin{OwnInvite: !used.Foreign, Spent: spent, Late: b.isLate(from, used), Former: isFormer, invite: used, body: body}
	if isFormer { // the request may be a replay, which must not bring it back
		return join, spent || b.membership.UsesApproval(body) || b.membership.JoinServer().BeganAfterLeaving(from, body, ask.GetBeganMs())
	}
	return join, b.awaitsAnswer(from, used.Index)
}

// awaitsAnswer reports whether a device may still wait for the answer to a join request that it made after the given
// log index. Relays can replay requests for weeks, so that excludes a device that has finished joining, or has left
// the chat since that index.
func (b *Boxes) awaitsAnswer(from demes.DeviceID, made uint64) bool {
	state := b.facts.State()
	if member := state.Members[from]; member != nil && member.SinceIndex > made {
		if member.Leaving || b.isLinkedHere(from) {
			return false
		}
		neverSeen := !b.owner.HasArrived(from)
		wasMemberBefore := state.Gone[from].Index != 0
		mayBeFromOtherLine := state.Head.Line != 0 // its letters then prove no welcome
		return neverSeen || wasMemberBefore || mayBeFromOtherLine
	}
	return state.Gone[from].Index <= made
}

// isLinkedHere reports whether a device is connected and has this chat. Its link may be that of another.
func (b *Boxes) isLinkedHere(d demes.DeviceID) bool {
	_, hasChat := b.peers.VersionOf(d)
	return hasChat && b.peers.IsConnected(d)
}
