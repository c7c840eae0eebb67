package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// While a removal waits, contents are encrypted for nobody. Requesting one by mail would take three visits, so its
// author encloses it unasked, for the devices that remain (spec/members.md#enclosures).

// seedContext returns the encryption context for the seed of such an enclosure's key. It names the sender, so that
// no other member can pass the seed off as its own.
func seedContext(chat demes.ChatID, from demes.DeviceID) []byte {
	return slices.Concat([]byte("DeMes 1 enclosure seed\x00"), chat[:], from[:])
}

// encloseForRemaining adds to a letter the plaintext of this device's events in it that are encrypted for nobody.
// Only devices to which all of them may be revealed can decrypt that.
func (m *Mailbox) encloseForRemaining(body *wire.LetterBody) {
	state := m.facts.State()
	contents, oldest := m.contents.Fetcher().ForNobody(body.GetEvents())
	if len(contents) == 0 {
		return
	}
	var excluded []mls.LeafIndex
	for i, leaf := range state.Group.Members {
		if d := ledger.LeafDevice(leaf); m.roster.IsOut(d) || state.MayReadFrom(d) > oldest {
			excluded = append(excluded, i)
		}
	}
	seed := m.newSecret()
	sealedSeed, err := state.Group.EncryptExcept(excluded, seedContext(m.facts.ChatID(), m.facts.Self()), seed)
	if err != nil {
		return // the readers request the contents
	}
	if one, err := wire.Enclose(wire.EnvelopeKey(seed).PublicKey().Bytes(), &wire.Enclosed{Contents: contents}); err == nil {
		one.Seed, body.Enclosures = sealedSeed, append(body.Enclosures, one)
	}
}

// openForRemaining decrypts the contents that the sender of a letter has enclosed unasked, and retains them with
// the letter. It fails silently while this device is in another MLS epoch, so it is tried again with the letter.
func (m *Mailbox) openForRemaining(l *letter) {
	group := m.keys.Group()
	at := slices.IndexFunc(l.GetEnclosures(), func(one *wire.Enclosure) bool { return len(one.GetSeed()) > 0 })
	if at < 0 || group == nil || l.from == m.facts.Self() {
		return
	}
	one, enclosed := l.Enclosures[at], &wire.Enclosed{}
	seed, err := group.DecryptSubset(seedContext(m.facts.ChatID(), l.from), one.GetSeed())
	if err != nil {
		return
	}
	l.Enclosures = nil // the responses among them have been read
	if one.Open(wire.EnvelopeKey(seed), enclosed) != nil {
		return
	}
	// A tombstone cannot be verified, so nobody may send one unasked.
	l.contents = slices.DeleteFunc(enclosed.GetContents(), func(one *wire.Content) bool {
		return wire.Device(one.GetDevice()) != l.from || len(one.GetPlain()) <= 1
	})
}

// queueUnasked queues the decrypted contents of a letter for storeUnasked, once their events have been accepted.
func (m *Mailbox) queueUnasked(l *letter) {
	if n := len(l.contents); n > 0 && l.contents[n-1].GetSeq() <= m.lastSeqOf(l.from) {
		m.inbox.unasked = append(m.inbox.unasked, response{Enclosed: &wire.Enclosed{Contents: l.contents}, from: l.from})
		l.contents = nil
	}
}

// storeUnasked verifies and stores the queued contents, as soon as the settled log is on the disk.
func (m *Mailbox) storeUnasked() {
	if !m.facts.IsDurable() {
		return
	}
	for _, one := range m.inbox.unasked {
		m.contents.Fetcher().StoreSupplied(one.from, one.Contents)
	}
	m.inbox.unasked = nil
}
