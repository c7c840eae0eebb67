package ledger

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// addMember validates a join request and adds its device as a member. It returns the reason if the request is
// rejected, or "". It consumes the matching MLS proposals from p. A device that replaces another device of its
// account inherits the role.
func (s *State) addMember(author *Member, request *wire.JoinRequest, p *proposals) (void string) {
	body, device, err := s.Checker.OpenJoin(request)
	if err != nil || demes.ChatID(wire.HashOf(body.GetChat())) != s.Chat {
		return VoidMalformed
	}
	if reason := s.CheckJoin(author.Device, body, device); reason != "" {
		return reason
	}
	if !p.consumeAdd(device, body.GetKeyPackageHash()) {
		return VoidKeys
	}
	_, account, _ := s.Checker.OpenCert(body.GetCert())
	member := &Member{
		Device: device, Account: account, Cert: body.GetCert(), Name: body.GetName(), Role: s.roleOfAccount(account),
		SinceIndex: s.Head.Index, SinceMs: s.LogMs, SinceEpoch: s.Epoch + 1, Addresses: body.GetAddresses(),
	}
	if body.GetPrekey() {
		member.Addresses = wire.RequestAddresses(body.GetAddresses(), author.Account)
	}
	if key, invited := wire.Bytes32(body.GetInviteKey()); invited {
		s.grantHistory(member, s.Invites[key])
		s.Invites[key].spendApproval(body)
		s.useInvite(key)
	} else {
		s.grantHistory(member, nil)
	}
	if gone, was := s.Gone[device]; was {
		member.LastSeq, member.LastHash = gone.LastSeq, gone.LastHash
		delete(s.Gone, device)
	}
	if old := wire.Device(body.GetReplaces()); !old.IsZero() {
		if !p.consumeRemove(old) {
			return VoidKeys
		}
		s.dropMember(old, true)
		if s.Founder == old {
			s.Founder = device
		}
	}
	s.Members[device] = member
	return ""
}

// useInvite decrements the remaining uses of an invite, and deletes it when none are left.
func (s *State) useInvite(key [32]byte) {
	s.Invites[key].UsesLeft--
	if s.Invites[key].UsesLeft == 0 {
		delete(s.Invites, key)
	}
}

// TryAdd simulates an MLS commit in which the author admits the sender of a join request. It returns the reason
// why that commit would be rejected, or "". It modifies s, so call it on a scratch copy. The last argument is the
// device that the new one replaces, if any.
func (s *State) TryAdd(author demes.DeviceID, request *wire.JoinRequest, keys *mls.KeyPackage, replaces demes.DeviceID) (void string) {
	return s.addMember(s.Members[author], request, &proposals{adds: []*mls.KeyPackage{keys}, removes: map[demes.DeviceID]bool{replaces: true}})
}

// VisibleFrom returns the first log index that a new device of the given account may read. By default that is
// joinIndex, where the device joins. The device inherits any earlier access that the account's other devices have.
func (s *State) VisibleFrom(account demes.AccountID, joinIndex uint64) uint64 {
	for _, m := range s.Members {
		if m.Account == account {
			joinIndex = min(joinIndex, m.VisibleFrom)
		}
	}
	return joinIndex
}

// roleOfAccount returns the role that all devices of account share, or RoleMember if it has no device in the chat.
func (s *State) roleOfAccount(account demes.AccountID) demes.Role {
	for _, m := range s.Members {
		if m.Account == account {
			return m.Role
		}
	}
	return demes.RoleMember
}

// CheckJoin returns the reason why author cannot add device to the chat, or "" if it can. body is the device's
// join request. It must have a currently valid invite, unless author may admit the device without one
// (spec/members.md#joining).
func (s *State) CheckJoin(author demes.DeviceID, body *wire.JoinBody, device demes.DeviceID) (void string) {
	if s.Includes(device) || s.Gone[device].Revoked || body.GetKeeper() {
		return VoidRight
	}
	_, account, err := s.Checker.OpenCert(body.GetCert())
	if err != nil {
		return VoidMalformed
	}
	devices := s.DevicesOf(account)
	old := wire.Device(body.GetReplaces())
	if !old.IsZero() && (s.Members[old] == nil || s.Members[old].Account != account) {
		return VoidRight
	}
	if len(s.Members) >= s.MemberLimit() || devices >= MaxDevices {
		if old.IsZero() {
			return VoidFull
		}
	}
	switch {
	case body.GetPrekey() && !s.mayUsePrekey(author, body, device):
		return VoidRight
	case len(body.GetInviteKey()) > 0:
		return s.checkInvite(body)
	case body.GetNotAfterMs() < s.LogMs:
		return VoidInvite
	case !s.mayAddWithoutInvite(author, device, devices):
		return VoidRight
	}
	return ""
}

// checkInvite returns the reason why the invite in a join request cannot be used, or "" if it can. Expiry is
// judged by the log's timestamps.
func (s *State) checkInvite(body *wire.JoinBody) (void string) {
	key, _ := wire.Bytes32(body.GetInviteKey())
	invite := s.Invites[key]
	requestExpired := body.GetNotAfterMs() < s.LogMs
	usable := invite != nil && invite.UsesLeft > 0 && invite.NotAfter >= s.LogMs
	if requestExpired || !usable || !invite.Lasting && s.Members[invite.Author] == nil {
		return VoidInvite
	}
	isForAnother := invite.IsByName() && invite.Guest != demes.AccountID(wire.HashOf(body.GetCert().GetAccount()))
	isForOtherKind := invite.Keeper && !body.GetKeeper() || invite.Lasting && body.GetKeeper()
	if isForOtherKind || isForAnother || !s.IsHonoured(invite) {
		return VoidRight
	}
	if s.LacksApproval(invite, body) {
		return VoidUnapproved
	}
	return ""
}

// IsHonoured reports whether the author of an invite still has the right to make it.
func (s *State) IsHonoured(invite *Invite) bool {
	return !s.hasHistoryRules() || invite.Lasting || s.MayInvite(invite.Author)
}

// mayAddWithoutInvite reports whether the author may add the device to the chat without an invite. accountDevices
// is how many devices of that device's account are already members.
func (s *State) mayAddWithoutInvite(author, device demes.DeviceID, accountDevices int) bool {
	_, was := s.Gone[device]
	switch {
	// Any member may add a new device of an account that is already in the chat.
	case accountDevices > 0 && !was:
		return true
		// Until messaging starts, only the founder may add other devices.
	case !s.Live:
		return author == s.Founder
	}
	// After that, anyone who may invite can add a newcomer. A former member needs an invite.
	newcomer := !was && accountDevices == 0
	return newcomer && s.MayInvite(author) && !s.FirstRelease()
}

// MayInvite reports whether device may create invites, and approve join requests that have no invite.
func (s *State) MayInvite(device demes.DeviceID) bool {
	m := s.Members[device]
	return m != nil && (m.Role != demes.RoleMember || !s.Settings.AdminsInvite)
}

// DevicesOf returns how many devices of an account are members.
func (s *State) DevicesOf(account demes.AccountID) (n int) {
	for _, m := range s.Members {
		if m.Account == account {
			n++
		}
	}
	return n
}

// RemoveMember removes device from the chat's members, or returns the reason why author cannot remove it. If
// device is the chat's founder and author belongs to the same account, author becomes the founder.
func (s *State) RemoveMember(author *Member, device demes.DeviceID) (void string) {
	member := s.Members[device]
	if member == nil {
		return VoidMalformed
	}
	if !MayRemove(author, member) {
		return VoidRight
	}
	own := member.Account == author.Account
	if own && s.Founder == device {
		s.Founder = author.Device
	}
	s.dropMember(device, own)
	return ""
}

// MayRemove reports whether one member (the author) has permission to remove another member from the chat.
func MayRemove(author, member *Member) bool {
	// No device may remove itself.
	if member.Device == author.Device {
		return false
	}
	// Anyone may remove a device that has left, or another device of their own account. Otherwise the author needs a
	// higher role, so no other account can remove the founder.
	return member.Leaving || member.Account == author.Account || RoleNumber(author.Role) > RoleNumber(member.Role)
}

// RoleNumber returns the wire encoding of role. A role with a higher number may remove one with a lower number.
func RoleNumber(role demes.Role) uint32 { return roleNumbers[role] }

// dropMember deletes a member and the invites that it created. It leaves a tombstone in s.Gone, with the sequence
// number and hash of the member's last event. If revoked is set, the device can never join again.
func (s *State) dropMember(device demes.DeviceID, revoked bool) {
	member := s.Members[device]
	delete(s.Members, device)
	s.Gone[device] = Gone{LastSeq: member.LastSeq, LastHash: member.LastHash, Name: member.Name, Index: s.Head.Index, Revoked: revoked}
	for key, invite := range s.Invites {
		// An invite by name would let its guest return, and read what was written meanwhile.
		isGuestGone := invite.Guest == member.Account && s.DevicesOf(member.Account) == 0
		if invite.BelongsTo(device) || isGuestGone {
			delete(s.Invites, key)
		}
	}
}
