package chatcmd

import (
	"context"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/task"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// homeServer returns the server that takes the user's new chats, or nil.
func homeServer(ctx context.Context, t *task.Task) (*demes.HomeServerView, error) {
	home, err := client.Get[struct{ Server *demes.HomeServerView }](ctx, t.Node, "/home-server")
	return home.Server, err
}

// addServer adds the server of a setup link, or without one the user's home server.
func addServer(ctx context.Context, t *task.Task) error {
	link, err := t.ReadLink(ctx, strings.Join(t.Args[1:], " "))
	if err != nil {
		return err
	}
	server, err := findServerToAdd(ctx, t, link, len(t.Args) > 1)
	if err != nil {
		return err
	}
	yes, err := confirmServer(ctx, t, server, "on")
	if err != nil || !yes {
		return err
	}
	chat, err := client.Post[demes.ChatView](ctx, t.Node, t.InChat("server-request"), map[string]string{"link": link})
	if err != nil {
		return err
	}
	if chat.ServerRequest != nil {
		t.PrintResult(chat, "%s\n", console.Plain(wording.ServerRequest(chat)))
		return nil
	}
	t.PrintResult(chat, serverResults["on"], console.Plain(server.Origin))
	return nil
}

func findServerToAdd(ctx context.Context, t *task.Task, link string, hasLink bool) (demes.ServerView, error) {
	if hasLink {
		return client.Post[demes.ServerView](ctx, t.Node, "/setup-link/check", map[string]string{"link": link})
	}
	home, err := homeServer(ctx, t)
	if err != nil {
		return demes.ServerView{}, err
	}
	if home != nil {
		return home.ServerView, nil
	}
	return demes.ServerView{}, demes.Problem(demes.CodeBadInput, "This needs the server's setup link", "To get one, run demes node setup-link on the server.")
}

func cancelServerRequest(ctx context.Context, t *task.Task) error {
	if t.Chat.ServerRequest == nil {
		return demes.Problem(demes.CodeBadInput, "This device is adding no server to this chat", "To stop using one: demes chat server off")
	}
	var chat demes.ChatView
	if err := t.Node.Call(ctx, "DELETE", t.InChat("server-request"), nil, &chat); err != nil {
		return err
	}
	t.PrintResult(chat, "This device no longer asks %s to join.\n", console.Plain(t.Chat.ServerRequest.Origin))
	return nil
}

// answerHomeServer decides whether the user's new chats get this chat's server.
func answerHomeServer(ctx context.Context, t *task.Task) error {
	use := t.Args[0] == "always"
	var home struct {
		Server *demes.HomeServerView `json:"server"`
	}
	if err := t.Node.Call(ctx, "PUT", "/home-server", map[string]any{"chat": t.Chat.ID, "use": use}, &home); err != nil {
		return err
	}
	if !use || home.Server == nil {
		t.PrintResult(home, "The chats that you start do not get this chat's server.\n")
		return nil
	}
	t.PrintResult(home, "The chats that you start get %s, unless you add --no-server.\n%s\n", console.Plain(home.Server.Origin), wording.HomeServerTrust(home.Server.ServerView))
	return nil
}

// warnOfServer says why a new chat does not have the user's home server, unless that was the user's choice.
func warnOfServer(ctx context.Context, t *task.Task, chat demes.ChatView) {
	if chat.ServerRequest != nil {
		t.Warn(console.Plain(wording.ServerRequest(chat)), "")
		return
	}
	home, _ := homeServer(ctx, t) // the chat is made, and this is only a hint
	if home != nil && home.Use == nil && len(serversOf(chat)) == 0 {
		t.Warn(console.Plain(home.Origin)+" can also serve the chats that you start", wording.HomeServerTrust(home.ServerView)+
			" For this chat: demes chat server add -c "+wording.Short(chat.ID)+". For all new ones: demes chat server always -c "+wording.Short(home.Chat))
	}
}
