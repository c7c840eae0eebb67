package feature

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Action is a change that anybody may make to a poll, a mini app or a call, with the person who made it.
type Action struct {
	Change
	Payload *wire.Action
	By      demes.AccountID
}

// Actions returns the actions among changes, each attributed to a person by its certificate, because the member
// list does not retain former members.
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

// Act wraps an action of the user on a message in an amend. Writer.Submit adds the certificate.
func Act(message demes.EventID, action *wire.Action) *wire.Amend {
	return &wire.Amend{Target: wire.PutRef(message), Kind: &wire.Amend_Action{Action: action}}
}
