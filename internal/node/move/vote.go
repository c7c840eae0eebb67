package move

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/summary"
)

// The old device stops voting when it is revoked. A chat whose quorum needs that vote would then stall.

// otherVoters returns the voters besides this device: those who are online or use the mailbox, and the rest.
func (m *Mover) otherVoters(chat Chat) (present, absent []summary.Member) {
	for _, one := range chat.Summary.Members {
		switch {
		case !one.Votes || one.Device == m.cfg.Me.Device:
		case one.IsOnline || one.UsesMail:
			present = append(present, one)
		default:
			absent = append(absent, one)
		}
	}
	return present, absent
}

// needsOwnVote reports whether this device votes in a chat, and the other voters who are present are no quorum.
func (m *Mover) needsOwnVote(chat Chat) bool {
	isOwnVote := func(one summary.Member) bool { return one.Votes && one.Device == m.cfg.Me.Device }
	present, absent := m.otherVoters(chat)
	return slices.ContainsFunc(chat.Summary.Members, isOwnVote) && len(present) <= len(absent)+1
}

// absentVoters returns the names of the other people whose votes are missing.
func (m *Mover) absentVoters(chat Chat) (names []string) {
	present, absent := m.otherVoters(chat)
	if chat.Summary.IsProvisional { // those who use the mailbox have to read it
		absent = append(absent, slices.DeleteFunc(present, func(one summary.Member) bool { return one.IsOnline })...)
	}
	for _, one := range absent {
		if one.Account != m.cfg.Me.Account {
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
	heir := chat.Summary.Find(to)
	if heir == nil || heir.IsBrowser && !isOnlyVoter {
		return
	}
	isHost := chat.Summary.Host == m.cfg.Me.Device
	online := slices.IndexFunc(present, func(one summary.Member) bool { return one.IsOnline })
	if isHost && online >= 0 {
		to = present[online].Device
	}
	_ = m.cfg.Handover(ctx, chat.Key, to)
}
