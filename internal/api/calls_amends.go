package api

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/wire"
)

// MessagePath names a message in a path: its id is device/seq.
type MessagePath struct {
	Chat   string `path:"chat" maxLength:"256" doc:"The chat's id."`
	Device string `path:"device" maxLength:"256" doc:"The first part of the message's id."`
	Seq    string `path:"seq" maxLength:"32" doc:"The second part of the message's id."`
}

// ReactionPath names an emoji at a message in a path.
type ReactionPath struct {
	MessagePath
	Emoji string `path:"emoji" maxLength:"256" doc:"A single emoji, percent-encoded."`
}

func (s *Server) registerAmends() {
	const message = "/chats/{chat}/messages/{device}/{seq}"
	register(s, call("message", http.MethodGet, message, http.StatusOK, "Return one message"), getMessage)
	register(s, call("edit-message", http.MethodPatch, message, http.StatusAccepted, "Edit a message of this user"), editMessage)
	register(s, call("delete-message", http.MethodDelete, message, http.StatusAccepted, "Delete a message for everyone. Only its author, the founder and admins can do that"), deleteMessage)
	register(s, call("delete-message-here", http.MethodDelete, message+"/here", http.StatusNoContent, "Delete a message from this device. Other members and devices keep it"), deleteHere)
	register(s, call("clear-history", http.MethodDelete, "/chats/{chat}/history", http.StatusNoContent, "Delete all messages so far from this device, except its own unsent ones. Other members and devices keep them"), clearHistory)
	register(s, call("react", http.MethodPut, message+"/reactions/{emoji}", http.StatusAccepted, "React to a message with an emoji"), react(true))
	register(s, call("unreact", http.MethodDelete, message+"/reactions/{emoji}", http.StatusAccepted, "Remove a reaction"), react(false))
}

// messageOf reads the chat and the message of a path.
func messageOf(in MessagePath) (chat demes.ChatID, message demes.EventID, err error) {
	if chat, err = chatID(in.Chat); err != nil {
		return chat, message, err
	}
	message, err = demes.ParseEventID(in.Device + "/" + in.Seq)
	if err != nil {
		return chat, message, demes.Problem(demes.CodeUnknownMessage, "There is no such message", "List the messages with GET "+BasePath+"/chats/{chat}/messages.")
	}
	return chat, message, nil
}

func getMessage(ctx context.Context, n *node.Node, in *MessagePath) (*answer[demes.MessageView], error) {
	chat, id, err := messageOf(*in)
	if err != nil {
		return nil, err
	}
	message, err := n.FindMessage(ctx, chat, id)
	return answered(read(message), err)
}

type editInput struct {
	MessagePath
	Body struct {
		Text string `json:"text" doc:"The new text. At most 16 KiB of UTF-8. An empty one removes the caption of files."`
	}
}

func editMessage(ctx context.Context, n *node.Node, in *editInput) (*empty, error) {
	chat, message, err := messageOf(in.MessagePath)
	if err != nil {
		return nil, err
	}
	if err := messageText(in.Body.Text); err != nil && in.Body.Text != "" { // the node knows whether it is a caption
		return nil, err
	}
	return done(n.EditMessage(ctx, chat, message, in.Body.Text))
}

func deleteMessage(ctx context.Context, n *node.Node, in *MessagePath) (*empty, error) {
	chat, message, err := messageOf(*in)
	if err != nil {
		return nil, err
	}
	return done(n.DeleteMessage(ctx, chat, message))
}

func deleteHere(ctx context.Context, n *node.Node, in *MessagePath) (*empty, error) {
	chat, message, err := messageOf(*in)
	if err != nil {
		return nil, err
	}
	return done(n.DeleteHere(ctx, chat, message))
}

func clearHistory(ctx context.Context, n *node.Node, in *ChatPath) (*empty, error) {
	chat, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	return done(n.ClearHistory(ctx, chat))
}

func react(on bool) func(context.Context, *node.Node, *ReactionPath) (*empty, error) {
	return func(ctx context.Context, n *node.Node, in *ReactionPath) (*empty, error) {
		chat, message, err := messageOf(in.MessagePath)
		if err != nil {
			return nil, err
		}
		emoji := wire.PutEmoji(in.Emoji)
		if !wire.ValidEmoji(emoji) {
			p := newProblem(http.StatusBadRequest, demes.CodeBadInput, "This is not an emoji", "React with a single emoji.")
			p.Errors = []FieldError{{"path.emoji", "is not a single emoji"}}
			return nil, p
		}
		return done(n.React(ctx, chat, message, emoji, on))
	}
}
