package push

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A member tells the server what its user has read, muted and deleted, because closed browsers cannot learn that
// (spec/server.md#a-persons-browsers).

// maxUnreported bounds the deletions that wait for a memo. Further ones go on counting.
const maxUnreported = maxCounted

// hasOtherBrowser reports whether the user has another device that the server may have to wake.
func (n *Memos) hasOtherBrowser() bool {
	for d, m := range n.facts.State().Members {
		isSibling := d != n.facts.Self() && m.IsBrowser() && n.roster.IsMine(d)
		if isSibling && !n.roster.IsOut(d) {
			return true
		}
	}
	return false
}

func (n *Memos) isMuted() bool { return n.wish.Mute.silencesMentions(n.facts.Now().Wall) }

// muteToReport returns the user's choice, or nil if no browser needs it.
func (n *Memos) muteToReport() *wire.PushMemo_Mute {
	mute := n.wish.Mute
	if mute == (Mute{}) || n.wish.Subscription == nil && !n.hasOtherBrowser() {
		return nil
	}
	return &wire.PushMemo_Mute{UntilMs: mute.Until, Stamp: mute.Stamp, OnlyMentions: mute.OnlyMentions}
}

// RecordRead records that the user has read on. lastRead returns the last message that was read of each author, and is
// called only if the server may learn that.
func (n *Memos) RecordRead(lastRead func() map[demes.DeviceID]uint64) {
	isPrivate := n.roster.HidesRead() || n.roster.IsSilent()
	if len(n.boxes) == 0 || isPrivate || !n.hasOtherBrowser() {
		return
	}
	for author, seq := range lastRead() {
		if !n.roster.IsMine(author) {
			n.read.raise(author, seq)
		}
	}
}

// addRead adds the read marks that the server lacks to a memo.
func (n *Memos) addRead(b *pushBox, memo *wire.PushMemo) {
	for _, author := range demes.SortedDevices(n.read) {
		if seq := n.read[author]; seq > b.Read[author] {
			memo.Read = append(memo.Read, &wire.Mark{Device: author[:], Seq: seq})
		}
	}
}

// AddDeletion records that this device has deleted a message for everyone, by its event with the sequence number seq.
func (n *Memos) AddDeletion(seq uint64, message demes.EventID) {
	b := n.boxes[n.Pusher()]
	if b == nil || seq <= n.deletion || len(b.Deleted) >= maxUnreported {
		return
	}
	n.deletion = seq
	b.Deleted = append(b.Deleted, message)
	n.persist()
}

func addDeleted(b *pushBox, memo *wire.PushMemo) {
	for _, id := range b.Deleted[:min(len(b.Deleted), maxDeleted)] {
		memo.Deleted = append(memo.Deleted, wire.PutRef(id))
	}
}

// recordReported records that the server has a memo's read marks, deletions and mentions.
func (b *pushBox) recordReported(memo *wire.PushMemo) {
	for _, mark := range memo.GetRead() {
		b.Read.raise(wire.Device(mark.GetDevice()), mark.GetSeq())
	}
	b.Deleted = slices.Delete(b.Deleted, 0, len(memo.GetDeleted()))
	b.Mentions = slices.Delete(b.Mentions, 0, len(memo.GetMentions()))
}
