package chat

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

// View returns the chat as the user is shown it.
func (c *Chat) View() demes.ChatView {
	f, shown := c.State(), c.contents.Provisional()
	v := demes.ChatView{
		ID: c.ChatID().String(), Title: cmp.Or(shown.Title, foundingTitle(c)), Phase: c.Phase(), Mode: c.Mode(), Term: f.Term, Generation: f.Head.Line,
		Position: f.Position, Epoch: f.Epoch, Me: c.shownSelf().String(), Founder: f.Founder.String(),
		Head:    demes.HeadView{Generation: f.Head.Line, Index: f.Head.Index, Hash: f.Head.Hash.String()},
		Problem: c.Trouble(), Members: memberViews(c), Latency: c.hosting.LatencyView(), Succession: []demes.RankView{},
		Suite: f.Suite.String(), PostQuantum: f.Suite == mls.XWing, Keys: keysView(c),
		Settings: demes.SettingsView{AdminsInvite: f.Settings.AdminsInvite, DisappearAfterS: f.Settings.DisappearAfter / 1000, Copies: f.Settings.FileCopies()},
	}
	if v.Untitled = v.Title == ""; v.Untitled {
		v.Title = others(c)
	}
	if v.Phase == demes.PhaseLeft && c.WasRemoved(c.PersonOf(c.Self())) {
		v.Phase = demes.PhaseRemoved // a void commit has silenced it, or it has left by itself: see watchRemovals
	}
	if c.IsRevoked(c.Self()) {
		v.Problem = session.RevokedProblem().View()
	}
	if !c.Gone() && !c.isOutdated() {
		v.Apart, v.CanContinue = c.recovery.Apart(), c.recovery.CouldContinue()
	}
	if v.Problem == nil && v.Apart != nil && c.recovery.LeftBehind() {
		v.Problem = &demes.ProblemView{
			Code: demes.CodeWrongPhase, Title: "The others continue without this device",
			Detail: "It is not a member in their copy of the chat. Ask a member for a new invite. What you wrote stays here.",
		}
	}
	shown.Show(&v)
	c.contents.ShowRights(&v)
	v.History, v.Cleared = c.history.Progress(), c.contents.ClearedPosition()
	host, known := c.CurrentHost()
	if v.Problem == nil {
		v.Problem = c.lingerProblem()
	}
	if v.Problem == nil && !known && !c.Gone() && c.PeopleAhead() > 0 { // one person's word, which stops nothing
		v.Problem = session.UpdateProblem().View()
	}
	if known && !c.Gone() {
		v.Host = c.PeerView(host)
	}
	for _, r := range ranks(c) {
		rank := demes.RankView{Device: r.Device.String(), Name: c.Name(r.Device)}
		if r.ScoreUs >= 0 {
			score := float64(r.ScoreUs) / 1000
			rank.ScoreMs = &score
		}
		v.Succession = append(v.Succession, rank)
	}
	v.Next = nextHost(c, host, known)
	if c.Mode() == demes.ModeProvisional && !c.isOutdated() && !c.Gone() {
		v.WaitingFor, v.WaitingText = waiting(c)
		v.MembersChanging = membersChanging(c)
	}
	v.Knocks = c.membership.Knocks()
	if ahead := furthest(c); ahead > f.Head.Index+session.CheckpointEvery {
		v.CatchingUp = &demes.Progress{Done: f.Head.Index, Total: ahead}
	}
	return v
}

// others names the other people of a chat without a title; empty: there are none yet. A keeper
// does not learn titles, and gets a part of the chat's id.
func others(c *Chat) string {
	if c.IsKeeper() {
		return "Chat " + c.ChatID().Short()
	}
	var people []demes.PersonView
	for _, d := range demes.SortedDevices(c.State().Members) { // this device may be none of them
		m := c.State().Members[d]
		p := demes.PersonView{Account: m.Account.String(), Name: c.Name(d)}
		if c.IsMine(d) || slices.ContainsFunc(people, func(o demes.PersonView) bool { return o.Account == p.Account }) {
			continue
		}
		people = append(people, p)
	}
	return demes.NamesTitle(people)
}

// FormerTitle names the other people who were in the chat; empty if this device knows of none.
func (c *Chat) FormerTitle() string { return demes.NamesTitle(formerPeople(c)) }

// formerPeople returns the other people of whom a device has left the chat.
func formerPeople(c *Chat) (people []demes.PersonView) {
	for _, d := range demes.SortedDevices(c.State().Gone) {
		if c.State().Gone[d].Keeper || c.CertOf(d) == nil || c.IsMine(d) {
			continue
		}
		p := demes.PersonView{Account: c.PersonOf(d).String(), Name: c.PersonName(d)}
		if !slices.ContainsFunc(people, func(o demes.PersonView) bool { return o.Account == p.Account }) {
			people = append(people, p)
		}
	}
	return people
}

// keysView returns whether this device can read and write.
func keysView(c *Chat) demes.KeysView {
	v := demes.KeysView{State: demes.KeysGood}
	switch {
	case c.Gone() || c.IsKeeper():
	case c.keys.Group() == nil:
		v.State = demes.KeysLost
	}
	v.Missing = c.contents.Progress()
	return v
}

// ranks returns the succession, with members at its end that it does not name yet.
func ranks(c *Chat) []ledger.Rank {
	scores := map[demes.DeviceID]int64{}
	for _, r := range c.State().Plan {
		scores[r.Device] = r.ScoreUs
	}
	var out []ledger.Rank
	for _, d := range c.Succession() {
		score, planned := scores[d]
		if !planned {
			score = -1
		}
		out = append(out, ledger.Rank{Device: d, ScoreUs: score})
	}
	return out
}

// nextHost returns who takes over if the host disappears now: the first voter in line who is
// online, else the first member who is.
func nextHost(c *Chat, host demes.DeviceID, known bool) *demes.Peer {
	if !c.State().Live {
		return nil
	}
	var spare *demes.Peer
	for _, d := range c.Succession() {
		if known && d == host || !c.Online(d) {
			continue
		}
		if c.State().Votes(d) {
			return c.PeerView(d)
		}
		if spare == nil {
			spare = c.PeerView(d)
		}
	}
	return spare
}

func memberViews(c *Chat) []demes.MemberView {
	out := []demes.MemberView{}
	for _, d := range demes.SortedDevices(c.State().Members) {
		m := c.State().Members[d]
		view := demes.MemberView{
			Device: d.String(), Account: m.Account.String(), Name: c.Name(d), Online: c.Online(d), Role: m.Role,
			Council: c.State().Votes(d), Held: c.HeldBy(d), Read: c.ReadBy(d), Leaving: m.Leaving,
			History: m.History, Revoked: c.IsRevoked(d), Asleep: c.IsAsleep(d),
		}
		if m.Rejoined.Index != 0 {
			at := session.TimeOf(m.Rejoined.Ms)
			view.RejoinedAt = &at
		}
		if c.IsMine(d) {
			view.Read = c.outbox.Read()
		}
		if d == c.Self() {
			view.Online, view.Asleep = !c.Gone(), view.Asleep && !c.Gone()
		} else if ping := c.hosting.Ping(d); ping != nil {
			rtt := float64(ping.GetP50Us()) / 1000
			view.RTTms = &rtt
		}
		c.showVersion(&view, d)
		out = append(out, view)
	}
	for _, d := range demes.SortedDevices(c.State().Keepers) {
		k := c.State().Keepers[d]
		_, account, _ := wire.OpenCert(k.Cert) // checked when it came in
		out = append(out, demes.MemberView{
			Device: d.String(), Account: account.String(), Name: k.Name, Online: c.Online(d), Role: demes.RoleMember, Keeper: true,
			Held: c.HeldBy(d), Asleep: c.IsAsleep(d),
		})
		c.showVersion(&out[len(out)-1], d)
	}
	return out
}

// waiting says in words whom the chat waits for without a majority.
func waiting(c *Chat) (names []string, text string) {
	names, text = c.WaitsFor()
	if text == "" {
		text = "the election of a host"
	}
	return names, text
}

// membersChanging reports whether this device knows of a removal or a change of role that has not settled.
func membersChanging(c *Chat) bool {
	for d, m := range c.State().Members {
		if c.RemovalOf(m) != nil || slices.ContainsFunc(c.Pending().Logs[d], func(e *demes.Event) bool { return e.Kind == demes.KindRole }) {
			return true
		}
	}
	return slices.ContainsFunc(c.outbox.Unsigned(), func(item journal.OutboxItem) bool { return item.Kind == demes.KindRole })
}

// furthest returns the highest index that a connected device has settled.
func furthest(c *Chat) (index uint64) {
	for _, p := range c.Peers() {
		if p.Connected() {
			index = max(index, p.Head().Index)
		}
	}
	return index
}

// Seen reports whether a device is online. If not, lostAt is when its connection ended in
// this run, in Mono ms; 0: never.
func (c *Chat) Seen(d demes.DeviceID) (online bool, lostAt int64) {
	if p := c.Peers()[d]; p != nil && !p.Connected() {
		lostAt = p.LostAt()
	}
	return c.Online(d), lostAt
}

// Beat returns which host this device follows, for its heartbeats; nil if it knows none that works.
func (c *Chat) Beat() *wire.Hosting {
	host, known := c.CurrentHost()
	if !known || c.Gone() || c.Trouble() != nil || c.recovery.HostFails() {
		return nil
	}
	return &wire.Hosting{Chat: c.RawChatID(), Line: c.State().Head.Line, Term: c.CurrentTerm(), Host: host[:], Head: c.audit.HeadForBeat()}
}

// IsHost reports whether this device hosts the chat.
func (c *Chat) IsHost() bool { return c.Raft().IsHost() && !c.Gone() && c.Trouble() == nil }

// Contacts returns the members and keepers to connect to, with their addresses. A revoked device keeps
// them: some may hear of the revocation from nobody else.
func (c *Chat) Contacts() map[demes.DeviceID][]string {
	out := map[demes.DeviceID][]string{}
	if c.Gone() && !(c.IsRevoked(c.Self()) && c.State().IsMember(c.Self())) {
		return out
	}
	for d, m := range c.State().Members {
		if !c.IsRevoked(d) {
			out[d] = m.Addresses
		}
	}
	for d, k := range c.State().Keepers {
		out[d] = k.Addresses
	}
	delete(out, c.Self())
	return out
}

// SmallChat is the number of members up to which everybody sends heartbeats as often as
// the council.
const SmallChat = 5

// CouncilPeers returns the members with whom this device exchanges frequent heartbeats: those
// decide elections.
func (c *Chat) CouncilPeers() []demes.DeviceID {
	if c.Gone() || c.IsKeeper() {
		return nil
	}
	if len(c.State().Members) <= SmallChat { // the one that hosts a chat of two has no council to notice its end
		return demes.SortedDevices(c.State().Members)
	}
	if c.State().Votes(c.Self()) {
		return c.State().Council
	}
	if host, known := c.CurrentHost(); known {
		return []demes.DeviceID{host}
	}
	return c.State().Council
}
