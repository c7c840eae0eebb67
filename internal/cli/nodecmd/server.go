package nodecmd

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/cli/wording"
)

// testServer has a node that runs with --web test its name, port and certificate.
func testServer(ctx context.Context, node *client.Client) []check {
	var results struct{ Checks []check }
	err := node.Call(ctx, "POST", "/network/server/check", nil, &results)
	return append(results.Checks, unchecked("server's name and port", err)...)
}

// checkServerOffer returns the open question about a chat's server, if there is one.
func checkServerOffer(chat demes.ChatView) []check {
	offer := chat.ServerOffer
	if offer == nil {
		return nil
	}
	return []check{{Name: "server", Detail: offer.Origin + " offers to be the server of " + console.InQuotes(chat.Title),
		Advice: wording.ServerTrust(*offer) + " To agree: demes chat server on -c " + wording.Short(chat.ID)}}
}
