package api

import (
	"context"
	"errors"
	"net/http"
	"reflect"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/wire"
)

func (s *Server) registerJoins() {
	register(s, call("join", http.MethodPost, "/joins", http.StatusAccepted, "Join a chat with an invite link, or ask to join at an address"), beginJoin)
	register(s, call("get-join", http.MethodGet, "/joins/{join}", http.StatusOK, "The progress of a join"), joinStatus)
}

type joinInput struct {
	Body struct {
		Link    string `json:"link,omitempty" doc:"An invite link."`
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

// Join begins a join at a node. It differs from Node.Join in one thing: the
// local HTTP port of another node on this machine is an address too.
func Join(ctx context.Context, n *node.Node, link, address, name string) (string, error) {
	if len(address) > maxAddress {
		return "", badField("body.address", "must be HOST:PORT")
	}
	if address != "" {
		found, err := lookUp(ctx, n.Describe().Device, address)
		if err != nil {
			return "", err
		}
		address = found
	}
	join, err := n.Join(ctx, link, address, name)
	if errors.Is(err, &demes.Error{Code: demes.CodeLinkMalformed}) && !looksLikeLink(link) {
		err = demes.Problem(demes.CodeLinkMalformed, "This is neither an invite link nor an address",
			"Copy the whole link; it starts with "+wire.LinkPrefix+". An address looks like localhost:3000 or 192.168.1.20:4001.")
	}
	return join, err
}

// maxAddress bounds an address: the longest name of a host, and its port.
const maxAddress = 512

func looksLikeLink(text string) bool {
	scheme, _, _ := strings.Cut(wire.LinkPrefix, ":")
	return strings.HasPrefix(strings.TrimSpace(text), scheme+":")
}

type joinPath struct {
	Join string `path:"join" maxLength:"256"`
}

func joinStatus(ctx context.Context, n *node.Node, in *joinPath) (*answer[demes.JoinView], error) {
	join, err := n.JoinStatus(ctx, in.Join)
	join.Tried = list(join.Tried)
	return answered(join, err)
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
