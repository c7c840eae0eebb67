package chatroutes

import (
	"context"
	"net/http"
	"strings"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/wire"
)

func registerSettings(r *route.Registry) {
	route.Register(r, route.Operation("change-chat", http.MethodPatch, "/chats/{chat}", http.StatusAccepted, "Change the title, the description and the settings of a chat. Only the founder and admins can do that"), changeChat)
	route.Register(r, route.Operation("set-role", http.MethodPut, "/chats/{chat}/members/{account}/role", http.StatusAccepted, "Change the role of a member. Only the founder can do that"), setRole)
}

type changeInput struct {
	route.ChatPath
	Body struct {
		Title       *string     `json:"title,omitempty" doc:"One line, at most 100 characters."`
		Description *string     `json:"description,omitempty" doc:"Plain text of at most 2,000 characters. An empty one removes the description."`
		WebApp      *string     `json:"web_app,omitempty" maxLength:"4096" doc:"The https address of the browser app with which every member's invite links begin. An empty one removes it."`
		Settings    *RulesInput `json:"settings,omitempty" doc:"Fields that are left out do not change."`
	}
}

// RulesInput is demes.SettingsChange with its limits.
type RulesInput struct {
	AdminsInvite    *bool  `json:"admins_invite,omitempty" doc:"Only the founder and admins can invite people."`
	DisappearAfterS *int64 `json:"disappear_after_s,omitempty" minimum:"0" maximum:"31536000" doc:"New messages are deleted after this many seconds. 0 keeps them."`
	Copies          *int   `json:"copies,omitempty" minimum:"2" maximum:"256" doc:"So many members' devices keep a file of more than 5 MB, and at least two people. Smaller ones are on all."`
	AdminsPost      *bool  `json:"admins_post,omitempty" doc:"Only the founder and admins can write messages. Everybody can still react and vote."`
	History         *bool  `json:"history,omitempty" doc:"By default, a new invite shares all earlier messages (true) or none (false). Existing links keep what they grant."`
}

func changeChat(ctx context.Context, n *node.Node, in *changeInput) (*route.Empty, error) {
	id := in.ChatID()
	changesText := in.Body.Title != nil || in.Body.Description != nil
	if !changesText && in.Body.Settings == nil && in.Body.WebApp == nil {
		return nil, problem.BadField("body", "must have a title, a description or settings")
	}
	if text := in.Body.Description; text != nil {
		*text = description(*text)
		if !wire.ValidDescription(*text) {
			return nil, problem.BadField("body.description", "must be plain text of at most 2,000 characters")
		}
	}
	if in.Body.WebApp != nil {
		if err := n.SetChatWebApp(ctx, id, *in.Body.WebApp); err != nil {
			return nil, err
		}
	}
	if in.Body.Title != nil {
		title, err := route.CleanLine("title", *in.Body.Title, demes.MaxTitle)
		if err != nil {
			return nil, err
		}
		if err := n.Retitle(ctx, id, title); err != nil {
			return nil, err
		}
	}
	if in.Body.Description != nil {
		if err := n.SetDescription(ctx, id, *in.Body.Description); err != nil {
			return nil, err
		}
	}
	if in.Body.Settings == nil {
		return route.Done(nil)
	}
	return route.Done(n.SetSettings(ctx, id, demes.SettingsChange(*in.Body.Settings)))
}

type roleInput struct {
	SafetyPath
	Body struct {
		Role string `json:"role" enum:"admin,member,founder" doc:"An admin can make a member an admin. The founder can give any role, and becomes an admin by giving their own."`
	}
}

func setRole(ctx context.Context, n *node.Node, in *roleInput) (*route.Empty, error) {
	id, account, err := in.read()
	if err != nil {
		return nil, err
	}
	return route.Done(n.SetRole(ctx, id, account, demes.Role(in.Body.Role)))
}

// description cleans a description as it was typed or saved.
func description(text string) string {
	return strings.TrimSpace(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text))
}
