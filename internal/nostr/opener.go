package nostr

import (
	"slices"
	"sync"

	"github.com/demes-chat/demes/internal/nostr/nip01"
)

// An Opener lets a relay read the letters of a box whose secret it has.
type Opener struct{ keys *keys }

// NewOpener returns the Opener of a box.
func NewOpener(secret Secret) Opener { return Opener{newKeys(secret)} }

// Fragments buffers the incomplete letters of any number of Openers, up to maxPartialBytes. It is safe for concurrent use.
type Fragments struct {
	mu      sync.Mutex
	partial reassembler
}

// Open returns the letter that an event completes. It returns false if the event is of another box, or if it has
// buffered a fragment.
func (o Opener) Open(e *nip01.Event, buffer *Fragments) ([]byte, bool) {
	n := &relayEvent{keys: o.keys, created: e.CreatedAt}
	if e.Author != o.keys.signer.Author || !n.unseal(e.Content) {
		return nil, false
	}
	buffer.mu.Lock()
	defer buffer.mu.Unlock()
	letter, isWhole := assemble(n.Label, append(slices.Clone(buffer.partial.pieces(n.letterKey())), n))
	if !isWhole {
		buffer.partial.add(n)
		return nil, false
	}
	buffer.partial.remove(n.letterKey())
	return letter, true
}
