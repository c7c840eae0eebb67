package chatroutes

import (
	"context"
	"net/http"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

func registerServerSetup(r *route.Registry) {
	route.Register(r, route.Operation("create-setup-link", http.MethodPost, "/setup-link", http.StatusOK,
		"On a server: create a link with which one chat can add it"), createSetupLink)
	route.Register(r, route.Operation("check-setup-link", http.MethodPost, "/setup-link/check", http.StatusOK,
		"Ask the server of a setup link whether that still works. This does not use it up"), checkSetupLink)
	route.Register(r, route.Operation("add-server", http.MethodPost, "/chats/{chat}/server-request", http.StatusOK,
		"Add a server to the chat, use it, and remove a lost one of the same name. Whoever is no admin can add one only at the chat's replaceable_origins. That takes seconds. If it has to wait, the chat has a server_request"), addServer)
	route.Register(r, route.Operation("cancel-server-request", http.MethodDelete, "/chats/{chat}/server-request", http.StatusOK,
		"Stop adding a server, or dismiss the failure"), cancelServerRequest)
	route.Register(r, route.Operation("list-server-dependents", http.MethodGet, "/chats/{chat}/server/dependents", http.StatusOK,
		"List the user's other chats that lose their mailbox if this chat's server is removed"), listServerDependents)
	route.Register(r, route.Operation("get-home-server", http.MethodGet, "/home-server", http.StatusOK,
		"Get the server that takes the user's new chats"), getHomeServer)
	route.Register(r, route.Operation("answer-home-server", http.MethodPut, "/home-server", http.StatusOK,
		"Decide whether the user's new chats get that server. Tell the user what it sees first"), answerHomeServer)
}

type setupLinkOutput struct {
	Link      string    `json:"link"`
	ExpiresAt time.Time `json:"expires_at"`
}

func createSetupLink(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[setupLinkOutput], error) {
	link, expires, err := n.SetupLink(ctx)
	return route.Answered(setupLinkOutput{link, expires}, err)
}

type checkSetupLinkInput struct {
	Body struct {
		Link string `json:"link" doc:"A text with a setup link."`
	}
}

func checkSetupLink(ctx context.Context, n *node.Node, in *checkSetupLinkInput) (*route.Answer[demes.ServerView], error) {
	return route.Answered(n.ServerRequests().CheckLink(ctx, in.Body.Link))
}

type addServerInput struct {
	route.ChatPath
	Body struct {
		Link string `json:"link,omitempty" doc:"A text with a setup link. Without it, the server is that of get-home-server."`
	}
}

func addServer(ctx context.Context, n *node.Node, in *addServerInput) (*route.Answer[demes.ChatView], error) {
	if err := n.ServerRequests().Add(ctx, in.ChatID(), in.Body.Link); err != nil {
		return nil, err
	}
	return getChat(ctx, n, &in.ChatPath)
}

func cancelServerRequest(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Answer[demes.ChatView], error) {
	if err := n.ServerRequests().Cancel(ctx, in.ChatID()); err != nil {
		return nil, err
	}
	return getChat(ctx, n, in)
}

type serverDependentsOutput struct {
	Titles []string `json:"titles"`
}

func listServerDependents(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Answer[serverDependentsOutput], error) {
	titles, err := n.ChatsSharingMailbox(ctx, in.ChatID())
	return route.Answered(serverDependentsOutput{route.List(titles)}, err)
}

type homeServerOutput struct {
	Server *demes.HomeServerView `json:"server,omitempty" doc:"Missing if none of the user's chats has one."`
}

func getHomeServer(_ context.Context, n *node.Node, _ *route.Empty) (*route.Answer[homeServerOutput], error) {
	return route.Answered(homeServerOutput{n.ServerRequests().Home()}, nil)
}

type homeServerInput struct {
	Body struct {
		Chat string `json:"chat" doc:"A chat whose server has takes_chats."`
		Use  bool   `json:"use"`
	}
}

func answerHomeServer(ctx context.Context, n *node.Node, in *homeServerInput) (*route.Answer[homeServerOutput], error) {
	id, _ := demes.ParseChatID(in.Body.Chat) // a malformed one has no server
	if err := n.ServerRequests().Answer(id, in.Body.Use); err != nil {
		return nil, err
	}
	return getHomeServer(ctx, n, nil)
}
