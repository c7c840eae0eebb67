// Package demes holds the nouns of DeMes, private group chat that its own
// members host: identifiers, events, members, chats and the errors that users
// see. It is the glossary; every other package speaks in these words.
//
// The one idea behind them: every device writes its own signed, numbered log
// per chat, a small council puts those events in one order, and the member who
// stands best in the network hosts. spec/README.md is the normative text.
//
// The types named View are what a user is shown. Their JSON form is the local API's contract.
//
// The package does no I/O, keeps no state and knows no other package.
package demes

import (
	"bytes"
	"crypto/sha256"
	"encoding/base32"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// DeviceID is the Ed25519 public key of a running node; it is also its network
// address (the libp2p peer id is derived from it).
type DeviceID [32]byte

// AccountID is the Ed25519 public key of a person.
type AccountID [32]byte

// ChatID is the hash of a chat's found event.
type ChatID [32]byte

// Hash is a SHA-256 digest.
type Hash [32]byte

// EventID names one event for ever: the device that wrote it and its number in
// that device's log of the chat, counted from 1.
type EventID struct {
	Device DeviceID
	Seq    uint64
}

// Head is a point in the settled log: everything up to and including Index has
// been consumed in Line, and Hash is the running hash there.
// Heads are comparable within a line (spec/log.md#heads).
type Head struct {
	Line  uint64
	Index uint64
	Hash  Hash
}

// Now is an instant as the shell hands it to the pure packages. Timers use
// Mono, which never jumps; Wall is only ever shown or stamped.
type Now struct {
	Mono int64 // milliseconds since an arbitrary origin, non-decreasing
	Wall int64 // Unix time in milliseconds
}

var textEncoding = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

// ErrMalformedID says that a text is not the form of an identifier.
var ErrMalformedID = errors.New("malformed identifier")

func (d DeviceID) String() string  { return idText(d) }
func (a AccountID) String() string { return idText(a) }
func (c ChatID) String() string    { return idText(c) }
func (h Hash) String() string      { return hex.EncodeToString(h[:]) }

func idText(id [32]byte) string {
	var text [52]byte
	textEncoding.Encode(text[:], id[:])
	return string(text[:])
}

// String gives the form used by the local API: device/seq.
func (id EventID) String() string { return id.Device.String() + "/" + strconv.FormatUint(id.Seq, 10) }

// Short is the first eight characters of the identifier, for logs and traces.
func (d DeviceID) Short() string { return d.String()[:8] }

// Short is the first eight characters of the identifier, for logs and traces.
func (c ChatID) Short() string { return c.String()[:8] }

// IsZero reports whether the identifier names nobody.
func (d DeviceID) IsZero() bool { return d == DeviceID{} }

// IsZero reports whether the identifier names no chat.
func (c ChatID) IsZero() bool { return c == ChatID{} }

// Compare orders devices by their bytes.
func (d DeviceID) Compare(other DeviceID) int { return bytes.Compare(d[:], other[:]) }

// SortedDevices returns the keys of a map in order.
func SortedDevices[V any](m map[DeviceID]V) []DeviceID {
	out := make([]DeviceID, 0, len(m))
	for d := range m {
		out = append(out, d)
	}
	slices.SortFunc(out, DeviceID.Compare)
	return out
}

// Compare orders events by device, then by seq.
func (id EventID) Compare(other EventID) int {
	if c := id.Device.Compare(other.Device); c != 0 {
		return c
	}
	switch {
	case id.Seq < other.Seq:
		return -1
	case id.Seq > other.Seq:
		return 1
	}
	return 0
}

func parse32(text string) (out [32]byte, err error) {
	raw, err := textEncoding.DecodeString(strings.ToLower(text))
	if err != nil || len(raw) != len(out) {
		return out, ErrMalformedID
	}
	copy(out[:], raw)
	return out, nil
}

// ParseDeviceID reads the text form of a device id.
func ParseDeviceID(text string) (DeviceID, error) {
	raw, err := parse32(text)
	return DeviceID(raw), err
}

// ParseAccountID reads the text form of an account id.
func ParseAccountID(text string) (AccountID, error) {
	raw, err := parse32(text)
	return AccountID(raw), err
}

// ParseChatID reads the text form of a chat id.
func ParseChatID(text string) (ChatID, error) {
	raw, err := parse32(text)
	return ChatID(raw), err
}

// ParseHash reads the text form of a hash.
func ParseHash(text string) (out Hash, err error) {
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != len(out) {
		return out, ErrMalformedID
	}
	return Hash(raw), nil
}

// ParseEventID reads device/seq.
func ParseEventID(text string) (EventID, error) {
	device, seq, ok := strings.Cut(text, "/")
	if !ok {
		return EventID{}, ErrMalformedID
	}
	id, err := ParseDeviceID(device)
	if err != nil {
		return EventID{}, err
	}
	n, err := strconv.ParseUint(seq, 10, 64)
	if err != nil || n == 0 {
		return EventID{}, ErrMalformedID
	}
	return EventID{Device: id, Seq: n}, nil
}

// Sum is the SHA-256 digest of the parts, one after the other. Callers use
// parts of fixed size, so that no two inputs run together.
func Sum(parts ...[]byte) Hash {
	h := sha256.New()
	for _, p := range parts {
		h.Write(p)
	}
	return Hash(h.Sum(make([]byte, 0, sha256.Size)))
}

// MarshalText implements encoding.TextMarshaler.
func (d DeviceID) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *DeviceID) UnmarshalText(text []byte) (err error) {
	*d, err = ParseDeviceID(string(text))
	return err
}

// String gives line:index:hash, the hash cut to eight digits.
func (h Head) String() string {
	return fmt.Sprintf("%d:%d:%s", h.Line, h.Index, h.Hash.String()[:8])
}

// Kind says what an event does. Unknown kinds are consumed void
// (spec/wire.md#kinds).
type Kind uint32

// The kinds of events. Found to Approval decide membership and rights and are
// readable by every member; the payloads of Message and Amend are sealed.
const (
	KindFound    Kind = 1
	KindStart    Kind = 2
	KindCommit   Kind = 3
	KindLeave    Kind = 4
	KindInvite   Kind = 5
	KindRevoke   Kind = 6
	KindRole     Kind = 7
	KindProfile  Kind = 8
	KindSettings Kind = 9
	KindKeeper   Kind = 10
	KindHistory  Kind = 11
	KindApproval Kind = 12
	KindMessage  Kind = 16
	KindAmend    Kind = 17
)

// Decides reports whether events of the kind decide membership or rights.
func (k Kind) Decides() bool { return k >= KindFound && k <= KindApproval }

// HasContent reports whether events of the kind have a sealed payload.
func (k Kind) HasContent() bool { return k == KindMessage || k == KindAmend }

var kindNames = map[Kind]string{
	KindFound: "found", KindStart: "start", KindCommit: "commit", KindLeave: "leave",
	KindInvite: "invite", KindRevoke: "revoke", KindRole: "role", KindProfile: "profile", KindSettings: "settings", KindKeeper: "keeper",
	KindHistory: "history", KindApproval: "approval", KindMessage: "message", KindAmend: "amend",
}

func (k Kind) String() string {
	if name, ok := kindNames[k]; ok {
		return name
	}
	return "unknown"
}

// Limits of what one event may carry, in bytes (spec/wire.md#limits).
const (
	MaxText               = 16 << 10   // a message's text, UTF-8
	MaxMessagePayload     = 20 << 10   // a message's payload: text, salt and framing
	MaxCommitPayload      = 1 << 20    // a commit's payload: join requests and MLS bytes
	MaxLargeCommitPayload = 1740 << 10 // the same in a chat that may have more than 256 devices
	MaxOtherPayload       = 8 << 10    // the payload of every other kind
	MaxEventBody          = 24 << 10   // the signed part: grows with the devices named in After
	MaxEventSignature     = 160        // 64, and three hashes if eight events share it: more would cost more bytes than they save time
	MaxName               = 64         // a display name, in characters
	MaxTitle              = 100        // a chat's title, in characters
	MaxFileName           = 200        // a file's name, in characters
	MaxFileType           = 100        // a file's media type
	MaxFiles              = 10         // the files of one message: a grid that people still look at
)

// Mark says how much of one device's log is meant: everything up to Seq, whose
// event has this Hash.
type Mark struct {
	Device DeviceID
	Seq    uint64
	Hash   Hash
}

// Event is one signed entry of one device's log in one chat, decoded. Body is
// exactly what was signed; the other fields were read from it and are never
// encoded again (spec/wire.md#event).
type Event struct {
	ID        EventID
	Chat      ChatID
	Kind      Kind
	Prev      Hash   // hash of the device's previous event here; zero for the first
	After     []Mark // per other device, the last unsettled seq its author was shown, unless an earlier event names it
	Seen      Head   // the author's head
	Lamport   uint64 // above all that the author had seen
	SentAt    int64  // Unix milliseconds; shown, never used for order
	Hash      Hash   // of Body
	Content   Hash   // content_commit; zero for kinds that are clear
	Body      []byte
	Signature []byte
	Payload   []byte // may be nil once erased; its hash stands in Body
	Plain     []byte // what a sealed payload says, once it was opened here; never sent
	// ExpiresMs is the log time, Unix ms, at which Plain is deleted; 0: never.
	ExpiresMs int64
}

// Before is the provisional order: lamport, then device, then seq
// (spec/log.md#provisional-order).
func (e *Event) Before(other *Event) bool {
	if e.Lamport != other.Lamport {
		return e.Lamport < other.Lamport
	}
	return e.ID.Compare(other.ID) < 0
}

// Size is what the event costs in memory and on the wire, in bytes. The signature is left out,
// because an author counts its event before it signs it.
func (e *Event) Size() int { return len(e.Body) + len(e.Payload) }
