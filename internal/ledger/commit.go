package ledger

import (
	"bytes"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// applyCommit applies an MLS commit event, which changes the members and the group keys atomically. It returns the
// reason if the event is rejected, or "". So that every member reaches the same decision, it verifies only the
// public parts of the commit, not its MAC tags or path secrets (spec/members.md#membership).
func (s *State) applyCommit(author *Member, e *demes.Event) (void string) {
	commit := &wire.Commit{}
	if wire.Unmarshal(e.Payload, commit) != nil {
		return VoidMalformed
	}
	if commit.GetEpoch() != s.Epoch {
		if !s.FirstRelease() {
			s.silenceRemoved(author, commit)
		}
		return VoidEpoch
	}
	seen, err := s.Group.Commit(commit.GetMls(), time.UnixMilli(s.LogMs))
	if err != nil {
		return VoidKeys
	}
	trial := s.Trial()
	if seen.External {
		void = trial.Rejoin(commit, seen)
	} else {
		void = trial.checkCommit(author, e, commit, seen)
	}
	if void != "" {
		return void
	}
	if !trial.LeavesAreMembers(seen.Next) {
		return VoidKeys
	}
	trial.replaceFounder()
	s.Members, s.Gone, s.Invites, s.Refreshed = trial.Members, trial.Gone, trial.Invites, trial.Refreshed
	s.Group, s.Epoch = seen.Next, seen.Next.Epoch()
	s.Founder = trial.Founder
	s.evictOldestGone()
	return ""
}

// Trial returns a scratch copy of s whose members and invites can be changed without affecting s. The Member
// values are shared: replace a Member, do not modify it.
func (s *State) Trial() *State {
	t := *s
	t.Members = make(map[demes.DeviceID]*Member, len(s.Members))
	for d, m := range s.Members {
		t.Members[d] = m
	}
	t.Gone = make(map[demes.DeviceID]Gone, len(s.Gone))
	for d, g := range s.Gone {
		t.Gone[d] = g
	}
	t.Invites = make(map[[32]byte]*Invite, len(s.Invites))
	for k, i := range s.Invites {
		invite := *i
		t.Invites[k] = &invite
	}
	return &t
}

// silenceRemoved handles an MLS commit that was rejected for having the wrong epoch. The devices that it tried to
// remove stay members for now, but their further events are ignored.
func (s *State) silenceRemoved(author *Member, commit *wire.Commit) {
	// The devices stay silenced until a later commit removes them. The removal thus takes effect even if its author
	// goes offline and cannot retry (spec/members.md#membership).
	for _, change := range commit.GetChanges() {
		m := s.Members[wire.Device(change.GetRemove())]
		if m != nil && m.SinceEpoch <= commit.GetEpoch() && MayRemove(author, m) { // a device that has joined again since then stays
			m.Leaving = true
		}
	}
}

// replaceFounder chooses a new founder (chat owner) if the founder's device has been removed. It prefers another
// device of the same account, then the longest-standing admin, then the longest-standing member. All devices of
// the chosen account get the founder role.
func (s *State) replaceFounder() {
	if s.Members[s.Founder] != nil || s.FirstRelease() {
		return
	}
	var heir *Member
	for _, d := range demes.SortedDevices(s.Members) {
		m := s.Members[d]
		if heir == nil {
			heir = m
			continue
		}
		outranks := RoleNumber(m.Role) > RoleNumber(heir.Role)
		isSenior := m.Role == heir.Role && m.SinceIndex < heir.SinceIndex
		if outranks || isSenior {
			heir = m
		}
	}
	if heir == nil {
		return
	}
	s.Founder = heir.Device
	for d, m := range s.Members {
		if m.Account == heir.Account {
			founder := *m
			founder.Role = demes.RoleFounder
			s.Members[d] = &founder
		}
	}
}

// AddsWithoutPath reports whether a commit that only adds devices may leave its author's keys as they are.
func (s *State) AddsWithoutPath() bool { return s.Rules() >= wire.HistoryRules }

// checkCommit validates a member's MLS commit and applies its membership changes to s, which must be a scratch
// copy from Trial. It returns the reason if the commit is rejected, or "". The MLS proposals must match the
// changes listed in the event exactly, and the author must be authorized to make each.
func (s *State) checkCommit(author *Member, e *demes.Event, commit *wire.Commit, seen *mls.Observed) (void string) {
	context, err := wire.Context(e)
	if err != nil {
		return VoidKeys
	}
	boundToEvent := LeafDevice(seen.Leaf) == author.Device && bytes.Equal(seen.AuthenticatedData, context[:])
	lacksPath := !seen.HasPath && !s.AddsWithoutPath() // MLS demands one of any commit that does more than add
	if !boundToEvent || lacksPath {
		return VoidKeys
	}
	if len(commit.GetChanges()) == 0 {
		if len(seen.Proposals) != 0 {
			return VoidKeys
		}
		if s.TooSoon(s.Refreshed, RefreshGap) {
			return VoidRate
		}
		s.Refreshed = s.currentInstant()
		return ""
	}
	proposals := newProposals(s.Group, seen)
	if len(proposals.adds) > MaxCommitAdds && !s.FirstRelease() {
		return VoidFull
	}
	for _, change := range commit.GetChanges() {
		switch kind := change.GetKind().(type) {
		case *wire.Change_Add:
			void = s.addMember(author, kind.Add, proposals)
		case *wire.Change_Remove:
			void = s.RemoveMember(author, wire.Device(kind.Remove))
			if void == "" && !proposals.consumeRemove(wire.Device(kind.Remove)) {
				void = VoidKeys
			}
		default:
			void = VoidKind
		}
		if void != "" {
			return void
		}
	}
	if !proposals.allConsumed() {
		return VoidKeys
	}
	return ""
}

// proposals holds the proposals of an MLS commit that have not yet been matched to one of the event's listed
// changes.
type proposals struct {
	adds        []*mls.KeyPackage
	removes     map[demes.DeviceID]bool
	unsupported bool // there is a proposal other than add or remove
}

// newProposals collects the add and remove proposals of an MLS commit. seen is the parsed commit, and group is the
// MLS group before it.
func newProposals(group *mls.Observer, seen *mls.Observed) *proposals {
	p := &proposals{removes: map[demes.DeviceID]bool{}}
	for _, one := range seen.Proposals {
		switch one.Type {
		case mls.ProposalAdd:
			p.adds = append(p.adds, one.KeyPackage)
		case mls.ProposalRemove:
			p.removes[LeafDevice(group.Leaf(one.Removed))] = true
		default:
			p.unsupported = true
		}
	}
	return p
}

// consumeAdd pops the next MLS add proposal, and reports whether its key package belongs to device and has the
// given hash.
func (p *proposals) consumeAdd(device demes.DeviceID, hash []byte) bool {
	if len(p.adds) == 0 {
		return false
	}
	next := p.adds[0]
	p.adds = p.adds[1:]
	sum := demes.Sum(next.Bytes())
	return bytes.Equal(sum[:], hash) && LeafDevice(next.Leaf) == device
}

// consumeRemove deletes the MLS proposal to remove device, and reports whether there was one.
func (p *proposals) consumeRemove(device demes.DeviceID) bool {
	named := p.removes[device]
	delete(p.removes, device)
	return named
}

// allConsumed reports whether every proposal of an MLS commit has been matched to a membership change that its
// event declares.
func (p *proposals) allConsumed() bool {
	return len(p.adds) == 0 && len(p.removes) == 0 && !p.unsupported
}

// Rejoin validates and records an MLS external commit, by which a member that lost its keys replaces its own leaf.
// It returns the reason if the commit is rejected, or "". The commit must change nothing else. It must carry the
// rejoining device's signature, because another member submits it to the log (spec/members.md#rejoining).
func (s *State) Rejoin(commit *wire.Commit, seen *mls.Observed) (void string) {
	device, err := wire.OpenVoucher(seen.AuthenticatedData, s.Chat, s.Epoch, seen.Leaf.SignatureKey)
	m := s.Members[device]
	if err != nil || m == nil {
		return VoidKeys
	}
	if LeafDevice(seen.Leaf) != device || len(commit.GetChanges()) != 0 {
		return VoidKeys
	}
	for _, p := range seen.Proposals {
		if p.Type != mls.ProposalExternalInit && (p.Type != mls.ProposalRemove || LeafDevice(s.Group.Leaf(p.Removed)) != device) {
			return VoidKeys
		}
	}
	if m.Leaving {
		return VoidRight
	}
	if s.TooSoon(m.Rejoined, RejoinGap) {
		return VoidRate
	}
	back := *m
	back.Rejoined = s.currentInstant()
	s.Members[device] = &back
	return ""
}

// Removes reports whether the MLS commit event e removes the device d or replaces it with another device.
func Removes(e *demes.Event, d demes.DeviceID) bool {
	commit := &wire.Commit{}
	if wire.UnmarshalChanges(e.Payload, commit) != nil {
		return false
	}
	return slices.ContainsFunc(commit.GetChanges(), func(change *wire.Change) bool {
		if wire.Device(change.GetRemove()) == d {
			return true
		}
		body := &wire.JoinBody{}
		return change.GetAdd() != nil && wire.Unmarshal(change.GetAdd().GetBody(), body) == nil && wire.Device(body.GetReplaces()) == d
	})
}
