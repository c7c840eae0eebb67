package nostr

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

// A relay event's content is the base64 of a random nonce and an AES-256-GCM ciphertext, whose additional data is
// created_at as eight bytes. The plaintext is a header, a fragment of the letter, and zeros. Numbers are
// big-endian.
const (
	paddingStep  = 1 << 10  // contents are padded to a multiple of this, before base64
	maxEventSize = 40 << 10 // with base64 and JSON, this stays below the 64 KiB that strfry accepts
	// eventOverhead is the nonce, the header and GCM's tag.
	eventOverhead = 12 + headerSize + 16
	headerSize    = 16 + 8 + 8 + 4 + 4 + 4
)

// A Secret is a mailbox's shared secret. It derives one AES-256-GCM key, and one Nostr key with which all its
// holders sign.
type Secret [32]byte

// keys are the signing and encryption keys derived from a Secret.
type keys struct {
	secret Secret
	signer nip01.Key
	aead   cipher.AEAD
}

func newKeys(secret Secret) *keys {
	derive := func(label string) []byte { return must(hkdf.Key(sha256.New, secret[:], nil, label, 32)) }
	block := must(aes.NewCipher(derive("demes mail 1 seal")))
	return &keys{secret, newSigner(derive("demes mail 1 sign")), must(cipher.NewGCMWithRandomNonce(block))}
}

// keysWithoutTable is about how many keys one chat needs to read its mailbox.
const keysWithoutTable = 32

var derivedKeys atomic.Int64

// newSigner derives the first keys of a process without the table, which a browser needs 0.1 s or more to unpack.
func newSigner(seed []byte) nip01.Key {
	if derivedKeys.Add(1) > keysWithoutTable {
		return nip01.NewKey(seed)
	}
	return nip01.NewKeyWithoutTable(seed)
}

// randomKeys returns ephemeral keys, whose author has no events yet.
func randomKeys() *keys {
	var secret Secret
	rand.Read(secret[:])
	return newKeys(secret)
}

// must returns v, and panics if err is not nil. It is for calls that fail only on arguments of a wrong size.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// A label identifies a letter. Every fragment of the letter carries it.
type label struct {
	ID      [16]byte // a hash of the rest and the body, so that no other letter can take its place
	Salt    [8]byte  // distinguishes letters with equal contents
	Written int64    // by the sender's clock, in nanoseconds; only for sorting
	Size    uint32
}

func newLabel(body []byte, written int64) label {
	l := label{Written: written, Size: uint32(len(body))}
	rand.Read(l.Salt[:])
	l.ID = l.hash(body)
	return l
}

func (l label) hash(body []byte) [16]byte {
	h := sha256.New()
	h.Write(binary.BigEndian.AppendUint64(l.Salt[:], uint64(l.Written)))
	h.Write(body)
	return [16]byte(h.Sum(nil))
}

// A header gives the letter and the byte range that a fragment contains. Relays with different limits get
// different fragments, which can still be combined.
type header struct {
	Label          label
	Offset, Length uint32
}

// A relayEvent is a decrypted Nostr event from a holder of the secret. It carries one fragment of a letter, unless
// it is foreign.
type relayEvent struct {
	header
	keys    *keys
	created int64    // by the relay's clock, in seconds
	id      [12]byte // unique id: the nonce
	ref     string   // the start of its Nostr id
	data    []byte
	foreign bool // it is signed with the secret's key, but contains no fragment of a letter
}

// cost returns the approximate memory use of n, in bytes.
func (n *relayEvent) cost() int { return len(n.data) + paddingStep }

// seal pads, encrypts and signs one fragment of a message, and returns it as a Nostr event.
//
// The label identifies the message, and the offset is the fragment's position in it. The event has the timestamp
// "created" (Unix seconds), and expires after the duration "keep".
func (k *keys) seal(l label, offset int, piece []byte, created int64, keep time.Duration) *nip01.Event {
	size := (len(piece) + eventOverhead + paddingStep - 1) / paddingStep * paddingStep
	plain := make([]byte, size-k.aead.Overhead())
	must(binary.Encode(plain, binary.BigEndian, header{l, uint32(offset), uint32(len(piece))}))
	copy(plain[headerSize:], piece)
	sealed := k.aead.Seal(nil, nil, plain, binary.BigEndian.AppendUint64(nil, uint64(created)))
	e := &nip01.Event{
		CreatedAt: created, Kind: Kind, Tags: nip01.ExpiresAt(created + seconds(keep)),
		Content: base64.StdEncoding.EncodeToString(sealed),
	}
	k.signer.Sign(e)
	return e
}

// open authenticates and decrypts a Nostr event. It returns nil if the event is forged, and an empty placeholder
// if the event is validly signed but cannot be decrypted.
func (k *keys) open(e *nip01.Event) *relayEvent {
	n := &relayEvent{keys: k, created: e.CreatedAt, ref: e.ID[:min(len(e.ID), knownDigits)]}
	// Successful AEAD decryption authenticates the event, so the slower signature check runs only if decryption fails.
	if n.unseal(e.Content) {
		return n
	}
	if e.Author != k.signer.Author || !e.Verify() {
		return nil
	}
	// The placeholder lets pagination still count the event.
	return &relayEvent{keys: k, created: e.CreatedAt, id: [12]byte([]byte(e.ID)), foreign: true}
}

func (n *relayEvent) unseal(content string) bool {
	sealed, err := base64.StdEncoding.DecodeString(content)
	if err != nil || len(sealed) < eventOverhead || len(sealed) > maxEventSize {
		return false
	}
	plain, err := n.keys.aead.Open(nil, nil, sealed, binary.BigEndian.AppendUint64(nil, uint64(n.created)))
	if err != nil {
		return false
	}
	must(binary.Decode(plain, binary.BigEndian, &n.header))
	rest := plain[headerSize:]
	if n.Label.Size > MaxLetter || int64(n.Length) > int64(len(rest)) || int64(n.Offset)+int64(n.Length) > int64(n.Label.Size) {
		return false
	}
	n.id, n.data = [12]byte(sealed), slices.Clone(rest[:n.Length])
	return true
}

func seconds(d time.Duration) int64 { return int64(d / time.Second) }
