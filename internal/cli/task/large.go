package task

import (
	"context"

	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// ConfirmSize warns if the mailbox does not bring a file to everybody who is offline, and reports whether to send it.
// It asks only on a terminal, and only if somebody would never get the file.
func (t *Task) ConfirmSize(ctx context.Context, name string, size int64) (bool, error) {
	who, isForGood := wording.LeftOut(t.Chat, size)
	if who == "" || t.JSON {
		return true, nil
	}
	t.Warn(name+" is too large for the mailbox", console.Plain(who))
	if !isForGood || !t.IsInteractive() {
		return true, nil
	}
	return t.Confirm(ctx, "Send it anyway?")
}
