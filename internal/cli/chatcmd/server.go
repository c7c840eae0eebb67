package chatcmd

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

const serverSteps = "To get one, make a link with demes invite --keeper, and run on a computer that is always on: demes serve --web NAME LINK"

// Server makes "demes chat server".
func Server(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "server [on | off | dismiss] [NAME]",
		Short: "Use your own server as a chat's mailbox",
		Long: `List the servers of a chat: its keepers that run with demes serve --web.

With "on", the chat's mailbox moves there for all members, in place of public
relays. If the server has the browser app, invite links then lead to it. "off"
undoes both, and leaves it a keeper. "dismiss" only ends the reminder on this
device. The founder and admins can do that. NAME chooses one of several servers.

Nobody has to agree to public relays for this.`,
		Example:   "  demes chat server on -c Family",
		ValidArgs: []string{"on", "off", "dismiss"},
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 2 || len(args) > 0 && !slices.Contains(cmd.ValidArgs, args[0]) {
				return console.Usagef("%q takes on, off or dismiss, and perhaps the server's name", cmd.CommandPath())
			}
			return nil
		},
	}
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		if len(t.Args) == 0 {
			listServers(t)
			return nil
		}
		server, err := chooseServer(t.Chat, strings.Join(t.Args[1:], ""))
		if err != nil {
			return err
		}
		return answerServer(ctx, t, server, t.Args[0])
	})
}

// serversOf returns one server for each origin. A lost server and its replacement have the same, so one that is online
// is preferred.
func serversOf(chat demes.ChatView) []demes.ServerView {
	all := []demes.ServerView{}
	for _, m := range chat.Members {
		if m.Server == nil {
			continue
		}
		at := slices.IndexFunc(all, func(s demes.ServerView) bool { return s.Origin == m.Server.Origin })
		if at < 0 {
			all = append(all, *m.Server)
		} else if m.Online {
			all[at] = *m.Server
		}
	}
	return all
}

func listServers(t *task.Task) {
	all := serversOf(t.Chat)
	if t.JSON {
		t.PrintJSON(map[string]any{"servers": all})
		return
	}
	for _, s := range all {
		state := "not in use (see demes chat server on)"
		if s.InUse {
			state = "in use"
		}
		t.Printf("%s: %s\n  %s\n", console.Plain(s.Origin), state, wording.ServerTrust(s))
	}
	if len(all) == 0 {
		t.Printf("This chat has no server.\n%s\n", serverSteps)
	}
}

func chooseServer(chat demes.ChatView, name string) (demes.ServerView, error) {
	name = strings.ToLower(strings.TrimRight(name, "/"))
	all := slices.DeleteFunc(serversOf(chat), func(s demes.ServerView) bool {
		return name != "" && s.Origin != name && !strings.HasSuffix(s.Origin, "://"+name)
	})
	switch {
	case len(all) == 1:
		return all[0], nil
	case len(serversOf(chat)) == 0:
		return demes.ServerView{}, demes.Problem(demes.CodeBadInput, "This chat has no server", serverSteps)
	}
	return demes.ServerView{}, demes.Problem(demes.CodeBadInput, "Name one of this chat's servers", "To list them: demes chat server")
}

func answerServer(ctx context.Context, t *task.Task, server demes.ServerView, answer string) error {
	yes, err := confirmServer(ctx, t, server, answer)
	if err != nil || !yes {
		return err
	}
	var mailbox demes.MailboxView
	if err := t.Node.Call(ctx, "PUT", t.InChat("server"), map[string]string{"keeper": server.Keeper, "answer": answer}, &mailbox); err != nil {
		return err
	}
	results := map[string]string{
		"on":      "The chat uses %s. Make new invite links, so that they name it.\n",
		"off":     "The chat does not use %s. It stays a keeper.\n",
		"dismiss": "This device no longer asks about %s.\n",
	}
	t.PrintResult(mailbox, results[answer], console.Plain(server.Origin))
	return nil
}

// confirmServer warns of what an answer risks, and asks a person.
func confirmServer(ctx context.Context, t *task.Task, server demes.ServerView, answer string) (bool, error) {
	cutOff := wording.CutOff(t.Chat)
	switch {
	case t.JSON:
	case answer == "on" && server.ServesApp:
		t.Warn("Use "+console.Plain(server.Origin)+" only if you trust who runs it", wording.ServerTrust(server))
		return t.ConfirmUnlessScript(ctx, "Use it?")
	case answer == "off" && server.InUse && cutOff != "":
		t.Warn("Without a mailbox, messages may not reach "+console.Plain(cutOff), "They use a browser, or cannot connect from their network.")
		return t.ConfirmUnlessScript(ctx, "Stop using it?")
	}
	return true, nil
}
