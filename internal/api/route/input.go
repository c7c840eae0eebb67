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

// ChatPath names a chat in a path. An input that embeds it reaches its handler only with a
// well-formed id. Embedded types are exported for huma, which looks at no others.
type ChatPath struct {
	Chat string `path:"chat" maxLength:"256" doc:"The chat's id."`

	id demes.ChatID
}

// ChatID is the chat that the path names.
func (p *ChatPath) ChatID() demes.ChatID { return p.id }

func (p *ChatPath) parse() (err error) {
	p.id, err = ChatID(p.Chat)
	return err
}

// MessagePath is the same for a message, whose id is device/seq.
type MessagePath struct {
	ChatPath
	Device string `path:"device" maxLength:"256" doc:"The first part of the message's id."`
	Seq    string `path:"seq" maxLength:"32" doc:"The second part of the message's id."`

	message demes.EventID
}

// MessageID is the message that the path names.
func (p *MessagePath) MessageID() demes.EventID { return p.message }

func (p *MessagePath) parse() (err error) {
	if err = p.ChatPath.parse(); err != nil {
		return err
	}
	if p.message, err = demes.ParseEventID(p.Device + "/" + p.Seq); err != nil {
		return demes.Problem(demes.CodeUnknownMessage, "There is no such message", "List the messages with GET "+BasePath+"/chats/{chat}/messages.")
	}
	return nil
}

// ChatID reads the id in a path. Ids are opaque to callers, so a malformed one names nothing.
func ChatID(text string) (demes.ChatID, error) {
	id, err := demes.ParseChatID(text)
	if err != nil {
		return id, demes.Problem(demes.CodeUnknownChat, "There is no such chat", "List your chats with GET "+BasePath+"/chats.")
	}
	return id, nil
}

// CleanLine cleans a name or a title, and what says which: one line of visible text.
func CleanLine(what, text string, limit int) (string, error) {
	text, err := wire.CleanLine(what, text, limit)
	wrong, is := errors.AsType[*demes.Error](err)
	if !is {
		return text, err
	}
	p := problem.From(http.StatusBadRequest, wrong)
	p.Errors = []problem.FieldError{{Location: "body." + what, Message: strings.TrimPrefix(wrong.Title, "The "+what+" ")}}
	return "", p
}

// AnyType is the media type of a body that is any file.
const AnyType = "application/octet-stream"

// RawBytes describes such a body.
func RawBytes() *huma.MediaType {
	return &huma.MediaType{Schema: &huma.Schema{Type: "string", Format: "binary"}}
}
