package feature

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Action is a change that anybody may make to a poll, a mini app or a call, with the person who made it.
type Action struct {
	Change
	Does *wire.Action
	By   demes.AccountID
}

// Actions returns the actions among changes. A certificate says whose action it is: the member list forgets
// who has left.
func Actions(people People, changes ...Change) (out []Action) {
	for _, c := range changes {
		does := c.Says.GetAction()
		if does == nil {
			continue
		}
		if by, ok := people.Certified(does.GetCert(), c.Event.ID.Device); ok {
			out = append(out, Action{c, does, by})
		}
	}
	return out
}

// Act returns the change for an action of the user. Writer.Submit adds the certificate.
func Act(message demes.EventID, action *wire.Action) *wire.Amend {
	return &wire.Amend{Target: wire.PutRef(message), Kind: &wire.Amend_Action{Action: action}}
}
