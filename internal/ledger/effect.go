package ledger

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// applyFound validates and applies the chat's genesis event, the first entry of the log. Its author becomes the
// founder, the only member and the only Raft voter.
func (s *State) applyFound(entry Entry) (Outcome, string) {
	e, found := entry.Event, &wire.Found{}
	isGenesis := e.ID.Seq == 1 && demes.ChatID(e.Hash) == s.Chat
	if !isGenesis || exceedsBy(e.Lamport, 0, MaxLamportLead) || wire.Unmarshal(e.Payload, found) != nil {
		return Ignored, ""
	}
	device, account, err := s.Checker.OpenCert(found.GetCert())
	if err != nil || device != e.ID.Device || found.GetFormat() != Format {
		return Ignored, ""
	}
	validTitle := found.GetTitle() == "" || wire.ValidTitle(found.GetTitle())
	if !validTitle || !wire.ValidName(found.GetName()) || !wire.ValidAddresses(found.GetAddresses()) {
		return Ignored, ""
	}
	group, err := s.openGroup(found)
	if err != nil {
		return Ignored, ""
	}
	s.advance(entry, e.Hash)
	s.Format, s.Suite, s.Title, s.Founder, s.Group = found.GetFormat(), group.Suite(), found.GetTitle(), device, group
	s.Council = []demes.DeviceID{device}
	s.Lamport = e.Lamport
	s.Members[device] = &Member{
		Device: device, Account: account, Cert: found.GetCert(), Name: found.GetName(), Role: demes.RoleFounder,
		SinceIndex: s.Head.Index, VisibleFrom: s.Head.Index, SinceMs: s.LogMs, LastSeq: 1, LastHash: e.Hash, Addresses: found.GetAddresses(),
	}
	return Consumed, ""
}

// applyPayload applies the event e to the state by dispatching on its kind. It returns the reason if e is
// rejected, or "".
func (s *State) applyPayload(author *Member, e *demes.Event) (void string) {
	switch e.Kind {
	case demes.KindMessage:
		if !s.Live {
			return VoidLobby
		}
		s.Position++
		return ""
	case demes.KindAmend:
		if !s.Live {
			return VoidLobby
		}
		return ""
	case demes.KindStart:
		if s.Live || e.ID.Device != s.Founder {
			return VoidRight
		}
		s.Live = true
		return ""
	case demes.KindCommit:
		return s.applyCommit(author, e)
	case demes.KindLeave:
		author.Leaving = true
		return ""
	case demes.KindInvite:
		return s.applyInvite(author, e.Payload)
	case demes.KindRevoke:
		return s.applyRevoke(author, e.Payload)
	case demes.KindProfile:
		return s.applyProfile(author, e.Payload)
	case demes.KindRole:
		return s.applyRole(author, e.Payload)
	case demes.KindSettings:
		return s.applySettings(author, e.Payload)
	case demes.KindKeeper:
		return s.applyKeeperChange(author, e.Payload)
	case demes.KindHistory:
		return s.applyHistory(author, e.Payload)
	case demes.KindApproval:
		return s.applyApproval(author, e.Payload)
	}
	return VoidKind
}

// applyInvite adds the invite in payload to the state, after evicting expired invites. It returns the reason if
// the invite is rejected, or "".
func (s *State) applyInvite(author *Member, payload []byte) (void string) {
	invite := &wire.Invite{}
	if wire.Unmarshal(payload, invite) != nil {
		return VoidMalformed
	}
	made := s.InviteOf(author.Device, invite)
	needsAdmin := s.Settings.AdminsInvite || made.Lasting
	if needsAdmin && author.Role == demes.RoleMember {
		return VoidRight
	}
	key, ok := wire.Bytes32(invite.GetInviteKey())
	validUses := invite.GetUses() > 0 && invite.GetUses() <= MaxInviteUses
	if !ok || !validUses || s.Invites[key] != nil {
		return VoidMalformed
	}
	for k, i := range s.Invites {
		isReplaced := i.Lasting && made.Lasting
		if i.NotAfter < s.LogMs || isReplaced {
			delete(s.Invites, k)
		}
	}
	if len(s.Invites) >= MaxInvites {
		return VoidFull
	}
	s.Invites[key] = made
	return ""
}

// applyRevoke deletes the invite named in payload. It returns the reason if that is refused, or "". Only the
// invite's author, the chat's founder and admins may revoke it.
func (s *State) applyRevoke(author *Member, payload []byte) (void string) {
	revoke := &wire.Revoke{}
	if wire.Unmarshal(payload, revoke) != nil {
		return VoidMalformed
	}
	key, _ := wire.Bytes32(revoke.GetInviteKey())
	invite := s.Invites[key]
	if invite == nil {
		return VoidInvite
	}
	if !invite.BelongsTo(author.Device) && author.Role == demes.RoleMember {
		return VoidRight
	}
	delete(s.Invites, key)
	return ""
}

// applyProfile sets the name and the network addresses of the author's device from payload. It returns
// VoidMalformed if payload is invalid, or "".
func (s *State) applyProfile(author *Member, payload []byte) (void string) {
	profile := &wire.Profile{}
	if wire.Unmarshal(payload, profile) != nil || !wire.ValidName(profile.GetName()) || !wire.ValidAddresses(profile.GetAddresses()) {
		return VoidMalformed
	}
	author.Name, author.Addresses = profile.GetName(), slices.Clone(profile.GetAddresses())
	return ""
}

// applySettings replaces the chat's settings with those in payload. It returns the reason if that is refused, or
// "". Only the chat's founder and admins may change them.
func (s *State) applySettings(author *Member, payload []byte) (void string) {
	settings := &wire.Settings{}
	if wire.Unmarshal(payload, settings) != nil {
		return VoidMalformed
	}
	validTimer := settings.GetDisappearAfterMs() >= 0 && settings.GetDisappearAfterMs() <= MaxDisappear
	if !validTimer || settings.GetCopies() > BaseMembers {
		return VoidMalformed
	}
	if author.Role == demes.RoleMember {
		return VoidRight
	}
	s.Settings = readSettings(settings)
	return ""
}
