package importcmd

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/task"
)

// askAboutLaterGuests offers to turn the history on after an import was shared, because later guests get it only then.
// A script, and a user who is no admin, are only told.
func askAboutLaterGuests(ctx context.Context, t *task.Task) error {
	const fact = "People who join later do not get this import"
	isPrivate := t.Chat.Untitled || t.Chat.Notes
	if t.Chat.Settings.History || isPrivate || t.JSON {
		return nil
	}
	isAdmin := slices.ContainsFunc(t.Chat.Members, func(m demes.MemberView) bool { return m.Device == t.Chat.Me && m.Role != demes.RoleMember })
	if !isAdmin || !t.IsInteractive() {
		t.Warn(fact, "An admin can let them see all earlier messages: demes chat settings --history on")
		return nil
	}
	if yes, err := t.Confirm(ctx, fact+". Let new members see all earlier messages?"); err != nil || !yes {
		return err
	}
	return t.Node.Call(ctx, "PATCH", t.InChat(), map[string]any{"settings": demes.SettingsChange{History: new(true)}}, nil)
}
