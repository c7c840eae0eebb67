package messagecmd

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

const (
	tailLines = 10 // messages that tail begins with

	// numberTimeout is how long a new message waits for its number. With a host, that takes a round trip or two.
	numberTimeout = time.Second
)

// Tail makes "demes tail".
func Tail(p *task.Program) *cobra.Command {
	var lines int
	var once, spoilers bool
	var since time.Time
	command := &cobra.Command{
		Use:   "tail",
		Short: "Show the latest messages and follow new ones",
		Long: `Show the latest messages of a chat, then new ones as they arrive, until you
press Ctrl-C.

Before each message are its number and its time. A name such as k3x/12 stands
for the number while the message does not have its final place, or if it is from
before this device entered the chat again. Both work as MESSAGE in other
commands. A message is shown again when it gets its number or changes. A star
marks who joined, left or was removed, and other changes of the chat.

With --json, the first line has the latest messages. With --since, there is one
such line for every 1000 messages. Each further line is a live event of any of
your chats, as in the local API. After a "reset", the messages of this chat that
were missed follow as "settled" events.`,
	}
	command.Flags().IntVarP(&lines, "lines", "n", tailLines, "start with this `NUMBER` of messages")
	command.Flags().BoolVar(&once, "once", false, "do not follow new messages")
	command.Flags().BoolVar(&spoilers, "spoilers", false, "show what stands between || and ||; --json always has it")
	cmdline.PastFlag(command, &since, "since", "start with the messages since this `TIME`, such as 2h, 7d, yesterday or \"2026-12-24 18:00\"")
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		if task.IsKeeper(ctx, t.Node) {
			_, _ = fmt.Fprintln(t.Stderr, "This node is a server: it holds only encrypted messages.")
		}
		tail := tail{Task: t, lines: lines, since: since, spoilers: spoilers, shown: map[string]string{}}
		if once {
			return tail.begin(ctx)
		}
		return tail.follow(ctx)
	})
}

// tail prints the messages of a chat. It prints a message again when its text or its number changes.
type tail struct {
	*task.Task
	lines int
	since time.Time         // start here; zero: with the last lines
	shown map[string]string // the text that was printed of each message, by its id
	begun bool

	floor uint64            // the position after which it began
	names map[string]string // the number or name with which each message was printed, by its id
	held  []heldMessage     // the oldest first

	spoilers bool // are shown, not masked

	between tailChanges
	calls   tailCalls
	noHost  string // the line that was printed about a missing host; empty while there is one
	dissent string // the line that was printed about dissenters; empty while there are none
}

// begin prints the latest messages, or all since a time.
func (t *tail) begin(ctx context.Context) error {
	t.begun, t.floor = true, t.Chat.Position
	if err := t.loadChanges(ctx); err != nil {
		return err
	}
	first := true
	show := func(page demes.PageView) {
		if first {
			t.beginChanges(page)
			t.floor, first = t.between.from, false
		}
		t.PrintResult(page, "")
		t.print(page.Messages...)
	}
	var err error
	switch {
	case !t.since.IsZero():
		err = t.pages(ctx, t.sinceQuery(), show)
	case t.lines > 0:
		err = t.latest(ctx, show)
	default:
		t.skipChanges()
	}
	if err == nil {
		t.printChanges(nil)
		t.printPendingChanges(t.Chat)
		t.printDissent(t.Chat)
		t.WarnOfMissingMessages()
	}
	return err
}

func (t *tail) sinceQuery() string { return "since=" + t.since.UTC().Format(time.RFC3339Nano) }

// resume prints what was missed before a reset. It reads all since its beginning again, because
// messages that it has printed may have changed or moved.
func (t *tail) resume(ctx context.Context, reset client.Event) error {
	now, err := t.Node.Messages(ctx, t.Chat.ID, "limit=1")
	if err == nil {
		err = t.loadChanges(ctx)
	}
	if err != nil {
		return err
	}
	from := t.sinceQuery()
	if head := now.Head.Position; t.since.IsZero() {
		t.floor = min(t.floor, head-min(head, uint64(max(t.lines, 0)))) // the order may have been taken back
		from = fmt.Sprint("after=", t.floor)
	}
	defer t.printChanges(nil)
	return t.pages(ctx, from, func(page demes.PageView) {
		if missed := choose.Only(page.Messages, t.wasMissed); len(missed) > 0 {
			t.PrintResult(demes.LiveEvent{Seq: reset.Seq, Run: reset.Run, Type: "settled", Chat: t.Chat.ID, Messages: missed}, "")
		}
		t.print(page.Messages...)
	})
}

// pages shows all pages from the one that a query names.
func (t *tail) pages(ctx context.Context, from string, show func(demes.PageView)) error {
	for from != "" {
		page, err := t.page(ctx, fmt.Sprintf("limit=%d&%s", pageLimit, from))
		if err != nil {
			return err
		}
		show(page)
		from = nextPage(page)
	}
	return nil
}

func (t *tail) page(ctx context.Context, query string) (demes.PageView, error) {
	page, err := t.Node.Messages(ctx, t.Chat.ID, query)
	if err != nil {
		return page, err
	}
	return page, t.fetchOngoingCall(ctx, page.Messages...)
}

// latest shows the last lines as one page, however many they are.
func (t *tail) latest(ctx context.Context, show func(demes.PageView)) error {
	all, err := t.page(ctx, fmt.Sprint("limit=", min(t.lines, pageLimit)))
	have := map[string]bool{} // one without a position can be on two pages
	for page := all; err == nil && len(all.Messages) < t.lines; {
		at := slices.IndexFunc(page.Messages, func(m demes.MessageView) bool { return m.Position != nil })
		if at < 0 || len(page.Messages) < pageLimit {
			break
		}
		for _, m := range page.Messages {
			have[m.ID] = true
		}
		page, err = t.page(ctx, fmt.Sprintf("limit=%d&before=%d", min(t.lines-len(all.Messages), pageLimit), *page.Messages[at].Position))
		all.Messages = append(choose.Only(page.Messages, func(m demes.MessageView) bool { return !have[m.ID] }), all.Messages...)
	}
	if err != nil {
		return err
	}
	if !t.JSON {
		all.Messages = t.lastLines(all.Messages)
	}
	show(all)
	return nil
}

// lastLines returns as many messages as were asked for: a page has all that have not settled in addition.
func (t *tail) lastLines(messages []demes.MessageView) []demes.MessageView {
	extra := max(0, len(messages)-t.lines)
	for _, m := range messages[:extra] {
		if _, known := t.shown[m.ID]; !known && m.Position == nil {
			t.shown[m.ID] = t.text(m) // it is not new when it settles
		}
	}
	return messages[extra:]
}

func (t *tail) text(m demes.MessageView) string {
	m = t.calls.worded(m)
	if t.spoilers {
		return wording.WholeText(m)
	}
	return wording.Text(m)
}

// nextPage is the query for the messages after a full page, or nothing.
func nextPage(page demes.PageView) string {
	if len(page.Messages) < pageLimit {
		return ""
	}
	for _, m := range slices.Backward(page.Messages) {
		if m.Position != nil {
			return fmt.Sprint("after=", *m.Position)
		}
	}
	return ""
}

// hasNewNumber reports whether a message has a number with which it was not printed yet.
func (t *tail) hasNewNumber(m demes.MessageView) bool {
	return m.Position != nil && t.names[m.ID] != wording.MessageName(m.ID, m.Position)
}

// wasMissed reports whether a settled message was not printed as JSON yet, or has changed since.
func (t *tail) wasMissed(m demes.MessageView) bool {
	if !t.JSON || m.Position == nil {
		return false
	}
	return t.hasNewNumber(m) || t.shown[m.ID] != fingerprint(m)
}

// fingerprint stands for all of a message that members can change.
func fingerprint(m demes.MessageView) string {
	raw, _ := json.Marshal([]any{m.Text, m.Deleted, m.Reactions, m.Poll}) // it was read as JSON
	return demes.Sum(raw).String()
}

func (t *tail) print(messages ...demes.MessageView) {
	if t.names == nil {
		t.names = map[string]string{}
	}
	for _, m := range messages {
		place := wording.MessageName(m.ID, m.Position)
		if t.JSON {
			t.names[m.ID], t.shown[m.ID] = place, fingerprint(m)
			continue
		}
		t.held = slices.DeleteFunc(t.held, func(held heldMessage) bool { return held.ID == m.ID })
		if m.Position != nil || m.State != demes.StateSettled { // what was set aside stands among the settled
			t.printChanges(m.Position)
		}
		text, renumbered := t.text(m), t.names[m.ID] != "" && t.hasNewNumber(m)
		before, known := t.shown[m.ID]
		unchanged := known && before == text && !renumbered
		if m.Discarded || unchanged {
			continue
		}
		t.shown[m.ID], t.names[m.ID] = text, place
		at := wording.Minute(m.SentAt)
		width := len(at)
		for _, line := range strings.Split(text, "\n") {
			t.Printf("%6s  %*s  %s: %s\n", place, width, at, console.Plain(m.Author.Name), console.Plain(line))
			place, at = strings.Repeat(" ", len(place)), ""
		}
		for _, f := range m.Files {
			if !f.Here {
				t.WarnOfWaits(f)
			}
		}
	}
}

// follow prints messages until the user stops it or the node is gone. The latest messages
// are read after the stream has begun, so that none is missed in between.
func (t *tail) follow(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	defer t.release()
	go t.Node.Watch(ctx, t.Chat.ID)
	events := make(chan client.Event)
	var ended error
	go func() {
		defer close(events)
		for event, err := range t.Node.Live(ctx) {
			ended = err
			if err == nil {
				select {
				case events <- event:
				case <-ctx.Done():
				}
			}
		}
	}()
	for {
		var oldest heldMessage
		if len(t.held) > 0 {
			oldest = t.held[0]
		}
		select {
		case <-oldest.due:
			t.print(oldest.MessageView)
		case event, open := <-events:
			if !open {
				return ended
			}
			if err := t.handleEvent(ctx, event); err != nil {
				return err
			}
		}
	}
}

// handleEvent prints a live event, and the messages that the stream lacks: the initial ones, and those missed
// before a reset.
func (t *tail) handleEvent(ctx context.Context, event client.Event) error {
	if !t.begun {
		if err := t.begin(ctx); err != nil {
			return err
		}
		t.printNoHost(t.Chat)
	}
	if err := t.show(ctx, event); err != nil || event.Type != "reset" {
		return err
	}
	return t.resume(ctx, event)
}

// printOrHold lets a new message wait a moment for its number, so that it is printed once.
func (t *tail) printOrHold(m demes.MessageView) {
	if _, known := t.shown[m.ID]; known || m.State != demes.StatePending && m.State != demes.StateSent {
		t.print(m)
	} else if at := slices.IndexFunc(t.held, func(held heldMessage) bool { return held.ID == m.ID }); at >= 0 {
		t.held[at].MessageView = m
	} else {
		t.held = append(t.held, heldMessage{m, time.After(numberTimeout)})
	}
}

// heldMessage is a new message that waits for its number.
type heldMessage struct {
	demes.MessageView
	due <-chan time.Time
}

// release prints the messages that still wait.
func (t *tail) release() {
	for len(t.held) > 0 {
		t.print(t.held[0].MessageView)
	}
}

func (t *tail) show(ctx context.Context, event client.Event) error {
	switch {
	case t.JSON:
		t.PrintJSON(event)
		if event.Chat == t.Chat.ID {
			t.print(event.Messages...)
			if event.Message != nil { // with --json, that only records them
				t.print(*event.Message)
			}
		}
		return nil
	case event.Chat != t.Chat.ID:
		return nil
	case event.Type == "changes":
		return t.followChanges(ctx, event)
	case event.Type == "call":
		return t.followCallNotices(event)
	}
	if event.Message != nil {
		event.Messages = slices.Insert(event.Messages, 0, *event.Message)
	}
	t.assumeOngoingCall(event.Messages...)
	for _, m := range event.Messages {
		t.printOrHold(m)
	}
	t.followHost(event)
	if event.Text != "" && event.LineKind != demes.LineDissent { // followHost names the dissenters
		t.Printf("%6s  %s\n", "*", console.Plain(event.Text))
	}
	return nil
}
