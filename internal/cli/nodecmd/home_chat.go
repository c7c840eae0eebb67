package nodecmd

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

const homeChatsPath = "/network/server/home-chats"

type homeChats struct {
	Chats []string `json:"chats"`
}

func (h homeChats) has(chat demes.ChatView) bool { return slices.Contains(h.Chats, chat.ID) }

// HomeChat makes "demes node home-chat".
func HomeChat(p *task.Program) *cobra.Command {
	var from string
	command := &cobra.Command{
		Use:   "home-chat [CHAT]",
		Short: "On a server: list its chats, or move its home chat",
		Long: `List a server's chats with their people. The members of a home chat can start
further chats on the server.

With the id of a CHAT, make that the home chat in place of the present one. Do
this after a group has started anew: those who were left out can then start no
more chats here. All chats stay on the server.`,
		Args: cmdline.AtMostOne("chat"),
	}
	command.Flags().StringVar(&from, "from", "", "the home `CHAT` to replace, if there are several")
	return p.NodeCommand(command, func(ctx context.Context, t *task.Task) error {
		if from != "" && len(t.Args) == 0 {
			return console.Usagef("--from needs the chat that becomes the home chat")
		}
		homes, err := client.Get[homeChats](ctx, t.Node, homeChatsPath)
		if err != nil {
			return err
		}
		list, err := t.Chats(ctx)
		if err != nil {
			return err
		}
		chats := choose.Only(list.Chats, func(c demes.ChatView) bool { return c.Phase == demes.PhaseLive || c.Phase == demes.PhaseLobby })
		if len(t.Args) > 0 {
			homes, err = moveHomeChat(ctx, t, chats, homes, from)
		}
		if err == nil {
			printHomeChats(t, chats, homes)
		}
		return err
	})
}

func moveHomeChat(ctx context.Context, t *task.Task, chats []demes.ChatView, homes homeChats, from string) (homeChats, error) {
	to, err := t.FindChat(ctx, chats, t.Args[0])
	if err != nil {
		return homes, errNoSingleChat(t.Args[0])
	}
	others := choose.Only(chats, func(c demes.ChatView) bool { return homes.has(c) && c.ID != to.ID })
	switch {
	case len(others) == 0 && homes.has(to):
		return homes, nil
	case len(others) == 0:
		return homes, demes.Problem(demes.CodeBadInput, "This server has no home chat to replace", "Give an admin of that chat a link from: demes node setup-link")
	case len(others) > 1 && from == "":
		return homes, demes.Problem(demes.CodeBadInput, "This server has several home chats", "Name the one to replace with --from. List them with: demes node home-chat")
	}
	old, err := t.FindChat(ctx, others, from)
	if err != nil {
		return homes, err
	}
	return client.Post[homeChats](ctx, t.Node, homeChatsPath+"/move", map[string]string{"from": old.ID, "to": to.ID})
}

func printHomeChats(t *task.Task, chats []demes.ChatView, homes homeChats) {
	rows := [][]string{{"ID", "HOME", "PEOPLE"}}
	for _, chat := range chats {
		mark := "no"
		if homes.has(chat) {
			mark = "yes"
		}
		rows = append(rows, []string{wording.Short(chat.ID), mark, strings.Join(peopleOf(chat), ", ")})
	}
	t.PrintResultTable(homes, rows)
}

// peopleOf names a chat's people, each with the start of the account, since two may have one name.
func peopleOf(chat demes.ChatView) (names []string) {
	for _, m := range chat.Members {
		name := m.Name + " (" + wording.Short(m.Account) + ")"
		if !m.Keeper && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
