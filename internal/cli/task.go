package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
)

// task is a command that talks to the running node.
type task struct {
	*console
	node *client.Client
	chat demes.ChatView // the one that --chat names; only of chat commands
	args []string

	version string // of this program; the node may have another
}

// nodeCommand completes a command that talks to the running node. It takes no arguments
// unless command.Args says otherwise.
func (p *program) nodeCommand(command *cobra.Command, run func(context.Context, *task) error) *cobra.Command {
	p.addJSONFlag(command)
	if command.Args == nil {
		command.Args = needs()
	}
	command.RunE = func(cmd *cobra.Command, args []string) error {
		node, err := p.node()
		if err != nil {
			return err
		}
		t := &task{console: &p.console, node: node, args: args, version: p.version}
		return t.explainVersion(cmd.Context(), run(cmd.Context(), t))
	}
	return command
}

// chatCommand completes a command about one chat that this device is in, or has left.
func (p *program) chatCommand(command *cobra.Command, run func(context.Context, *task) error) *cobra.Command {
	return p.listedChatCommand(command, func(ctx context.Context, t *task) error {
		if t.chat.Phase == rejoining {
			return demes.Problem(demes.CodeUnknownChat, fmt.Sprintf("You are not back in %q yet", t.chat.Title), "See what it is waiting for with demes chats.")
		}
		return run(ctx, t)
	})
}

// rejoining is the phase of a chat of which only the id and the title are known, because
// this device is still rejoining it.
const rejoining demes.Phase = ""

// listedChatCommand completes a command about any chat that demes chats lists.
func (p *program) listedChatCommand(command *cobra.Command, run func(context.Context, *task) error) *cobra.Command {
	var wanted string
	command.Flags().StringVarP(&wanted, "chat", "c", "", "the `CHAT`: a part of its title, or the start of its id; not needed if you have only one")
	return p.nodeCommand(command, func(ctx context.Context, t *task) error {
		list, err := t.chats(ctx)
		if err != nil {
			return err
		}
		chats := list.Chats
		for _, join := range list.Returning {
			chats = append(chats, demes.ChatView{ID: join.Chat, Title: join.Title, Phase: rejoining})
		}
		if t.chat, err = chooseChat(chats, wanted); err != nil {
			return err
		}
		return run(ctx, t)
	})
}

// inChat is a path below the task's chat.
func (t *task) inChat(parts ...string) string {
	return client.Path(append([]string{"chats", t.chat.ID}, parts...)...)
}

// lookEvery is how often the progress of something is checked.
const lookEvery = 50 * time.Millisecond

const (
	shortID = 8 // characters of an id that are shown
	leastID = 4 // characters of an id that are enough to name something
)

// chooseChat finds the chat that the user means. Without a word that is the only one that
// the user has not left.
func chooseChat(all []demes.ChatView, wanted string) (demes.ChatView, error) {
	var found []demes.ChatView
	for _, chat := range all {
		present := chat.Phase == demes.PhaseLobby || chat.Phase == demes.PhaseLive || chat.Phase == rejoining
		if wanted == "" && present || wanted != "" && isMeant(wanted, chat.ID, chat.Title) {
			found = append(found, chat)
		}
	}
	if len(found) == 0 && wanted != "" {
		for _, chat := range all {
			if strings.Contains(strings.ToLower(chat.Title), strings.ToLower(wanted)) {
				found = append(found, chat)
			}
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return demes.ChatView{}, demes.Problem(demes.CodeBadInput, "Which chat do you mean?", "Choose one with --chat: "+titles(found))
	case len(all) == 0:
		return demes.ChatView{}, demes.Problem(demes.CodeUnknownChat, "You have no chats yet", `Create one with demes new "TITLE", or join one with demes join LINK.`)
	case wanted == "":
		return demes.ChatView{}, demes.Problem(demes.CodeUnknownChat, "You are no longer in any of your chats", `Choose an earlier one with --chat, create one with demes new "TITLE", or join one with demes join LINK.`)
	}
	return demes.ChatView{}, demes.Problem(demes.CodeUnknownChat, fmt.Sprintf("You have no chat %q", wanted), "Choose one with --chat: "+titles(all))
}

// isMeant reports whether a word names something: by its whole name or the start of its id.
func isMeant(word, id, name string) bool {
	return strings.EqualFold(word, name) || len(word) >= leastID && strings.HasPrefix(id, strings.ToLower(word))
}

func titles(chats []demes.ChatView) string {
	names := make([]string, len(chats))
	for i, chat := range chats {
		names[i] = fmt.Sprintf("%q (%s)", chat.Title, short(chat.ID))
	}
	return strings.Join(names, ", ")
}

// choosePeer finds the peer that the user means. What says what the peers are.
func choosePeer(peers []demes.Peer, wanted, what string) (demes.Peer, error) {
	var found []demes.Peer
	var names []string
	for _, peer := range peers {
		if isMeant(wanted, peer.Device, peer.Name) {
			found = append(found, peer)
		}
	}
	listed := peers
	if len(found) > 1 {
		listed = found
	}
	for _, peer := range listed {
		names = append(names, nameOf(&peer))
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return demes.Peer{}, demes.Problem(demes.CodeUnknownMember, fmt.Sprintf("There is more than one %s %q", what, wanted),
			"Use the start of the id instead: "+strings.Join(names, ", "))
	}
	return demes.Peer{}, demes.Problem(demes.CodeUnknownMember, fmt.Sprintf("There is no %s %q", what, wanted),
		"Use a name or the start of an id: "+strings.Join(names, ", "))
}

// nameOf shows a peer with the start of its id.
func nameOf(peer *demes.Peer) string {
	if peer == nil {
		return "-"
	}
	return fmt.Sprintf("%s (%s)", peer.Name, short(peer.Device))
}

func short(id string) string { return id[:min(shortID, len(id))] }
