package runner

import (
	"encoding/binary"
	"fmt"

	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/storekey"
)

// maxIdempotencyKeys is how many idempotency keys a chat retains: a client that retries a request does so within
// its last thousand.
const maxIdempotencyKeys = 1024

// idempotencyPrefix starts the names of the chat's values that hold an idempotency key.
var idempotencyPrefix = storekey.NewChatPrefix("key:", storekey.OfDevice, storekey.KeptOnRejoin)

// idempotencyKeys maps idempotency keys to the messages stored for them, so that a retried request does not send a
// message twice. A key is persisted in the same transaction as its message. Keys form a ring buffer indexed by the
// message's sequence number modulo maxIdempotencyKeys.
type idempotencyKeys struct {
	seqs  map[string]uint64 // by key
	slots map[uint64]string
	fresh []string // not persisted yet
}

// newIdempotencyKeys returns an empty set of idempotency keys.
func newIdempotencyKeys() *idempotencyKeys {
	return &idempotencyKeys{seqs: map[string]uint64{}, slots: map[uint64]string{}}
}

// find returns the sequence number of the message that was stored for an idempotency key. known is false for an
// unknown or empty key.
func (k *idempotencyKeys) find(key string) (seq uint64, known bool) {
	seq, known = k.seqs[key]
	return seq, known && key != ""
}

func (k *idempotencyKeys) put(key string, seq uint64) {
	slot := seq % maxIdempotencyKeys
	if old, taken := k.slots[slot]; taken {
		if k.seqs[old] > seq {
			return
		}
		delete(k.seqs, old)
	}
	k.slots[slot], k.seqs[key] = key, seq
}

// add records the idempotency key of a new message, to be persisted with the next batch.
func (k *idempotencyKeys) add(key string, seq uint64) {
	k.put(key, seq)
	k.fresh = append(k.fresh, key)
}

// addTo adds the idempotency keys that are not persisted yet to a write batch.
func (k *idempotencyKeys) addTo(b *journal.Batch) {
	for _, key := range k.fresh {
		if seq, known := k.seqs[key]; known {
			data := append(binary.BigEndian.AppendUint64(nil, seq), key...)
			b.Put = append(b.Put, journal.Put{Key: idempotencyPrefix.With(fmt.Sprint(seq % maxIdempotencyKeys)), Data: data})
		}
	}
	k.fresh = nil
}

// restore loads the idempotency keys from a chat's persisted state.
func (k *idempotencyKeys) restore(saved *journal.Saved) {
	for name, data := range saved.Values {
		if idempotencyPrefix.Has(name) && len(data) > 8 {
			k.put(string(data[8:]), binary.BigEndian.Uint64(data))
		}
	}
	for _, item := range saved.Outbox {
		if item.Key != "" {
			k.put(item.Key, item.Seq)
		}
	}
}
