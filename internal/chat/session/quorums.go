package session

import (
	"slices"

	"github.com/demes-chat/demes"
)

// "Who votes" is three questions. ledger.State.Council is whom the settled log names, council.Group.Voters is whom Raft
// has configured, and Hosts.Quorums is whom the next decision needs. They differ during a change of the council, which
// can take weeks by mail (spec/log.md#by-mail).

// Quorums returns the sets of voters of which the next decision needs a majority each. The first is Deciders.
func (hs *Hosts) Quorums() [][]demes.DeviceID {
	named, g := [][]demes.DeviceID{hs.facts.state.Council}, hs.Raft().Group()
	_, isHosted := hs.CurrentHost()
	if isHosted || g == nil {
		return named
	}
	if !g.HasConfiguration() {
		former := hs.formerCouncil()
		isNewVoter := len(former) > 0 && !slices.Contains(former, hs.facts.self)
		if isNewVoter {
			return append(named, former)
		}
		return named
	}
	configured := g.Quorums()
	votesByMail := hs.facts.mail.Open || g.Mail().HasIncumbent()
	isCurrent := g.Applied() >= hs.facts.state.Slot
	if votesByMail && isCurrent && len(configured[0]) > 1 { // an only vote that is passed on waits for its receiver
		return append(configured, named...)
	}
	return append(named, configured...)
}

// Deciders returns the voters that users see as the council: by mail the former ones, until a change has ended.
func (hs *Hosts) Deciders() []demes.DeviceID { return hs.Quorums()[0] }

// SetFormerCouncil sets the function that returns the council before the last change, or nil if that is unknown. A new
// voter has no other way to tell whose votes the change still needs.
func (hs *Hosts) SetFormerCouncil(voters func() []demes.DeviceID) { hs.formerCouncil = voters }
