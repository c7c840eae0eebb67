package wire

import (
	"crypto/ed25519"
	"fmt"

	"github.com/demes-chat/demes"
)

// ackLabel returns the label under which a head is signed. An unsettled head has its own, so that it cannot
// pass for a settled one.
func ackLabel(body *HeadBody) Label {
	if body.GetUnsettled() > 0 {
		return LabelAck
	}
	return LabelHead
}

// SealAck signs a head that this device has settled or appended (spec/log.md#proofs).
func SealAck(key ed25519.PrivateKey, body *HeadBody) *SignedHead {
	raw := Marshal(body)
	return &SignedHead{Body: raw, Device: key.Public().(ed25519.PublicKey), Signature: Sign(key, ackLabel(body), raw)}
}

// MaxHeadBody bounds the body of an ack, in bytes.
const MaxHeadBody = 256

// OpenAck verifies a result of SealAck or SealHead for a chat, and returns its body.
func (ch Checker) OpenAck(m *SignedHead, chat demes.ChatID) (*HeadBody, error) {
	body := &HeadBody{}
	if len(m.GetBody()) > MaxHeadBody {
		return nil, fmt.Errorf("ack: %w", ErrTooLarge)
	}
	if err := Unmarshal(m.GetBody(), body); err != nil {
		return nil, err
	}
	if body.GetUnsettled() > body.GetHead().GetIndex() {
		return nil, fmt.Errorf("ack: %w", ErrMalformed)
	}
	isOfChat := demes.ChatID(HashOf(body.GetChat())) == chat
	if !isOfChat || !ch.verify(m.GetDevice(), ackLabel(body), m.GetBody(), m.GetSignature()) {
		return nil, fmt.Errorf("ack: %w", ErrSignature)
	}
	return body, nil
}

// HostRecordIn returns the term and the voters that a host record names, without verifying it. For nil or another kind
// of record, there are no voters.
func HostRecordIn(r *Record) (term uint64, voters []demes.DeviceID) {
	if r == nil {
		return 0, nil
	}
	body := &RecordBody{}
	if Unmarshal(r.GetBody(), body) != nil {
		return 0, nil
	}
	for _, d := range body.GetHost().GetCouncil() {
		voters = append(voters, Device(d))
	}
	return body.GetTerm(), voters
}

// IsResigned reports whether a host record is signed by another device than its author. r may be nil.
func IsResigned(r *Record) bool {
	if r == nil {
		return false
	}
	body := &RecordBody{}
	_ = Unmarshal(r.GetBody(), body) // the ledger ignores a malformed record
	author := body.GetHost().GetAuthor()
	return len(author) > 0 && Device(author) != Device(r.GetDevice())
}

// EntryHash returns the hash with which an entry goes into its head (spec/log.md#heads).
func EntryHash(entry *SettledEntry) demes.Hash {
	switch what := entry.GetWhat().(type) {
	case *SettledEntry_Event:
		return demes.Sum(what.Event.GetBody())
	case *SettledEntry_Record:
		return RecordHash(what.Record)
	}
	return HashOf(entry.GetHeld().GetHash())
}
