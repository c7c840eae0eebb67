package chatroutes

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

func registerServer(r *route.Registry) {
	route.Register(r, route.Operation("answer-server", http.MethodPut, "/chats/{chat}/server", http.StatusOK,
		"Decide whether the chat uses a keeper as its server. Its mailbox is tested first, which takes seconds. That is no consent to public relays"), answerServer)
	route.Register(r, route.Operation("check-server", http.MethodPost, "/network/server/check", http.StatusOK,
		"Test this node's name, port and certificate. The list is empty unless it runs with --web"), checkServer)
	route.Register(r, route.Operation("get-certificate", http.MethodGet, "/network/server/certificate", http.StatusOK,
		"On a server: the certificate that it orders itself, and the result of its last order"), getCertificate)
	route.Register(r, route.Operation("renew-certificate", http.MethodPost, "/network/server/certificate/renew", http.StatusAccepted,
		"On a server: order a certificate now, unless an order is running. get-certificate has the result once ordering is false"), renewCertificate)
	registerServerSetup(r)
	registerHomeChats(r)
}

type serverInput struct {
	route.ChatPath
	Body struct {
		Keeper string `json:"keeper" doc:"The device of a member that has a server."`
		Answer string `json:"answer" enum:"on,off,dismiss" doc:"on: it becomes the chat's only relay, and its browser app the chat's. off: the chat stops using both. dismiss: this device stops asking, and nothing changes."`
	}
}

func answerServer(ctx context.Context, n *node.Node, in *serverInput) (*route.Answer[demes.MailboxView], error) {
	keeper, _ := demes.ParseDeviceID(in.Body.Keeper) // a malformed one is no server of the chat
	if in.Body.Answer != "dismiss" {
		return mailboxAnswer(n.UseServer(ctx, in.ChatID(), keeper, in.Body.Answer == "on"))
	}
	if err := n.DismissServer(ctx, in.ChatID(), keeper); err != nil {
		return nil, err
	}
	return mailboxAnswer(n.Mailbox(ctx, in.ChatID()))
}

type serverChecksOutput struct {
	Checks []demes.ServerCheck `json:"checks"`
}

func checkServer(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[serverChecksOutput], error) {
	return route.Answered(serverChecksOutput{route.List(n.CheckServer(ctx))}, ctx.Err())
}

func getCertificate(_ context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.CertificateView], error) {
	return route.Answered(n.Certificate())
}

func renewCertificate(_ context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.CertificateView], error) {
	return route.Answered(n.RenewCertificate())
}
