package audit

import (
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// Keys of the stored values.
var (
	// the heads that hosts have signed
	ValueSigned = storekey.NewChat("signed", storekey.OfDevice, storekey.KeptOnRejoin)
	// followed by a device: the proof that it has lied
	lieProofs = storekey.NewChatPrefix("lie:", storekey.OfChat, storekey.KeptOnRejoin)
)

// HeadForBeat returns the index and hash of the committed log's end, to announce in heartbeats. It returns nil
// unless this device is a Raft voter or a keeper (storage-only peer).
func (a *Audit) HeadForBeat() *wire.Head {
	if !a.announcesHead() {
		return nil
	}
	return wire.PutHead(a.beatHead)
}

// announcesHead reports whether this device includes its last log index and hash in its heartbeats. Only Raft
// voters and keepers (storage-only peers) include them.
func (a *Audit) announcesHead() bool {
	return a.facts.IsKeeper() || a.hosts.Raft().Group() != nil && a.facts.State().Votes(a.facts.Self())
}

// UpdateBeatHead sets the log index and hash in this device's heartbeats to those of the last entry on disk, at
// most once per HeadInterval.
func (a *Audit) UpdateBeatHead() {
	if at := a.HeadAt(); at != 0 && at <= a.facts.Now().Mono {
		a.beatHead, a.beatHeadAt = a.facts.Log().Safe(), a.facts.Now().Mono
	}
}

// HeadAt returns when this device must next refresh the log head (last index and hash) in its heartbeats. The
// result is in monotonic ms, or 0 if no refresh is needed.
func (a *Audit) HeadAt() int64 {
	// Other members use the advertised head to detect that they are behind.
	if !a.announcesHead() || a.beatHead == a.facts.Log().Safe() {
		return 0
	}
	return max(a.beatHeadAt+a.facts.ScaledInterval(HeadInterval), 1)
}

// Compare checks another voter's log head (last index and hash) against the local log, to detect a dishonest Raft
// leader that sends members conflicting logs. On a mismatch, it starts a deadline for the leader to prove which
// log it sent.
func (a *Audit) Compare(from demes.DeviceID, head demes.Head) {
	compared := a.compared.Of(from)
	isComparable := head.Line == a.facts.State().Head.Line && head.Index != 0
	if !isComparable || head == *compared || a.hosts.DistrustsHost() {
		return
	}
	mine, here := a.facts.HashAt(head.Index)
	matches := here && mine == head.Hash
	if matches {
		*compared = head
	}
	if matches && head.Index >= a.unconfirmedFrom && from != a.facts.State().Host {
		a.unconfirmedFrom = 0 // another voter has the same log
	}
	if !here || matches {
		return
	}
	// Either the leader has equivocated or the voter is lying. Send the voter the newest leader-signed head as
	// evidence, and start the deadline for the leader to sign the disputed index.
	a.checkSigned()
	if a.signed.raw != nil {
		a.peers.Send(from, &wire.Frame{Kind: &wire.Frame_Head{Head: a.signed.raw}})
	}
	if a.disputedIndex == 0 && a.signed.head.Index < head.Index {
		a.disputedIndex, a.disputedAt = head.Index, a.facts.Now().Mono
	}
}

// StepHead handles a log head (index and hash) signed by the Raft leader, which may have been forwarded by a
// member. Leaders sign their logs so that cheating can be proved: if the head conflicts with the local log, the
// leader is recorded as dishonest.
func (a *Audit) StepHead(from demes.DeviceID, m *wire.SignedHead) error {
	signed, err := a.verifyHead(m)
	if err != nil {
		return fmt.Errorf("from %s: %w", from.Short(), err)
	}
	head, signer := signed.head, signed.signer
	isByCurrentHost := head.Line == a.facts.State().Head.Line && signer == a.facts.State().Host
	if !isByCurrentHost || signer == a.facts.Self() || a.hosts.DistrustsHost() {
		return nil
	}
	if mine, here := a.facts.HashAt(head.Index); here && mine != head.Hash {
		a.recordLie(signer, m)
		return nil
	}
	isOlder := func(known signedHead) bool { return known.signer == signer && head.Index < known.head.Index }
	if signer == from && !isOlder(a.signed) && !isOlder(a.newSigned) { // a proof follows its status
		a.checkSigned()
		a.newSigned = signed // it is compared once that index has settled locally
	}
	return nil
}

// signedHead is a head whose signature was checked. The zero value is none.
type signedHead struct {
	raw    *wire.SignedHead
	head   demes.Head
	signer demes.DeviceID
}

// verifyHead decodes a signed log head (index and hash) and verifies its signature.
func (a *Audit) verifyHead(m *wire.SignedHead) (signedHead, error) {
	a.verifier.CountVerified()
	head, signer, err := wire.OpenHead(m, a.facts.ChatID())
	return signedHead{m, head, signer}, err
}

// checkSigned checks the Raft leader's honesty by comparing the latest log hash that it signed with the local log.
// A mismatch is recorded as equivocation. The check is postponed while the local log is too short.
func (a *Audit) checkSigned() {
	if a.newSigned.raw == nil {
		return
	}
	head, signer := a.newSigned.head, a.newSigned.signer
	mine, here := a.facts.HashAt(head.Index)
	switch {
	case head.Line != a.facts.State().Head.Line || signer != a.facts.State().Host:
		a.newSigned = signedHead{}
	case here && mine != head.Hash:
		a.recordLie(signer, a.newSigned.raw)
	case here:
		a.signed, a.newSigned = a.newSigned, signedHead{}
		// A match ends any dispute with another voter about the log up to that index.
		if head.Index >= a.disputedIndex {
			a.disputedIndex, a.disputedAt = 0, 0
		}
	}
}

// Signed returns the newest log head (index and hash) that the Raft leader has signed and that is known to match
// the local log. It returns nil if there is none.
func (a *Audit) Signed() *wire.SignedHead { return a.signed.raw }

// SaveSigned persists the latest log hash that the Raft leader has signed, so that this device can still prove
// after a restart that its log is authentic. It does nothing unless this device is a keeper (storage-only peer).
func (a *Audit) SaveSigned() {
	if !a.facts.IsKeeper() {
		return
	}
	a.checkSigned()
	if a.signed.raw != a.saved {
		a.saved = a.signed.raw
		a.out.Put(ValueSigned, wire.Marshal(a.saved))
	}
}

// Restore loads and verifies a persisted log head (index and hash) signed by the Raft leader. raw may be empty,
// since only storage-only peers persist one.
func (a *Audit) Restore(raw []byte) error {
	if len(raw) == 0 {
		return nil
	}
	m := &wire.SignedHead{}
	err := wire.Unmarshal(raw, m)
	if err == nil {
		a.newSigned, err = a.verifyHead(m)
	}
	return err
}

// checkDispute marks the Raft leader as dishonest if a dispute (a conflict between two voters' logs) has gone
// unresolved for SignTimeout.
func (a *Audit) checkDispute() {
	// Members do not trust the leader: it must resolve a dispute by signing the hash of the log that it sent.
	if a.disputedIndex == 0 || a.hosts.DistrustsHost() {
		return
	}
	a.checkSigned()
	if a.disputedIndex != 0 && a.facts.Now().Mono-a.disputedAt >= SignTimeout {
		if host, known := a.hosts.CurrentHost(); known && host == a.facts.State().Host && host != a.facts.Self() {
			a.recordLie(host, nil)
		}
		a.disputedIndex, a.disputedAt = 0, 0
	}
}

// DisputeDeadline returns the time at which the open dispute times out, in monotonic ms, or 0 if there is none. A
// dispute is a conflict between two voters' logs. Members distrust a Raft leader that does not resolve it in time.
func (a *Audit) DisputeDeadline() int64 {
	if a.disputedIndex == 0 {
		return 0
	}
	return a.disputedAt + SignTimeout
}

// recordLie handles a Raft leader that was caught sending members conflicting logs. It marks the leader as
// dishonest, broadcasts the evidence, and stops voting in this Raft group. The given head is the evidence: a log
// hash signed by the leader, or nil if it refused to sign one.
func (a *Audit) recordLie(liar demes.DeviceID, head *wire.SignedHead) {
	// A log with entries that no second member has confirmed may itself be the false one, so only mark it for
	// rollback.
	if a.unconfirmedFrom != 0 {
		a.misinformed = true
		return
	}
	a.hosts.SetLie(session.Lie{Host: liar, Term: a.facts.State().Term})
	if head != nil {
		a.out.Put(lieProofs.With(liar.String()), wire.Marshal(head)) // the proof
	}
	for _, d := range a.peers.ConnectedPeers() {
		for _, one := range []*wire.SignedHead{head, a.signed.raw, a.newSigned.raw} {
			if one != nil {
				a.peers.Send(d, &wire.Frame{Kind: &wire.Frame_Head{Head: one}})
			}
		}
	}
	// The logs cannot converge, so stop voting in this Raft group.
	a.voting.GiveUpVote()
	line := demes.Wordsf("%s sent the members different versions of this chat. The chat continues without it", a.roster.Name(liar))
	a.out.Notify(session.Notice{Kind: session.NoticeHost, Peer: liar, Text: line.String(), Words: line, Line: demes.LineDishonest})
}

// ClearLie makes this device trust a Raft leader that it had marked as dishonest. Call it when the device
// permanently rejoins that leader's Raft group and adopts the other members' log.
func (a *Audit) ClearLie() {
	if a.hosts.DistrustsHost() {
		// Treat the whole local log as suspect instead.
		a.unconfirmedFrom = 1
		a.hosts.SetLie(session.Lie{})
	}
}

// CompareHost marks the local log for rollback if it conflicts with head, the log index and hash announced by the
// host (Raft leader). Such a conflict means that a peer fed this device a false log while the two were isolated.
func (a *Audit) CompareHost(host demes.DeviceID, head demes.Head) {
	now, known := a.hosts.CurrentHost()
	isCurrentHost := known && now == host
	if !isCurrentHost || head.Line != a.facts.State().Head.Line || a.hosts.DistrustsHost() {
		return
	}
	switch mine, here := a.facts.HashAt(head.Index); {
	case here && mine == head.Hash:
		a.backTo = 0
		// Believe the leader only if other members follow it too.
	case here && a.hosts.HasFollowers(host, 2):
		a.misinformed = true
	}
}

// CompareRaft marks the local log for rollback if it conflicts with what Raft has committed. That can happen
// because a device also fetches entries from other members, who may lie.
func (a *Audit) CompareRaft() {
	// Act only if the local log has entries that no second member has confirmed, and Raft has committed an entry of a
	// later term in place of the last one. Without the rollback, this device could become leader and be blamed for
	// signing a false log.
	if a.unconfirmedFrom == 0 || a.hosts.DistrustsHost() {
		return
	}
	state := a.facts.State()
	committed := a.hosts.Raft().Group().CommittedTerm(state.Slot)
	if committed <= state.Term {
		return
	}
	// The state's term is that of the last host record. Entries can have a later one, if their host had been removed.
	last, _ := a.facts.Store().Settled(a.facts.ChatID(), state.Head.Index, 1) // after an error, the next call tries again
	if len(last) > 0 && committed > last[0].Term {
		a.misinformed = true
	}
}

// RecordMismatch handles a peer's log entry that conflicts with the local log. If the local log seems to be the
// wrong one, it is marked for rollback. The line parameter is the ID of the peer's Raft group.
func (a *Audit) RecordMismatch(from demes.DeviceID, line uint64) {
	host, known := a.hosts.CurrentHost()
	stuck := a.facts.Now().Mono-a.facts.Log().LastCommitAt() >= session.StallTimeout
	isFromHost := known && host == from && line == a.facts.State().Head.Line
	// Act only on an entry from the current leader of this Raft group, and only once the local log has stalled.
	if !isFromHost || !stuck {
		return
	}
	// Believe the leader only if other members follow it too.
	if !a.hosts.DistrustsHost() && a.hosts.HasFollowers(host, 2) {
		a.misinformed = true
	}
}

// MarkUnconfirmed marks the log entries that this device is about to add as unconfirmed: they come from a single
// member, who may be lying. They are rolled back if they later conflict with the Raft leader's log.
func (a *Audit) MarkUnconfirmed() {
	if a.unconfirmedFrom == 0 {
		a.unconfirmedFrom = a.facts.State().Head.Index + 1
	}
}

// PlanRollback returns the index to which a diverged local log should be rolled back, and the lowest index at
// which it is known to differ. The callback must return the last log index before a given Raft term.
func (a *Audit) PlanRollback(lastIndexBefore func(term uint64) uint64) (back, differs uint64) {
	// The first rollback undoes the latest term, and each repeated rollback undoes one more.
	back, differs = lastIndexBefore(a.facts.State().Term), a.facts.State().Head.Index
	if entries, _ := a.facts.Store().Settled(a.facts.ChatID(), a.backTo, 1); a.backTo != 0 && len(entries) > 0 {
		back, differs = lastIndexBefore(entries[0].Term), a.backTo
	} else if from := a.unconfirmedFrom; from != 0 && from <= a.facts.State().Head.Index {
		// The log ends with entries that only one member has vouched for, so drop just those. Going further back could
		// leave that member as the only peer this device knows.
		back = max(back, from-1)
	}
	return back, differs
}

// RecordRollback records that the diverged log was rolled back to an index.
func (a *Audit) RecordRollback(to uint64) { a.misinformed, a.unconfirmedFrom, a.backTo = false, 0, to }
