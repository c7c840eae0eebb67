package chatcmd

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/choose"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

const serverSteps = "To get one, run demes serve --web NAME on a computer that is always on, and pass the link that it prints to: demes chat server add LINK"

// serverVerbs are the verbs that take no server's name.
var serverVerbs = map[string]func(context.Context, *task.Task) error{
	"add": addServer, "cancel": cancelServerRequest, "always": answerHomeServer, "never": answerHomeServer,
}

var serverResults = map[string]string{
	"on":      "The chat uses %s. Make new invite links, so that they name it.\n",
	"off":     "The chat does not use %s. It still stores messages for installed members.\n",
	"dismiss": "This device no longer asks about %s.\n",
}

// Server makes "demes chat server".
func Server(p *task.Program) *cobra.Command {
	command := &cobra.Command{
		Use:   "server [add [LINK] | cancel | on | off | dismiss | always | never] [NAME]",
		Short: "Use your own server as a chat's mailbox",
		Long: `List the servers of a chat that run with demes serve --web.

"add" takes a server's setup link: the server joins, the chat uses it, and a lost
server of the same name is removed. Without a link, it adds the server of your
other chats. If that has to wait for members, "cancel" ends it. Any member who
may invite can replace a lost server that way, but only at the same name.

"always" and "never" say whether the chats that you start get this chat's server.
It then sees who is in them, who writes when, and the size of files.

With "on", the chat's mailbox moves there for all members, in place of public
relays. If the server has the browser app, invite links then lead to it. "off"
undoes both, and leaves it in the chat. "dismiss" only ends the reminder on this
device. The founder and admins can do that. NAME chooses one of several servers.

Nobody has to agree to public relays for this.`,
		Example:   "  demes chat server add -c Family \"LINK\"\n  demes chat server on -c Family",
		ValidArgs: []string{"add", "cancel", "on", "off", "dismiss", "always", "never"},
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 && args[0] == "add" { // a pasted link may come in pieces
				return nil
			}
			if len(args) > 2 || len(args) > 0 && !slices.Contains(cmd.ValidArgs, args[0]) {
				return console.Usagef("%q takes on, off or dismiss, and perhaps the server's name; add and a link; or cancel, always or never", cmd.CommandPath())
			}
			return nil
		},
	}
	return p.ChatCommand(command, func(ctx context.Context, t *task.Task) error {
		if len(t.Args) > 0 && serverVerbs[t.Args[0]] != nil {
			return serverVerbs[t.Args[0]](ctx, t)
		}
		absent, err := explainAbsentServer(ctx, t)
		if err != nil {
			return err
		}
		if len(t.Args) == 0 {
			listServers(t, absent)
			return nil
		}
		server, err := chooseServer(t.Chat, strings.Join(t.Args[1:], ""))
		if err != nil && absent != nil {
			return absent
		}
		if err != nil {
			return err
		}
		return answerServer(ctx, t, server, t.Args[0])
	})
}

// serversOf returns one server for each origin.
func serversOf(chat demes.ChatView) []demes.ServerView {
	all := []demes.ServerView{}
	for _, keeper := range choose.Servers(chat) {
		all = append(all, *keeper.Server)
	}
	return all
}

// explainAbsentServer says why a server is not listed: this device is a keeper, which gets no offers, or the mailbox is
// at a server that is not in the chat. Otherwise it returns nil.
func explainAbsentServer(ctx context.Context, t *task.Task) (*demes.Error, error) {
	if task.IsKeeper(ctx, t.Node) {
		return demes.Problem(demes.CodeNotAllowed, "This node is a server, and only members see and choose a chat's server",
			"An admin agrees on their own device: demes chat server on. For this node's name and state, use demes node doctor."), nil
	}
	if !t.Chat.OwnMailbox {
		return nil, nil
	}
	mailbox, err := client.Get[demes.MailboxView](ctx, t.Node, t.InChat("mailbox"))
	for _, relay := range mailbox.Relays {
		origin := wording.RelayName(relay.URL)
		isListed := slices.ContainsFunc(serversOf(t.Chat), func(s demes.ServerView) bool { return s.Origin == origin })
		if demes.IsServerRelay(relay.URL) && !isListed {
			return demes.Problem(demes.CodeBadInput, "This chat's mailbox is at "+origin+", which is not among its servers",
				"If that was removed, add a new one at the same name, or run: "+wording.LeaveServer(t.Chat, origin)), nil
		}
	}
	return nil, err
}

func listServers(t *task.Task, absent *demes.Error) {
	all := serversOf(t.Chat)
	if t.JSON {
		t.PrintJSON(map[string]any{"servers": all})
		return
	}
	for _, s := range all {
		if s.Dropped {
			t.Printf("%s: has dropped this chat\n  %s\n", console.Plain(s.Origin), wording.DroppedAdvice)
			continue
		}
		state := "not in use (see demes chat server on)"
		if s.InUse {
			state = "in use"
		}
		t.Printf("%s: %s\n  %s\n", console.Plain(s.Origin), state, wording.ServerTrust(s)+" "+wording.ServerKeepsList)
	}
	if t.Chat.ServerRequest != nil {
		t.Printf("%s\n", console.Plain(wording.ServerRequest(t.Chat)))
	} else if absent != nil {
		t.Printf("%s.\n%s\n", console.Plain(absent.Title), console.Plain(absent.Detail))
	} else if len(all) == 0 {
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
	t.PrintResult(mailbox, serverResults[answer], console.Plain(server.Origin))
	return nil
}

// confirmServer warns of what an answer risks, and asks a person.
func confirmServer(ctx context.Context, t *task.Task, server demes.ServerView, answer string) (bool, error) {
	cutOff := wording.CutOff(t.Chat)
	switch {
	case t.JSON:
	case answer == "on" && server.ServesApp:
		t.Warn("Use "+console.Plain(server.Origin)+" only if you trust who runs it", wording.ServerTrust(server)+" "+wording.ServerKeepsList)
		return t.ConfirmUnlessScript(ctx, "Use it?")
	case answer == "off" && server.InUse && cutOff != "":
		t.Warn("Without a mailbox, messages may not reach "+console.Plain(cutOff), "They use a browser, or cannot connect from their network.")
		return t.ConfirmUnlessScript(ctx, "Stop using it?")
	}
	return true, nil
}
