package chat

import (
	"cmp"
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/summary"
)

// Summary returns a typed snapshot of the chat, which other goroutines may read.
func (c *Chat) Summary() *summary.Chat {
	state, self, isGone := c.facts.State(), c.facts.Self(), c.facts.Gone()
	provisional := c.contents.Views().Provisional()
	s := &summary.Chat{
		ID: c.facts.ChatID(), Phase: c.shownPhase(), Title: cmp.Or(provisional.Title, foundingTitle(c)),
		IsNotes: c.IsNotes(), IsTroubled: c.isTroubled(), IsRestored: c.isRestored() && !c.roster.IsRevoked(self),
		HasMailbox: len(c.mailbox.Boxes().ProvisionalRelays(provisional.Unsettled)) > 0, IsProvisional: c.facts.Mode() == demes.ModeProvisional,
		Members: slices.Concat(c.summarizeMembers(), c.summarizeKeepers()), SinceMs: math.MaxInt64,
		KnowsMembers: !isGone || c.roster.IsRevoked(self) && state.IsMember(self),
	}
	s.WebApp, _ = provisional.WebApp()
	s.Successor, s.ReplaceableOrigins = c.roster.Successor(), c.servers.ReplaceableOrigins()
	if host, known := c.hosts.CurrentHost(); known && !isGone {
		s.Host = host
	}
	if !isGone && !c.facts.IsKeeper() {
		s.Vacant = c.roster.PeopleWhoRevoked()
	}
	for _, d := range demes.SortedDevices(state.Gone) {
		if c.roster.PersonOf(d) == c.roster.PersonOf(self) {
			s.OwnFormer = append(s.OwnFormer, d)
		}
	}
	for _, m := range state.Members {
		s.SinceMs = min(s.SinceMs, m.SinceMs)
	}
	return s
}

// isTroubled reports whether the chat has a problem, or goes on without this device.
func (c *Chat) isTroubled() bool {
	if c.problem() != nil {
		return true
	}
	if c.facts.Gone() || c.facts.IsOutdated() {
		return false
	}
	apart := c.recovery.Apart()
	return apart != nil && apart.Step == demes.ApartAskInvite
}

// IsOnline reports whether a member or keeper is online, with a release that this device can work with.
func (c *Chat) IsOnline(d demes.DeviceID) bool {
	_, isIncompatible := c.links.releaseOf(d)
	if d == c.facts.Self() {
		return !c.facts.Gone()
	}
	return c.hosts.Online(d) && !isIncompatible
}

func (c *Chat) summarizeDevice(d demes.DeviceID) summary.Member {
	release, isIncompatible := c.links.releaseOf(d)
	m := summary.Member{Device: d, IsOnline: c.IsOnline(d), IsTooOld: isIncompatible && release == demes.ReleaseOlder, SavesPower: c.hosts.IsAsleep(d)}
	m.IsAsleep = m.SavesPower && m.IsOnline
	return m
}

func (c *Chat) summarizeMembers() []summary.Member {
	members := c.facts.State().Members
	voters, departing, removed := c.hosts.Deciders(), c.roster.PendingDepartures(), removedMembers(c)
	all := make([]summary.Member, 0, len(members))
	for _, d := range demes.SortedDevices(members) {
		m, listed := c.summarizeDevice(d), members[d]
		m.Account, m.Name, m.Cert = listed.Account, c.roster.Name(d), listed.Cert
		m.IsBrowser, m.Votes = listed.IsBrowser(), slices.Contains(voters, d)
		m.IsRevoked, m.IsLeaving = c.roster.IsRevoked(d), listed.Leaving
		m.HasLeft = !c.roster.IsMine(d) && departing[m.Account]
		m.IsBeingRemoved = slices.ContainsFunc(removed, func(other demes.DeviceID) bool { return members[other].Account == m.Account })
		m.UsesMail = d != c.facts.Self() && !c.hosts.Online(d) && c.mailbox.Boxes().IsOn() && c.mailbox.Readers().WroteRecently(d)
		all = append(all, m)
	}
	return all
}

func (c *Chat) summarizeKeepers() (all []summary.Member) {
	keepers := c.facts.State().Keepers
	for _, d := range demes.SortedDevices(keepers) {
		m := c.summarizeDevice(d)
		m.IsKeeper, m.Name, m.Server = true, keepers[d].Name, c.servers.View(d)
		m.ReplacedBy, m.HasFailedClaim = c.servers.ReplacementOf(d), c.servers.FailedClaimOf(d) != ""
		_, m.Account, _ = c.facts.Checker().OpenCert(keepers[d].Cert) // verified when the keeper joined
		all = append(all, m)
	}
	return all
}
