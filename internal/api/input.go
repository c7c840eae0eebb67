package api

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"unicode"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// Ids in a path are opaque to callers: one that is malformed names nothing.

func chatID(text string) (demes.ChatID, error) {
	id, err := demes.ParseChatID(text)
	if err != nil {
		return id, demes.Problem(demes.CodeUnknownChat, "There is no such chat", "List your chats with GET "+BasePath+"/chats.")
	}
	return id, nil
}

func deviceID(text string) (demes.DeviceID, error) {
	id, err := demes.ParseDeviceID(text)
	if err != nil {
		return id, demes.Problem(demes.CodeUnknownMember, "There is no such member", "Choose a device from the chat's list of members.")
	}
	return id, nil
}

// memberOf reads the chat and the device of a path.
func memberOf(in MemberPath) (chat demes.ChatID, device demes.DeviceID, err error) {
	if chat, err = chatID(in.Chat); err != nil {
		return chat, device, err
	}
	device, err = deviceID(in.Device)
	return chat, device, err
}

// line cleans a name or a title, and what says which: one line of visible text.
func line(what, text string, limit int) (string, error) {
	text, err := wire.CleanLine(what, text, limit)
	wrong, is := errors.AsType[*demes.Error](err)
	if !is {
		return text, err
	}
	p := newProblem(http.StatusBadRequest, wrong.Code, wrong.Title, wrong.Detail)
	p.Errors = []FieldError{{"body." + what, strings.TrimPrefix(wrong.Title, "The "+what+" ")}}
	return "", p
}

// spelled writes JSON in which names and titles have their own spelling again: see wire.PutLine.
type spelled struct{ to io.Writer }

// Write takes a whole value, as a json.Encoder writes it.
func (s spelled) Write(value []byte) (int, error) {
	if !wire.HasStandIn(value) {
		return s.to.Write(value)
	}
	_, err := io.WriteString(s.to, wire.GetLine(string(value)))
	return len(value), err
}

// blank reports that nothing of a text can be seen.
func blank(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return unicode.IsGraphic(r) && !unicode.IsSpace(r) })
}

// messageText checks what a message says.
func messageText(text string) error {
	switch {
	case blank(text):
		return demes.Problem(demes.CodeTextEmpty, "The message is empty", "Write something first.")
	case len(text) > demes.MaxText:
		return demes.Problem(demes.CodeTextTooLong, "The message is too long",
			fmt.Sprintf("It has %d bytes, and the limit is %d. Send it in parts.", len(text), demes.MaxText))
	}
	return nil
}
