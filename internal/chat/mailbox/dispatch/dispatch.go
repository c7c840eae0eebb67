// Package dispatch sends frames in letters, each encrypted to one device (spec/mail.md#dispatches). Like a frame
// on a link, a dispatch may be lost or arrive twice, so handling it must be idempotent.
package dispatch

import (
	"bytes"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

const (
	// maxDispatchesPerLetter bounds the annexes that hold up one letter, and the decryptions that one costs its reader.
	maxDispatchesPerLetter = 16
	// maxReceived bounds the decrypted dispatches that wait for the caller. Later ones are dropped.
	maxReceived = 256
	// minLastingTTL is the time to live from which a frame describes a state, and not a moment, in ms.
	minLastingTTL = 24 * 3_600_000
)

// Dispatch is a frame to mail to one device, with its time to live.
type Dispatch struct {
	To      demes.DeviceID
	Topic   string     // a later dispatch to the same device on the same topic replaces this one
	Version demes.Hash // identifies the content; each version is posted once, unless it cannot have arrived
	Frame   *wire.Frame
	Delay   int64 // ms that it waits for a letter that is posted anyway
	TTL     int64 // ms from its first post until it expires

	// Steps names what the frame asks a closed browser to do. The chat's server wakes it once for each. They may change
	// without a new Version.
	Steps []string
}

// Received is a frame that another member has mailed to this device.
type Received struct {
	From  demes.DeviceID
	Frame *wire.Frame
}

// Queue holds the outbound and inbound frames. They are not persisted: senders derive them from their own state after
// a restart.
type Queue struct {
	facts  *session.Facts
	roster *session.Roster
	owed   *inventory.Table // has the last version that was posted on each topic
	owner  Owner

	queued   map[inventory.Key]queuedDispatch
	received []Received
	isHeld   bool // the caller has frames whose effects are not stored yet
}

// Owner has the callbacks of the mailbox that posts a Queue's frames.
type Owner struct {
	Persist    func()                    // the obligations have changed
	Reschedule func()                    // DueAt may have changed
	IsCutOff   func(demes.DeviceID) bool // whether a device is not known to read the relays in use
}

// NewQueue returns an empty queue that records its posts in a table.
func NewQueue(facts *session.Facts, roster *session.Roster, owed *inventory.Table, owner Owner) *Queue {
	return &Queue{facts: facts, roster: roster, owed: owed, owner: owner, queued: map[inventory.Key]queuedDispatch{}}
}

type queuedDispatch struct {
	Dispatch
	dueAt int64 // Mono ms
}

func topicKey(to demes.DeviceID, topic string) inventory.Key {
	return inventory.Key{Kind: inventory.Dispatch, Reader: to, Topic: topic}
}

// VersionOf returns the Version of the obligation for a dispatch with the given one.
func VersionOf(version demes.Hash) uint64 { return journal.ReadNumber(version[:8]) }

func (q *Queue) now() timing.Wall { return timing.Wall(q.facts.Now().Wall) }

// lastPost returns the obligation for the version that is queued on a topic, or nil if that was never posted.
func (q *Queue) lastPost(key inventory.Key) *inventory.Obligation {
	d, isQueued := q.queued[key]
	if o := q.owed.Find(key); isQueued && o != nil && o.Version == VersionOf(d.Version) {
		return o
	}
	return nil
}

// Send queues a frame for delivery to one device through the store-and-forward relays. It is idempotent. The queue
// is not persisted, so the caller must send the frame again after a restart if it is still needed.
func (q *Queue) Send(d Dispatch) {
	key := topicKey(d.To, d.Topic)
	if old, queued := q.queued[key]; queued && old.Version == d.Version {
		old.Steps = d.Steps
		q.queued[key] = old
		return
	}
	q.queued[key] = queuedDispatch{d, q.facts.Now().Mono + d.Delay}
	q.owner.Reschedule()
}

// Withdraw stops mailing the frame that Send has queued for a device on a topic. A copy at the relays stays there.
func (q *Queue) Withdraw(to demes.DeviceID, topic string) {
	key := topicKey(to, topic)
	delete(q.queued, key)
	if q.owed.Find(key) != nil {
		q.owed.Delete(key)
		q.owner.Persist()
	}
	q.owner.Reschedule()
}

// MarkDelivered records that a device already has a frame, so that it need not be sent through the
// store-and-forward relays. The topic and version identify the frame.
func (q *Queue) MarkDelivered(to demes.DeviceID, topic string, version demes.Hash) {
	key := topicKey(to, topic)
	if o := q.owed.Find(key); o == nil || o.Version != VersionOf(version) || o.Ends != 0 {
		q.owed.Put(inventory.Obligation{Key: key, Version: VersionOf(version)}) // it has ended
		q.owner.Persist()
	}
	q.owner.Reschedule()
}

// IsPosted reports whether a frame queued by Send has reached a store-and-forward relay and has not expired. The
// recipient and topic identify the frame.
func (q *Queue) IsPosted(to demes.DeviceID, topic string) bool {
	key := topicKey(to, topic)
	o := q.lastPost(key)
	isHeld := o != nil && q.now() < o.Ends && !q.needsPosting(key)
	return isHeld && !q.owner.IsCutOff(to)
}

// Steps yields the steps of the frames that the relays hold, each with its receiver, in a fixed order.
func (q *Queue) Steps(yield func(demes.DeviceID, string) bool) {
	for _, key := range slices.SortedFunc(maps.Keys(q.queued), inventory.Key.Compare) {
		for _, step := range q.queued[key].Steps {
			if q.IsPosted(key.Reader, key.Topic) && !yield(key.Reader, step) {
				return
			}
		}
	}
}

// HasUnhandled reports whether a restart would lose a frame that has arrived.
func (q *Queue) HasUnhandled() bool { return len(q.received) > 0 || q.isHeld }

// SetHeld records whether the caller has yet to handle frames that it has drained.
func (q *Queue) SetHeld(isHeld bool) { q.isHeld = isHeld }

// DrainReceived returns the frames that were mailed to this device since the last call.
func (q *Queue) DrainReceived() []Received {
	received := q.received
	q.received = nil
	return received
}

// leafOf returns a member device's position in the MLS tree, and the hash of its encryption key there. ok is false
// for a device that must get nothing: one that is no member, is leaving, or is being removed.
func (q *Queue) leafOf(d demes.DeviceID) (index mls.LeafIndex, key demes.Hash, ok bool) {
	if q.roster.IsOut(d) {
		return 0, demes.Hash{}, false
	}
	for i, leaf := range q.facts.State().Group.Members {
		if ledger.LeafDevice(leaf) == d {
			return i, demes.Sum(leaf.EncryptionKey), true
		}
	}
	return 0, demes.Hash{}, false
}

// needsPosting reports whether the queued frame with the given key has to be posted to the store-and-forward
// relays, for the first time or again.
func (q *Queue) needsPosting(key inventory.Key) bool {
	_, leafKey, ok := q.leafOf(key.Reader)
	o := q.lastPost(key)
	if o == nil {
		return ok
	}
	hasNewKey := !bytes.Equal(o.Detail, leafKey[:])
	isOwed := ok && q.now() < o.Ends
	return isOwed && (hasNewKey || q.owed.IsDue(o))
}

// DueAt returns when the first queued frame has to be posted, in monotonic ms, or 0 if none has to.
func (q *Queue) DueAt() (at int64) {
	for key, d := range q.queued {
		isFirst := at == 0 || d.dueAt < at
		if isFirst && q.needsPosting(key) {
			at = d.dueAt
		}
	}
	return at
}

// Seal encrypts the queued dispatches (frames for a single device), as many as fit into one post to the
// relays, and passes them to add. It returns the obligation of each, for Posted.
func (q *Queue) Seal(maxBytes int, add func(to demes.DeviceID, sealed []byte)) (owed []inventory.Obligation) {
	size := 0
	for _, key := range slices.SortedFunc(maps.Keys(q.queued), inventory.Key.Compare) {
		if len(owed) == maxDispatchesPerLetter || size > maxBytes {
			break
		}
		if !q.needsPosting(key) {
			continue
		}
		d := q.queued[key]
		leaf, leafKey, _ := q.leafOf(d.To) // needsPosting has found it
		o := inventory.Obligation{Key: key, Version: VersionOf(d.Version), Detail: leafKey[:], Ends: q.now() + timing.Wall(d.TTL)}
		if old := q.lastPost(key); old != nil {
			o.Ends = old.Ends
		}
		owed = append(owed, o) // also if the key is invalid: a retry would fail too
		one, err := encryptDispatch(q.facts.State().Group, leaf, q.facts.ChatID(), q.facts.Self(), &wire.Dispatch{Frame: d.Frame, NotAfterMs: int64(o.Ends)})
		if err == nil {
			add(d.To, one)
			size += len(one)
		}
	}
	return owed
}

// Posted records until when a relay holds what Seal has returned. It also deletes the obligations that have ended, and
// whose frames are no longer queued.
func (q *Queue) Posted(owed []inventory.Obligation, until timing.Wall) {
	for _, o := range owed {
		if _, isQueued := q.queued[o.Key]; isQueued {
			q.owed.Put(o).Hold(until)
		}
	}
	q.owed.DeleteFunc(func(o *inventory.Obligation) bool {
		_, isQueued := q.queued[o.Key]
		hasEnded := o.Ends != 0 && o.Ends < q.now()
		return o.Kind == inventory.Dispatch && !isQueued && hasEnded
	})
	q.owner.Persist()
	q.owner.Reschedule()
}

// Renew posts the frames for a device again, which has asked for what it missed. The lasting ones are posted even if
// they have expired, as long as their senders queue them.
func (q *Queue) Renew(to demes.DeviceID) {
	for _, o := range q.owed.Of(inventory.Dispatch) {
		d, isQueued := q.queued[o.Key]
		switch {
		case o.Reader != to || o.Ends == 0:
		case isQueued && d.TTL < minLastingTTL:
			o.HeldUntil = 0
		default:
			q.owed.Delete(o.Key)
		}
	}
	q.owner.Persist()
	q.owner.Reschedule()
}

// Open decrypts those of a letter's dispatches that are for this device, and queues them for DrainReceived. It
// returns the others.
func (q *Queue) Open(group *mls.Group, from demes.DeviceID, all [][]byte) (rest [][]byte) {
	return slices.DeleteFunc(all[:min(len(all), maxDispatchesPerLetter)], func(sealed []byte) bool {
		d, err := decryptDispatch(group, q.facts.ChatID(), from, sealed)
		if err != nil {
			return false
		}
		maySend := !q.roster.IsOut(from) || d.GetFrame().GetOffer() != nil && q.roster.HasLeftFreely(from)
		isValid := q.facts.Now().Wall <= d.GetNotAfterMs() && maySend
		if isValid && len(q.received) < maxReceived {
			q.received = append(q.received, Received{from, d.GetFrame()})
		}
		return true
	})
}
