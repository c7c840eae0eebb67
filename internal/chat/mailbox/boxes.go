package mailbox

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

const (
	// maxBoxes bounds the boxes that are read at the same time.
	maxBoxes = 4
	// rotateDelay is how long a device waits for the host to rotate the secret before it does so itself, in ms. A
	// random delay of up to twice as long is added.
	rotateDelay = 10_000
)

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

// secretIn derives the secret of this store-and-forward queue for the given week; secrets rotate weekly. If that
// week's secret is already deleted, it returns the oldest remaining secret.
func (b *box) secretIn(week uint32) demes.Hash {
	secret := wire.HashOf(b.Secret)
	for w := b.Week; w < week; w++ {
		secret = wire.NextSecret(secret)
	}
	return secret
}

// weekOf returns the number of the week that contains a Unix time in ms, clamped to the range 0 to 10,000.
func weekOf(unixMs int64) uint32 { return uint32(min(max(unixMs/wire.WeekMs, 0), 10_000)) }

// Plan lists the boxes that the caller has to read from the relays.
type Plan struct {
	Version uint64
	Boxes   []Box // leads, and then those of the chat, oldest first
	Invites Box   // where guests and further devices of members post join requests
}

// Box describes one box to read: its relays, and its secret for each week.
type Box struct {
	ID       uint64
	Relays   []string
	Spares   []string // read too, and posted to only if no other relay takes a letter
	Secrets  []demes.Hash
	Personal []demes.Hash // further secrets to read there; their letters go to StepPersonal
	Position              // as it was passed to SetPositions
}

// Plan returns the store-and-forward queues that the caller has to read from the relays, with their secrets. It
// lists none unless this device is listening.
func (m *Mailbox) Plan() Plan {
	p := Plan{Version: m.version}
	if m.phase().reads() == readsNothing {
		return p
	}
	week := weekOf(m.wall())
	add := func(b *box) {
		first := max(b.Week+wire.SecretWeeks, week+1) - wire.SecretWeeks
		one := Box{ID: b.ID, Relays: b.Relays, Spares: m.sparesFor(b), Secrets: []demes.Hash{b.secretIn(first)}, Position: b.Position}
		for w := first; w <= week; w++ { // another clock may be a week ahead
			one.Secrets = append(one.Secrets, wire.NextSecret(one.Secrets[len(one.Secrets)-1]))
		}
		p.Boxes = append(p.Boxes, one)
	}
	for _, l := range m.stored.distinctLeads(week) {
		add(&l.box)
	}
	for _, b := range m.stored.Boxes {
		if len(b.Relays) > 0 {
			add(b)
			p.Invites.Relays = union(b.Relays, p.Invites.Relays)
		}
	}
	p.Boxes[len(p.Boxes)-1].Personal = m.personalSecrets(m.facts.Self())
	if m.phase().reads() == readsAll {
		p.Invites.Relays, p.Invites.Secrets = union(p.Invites.Relays, m.choice.relays), m.joinBoxes.Secrets()
		p.Invites.Position = m.stored.InvitesRead.For(p.Invites.Secrets)
	}
	return p
}

// newest returns the chat's most recent box (message queue at the relays), or nil if there is none.
func (k *storedState) newest() *box {
	if n := len(k.Boxes); n > 0 {
		return k.Boxes[n-1]
	}
	return nil
}

// Relays returns the relay URLs of the chat's mailbox, or nil if it has none.
func (m *Mailbox) Relays() []string {
	if b := m.stored.newest(); b != nil {
		return b.Relays
	}
	return nil
}

// ProvisionalRelays returns the relay URLs that the chat will use once the given unsettled (uncommitted) changes
// are committed.
func (m *Mailbox) ProvisionalRelays(unsettled []feature.Change) []string {
	relays := m.Relays()
	for _, c := range unsettled {
		if change := m.relayChoiceIn(c); change != nil {
			relays = change.GetRelays()
		}
	}
	return relays
}

// relayChoiceIn returns the choice of relays that an unsettled change makes for this device, or nil.
func (m *Mailbox) relayChoiceIn(c feature.Change) *wire.Mailbox {
	change := c.Says.GetBoard().GetMailbox()
	if change == nil || change.GetRenews() || m.isShutOut(c.Event.ID.Device) {
		return nil
	}
	return change
}

// MaySetRelays reports whether the user may change the relays of the chat's mailbox.
func (m *Mailbox) MaySetRelays() bool {
	return m.outbox.CheckWritable() == nil && m.roster.MayChooseRelays(m.facts.Self(), 0)
}

// CheckSetRelays returns an error if the user may not change the relays of the chat's mailbox.
func (m *Mailbox) CheckSetRelays() error {
	if err := m.outbox.CheckWritable(); err != nil || m.MaySetRelays() {
		return err
	}
	return feature.AdminsOnly()
}

// SetRelays gives the chat a mailbox at the given relays and spare relays. An empty list turns the mailbox off.
func (m *Mailbox) SetRelays(relays []string, spares ...string) error {
	if err := m.CheckSetRelays(); err != nil {
		return err
	}
	if err := cmp.Or(CheckRelays(relays), CheckRelays(spares)); err != nil {
		return err
	}
	unsettled := m.contents.Views().Provisional().Unsettled
	if slices.Equal(relays, m.ProvisionalRelays(unsettled)) && slices.Equal(spares, m.ProvisionalSpares(unsettled)) {
		return nil
	}
	return m.submitBox(&wire.Mailbox{Relays: relays, Spares: spares})
}

// CheckRelays returns an error if relays is not a valid list of relay addresses for a mailbox.
func CheckRelays(relays []string) error {
	if !wire.ValidRelays(relays) {
		return demes.ProblemOf(demes.CodeBadInput, "These servers cannot be used", demes.Wordsf("A mailbox has at most %d servers, with addresses of up to 200 characters.", demes.MaxRelays))
	}
	return nil
}

// submitBox proposes that the chat switch to a new box (message queue at the relays). It writes a fresh secret
// into the given change, and submits the change as an event.
func (m *Mailbox) submitBox(change *wire.Mailbox) error {
	change.Secret, change.Week = m.newSecret(), weekOf(m.wall())
	amend := wire.BoardAmend(&wire.BoardChange{Kind: &wire.BoardChange_Mailbox{Mailbox: change}})
	_, err := m.outbox.SubmitContent(demes.KindAmend, &wire.MessageContent{Amend: amend}, "")
	return err
}

// boxSettled switches the chat to a new box (message queue at the relays). It is called when the event that
// creates the box is settled (committed) at the given log index. The caller has already checked the author's
// permission.
func (m *Mailbox) boxSettled(e *demes.Event, change *wire.Mailbox, index uint64) {
	author, k := e.ID.Device, &m.stored
	info := &wire.Mailbox{Relays: change.GetRelays(), Spares: change.GetSpares(), Secret: change.GetSecret(), Week: change.GetWeek(), Index: index, Seen: m.roster.SeenBy(e)}
	if change.GetRenews() {
		m.addRenewal(author, info)
		return
	}
	var outdated []*box // they have kept the relays that this choice replaces
	if !m.isShutOut(author) {
		outdated = k.cutRenewalsAfter(index)
	}
	m.addOrDeferBox(author, info)
	for _, b := range outdated {
		m.addRenewal(author, b.wireAt(0))
		k.Reposted, k.Asked = 0, nil // nobody has read what this device posted there
	}
}

// addRenewal adds a box with a new secret, and the relays of the box before it.
func (m *Mailbox) addRenewal(author demes.DeviceID, info *wire.Mailbox) {
	last, chooser := m.stored.newest(), author
	if m.stored.isDeferring() {
		last, chooser = &m.stored.Deferred.box, m.stored.Deferred.Author
	}
	// A rotation whose author knew less of the log is no improvement. Hosts of different lines would otherwise answer
	// each other's rotations forever.
	if last == nil || len(last.Relays) == 0 || info.GetSeen() < last.Seen {
		return
	}
	info.Relays, info.Spares, info.Renews = last.Relays, last.Spares, true
	m.addOrDeferBox(chooser, info)
}

// cutRenewalsAfter removes and returns the boxes after a log index, if all are renewals of a box before that index.
// There are such boxes if the content of the entry at that index arrives after theirs.
func (k *storedState) cutRenewalsAfter(index uint64) []*box {
	at := slices.IndexFunc(k.Boxes, func(b *box) bool { return b.Index >= index })
	if at <= 0 || k.Boxes[at].Index == index {
		return nil
	}
	later := slices.Clone(k.Boxes[at:])
	if slices.ContainsFunc(later, func(b *box) bool { return !b.Renews }) {
		return nil
	}
	k.Boxes = k.Boxes[:at]
	return later
}

func (m *Mailbox) newBox(info *wire.Mailbox) *box {
	return &box{
		ID: journal.ReadNumber(m.newSecret()), Relays: info.GetRelays(), Spares: wire.SparesOf(info),
		Secret: info.GetSecret(), Week: info.GetWeek(), Index: info.GetIndex(), Seen: info.GetSeen(), Since: m.wall(),
		Renews: info.GetRenews(),
	}
}

// addBox makes the given store-and-forward queue the chat's current one, unless a later queue is already known. If
// there are then more than maxBoxes queues, it evicts the oldest.
func (m *Mailbox) addBox(info *wire.Mailbox) {
	b := m.newBox(info)
	k, last := &m.stored, m.stored.newest()
	switch week := min(b.Week, weekOf(m.wall())+1); {
	case last == nil:
		k.Order, k.Settled = min(b.Index, m.facts.State().Head.Index), min(b.Index, m.facts.State().Head.Index)
		k.Began, k.Reposted, k.Unheard = uint64(max(m.wall(), 0)), m.wall(), b.Index
		k.Line = m.facts.State().Head.Line
	case b.Index == last.Index && last.Week > week && b.Week == week: // this device's clock was ahead, and it has deleted secrets too early
		k.Boxes = k.Boxes[:len(k.Boxes)-1]
	case b.Index <= last.Index:
		return
	case last.secretIn(week) == b.secretIn(last.Week): // the log was rolled back, and its amend has settled again
		last.Index, last.Unsettled, k.changed = b.Index, false, true
		return
	case len(last.Relays) == 0 && k.lastOpen() != nil: // a member who was away all the time still reads the previous box
		m.endOffPeriod(b)
	case len(last.Relays) == 0: // what was written while it was off stays out of it
		k.Boxes, k.Order, k.Settled, k.Vouches, k.Unheard = nil, b.Index, b.Index, false, b.Index
		k.Inventory = inventory.Inventory{}
	}
	k.recordRelayChange(k.lastOpen(), b)
	k.Boxes = append(k.Boxes[max(0, len(k.Boxes)+1-maxBoxes):], b)
	m.week, m.skipsOldBoxes, k.changed = 0, false, true
	k.DrainsUntil = 0
	if len(b.Relays) == 0 {
		k.DrainsUntil = m.wall() + letterTTL
	}
	k.OwesLetter = k.OwesLetter || !m.peers.AnyMemberConnected() // it confirms the box
	m.stragglers.forget()
	m.planChanged()
	m.publishStatus()
	m.out.Notify(session.Notice{Kind: session.NoticeMembers})
}

// endOffPeriod prepares for the box that follows a mailbox that is off. No member is known to read that until it has
// the box's amend.
func (m *Mailbox) endOffPeriod(next *box) {
	k := &m.stored
	m.readers.updateRecipients()
	k.RelaysAt, k.Unheard = next.Index, next.Index
	k.rewind(max(m.readers.acknowledgedIndex()+1, m.facts.Log().First()) - 1)
	// No secret is renewed while the mailbox is off, so a former member may know the last one.
	if len(next.Relays) > 0 && k.lastOpen().isStale(m.facts.State()) {
		k.Reposted = 0 // a repetition posts the entries since then to next, and sends pointers to it
		return
	}
	k.Boxes = k.Boxes[:len(k.Boxes)-1] // the box before gets those entries
}

// expireWeekly renews the Plan and deletes what has expired: once per week, and after a box was added.
func (m *Mailbox) expireWeekly() {
	now, confirmed := weekOf(m.wall()), weekOf(m.confirmedTime())
	isNewWeek := now != m.week
	if !isNewWeek && confirmed == m.expired {
		return
	}
	m.week, m.expired = now, confirmed
	changesPlan := m.deleteExpired(m.confirmedTime())
	if changesPlan || isNewWeek {
		m.planChanged()
		m.publishStatus()
	}
}

// deleteExpired deletes the secrets, and the old boxes, that no member needs at a Unix time in ms.
func (m *Mailbox) deleteExpired(now int64) (changesPlan bool) {
	k := &m.stored
	for len(k.Boxes) > 1 {
		next := k.Boxes[1]
		if now-next.Since < 2*wire.WeekMs || k.Boxes[0] == k.lastOpen() || k.hasReadersBefore(next) {
			break
		}
		k.Boxes, k.changed, changesPlan = k.Boxes[1:], true, true
	}
	for _, b := range k.allBoxes() {
		k.changed = b.deleteOldSecrets(weekOf(now)) || k.changed
	}
	if k.LinkRelays != nil && now-k.LinkAt > linkRelaysTTL {
		k.LinkRelays, changesPlan = nil, true
	}
	return changesPlan
}

// hasReadersBefore reports whether some device may still post to a box before b.
func (k *storedState) hasReadersBefore(b *box) bool {
	for _, r := range k.everybody() {
		if !r.reads(b) && !r.KnowsOut {
			return true
		}
	}
	return false
}

// deleteOldSecrets advances the stored secret to the oldest week that is still read, and reports whether it did.
func (b *box) deleteOldSecrets(now uint32) bool {
	if b.Week >= now || now-b.Week < wire.SecretWeeks {
		return false
	}
	secret := b.secretIn(now + 1 - wire.SecretWeeks)
	b.Secret, b.Week = secret[:], now+1-wire.SecretWeeks
	return true
}

// rotateSecret proposes a new secret for the chat's message queue at the relays, if a former member may know the
// current secret. The Raft leader proposes at once, other members after a random delay.
func (m *Mailbox) rotateSecret() {
	mustRotate := m.stored.newest().isStale(m.facts.State()) && m.outbox.CheckWritable() == nil && !m.roster.IsSilent()
	if !mustRotate || m.isLeftBehind() || m.facts.Config().Planted.Has(planted.Unrenewed) {
		m.renewAt = 0
		return
	}
	if m.renewAt == 0 {
		m.renewAt = m.now()
		if !m.hosts.Raft().IsHost() && !m.council.Leads() {
			m.renewAt += rotateDelay + m.jitter(2*rotateDelay)
		}
	}
	if m.now() < m.renewAt {
		return
	}
	m.renewAt = m.now() + 3*rotateDelay
	isUnderWay := func(c feature.Change) bool { return c.Says.GetBoard().GetMailbox() != nil }
	if !slices.ContainsFunc(m.contents.Views().Provisional().Unsettled, isUnderWay) {
		_ = m.submitBox(&wire.Mailbox{Renews: true}) // retried at renewAt
	}
}

// isStale reports whether a former member may know this relay queue's secret.
func (b *box) isStale(state *ledger.State) bool {
	for _, gone := range state.Gone {
		if !gone.Keeper && gone.Index > b.Seen {
			return len(b.Relays) > 0
		}
	}
	return false
}

// Unsettle handles a rollback of the chat's log, by lowering every log index that the Mailbox has stored to at
// most the given index.
func (m *Mailbox) Unsettle(to uint64) {
	k := &m.stored
	// Cap the indexes, so that a box created by a later entry supersedes the known boxes.
	for _, b := range k.Boxes {
		b.Unsettled = b.Unsettled || b.Index > to
		b.Index, b.Seen, b.Proof = min(b.Index, to), min(b.Seen, to), signedHead{}
	}
	for _, r := range k.Recipients {
		r.Index, r.Box = min(r.Index, to), min(r.Box, to)
	}
	m.persist() // first, because the deferred box may be the only one
	if k.Deferred != nil && k.Deferred.Index > to {
		k.Deferred = nil
	}
	k.Cut = cutOrder{}
	k.RelaysAt, k.SparesAt = min(k.RelaysAt, to), min(k.SparesAt, to)
	k.Signed = signedHead{}
	m.unmarkOrder(to)
	m.readers.recent, m.inbox.order = recentMessages{}, 0
}

// wireAt encodes this relay queue's URLs and current weekly secret for another member. now is in Unix ms.
func (b *box) wireAt(now int64) *wire.Mailbox {
	week := max(weekOf(now), b.Week)
	secret := b.secretIn(week)
	return &wire.Mailbox{Relays: b.Relays, Spares: b.Spares, Secret: secret[:], Week: week, Index: b.Index, Seen: b.Seen}
}

// ForBase returns the store-and-forward queues to include in a new member's base (join snapshot). The member's log
// starts at the given index.
func (m *Mailbox) ForBase(index uint64) (out []*wire.Mailbox) {
	for _, b := range m.stored.Boxes {
		if b.Index <= index {
			out = nil
		}
		out = append(out, b.wireAt(m.wall()))
	}
	return out
}

// InitFromBase initializes the mailbox from the base (snapshot) that this device received on joining the chat. It
// replaces any state left from an earlier membership. The secrets of the device's MLS key package may be nil.
func (m *Mailbox) InitFromBase(base *wire.Base, secrets *mls.KeyPackageSecrets) {
	for _, info := range base.GetMailboxes()[:min(len(base.GetMailboxes()), maxBoxes)] {
		if wire.ValidMailbox(info) {
			m.addBox(info)
		}
	}
	k, head := &m.stored, m.facts.State().Head.Index
	k.Order, k.Settled, k.changed = head, head, true
	if secrets != nil && len(k.Boxes) > 0 {
		stored, _ := secrets.MarshalBinary() // on failure, the history is requested later
		k.Seed, k.AskedAt = wire.JoinSeed(stored), m.wall()
	}
}

// SendBox tells a member how to access the chat's current box (message queue at the relays), by sending its URLs
// and secret. It does so once per connection.
func (m *Mailbox) SendBox(to demes.DeviceID) {
	// The URLs and the secret are also in the log, but the member may have missed them there for lack of MLS keys.
	b, peers := m.stored.newest(), m.peers
	unsent := b != nil && m.boxSent.Get(to) != peers.Peer(to).Since()
	if !unsent || peers.SettledBy(to) < b.Index || m.roster.IsOut(to) {
		return
	}
	*m.boxSent.Of(to) = peers.Peer(to).Since()
	info := b.wireAt(m.wall())
	info.Unread = !m.enabled
	peers.Send(to, &wire.Frame{Kind: &wire.Frame_Mailbox{Mailbox: info}})
}

// StepMailbox handles a member's direct announcement of the chat's current store-and-forward queue. If the
// announcement is acceptable, this device switches to that queue.
func (m *Mailbox) StepMailbox(from demes.DeviceID, info *wire.Mailbox) {
	m.acceptBox(from, info, false)
	if len(m.stored.Boxes) > 0 && m.facts.State().IsMember(from) {
		m.readers.recordUnread(m.readers.recipient(from), info.GetUnread())
	}
}

// acceptBox switches to a box that a member has named, if that is acceptable. With anyRelays, it is even if the
// member may not choose relays.
func (m *Mailbox) acceptBox(from demes.DeviceID, info *wire.Mailbox, anyRelays bool) {
	isPossible := info.GetSeen() <= info.GetIndex() && info.GetIndex() <= m.facts.State().Head.Index
	// The announcement cannot be verified against the log, so only a member who may choose relays can change them.
	keepsRelays, mayChoose := slices.Equal(info.GetRelays(), m.Relays()), anyRelays || m.roster.MayChooseRelays(from, 0)
	mayTell := m.stored.newest() == nil || keepsRelays || mayChoose || m.mayHaveMissedReopening(info)
	if keepsRelays && (!mayChoose || len(info.GetSpares()) == 0) { // a stored box may lack its spares
		info = &wire.Mailbox{Relays: m.Relays(), Spares: m.Spares(), Secret: info.GetSecret(), Week: info.GetWeek(), Index: info.GetIndex(), Seen: info.GetSeen()}
	}
	if !wire.ValidMailbox(info) || !isPossible || !mayTell {
		return
	}
	if m.contents.Standing(from).Allows(policy.Arrange) && !m.roster.IsOut(from) && !m.facts.IsKeeper() {
		m.addBox(info)
	}
}

// mayHaveMissedReopening reports whether a box may have turned the mailbox on before this device's log begins. The
// member who welcomed it may not have read that amend, and this device can ask nobody while the mailbox is off.
func (m *Mailbox) mayHaveMissedReopening(info *wire.Mailbox) bool {
	return len(m.Relays()) == 0 && info.GetIndex() < m.facts.Log().First()
}
