package session

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/gate"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// Consent says what the user has not agreed to (docs/protocol.md#consent). The answers can change
// between two turns.
type Consent interface {
	IsBlocked(account demes.AccountID) bool
	// BlockedAs returns what a blocked person was called at that time; empty: it is not known.
	BlockedAs(account demes.AccountID) string
	// IsRequest reports whether somebody else has put the user into a chat, and the user has not accepted it.
	IsRequest(chat demes.ChatID) bool
	// HidesRead reports whether other people get no read receipts.
	HidesRead() bool
	// Unseen is odd while the user does not want to be shown as last seen: see Session.UnseenOf.
	Unseen() uint64
}

// Blocks reports whether the user has blocked the person of a device.
func (s *Session) Blocks(d demes.DeviceID) bool {
	return s.config.Consent != nil && s.config.Consent.IsBlocked(s.PersonOf(d))
}

// others reports whether there are other people in the chat, and whether one of them is not blocked.
func (s *Session) others() (some, welcome bool) {
	for d := range s.state.Members {
		if s.IsMine(d) {
			continue
		}
		if some = true; !s.Blocks(d) {
			return true, true
		}
	}
	return some, false
}

// IsBlocked reports whether the user has blocked everybody else in the chat.
func (s *Session) IsBlocked() bool {
	some, welcome := s.others()
	return some && !welcome
}

// BlockOf returns what the user's blocks say of a device.
func (s *Session) BlockOf(d demes.DeviceID) gate.Standing {
	if !s.Blocks(d) {
		return 0
	}
	_, welcome := s.others()
	_, reopened := s.ReopenedBy()
	return gate.Blocked | gate.ShutOut.If(!welcome || reopened)
}

// A blocked chat that somebody joins is a request, and its blocked people stay shut out until the user
// accepts it. Otherwise they would only have to invite somebody.

// blockedValue is stored at a commit in a blocked chat: the index before it, and a blocked device.
const blockedValue = "blocked"

// NoteBlocked remembers whether the chat is blocked. Call it before a commit is applied.
func (s *Session) NoteBlocked() {
	if !s.IsBlocked() {
		return
	}
	members := demes.SortedDevices(s.state.Members)
	s.blocked = append(journal.Number(s.state.Head.Index), members[slices.IndexFunc(members, s.Blocks)][:]...)
	s.Put(blockedValue, s.blocked)
}

// ReopenedBy returns a blocked person's device, if the chat has changed its members while it was blocked.
func (s *Session) ReopenedBy() (d demes.DeviceID, is bool) {
	if len(s.blocked) < 8 {
		return d, false
	}
	d = wire.Device(s.blocked[8:])
	return d, s.Blocks(d)
}

// Accept makes such a chat an ordinary group.
func (s *Session) Accept() {
	if len(s.blocked) > 0 {
		s.blocked = nil
		s.Put(blockedValue, nil)
		s.Notify(Notice{Kind: NoticeMembers})
	}
}

// AcceptByWriting calls Accept if a settled event shows that the user has written there, on any device.
func (s *Session) AcceptByWriting(e *demes.Event) {
	if len(s.blocked) > 0 && e.Kind == demes.KindMessage && s.IsMine(e.ID.Device) && e.Seen.Index > journal.ReadNumber(s.blocked) {
		s.Accept()
	}
}

// IsSilent reports whether the chat must not notify its user, nor tell the others that the user
// reads or types.
func (s *Session) IsSilent() bool {
	_, reopened := s.ReopenedBy()
	return s.config.Consent != nil && (s.config.Consent.IsRequest(s.chatID) || reopened || s.IsBlocked())
}

// HidesRead reports whether only the user's own devices learn how far the user reads.
func (s *Session) HidesRead() bool { return s.config.Consent != nil && s.config.Consent.HidesRead() }
