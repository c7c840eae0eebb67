package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// Commands name a message by its position. One that has none yet is named by a short form of its id,
// such as k3x/12: the beginning of its author's device, and its sequence number. That name stays valid.

// shortDevice is how many characters of the device a short id has.
const shortDevice = 3

// messageName returns what commands call the message with an id and a position.
func messageName(id string, position *uint64) string {
	if position != nil {
		return fmt.Sprint(*position)
	}
	device, seq, _ := strings.Cut(id, "/")
	return device[:min(len(device), shortDevice)] + "/" + seq
}

// message finds the message that a word names, by position, id or short id, and returns its path in the API.
func (t *task) message(ctx context.Context, word string) (path string, err error) {
	name := strings.TrimPrefix(humanparse.Plain(word), "#")
	id := name
	if position, notNumber := strconv.ParseUint(name, 10, 63); notNumber == nil {
		id, err = t.messageAt(ctx, position)
	} else if _, notWhole := demes.ParseEventID(name); notWhole != nil {
		id, err = t.wholeID(ctx, strings.ToLower(name))
	}
	if err != nil {
		return "", err
	}
	event, err := demes.ParseEventID(id)
	if err != nil {
		return "", demes.Problem(demes.CodeUnknownMessage, fmt.Sprintf("There is no message %q", word), "Use the number or name that demes tail shows before the message.")
	}
	return t.messagePath(event), nil
}

func (t *task) messagePath(id demes.EventID) string {
	return t.inChat("messages", id.Device.String(), strconv.FormatUint(id.Seq, 10))
}

// messageAt returns the id of the message at a position, or nothing.
func (t *task) messageAt(ctx context.Context, position uint64) (id string, err error) {
	page, err := t.node.Messages(ctx, t.chat.ID, fmt.Sprintf("after=%d&before=%d&limit=1", max(position, 1)-1, position+1))
	for _, m := range page.Messages {
		if m.Position != nil && *m.Position == position {
			return m.ID, err
		}
	}
	return "", err
}

// wholeID returns the id of the message that has a short id, or nothing.
func (t *task) wholeID(ctx context.Context, short string) (string, error) {
	start, seq, _ := strings.Cut(short, "/")
	if len(start) < shortDevice || seq == "" {
		return "", nil
	}
	devices, err := t.authors(ctx)
	if err != nil {
		return "", err
	}
	var found []string
	for _, device := range devices {
		id, bad := demes.ParseEventID(device + "/" + seq)
		if bad != nil || !strings.HasPrefix(device, start) {
			continue
		}
		if err := t.node.Call(ctx, "GET", t.messagePath(id), nil, nil); err == nil {
			found = append(found, id.String())
		} else if !errors.Is(err, &demes.Error{Code: demes.CodeUnknownMessage}) {
			return "", err
		}
	}
	if len(found) > 1 {
		return "", demes.Problem(demes.CodeBadInput, fmt.Sprintf("Several messages are called %q", short), "Use one of their whole ids: "+strings.Join(found, ", "))
	}
	return strings.Join(found, ""), nil
}

// authors returns the devices of the chat's members, and those that have written its latest messages.
func (t *task) authors(ctx context.Context) (devices []string, _ error) {
	page, err := t.node.Messages(ctx, t.chat.ID, fmt.Sprint("limit=", pageLimit))
	for _, m := range page.Messages {
		devices = append(devices, m.Author.Device)
	}
	for _, m := range t.chat.Members {
		devices = append(devices, m.Device)
	}
	slices.Sort(devices)
	return slices.Compact(devices), err
}
