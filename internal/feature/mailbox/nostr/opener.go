package nostr

import "github.com/demes-chat/demes/internal/feature/mailbox/nip01"

// An Opener lets a relay read the letters of a box whose secret it has.
type Opener struct{ keys *keys }

// NewOpener returns the Opener of a box.
func NewOpener(secret Secret) Opener { return Opener{newKeys(secret)} }

// Open returns the letter in an event. It returns false if the event is of another box, or only a fragment.
func (o Opener) Open(e *nip01.Event) ([]byte, bool) {
	n := &relayEvent{keys: o.keys, created: e.CreatedAt}
	if e.Author != o.keys.signer.Author || !n.unseal(e.Content) {
		return nil, false
	}
	return n.data, n.Length == n.Label.Size
}
