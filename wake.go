package demes

import "time"

// WakeView says whether servers wake this browser by Web Push.
type WakeView struct {
	On         bool   `json:"on" doc:"The user wants it."`
	Subscribed bool   `json:"subscribed" doc:"The node has an endpoint for this key. The key changes when a server is removed, and the page must then subscribe again."`
	Key        string `json:"key" doc:"The applicationServerKey of the subscription, as base64url."`

	Previews   PreviewChoice `json:"previews,omitempty" enum:"on,off" doc:"Whether the user wants pushes to show the text of a message. Missing: ask the user."`
	PreviewKey string        `json:"preview_key,omitempty" doc:"The public key to which authors encrypt previews, as base64."`
}

// PreviewChoice says whether a browser's user wants previews. It is empty until the user has decided.
type PreviewChoice string

// The choices.
const (
	PreviewsOn  PreviewChoice = "on"
	PreviewsOff PreviewChoice = "off"
)

// WakeState says who wakes a browser for the messages of a chat.
type WakeState string

// The values of WakeState.
const (
	WokenByServer WakeState = "server"
	WokenByNobody WakeState = "nobody" // the chat uses no server
)

// PushOutcome is what has become of a push.
type PushOutcome string

// The outcomes.
const (
	PushAccepted    PushOutcome = "accepted"
	PushRefused     PushOutcome = "refused"
	PushUnreachable PushOutcome = "unreachable" // or the service has asked for a retry
)

// PushResultView is a push service's answer to a server.
type PushResultView struct {
	Server  string      `json:"server" doc:"The server's device."`
	Service string      `json:"service" doc:"The push service's host."`
	Outcome PushOutcome `json:"outcome" enum:"accepted,refused,unreachable"`
	Reason  string      `json:"reason,omitempty" doc:"Of a failure: the service's status and words, or the network's error."`
	At      time.Time   `json:"at"`
}

// PushServiceView sums up a server's last pushes through one push service.
type PushServiceView struct {
	Service string          `json:"service" doc:"Its host."`
	Working int             `json:"working" doc:"The browsers whose last push it has accepted."`
	Failing int             `json:"failing" doc:"Those whose last push has failed."`
	Failure *PushResultView `json:"failure,omitempty" doc:"The newest of those failures."`
}
