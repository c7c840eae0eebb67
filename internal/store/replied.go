package store

import (
	"encoding/binary"
	"sync"
	"sync/atomic"

	"github.com/demes-chat/demes"
)

// repliedBits is log2 of the filter's size in bits (64 KB). With 100,000 messages that have replies, the false
// positive rate is one in six.
const repliedBits = 19

// repliedBlockSize is how many consecutive events of an author are loaded into the filter at a time.
const repliedBlockSize = 256

// repliedBlock identifies such events.
type repliedBlock struct {
	chat  demes.ChatID
	first demes.EventID
}

// repliedBlockOf returns the block that contains a message.
func repliedBlockOf(chat demes.ChatID, id demes.EventID) repliedBlock {
	id.Seq -= id.Seq % repliedBlockSize
	return repliedBlock{chat, id}
}

// replyFilter is a Bloom filter of the messages that have or had replies. Replies are looked up for every
// displayed message, and each query would force the deferred statements (deferred.go) to run before they can be
// cancelled. The replies of earlier runs are loaded on demand, a block at a time, so that a start does not read them
// all. It is safe for concurrent use.
type replyFilter struct {
	any    atomic.Bool // the profile has or had a reply
	loaded sync.Map    // repliedBlock to its chat's row number
	words  [1 << repliedBits / 64]atomic.Uint64
}

// bit returns the Bloom filter bit that a message hashes to, as a word and a mask.
func (r *replyFilter) bit(chat int64, id demes.EventID) (word *atomic.Uint64, mask uint64) {
	const golden = 0x9e3779b97f4a7c15 // spreads consecutive numbers
	at := (binary.LittleEndian.Uint64(id.Device[:]) + uint64(chat)<<40 + id.Seq) * golden >> (64 - repliedBits)
	return &r.words[at/64], 1 << (at % 64)
}

// add inserts the message target into the Bloom filter of messages that have replies. chat is the chat's row id.
func (r *replyFilter) add(chat int64, target demes.EventID) {
	word, mask := r.bit(chat, target)
	word.Or(mask)
	r.any.Store(true)
}

// mayHave reports whether a message may have replies. False positives are possible, false negatives are not.
func (r *replyFilter) mayHave(chat demes.ChatID, id demes.EventID) bool {
	stored, _ := r.loaded.Load(repliedBlockOf(chat, id))
	number, known := stored.(int64)
	if !known {
		return r.any.Load()
	}
	word, mask := r.bit(number, id)
	return word.Load()&mask != 0
}
