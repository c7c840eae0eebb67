package mailbox

import (
	"slices"

	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// A box can have spare relays. Every device reads them, and posts there only what no other relay takes
// (spec/members.md#spare-relays). This file also tracks which members are known to read where this device posts.

// Spares returns the URLs of the spare relays of the chat's mailbox.
func (m *Mailbox) Spares() []string {
	if b := m.stored.newest(); b != nil {
		return b.Spares
	}
	return nil
}

// ProvisionalSpares returns the URLs of the spare relays that the chat will have once the given unsettled changes
// have settled.
func (m *Mailbox) ProvisionalSpares(unsettled []feature.Change) []string {
	spares := m.Spares()
	for _, c := range unsettled {
		if change := m.relayChoiceIn(c); change != nil {
			spares = wire.SparesOf(change)
		}
	}
	return spares
}

// sparesFor returns the spare relays at which to read and post the letters of a box. One from before the chat had
// spares gets them too, or its letters would block all later ones while the relays fail.
func (m *Mailbox) sparesFor(b *box) []string {
	spares := b.Spares
	if len(spares) == 0 && slices.Equal(b.Relays, m.Relays()) {
		spares = m.Spares()
	}
	return slices.DeleteFunc(union(spares, m.detours()), func(url string) bool { return slices.Contains(b.Relays, url) })
}

// recordRelayChange records since which log index the chat has the relays and the spares of box b, which follows
// last.
func (k *storedState) recordRelayChange(last, b *box) {
	if last != nil && !slices.Equal(last.Relays, b.Relays) {
		former := union(last.Relays, last.Spares, k.FormerRelays)
		k.RelaysAt, k.FormerRelays = b.Index, former[:min(len(former), maxFormerRelays)]
	}
	if last != nil && !slices.Equal(last.Spares, b.Spares) {
		k.SparesAt = b.Index
	}
}

// sparesMark returns what this device's letters say of the spares that it reads: the index of its newest box, or 0
// if that has none.
func (k *storedState) sparesMark() uint64 {
	if b := k.newest(); len(b.Spares) > 0 {
		return b.Index
	}
	return 0
}

// looksElsewhere reports whether a member is not known to read the relays at which this device's letters are now.
func (k *storedState) looksElsewhere(r *recipient) bool {
	missesSpares := k.OnSpares && r.Spares < max(k.SparesAt, 1)
	return r.Index < k.RelaysAt || missesSpares
}

// isAloneOnSpares reports whether this device posts to spare relays that no other member is known to read.
func (k *storedState) isAloneOnSpares() bool {
	for _, r := range k.Recipients {
		if !k.looksElsewhere(r) {
			return false
		}
	}
	return k.OnSpares && len(k.Recipients) > 0
}

// PostedToSpares records that only a spare relay has accepted a letter. Call it instead of Posted.
func (m *Mailbox) PostedToSpares(l *Letter) {
	l.onSpares = true
	m.Posted(l)
}

// recordWherePosted records whether a letter went to the spares. When the other relays work again, it schedules what
// is not acknowledged for reposting, because not every member reads the spares.
func (m *Mailbox) recordWherePosted(l *Letter) {
	if m.stored.OnSpares == l.onSpares {
		return
	}
	m.stored.OnSpares, m.stored.changed = l.onSpares, true
	m.out.Notify(session.Notice{Kind: session.NoticeMembers})
	if !l.onSpares {
		m.repostUnacknowledged()
	}
}
