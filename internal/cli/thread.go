package cli

import (
	"context"
	"crypto/rand"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

func threadCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{
		Use:   "thread MESSAGE [TEXT...]",
		Short: "Show a message with its replies, or reply to it",
		Long: `Show the thread of a message: the message that began it, the replies to that
one, and the replies to those.

With a text, reply to the message. "-" reads the reply from standard input.` + aboutMessage,
		Example: `  demes message thread 12
  demes message thread 12 count me in`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return needs("a message")(cmd, nil)
			}
			return nil
		},
	}, func(ctx context.Context, t *task) error {
		message, err := t.message(ctx, t.args[0])
		if err != nil {
			return err
		}
		if len(t.args) > 1 {
			return t.reply(ctx, message, t.args[1:])
		}
		thread, err := t.thread(ctx, message)
		if err != nil {
			return err
		}
		return t.printThread(ctx, thread)
	})
}

// thread reads all of the thread of the message at a path.
func (t *task) thread(ctx context.Context, message string) (thread demes.ThreadView, err error) {
	path := fmt.Sprintf("%s%s?limit=%d", message, client.Path("thread"), pageLimit)
	err = t.node.Call(ctx, "GET", path, nil, &thread)
	for err == nil && thread.Earlier > 0 && len(thread.Replies) > 0 && thread.Replies[0].Position != nil {
		var page demes.ThreadView
		err = t.node.Call(ctx, "GET", fmt.Sprintf("%s&before=%d", path, *thread.Replies[0].Position), nil, &page)
		thread.Replies, thread.Earlier = append(page.Replies, thread.Replies...), page.Earlier
	}
	return thread, err
}

func (t *task) printThread(ctx context.Context, thread demes.ThreadView) error {
	if t.json {
		t.printJSON(thread)
		return nil
	}
	lines := tail{task: t, shown: map[string]string{}}
	if thread.Root == nil {
		t.printf("The first message is not on this device.\n")
	} else {
		if err := lines.askAboutCalls(ctx, *thread.Root); err != nil {
			return err
		}
		lines.print(*thread.Root)
	}
	lines.print(thread.Replies...)
	return nil
}

// reply sends a reply to the message at a path.
func (t *task) reply(ctx context.Context, message string, words []string) error {
	text, err := t.readMessage(words)
	if err != nil {
		return err
	}
	var to demes.MessageView
	if err := t.node.Call(ctx, "GET", message, nil, &to); err != nil {
		return err
	}
	sent, err := t.node.Reply(ctx, t.chat.ID, to.ID, text, rand.Text())
	if err != nil {
		return err
	}
	t.answerSent(sent)
	return nil
}
