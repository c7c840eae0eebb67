package ledger

import (
	"bytes"
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Adopt makes a new device (the heir) the only member of a chat that was restored from a backup
// (spec/members.md#restored-chats). It fails, leaving the state unchanged, if any member belongs to another
// account.
//
// The chat continues with new MLS keys, on the log branch whose number is given as the line argument.
func (s *State) Adopt(line uint64, heir *wire.Found) error {
	device, account, err := s.Checker.OpenCert(heir.GetCert())
	if err != nil {
		return err
	}
	group, err := s.openGroup(heir)
	if err != nil {
		return err
	}
	_, was := s.Gone[device]
	isNew := !was && !s.Includes(device)
	sameGroup := group.Suite() == s.Suite && bytes.Equal(group.ID(), s.Group.ID())
	mayAdopt := isNew && sameGroup && s.DevicesOf(account) == len(s.Members)
	if !mayAdopt || !wire.ValidName(heir.GetName()) || !wire.ValidAddresses(heir.GetAddresses()) {
		return fmt.Errorf("%s cannot adopt the chat: %w", device.Short(), wire.ErrInvalid)
	}
	member := &Member{
		Device: device, Account: account, Cert: heir.GetCert(), Name: heir.GetName(), Role: demes.RoleFounder,
		SinceIndex: 1, VisibleFrom: 1, SinceMs: s.LogMs, Addresses: heir.GetAddresses(), // as the founder: no entry adds it
	}
	// All earlier devices are revoked.
	for _, d := range demes.SortedDevices(s.Members) {
		s.dropMember(d, true)
	}
	s.evictOldestGone()
	clear(s.Keepers) // they cannot follow either
	s.Members[device] = member
	s.Founder, s.Group, s.Epoch, s.Plan = device, group, group.Epoch(), nil
	// The heir starts a new Raft group.
	s.EnterLine(line, device)
	return nil
}
