package mailbox

import "github.com/demes-chat/demes/internal/chat/session/sessiontest"

// mailboxOf returns a mailbox without boxes, in a chat that has no other components but its proofs.
func mailboxOf(s *sessiontest.Device) *Mailbox {
	return newMailbox(s.Facts, s.Roster, s.Peers, s.Hosts, s.Reads, s.Status, s.Session.Turn, Components{Proofs: s.NewProofs()})
}
