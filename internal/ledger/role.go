package ledger

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// applyRole assigns the role in payload to all devices of an account. It returns the reason if that is refused, or "".
// A founder who passes on that role becomes an admin.
func (s *State) applyRole(author *Member, payload []byte) (void string) {
	change := &wire.Role{}
	if wire.Unmarshal(payload, change) != nil {
		return VoidMalformed
	}
	highest := demes.RoleAdmin
	if s.hasHistoryRules() {
		highest = demes.RoleFounder
	}
	raw, isAccount := wire.Bytes32(change.GetAccount())
	if !isAccount || change.GetRole() > RoleNumber(highest) {
		return VoidMalformed
	}
	account, role := demes.AccountID(raw), roleOf(change.GetRole())
	if !s.MayGiveRole(author, account, role) {
		return VoidRight
	}
	if s.DevicesOf(account) == 0 {
		return VoidMalformed
	}
	if role == demes.RoleFounder {
		heir := s.FirstDeviceOf(account)
		if heir.Role != demes.RoleAdmin || !s.People()[account] {
			return VoidRight
		}
		s.Founder = heir.Device
		s.setRole(author.Account, demes.RoleAdmin)
	}
	s.setRole(account, role)
	return ""
}

// MayGiveRole reports whether the author may give another account a role. The founder may give any, and an admin may
// make a member an admin.
func (s *State) MayGiveRole(author *Member, account demes.AccountID, role demes.Role) bool {
	raisesMember := role == demes.RoleAdmin && s.roleOfAccount(account) == demes.RoleMember
	namesAdmin := s.hasHistoryRules() && author.Role == demes.RoleAdmin && raisesMember
	return author.Account != account && (author.Role == demes.RoleFounder || namesAdmin)
}

func (s *State) setRole(account demes.AccountID, role demes.Role) {
	for _, m := range s.Members {
		if m.Account == account {
			m.Role = role
		}
	}
}
