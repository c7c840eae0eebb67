package messagecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

// messageCommand completes a command whose first argument names a message. run gets its path in the API.
func messageCommand(p *task.Program, command *cobra.Command, run func(ctx context.Context, t *task.Task, message string) error) *cobra.Command {
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		message, err := findMessage(ctx, t, t.Args[0])
		if err != nil {
			return err
		}
		return run(ctx, t, message)
	})
}

// findMessage finds the message that a word names, by position, id or short id, and returns its path in the API.
func findMessage(ctx context.Context, t *task.Task, word string) (path string, err error) {
	name := strings.TrimPrefix(humanparse.Plain(word), "#")
	id := name
	if position, notNumber := strconv.ParseUint(name, 10, 63); notNumber == nil {
		id, err = messageAt(ctx, t, position)
	} else if _, notWhole := demes.ParseEventID(name); notWhole != nil {
		id, err = wholeID(ctx, t, strings.ToLower(name))
	}
	if err != nil {
		return "", err
	}
	event, err := demes.ParseEventID(id)
	if err != nil {
		return "", demes.Problem(demes.CodeUnknownMessage, fmt.Sprintf("There is no message %q", word), "Use the number or name that demes tail shows before the message.")
	}
	return messagePath(t, event), nil
}

func messagePath(t *task.Task, id demes.EventID) string {
	return t.InChat("messages", id.Device.String(), strconv.FormatUint(id.Seq, 10))
}

// messageAt returns the id of the message at a position, or nothing.
func messageAt(ctx context.Context, t *task.Task, position uint64) (id string, err error) {
	page, err := t.Node.Messages(ctx, t.Chat.ID, fmt.Sprintf("after=%d&before=%d&limit=1", max(position, 1)-1, position+1))
	for _, m := range page.Messages {
		if m.Position != nil && *m.Position == position {
			return m.ID, err
		}
	}
	return "", err
}

// wholeID returns the id of the message that has a short id, or nothing.
func wholeID(ctx context.Context, t *task.Task, short string) (string, error) {
	start, seq, _ := strings.Cut(short, "/")
	if len(start) < wording.ShortDevice || seq == "" {
		return "", nil
	}
	devices, err := authors(ctx, t)
	if err != nil {
		return "", err
	}
	var found []string
	for _, device := range devices {
		id, bad := demes.ParseEventID(device + "/" + seq)
		if bad != nil || !strings.HasPrefix(device, start) {
			continue
		}
		if err := t.Node.Call(ctx, "GET", messagePath(t, id), nil, nil); err == nil {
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

// authors returns the first parts of ids that a short id may stand for: the devices of the chat's members, those
// that have written its latest messages, and its imports.
func authors(ctx context.Context, t *task.Task) (devices []string, _ error) {
	page, err := t.Node.Messages(ctx, t.Chat.ID, fmt.Sprint("limit=", pageLimit))
	if err != nil {
		return nil, err
	}
	for _, m := range page.Messages {
		devices = append(devices, m.Author.Device)
	}
	for _, m := range t.Chat.Members {
		devices = append(devices, m.Device)
	}
	imports, err := t.Imports(ctx)
	for _, one := range imports {
		device, _, _ := strings.Cut(one.LastMessage, "/")
		devices = slices.Concat(devices, one.KeepsIDs, []string{device})
	}
	slices.Sort(devices)
	return slices.Compact(devices), err
}

// pageLimit is how many messages the API returns at once.
const pageLimit = 1000
