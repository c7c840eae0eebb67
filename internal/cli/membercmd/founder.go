package membercmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
)

// confirmNewFounder says what a hand-over of the founder's role does, and asks on a terminal.
func confirmNewFounder(ctx context.Context, t *task.Task, heir demes.MemberView) (bool, error) {
	sentence := console.Plain(heir.Name) + " becomes the founder. You stay an admin, and cannot undo this."
	return t.ConfirmHandOver(ctx, sentence+voteHint(t.Chat, heir))
}

// voteHint says for whose device joins and removals wait after the hand-over, if another person has the only vote.
func voteHint(chat demes.ChatView, heir demes.MemberView) string {
	voters := choose.Only(chat.Members, func(m demes.MemberView) bool { return m.Council })
	if len(voters) != 1 || voters[0].Account == heir.Account || chat.SteadyHost != nil {
		return ""
	}
	host := console.Plain(voters[0].Name)
	hasPhone := slices.ContainsFunc(chat.Members, func(m demes.MemberView) bool { return m.Account == heir.Account && m.Linkable })
	if voters[0].Linkable && hasPhone {
		return fmt.Sprintf(" Joins and removals wait for the phone of %s until it and the phone of %s have DeMes open at the same time.", host, console.Plain(heir.Name))
	}
	return fmt.Sprintf(" Joins and removals still wait for the device of %s. To change that, use demes chat handover.", host)
}
