package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

// inviteList is the API's list of open invites.
type inviteList struct {
	Invites []demes.OpenInviteView `json:"invites"`
}

func invitesCommand(p *program) *cobra.Command {
	command := p.chatCommand(&cobra.Command{
		Use:   "invites",
		Short: "List the open invite links of a chat, and cancel them",
		Long: `List the invite links that still let somebody in: who made them, until when and
for how many they work, and whether they share earlier messages. To cancel one,
use demes chat invites cancel.`,
		Args: noCommand,
	}, func(ctx context.Context, t *task) error {
		open, err := client.Get[inviteList](ctx, t.node, t.inChat("invites"))
		if err != nil {
			return err
		}
		rows := [][]string{{"ID", "BY", "UNTIL", "FOR", "EARLIER MESSAGES"}}
		for _, i := range open.Invites {
			history := "not shared"
			if i.History {
				history = "shared"
			}
			rows = append(rows, []string{short(i.ID), i.By.Name, i.ExpiresAt.Local().Format(minuteFormat), invitees(i), history})
		}
		t.answerTable(open, rows)
		return nil
	})
	command.AddCommand(cancelInviteCommand(p))
	return command
}

// invitees says who can still join with an invite.
func invitees(i demes.OpenInviteView) string {
	switch {
	case i.For != "":
		return i.For
	case i.Keeper:
		return "1 keeper"
	case i.UsesLeft == 1:
		return "1 person"
	}
	return fmt.Sprintf("%d people", i.UsesLeft)
}

func cancelInviteCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{
		Use:   "cancel ID",
		Short: "Cancel an invite link",
		Long: `Cancel an invite link. ID is its id, or the start of it, from demes chat invites.
People who have joined with it stay. You can cancel the links that this device
made; the founder and admins can cancel all.`,
		Args: needs("an id"),
	}, func(ctx context.Context, t *task) error {
		open, err := client.Get[inviteList](ctx, t.node, t.inChat("invites"))
		if err != nil {
			return err
		}
		id, err := chooseInvite(open.Invites, t.args[0])
		if err != nil {
			return err
		}
		return t.node.Call(ctx, "DELETE", t.inChat("invites", id), nil, nil)
	})
}

// chooseInvite finds an invite by the start of its id.
func chooseInvite(open []demes.OpenInviteView, wanted string) (id string, err error) {
	wanted = strings.ToLower(strings.TrimSpace(wanted))
	for _, i := range open {
		if wanted == "" || !strings.HasPrefix(i.ID, wanted) {
			continue
		}
		if id != "" {
			return "", demes.Problem(demes.CodeBadInput, "Several links have an id that starts like this", "Give more of the id. None was cancelled.")
		}
		id = i.ID
	}
	if id == "" {
		return "", demes.Problem(demes.CodeUnknownInvite, "No open link has this id", "It may be used up, expired or cancelled already. See the ids with: demes chat invites.")
	}
	return id, nil
}
