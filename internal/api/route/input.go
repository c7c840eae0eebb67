package route

import (
	"errors"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/wire"
)

// ChatPath names a chat in a path. Embedded types are exported for huma, which
// looks at no others.
type ChatPath struct {
	Chat string `path:"chat" maxLength:"256" doc:"The chat's id."`
}

// MessagePath names a message in a path: its id is device/seq.
type MessagePath struct {
	Chat   string `path:"chat" maxLength:"256" doc:"The chat's id."`
	Device string `path:"device" maxLength:"256" doc:"The first part of the message's id."`
	Seq    string `path:"seq" maxLength:"32" doc:"The second part of the message's id."`
}

// ChatID reads the id in a path. Ids are opaque to callers, so a malformed one names nothing.
func ChatID(text string) (demes.ChatID, error) {
	id, err := demes.ParseChatID(text)
	if err != nil {
		return id, demes.Problem(demes.CodeUnknownChat, "There is no such chat", "List your chats with GET "+BasePath+"/chats.")
	}
	return id, nil
}

// MessageOf reads the chat and the message of a path.
func MessageOf(in MessagePath) (chat demes.ChatID, message demes.EventID, err error) {
	if chat, err = ChatID(in.Chat); err != nil {
		return chat, message, err
	}
	message, err = demes.ParseEventID(in.Device + "/" + in.Seq)
	if err != nil {
		return chat, message, demes.Problem(demes.CodeUnknownMessage, "There is no such message", "List the messages with GET "+BasePath+"/chats/{chat}/messages.")
	}
	return chat, message, nil
}

// CleanLine cleans a name or a title, and what says which: one line of visible text.
func CleanLine(what, text string, limit int) (string, error) {
	text, err := wire.CleanLine(what, text, limit)
	wrong, is := errors.AsType[*demes.Error](err)
	if !is {
		return text, err
	}
	p := problem.New(http.StatusBadRequest, wrong.Code, wrong.Title, wrong.Detail)
	p.Errors = []problem.FieldError{{Location: "body." + what, Message: strings.TrimPrefix(wrong.Title, "The "+what+" ")}}
	return "", p
}

// AnyType is the media type of a body that is any file.
const AnyType = "application/octet-stream"

// RawBytes describes such a body.
func RawBytes() *huma.MediaType {
	return &huma.MediaType{Schema: &huma.Schema{Type: "string", Format: "binary"}}
}
