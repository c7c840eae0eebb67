package chatroutes

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
)

func registerPast(r *route.Registry) {
	route.Register(r, route.Operation("list-past", http.MethodGet, "/chats/{chat}/past", http.StatusOK,
		"A page of the messages of all imports, in the form of the chat's own. Without a bound, it is the last"), listPast)
}

type pastInput struct {
	route.ChatPath
	After  string   `query:"after" maxLength:"256" doc:"Begin after the imported message with this id."`
	Before string   `query:"before" maxLength:"256" doc:"End before the imported message with this id."`
	Around string   `query:"around" maxLength:"256" doc:"Have the imported message with this id in the middle."`
	Since  pastTime `query:"since" doc:"Begin with the first message from this time on."`
	Limit  int      `query:"limit" minimum:"1" maximum:"200" default:"100"`
}

func listPast(ctx context.Context, n *node.Node, in *pastInput) (_ *route.Answer[demes.PastPage], err error) {
	q := demes.PastQuery{Since: in.Since.at, Limit: in.Limit}
	if q.After, err = optionalMessage("query.after", in.After); err != nil {
		return nil, err
	}
	if q.Before, err = optionalMessage("query.before", in.Before); err != nil {
		return nil, err
	}
	if q.Around, err = optionalMessage("query.around", in.Around); err != nil {
		return nil, err
	}
	page, err := n.Past(ctx, in.ChatID(), q)
	page.Messages = route.List(route.WholeMessages(page.Messages))
	return route.Answered(page, err)
}
