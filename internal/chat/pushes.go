package chat

import (
	"cmp"
	"maps"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/policy"
	"github.com/demes-chat/demes/internal/chat/push"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// Pushes returns the pushes that this device sends as the chat's server.
func (c *Chat) Pushes() *push.Pushes { return c.pushes }

// PushMemos returns what this member tells the chat's server about pushes.
func (c *Chat) PushMemos() *push.Memos { return c.pushMemos }

// PushBoxes returns the secrets of the boxes that a server reads. An invite's box counts before the invite has settled,
// which takes a voter, and after it is used up, because its guest may ask again.
func (c *Chat) PushBoxes() []demes.Hash {
	invites, state := c.membership.UnsettledInvites(), c.facts.State()
	maps.Copy(invites, state.Invites)
	maps.DeleteFunc(invites, func(_ [32]byte, i *ledger.Invite) bool { return i.Keeper || i.NotAfter < state.LogMs })
	return c.pushes.Boxes(maps.Keys(invites))
}

// HandlePushBox handles a memo from one of the PushBoxes.
func (c *Chat) HandlePushBox(box demes.Hash, memo []byte) {
	if from, isMember := c.pushes.OwnerOf(box); isMember {
		c.pushes.Step(from, memo)
		return
	}
	letter, from, err := wire.OpenLetter(memo, c.facts.ChatID())
	switch {
	case err != nil:
	case letter.GetJoin() != nil:
		recordGuest(c, from, box, letter)
	case letter.GetGuestMemo() != nil:
		c.pushes.StepGuestMemo(from, letter.GetGuestMemo())
	case len(letter.GetEnclosures()) > 0:
		c.pushes.StepAnswer(from, wire.HashOf(letter.GetEnclosures()[0].GetKeyHash()), !letter.GetMore())
	}
}

// recordGuest handles a join request on a server. One that cannot succeed wakes nobody, but its refusal wakes the guest.
func recordGuest(c *Chat, from demes.DeviceID, box demes.Hash, letter *wire.LetterBody) {
	body, signer, err := c.facts.Checker().OpenJoin(letter.GetJoin().GetRequest())
	if err != nil || signer != from {
		return
	}
	guest := push.Guest{Box: box, AnswerKey: demes.Sum(letter.GetAsk().GetKey()), IsBrowser: wire.IsBrowser(body.GetAddresses())}
	var awaited []demes.DeviceID
	sponsor, mayJoin := c.membership.SponsorOf(from, body)
	if mayJoin {
		awaited, guest.NeedsOwn = awaitedFor(c, from, body, letter)
	}
	if mayJoin && !c.facts.State().IsMember(from) && len(body.GetInviteKey()) > 0 {
		guest.NeedsApproval, guest.Welcomers = c.membership.IsUnapproved(body), believedBy(c.facts.State(), body, letter)
	}
	c.pushes.AddGuest(from, guest, awaited, sponsor)
}

// awaitedFor returns the members who have the next step of a join. needsOwn reports whether that cannot settle without
// another device of the guest's person.
func awaitedFor(c *Chat, guest demes.DeviceID, body *wire.JoinBody, letter *wire.LetterBody) (awaited []demes.DeviceID, needsOwn bool) {
	state, voters := c.facts.State(), c.hosts.Deciders()
	isMajority := func(some []demes.DeviceID) bool { return 2*len(some) > len(voters) }
	without := func(all []demes.DeviceID, omits func(demes.DeviceID) bool) []demes.DeviceID {
		return slices.DeleteFunc(slices.Clone(all), omits)
	}
	isLost := func(d demes.DeviceID) bool {
		return c.roster.IsOut(d) || revokes(letter.GetJoin(), state.AccountOf(d), d)
	}
	isOwn := func(d demes.DeviceID) bool { return state.AccountOf(d) == wire.Certified(body.GetCert()).Account }

	if !state.IsMember(guest) && c.membership.IsUnapproved(body) {
		return without(devicesOf(state, func(m *ledger.Member) bool { return m.Role != demes.RoleMember }), isLost), false
	}

	// One of those whom the guest believes posts its welcome, or continues the chat without its lost voters.
	believed := without(believedBy(state, body, letter), isLost)
	if admitted := state.Members[guest]; admitted != nil && admitted.LastSeq == 0 { // only who was there has its welcome
		cameLater := func(d demes.DeviceID) bool { return state.Members[d].SinceIndex >= admitted.SinceIndex }
		if wereThere := without(believed, cameLater); len(wereThere) > 0 {
			believed = wereThere
		}
	}
	if len(body.GetInviteKey()) > 0 { // the link's maker comes first
		believed = believed[:min(1, len(believed))]
	}

	usable := without(voters, isLost)
	linked := without(usable, func(d demes.DeviceID) bool { return !c.peers.Present(d) })
	switch {
	case state.IsMember(guest) || !isMajority(usable):
		return believed, false
	case isMajority(linked):
		return linked, false
	case !isMajority(without(usable, isOwn)) && len(body.GetInviteKey()) > 0: // only a member can tell it so
		return slices.Concat(usable, believed), true
	}
	return usable, false
}

// believedBy returns the devices whose welcome a guest accepts, in the order of its link.
func believedBy(state *ledger.State, body *wire.JoinBody, letter *wire.LetterBody) (believed []demes.DeviceID) {
	for _, raw := range letter.GetBelieves() {
		believed = append(believed, wire.Device(raw))
	}
	for _, raw := range letter.GetBelievesAccounts() {
		if len(body.GetInviteKey()) > 0 { // a lasting link
			believed = append(believed, devicesOf(state, func(m *ledger.Member) bool { return m.Account == demes.AccountID(wire.HashOf(raw)) })...)
		}
	}
	return believed
}

// devicesOf returns the members that match, sorted.
func devicesOf(state *ledger.State, matches func(*ledger.Member) bool) []demes.DeviceID {
	return slices.DeleteFunc(demes.SortedDevices(state.Members), func(d demes.DeviceID) bool { return !matches(state.Members[d]) })
}

// revokes reports whether a join request carries a valid revocation of a device.
func revokes(ask *wire.JoinAsk, account demes.AccountID, d demes.DeviceID) bool {
	return slices.ContainsFunc(ask.GetRevocations(), func(r *wire.Revocation) bool {
		if wire.Certified(r.GetRevoked()) != (wire.AccountDevice{Account: account, Device: d}) {
			return false
		}
		_, err := wire.OpenRevocation(r)
		return err == nil
	})
}

// recordForPushes passes an event, which may be nil, to both sides of a server's pushes if it is a message. The server
// cannot read a deletion or a mention, so its author reports those.
func recordForPushes(c *Chat, e *demes.Event) {
	switch {
	case e == nil:
	case e.Kind == demes.KindMessage:
		c.pushes.AddMessage(e.ID)
		c.pushMemos.AddMessage(e.ID)
		recordMention(c, e, e.ID)
	case e.Kind == demes.KindAmend && e.ID.Device == c.facts.Self():
		amend := wire.AmendIn(e.Plain)
		if amend.GetDelete() && amend.GetBoard() == nil {
			c.pushMemos.AddDeletion(e.ID.Seq, wire.GetRef(amend.GetTarget()))
		}
		if amend.GetEdit() != "" {
			recordMention(c, e, wire.GetRef(amend.GetTarget()))
		}
	}
}

// recordMention reports whom e is for, if this device wrote it. e is a message, or an edit of that.
func recordMention(c *Chat, e *demes.Event, message demes.EventID) {
	if e.ID.Device != c.facts.Self() || c.pushMemos.Pusher().IsZero() {
		return
	}
	to := c.Views().AddresseesOf(e)
	c.pushMemos.AddMention(push.Mention{Event: e.ID, Message: message, Accounts: to.Accounts, IsAll: to.IsAll})
}

// awaitedMembers returns the unlinked browsers that this device waits for.
func awaitedMembers(c *Chat) push.Awaited {
	awaited := awaitedVoters(c)
	if helper := awaitedHelper(c); !helper.IsZero() && !slices.Contains(awaited.Voters, helper) {
		awaited.Voters = append(awaited.Voters, helper)
	}
	return awaited
}

// awaitedHelper returns the browser that is to answer this device's mailed request for a history or keys, or zero. Those
// that have been members longest take turns, a day each.
func awaitedHelper(c *Chat) demes.DeviceID {
	since, isWaiting := c.mailbox.CatchUp().AwaitsHistoryOrKeys()
	if !isWaiting || len(c.peers.ConnectedMembers()) > 0 {
		return demes.DeviceID{}
	}
	state, self := c.facts.State(), c.facts.Self()
	helpers := slices.DeleteFunc(demes.SortedDevices(state.Members), func(d demes.DeviceID) bool {
		m := state.Members[d]
		mayHelp := m.IsBrowser() && !m.IsRequested() && !c.roster.IsOut(d)
		return d == self || !mayHelp
	})
	if len(helpers) == 0 {
		return demes.DeviceID{}
	}
	slices.SortStableFunc(helpers, func(a, b demes.DeviceID) int {
		return cmp.Compare(state.Members[a].SinceIndex, state.Members[b].SinceIndex)
	})
	days := max(c.facts.Now().Wall-since, 0) / dayMs
	return helpers[days%int64(len(helpers))]
}

const dayMs = 24 * 3_600_000

// awaitedVoters returns the unlinked browsers for whose votes a join or removal waits.
func awaitedVoters(c *Chat) push.Awaited {
	if c.facts.Mode() != demes.ModeProvisional || c.hosts.WaitsFor().Needed == 0 {
		return push.Awaited{}
	}
	isForJoin := len(joiningPeople(c)) > 0 || len(c.membership.JoinServer().PendingDecisions()) > 0
	if !isForJoin && len(removedPeople(c))+len(c.roster.PendingRemovals()) == 0 && !membersChanging(c) {
		return push.Awaited{}
	}
	voters := slices.SortedFunc(slices.Values(slices.Concat(c.hosts.Quorums()...)), demes.DeviceID.Compare) // two, during a move
	voters = slices.DeleteFunc(slices.Compact(voters), func(d demes.DeviceID) bool {
		return c.peers.Present(d) || !c.facts.State().Members[d].IsBrowser()
	})
	return push.Awaited{Voters: voters, IsForJoin: isForJoin}
}

// ExcerptAuthors returns the devices whose excerpts this browser may show, each with the last event that it has of them.
func (c *Chat) ExcerptAuthors() map[string]uint64 {
	authors := map[string]uint64{}
	for d := range c.facts.State().Members {
		if !c.roster.IsMine(d) && !c.roster.IsOut(d) && c.contents.Standing(d).Allows(policy.Alert) {
			authors[d.String()], _ = c.facts.Pending().End(c.facts.State(), d)
		}
	}
	return authors
}

// HasMessage reports whether somebody has written in the chat, as far as this device knows.
func (c *Chat) HasMessage() bool {
	if c.facts.State().Position > 0 {
		return true
	}
	for _, log := range c.facts.Pending().Logs {
		if slices.ContainsFunc(log, func(e *demes.Event) bool { return e.Kind == demes.KindMessage }) {
			return true
		}
	}
	return false
}
