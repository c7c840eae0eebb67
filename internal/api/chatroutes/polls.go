package chatroutes

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/node"
)

func registerPolls(r *route.Registry) {
	route.Register(r, route.Operation("send-poll", http.MethodPost, "/chats/{chat}/polls", http.StatusAccepted,
		"Ask a question with options, or send a list from which people claim something"), sendPoll)
	route.Register(r, route.Operation("choose", http.MethodPost, "/chats/{chat}/polls/{device}/{seq}/choices", http.StatusAccepted,
		"Choose an option of a poll, or give it back. The order of the chat decides who was first"), choose)
	route.Register(r, route.Operation("close-poll", http.MethodPost, "/chats/{chat}/polls/{device}/{seq}/close", http.StatusAccepted,
		"Close a poll for good, as its author, the founder or an admin. Choices that come later in the order of the chat do not count"), closePoll)
}

type pollInput struct {
	route.ChatPath
	Key  string `header:"Idempotency-Key" minLength:"16" maxLength:"128" pattern:"^[!-~]+$" doc:"Calls with the same key send only one poll, and all return it."`
	Body struct {
		Question string   `json:"question" doc:"The text of the message. At most 500 characters."`
		Options  []string `json:"options" minItems:"1" maxItems:"30" doc:"Each has at most 100 characters on one line."`
		Kind     string   `json:"kind,omitempty" enum:"vote,claim" default:"vote" doc:"In a vote, everybody can choose an option. In a claim, only the first ones have it."`
		Limit    int      `json:"limit,omitempty" minimum:"1" maximum:"1000" doc:"For a claim: how many people can have each option. The default is 1."`
		Several  bool     `json:"several,omitempty" doc:"For a vote: a person can choose several options. In a claim, everybody can."`

		Forwarded bool `json:"forwarded,omitempty" doc:"Mark it as a copy of another message."`
	}
}

func sendPoll(ctx context.Context, n *node.Node, in *pollInput) (*route.Answer[demes.MessageView], error) {
	poll := demes.NewPoll{Question: in.Body.Question, Options: in.Body.Options, Several: in.Body.Several}
	switch {
	case in.Body.Kind == "claim":
		poll.Several, poll.Limit = true, max(in.Body.Limit, 1)
	case in.Body.Limit != 0:
		return nil, problem.BadField("body.limit", `is only for polls of the kind "claim"`)
	}
	message, err := n.SendPoll(ctx, in.ChatID(), poll, in.Key, outbox.Forwarded(in.Body.Forwarded))
	return route.Answered(route.WholeMessage(message), err)
}

type choiceInput struct {
	route.MessagePath
	Body struct {
		Option option `json:"option"`
		Back   bool   `json:"back,omitempty" doc:"Give the option back."`
	}
}

func choose(ctx context.Context, n *node.Node, in *choiceInput) (*route.Empty, error) {
	return route.Done(n.Choose(ctx, in.ChatID(), in.MessageID(), demes.Choice{Text: in.Body.Option.text, Number: in.Body.Option.number, Back: in.Body.Back}))
}

func closePoll(ctx context.Context, n *node.Node, in *route.MessagePath) (*route.Empty, error) {
	return route.Done(n.ClosePoll(ctx, in.ChatID(), in.MessageID()))
}

// option names an option of a poll by its text or its number.
type option struct {
	text   string
	number int
}

// Schema implements huma.SchemaProvider.
func (option) Schema(huma.Registry) *huma.Schema {
	return &huma.Schema{Description: "The option's text, or its number, counted from 0.", OneOf: []*huma.Schema{{Type: huma.TypeString}, {Type: huma.TypeInteger}}}
}

// UnmarshalJSON implements json.Unmarshaler.
func (o *option) UnmarshalJSON(raw []byte) error {
	if raw[0] == '"' {
		return json.Unmarshal(raw, &o.text)
	}
	return json.Unmarshal(raw, &o.number)
}
