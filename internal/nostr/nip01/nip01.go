// Package nip01 implements the parts of the Nostr wire format that mailboxes use: events, filters and messages
// (NIP-01), the relay information document (NIP-11), proof of work (NIP-13) and authentication (NIP-42).
package nip01

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/btcsuite/btcd/btcec/v2"
	"github.com/btcsuite/btcd/btcec/v2/schnorr"
)

// An Event is a signed Nostr event, the unit that a relay stores.
type Event struct {
	ID        string     `json:"id"`
	Author    string     `json:"pubkey"`
	CreatedAt int64      `json:"created_at"`
	Kind      int        `json:"kind"`
	Tags      [][]string `json:"tags"`
	Content   string     `json:"content"`
	Sig       string     `json:"sig"`
}

// A Key signs events.
type Key struct {
	Author  string // the public key, in hex
	private *btcec.PrivateKey
}

// NewKey derives a signing key from 32 uniformly random bytes.
func NewKey(seed []byte) Key {
	private, public := btcec.PrivKeyFromBytes(seed)
	return Key{Author: hex.EncodeToString(schnorr.SerializePubKey(public)), private: private}
}

// NewKeyWithoutTable is like NewKey, but slower. It does not unpack the library's table of the generator.
func NewKeyWithoutTable(seed []byte) Key {
	private := &btcec.PrivateKey{}
	private.Key.SetByteSlice(seed)
	var generator, point btcec.JacobianPoint
	generator.X.SetByteSlice(btcec.Params().Gx.Bytes())
	generator.Y.SetByteSlice(btcec.Params().Gy.Bytes())
	generator.Z.SetInt(1)
	btcec.ScalarMultNonConst(&private.Key, &generator, &point)
	point.ToAffine()
	return Key{Author: hex.EncodeToString(schnorr.SerializePubKey(btcec.NewPublicKey(&point.X, &point.Y))), private: private}
}

// Sign fills in the event's author, id and signature.
func (k Key) Sign(e *Event) {
	e.Author = k.Author
	id := e.hash()
	sig, err := schnorr.Sign(k.private, id)
	if err != nil {
		panic(fmt.Sprintf("sign a note: %v", err)) // only the key zero fails
	}
	e.ID, e.Sig = hex.EncodeToString(id), hex.EncodeToString(sig.Serialize())
}

// Verify reports whether the event's id and BIP-340 signature are valid.
func (e *Event) Verify() bool {
	id := e.hash()
	if e.ID != hex.EncodeToString(id) {
		return false
	}
	author, _ := hex.DecodeString(e.Author) // invalid hex decodes too short, and is rejected below
	raw, _ := hex.DecodeString(e.Sig)
	public, err := schnorr.ParsePubKey(author)
	if err != nil {
		return false
	}
	sig, err := schnorr.ParseSignature(raw)
	return err == nil && sig.Verify(id, public)
}

// hash computes the event's id, the SHA-256 of its serialization.
func (e *Event) hash() []byte {
	sum := sha256.Sum256(e.serialize())
	return sum[:]
}

// serialize returns the NIP-01 serialization of the event. Unlike NIP-01 it escapes U+2028, U+2029 and all control
// characters, which this program's events do not contain.
func (e *Event) serialize() []byte {
	return Encode(0, e.Author, e.CreatedAt, e.Kind, e.Tags, e.Content)
}

// Tag returns the value of the event's first tag with this name, or "" if there is none.
func (e *Event) Tag(name string) string {
	for _, tag := range e.Tags {
		if len(tag) >= 2 && tag[0] == name {
			return tag[1]
		}
	}
	return ""
}

// KindNote is the kind of the events in a mailbox.
const KindNote = 4763

// KindAuth is the kind of the event with which a client authenticates (NIP-42).
const KindAuth = 22242

// Auth returns the signed response to the challenge of the relay at url (NIP-42). now is in Unix seconds.
func (k Key) Auth(url, challenge string, now int64) *Event {
	e := &Event{CreatedAt: now, Kind: KindAuth, Tags: [][]string{{"relay", url}, {"challenge", challenge}}}
	k.Sign(e)
	return e
}

// ExpiresAt returns event tags that request deletion at the given Unix time (NIP-40).
func ExpiresAt(unix int64) [][]string {
	return [][]string{{"expiration", strconv.FormatInt(unix, 10)}}
}

// Expired reports whether the event has an expiration tag at or before now, in Unix seconds.
func (e *Event) Expired(now int64) bool {
	return slices.ContainsFunc(e.Tags, func(tag []string) bool {
		if len(tag) < 2 || tag[0] != "expiration" {
			return false
		}
		at, err := strconv.ParseInt(tag[1], 10, 64)
		return err == nil && at <= now
	})
}

// A Filter selects events in a subscription. Since and Until are inclusive, and zero means unbounded.
type Filter struct {
	Authors []string `json:"authors"`
	Kinds   []int    `json:"kinds"`
	Since   int64    `json:"since,omitempty"`
	Until   int64    `json:"until,omitempty"`
	Limit   int      `json:"limit"`
	Known   []string `json:"known,omitempty"` // the start of each id to leave out; see Limits.Known
	// Ascending selects the oldest events, and has them sent in that order; see Limits.Ascending.
	Ascending bool `json:"ascending,omitempty"`
}

// Matches reports whether e has one of the filter's authors and kinds, and is within its time range.
func (f Filter) Matches(e *Event) bool {
	inTime := e.CreatedAt >= f.Since && (f.Until == 0 || e.CreatedAt <= f.Until)
	return inTime && slices.Contains(f.Kinds, e.Kind) && slices.Contains(f.Authors, e.Author)
}

// Encode marshals values as a JSON array, the form of a Nostr message. It panics if that fails.
func Encode(values ...any) []byte {
	var data bytes.Buffer
	encoder := json.NewEncoder(&data)
	encoder.SetEscapeHTML(false) // an event's id covers "<" and "&" as they are
	if err := encoder.Encode(values); err != nil {
		panic(fmt.Sprintf("encode a message: %v", err))
	}
	return bytes.TrimSuffix(data.Bytes(), []byte("\n"))
}

// A Message is a JSON array whose first value names its type.
type Message []json.RawMessage

// Decode parses a Nostr message. It returns nil if data is not a JSON array.
func Decode(data []byte) Message {
	var m Message
	if json.Unmarshal(data, &m) != nil {
		return nil
	}
	return m
}

// Get unmarshals element i of the message into v, and reports whether the element exists and has v's type.
func (m Message) Get(i int, v any) bool {
	return i < len(m) && json.Unmarshal(m[i], v) == nil
}

// Text returns element i of the message, or "" if it is missing or not a string.
func (m Message) Text(i int) (s string) {
	m.Get(i, &s)
	return s
}

// Info is the part of a relay's NIP-11 information document that concerns mailboxes.
type Info struct {
	Limits Limits `json:"limitation"`
	NIPs   []any  `json:"supported_nips,omitempty"` // numbers, but some relays list strings
}

// LacksExpiry reports whether the relay lists the NIPs that it supports, and NIP-40 is not among them.
func (i Info) LacksExpiry() bool {
	return len(i.NIPs) > 0 && !slices.ContainsFunc(i.NIPs, func(nip any) bool { return fmt.Sprint(nip) == "40" })
}

// Limits are the restrictions that a relay advertises. Zero means unspecified.
type Limits struct {
	MessageLength    int   `json:"max_message_length,omitempty"`
	ContentLength    int   `json:"max_content_length,omitempty"`
	Subscriptions    int   `json:"max_subscriptions,omitempty"`
	Page             int   `json:"max_limit,omitempty"`
	Oldest           int64 `json:"created_at_lower_limit,omitempty"` // in seconds before now
	Known            int   `json:"max_known,omitempty"`              // how many ids a filter's Known may have; an extension of DeMes's server
	Ascending        bool  `json:"ascending,omitempty"`              // a filter may be Ascending; another one
	Reads            bool  `json:"reads,omitempty"`                  // it takes READ; another one
	ProofOfWork      int   `json:"min_pow_difficulty,omitempty"`
	AuthRequired     bool  `json:"auth_required,omitempty"`
	PaymentRequired  bool  `json:"payment_required,omitempty"`
	RestrictedWrites bool  `json:"restricted_writes,omitempty"`
}
