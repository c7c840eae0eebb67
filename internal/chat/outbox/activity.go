package outbox

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// SendPoll queues a message with a poll, or with a list of things to claim.
func (o *Outbox) SendPoll(question string, poll *wire.Poll, key string, options ...Option) (demes.EventID, error) {
	if err := checkPoll(question, poll.GetOptions()); err != nil {
		return demes.EventID{}, err
	}
	return o.submitMessage(&wire.MessageContent{Text: question, Activity: &wire.Activity{Kind: &wire.Activity_Poll{Poll: poll}}}, nil, key, options)
}

// checkPoll returns why a poll cannot be sent, or nil.
func checkPoll(question string, options []string) error {
	if err := checkText(question); err != nil {
		return err
	}
	bad := func(detail string) error { return demes.Problem(demes.CodeBadInput, "The poll cannot be used", detail) }
	if strings.TrimSpace(question) == "" || utf8.RuneCountInString(question) > wire.MaxQuestion {
		return bad(fmt.Sprintf("The question can have 1 to %d characters.", wire.MaxQuestion))
	}
	if len(options) == 0 || len(options) > wire.MaxOptions {
		return bad(fmt.Sprintf("Give it 1 to %d options.", wire.MaxOptions))
	}
	for i, option := range options {
		switch {
		case !wire.ValidOption(option):
			return bad(fmt.Sprintf("An option has 1 to %d characters on one line.", wire.MaxOption))
		case slices.Contains(options[:i], option):
			return bad("Two options are the same.")
		}
	}
	return nil
}

// Choose chooses an option of the poll in a message, or gives it back.
func (o *Outbox) Choose(target demes.EventID, option int, back bool) error {
	return o.act(target, &wire.Action{Kind: &wire.Action_Choice{Choice: &wire.Choice{Option: uint32(option), Back: back}}})
}

// ClosePoll closes the poll in a message, which is shown as given. Its author, the founder and
// admins can do this. Closing it again does nothing.
func (o *Outbox) ClosePoll(target demes.EventID, poll *demes.PollView) error {
	closing := wire.ClosePoll(wire.PutRef(target))
	switch {
	case poll == nil:
		return demes.Problem(demes.CodeBadInput, "This message is not a poll", "Only polls can be closed.")
	case !o.s.MayAmend(o.s.Self(), target.Device, closing, 0):
		return demes.Problem(demes.CodeNotAllowed, "This poll is not yours", "Its author, the founder and admins can close it.")
	case poll.ClosedBy != nil || poll.Closing:
		return nil
	}
	return o.submitAmend(target, closing)
}

// A mini app can send AppBurst updates at once, and AppRate in a second after that. A bad one
// must not fill the chat in the user's name.
const (
	AppBurst = 100
	AppRate  = 10
)

// takeAppActions reports whether mini apps may send so many actions now.
func (o *Outbox) takeAppActions(n int) bool {
	o.appSent = max(0, o.appSent-float64(o.s.Now().Mono-o.appSentAt)/1000*AppRate)
	o.appSentAt = o.s.Now().Mono
	if o.appSent+float64(n) > AppBurst {
		return false
	}
	o.appSent += float64(n)
	return true
}

// partsSince is the first release that puts an update together from its parts.
const partsSince = 3

// MaxAppUpdate returns the bytes that an update can have, so that all members get it.
func (o *Outbox) MaxAppUpdate() int {
	if _, found := o.s.OlderThan(partsSince); found {
		return demes.MaxText
	}
	return wire.MaxAppPayload
}

// UpdateApp queues what the mini app in a message tells all its copies. Each part of a large
// update counts against AppBurst.
func (o *Outbox) UpdateApp(target demes.EventID, update *wire.AppUpdate) error {
	if err := wire.CheckAppUpdate(update); err != nil {
		return &demes.Error{Code: demes.CodeBadInput, Title: "The app's update cannot be sent", Cause: err,
			Detail: fmt.Sprintf("Its payload must be JSON of at most %d bytes.", wire.MaxAppPayload)}
	}
	actions := wire.AppActions(update)
	if d, found := o.s.OlderThan(partsSince); found && len(actions) > 1 {
		return demes.Problem(demes.CodeBadInput, "The app's update cannot be sent",
			fmt.Sprintf("Updates of more than %d bytes need a newer DeMes than %s has. Ask them to update.", demes.MaxText, o.s.PersonName(d)))
	}
	if !o.takeAppActions(len(actions)) {
		return demes.Problem(demes.CodeTooMany, "This app sends too much at once", "Wait a moment. Nothing of this update was sent.")
	}
	for _, action := range actions {
		if err := o.act(target, action); err != nil {
			return err
		}
	}
	return nil
}

// act queues an action of this device's user on the activity in a message.
func (o *Outbox) act(target demes.EventID, action *wire.Action) error {
	action.Cert = o.s.Config().Cert
	return o.submitAmend(target, &wire.Amend{Target: wire.PutRef(target), Kind: &wire.Amend_Action{Action: action}})
}
