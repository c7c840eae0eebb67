// Package notice writes the message that represents a call in a chat, and shows the call's outcome. The call
// itself is in internal/feature/calls/call.
package notice

import (
	"cmp"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/wire"
)

// Calls writes and shows the call messages of one chat.
type Calls struct {
	feature.Base
	writer feature.Writer
	people feature.People
}

// New returns the calls of a chat.
func New(writer feature.Writer, people feature.People) *Calls {
	return &Calls{writer: writer, people: people}
}

// Start queues the message that represents a new call.
func (c *Calls) Start() (demes.EventID, error) {
	return c.writer.Post(wire.CallContent(), "")
}

// RecordStep queues an action that appends a step (joined, declined, ended) to a call's message.
func (c *Calls) RecordStep(message demes.EventID, step *wire.CallStep) error {
	return c.writer.Submit(feature.Act(message, &wire.Action{Kind: &wire.Action_CallStep{CallStep: step}}))
}

// InForce returns all steps of a call, because a step is never undone.
func (c *Calls) InForce(m feature.Message) []feature.Change {
	return slices.DeleteFunc(slices.Clone(m.Changes), func(one feature.Change) bool { return one.Says.GetAction().GetCallStep() == nil })
}

// ShowMessage adds the outcome of the call to the view, if the message represents a call.
func (c *Calls) ShowMessage(v *demes.MessageView, m feature.Message) {
	if wire.IsCall(m.Content) {
		v.Call = c.view(m.ID.Device, m.Changes)
	}
}

// view returns the outcome of the call that caller has started. Steps apply before they settle: a call needs no
// quorum.
func (c *Calls) view(caller demes.DeviceID, changes []feature.Change) *demes.CallLineView {
	v := &demes.CallLineView{Joined: c.people.IsMine(caller)}
	var length uint32
	for _, a := range feature.Actions(c.people, changes...) {
		step, other := a.Payload.GetCallStep(), a.By != c.people.PersonOf(caller)
		switch {
		case step == nil:
		case step.GetKind() == wire.CallStep_JOINED:
			v.Answered, v.Joined = v.Answered || other, v.Joined || c.people.IsMine(a.Event.ID.Device)
		case step.GetKind() == wire.CallStep_DECLINED:
			v.Declined = v.Declined || other
		case step.GetKind() == wire.CallStep_ENDED:
			length = cmp.Or(step.GetLengthMs(), length) // a call that was split has several ends
			v.Ended = true
			v.Merged = v.Merged || step.GetMerged()
		}
	}
	if v.Answered {
		v.Declined, v.LengthMs = false, length
	}
	return v
}
