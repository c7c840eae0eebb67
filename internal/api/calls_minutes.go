package api

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes/internal/minutes"
	"github.com/demes-chat/demes/internal/node"
)

func (s *Server) registerMinutes() {
	register(s, call("export-chat", http.MethodGet, "/chats/{chat}/export", http.StatusOK,
		"A chat, or a part of it, as one file that proves itself. Check it with demes verify"), exportChat)
}

type minutesInput struct {
	ChatPath
	Format string   `query:"format" enum:"html,jsonl" default:"html" doc:"A page for people, or JSON Lines."`
	From   uint64   `query:"from" doc:"The position of the first message."`
	To     uint64   `query:"to" doc:"The position of the last message."`
	Hide   []uint64 `query:"hide" maxItems:"1000" doc:"Positions of messages to black out."`
	Signed bool     `query:"signed" doc:"Ask the members who are online to sign that nothing is missing or changed. That takes up to 10 seconds."`
}

// file is an answer that is saved.
type file struct {
	Type        string `header:"Content-Type"`
	Disposition string `header:"Content-Disposition"`
	Body        []byte
}

func exportChat(ctx context.Context, n *node.Node, in *minutesInput) (*file, error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	m, err := n.Minutes(ctx, id, minutes.Part{From: in.From, To: in.To, Hide: in.Hide, Signed: in.Signed})
	if err != nil {
		return nil, err
	}
	out := &file{Type: "application/jsonl", Disposition: disposition("attachment", m.Title+".jsonl", "chat.jsonl")}
	if in.Format == "html" {
		out.Type, out.Disposition = "text/html; charset=utf-8", disposition("attachment", m.Title+".html", "chat.html")
		out.Body = m.HTML()
		return out, nil
	}
	out.Body = m.JSON()
	return out, nil
}
