// Package dispatch sends frames in letters, each encrypted to one device (spec/members.md#dispatches). Like a frame
// on a link, a dispatch may be lost or arrive twice, so handling it must be idempotent.
package dispatch

import (
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

const (
	// maxDispatchesPerLetter bounds the trial decryptions that one letter costs each reader.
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
	stored *Stored
	owner  Owner

	queued   map[string]queuedDispatch // by topicKey
	received []Received
}

// Stored is the part of a Queue that its owner persists, as JSON.
type Stored struct {
	Dispatched Records `json:",omitempty"`
}

// Records describes posted dispatches, by topicKey.
type Records map[string]dispatchRecord

// Owner has the callbacks of the mailbox that posts a Queue's frames.
type Owner struct {
	Persist    func()                    // Stored has changed
	Reschedule func()                    // DueAt may have changed
	IsCutOff   func(demes.DeviceID) bool // whether a device is not known to read the relays in use
}

// NewQueue returns an empty queue that records its posts in stored.
func NewQueue(facts *session.Facts, roster *session.Roster, stored *Stored, owner Owner) *Queue {
	return &Queue{facts: facts, roster: roster, stored: stored, owner: owner, queued: map[string]queuedDispatch{}}
}

type queuedDispatch struct {
	Dispatch
	dueAt int64 // Mono ms
}

// dispatchRecord is what this device persists of the last version that it posted on a topic.
type dispatchRecord struct {
	To      demes.DeviceID
	Version demes.Hash
	Key     demes.Hash // hash of the key that it was encrypted to; zero: the relays may have lost it
	Until   int64      // Unix ms when it expires; 0: the recipient has this version
}

func topicKey(to demes.DeviceID, topic string) string { return to.String() + " " + topic }

// Send queues a frame for delivery to one device through the store-and-forward relays. It is idempotent. The queue
// is not persisted, so the caller must send the frame again after a restart if it is still needed.
func (q *Queue) Send(d Dispatch) {
	key := topicKey(d.To, d.Topic)
	if old, queued := q.queued[key]; queued && old.Version == d.Version {
		return
	}
	q.queued[key] = queuedDispatch{d, q.facts.Now().Mono + d.Delay}
	q.owner.Reschedule()
}

// Withdraw stops mailing the frame that Send has queued for a device on a topic. A copy at the relays stays there.
func (q *Queue) Withdraw(to demes.DeviceID, topic string) {
	key := topicKey(to, topic)
	delete(q.queued, key)
	if _, posted := q.stored.Dispatched[key]; posted {
		delete(q.stored.Dispatched, key)
		q.owner.Persist()
	}
	q.owner.Reschedule()
}

// MarkDelivered records that a device already has a frame, so that it need not be sent through the
// store-and-forward relays. The topic and version identify the frame.
func (q *Queue) MarkDelivered(to demes.DeviceID, topic string, version demes.Hash) {
	q.recordDispatch(topicKey(to, topic), dispatchRecord{To: to, Version: version})
	q.owner.Reschedule()
}

// IsPosted reports whether a frame queued by Send has reached a store-and-forward relay and has not expired. The
// recipient and topic identify the frame.
func (q *Queue) IsPosted(to demes.DeviceID, topic string) bool {
	key := topicKey(to, topic)
	d, queued := q.queued[key]
	record := q.stored.Dispatched[key]
	isCurrent := queued && record.Version == d.Version && q.facts.Now().Wall < record.Until
	return isCurrent && !q.needsPosting(key) && !q.owner.IsCutOff(to)
}

// DrainReceived returns the frames that were mailed to this device since the last call.
func (q *Queue) DrainReceived() []Received {
	received := q.received
	q.received = nil
	return received
}

func (q *Queue) recordDispatch(key string, record dispatchRecord) {
	if q.stored.Dispatched == nil {
		q.stored.Dispatched = Records{}
	}
	if q.stored.Dispatched[key] != record {
		q.stored.Dispatched[key] = record
		q.owner.Persist()
	}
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
func (q *Queue) needsPosting(key string) bool {
	d := q.queued[key]
	_, leafKey, ok := q.leafOf(d.To)
	record, posted := q.stored.Dispatched[key]
	if !posted || record.Version != d.Version {
		return ok
	}
	// An unexpired frame is posted again if its recipient has replaced its key or the relays may have lost it.
	return ok && q.facts.Now().Wall < record.Until && record.Key != leafKey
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
// relays. It also returns a record of each, to persist once a relay has accepted the post.
func (q *Queue) Seal(maxBytes int) (sealed [][]byte, records Records) {
	records = Records{}
	size := 0
	for _, key := range slices.Sorted(maps.Keys(q.queued)) {
		if len(sealed) == maxDispatchesPerLetter || size > maxBytes {
			break
		}
		if !q.needsPosting(key) {
			continue
		}
		d := q.queued[key]
		leaf, leafKey, _ := q.leafOf(d.To) // needsPosting has found it
		record := dispatchRecord{To: d.To, Version: d.Version, Key: leafKey, Until: q.facts.Now().Wall + d.TTL}
		if old, posted := q.stored.Dispatched[key]; posted && old.Version == d.Version {
			record.Until = old.Until
		}
		records[key] = record // also if the key is invalid: a retry would fail too
		one, err := encryptDispatch(q.facts.State().Group, leaf, q.facts.ChatID(), q.facts.Self(), &wire.Dispatch{Frame: d.Frame, NotAfterMs: record.Until})
		if err == nil {
			sealed = append(sealed, one)
			size += len(one)
		}
	}
	return sealed, records
}

// Posted records that a relay has accepted the given dispatches (frames for a single device). It also
// deletes obsolete records of earlier dispatches.
func (q *Queue) Posted(records Records) {
	for key, record := range records {
		if _, queued := q.queued[key]; queued {
			q.recordDispatch(key, record)
		}
	}
	maps.DeleteFunc(q.stored.Dispatched, func(key string, record dispatchRecord) bool {
		_, queued := q.queued[key]
		isAbandoned := !queued && record.Until != 0 && record.Until < q.facts.Now().Wall
		return isAbandoned || !q.facts.State().IsMember(record.To)
	})
	q.owner.Reschedule()
}

// Repost schedules a retransmission of the unexpired frames, because the relays may have lost them.
func (q *Queue) Repost() {
	for key, record := range q.stored.Dispatched {
		record.Key = demes.Hash{}
		q.recordDispatch(key, record)
	}
	q.owner.Reschedule()
}

// Renew is like Repost for a device that has asked for what it missed. Its lasting frames are posted even if they have
// expired, as long as their senders queue them.
func (q *Queue) Renew(to demes.DeviceID) {
	maps.DeleteFunc(q.stored.Dispatched, func(key string, record dispatchRecord) bool {
		d, queued := q.queued[key]
		isFleeting := queued && d.TTL < minLastingTTL
		return record.To == to && record.Until != 0 && !isFleeting
	})
	q.owner.Persist()
	q.Repost()
}

// Open decrypts those of a letter's dispatches that are for this device, and queues them for DrainReceived. It
// returns the others.
func (q *Queue) Open(group *mls.Group, from demes.DeviceID, all [][]byte) (rest [][]byte) {
	return slices.DeleteFunc(all[:min(len(all), maxDispatchesPerLetter)], func(sealed []byte) bool {
		d, err := decryptDispatch(group, q.facts.ChatID(), from, sealed)
		if err != nil {
			return false
		}
		isValid := q.facts.Now().Wall <= d.GetNotAfterMs() && !q.roster.IsOut(from)
		if isValid && len(q.received) < maxReceived {
			q.received = append(q.received, Received{from, d.GetFrame()})
		}
		return true
	})
}
