package join

import (
	"bytes"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// A lasting link names people, and no maker (spec/members.md#the-lasting-link).

const awaitsApproval demes.Words = "An admin of the group has to let you in."

// hasLastingLink reports whether the join is by a group's lasting link.
func (j *join) hasLastingLink() bool {
	return j.link != nil && len(j.link.GetContacts()[0].GetAccount()) > 0
}

// inviterIn returns the person whom a base must list as a member, or nil without a link. Any whom a lasting link names will do.
func (j *join) inviterIn(base *wire.Base) *demes.AccountID {
	if j.link == nil {
		return nil
	}
	for _, c := range j.link.GetContacts() {
		isNamed := func(m *wire.MemberState) bool { return bytes.Equal(m.GetCert().GetAccount(), c.GetAccount()) }
		if len(c.GetAccount()) > 0 && slices.ContainsFunc(base.GetState().GetMembers(), isNamed) {
			return new(demes.AccountID(wire.HashOf(c.GetAccount())))
		}
	}
	return new(demes.AccountID(wire.HashOf(j.link.GetAccount())))
}
