package push

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// valuePushBoxes is the key of a member's push boxes, as JSON.
var valuePushBoxes = storekey.NewChat("push boxes", storekey.OfDevice, storekey.KeptOnRejoin)

// ackInterval is the minimum time between a memo and one that only says what was received or read, in ms.
const ackInterval = 1_000

// maxDeleted bounds the deletions in a memo.
const maxDeleted = 99

// maxEarlier bounds the messages that a memo names beside the last. They only count.
const maxEarlier = 99

// toldTTL is for how long a step wakes its browser only once, in ms. It outlasts the dispatches that have steps.
const toldTTL = 183 * 24 * 3_600_000

// Offers is what the chat's servers have offered to this member; see server.Offers.
type Offers interface {
	Relay(keeper demes.DeviceID) string
	IsReplaced(keeper demes.DeviceID) bool
}

// Wish says which pushes a device wants of a chat's server.
type Wish struct {
	Subscription []byte // encoded; nil: none
	IsLimited    bool   // not for this chat's messages, calls and votes
	AwaitsFirst  bool   // but for its next message
	ExcerptKey   []byte // encoded; nil: it wants no excerpts
	IsOutdated   bool   // the page has yet to replace the subscription
	Mute         Mute   // also without a subscription
}

// Awaited names the members for whom a change of the members waits, or a new device's history or keys.
type Awaited struct {
	Voters    []demes.DeviceID
	IsForJoin bool
}

// pushBox is this device's box at one server.
type pushBox struct {
	Secret   demes.Hash
	Settings []byte   // the subscription and blocks that the server has, as an encoded memo
	Message  uint64   // this device's last message, while the server may not know of it
	Earlier  []uint64 `json:",omitempty"` // those before it

	Read    marks           `json:",omitempty"` // what the server knows the user to have read
	Deleted []demes.EventID `json:",omitempty"` // the deletions that it has yet to hear of

	Mentions  []Mention `json:",omitempty"` // that it has yet to hear of
	Mentioned uint64    `json:",omitempty"` // the last event that had one

	Given demes.Hash `json:",omitzero"` // of the last subscription that the server got, also if that was withdrawn

	ExcerptKeys [][]byte `json:"PreviewKeys,omitempty"` // of the last offer, encoded and verified

	Told map[string]int64 `json:",omitempty"` // Unix ms at which the server got each step, by stepKey

	slip        *mailbox.Slip // the last memo
	queuedAt    int64         // Mono ms
	acked       int           // Memos.received at the last memo
	awaited     []demes.DeviceID
	isOutOfStep bool // the server has other settings than Settings
	last        LastPush
	ringing     demes.EventID
}

// Memos is a member's side of a server's pushes. Its memos go through the relay, because a hidden page has no link.
type Memos struct {
	facts   *session.Facts
	roster  *session.Roster
	peers   *session.Peers
	out     *session.Turn
	offers  Offers
	mailbox *mailbox.Mailbox

	wish     Wish
	woken    demes.WakeState             // as of the last review
	lapsed   demes.Hash                  // of a subscription that its push service has ended
	boxes    map[demes.DeviceID]*pushBox // by keeper
	held     marks                       // the messages that have arrived in this run
	read     marks                       // what the user has read
	deletion uint64                      // the sequence number of this device's last deletion in this run
	received int                         // counts them
	ackAt    int64                       // Mono ms; 0: no acknowledgement or excerpt waits
	excerpt  ownExcerpt
	owesTest bool
}

// NewMemos returns the push memos of a chat.
func NewMemos(facts *session.Facts, roster *session.Roster, peers *session.Peers, out *session.Turn, o Offers, m *mailbox.Mailbox) *Memos {
	return &Memos{facts: facts, roster: roster, peers: peers, out: out, offers: o, mailbox: m, boxes: map[demes.DeviceID]*pushBox{}, held: marks{}}
}

// Restore loads the stored boxes.
func (n *Memos) Restore(values journal.Values) {
	_ = json.Unmarshal(values[valuePushBoxes], &n.boxes) // servers repeat what is missing
}

func (n *Memos) persist() {
	maps.DeleteFunc(n.boxes, func(d demes.DeviceID, b *pushBox) bool {
		isReplaced := n.wish.Subscription != nil && b.Given != demes.Sum(n.wish.Subscription)
		hasNoSubscription := b.Given == demes.Hash{} || isReplaced
		return n.facts.State().Keepers[d] == nil && hasNoSubscription
	})
	value, _ := json.Marshal(n.boxes) // never fails
	n.out.Put(valuePushBoxes, value)
}

// Step records what a valid offer says of pushes.
func (n *Memos) Step(keeper demes.DeviceID, m *wire.ServerOffer) {
	if len(m.GetPushBox()) != len(demes.Hash{}) {
		return
	}
	b, secret := n.boxes[keeper], wire.HashOf(m.GetPushBox())
	if b == nil || b.Secret != secret {
		b = &pushBox{Secret: secret}
		n.boxes[keeper] = b
		n.persist()
	}
	var want demes.Hash
	if own := n.wish.Subscription; own != nil && n.Pusher() == keeper {
		want = demes.Sum(own)
	}
	hasOtherSettings := want != demes.Hash{} && demes.Sum(b.Settings) != wire.HashOf(m.GetPushSettings())
	b.isOutOfStep = want != wire.HashOf(m.GetSubscription()) || hasOtherSettings
	if m.GetLapsed() {
		n.lapsed = wire.HashOf(m.GetSubscription())
	}
	b.ringing = wire.GetRef(m.GetRinging())
	n.setExcerptKeys(b, m.GetExcerptKeys())
	n.setLastPush(b, m.GetLastPush())
}

// Ringing returns this device's last call for which a push service has accepted a push.
func (n *Memos) Ringing() demes.EventID {
	if b := n.boxes[n.Pusher()]; b != nil {
		return b.ringing
	}
	return demes.EventID{}
}

// SetWish sets which pushes this browser wants, and reports whether that has changed.
func (n *Memos) SetWish(w Wish) (hasChanged bool) {
	old := n.wish
	n.wish = w
	hasSameKeys := bytes.Equal(old.Subscription, w.Subscription) && bytes.Equal(old.ExcerptKey, w.ExcerptKey)
	hasSameLimits := old.IsLimited == w.IsLimited && old.AwaitsFirst == w.AwaitsFirst && old.Mute == w.Mute
	return !hasSameKeys || !hasSameLimits || old.IsOutdated != w.IsOutdated
}

// SpentSubscription returns the encoded subscription of the last wish if it needs a new key, and otherwise nil. Either its
// push service has ended it, or a server that has it is out of the chat, and could go on sending pushes.
func (n *Memos) SpentSubscription() []byte {
	if n.wish.Subscription == nil {
		return nil
	}
	own := demes.Sum(n.wish.Subscription)
	isSpent := n.lapsed == own
	for d, b := range n.boxes {
		isSpent = isSpent || b.Given == own && n.facts.State().Keepers[d] == nil
	}
	if !isSpent {
		return nil
	}
	return n.wish.Subscription
}

// WakeState returns who wakes this browser for the chat's messages. It is empty unless the browser wants that, and its
// subscription is current.
func (n *Memos) WakeState() demes.WakeState {
	isSubscribed := n.wish.Subscription != nil && !n.wish.IsOutdated
	switch {
	case !isSubscribed || n.wish.IsLimited || n.isMuted():
		return ""
	case n.Pusher().IsZero() && n.mailbox.UsesServer(): // a newcomer has yet to get its offer
		return ""
	case n.Pusher().IsZero():
		return demes.WokenByNobody
	}
	return demes.WokenByServer
}

// Owes reports whether the server has yet to be asked to wake a device for a step of a dispatch.
func (n *Memos) Owes(d demes.DeviceID, step string) bool {
	b := n.boxes[n.Pusher()]
	return b != nil && n.facts.State().Members[d].IsBrowser() && b.Told[stepKey(d, step)] == 0
}

func stepKey(d demes.DeviceID, step string) string { return d.Short() + " " + step }

// addInvited names the devices for whose steps a push is owed, and returns the keys of those steps.
func (n *Memos) addInvited(memo *wire.PushMemo) (keys []string) {
	for d, step := range n.mailbox.Dispatches().Steps {
		if n.Owes(d, step) {
			chat, _ := demes.ParseChatID(step)
			memo.Invited, memo.InvitedTo = append(memo.Invited, d[:]), append(memo.InvitedTo, chat[:])
			keys = append(keys, stepKey(d, step))
		}
	}
	return keys
}

func (b *pushBox) recordTold(keys []string, now int64) {
	maps.DeleteFunc(b.Told, func(_ string, at int64) bool { return now-at > toldTTL })
	for _, key := range keys {
		if b.Told == nil {
			b.Told = map[string]int64{}
		}
		b.Told[key] = now
	}
}

// Pusher returns the server that sends the chat's pushes, or zero. That is the one whose pass the chat has, and otherwise
// the oldest at the chat's mailbox. A replaced one sends none.
func (n *Memos) Pusher() (found demes.DeviceID) {
	keepers := n.facts.State().Keepers
	for _, d := range demes.SortedDevices(n.boxes) {
		relay := n.offers.Relay(d)
		if relay == "" || n.offers.IsReplaced(d) {
			continue
		}
		if slices.Contains(n.mailbox.Boxes().Relays(), relay) {
			return d
		}
		isOldest := found.IsZero() || keepers[d].SinceIndex < keepers[found].SinceIndex
		isSameServer := func(url string) bool { return wire.WithoutPass(url) == wire.WithoutPass(relay) }
		if isOldest && slices.ContainsFunc(n.mailbox.Boxes().Relays(), isSameServer) {
			found = d
		}
	}
	return found
}

// AddMessage records a message that this device has written or received.
func (n *Memos) AddMessage(id demes.EventID) {
	if len(n.boxes) == 0 || id.Seq <= n.held[id.Device] {
		return
	}
	n.held[id.Device] = id.Seq
	if id.Device != n.facts.Self() {
		n.received++
	} else if b := n.boxes[n.Pusher()]; b != nil {
		if b.Message != 0 && len(b.Earlier) < maxEarlier {
			b.Earlier = append(b.Earlier, b.Message)
		}
		b.Message = id.Seq
		n.excerpt = ownExcerpt{seq: id.Seq, postedAt: n.excerpt.postedAt}
		n.persist()
	}
}

// Review queues the memos that are due. awaited returns the voters for whom a join or removal waits.
func (n *Memos) Review(awaited func() Awaited) {
	pusher := n.Pusher()
	if woken := n.WakeState(); woken != n.woken {
		n.woken = woken
		n.out.Notify(session.Notice{Kind: session.NoticeMode})
	}
	n.ackAt, n.excerpt.isWanted = 0, false
	for _, d := range demes.SortedDevices(n.boxes) {
		b := n.boxes[d]
		switch {
		case n.offers.Relay(d) == "" || n.mailbox.Slips(mailbox.Short).Has(b.slip):
		case d == pusher && n.mailbox.IsRead():
			n.update(d, b, awaited())
		case d != pusher && len(b.Settings) > 0 && n.peers.IsConnected(d):
			n.post(d, b, &wire.PushMemo{}, func() { b.Settings = nil })
		}
	}
}

// update posts a memo if the server lacks something.
func (n *Memos) update(keeper demes.DeviceID, b *pushBox, awaited Awaited) {
	memo := n.settings()
	settings, received := wire.Marshal(memo), n.received
	if n.peers.IsConnected(keeper) && n.peers.Peer(keeper).Holds()[n.facts.Self()] >= b.Message {
		b.Message, b.Earlier = 0, nil
	}
	if b.Message <= n.facts.Mail().Last { // whoever is woken finds it
		memo.Message, memo.Earlier = b.Message, slices.Clone(b.Earlier)
	}
	// Over a link the server gets the message at once, long before a letter has it.
	reachesServer := b.Message == memo.Message || n.peers.IsConnected(keeper)
	if reachesServer && !n.addExcerpts(b, memo) {
		return
	}
	b.awaited = slices.DeleteFunc(b.awaited, func(d demes.DeviceID) bool { return !slices.Contains(awaited.Voters, d) })
	for _, d := range awaited.Voters {
		if !slices.Contains(b.awaited, d) {
			memo.Awaited, memo.AwaitedForJoin = append(memo.Awaited, d[:]), awaited.IsForJoin
		}
	}
	steps := n.addInvited(memo)
	n.addRead(b, memo)
	n.addMentions(keeper, b, memo)
	if b.Message == memo.Message && len(b.Mentions) == len(memo.Mentions) { // otherwise a deletion could overtake its message
		addDeleted(b, memo)
	}
	memo.Test = n.owesTest && memo.Subscription != nil
	hasSettings := b.isOutOfStep || !bytes.Equal(settings, b.Settings)
	hasMessage := memo.Message != 0 || memo.Excerpts != nil || len(memo.Deleted)+len(memo.Mentions) > 0
	asksForPush := memo.Test || len(memo.Awaited)+len(steps) > 0
	hasNews := hasSettings || hasMessage || asksForPush
	wantsMessages := (!memo.Limited || memo.AwaitsFirst) && !n.isMuted()
	owesAck := memo.Subscription != nil && wantsMessages && b.acked != received
	if !hasNews && !owesAck && len(memo.Read) == 0 {
		return
	}
	if at := b.queuedAt + ackInterval; !hasNews && n.facts.Now().Mono < at {
		n.ackAt = session.Earlier(n.ackAt, at)
		return
	}
	if owesAck {
		for _, d := range demes.SortedDevices(n.held) {
			memo.Held = append(memo.Held, &wire.Mark{Device: d[:], Seq: n.held[d]})
		}
	}
	if memo.Subscription != nil && b.Given != demes.Sum(memo.Subscription) {
		b.Given = demes.Sum(memo.Subscription)
		n.persist()
	}
	n.post(keeper, b, memo, func() {
		b.Settings, b.isOutOfStep = settings, false
		b.acked, b.awaited = received, awaited.Voters
		b.recordTold(steps, n.facts.Now().Wall)
		b.recordReported(memo)
		b.Earlier = slices.DeleteFunc(b.Earlier, func(seq uint64) bool { return seq <= memo.Message })
		if b.Message == memo.Message {
			b.Message = 0
		}
		n.owesTest = n.owesTest && !memo.Test
		n.excerpt.recordPosted(memo.Excerpts, n.facts.Now().Mono)
	})
}

// settings returns a memo with the user's mute, this browser's subscription, and the devices that must not wake it.
func (n *Memos) settings() *wire.PushMemo {
	wish := n.wish
	if wish.Subscription == nil {
		return &wire.PushMemo{Mute: n.muteToReport()}
	}
	memo := &wire.PushMemo{Subscription: wish.Subscription, Limited: wish.IsLimited, AwaitsFirst: wish.AwaitsFirst, Lasting: true, Mute: n.muteToReport()}
	if !wish.IsLimited {
		memo.ReturnKey = wire.ReturnKey(n.facts.Found())
	}
	if wish.ExcerptKey != nil {
		memo.ExcerptKey = decodeExcerptKey(wish.ExcerptKey)
	}
	for _, d := range demes.SortedDevices(n.facts.State().Members) {
		if n.roster.Blocks(d) {
			memo.Blocked = append(memo.Blocked, d[:])
		}
	}
	return memo
}

// hashOfSettings returns the hash of those fields of a memo that Memos.settings sets.
func hashOfSettings(m *wire.PushMemo) demes.Hash {
	return demes.Sum(wire.Marshal(&wire.PushMemo{
		Subscription: m.GetSubscription(), Limited: m.GetLimited(), AwaitsFirst: m.GetAwaitsFirst(), Lasting: m.GetLasting(), Mute: m.GetMute(),
		ReturnKey: m.GetReturnKey(), ExcerptKey: m.GetExcerptKey(), Blocked: m.GetBlocked(),
	}))
}

func (n *Memos) post(keeper demes.DeviceID, b *pushBox, memo *wire.PushMemo, onPosted func()) {
	memo.Chat = n.facts.RawChatID()
	b.queuedAt = n.facts.Now().Mono
	b.slip = &mailbox.Slip{Relays: []string{n.offers.Relay(keeper)}, Secret: b.Secret, Raw: wire.Marshal(memo), IsUrgent: true}
	n.mailbox.Slips(mailbox.Short).Post(b.slip, func() {
		onPosted()
		n.persist()
	})
}

// Deadline returns when Review must next be called, in monotonic ms, or 0.
func (n *Memos) Deadline() int64 { return n.ackAt }
