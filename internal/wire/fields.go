package wire

import "google.golang.org/protobuf/encoding/protowire"

// These read fields of the first release that the messages no longer have.

// FieldsIn returns the encoded values of a field in a message, up to where that is malformed.
func FieldsIn(raw []byte, field protowire.Number, kind protowire.Type) (values [][]byte) {
	for {
		number, is, size := protowire.ConsumeField(raw)
		if size < 0 {
			return values
		}
		if _, _, tag := protowire.ConsumeTag(raw); number == field && is == kind {
			values = append(values, raw[tag:size])
		}
		raw = raw[size:]
	}
}

// MessageIn returns the first message in a field; nil if there is none.
func MessageIn(raw []byte, field protowire.Number) (message []byte) {
	if values := FieldsIn(raw, field, protowire.BytesType); len(values) > 0 {
		message, _ = protowire.ConsumeBytes(values[0])
	}
	return message
}
