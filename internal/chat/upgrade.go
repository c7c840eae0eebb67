package chat

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/history"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/metadata"
	"github.com/demes-chat/demes/internal/chat/recovery"
	"github.com/demes-chat/demes/internal/chat/replication"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/snapshots"
	"github.com/demes-chat/demes/internal/chat/voting"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// A chat saved by the first release becomes line 0, without a host. Its electors act as the council, and each has
// lost its vote. The chat is therefore continued in a new line once half of them have connected, like any chat
// whose council is lost (docs/compatibility.md#chats-of-the-first-release).
//
// All changes are written in the chat's first batch. Until that is stored, the disk retains the old format.

// Keys of the stored values.
var (
	// see setFinal
	valueFinal = storekey.NewChat("final.indices", storekey.OfChat, storekey.KeptOnRejoin)
	// what only the first release wrote, and the upgrade deletes
	oldChain   = storekey.NewChat("chain", storekey.OfChat, storekey.KeptOnRejoin)
	oldFinal   = storekey.NewChat("final", storekey.OfChat, storekey.KeptOnRejoin)
	oldRekey   = storekey.NewChat("rekey", storekey.OfChat, storekey.KeptOnRejoin)
	oldTitle   = storekey.NewChat("title", storekey.OfChat, storekey.KeptOnRejoin)
	oldTitleAt = storekey.NewChat("title.at", storekey.OfChat, storekey.KeptOnRejoin)
)

// upgrader migrates a chat saved by the first release to the current format.
type upgrader struct {
	facts       *session.Facts
	peers       *session.Peers
	status      *session.Status
	out         *session.Turn
	owner       session.Owner
	keys        *keys.Keys
	metadata    *metadata.Metadata
	voting      *voting.Voting
	recovery    *recovery.Recovery
	replication *replication.Replication
	snapshots   *snapshots.Snapshots
	rollBack    func(to uint64) error

	final []uint64 // in a line of the first release: see setFinal
}

// isFirstRelease reports whether saved is in the storage format of the first release.
func isFirstRelease(saved *journal.Saved) bool { return len(saved.Values[voting.ValueLine]) == 0 }

// upgradeValues converts the chat state snapshots in values from the first release's format to the current one, in
// place.
func upgradeValues(values journal.Values) error {
	found := &wire.Event{}
	if err := wire.Unmarshal(values[session.ValueFound], found); err != nil {
		return err
	}
	first, err := wire.ReadEvent(found)
	if err != nil {
		return err
	}
	for _, key := range []storekey.Chat{snapshots.ValueState, snapshots.ValueStart} {
		if values[key], err = upgradeState(values[key], first.ID.Device); err != nil {
			return err
		}
	}
	return nil
}

// Protobuf field numbers of the first release that package wire does not define.
const (
	stateMembers   = 16 // State.members
	stateRefreshed = 24 // State.refreshed_ms
	memberRejoined = 11 // MemberState.rejoined_ms
	proofReceipts  = 1  // FinalProof.receipts
	chainCerts     = 1  // Chain.certificates
	certValue      = 1  // Certificate.value; the value is like a Continuation
	receiptBody    = 1  // Receipt.body; the body is like a HeadBody
)

// upgradeState converts an encoded chat state from the first release's format to the current one. The result
// matches a replay of the log, except that the first release's voter set is retained.
func upgradeState(raw []byte, founder demes.DeviceID) ([]byte, error) {
	state := &wire.State{}
	if err := wire.Unmarshal(raw, state); err != nil {
		return nil, err
	}
	state.Line, state.Term, state.Host, state.Plan = 0, 0, nil, nil
	if state.GetIndex() > 1 {
		state.Host = founder[:]
	}
	state.Refreshed = instantIn(raw, stateRefreshed)
	for i, member := range wire.FieldsIn(raw, stateMembers, protowire.BytesType) {
		member, _ = protowire.ConsumeBytes(member)
		state.Members[i].Rejoined = instantIn(member, memberRejoined)
	}
	return wire.Marshal(state), nil
}

// instantIn decodes a log timestamp from the given protobuf field of a first-release message. It returns nil if
// the field is absent.
func instantIn(raw []byte, field protowire.Number) *wire.Instant {
	values := wire.FieldsIn(raw, field, protowire.VarintType)
	if len(values) == 0 {
		return nil
	}
	ms, _ := protowire.ConsumeVarint(values[0])
	at := ledger.FirstReleaseInstant(int64(ms))
	return &wire.Instant{Ms: at.Ms, Index: at.Index}
}

// upgrade migrates a chat saved by the first release: it loads the chat's keys and persists the chat in the
// current format. Call it after replaying the log. It also updates saved in place, so that loading can continue
// from it.
func (up *upgrader) upgrade(saved *journal.Saved) error {
	start, err := up.snapshots.StartState()
	if err != nil {
		return err
	}
	if err := up.upgradeKeys(saved); err != nil {
		return fmt.Errorf("upgrade keys: %w", err)
	}
	if err := up.upgradeTitle(string(saved.Values[oldTitle])); err != nil {
		return fmt.Errorf("upgrade title: %w", err)
	}
	up.upgradeHistory(saved.Values, start)
	if err := up.startAtFound(); err != nil {
		return err
	}
	up.setFinal(up.finalIndices(saved.Values, start.Head.Index)...)
	for _, key := range []storekey.Chat{oldChain, oldFinal, oldRekey, oldTitle, oldTitleAt} {
		up.out.Put(key, nil)
	}
	up.snapshots.PutStart()
	up.snapshots.SaveState(true)
	up.voting.EnterLine(nil, false)
	up.out.MakeStrict()
	return nil
}

// upgradeKeys loads the MLS keys stored by the app's first release, and brings them up to date by replaying the
// MLS commits in the log.
func (up *upgrader) upgradeKeys(saved *journal.Saved) error {
	// That release delayed key updates, so every member's keys may lag and no peer can supply current ones.
	end := up.facts.State()
	defer up.owner.SetState(end, up.facts.Pending())
	if from := journal.ReadNumber(saved.Values[oldRekey]); from != 0 {
		before, err := up.snapshots.StateAt(from - 1)
		if err != nil {
			return err
		}
		up.owner.SetState(before, up.facts.Pending())
	}
	up.keys.Load(saved)
	for up.facts.State().Head.Index < end.Head.Index {
		entries, err := up.facts.Store().Settled(up.facts.ChatID(), up.facts.State().Head.Index+1, wire.MaxBatch)
		if err != nil || len(entries) == 0 {
			return err
		}
		for i, entry := range entries {
			if err := session.ReplayInto(up.facts.State(), entries[i:i+1]); err != nil {
				return err
			}
			if entry.EndsEpoch() {
				up.keys.CommitSettled(entry.Event)
			}
		}
	}
	return nil
}

// upgradeTitle migrates a chat title stored by the first release. It finds the signed event that set the given
// title and saves it, so that new members can verify the title.
func (up *upgrader) upgradeTitle(text string) error {
	if text == "" {
		return nil
	}
	changes, err := up.facts.Store().Amends(up.facts.ChatID(), nil)
	for _, entry := range changes {
		title, bad := metadata.OpenTitle(up.facts.ChatID(), &wire.Retitled{Event: wire.PutEvent(entry.Event), Plain: entry.Event.Plain, Index: entry.Index})
		if bad == nil && entry.Index != 0 && title.Text == text {
			up.metadata.SetTitle(title)
		}
	}
	return err
}

// upgradeHistory converts an unfinished download of the chat's history from the first release's storage format to
// the current one. Entries that were fetched but not verified will be fetched again.
func (up *upgrader) upgradeHistory(values journal.Values, start *ledger.State) {
	if len(values[history.ValueTarget]) == 0 {
		return
	}
	// Add the log position and state hash against which the finished download is verified.
	replayed := *start
	replayed.Council = []demes.DeviceID{start.Host} // the log does not name the electors
	hash := replayed.Hash()
	values[history.ValueTarget] = wire.Marshal(&wire.HistoryEnd{Head: wire.PutHead(start.Head), StateHash: hash[:]})
	values[history.ValueState], values[history.ValueTree] = nil, nil
	for _, key := range []storekey.Chat{history.ValueTarget, history.ValueState, history.ValueTree} {
		up.out.Put(key, values[key])
	}
	up.out.Batch().DropPast = len(values[history.ValueProven]) == 0
}

// startAtFound makes log replay start at the chat's founding (first) event, so that this device can roll back to
// any entry. It does nothing unless the device has the whole log.
func (up *upgrader) startAtFound() error {
	// The first release kept only a later snapshot, but other members may fork the log before that snapshot.
	if up.facts.Log().First() > 1 {
		return nil
	}
	entries, err := up.facts.Store().Settled(up.facts.ChatID(), 1, 1)
	if err != nil || len(entries) == 0 {
		return err
	}
	found := ledger.New(up.facts.ChatID())
	if err := session.ReplayInto(found, entries[:1]); err != nil {
		return err
	}
	up.snapshots.StartAt(found)
	return nil
}

// finalIndices returns the safe rollback points of a chat saved by the app's first release, newest first. They are
// the log indexes that this release had marked as final (irreversible).
func (up *upgrader) finalIndices(values journal.Values, start uint64) []uint64 {
	proof := &wire.HeadBody{}
	_ = wire.Unmarshal(wire.MessageIn(wire.MessageIn(values[oldFinal], proofReceipts), receiptBody), proof) // there may be none
	indices, oldest := []uint64{start, proof.GetHead().GetIndex()}, start
	for _, cert := range wire.FieldsIn(values[oldChain], chainCerts, protowire.BytesType) {
		cert, _ = protowire.ConsumeBytes(cert)
		if value := (&wire.Continuation{}); wire.Unmarshal(wire.MessageIn(cert, certValue), value) == nil {
			indices = append(indices, value.GetBase().GetIndex())
		}
	}
	if me := up.facts.State().Members[up.facts.Self()]; me != nil && up.facts.Log().First() <= 1 {
		oldest = me.SinceIndex
	}
	slices.Sort(indices)
	slices.Reverse(indices)
	// Omit the indexes that predate this device's join or its oldest snapshot.
	return slices.DeleteFunc(slices.Compact(indices), func(index uint64) bool { return index < oldest })
}

// setFinal persists the safe rollback points of a chat saved by the app's first release. They are the log indexes
// that the release had marked as final (irreversible).
func (up *upgrader) setFinal(indices ...uint64) {
	var value []byte
	for _, index := range indices {
		value = append(value, journal.Number(index)...)
	}
	up.final = indices
	up.out.Put(valueFinal, value)
}

// readFinal decodes the persisted list of log indexes that the first release had marked as final.
func readFinal(value []byte) (indices []uint64) {
	for number := range slices.Chunk(value, 8) {
		indices = append(indices, journal.ReadNumber(number))
	}
	return indices
}

// leaveFirstRelease prepares a log written by the app's first release for a switch to another fork of the log. If
// the two conflict, it rolls the local log back, and the undone events become pending again.
func (up *upgrader) leaveFirstRelease() {
	if !up.facts.IsSwitchingLine() || !up.facts.State().FirstRelease() || !up.facts.IsDurable() {
		return
	}
	next, _ := up.recovery.NextLine(up.facts.State().Head.Line)
	if next == nil {
		return
	}
	if !up.snapshots.CanRebuild(next.Base.Index) {
		up.recovery.AbortSwitch() // it cannot roll back that far
		return
	}
	// Conflicts arise because members on the first release could discard any entry not yet marked as final, so roll
	// back to a final index.
	back := slices.IndexFunc(up.final, func(index uint64) bool { return index < min(next.Base.Index, up.facts.State().Head.Index) })
	if back < 0 || !up.differsFrom(next.Base) {
		return
	}
	electors := up.facts.State().Council
	if err := up.rollBack(up.final[back]); err != nil {
		up.status.Halt(err)
		return
	}
	up.facts.State().Council = electors // the log does not name them
	up.snapshots.SaveState(true)
	up.setFinal(up.final[back+1:]...)
	up.replication.TrustAgain()
}

// differsFrom reports whether the local log conflicts with another log, whose last index and hash are given by
// head.
func (up *upgrader) differsFrom(head demes.Head) bool {
	if hash, here := up.facts.HashAt(head.Index); here {
		return hash != head.Hash
	}
	// The local log lacks that index, so go by whether any connected peer has sent conflicting entries.
	return slices.ContainsFunc(up.peers.ConnectedPeers(), up.replication.IsDistrusted)
}
