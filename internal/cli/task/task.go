// Package task connects a command with the running node of its profile, and with the chat that it is about.
//
// A package of commands gets a [Program], and completes each command with [Program.NodeCommand] or
// [Program.ChatCommand]. The command then runs with a [Task].
package task

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/platform/keystore"
)

// Program is one run of demes as every command sees it: a terminal and a profile. It cannot start a node.
type Program struct {
	console.Console
	Profile
	Version string
	Keyring keystore.Ring // the system's keychain; nil: none
}

// Keychain is the system's keychain, unless the user has turned it off.
func (p *Program) Keychain() keystore.Ring {
	if p.Env("DEMES_KEYCHAIN") == "off" {
		return nil
	}
	return p.Keyring
}

// Task is a command that talks to the running node.
type Task struct {
	*console.Console
	Node *client.Client
	Chat demes.ChatView // the one that --chat names; only of chat commands
	Args []string

	requests string // how the command chooses among chats that are requests; see RequestRule

	version string // of this program; the node may have another
	Folder  func() (string, error)
}

// NodeCommand completes a command that talks to the running node. It takes no arguments
// unless command.Args says otherwise.
func (p *Program) NodeCommand(command *cobra.Command, run func(context.Context, *Task) error) *cobra.Command {
	p.AddJSONFlag(command)
	if command.Args == nil {
		command.Args = cmdline.Needs()
	}
	command.RunE = func(cmd *cobra.Command, args []string) error {
		node, err := p.NodeOrService(cmd)
		if err != nil {
			return err
		}
		t := &Task{Console: &p.Console, Node: node, Args: args, requests: cmd.Annotations[RequestRule], version: p.Version, Folder: p.Folder}
		return t.explainVersion(cmd.Context(), run(cmd.Context(), t))
	}
	return command
}

// ChatCommand completes a command about one chat that this device is in, or has left.
func (p *Program) ChatCommand(command *cobra.Command, run func(context.Context, *Task) error) *cobra.Command {
	return p.ListedChatCommand(command, func(ctx context.Context, t *Task) error {
		if t.Chat.Phase == rejoining {
			return demes.Problem(demes.CodeUnknownChat, fmt.Sprintf("You are not back in %s yet", console.InQuotes(t.Chat.Title)), "See what it is waiting for with demes chats.")
		}
		return run(ctx, t)
	})
}

// rejoining is the phase of a chat of which only the id and the title are known, because
// this device is still rejoining it.
const rejoining demes.Phase = ""

// ListedChatCommand completes a command about any chat that demes chats lists.
func (p *Program) ListedChatCommand(command *cobra.Command, run func(context.Context, *Task) error) *cobra.Command {
	return p.GuessingChatCommand(command, nil, run)
}

// GuessingChatCommand is ListedChatCommand for one that may know which of several chats is meant. guess returns
// its id, or nothing.
func (p *Program) GuessingChatCommand(command *cobra.Command, guess func(context.Context, *Task) string, run func(context.Context, *Task) error) *cobra.Command {
	var wanted string
	command.Flags().StringVarP(&wanted, "chat", "c", "", "the `CHAT`: a part of its title, or the start of its id; not needed if you have only one")
	return p.NodeCommand(command, func(ctx context.Context, t *Task) error {
		list, err := t.Chats(ctx)
		if err != nil {
			return err
		}
		chats := list.Chats
		for _, join := range list.Returning {
			chats = append(chats, demes.ChatView{ID: join.Chat, Title: join.Title, Phase: rejoining})
		}
		named := wanted
		if named == "" && guess != nil && len(chats) > 1 {
			named = guess(ctx, t)
		}
		if t.Chat, err = t.FindChat(ctx, chats, named); err != nil {
			return explainOffered(err, list.Offered, named)
		}
		return run(ctx, t)
	})
}

// InChat is a path below the task's chat.
func (t *Task) InChat(parts ...string) string {
	return client.Path(append([]string{"chats", t.Chat.ID}, parts...)...)
}

// PollInterval is how often a command polls the node for progress.
const PollInterval = 50 * time.Millisecond

// explainVersion adds the likely cause to the error of a call that the running node does not know.
func (t *Task) explainVersion(ctx context.Context, err error) error {
	var refusal *demes.Error
	var status client.Status
	if !errors.As(err, &refusal) || !errors.As(err, &status) {
		return err
	}
	if refusal.Code != "not-found" && status != http.StatusMethodNotAllowed && !strings.Contains(refusal.Detail, "unexpected property") {
		return err
	}
	node, unknown := client.Get[demes.NodeView](ctx, t.Node, "/node")
	if unknown != nil || node.Version == t.version {
		return err
	}
	return &demes.Error{
		Code: refusal.Code, Title: "The DeMes that is running cannot do this", Cause: err,
		Detail: fmt.Sprintf("It is version %s, and this command is %s. Stop it with demes node stop, and start it again.", node.Version, t.version),
	}
}

// This file explains mix-ups of keepers, members and their links.

// IsKeeper reports whether a node says that it is a keeper.
func IsKeeper(ctx context.Context, running *client.Client) bool {
	self, err := client.Get[demes.NodeView](ctx, running, "/node")
	return err == nil && self.Keeper
}
