package chatroutes

import (
	"strings"
	"unicode"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
)

func deviceID(text string) (demes.DeviceID, error) {
	id, err := demes.ParseDeviceID(text)
	if err != nil {
		return id, demes.Problem(demes.CodeUnknownMember, "There is no such member", "Choose a device from the chat's list of members.")
	}
	return id, nil
}

// memberOf reads the chat and the device of a path.
func memberOf(in MemberPath) (chat demes.ChatID, device demes.DeviceID, err error) {
	if chat, err = route.ChatID(in.Chat); err != nil {
		return chat, device, err
	}
	device, err = deviceID(in.Device)
	return chat, device, err
}

// blank reports whether a text has no visible characters.
func blank(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return unicode.IsGraphic(r) && !unicode.IsSpace(r) })
}

// messageText validates the text of a message.
func messageText(text string) error {
	switch {
	case blank(text):
		return demes.Problem(demes.CodeTextEmpty, "The message is empty", "Write something first.")
	case len(text) > demes.MaxText:
		return demes.ProblemOf(demes.CodeTextTooLong, "The message is too long",
			demes.Wordsf("It has %d bytes, and the limit is %d. Send the message in parts.", len(text), demes.MaxText))
	}
	return nil
}
