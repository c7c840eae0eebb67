package move

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
)

// The old device stops voting when it is revoked. A chat whose quorum needs that vote would then stall.

// otherVoters returns the voters besides this device: those who are online or use the mailbox, and the rest.
func (m *Mover) otherVoters(chat Chat) (present, absent []demes.MemberView) {
	for _, one := range chat.Members {
		switch {
		case !one.Council || one.Device == m.cfg.Me.Device.String():
		case one.Online || one.ByMail:
			present = append(present, one)
		default:
			absent = append(absent, one)
		}
	}
	return present, absent
}

// needsOwnVote reports whether this device votes in a chat, and the other voters who are present are no quorum.
func (m *Mover) needsOwnVote(chat Chat) bool {
	isOwnVote := func(one demes.MemberView) bool { return one.Council && one.Device == m.cfg.Me.Device.String() }
	present, absent := m.otherVoters(chat)
	return slices.ContainsFunc(chat.Members, isOwnVote) && len(present) <= len(absent)+1
}

// absentVoters returns the names of the other people whose votes are missing.
func (m *Mover) absentVoters(chat Chat) (names []string) {
	present, absent := m.otherVoters(chat)
	if chat.Mode == demes.ModeProvisional { // those who use the mailbox have to read it
		absent = append(absent, slices.DeleteFunc(present, func(one demes.MemberView) bool { return one.Online })...)
	}
	for _, one := range absent {
		if one.Account != m.cfg.Me.Account.String() {
			names = append(names, one.Name)
		}
	}
	return names
}

// passVote takes the next step towards giving this device's vote to its successor, which gets it by becoming host. A host
// cannot give a seat of a larger council to its own person's device, so another voter hosts first. The next review retries.
func (m *Mover) passVote(ctx context.Context, chat Chat, to demes.DeviceID) {
	present, absent := m.otherVoters(chat)
	isOnlyVoter := len(present)+len(absent) == 0
	heir := m.successorIn(chat)
	if heir == nil || heir.Browser && !isOnlyVoter {
		return
	}
	isHost := chat.Host != nil && chat.Host.Device == m.cfg.Me.Device.String()
	online := slices.IndexFunc(present, func(one demes.MemberView) bool { return one.Online })
	if isHost && online >= 0 {
		to, _ = demes.ParseDeviceID(present[online].Device) // the chat wrote it
	}
	_ = m.cfg.Chats.Handover(ctx, chat.Key, &to)
}
