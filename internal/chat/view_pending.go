package chat

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/contents"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// showSettings copies the settings of a state into their view.
func showSettings(c *Chat, v *demes.SettingsView, s *ledger.State) {
	v.History = c.metadata.History(s)
	v.AdminsInvite, v.DisappearAfterS, v.Copies = s.Settings.AdminsInvite, s.Settings.DisappearAfter/1000, s.Settings.FileCopies()
}

// showPending adds to a view what the unsettled events will change (spec/members.md#pending-changes).
func showPending(c *Chat, v *demes.ChatView, shown contents.Provisional) {
	if c.facts.Gone() || c.facts.IsKeeper() {
		return
	}
	next, changes := c.changes.Predict(unsettledChanges(c, shown))
	v.PendingChanges = changes
	settings := v.Settings
	showSettings(c, &settings, next)
	settings.AdminsPost = shown.AdminsPost(settings.AdminsPost)
	if settings != v.Settings {
		v.PendingSettings = new(settings)
	}
	for d, m := range next.Members {
		if m.Role != c.facts.State().Members[d].Role {
			at := slices.IndexFunc(v.Members, func(shown demes.MemberView) bool { return shown.Device == d.String() })
			v.Members[at].PendingRole = m.Role
		}
	}
}

// unsettledChanges returns the pending and queued events that may change the chat, in their provisional order.
func unsettledChanges(c *Chat, shown contents.Provisional) (events []*demes.Event) {
	amends := map[demes.EventID]*demes.Event{}
	for _, change := range shown.Unsettled {
		if wire.ChangesChat(change.Says) {
			amends[change.Event.ID] = change.Event
		}
	}
	for _, log := range c.facts.Pending().Logs {
		for _, e := range log {
			if e.Kind.Decides() || amends[e.ID] != nil {
				events = append(events, e)
			}
		}
	}
	ledger.SortEvents(events)
	for _, item := range c.outbox.Unsigned() {
		id := demes.EventID{Device: c.facts.Self(), Seq: item.Seq}
		if amends[id] != nil {
			events = append(events, amends[id])
		} else if item.Kind.Decides() && !c.outbox.IsClosed() {
			events = append(events, &demes.Event{ID: id, Kind: item.Kind, Payload: item.Payload, SentAt: item.SentAt})
		}
	}
	if grant := c.metadata.ExpectedGrant(); grant != nil {
		events = append(events, grant)
	}
	return events
}

// joiningPeople returns the people whom a pending MLS commit adds to the chat, and the members who wait with a further
// device.
func joiningPeople(c *Chat) (people []demes.PersonView) {
	state, added := c.facts.State(), map[demes.AccountID]bool{}
	for _, author := range demes.SortedDevices(c.facts.Pending().Commits) {
		for _, e := range c.facts.Pending().Logs[author] {
			for _, body := range addedBy(e, state.Epoch) {
				account := demes.AccountID(wire.HashOf(body.GetCert().GetAccount()))
				added[account] = true
				if state.DevicesOf(account) == 0 && wire.ValidName(body.GetName()) {
					people = appendPerson(people, account, body.GetName())
				}
			}
		}
	}
	for _, body := range c.membership.JoinServer().ApprovedGuests() {
		people = appendPerson(people, demes.AccountID(wire.HashOf(body.GetCert().GetAccount())), body.GetName())
	}
	for _, d := range demes.SortedDevices(state.Members) {
		account := state.AccountOf(d)
		if added[account] || c.membership.JoinServer().IsReturning(account) {
			people = appendPerson(people, account, c.roster.Name(d))
		}
	}
	return people
}

// addedBy returns the join requests that an event grants, if it is an MLS commit of the given epoch or a later one.
// Their signatures are not verified, so they are only fit for display.
func addedBy(e *demes.Event, epoch uint64) (bodies []*wire.JoinBody) {
	commit := &wire.Commit{}
	if e.Kind != demes.KindCommit || wire.Unmarshal(e.Payload, commit) != nil || commit.GetEpoch() < epoch {
		return nil
	}
	for _, change := range commit.GetChanges() {
		body := &wire.JoinBody{}
		if change.GetAdd() != nil && wire.Unmarshal(change.GetAdd().GetBody(), body) == nil {
			bodies = append(bodies, body)
		}
	}
	return bodies
}

// removedPeople returns the people who are still members although this device knows of their removal.
func removedPeople(c *Chat) (people []demes.PersonView) {
	for _, d := range removedMembers(c) {
		people = appendPerson(people, c.facts.State().Members[d].Account, c.roster.Name(d))
	}
	return people
}

// removedMembers returns the members that an unfinished removal of a person names.
func removedMembers(c *Chat) (named []demes.DeviceID) {
	for _, r := range slices.Concat(c.roster.Excluded().GetRemovals(), c.roster.PendingRemovals()) {
		m := c.facts.State().Members[wire.Device(r.GetDevice())]
		if r.GetPerson() && m != nil && m.SinceIndex == r.GetSinceIndex() {
			named = append(named, m.Device)
		}
	}
	return named
}

// appendPerson appends a person to a list, unless the list has that account.
func appendPerson(people []demes.PersonView, account demes.AccountID, name string) []demes.PersonView {
	p := demes.PersonView{Account: account.String(), Name: name}
	if slices.ContainsFunc(people, func(other demes.PersonView) bool { return other.Account == p.Account }) {
		return people
	}
	return append(people, p)
}
