package api

import (
	"context"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/text/richtext"
)

const (
	pageDefault = 100
	// pageMost bounds what one answer holds: 16 MiB of the longest messages.
	pageMost = 1000
)

func (s *Server) registerMessages() {
	register(s, call("send-message", http.MethodPost, "/chats/{chat}/messages", http.StatusAccepted, "Send a message. When the call returns, it is stored on this device"), sendMessage)
	register(s, call("list-messages", http.MethodGet, "/chats/{chat}/messages", http.StatusOK,
		"Settled messages by position, then unsettled ones in their provisional order"), listMessages)
	s.registerThreads()
	register(s, call("list-previews", http.MethodGet, "/previews", http.StatusOK, "The last message of each chat, the latest first"), listPreviews)
}

type sendInput struct {
	ChatPath
	Key  string `header:"Idempotency-Key" minLength:"16" maxLength:"128" pattern:"^[!-~]+$" doc:"Calls with the same key send only one message, and all return it. Without a key, each call sends a new message."`
	Body struct {
		Text    string   `json:"text" doc:"At most 16 KiB of UTF-8. It can be empty if there are files."`
		ReplyTo string   `json:"reply_to,omitempty" maxLength:"256" doc:"The id of the message that this one replies to."`
		Files   []string `json:"files,omitempty" maxItems:"10" doc:"The ids of files that upload-file has stored, in the order in which they are shown."`

		Forwarded bool `json:"forwarded,omitempty" doc:"Mark it as a copy of another message."`
	}
}

func sendMessage(ctx context.Context, n *node.Node, in *sendInput) (*answer[demes.MessageView], error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	replyTo, err := repliedTo("body.reply_to", in.Body.ReplyTo)
	if err != nil {
		return nil, err
	}
	files, err := uploaded(in.Body.Files)
	if err != nil {
		return nil, err
	}
	if len(files) > 0 {
		message, err := n.SendFiles(ctx, id, files, in.Body.Text, replyTo, in.Key, outbox.Forwarded(in.Body.Forwarded))
		return answered(read(message), err)
	}
	if err := messageText(in.Body.Text); err != nil {
		return nil, err
	}
	message, err := n.SendMessage(ctx, id, in.Body.Text, replyTo, in.Key, outbox.Forwarded(in.Body.Forwarded))
	return answered(read(message), err)
}

// uploaded reads the ids of files.
func uploaded(ids []string) (files []demes.Hash, err error) {
	for _, text := range ids {
		file, err := demes.ParseHash(text)
		if err != nil {
			return nil, badField("body.files", "must be ids of files")
		}
		files = append(files, file)
	}
	return files, nil
}

// repliedTo returns the message that a new one replies to; nil if there is none.
func repliedTo(field, text string) (*demes.EventID, error) {
	if text == "" {
		return nil, nil
	}
	event, err := demes.ParseEventID(text)
	if err != nil {
		return nil, badField(field, "must be the id of a message")
	}
	return &event, nil
}

// read adds the tree of a message's text, so that no client has to parse it. The node has read
// those that may mention somebody: it knows the members.
func read(message demes.MessageView) demes.MessageView {
	if message.Tree == nil {
		message.Tree = richtext.Parse(message.Text)
	}
	return message
}

// readAll leaves the given messages as they are: other sockets send them too.
func readAll(messages []demes.MessageView) []demes.MessageView {
	var all []demes.MessageView
	for _, message := range messages {
		all = append(all, read(message))
	}
	return all
}

type pageInput struct {
	ChatPath
	After  optional[uint64] `query:"after" doc:"Only messages after this position. 0 starts with the first message."`
	Before optional[uint64] `query:"before" minimum:"1" doc:"Only messages before this position."`
	Since  pastTime         `query:"since" doc:"Only messages from this time on. It replaces after."`
	Limit  int              `query:"limit" minimum:"1" default:"100" doc:"The number of messages, up to 1000."`
}

func listMessages(ctx context.Context, n *node.Node, in *pageInput) (*answer[demes.PageView], error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	limit := min(in.Limit, pageMost)
	if limit == 0 {
		limit = pageDefault
	}
	if !in.Since.at.IsZero() {
		before, err := n.PositionBefore(ctx, id, in.Since.at)
		if err != nil {
			return nil, err
		}
		in.After = optional[uint64]{Value: before, Given: true}
	}
	if in.After.Given && in.After.Value == 0 && !in.Before.Given {
		return answered(firstPage(ctx, n, id, limit))
	}
	messages, head, err := n.Messages(ctx, id, in.After.Value, in.Before.Value, limit)
	return answered(demes.PageView{Messages: list(readAll(messages)), Head: head}, err)
}

// firstPage begins with the first message that this device holds. To the node
// "after 0" means no bound, so the first position is asked for by itself.
func firstPage(ctx context.Context, n *node.Node, id demes.ChatID, limit int) (demes.PageView, error) {
	first, head, err := n.Messages(ctx, id, 0, 2, 1)
	if err != nil {
		return demes.PageView{}, err
	}
	if len(first) > 0 && first[len(first)-1].Position == nil {
		first = nil // unsettled ones come last
	}
	if len(first) < limit {
		var more []demes.MessageView
		more, head, err = n.Messages(ctx, id, 1, 0, limit-len(first))
		first = append(first, more...)
	}
	return demes.PageView{Messages: list(readAll(first)), Head: head}, err
}

// optional is a query parameter that knows whether it was given.
type optional[T any] struct {
	Value T
	Given bool
}

// Schema implements huma.SchemaProvider.
func (o optional[T]) Schema(r huma.Registry) *huma.Schema {
	return huma.SchemaFromType(r, reflect.TypeFor[T]())
}

// Receiver implements huma.ParamWrapper.
func (o *optional[T]) Receiver() reflect.Value { return reflect.ValueOf(&o.Value).Elem() }

// OnParamSet implements huma.ParamReactor.
func (o *optional[T]) OnParamSet(given bool, _ any) { o.Given = given }
