package mls

import "testing"

func TestProposeTakesOneTimeAtMost(t *testing.T) {
	w := crowd(t, X25519, 2)
	group := w.members[0].group
	_, err := group.Propose(Proposal{Type: ProposalRemove, Removed: 1}, Envelope{}, w.now, w.now)
	refused(t, err, ErrProposal)
	if n := len(group.Pending()); n != 0 {
		t.Errorf("%d proposals wait, want none", n)
	}
}
