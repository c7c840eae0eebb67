package chat

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/mls"
)

// View returns the chat's current state as the UI displays it.
func (c *Chat) View() demes.ChatView {
	f, shown := c.facts.State(), c.contents.Views().Provisional()
	v := demes.ChatView{
		ID: c.facts.ChatID().String(), Title: cmp.Or(shown.Title, foundingTitle(c)), Phase: c.shownPhase(), Mode: c.facts.Mode(), Term: f.Term, Generation: f.Head.Line,
		Position: f.Position, Epoch: f.Epoch, Me: c.shownSelf().String(), Founder: f.Founder.String(),
		Head:    demes.HeadView{Generation: f.Head.Line, Index: f.Head.Index, Hash: f.Head.Hash.String()},
		Problem: c.problem(), Members: memberViews(c), Latency: c.hosting.LatencyView(), Succession: []demes.RankView{},
		Suite: f.Suite.String(), PostQuantum: f.Suite == mls.XWing, Keys: keysView(c),
	}
	showSettings(c, &v.Settings, f)
	v.Untitled = v.Title == ""
	if v.Untitled {
		v.Title = titleFromMembers(c)
	}
	if !c.facts.Gone() && !c.facts.IsOutdated() {
		v.Apart = c.recovery.Apart()
		v.CanContinue, v.OffersContinue = missingVoters(c)
		for _, d := range c.proofs.Dissenters() {
			v.Dissenters = append(v.Dissenters, *c.roster.PeerView(d))
		}
	}
	shown.Show(&v)
	relays := c.mailbox.Boxes().ProvisionalRelays(shown.Unsettled)
	v.Mailbox, v.OwnMailbox = len(relays) > 0, c.mailbox.Boxes().Servers().HasAny(relays)
	v.Linked = c.links.isLinkedBrowser()
	v.ServerOffer, v.ReplaceableOrigins = c.servers.Question(), c.servers.ReplaceableOrigins()
	v.Mail, v.Unposted = c.mailbox.State(), c.mailbox.Writer().HasUnposted()
	v.Behind = c.mailbox.Behind()
	c.contents.Features().ShowChat(&v, shown.Unsettled)
	c.metadata.ShowRights(&v)
	showPending(c, &v, shown)
	v.History, v.Cleared = c.history.Progress(), c.contents.ClearedPosition()
	host, known := c.hosts.CurrentHost()
	if known && !c.facts.Gone() {
		v.Host = c.roster.PeerView(host)
	}
	for _, r := range ranks(c) {
		rank := demes.RankView{Device: r.Device.String(), Name: c.roster.Name(r.Device)}
		if r.ScoreUs >= 0 {
			score := float64(r.ScoreUs) / 1000
			rank.ScoreMs = &score
		}
		v.Succession = append(v.Succession, rank)
	}
	if steady := c.hosting.ResolveSteadyHost(shown.SteadyHost()); !steady.IsZero() && !c.facts.Gone() {
		v.SteadyHost = c.roster.PeerView(steady)
	}
	v.GuestsWaited = v.SteadyHost == nil && c.hosting.NeedsSteadyHost()
	v.JoinedAfter = c.changes.JoinedAfter()
	v.Next, v.HostChanges = nextHost(c, host, known), c.elections.Views()
	if c.facts.Mode() == demes.ModeProvisional && !c.facts.IsOutdated() && !c.facts.Gone() {
		absent := c.hosts.WaitsFor()
		v.WaitingFor, v.WaitingCount, v.WaitingText = absent.Names, absent.Needed, cmp.Or(absent.String(), "the election of a host")
		v.CodedWaiting = absent.Words()
		v.Joining, v.Removing = joiningPeople(c), removedPeople(c)
		v.MembersChanging = len(v.Removing) > 0 || membersChanging(c)
		v.DecidesByMail = c.mailbox.CanDecide()
	}
	needsMail := c.facts.Mode() == demes.ModeProvisional || !c.peers.AnyMemberConnected() // an only voter is its own host
	if needsMail && !c.facts.IsOutdated() && !c.facts.Gone() {
		v.AwaitsMember = c.mailbox.CatchUp().AwaitsMember()
	}
	v.Woken, v.LastPush = c.pushMemos.WakeState(), c.pushMemos.LastPush()
	v.Knocks = c.membership.JoinServer().Knocks()
	if ahead := highestPeerIndex(c); ahead > f.Head.Index+session.CheckpointInterval {
		v.CatchingUp = &demes.Progress{Done: f.Head.Index, Total: ahead}
	}
	return v
}

// shownPhase tells a removal from a leave.
func (c *Chat) shownPhase() demes.Phase {
	if c.facts.Phase() == demes.PhaseLeft && c.roster.WasRemoved(c.roster.PersonOf(c.facts.Self())) {
		return demes.PhaseRemoved // a void commit has silenced it, or it has left on its own; see watchRemovals
	}
	return c.facts.Phase()
}

// problem returns what keeps the chat from working, or nil.
func (c *Chat) problem() *demes.ProblemView {
	if c.roster.IsRevoked(c.facts.Self()) {
		return session.RevokedProblem().View()
	}
	if why := cmp.Or(c.facts.FatalError(), c.removalWatch.lingerProblem()); why != nil {
		return why
	}
	_, hasHost := c.hosts.CurrentHost()
	if !hasHost && !c.facts.Gone() && c.peers.PeopleAhead() > 0 { // one person's report only warns, and does not stop the chat
		return session.UpdateProblem().View()
	}
	return nil
}

// missingVoters returns the devices without which the chat could continue, and whether a change has waited for them
// so long that the user should be asked. It returns none while an update would bring one of them back.
func missingVoters(c *Chat) (missing []demes.Peer, isOverdue bool) {
	missing = c.recovery.Overdue()
	isOverdue = len(missing) > 0
	if !isOverdue {
		missing = slices.DeleteFunc(c.recovery.CouldContinue(), func(p demes.Peer) bool {
			d, _ := demes.ParseDeviceID(p.Device)
			return c.mailbox.Readers().WroteRecently(d) && !c.peers.IsConnected(d)
		})
	}
	awaitsUpdate := slices.ContainsFunc(missing, func(p demes.Peer) bool {
		d, _ := demes.ParseDeviceID(p.Device)
		return c.peers.Foreign(d) != ""
	})
	if awaitsUpdate {
		return nil, false
	}
	return missing, isOverdue
}

// titleFromMembers builds the display title of an untitled chat from the other people's names, or returns "" if
// there are no other people yet. On a storage-only peer, which never learns titles, it builds the title from the
// chat's short ID.
func titleFromMembers(c *Chat) string {
	if c.facts.IsKeeper() {
		return "Chat " + c.facts.ChatID().Short()
	}
	var people []demes.PersonView
	for _, d := range demes.SortedDevices(c.facts.State().Members) { // this device may not be a member
		m := c.facts.State().Members[d]
		p := demes.PersonView{Account: m.Account.String(), Name: c.roster.Name(d)}
		if c.roster.IsMine(d) || slices.ContainsFunc(people, func(o demes.PersonView) bool { return o.Account == p.Account }) {
			continue
		}
		people = append(people, p)
	}
	return demes.NamesTitle(people)
}

// FormerTitle builds a display title from the names of the other people who used to be in the chat. It returns ""
// if none is known.
func (c *Chat) FormerTitle() string { return demes.NamesTitle(formerPeople(c)) }

// GuestTitle builds a display title from the guests of the log's invites by name, also of expired ones. It returns "" if
// there are none.
func (c *Chat) GuestTitle() string {
	names := map[string]string{}
	for _, invite := range c.facts.State().Invites {
		if invite.GuestName != "" {
			account := invite.Guest.String()
			names[account] = max(names[account], invite.GuestName) // independent of the map's order
		}
	}
	var people []demes.PersonView
	for _, account := range slices.Sorted(maps.Keys(names)) {
		people = append(people, demes.PersonView{Account: account, Name: names[account]})
	}
	return demes.NamesTitle(people)
}

// formerPeople returns the people, other than the user, who have a device that is no longer in the chat.
func formerPeople(c *Chat) (people []demes.PersonView) {
	for _, d := range demes.SortedDevices(c.facts.State().Gone) {
		if c.facts.State().Gone[d].Keeper || c.roster.CertOf(d) == nil || c.roster.IsMine(d) {
			continue
		}
		p := demes.PersonView{Account: c.roster.PersonOf(d).String(), Name: c.roster.PersonName(d)}
		if !slices.ContainsFunc(people, func(o demes.PersonView) bool { return o.Account == p.Account }) {
			people = append(people, p)
		}
	}
	return people
}

// keysView returns, for the UI, whether this device has the chat's keys and how many message contents it is still
// missing.
func keysView(c *Chat) demes.KeysView {
	v := demes.KeysView{State: demes.KeysGood}
	switch {
	case c.facts.Gone() || c.facts.IsKeeper():
	case c.keys.Group() == nil:
		v.State = demes.KeysLost
	}
	v.Missing = c.contents.Fetcher().Progress()
	return v
}

// ranks returns the members in order of priority to become Raft leader, with their latency scores. A member that
// has not been ranked yet has the score -1.
func ranks(c *Chat) []ledger.Rank {
	scores := map[demes.DeviceID]int64{}
	for _, r := range c.facts.State().Plan {
		scores[r.Device] = r.ScoreUs
	}
	var out []ledger.Rank
	for _, d := range c.peers.Succession() {
		score, planned := scores[d]
		if !planned {
			score = -1
		}
		out = append(out, ledger.Rank{Device: d, ScoreUs: score})
	}
	return out
}

// nextHost returns the member that would take over if the host (Raft leader) failed now, or nil if there is none.
// That is the highest-priority online voter or, failing that, the highest-priority online member.
func nextHost(c *Chat, host demes.DeviceID, known bool) *demes.Peer {
	if !c.facts.State().Live {
		return nil
	}
	var spare *demes.Peer
	for _, d := range c.peers.Succession() {
		if known && d == host || !c.hosts.Online(d) {
			continue
		}
		if c.facts.State().Votes(d) {
			return c.roster.PeerView(d)
		}
		if spare == nil {
			spare = c.roster.PeerView(d)
		}
	}
	return spare
}

// memberViews returns the UI representation of all members, followed by all keepers (storage-only peers).
func memberViews(c *Chat) []demes.MemberView {
	out := []demes.MemberView{}
	voters, departing := c.hosts.Deciders(), c.roster.PendingDepartures()
	for _, d := range demes.SortedDevices(c.facts.State().Members) {
		m := c.facts.State().Members[d]
		hasLeft := !c.roster.IsMine(d) && departing[m.Account]
		view := demes.MemberView{
			Device: d.String(), Account: m.Account.String(), Name: c.roster.Name(d), Online: c.hosts.Online(d), Role: m.Role,
			Council: slices.Contains(voters, d), Held: c.reads.HeldBy(d), Read: c.reads.ReadBy(d), Leaving: m.Leaving || hasLeft,
			History: m.History, Revoked: c.roster.IsRevoked(d), Asleep: c.hosts.IsAsleep(d), Browser: m.IsBrowser(),
			Linkable: m.IsBrowser() && c.facts.State().LinksBrowsers(),
		}
		if m.Rejoined.Index != 0 {
			at := session.TimeOf(m.Rejoined.Ms)
			view.RejoinedAt = &at
		}
		if c.roster.IsMine(d) {
			view.Read = c.outbox.ReadMarks().Read()
		}
		if d == c.facts.Self() {
			view.Online, view.Asleep = !c.facts.Gone(), view.Asleep && !c.facts.Gone()
		} else if ping := c.hosting.LatencyTo(d); ping != nil {
			rtt := float64(ping.GetP50Us()) / 1000
			view.RTTms = &rtt
		}
		if d != c.facts.Self() && c.mailbox.Boxes().IsOn() {
			view.ByMail = !view.Online && c.mailbox.Readers().WroteRecently(d)
			view.LongAway = c.mailbox.Readers().IsLongAway(d)
			view.NoMailbox = !c.mailbox.Readers().IsReadBy(d)
		}
		c.links.showVersion(&view, d)
		if c.mailbox.Boxes().IsOn() && !view.Online && !c.roster.IsOut(d) {
			view.MailLimit = demes.MaxMailedInParts
		}
		out = append(out, view)
	}
	for _, d := range demes.SortedDevices(c.facts.State().Keepers) {
		k := c.facts.State().Keepers[d]
		_, account, _ := c.facts.Checker().OpenCert(k.Cert) // verified when the keeper joined
		view := demes.MemberView{
			Device: d.String(), Account: account.String(), Name: k.Name, Online: c.hosts.Online(d), Role: demes.RoleMember, Keeper: true,
			Held: c.reads.HeldBy(d), Asleep: c.hosts.IsAsleep(d), Server: c.servers.View(d),
			UnprovedOrigin: c.servers.FailedClaimOf(d),
		}
		if by := c.servers.ReplacementOf(d); !by.IsZero() {
			view.ReplacedBy = by.String()
		}
		c.links.showVersion(&view, d)
		out = append(out, view)
	}
	return out
}

// HasHeardFrom reports whether a member's device is online, writes letters, or has acknowledged a message.
func (c *Chat) HasHeardFrom(d demes.DeviceID) bool {
	writesLetters := c.mailbox.Boxes().IsOn() && c.mailbox.Readers().WroteRecently(d)
	_, hasChat := c.peers.VersionOf(d)
	isOnline := c.hosts.Online(d) && (hasChat || !c.peers.IsConnected(d)) // its link may be that of another chat
	return isOnline || writesLetters || c.reads.HeldBy(d) > 0
}

// membersChanging reports whether this device knows of an uncommitted member removal or role change.
func membersChanging(c *Chat) bool {
	for d, m := range c.facts.State().Members {
		if c.roster.RemovalOf(m) != nil || slices.ContainsFunc(c.facts.Pending().Logs[d], func(e *demes.Event) bool { return e.Kind == demes.KindRole }) {
			return true
		}
	}
	return slices.ContainsFunc(c.outbox.Unsigned(), func(item journal.OutboxItem) bool { return item.Kind == demes.KindRole })
}

// highestPeerIndex returns the highest committed log index reported by any connected peer.
func highestPeerIndex(c *Chat) (index uint64) {
	for _, p := range c.peers.All() {
		if p.Connected() {
			index = max(index, p.Head().Index)
		}
	}
	return index
}

// IsHost reports whether this device is the chat's host (Raft leader) and is still participating.
func (c *Chat) IsHost() bool {
	return c.hosts.Raft().IsHost() && !c.facts.Gone() && c.facts.FatalError() == nil
}
