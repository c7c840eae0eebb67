package nodecmd

import (
	"context"
	"slices"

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
		Advice: wording.ServerTrust(*offer) + " " + wording.ServerKeepsList + " To agree: demes chat server on -c " + wording.Short(chat.ID)}}
}

// checkServerWarnings returns what runs out at the servers of the chats, once for each server, and the chats that they have dropped.
func checkServerWarnings(chats []demes.ChatView) (bad []check) {
	for _, chat := range chats {
		for _, m := range chat.Members {
			if m.Server == nil || chat.Phase != demes.PhaseLive {
				continue
			}
			if m.Server.Dropped {
				bad = append(bad, check{Name: "server", Detail: m.Server.Origin + " has dropped " + console.InQuotes(chat.Title), Advice: wording.DroppedAdvice})
				continue
			}
			for _, detail := range serverWarnings(*m.Server) {
				one := check{Name: "server", Detail: detail, Advice: "Whoever runs the server finds the cause there with: demes node doctor"}
				if !slices.Contains(bad, one) {
					bad = append(bad, one)
				}
			}
		}
	}
	return bad
}

func serverWarnings(s demes.ServerView) (details []string) {
	if s.Room != "" {
		details = append(details, s.Origin+" is "+roomSigns[s.Room])
	}
	if s.CertificateEnds != nil {
		details = append(details, "The certificate of "+s.Origin+" was not renewed, and is valid only until "+s.CertificateEnds.Format("2 January 2006"))
	}
	return details
}
