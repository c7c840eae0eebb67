package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/mailraft"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// maxBoxes bounds the boxes that are read at the same time.
const maxBoxes = 4

// box is a queue of letters at some relays, identified by a secret. A chat gets a new box with each change of its
// relays, and after each removal.
type box struct {
	ID     uint64   // distinguishes it from the other boxes on this device
	Relays []string // none: the mailbox is off from here on
	Spares []string `json:",omitempty"`
	Secret []byte   // the secret of Week, the oldest that is retained
	Week   uint32
	Index  uint64 // log index at which the amend that created it settled
	Seen   uint64 // the index of the head that the author of that amend had
	Since  int64  // Unix ms when this device learned of it

	Unsettled bool `json:",omitempty"` // a rollback has taken its amend back
	Renews    bool `json:",omitempty"` // its relays are copied from the box that this device had before it

	Proof signedHead // the first signed head that reaches Index: the previous box needs no later entry
	Position
}

// wireAt encodes this relay queue's URLs and current weekly secret for another member. now is in Unix ms.
func (b *box) wireAt(now int64) *wire.Mailbox {
	week := max(weekOf(now), b.Week)
	secret := b.secretIn(week)
	return &wire.Mailbox{Relays: b.Relays, Spares: b.Spares, Secret: secret[:], Week: week, Index: b.Index, Seen: b.Seen}
}

// Boxes knows where letters go: the chat's boxes with their relays and secrets, and whether the user allows
// contacting them.
//
// Invariants:
//   - There are at most maxBoxes boxes, in the order of their log indexes. The mailbox is off if the newest has no relays.
//   - A device has named at most one of the leads. No letter but a hail goes to a lead, and none to a deferred box.
//   - The confirmed time never decreases, and a secret is deleted only by that time.
//   - The version only grows, and positions is of the current version.
type Boxes struct {
	localLog
	roster *session.Roster
	peers  *session.Peers
	hosts  *session.Hosts
	out    *session.Turn

	outbox   *outbox.Outbox
	contents *contents.Contents
	council  *mailraft.Raft

	signals *signals

	stored storedBoxes

	enabled      bool  // the user allows contacting relays
	partingUntil int64 // Mono ms; see SayFarewell
	servers      Servers
	choice       choice

	version   uint64              // counts the changes of the Plan
	positions map[uint64]Position // that are not stored yet, by the IDs of their boxes

	week    uint32 // for which the Plan was made
	expired uint32 // the confirmed week of the last deleteExpired
	renewAt int64  // Mono ms when this device rotates the secret; 0: no rotation is needed
	boxSent session.PerPeer[int64]
}

// storedBoxes is the part of Boxes that survives a restart.
type storedBoxes struct {
	Boxes        []*box          // oldest first
	Deferred     *deferredBox    `json:",omitempty"`
	Leads        []*lead         `json:",omitempty"`
	ConfirmedAt  int64           `json:",omitempty"` // the confirmed time in Unix ms; see clock.go
	InvitesRead  invitesPosition `json:",omitzero"`
	Unheard      uint64          // log index at which the mailbox was turned on, until another member knows of it; then 0
	RelaysAt     uint64          `json:",omitempty"` // log index at which the relays last changed
	SparesAt     uint64          `json:",omitempty"` // the same for the spare relays
	OnSpares     bool            `json:",omitempty"` // only a spare relay has taken this device's last letter
	FormerRelays []string        `json:",omitempty"` // newest first
	LinkRelays   []string        `json:",omitempty"` // of the last invite link that the user opened
	LinkAt       int64           `json:",omitempty"` // Unix ms
	DrainsUntil  int64           `json:",omitempty"` // Unix ms at which the last read of a mailbox that is off is given up; 0: it is done
}

// HasAny reports whether the chat has a box in use or a deferred one. Otherwise nothing is persisted.
func (bs *Boxes) HasAny() bool { return len(bs.stored.Boxes) > 0 || bs.stored.Deferred != nil }

// newest returns the chat's most recent box (message queue at the relays), or nil if there is none.
func (bs *Boxes) newest() *box {
	if n := len(bs.stored.Boxes); n > 0 {
		return bs.stored.Boxes[n-1]
	}
	return nil
}

// lastOpen returns the newest box that has relays, or nil.
func (bs *Boxes) lastOpen() *box {
	for _, b := range slices.Backward(bs.stored.Boxes) {
		if len(b.Relays) > 0 {
			return b
		}
	}
	return nil
}

// allBoxes returns every box whose secret is stored.
func (bs *Boxes) allBoxes() []*box {
	all := slices.Clone(bs.stored.Boxes)
	for _, l := range bs.stored.Leads {
		all = append(all, &l.box)
	}
	if bs.stored.Deferred != nil {
		all = append(all, &bs.stored.Deferred.box)
	}
	return all
}

// postingBox returns the box that gets the letters meant for the box at position at. That is an earlier one if the
// secret was renewed in a line that this device has left, because the members here may not know it.
func (bs *Boxes) postingBox(at int) *box {
	for at > 0 && bs.stored.Boxes[at].Unsettled && slices.Equal(bs.stored.Boxes[at].Relays, bs.stored.Boxes[at-1].Relays) {
		at--
	}
	return bs.stored.Boxes[at]
}

// Relays returns the relay URLs of the chat's mailbox, or nil if it has none.
func (bs *Boxes) Relays() []string {
	if b := bs.newest(); b != nil {
		return b.Relays
	}
	return nil
}

// IsEnabled returns what SetEnabled has set.
func (bs *Boxes) IsEnabled() bool { return bs.enabled }

// IsOn reports whether the chat has relays and the user allows this device to contact them.
func (bs *Boxes) IsOn() bool { return bs.enabled && len(bs.Relays()) > 0 }

// Version returns a counter that increases whenever the set of store-and-forward queues to read from the relays
// changes; see Plan. The counter is 0 if the chat has never had such a queue.
func (bs *Boxes) Version() uint64 { return bs.version }

// planChanged increments the Version counter, to signal that the set of store-and-forward queues to read from the
// relays has changed. It does nothing if the chat has never had such a queue.
func (bs *Boxes) planChanged() {
	if len(bs.stored.Boxes) > 0 || bs.version > 0 {
		bs.version++
	}
	bs.positions = nil
}

// persist makes the next Save store the state. A chat without a mailbox stores none.
func (bs *Boxes) persist() {
	if bs.HasAny() {
		bs.signals.markChanged()
	}
}

func (bs *Boxes) newBox(info *wire.Mailbox) *box {
	return &box{
		ID: journal.ReadNumber(bs.newSecret()), Relays: info.GetRelays(), Spares: wire.SparesOf(info),
		Secret: info.GetSecret(), Week: info.GetWeek(), Index: info.GetIndex(), Seen: info.GetSeen(), Since: bs.wall(),
		Renews: info.GetRenews(),
	}
}

// cutRenewalsAfter removes and returns the boxes after a log index, if all are renewals of a box before that index.
// There are such boxes if the content of the entry at that index arrives after theirs.
func (bs *Boxes) cutRenewalsAfter(index uint64) []*box {
	at := slices.IndexFunc(bs.stored.Boxes, func(b *box) bool { return b.Index >= index })
	if at <= 0 || bs.stored.Boxes[at].Index == index {
		return nil
	}
	later := slices.Clone(bs.stored.Boxes[at:])
	if slices.ContainsFunc(later, func(b *box) bool { return !b.Renews }) {
		return nil
	}
	bs.stored.Boxes = bs.stored.Boxes[:at]
	return later
}

// IsUnannounced reports whether no other member knows yet that the chat uses store-and-forward relays, so that
// nobody would read a post there.
func (bs *Boxes) IsUnannounced() bool { return bs.stored.Unheard != 0 }

// ForBase returns the store-and-forward queues to include in a new member's base (join snapshot). The member's log
// starts at the given index.
func (bs *Boxes) ForBase(index uint64) (out []*wire.Mailbox) {
	for _, b := range bs.stored.Boxes {
		if b.Index <= index {
			out = nil
		}
		out = append(out, b.wireAt(bs.wall()))
	}
	return out
}

// SendBox tells a member how to access the chat's current box (message queue at the relays), by sending its URLs
// and secret. It does so once per connection.
func (bs *Boxes) SendBox(to demes.DeviceID) {
	// The URLs and the secret are also in the log, but the member may have missed them there for lack of MLS keys.
	b, peers := bs.newest(), bs.peers
	unsent := b != nil && bs.boxSent.Get(to) != peers.Peer(to).Since()
	if !unsent || peers.SettledBy(to) < b.Index || bs.roster.IsOut(to) {
		return
	}
	*bs.boxSent.Of(to) = peers.Peer(to).Since()
	info := b.wireAt(bs.wall())
	info.Unread = !bs.enabled
	peers.Send(to, &wire.Frame{Kind: &wire.Frame_Mailbox{Mailbox: info}})
}

// mayHaveMissedReopening reports whether a box may have turned the mailbox on before this device's log begins. The
// member who welcomed it may not have read that amend, and this device can ask nobody while the mailbox is off.
func (bs *Boxes) mayHaveMissedReopening(info *wire.Mailbox) bool {
	return len(bs.Relays()) == 0 && info.GetIndex() < bs.facts.Log().First()
}

// add makes a box the newest, and evicts the oldest if there are more than maxBoxes.
func (bs *Boxes) add(b *box) {
	bs.recordRelayChange(bs.lastOpen(), b)
	bs.stored.Boxes = append(bs.stored.Boxes[max(0, len(bs.stored.Boxes)+1-maxBoxes):], b)
	bs.week, bs.stored.DrainsUntil = 0, 0
	if len(b.Relays) == 0 {
		bs.beginDrain()
	}
	bs.signals.markChanged()
}

func (bs *Boxes) dropNewest() { bs.stored.Boxes = bs.stored.Boxes[:len(bs.stored.Boxes)-1] }

func (bs *Boxes) dropAll() { bs.stored.Boxes = nil }

// resettleNewest records that the amend of the newest box has settled again, after a rollback.
func (bs *Boxes) resettleNewest(index uint64) {
	b := bs.newest()
	b.Index, b.Unsettled = index, false
	bs.signals.markChanged()
}

// backdate lets another box at the same log index supersede b.
func (bs *Boxes) backdate(b *box) { b.Index-- }

// recordProof gives a signed head to the boxes that it is the first of its line to reach.
func (bs *Boxes) recordProof(head signedHead) {
	for _, b := range bs.stored.Boxes {
		lacksProof := b.Proof.Raw == nil || b.Proof.Line != head.Line
		if lacksProof && b.Index <= head.Index {
			b.Proof = head
		}
	}
}

// unsettle caps the log indexes after a rollback, so that a box created by a later entry supersedes the known boxes.
func (bs *Boxes) unsettle(to uint64) {
	k := &bs.stored
	for _, b := range k.Boxes {
		b.Unsettled = b.Unsettled || b.Index > to
		b.Index, b.Seen, b.Proof = min(b.Index, to), min(b.Seen, to), signedHead{}
	}
	bs.persist() // first, because the deferred box may be the only one
	if k.Deferred != nil && k.Deferred.Index > to {
		k.Deferred = nil
	}
	k.RelaysAt, k.SparesAt = min(k.RelaysAt, to), min(k.SparesAt, to)
}

// markUnannounced records that no other member is known to read the relays that were chosen at a log index.
func (bs *Boxes) markUnannounced(index uint64) { bs.stored.Unheard = index }

// markAnnounced records that one does.
func (bs *Boxes) markAnnounced() {
	bs.stored.Unheard = 0
	bs.signals.markChanged()
}

// reopenAt records that a mailbox that was off gets new relays at a log index.
func (bs *Boxes) reopenAt(index uint64) { bs.stored.RelaysAt, bs.stored.Unheard = index, index }

// beginDrain has a mailbox that is off read once more, unless its letters expire first.
func (bs *Boxes) beginDrain() {
	bs.stored.DrainsUntil = bs.wall() + letterTTL
	bs.signals.markChanged()
}

// endDrain records that a mailbox that is off was read to its end.
func (bs *Boxes) endDrain() {
	if bs.stored.DrainsUntil != 0 {
		bs.stored.DrainsUntil = 0
		bs.signals.markChanged()
	}
}

// setEnabled records the user's consent, which ends a parting.
func (bs *Boxes) setEnabled(enabled bool) { bs.enabled, bs.partingUntil = enabled, 0 }

// beginParting records that the user is about to withdraw the consent.
func (bs *Boxes) beginParting() { bs.partingUntil = bs.now() + partingTimeout }

// sendBoxToAll sends the newest box to the connected members again.
func (bs *Boxes) sendBoxToAll() {
	for _, d := range bs.peers.ConnectedMembers() {
		*bs.boxSent.Of(d) = 0
		bs.SendBox(d)
	}
}

// markRestored gives the boxes that were loaded from the disk their first Version.
func (bs *Boxes) markRestored() { bs.version++ }

func (bs *Boxes) reset() { bs.stored = storedBoxes{} }
