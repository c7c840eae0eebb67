package mailbox

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// While a removal waits, contents are encrypted for nobody. Requesting one by mail would take three visits, so it is
// enclosed unasked, for the devices that remain (spec/members.md#enclosures).

// remaining writes and reads such enclosures.
type remaining struct {
	localLog
	roster   *session.Roster
	keys     *keys.Keys
	contents *contents.Contents

	unasked []response // contents that are not stored yet
	epoch   uint64     // at the last firstOutdated; 0 before the first
}

// seedContext returns the encryption context for the seed of such an enclosure's key. It names the sender, so that
// no other member can pass the seed off as its own.
func seedContext(chat demes.ChatID, from demes.DeviceID) []byte {
	return slices.Concat([]byte("DeMes 1 enclosure seed\x00"), chat[:], from[:])
}

// encloseForRemaining adds to a letter the plaintext of its events that the members may be unable to decrypt.
// Only devices to which all of them may be revealed can decrypt that.
func (rm *remaining) encloseForRemaining(body *wire.LetterBody) {
	state := rm.facts.State()
	contents, oldest := rm.contents.Fetcher().Undecryptable(body.GetEvents())
	if len(contents) == 0 {
		return
	}
	var excluded []mls.LeafIndex
	for i, leaf := range state.Group.Members {
		// This device's own commit, such as the removal, replaces every key above its leaf.
		if d := ledger.LeafDevice(leaf); d == rm.facts.Self() || rm.roster.IsOut(d) || state.MayReadFrom(d) > oldest {
			excluded = append(excluded, i)
		}
	}
	seed := rm.newSecret()
	sealedSeed, err := state.Group.EncryptExcept(excluded, seedContext(rm.facts.ChatID(), rm.facts.Self()), seed)
	if err != nil {
		return // the readers request the contents
	}
	if one, err := wire.Enclose(wire.EnvelopeKey(seed).PublicKey().Bytes(), &wire.Enclosed{Contents: contents}); err == nil {
		one.Seed, body.Enclosures = sealedSeed, append(body.Enclosures, one)
	}
}

// firstOutdated returns the sequence number of this device's first pending content for nobody if an epoch has ended
// since the last call, or else 0. A commit replaces keys for which the last enclosure was encrypted.
func (rm *remaining) firstOutdated() uint64 {
	since, now := rm.epoch, rm.facts.State().Epoch
	rm.epoch = now
	if since == 0 || since >= now {
		return 0
	}
	for _, e := range rm.facts.Pending().Logs[rm.facts.Self()] {
		header, err := mls.Inspect(e.Payload)
		if e.Kind.HasContent() && err == nil && header.Epoch == 0 {
			return e.ID.Seq
		}
	}
	return 0
}

// ownUndecryptable returns the sequence numbers of this device's events for which the members may have no keys.
func (rm *remaining) ownUndecryptable(events []*wire.Event) map[uint64]bool {
	isOfAnother := func(raw *wire.Event) bool { return wire.GuessID(raw.GetBody()).Device != rm.facts.Self() }
	contents, _ := rm.contents.Fetcher().Undecryptable(slices.DeleteFunc(slices.Clone(events), isOfAnother))
	seqs := map[uint64]bool{}
	for _, content := range contents {
		seqs[content.GetSeq()] = true
	}
	return seqs
}

// needsAuthor reports whether a letter's copy of an undecryptable event of this device may lack its content. The
// sender may enclose that only if the event had settled there, and may not have that of a new one.
func (rm *remaining) needsAuthor(l *letter, id demes.EventID, isNew bool) bool {
	hadSettled := rm.hasSettledBy(id, rm.sharedIndex(wire.GetHead(l.GetHave().GetHead())))
	return isNew || !hadSettled || !slices.ContainsFunc(l.GetEnclosures(), isForRemaining)
}

// isForRemaining reports whether an enclosure was sent unasked.
func isForRemaining(one *wire.Enclosure) bool { return len(one.GetSeed()) > 0 }

// openForRemaining decrypts the contents that the sender of a letter has enclosed unasked, and retains them with
// the letter. It fails silently while this device is in another MLS epoch, so it is tried again with the letter.
func (rm *remaining) openForRemaining(l *letter) {
	group := rm.keys.Group()
	at := slices.IndexFunc(l.GetEnclosures(), isForRemaining)
	if at < 0 || group == nil || l.from == rm.facts.Self() {
		return
	}
	one, enclosed := l.Enclosures[at], &wire.Enclosed{}
	seed, err := group.DecryptSubset(seedContext(rm.facts.ChatID(), l.from), one.GetSeed())
	if err != nil {
		return
	}
	l.Enclosures = nil // the responses among them have been read
	if one.Open(wire.EnvelopeKey(seed), enclosed) != nil {
		return
	}
	// A tombstone cannot be verified, so nobody may send one unasked.
	l.contents = slices.DeleteFunc(enclosed.GetContents(), func(one *wire.Content) bool {
		return len(one.GetPlain()) <= 1
	})
}

// queueUnasked queues the decrypted contents of a letter for storeUnasked, once their events have been accepted.
func (rm *remaining) queueUnasked(l *letter) {
	lacksEvent := func(one *wire.Content) bool { return one.GetSeq() > rm.lastSeqOf(wire.Device(one.GetDevice())) }
	if len(l.contents) > 0 && !slices.ContainsFunc(l.contents, lacksEvent) {
		rm.unasked = append(rm.unasked, response{Enclosed: &wire.Enclosed{Contents: l.contents}, from: l.from})
		l.contents = nil
	}
}

// storeUnasked verifies and stores the queued contents, as soon as the settled log is on the disk.
func (rm *remaining) storeUnasked() {
	if !rm.facts.IsDurable() {
		return
	}
	for _, one := range rm.unasked {
		rm.contents.Fetcher().StoreSupplied(one.from, one.Contents)
	}
	rm.unasked = nil
}
