package mailbox

import (
	"slices"

	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/wire"
)

// A box can have spare relays. Every device reads them, and posts there only what no other relay takes
// (spec/mail.md#spare-relays).

// Spares returns the URLs of the spare relays of the chat's mailbox.
func (bs *Boxes) Spares() []string {
	if b := bs.newest(); b != nil {
		return b.Spares
	}
	return nil
}

// ProvisionalSpares returns the URLs of the spare relays that the chat will have once the given unsettled changes
// have settled.
func (bs *Boxes) ProvisionalSpares(unsettled []feature.Change) []string {
	spares := bs.Spares()
	for _, c := range unsettled {
		if change := bs.relayChoiceIn(c); change != nil {
			spares = wire.SparesOf(change)
		}
	}
	return spares
}

// sparesFor returns the spare relays at which to read and post the letters of a box. One from before the chat had
// spares gets them too, or its letters would block all later ones while the relays fail.
func (bs *Boxes) sparesFor(b *box) []string {
	spares := b.Spares
	if len(spares) == 0 && slices.Equal(b.Relays, bs.Relays()) {
		spares = bs.Spares()
	}
	return slices.DeleteFunc(union(spares, bs.detours()), func(url string) bool { return slices.Contains(b.Relays, url) })
}

// recordRelayChange records since which log index the chat has the relays and the spares of box b, which follows
// last.
func (bs *Boxes) recordRelayChange(last, b *box) {
	if last != nil && !slices.Equal(last.Relays, b.Relays) {
		former := union(last.Relays, last.Spares, bs.stored.FormerRelays)
		bs.stored.RelaysAt, bs.stored.FormerRelays = b.Index, former[:min(len(former), maxFormerRelays)]
	}
	if last != nil && !slices.Equal(last.Spares, b.Spares) {
		bs.stored.SparesAt = b.Index
	}
}

// sparesMark returns what this device's letters say of the spares that it reads: the index of its newest box, or 0
// if that has none.
func (bs *Boxes) sparesMark() uint64 {
	if b := bs.newest(); len(b.Spares) > 0 {
		return b.Index
	}
	return 0
}

// union returns the URLs of all lists, each once.
func union(lists ...[]string) (all []string) {
	for _, url := range slices.Concat(lists...) {
		if !slices.Contains(all, url) {
			all = append(all, url)
		}
	}
	return all
}

// setOnSpares records whether only a spare relay has taken this device's last letter.
func (bs *Boxes) setOnSpares(onSpares bool) {
	bs.stored.OnSpares = onSpares
	bs.signals.markChanged()
}
