package contents

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/activity"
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
		does := about.says.GetAction()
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

// showPoll returns a poll with the settled choices, which are the same for everybody, and apart
// from them those that are not settled yet.
func (c *Contents) showPoll(poll *activity.Poll, actions []action, incomplete bool) *demes.PollView {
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
	v := &demes.PollView{Several: poll.Asked.GetSeveral(), Limit: int(poll.Asked.GetPlaces()), People: c.peopleOf(actions), Incomplete: incomplete}
	for i, text := range poll.Asked.GetOptions() {
		have, late := poll.Places(i)
		option := demes.PollOptionView{Text: text, By: texts(have), Late: texts(late)}
		for _, by := range next.Chosen[i] {
			if !slices.Contains(poll.Chosen[i], by) {
				option.Pending = append(option.Pending, by.String())
			}
		}
		v.Options = append(v.Options, option)
	}
	return v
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
