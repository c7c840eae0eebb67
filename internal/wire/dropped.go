package wire

import "github.com/demes-chat/demes"

// The payload of a content that is deleted or expired can be dropped. The signed body has its hash, so the event
// still proves its place (spec/wire.md#dropped-payloads).

// ReadEventAllowDropped reads an event without checking its signature, and accepts it even if its payload was
// dropped after deletion or expiry.
func ReadEventAllowDropped(e *Event) (*demes.Event, error) { return readEvent(e, mayBeDropped) }

// IsDropped reports whether an event lacks the payload that its author has signed.
func IsDropped(e *demes.Event) bool {
	if len(e.Payload) > 0 || !e.Kind.HasContent() {
		return false
	}
	body := &EventBody{}
	return Unmarshal(e.Body, body) == nil && HashOf(body.GetPayloadHash()) != demes.Sum()
}
