package chatroutes

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/qrcode"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/text/pasted"
)

func registerJoins(r *route.Registry) {
	route.Register(r, route.Operation("join", http.MethodPost, "/joins", http.StatusAccepted, "Join a chat with an invite link, or ask to join at an address"), beginJoin)
	route.Register(r, route.Operation("list-joins", http.MethodGet, "/joins", http.StatusOK, "The joins that have not ended. They go on after a restart, with the same ids"), listJoins)
	route.Register(r, route.Operation("cancel-join", http.MethodDelete, "/joins/{join}", http.StatusNoContent, "Cancel a join that has not ended, or dismiss one that has failed"), cancelJoin)
	route.Register(r, route.Operation("get-join", http.MethodGet, "/joins/{join}", http.StatusOK, "The progress of a join"), joinStatus)
	route.Register(r, route.Operation("read-pasted", http.MethodPost, "/pasted", http.StatusOK, "What kind of link a pasted text holds. The link is not used"), readPasted)
	route.Register(r, route.Operation("draw-qr", http.MethodPost, "/qr", http.StatusOK, "A text as a QR code, such as an invitation"), drawQR)
}

type joinInput struct {
	Body struct {
		Link    string `json:"link,omitempty" doc:"An invite link, or any pasted text that holds one or an address."`
		Address string `json:"address,omitempty" doc:"localhost:PORT with the port of the page of a node on this machine, or HOST:PORT with the p2p port of a node."`
		Name    string `json:"name,omitempty" doc:"The name that the members see. Default: the name of this node."`
	}
}

type joinOutput struct {
	Join string `json:"join"`
}

func beginJoin(ctx context.Context, n *node.Node, in *joinInput) (*route.Answer[joinOutput], error) {
	body := in.Body
	if (body.Link == "") == (body.Address == "") {
		return nil, problem.BadField("body", "must have a link or an address, but not both")
	}
	if body.Name != "" {
		name, err := route.CleanLine("name", body.Name, demes.MaxName)
		if err != nil {
			return nil, err
		}
		body.Name = name
	}
	join, err := Join(ctx, n, body.Link, body.Address, body.Name)
	return route.Answered(joinOutput{join}, err)
}

// Join begins a join at a node. It differs from Node.Join in two things: link and address
// may be as they were pasted, and the local HTTP port of another node on this machine is an
// address too.
func Join(ctx context.Context, n *node.Node, link, address, name string) (string, error) {
	if len(address) > maxAddress {
		return "", problem.BadField("body.address", "must be HOST:PORT")
	}
	if foundLink, foundAddress, err := pasted.JoinTarget(link + address); err == nil {
		link, address = foundLink, foundAddress
	} else if link != "" { // of an address, the attempt to reach it says what is wrong
		return "", err
	}
	if address != "" {
		found, err := resolveAddress(ctx, n.Describe().Device, address)
		if err != nil {
			return "", err
		}
		address = found
	}
	return n.Join(ctx, link, address, name)
}

// maxAddress bounds an address: the longest name of a host, and its port.
const maxAddress = 512

type pastedInput struct {
	Body struct {
		Text string `json:"text" doc:"The text as it was pasted."`
	}
}

type pastedOutput struct {
	Kind string `json:"kind,omitempty" enum:"invite,device,address" doc:"Absent if the text holds none of these. A damaged link has its kind too: the call that uses it says what is wrong."`
	Move bool   `json:"move,omitempty" doc:"The device link says that it begins a move."`
}

func readPasted(_ context.Context, _ *node.Node, in *pastedInput) (*route.Answer[pastedOutput], error) {
	found, _ := pasted.Find(in.Body.Text)
	if found.Kind == pasted.Setup { // programs know only the three kinds
		found.Kind = ""
	}
	return route.Answered(pastedOutput{Kind: string(found.Kind), Move: found.IsMove()}, nil)
}

type joinPath struct {
	Join string `path:"join" maxLength:"256"`
}

func joinStatus(ctx context.Context, n *node.Node, in *joinPath) (*route.Answer[demes.JoinView], error) {
	join, err := n.JoinStatus(ctx, in.Join)
	join.Tried = route.List(join.Tried)
	return route.Answered(join, err)
}

type joinsOutput struct {
	Joins  []demes.JoinView `json:"joins" doc:"Oldest first. Chats that this device returns to are listed with the chats."`
	Failed []demes.JoinView `json:"failed,omitempty" doc:"The joins that have failed or were refused since the node started, and earlier ones whose link names relays. Each is listed until it is deleted."`
}

func listJoins(ctx context.Context, n *node.Node, _ *struct{}) (*route.Answer[joinsOutput], error) {
	return route.Answered(joinsOutput{n.WaitingJoins(ctx), n.FailedJoins(ctx)}, nil)
}

func cancelJoin(ctx context.Context, n *node.Node, in *joinPath) (*route.Empty, error) {
	return route.Done(n.CancelJoin(ctx, in.Join))
}

type qrInput struct {
	Body struct {
		Text string `json:"text" minLength:"1" doc:"At most 2,952 bytes in UTF-8."`
	}
}

type qrOutput struct {
	QRSVG string `json:"qr_svg"`
}

func drawQR(_ context.Context, _ *node.Node, in *qrInput) (*route.Answer[qrOutput], error) {
	svg, err := qrcode.SVG(in.Body.Text)
	if err != nil {
		return nil, demes.Problem(demes.CodeBadInput, "This is too long for a QR code", "Copy it and send it as text.")
	}
	return route.Answered(qrOutput{svg}, nil)
}
