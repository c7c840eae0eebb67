package chatroutes

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

func registerSearch(r *route.Registry) {
	route.Register(r, route.Operation("search", http.MethodGet, "/search", http.StatusOK, "Find messages by their words, newest first"), search)
}

type searchInput struct {
	Text     string   `query:"q" maxLength:"1024" doc:"Words or their beginnings, in any script. A message is found if it has all of them. Case, accents and the usual variants of letters do not matter."`
	Chat     string   `query:"chat" maxLength:"256" doc:"Search only this chat."`
	From     string   `query:"from" maxLength:"256" doc:"Only messages of this person: the beginning of a name, an account or a device."`
	Since    pastTime `query:"since" doc:"Only messages from this time on."`
	Before   pastTime `query:"before" doc:"Only messages from before this time."`
	Files    bool     `query:"files" doc:"Only messages with files. Their names are searched too."`
	Imported bool     `query:"imported" doc:"Include messages that were imported from other messengers. While an import or many new messages are being indexed, skipped has an entry with the code indexing: ask again."`
	Limit    int      `query:"limit" minimum:"1" maximum:"2000" default:"50" doc:"The number of results."`
}

// hitList is the answer of a search.
type hitList struct {
	Hits    []demes.HitView `json:"hits"`
	Skipped []demes.Skipped `json:"skipped,omitempty" doc:"The chats that were left out because they have stopped, and the imports that were not searched to the end."`
}

func search(ctx context.Context, n *node.Node, in *searchInput) (*route.Answer[hitList], error) {
	q := demes.SearchQuery{Text: in.Text, From: in.From, Since: in.Since.at, Before: in.Before.at, Files: in.Files, Limit: in.Limit}
	if in.Chat != "" {
		var err error
		if q.Chat, err = route.ChatID(in.Chat); err != nil {
			return nil, err
		}
	}
	if in.Imported {
		hits, skipped, err := n.SearchWithImports(ctx, q)
		return route.Answered(hitList{route.List(hits), skipped}, err)
	}
	hits, err := n.Search(ctx, q)
	return route.Answered(hitList{route.List(hits), n.SkippedChats(q.Chat)}, err)
}
