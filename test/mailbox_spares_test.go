package test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/lab/group"
)

// TestTheFourthReleaseUsesAMailboxThatHasSpares has it follow the change that adds one, and then read and write by mail.
func TestTheFourthReleaseUsesAMailboxThatHasSpares(t *testing.T) {
	fourth := released(t, compat.All()[3])
	t.Parallel()
	url, spare := oneRelay(t), oneRelay(t)
	g := newGroup(t)
	ann, old := agrees(g.Add(localMailboxes)), agrees(g.AddWith(fourth, localMailboxes))
	founds(g, ann)
	opensMailbox(g, ann, url)
	old.Join(ann.Invite())
	g.UntilEqual()
	hasSpares := func(want int) {
		g.Until(group.WaitTimeout, "the spares", func() error {
			var v demes.MailboxView
			ann.Must("GET", "/chats/"+g.Chat+"/mailbox", nil, &v)
			if len(v.Relays) != 1 || len(v.Spares) != want {
				return fmt.Errorf("the mailbox is %+v", v)
			}
			return nil
		})
	}
	if out := cli(t, ann, "chat", "mailbox", "on", "--spare", spare); !strings.Contains(out, "(spare)") {
		t.Errorf("the shell lists no spare:\n%s", out)
	}
	hasSpares(1)
	ann.Send("Together")
	untilAllRead(g, "Together", ann, old)
	leaves(old)

	ann.Send("By mail")
	untilMailed(g, ann)
	leaves(ann)
	old.Start(localMailboxes)
	untilRead(g, old, "By mail")
	old.Send("And back")
	untilMailed(g, old)
	leaves(old)
	ann.Start(localMailboxes)
	untilRead(g, ann, "And back")

	cli(t, ann, "chat", "mailbox", "on", "--spare", "none")
	hasSpares(0)
}
