package chatroutes

import (
	"cmp"
	"context"
	"math"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/chat/feature/linkpreviews"
	"github.com/demes-chat/demes/internal/chat/outbox"
	"github.com/demes-chat/demes/internal/node"
)

const (
	defaultPageSize = 100
	// maxPageSize bounds the messages in one response: 16 MiB of the longest messages.
	maxPageSize = 1000
)

func registerMessages(r *route.Registry) {
	route.Register(r, route.Operation("send-message", http.MethodPost, "/chats/{chat}/messages", http.StatusAccepted, "Send a message. When the call returns, it is stored on this device"), sendMessage)
	route.Register(r, route.Operation("list-messages", http.MethodGet, "/chats/{chat}/messages", http.StatusOK,
		"Settled messages by position, then unsettled ones in their provisional order"), listMessages)
	route.Register(r, route.Operation("list-previews", http.MethodGet, "/previews", http.StatusOK, "The last message of each chat, the latest first"), listPreviews)
}

type sendInput struct {
	route.ChatPath
	Key  string `header:"Idempotency-Key" minLength:"16" maxLength:"128" pattern:"^[!-~]+$" doc:"Calls with the same key send only one message, and all return it. Without a key, each call sends a new message."`
	Body struct {
		Text    string   `json:"text" doc:"At most 16 KiB of UTF-8. It can be empty if there are files."`
		ReplyTo string   `json:"reply_to,omitempty" maxLength:"256" doc:"The id of the message that this one replies to."`
		Files   []string `json:"files,omitempty" maxItems:"10" doc:"The ids of files that upload-file has stored, in the order in which they are shown."`

		Forwarded bool `json:"forwarded,omitempty" doc:"Mark it as a copy of another message."`

		SendAt      *futureTime        `json:"send_at,omitempty" doc:"Send it at this time: see list-scheduled. The node must be running then. Only for a text."`
		LinkPreview *demes.LinkPreview `json:"link_preview,omitempty" doc:"What preview-link has fetched. Not with files or send_at."`
	}
}

func sendMessage(ctx context.Context, n *node.Node, in *sendInput) (*route.Answer[demes.MessageView], error) {
	replyTo, err := optionalMessage("body.reply_to", in.Body.ReplyTo)
	if err != nil {
		return nil, err
	}
	files, err := uploaded(in.Body.Files)
	if err != nil {
		return nil, err
	}
	scheduled := in.Body.SendAt != nil
	hasPreview := in.Body.LinkPreview != nil
	scheduledWithExtras := scheduled && (hasPreview || in.Body.Forwarded)
	filesWithExtras := (scheduled || hasPreview) && len(files) > 0
	if scheduledWithExtras || filesWithExtras {
		return nil, demes.Problem(demes.CodeBadInput, "These cannot be in one message", "Only a text alone can be sent later, and files cannot have a link preview.")
	}
	if len(files) > 0 {
		message, err := n.SendFiles(ctx, in.ChatID(), files, in.Body.Text, replyTo, in.Key, outbox.Forwarded(in.Body.Forwarded))
		return route.Answered(route.WholeMessage(message), err)
	}
	if err := messageText(in.Body.Text); err != nil {
		return nil, err
	}
	if at := in.Body.SendAt.orNil(); at != nil {
		return route.Answered(n.Schedule(ctx, in.ChatID(), in.Body.Text, replyTo, *at, in.Key))
	}
	options := []outbox.Option{outbox.Forwarded(in.Body.Forwarded)}
	if preview := in.Body.LinkPreview; preview != nil {
		with, err := linkpreviews.With(in.Body.Text, *preview)
		options = append(options, with)
		if err != nil {
			return nil, err
		}
	}
	message, err := n.SendMessage(ctx, in.ChatID(), in.Body.Text, replyTo, in.Key, options...)
	return route.Answered(route.WholeMessage(message), err)
}

// uploaded reads the ids of files.
func uploaded(ids []string) (files []demes.Hash, err error) {
	for _, text := range ids {
		file, err := demes.ParseHash(text)
		if err != nil {
			return nil, problem.BadField("body.files", "must be ids of files")
		}
		files = append(files, file)
	}
	return files, nil
}

// optionalMessage parses a field that may have the id of a message. It returns nil if the field is empty.
func optionalMessage(field, text string) (*demes.EventID, error) {
	if text == "" {
		return nil, nil
	}
	event, err := demes.ParseEventID(text)
	if err != nil {
		return nil, problem.BadField(field, "must be the id of a message")
	}
	return &event, nil
}

type pageInput struct {
	route.ChatPath
	After  optional[uint64] `query:"after" doc:"Only messages after this position. 0 starts with the first message."`
	Before optional[uint64] `query:"before" minimum:"1" doc:"Only messages before this position."`
	Since  pastTime         `query:"since" doc:"Only messages from this time on. It replaces after."`
	Limit  int              `query:"limit" minimum:"1" default:"100" doc:"The number of messages, up to 1000."`

	Unsettled int `query:"unsettled" minimum:"1" doc:"Only so many of the newest unsettled messages. Without it, the last page has all."`
}

func listMessages(ctx context.Context, n *node.Node, in *pageInput) (*route.Answer[demes.PageView], error) {
	id := in.ChatID()
	limit := min(in.Limit, maxPageSize)
	if limit == 0 {
		limit = defaultPageSize
	}
	if !in.Since.at.IsZero() {
		before, err := n.PositionBefore(ctx, id, in.Since.at)
		if err != nil {
			return nil, err
		}
		in.After = optional[uint64]{Value: before, Given: true}
	}
	maxUnsettled := cmp.Or(in.Unsettled, math.MaxInt)
	if in.After.Given && in.After.Value == 0 && !in.Before.Given {
		return route.Answered(firstPage(ctx, n, id, limit, maxUnsettled))
	}
	messages, head, err := n.LimitedMessages(ctx, id, in.After.Value, in.Before.Value, limit, maxUnsettled)
	return route.Answered(demes.PageView{Messages: route.List(route.WholeMessages(messages)), Head: head}, err)
}

// firstPage begins with the first message that this device holds. To the node
// "after 0" means no bound, so the first position is asked for by itself.
func firstPage(ctx context.Context, n *node.Node, id demes.ChatID, limit, maxUnsettled int) (demes.PageView, error) {
	first, head, err := n.Messages(ctx, id, 0, 2, 1)
	if err != nil {
		return demes.PageView{}, err
	}
	if len(first) > 0 && first[len(first)-1].Position == nil {
		first = nil // unsettled ones come last
	}
	if len(first) < limit {
		var more []demes.MessageView
		more, head, err = n.LimitedMessages(ctx, id, 1, 0, limit-len(first), maxUnsettled)
		first = append(first, more...)
	}
	return demes.PageView{Messages: route.List(route.WholeMessages(first)), Head: head}, err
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

type previewsOutput struct {
	Previews []demes.PreviewView `json:"previews"`
}

func listPreviews(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[previewsOutput], error) {
	previews := n.Previews(ctx)
	for _, p := range previews {
		if p.Last != nil {
			*p.Last = route.WholeMessage(*p.Last)
		}
	}
	return route.Answered(previewsOutput{route.List(previews)}, ctx.Err())
}

func registerThreads(r *route.Registry) {
	route.Register(r, route.Operation("thread", http.MethodGet, "/chats/{chat}/messages/{device}/{seq}/thread", http.StatusOK,
		"Return the thread that a message begins or is a reply in, with its latest replies"), getThread)
}

type threadInput struct {
	route.MessagePath
	Before optional[uint64] `query:"before" minimum:"1" doc:"Only replies before this position."`
	Limit  int              `query:"limit" minimum:"1" default:"100" doc:"The number of settled replies, up to 1000."`
}

func getThread(ctx context.Context, n *node.Node, in *threadInput) (*route.Answer[demes.ThreadView], error) {
	thread, err := n.Thread(ctx, in.ChatID(), in.MessageID(), in.Before.Value, cmp.Or(min(in.Limit, maxPageSize), defaultPageSize))
	if root, malformed := demes.ParseEventID(thread.ID); malformed == nil && thread.Root == nil {
		imported, _ := n.FindImported(ctx, in.ChatID(), root) // the replies are shown without it too
		if len(imported) > 0 {
			thread.Root = &imported[0]
		}
	}
	if thread.Root != nil {
		thread.Root = new(route.WholeMessage(*thread.Root))
	}
	thread.Replies = route.List(route.WholeMessages(thread.Replies))
	return route.Answered(thread, err)
}
