package chatroutes

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/qrcode"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/identity"
	"github.com/demes-chat/demes/internal/node"
)

func registerSafety(r *route.Registry) {
	route.Register(r, route.Operation("get-safety", http.MethodGet, "/chats/{chat}/safety/{account}", http.StatusOK, "The safety number that this user shares with a member"), getSafety)
	route.Register(r, route.Operation("set-verified", http.MethodPut, "/chats/{chat}/safety/{account}", http.StatusOK, "Mark a member as verified or not"), setVerified)
}

// SafetyPath names an account in a chat in a path.
type SafetyPath struct {
	Chat    string `path:"chat" maxLength:"256" doc:"The chat's id."`
	Account string `path:"account" maxLength:"256" doc:"The account's id."`
}

func (in SafetyPath) read() (chat demes.ChatID, account demes.AccountID, err error) {
	if chat, err = route.ChatID(in.Chat); err != nil {
		return chat, account, err
	}
	raw, err := demes.ParseDeviceID(in.Account) // ids are all written alike
	if err != nil {
		return chat, account, demes.Problem(demes.CodeUnknownMember, "There is no such member", "Choose an account from the chat's list of members.")
	}
	return chat, demes.AccountID(raw), nil
}

func getSafety(ctx context.Context, n *node.Node, in *SafetyPath) (*route.Answer[demes.SafetyView], error) {
	chat, account, err := in.read()
	if err != nil {
		return nil, err
	}
	return route.Answered(safety(ctx, n, chat, account))
}

func safety(ctx context.Context, n *node.Node, chat demes.ChatID, account demes.AccountID) (demes.SafetyView, error) {
	view, err := n.Safety(ctx, chat, account)
	if err != nil {
		return view, err
	}
	number, err := identity.ReadSafety(view.Digits)
	if err != nil {
		return view, err
	}
	view.QRSVG, err = qrcode.SVG(number.QR())
	return view, err
}

type verifiedInput struct {
	SafetyPath
	Body struct {
		Verified bool `json:"verified" doc:"The user has compared the digits, and both sides see the same."`
	}
}

func setVerified(ctx context.Context, n *node.Node, in *verifiedInput) (*route.Answer[demes.SafetyView], error) {
	chat, account, err := in.read()
	if err != nil {
		return nil, err
	}
	if _, err := n.Safety(ctx, chat, account); err != nil { // the account is a member there
		return nil, err
	}
	if err := n.SetVerified(ctx, account, in.Body.Verified); err != nil {
		return nil, err
	}
	return route.Answered(safety(ctx, n, chat, account))
}
