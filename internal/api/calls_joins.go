package api

import (
	"context"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/text/pasted"
)

func (s *Server) registerJoins() {
	register(s, call("join", http.MethodPost, "/joins", http.StatusAccepted, "Join a chat with an invite link, or ask to join at an address"), beginJoin)
	register(s, call("list-joins", http.MethodGet, "/joins", http.StatusOK, "The joins that have not ended. They go on after a restart, with the same ids"), listJoins)
	register(s, call("cancel-join", http.MethodDelete, "/joins/{join}", http.StatusNoContent, "Cancel a join that has not ended"), cancelJoin)
	register(s, call("get-join", http.MethodGet, "/joins/{join}", http.StatusOK, "The progress of a join"), joinStatus)
	register(s, call("read-pasted", http.MethodPost, "/pasted", http.StatusOK, "What kind of link a pasted text holds. The link is not used"), readPasted)
	register(s, call("draw-qr", http.MethodPost, "/qr", http.StatusOK, "A text as a QR code, such as an invitation"), drawQR)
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

func beginJoin(ctx context.Context, n *node.Node, in *joinInput) (*answer[joinOutput], error) {
	body := in.Body
	if (body.Link == "") == (body.Address == "") {
		return nil, badField("body", "must have a link or an address, but not both")
	}
	if body.Name != "" {
		name, err := line("name", body.Name, demes.MaxName)
		if err != nil {
			return nil, err
		}
		body.Name = name
	}
	join, err := Join(ctx, n, body.Link, body.Address, body.Name)
	return answered(joinOutput{join}, err)
}

// Join begins a join at a node. It differs from Node.Join in two things: link and address
// may be as they were pasted, and the local HTTP port of another node on this machine is an
// address too.
func Join(ctx context.Context, n *node.Node, link, address, name string) (string, error) {
	if len(address) > maxAddress {
		return "", badField("body.address", "must be HOST:PORT")
	}
	if foundLink, foundAddress, err := pasted.JoinTarget(link + address); err == nil {
		link, address = foundLink, foundAddress
	} else if link != "" { // of an address, the attempt to reach it says what is wrong
		return "", err
	}
	if address != "" {
		found, err := lookUp(ctx, n.Describe().Device, address)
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
}

func readPasted(_ context.Context, _ *node.Node, in *pastedInput) (*answer[pastedOutput], error) {
	found, _ := pasted.Find(in.Body.Text)
	return answered(pastedOutput{string(found.Kind)}, nil)
}

type joinPath struct {
	Join string `path:"join" maxLength:"256"`
}

func joinStatus(ctx context.Context, n *node.Node, in *joinPath) (*answer[demes.JoinView], error) {
	join, err := n.JoinStatus(ctx, in.Join)
	join.Tried = list(join.Tried)
	return answered(join, err)
}

type joinsOutput struct {
	Joins  []demes.JoinView `json:"joins" doc:"Oldest first. Chats that this device returns to are listed with the chats."`
	Failed []demes.JoinView `json:"failed,omitempty" doc:"The joins that have failed or were refused since the node started."`
}

func listJoins(ctx context.Context, n *node.Node, _ *struct{}) (*answer[joinsOutput], error) {
	return answered(joinsOutput{n.WaitingJoins(ctx), n.FailedJoins(ctx)}, nil)
}

func cancelJoin(ctx context.Context, n *node.Node, in *joinPath) (*empty, error) {
	return done(n.CancelJoin(ctx, in.Join))
}

// contact tells another node on this machine how to knock. It works without a
// token, so it is for programs only, and says nothing unless a lobby is open.
func (s *Server) contact(w http.ResponseWriter, r *http.Request) {
	if fromBrowser(r) || s.guard.isFront(r) {
		writeProblem(w, foreign())
		return
	}
	var contact demes.Contact
	ok := false
	if n := s.node.Load(); n != nil { // while it is locked it takes no knocks either
		contact, ok = n.Contact(r.Context())
	}
	if !ok {
		writeProblem(w, newProblem(http.StatusNotFound, CodeNoLobby, "There is no chat to join here",
			"Create a chat on that node first."))
		return
	}
	contact.Addresses = list(contact.Addresses)
	writeJSON(w, contact)
}

func describeContact(spec *huma.OpenAPI) {
	op := call("get-contact", http.MethodGet, "/contact", http.StatusOK, "How to ask to join a chat of this node; for programs on this machine, not for web pages")
	op.Security = []map[string][]string{}
	op.Responses = map[string]*huma.Response{
		"200":     jsonResponse(spec, "People can ask to join a chat of this node", reflect.TypeFor[demes.Contact]()),
		"default": problemResponse(spec),
	}
	spec.AddOperation(&op)
}
