package ledger

import (
	"cmp"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
	"github.com/demes-chat/demes/internal/wire"
)

// This file decides from which index a new member reads (spec/members.md#history).

// HistoryChoice is the setting "New members see earlier messages".
type HistoryChoice struct {
	On    bool
	Index uint64 // at which it was chosen; 0: nobody has chosen
}

func (c HistoryChoice) encode() *wire.HistoryChoice {
	if c.Index == 0 {
		return nil
	}
	return &wire.HistoryChoice{On: c.On, ChosenAt: c.Index}
}

func (s *State) hasHistoryRules() bool { return s.Rules() >= wire.HistoryRules }

// applyHistory changes the history setting. It returns the reason if that is refused, or "".
func (s *State) applyHistory(author *Member, payload []byte) (void string) {
	if !s.hasHistoryRules() {
		return VoidKind
	}
	choice := &wire.HistoryChoice{}
	if wire.Unmarshal(payload, choice) != nil || choice.GetChosenAt() > s.Head.Index {
		return VoidMalformed
	}
	// Any member may repeat a stored "off" while the state has no choice: that only closes stored links.
	closesStoredLinks := s.History.Index == 0 && choice.GetChosenAt() != 0 && !choice.GetOn()
	if author.Role == demes.RoleMember && !closesStoredLinks {
		return VoidRight
	}
	if index := cmp.Or(choice.GetChosenAt(), s.Head.Index); index >= s.History.Index {
		s.History = HistoryChoice{On: choice.GetOn(), Index: index}
	}
	return ""
}

// InviteOf returns the invite that an author's event would add to the state at its head.
func (s *State) InviteOf(author demes.DeviceID, m *wire.Invite) *Invite {
	invite := &Invite{Author: author, UsesLeft: m.GetUses(), NotAfter: m.GetNotAfterMs(), Keeper: m.GetKeeper()}
	if !s.hasHistoryRules() {
		invite.History = m.GetHistory()
		return invite
	}
	if m.GetLasting() { // anybody may have the link, so only a guest whom an admin has approved gets the history
		invite.Lasting, invite.Approval, invite.BySetting, invite.Keeper = true, m.GetApproval(), m.GetApproval(), false
		return invite
	}
	invite.BySetting = m.GetBySetting() || m.GetHistory()
	invite.Guest = demes.AccountID(wire.HashOf(m.GetGuest()))
	if invite.IsByName() && wire.ValidName(m.GetGuestName()) {
		invite.GuestName = m.GetGuestName()
	}
	switch {
	case !invite.IsByName():
	case m.GetShownFrom() == 0:
		invite.GuestFrom, invite.Position = s.Head.Index, s.Position
	default: // nobody grants more than they may read
		invite.GuestFrom = max(m.GetShownFrom(), s.MayReadFrom(author))
	}
	return invite
}

// IsByName reports whether the invite admits only one person.
func (i *Invite) IsByName() bool { return i.Guest != demes.AccountID{} }

// SharesHistory reports whether a person who joins now by an invite gets all earlier messages. A knock has a nil invite.
func (s *State) SharesHistory(invite *Invite) bool {
	switch {
	case s.Planted.Has(planted.Chatty):
		return true
	case invite == nil || invite.BySetting:
		return s.History.On
	}
	return invite.History && (s.History.On || s.History.Index == 0)
}

// grantHistory sets how much of the chat's earlier history the new member m may read. invite may be nil.
func (s *State) grantHistory(m *Member, invite *Invite) {
	m.VisibleFrom = s.VisibleFrom(m.Account, m.SinceIndex) // as much as the person's other devices
	isNewPerson := s.DevicesOf(m.Account) == 0
	sharesAll := isNewPerson && s.SharesHistory(invite)
	if !s.hasHistoryRules() {
		isFirstGuest := s.Live && !s.FirstRelease() && s.isFirstToJoin(m.Account)
		sharesAll = isFirstGuest || invite != nil && invite.History
	}
	if sharesAll {
		m.VisibleFrom = 1
	}
	m.History = m.VisibleFrom < m.SinceIndex
	// Without a message since the person was added, their device is spared fetching the log, unless it gets all of it.
	isAddedByName := isNewPerson && invite != nil && invite.IsByName()
	if isAddedByName && (s.Position > invite.Position || invite.GuestFrom == 1) {
		m.VisibleFrom = min(m.VisibleFrom, invite.GuestFrom)
	}
	if !s.Live { // a lobby has no messages
		m.VisibleFrom = 1
	}
}

// isFirstToJoin reports whether the given account is new to a chat in which the founder has always been alone.
func (s *State) isFirstToJoin(account demes.AccountID) bool {
	for _, gone := range s.Gone {
		if !gone.Keeper {
			return false
		}
	}
	for _, m := range s.Members {
		if m.Account == account || m.Account != s.Members[s.Founder].Account {
			return false
		}
	}
	return true
}
