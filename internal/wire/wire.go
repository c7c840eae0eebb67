// Package wire defines the messages of DeMes, on the network and in the log, with their
// limits. The messages are in demes.proto. The functions here sign, check and read them.
//
// Its one idea: a signature covers a byte string. Signatures and hashes are checked over
// the exact bytes that were received, which are never encoded again. Each kind of signed
// object has its own label, so one kind cannot pass for another
// (spec/wire.md#labels).
//
// The package is pure. It decides nothing about members, order or time.
package wire

import (
	"crypto/ed25519"
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity/signature"
)

// Label is the prefix that tells the kinds of signed objects apart.
type Label string

// The labels of all signed objects.
const (
	LabelEvent      Label = "DeMes 1 event\x00"
	LabelBurst      Label = "DeMes 1 burst\x00"
	LabelRecord     Label = "DeMes 1 record\x00"
	LabelCert       Label = "DeMes 1 device\x00"
	LabelJoinDevice Label = "DeMes 1 join device\x00"
	LabelJoinInvite Label = "DeMes 1 join invite\x00"
	LabelHandover   Label = "DeMes 1 handover\x00"
	LabelStand      Label = "DeMes 1 stand\x00"
	LabelRemoval    Label = "DeMes 1 removal\x00"
	LabelAdmission  Label = "DeMes 1 admission\x00"
	LabelHead       Label = "DeMes 1 head\x00"
	LabelAck        Label = "DeMes 1 ack\x00"
	LabelConfirm    Label = "DeMes 1 confirm\x00"
	LabelLeaf       Label = "DeMes 1 leaf\x00"
	LabelRevocation Label = "DeMes 1 revocation\x00"
	LabelJourney    Label = "DeMes 1 journey\x00"
	LabelRejoin     Label = "DeMes 1 rejoin\x00"
	LabelLetter     Label = "DeMes 1 letter\x00"
	LabelFileLetter Label = "DeMes 1 file letter\x00"
	LabelForward    Label = "DeMes 1 forward\x00"
	LabelServer     Label = "DeMes 1 server proof\x00"
	LabelExcerptKey Label = "DeMes 1 preview key\x00"
	LabelExcerpt    Label = "DeMes 1 preview\x00"
)

// Errors in messages from a peer.
var (
	ErrMalformed = errors.New("malformed")
	// ErrInvalid means that a message is well-formed, but not acceptable here.
	ErrInvalid   = errors.New("it makes no sense here")
	ErrSignature = errors.New("bad signature")
	ErrTooLarge  = errors.New("too large")
	// ErrBusy means that a connected device did not respond in time to a request of the join protocol.
	ErrBusy = errors.New("connected, and no answer in time")
)

// Sign signs body under the label.
func Sign(key ed25519.PrivateKey, label Label, body []byte) []byte {
	return ed25519.Sign(key, append([]byte(label), body...))
}

// Verify checks a signature of an Ed25519 public key over body.
func Verify(public []byte, label Label, body, signature []byte) bool {
	return signed(public, label, body, signature).Valid()
}

func signed(public []byte, label Label, body, of []byte) signature.Signed {
	return signature.Signed{Key: public, Message: append([]byte(label), body...), Signature: of}
}

// Marshal returns the canonical encoding: fields in number order. Protobuf's
// deterministic option guarantees that for messages without maps and unknown fields.
func Marshal(m proto.Message) []byte {
	out, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		panic(fmt.Sprintf("wire: own message does not encode: %v", err)) // only invalid UTF-8 of ours could
	}
	return out
}

// HasField reports whether an encoded message has a field, without decoding it.
func HasField(data []byte, field protowire.Number) bool {
	for {
		number, _, n := protowire.ConsumeField(data)
		if n < 0 || number == field {
			return n >= 0
		}
		data = data[n:]
	}
}

// Unmarshal decodes a message from a peer or from disk. It ignores unknown fields.
func Unmarshal(data []byte, m proto.Message) error { return unmarshal(data, m, false) }

func unmarshal(data []byte, m proto.Message, keepUnknown bool) error {
	if err := (proto.UnmarshalOptions{DiscardUnknown: !keepUnknown, RecursionLimit: 32}).Unmarshal(data, m); err != nil {
		return fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return nil
}

// Bytes32 copies a 32-byte field. ok is false if it has another length.
func Bytes32(b []byte) (out [32]byte, ok bool) {
	if len(b) != 32 {
		return out, false
	}
	copy(out[:], b)
	return out, true
}

// Device reads a device id. It returns the zero id, which no device has, for a malformed
// one.
func Device(b []byte) demes.DeviceID {
	d, _ := Bytes32(b)
	return demes.DeviceID(d)
}

// HashOf reads a hash. It returns the zero hash, which matches nothing, for a malformed
// one.
func HashOf(b []byte) demes.Hash {
	h, _ := Bytes32(b)
	return demes.Hash(h)
}

// PutHead encodes a head.
func PutHead(h demes.Head) *Head {
	return &Head{Line: h.Line, Index: h.Index, Hash: h.Hash[:]}
}

// GetHead decodes a head. It returns the zero head for nil.
func GetHead(h *Head) demes.Head {
	return demes.Head{Line: h.GetLine(), Index: h.GetIndex(), Hash: HashOf(h.GetHash())}
}

// PutMark encodes a mark.
func PutMark(m demes.Mark) *Mark {
	return &Mark{Device: m.Device[:], Seq: m.Seq, Hash: m.Hash[:]}
}

// GetMark decodes a mark.
func GetMark(m *Mark) demes.Mark {
	return demes.Mark{Device: Device(m.GetDevice()), Seq: m.GetSeq(), Hash: HashOf(m.GetHash())}
}
