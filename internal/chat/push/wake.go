package push

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Wake is a push to send.
type Wake struct {
	To           demes.DeviceID
	Subscription *wire.Subscription
	Notification Notification
	// IsDecoy means that nothing is sent, and the result takes as long as a push. A caller thus learns of no mute or block.
	IsDecoy bool
}

// Notification is the body of a push, as JSON (spec/server.md#notifications).
type Notification struct {
	Chat    string `json:"chat,omitempty"`
	From    string `json:"from,omitempty"`  // the device of the author, caller or inviter
	Count   int    `json:"count,omitempty"` // of the unread messages that the browser lacks
	Seq     uint64 `json:"seq,omitempty"`   // with Excerpt: of its message
	Excerpt []byte `json:"preview,omitempty"`
	Step    Step   `json:"step,omitempty"`

	CallBeganMs int64   `json:"call_began_ms,omitempty"` // Unix ms
	CallEnd     CallEnd `json:"call_end,omitempty"`      // empty: it rings

	Corrections []Correction `json:"corrections,omitempty"`

	// AtMs orders the pushes of a chat, which their service may reorder. The sender sets it. No field can go: the count
	// also falls, and a call has none.
	AtMs int64 `json:"at_ms,omitempty"`
}

// Correction is the count of a chat in which other devices have read, muted or deleted messages. It travels with the
// next push of any chat, because a browser must show a notification for each push.
type Correction struct {
	Chat   string `json:"chat"` // the beginning of its id
	Count  int    `json:"count,omitempty"`
	IsRead bool   `json:"read,omitempty"` // the messages that the browser holds count no more
	At     int64  `json:"-"`              // Unix ms of the last change
}

// Rings reports whether the push is for a call that has not ended.
func (c Notification) Rings() bool { return c.CallBeganMs != 0 && c.CallEnd == "" }

// Step says why a server wakes a browser. It is empty for a message or call.
type Step string

// The steps.
const (
	StepAwaited  Step = "awaited"  // a change of the members waits for it
	StepJoin     Step = "join"     // that change is a join
	StepInvited  Step = "invited"  // another chat waits for it
	StepAdmitted Step = "admitted" // its own join is done
	StepAnswered Step = "answered" // that has another answer
	StepTest     Step = "test"     // its user has asked for the push
)

// CallEnd says why a call has stopped ringing.
type CallEnd string

// The ends.
const (
	CallMissed    CallEnd = "missed"
	CallElsewhere CallEnd = "elsewhere" // another device of the person has answered or declined
)

// Result is the outcome of a Wake. The zero value means that the service has refused it for good.
type Result struct {
	IsAccepted bool
	IsGone     bool   // the subscription has ended
	RetryInMs  int64  // the failure is temporary
	Reason     string // of a failure
}
