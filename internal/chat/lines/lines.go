// Package lines tracks the branches (lines) of a chat's log, which arise when a chat is continued after losing its
// council, and which line each person has chosen.
//
// Devices gossip all continuations (branch points) and stands (votes for a line), so they converge on the same set
// and each can find the path from its own line to any other.
//
// The caller compares Digest with that of other devices, sends them the result of Wire if it differs, and passes
// theirs to Merge.
package lines

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits on how much members can make others store.
const (
	MaxLines   = 1024 // continuations of one chat
	MaxLinesBy = 64   // continuations that one device has begun
)

// Continuation starts a new line (branch) of the settled log after an entry of the line whose council was lost
// (spec/log.md#continuing).
type Continuation struct {
	Line, Parent uint64         // the new line, and the one that it continues
	Base         demes.Head     // the last entry that both lines have
	First        demes.DeviceID // the device that begins the line, as its only voter
	Heir         *wire.Found    // founding data with which First adopts the chat; nil if First is already a member
	Raw          []byte         // the encoding, of which Line is the hash
}

// Stand is a device's signed statement of which line (log branch) its owner is in. N increases each time the
// person switches lines, and the newest stand wins (see Newer).
type Stand struct {
	Line, N uint64
	Raw     *wire.Stand // the signed encoding
}

// Lines holds the continuations (branch points) and stands (votes for a line) that this device knows. The zero
// value represents a chat that has never branched.
type Lines struct {
	Known  map[uint64]*Continuation // by line
	Stands map[demes.DeviceID]Stand // each device's newest stand
	hash   []byte                   // cached Digest; nil if not computed yet, or if no line is known
}

// LineNumber returns the ID of a line (fork of the chat's log) by hashing the encoded record that starts it. The
// ID has 53 bits, so every JSON parser can represent it.
func LineNumber(raw []byte) uint64 {
	sum := demes.Sum(raw)
	return journal.ReadNumber(sum[:8]) >> 11
}

// ReadContinuation decodes the record that starts a fork of a chat's log. It returns an error if the record is
// malformed or does not belong to the given chat.
func ReadContinuation(raw []byte, chat demes.ChatID) (*Continuation, error) {
	m := &wire.Continuation{}
	if err := wire.Unmarshal(raw, m); err != nil {
		return nil, err
	}
	out := &Continuation{Line: LineNumber(raw), Parent: m.GetParent(), Base: wire.GetHead(m.GetBase()), First: wire.Device(m.GetFirst()), Heir: m.GetHeir(), Raw: raw}
	isThisChat := demes.ChatID(wire.HashOf(m.GetChat())) == chat
	hasValidBase := out.Base.Line == out.Parent && out.Base.Index != 0
	isComplete := !out.First.IsZero() && out.Line != 0
	if !isThisChat || !hasValidBase || !isComplete {
		return nil, fmt.Errorf("continuation: %w", wire.ErrInvalid)
	}
	return out, nil
}

// readStand decodes a device's signed vote on which fork of the chat's log to follow. It verifies the signature
// and chat ID, and returns the signer and the vote.
func readStand(m *wire.Stand, chat demes.ChatID) (demes.DeviceID, Stand, error) {
	body, device := &wire.StandBody{}, wire.Device(m.GetDevice())
	if err := wire.Unmarshal(m.GetBody(), body); err != nil {
		return device, Stand{}, err
	}
	if demes.ChatID(wire.HashOf(body.GetChat())) != chat || !wire.Verify(device[:], wire.LabelStand, m.GetBody(), m.GetSignature()) {
		return device, Stand{}, fmt.Errorf("stand of %s: %w", device.Short(), wire.ErrInvalid)
	}
	return device, Stand{Line: body.GetLine(), N: body.GetN(), Raw: m}, nil
}

// Newer reports whether stand s supersedes the other stand. A stand is a person's vote on which fork of the chat's
// log to follow.
func (s Stand) Newer(than Stand) bool {
	// The higher counter wins; on a tie, the lower fork ID.
	return s.N > than.N || s.N == than.N && s.Line < than.Line
}

// Merge adds a peer's knowledge of the chat's log forks, and of who follows which fork, to l. It reports whether
// anything was new.
//
// Anyone can create device IDs, so Merge ignores data that no member vouches for. The member callback identifies
// the members. The lines in vouched count as if a member stood in them.
func (l *Lines) Merge(chat demes.ChatID, m *wire.Lines, member func(demes.DeviceID) bool, vouched ...uint64) (news bool, err error) {
	if len(m.GetContinuations()) > MaxLines || len(m.GetStands()) > 2*ledger.MaxMembers {
		return false, fmt.Errorf("lines: %w", wire.ErrTooLarge)
	}
	told := map[uint64]*Continuation{}
	for _, raw := range m.GetContinuations() {
		one, err := ReadContinuation(raw, chat)
		if err != nil {
			return false, err
		}
		told[one.Line] = one
	}
	for _, raw := range m.GetStands() {
		device := wire.Device(raw.GetDevice())
		if have := l.Stands[device]; !member(device) || have.Raw != nil && bytes.Equal(have.Raw.GetBody(), raw.GetBody()) {
			continue
		}
		device, one, err := readStand(raw, chat)
		if err != nil {
			return news, err
		}
		if have := l.Stands[device]; have.Raw == nil || one.Newer(have) {
			l.SetStand(device, one)
			news = true
		}
	}
	occupied := slices.Clone(vouched)
	for _, s := range l.Stands {
		occupied = append(occupied, s.Line)
	}
	stood := map[uint64]bool{}
	for _, line := range occupied {
		for one := told[line]; one != nil && !stood[one.Line]; one = told[one.Parent] {
			stood[one.Line] = true
		}
	}
	for _, line := range slices.Sorted(maps.Keys(told)) {
		if l.Known[line] != nil {
			continue
		}
		one := told[line]
		// A member must have started the fork or voted for it. A vote suffices because the fork's creator may have joined
		// while this device was offline.
		backedByMember := member(one.First) || stood[line]
		if backedByMember && l.HasRoom(one.First, member) {
			l.Add(one)
			news = true
		}
	}
	return news, nil
}

// Anyone is a membership predicate that accepts every device. Pass it to Merge for data that was validated before,
// whose authors may since have left the chat.
func Anyone(demes.DeviceID) bool { return true }

// HasRoom reports whether the storage limits allow recording another fork of the log started by the given device.
// Non-members share one quota, because anyone can create device IDs.
func (l *Lines) HasRoom(first demes.DeviceID, member func(demes.DeviceID) bool) bool {
	by := 0
	for _, one := range l.Known {
		if one.First == first || !member(first) && !member(one.First) {
			by++
		}
	}
	return len(l.Known) < MaxLines && by < MaxLinesBy
}

// Add records a new fork of the chat's log without validating it.
func (l *Lines) Add(one *Continuation) {
	if l.Known == nil {
		l.Known = map[uint64]*Continuation{}
	}
	l.Known[one.Line] = one
	l.hash = nil
}

// SetStand records a device's signed vote on which fork of the chat's log to follow.
func (l *Lines) SetStand(device demes.DeviceID, one Stand) {
	if l.Stands == nil {
		l.Stands = map[demes.DeviceID]Stand{}
	}
	l.Stands[device] = one
	l.hash = nil
}

// Wire returns the known forks of the chat's log, and the votes on which to follow, in wire form. The order is
// canonical, so devices with the same knowledge produce the same bytes.
func (l *Lines) Wire() *wire.Lines {
	out := &wire.Lines{}
	for _, one := range l.sorted() {
		out.Continuations = append(out.Continuations, one.Raw)
	}
	for _, d := range demes.SortedDevices(l.Stands) {
		out.Stands = append(out.Stands, l.Stands[d].Raw)
	}
	return out
}

// Digest returns a hash of the known forks of the chat's log and the votes on which to follow, for comparison with
// a peer's. It returns nil if the log has never forked.
func (l *Lines) Digest() []byte {
	if l.hash == nil && len(l.Known) > 0 {
		sum := demes.Sum(wire.Marshal(l.Wire()))
		l.hash = sum[:]
	}
	return l.hash
}

// sorted returns the known forks of the chat's log, ordered by their encoded bytes.
func (l *Lines) sorted() []*Continuation {
	out := make([]*Continuation, 0, len(l.Known))
	for _, one := range l.Known {
		out = append(out, one)
	}
	slices.SortFunc(out, func(a, b *Continuation) int { return bytes.Compare(a.Raw, b.Raw) })
	return out
}

// Path returns the ancestry of the given fork of the chat's log: the chain of forks that leads to it from the
// original log, oldest first. ok is false if one of them is unknown, or begins before its parent.
func (l *Lines) Path(to uint64) (out []*Continuation, ok bool) {
	for at := to; at != 0; {
		one := l.Known[at]
		if one == nil || len(out) > MaxLines {
			return nil, false
		}
		if len(out) > 0 && out[len(out)-1].Base.Index < one.Base.Index {
			return nil, false
		}
		out, at = append(out, one), one.Parent
	}
	slices.Reverse(out)
	return out, true
}

// Continues reports whether the first of two lines (forks of the chat's log) equals the second or descends from
// it.
func (l *Lines) Continues(line, other uint64) bool {
	for steps := 0; steps <= MaxLines; steps++ {
		if line == other {
			return true
		}
		one := l.Known[line]
		if one == nil {
			return false
		}
		line = one.Parent
	}
	return false
}

// SharedUpTo returns the last log index that two forks of the chat's log have in common, given their IDs. It
// returns 0 if that is unknown, and the maximum uint64 if the IDs are equal.
func (l *Lines) SharedUpTo(a, b uint64) uint64 {
	if a == b {
		return ^uint64(0)
	}
	one, ok1 := l.Path(a)
	other, ok2 := l.Path(b)
	if !ok1 || !ok2 {
		return 0
	}
	for len(one) > 0 && len(other) > 0 && one[0] == other[0] {
		one, other = one[1:], other[1:]
	}
	index := ^uint64(0)
	for _, path := range [][]*Continuation{one, other} {
		if len(path) > 0 {
			index = min(index, path[0].Base.Index)
		}
	}
	return index
}

// Nearest returns at most limit continuations: those of the given line, then those that lead to it, newest first,
// and then all others.
func (l *Lines) Nearest(line uint64, limit int) []*Continuation {
	path, _ := l.Path(line)
	distance := func(one *Continuation) int {
		if one.Parent == line {
			return 0
		}
		return len(path) - slices.Index(path, one)
	}
	all := l.sorted()
	slices.SortStableFunc(all, func(a, b *Continuation) int { return distance(a) - distance(b) })
	return all[:min(len(all), limit)]
}
