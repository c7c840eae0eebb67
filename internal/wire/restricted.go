package wire

import (
	"bytes"
	"slices"
)

// restrictedPrefix marks a restricted payload (spec/members.md#restricted-payloads). It is the header of an MLS
// PrivateMessage in epoch 0 of a group without an id, so to any other reader it is a message whose keys are missing.
var restrictedPrefix = []byte{0, 1, 0, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}

// PutRestricted encodes a restricted payload.
func PutRestricted(r *Restricted) []byte { return slices.Concat(restrictedPrefix, Marshal(r)) }

// IsRestricted reports whether a content's payload is a restricted one.
func IsRestricted(payload []byte) bool { return bytes.HasPrefix(payload, restrictedPrefix) }

// ReadRestricted decodes a payload for which IsRestricted holds.
func ReadRestricted(payload []byte) (*Restricted, error) {
	r := &Restricted{}
	if err := Unmarshal(payload[len(restrictedPrefix):], r); err != nil {
		return nil, err
	}
	return r, nil
}
