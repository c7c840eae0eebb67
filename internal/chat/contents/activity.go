package contents

import (
	"math"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/activity"
	"github.com/demes-chat/demes/internal/wire"
)

// maxPersons limits the certificates that are remembered as checked.
const maxPersons = 1024

// action is one action of an activity, with the person who did it.
type action struct {
	amend
	does *wire.Action
	by   demes.AccountID
}

// actionsAmong returns the actions among the amends of a message, in the order in which they
// count. A certificate says whose action it is: the member list forgets who has left.
func (c *Contents) actionsAmong(amends []amend) (out []action) {
	for _, about := range amends {
		does := about.Says.GetAction()
		if does == nil {
			continue
		}
		if by, ok := c.personOf(does.GetCert(), about.Event.ID.Device); ok {
			out = append(out, action{about, does, by})
		}
	}
	return out
}

// personOf checks a certificate, which must be the device's, and returns its account.
func (c *Contents) personOf(cert *wire.DeviceCert, device demes.DeviceID) (demes.AccountID, bool) {
	key := string(wire.Marshal(cert))
	account, known := c.persons[key]
	if !known {
		var of demes.DeviceID
		var err error
		if of, account, err = wire.OpenCert(cert); err != nil || of != device {
			return demes.AccountID{}, false
		}
		if c.persons == nil || len(c.persons) >= maxPersons {
			c.persons = map[string]demes.AccountID{}
		}
		c.persons[key] = account
	}
	return account, wire.Device(cert.GetDevice()) == device
}

// showPoll returns the poll in a message with the settled choices, which are the same for
// everybody, and apart from them those that are not settled yet.
func (c *Contents) showPoll(poll *activity.Poll, amends []amend, incomplete bool) *demes.PollView {
	v := &demes.PollView{Several: poll.Asked.GetSeveral(), Limit: int(poll.Asked.GetPlaces()), Incomplete: incomplete}
	actions := c.actionsAmong(c.untilClosed(v, c.withoutLapsed(poll, amends)))
	v.People = c.peopleOf(actions)
	for _, a := range actions {
		if a.Index != 0 {
			poll.Apply(a.by, a.does)
		}
	}
	next := poll.Clone()
	for _, a := range actions {
		if a.Index == 0 {
			next.Apply(a.by, a.does)
		}
	}
	for i, text := range poll.Asked.GetOptions() {
		have, late := poll.Places(i)
		v.Options = append(v.Options, demes.PollOptionView{
			Text: text, By: texts(have), Late: texts(late),
			Pending: without(next.Chosen[i], poll.Chosen[i]), Withdrawn: without(poll.Chosen[i], next.Chosen[i]),
		})
	}
	return v
}

// lapsesSince is the first release in which a claim ends when its person goes.
const lapsesSince = 4

// withoutLapsed leaves out the claims of people who have gone since, while the list was open. That waits
// until all members have updated, so that they see the same list (docs/protocol.md#actions).
func (c *Contents) withoutLapsed(poll *activity.Poll, said []amend) []amend {
	if _, older := c.s.OlderThan(lapsesSince); older || poll == nil || !poll.IsList() {
		return said
	}
	closed := uint64(math.MaxUint64)
	if at := slices.IndexFunc(said, func(a amend) bool { return a.Index != 0 && wire.ClosesPoll(a.Says) }); at >= 0 {
		closed = said[at].Index
	}
	return slices.DeleteFunc(slices.Clone(said), func(a amend) bool {
		if a.Index == 0 || a.Says.GetAction().GetChoice() == nil {
			return false
		}
		person, _ := c.personOf(a.Says.GetAction().GetCert(), a.Event.ID.Device) // the index has checked it
		gone := c.changes.Departure(person, a.Index)
		return gone != 0 && gone < closed
	})
}

// untilClosed returns the amends of a poll that came before it was closed, and notes in the view that it is.
func (c *Contents) untilClosed(v *demes.PollView, amends []amend) []amend {
	for i, about := range amends {
		if !wire.ClosesPoll(about.Says) {
			continue
		}
		if about.Index != 0 {
			v.ClosedBy, v.Closing = new(c.author(about.Event.ID.Device)), false
			return slices.DeleteFunc(slices.Clone(amends[:i]), func(a amend) bool { return a.Index == 0 })
		}
		v.Closing = true
	}
	return amends
}

// without returns the accounts that are not among the others.
func without(accounts, others []demes.AccountID) (out []string) {
	for _, account := range accounts {
		if !slices.Contains(others, account) {
			out = append(out, account.String())
		}
	}
	return out
}

// peopleOf names everybody who took part, also those who have left.
func (c *Contents) peopleOf(actions []action) []demes.PersonView {
	out := []demes.PersonView{}
	for _, a := range actions {
		if !slices.ContainsFunc(out, func(p demes.PersonView) bool { return p.Account == a.by.String() }) {
			out = append(out, demes.PersonView{Account: a.by.String(), Name: c.s.PersonName(a.Event.ID.Device)})
		}
	}
	return out
}

func texts(accounts []demes.AccountID) []string {
	out := []string{}
	for _, account := range accounts {
		out = append(out, account.String())
	}
	return out
}
