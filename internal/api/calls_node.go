package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
)

func (s *Server) registerNode() {
	register(s, call("describe-node", http.MethodGet, "/node", http.StatusOK, "This node"),
		func(_ context.Context, n *node.Node, _ *empty) (*answer[demes.NodeView], error) {
			return answered(describeNode(n), nil)
		})
	register(s, call("rename-node", http.MethodPatch, "/node", http.StatusOK, "Change the user's name"), renameNode)
	register(s, call("show-network", http.MethodGet, "/network", http.StatusOK, "How this node is connected, and who can connect to it"),
		func(ctx context.Context, n *node.Node, _ *empty) (*answer[demes.NetworkView], error) {
			return answered(n.Network(ctx), nil)
		})
	register(s, call("get-network-settings", http.MethodGet, "/network/settings", http.StatusOK, "Whether this node may ask the BitTorrent DHT and the router"),
		func(ctx context.Context, n *node.Node, _ *empty) (*answer[demes.NetworkSettings], error) {
			return answered(n.NetworkSettings(ctx), nil)
		})
	register(s, call("change-network-settings", http.MethodPatch, "/network/settings", http.StatusOK, "Turn either on or off, at once and for later starts"), changeNetwork)
	registerWithoutNode(s, call("shut-down", http.MethodPost, "/shutdown", http.StatusAccepted, "Stop the node. It first hands over the chats that it hosts"),
		func(context.Context, *empty) (*empty, error) {
			if s.cfg.Shutdown != nil {
				s.cfg.Shutdown()
			}
			return &empty{}, nil
		})
	open := call("open-session", http.MethodPost, "/session", http.StatusOK, "Sign in with a single-use code, or as a browser that stays signed in")
	open.Security = []map[string][]string{}
	registerWithoutNode(s, open, s.openSession)
}

func describeNode(n *node.Node) demes.NodeView {
	view := n.Describe()
	view.Addresses = list(view.Addresses)
	return view
}

type renameInput struct {
	Body struct {
		Name string `json:"name" doc:"One line, at most 64 characters."`
	}
}

func renameNode(ctx context.Context, n *node.Node, in *renameInput) (*answer[demes.NodeView], error) {
	name, err := line("name", in.Body.Name, demes.MaxName)
	if err != nil {
		return nil, err
	}
	if err := n.Rename(ctx, name); err != nil {
		return nil, err
	}
	return answered(describeNode(n), nil)
}

type networkInput struct {
	Body struct {
		DHT         *bool `json:"dht,omitempty" doc:"Look for members in the BitTorrent DHT when there is no other way to them."`
		PortMapping *bool `json:"port_mapping,omitempty" doc:"Ask the router to open a port for invited people and for members elsewhere."`
	}
}

func changeNetwork(ctx context.Context, n *node.Node, in *networkInput) (*answer[demes.NetworkSettings], error) {
	if in.Body.DHT == nil && in.Body.PortMapping == nil {
		return nil, badField("body", "must have dht or port_mapping")
	}
	err := n.ChangeNetworkSettings(ctx, demes.NetworkChange(in.Body))
	return answered(n.NetworkSettings(ctx), err)
}

type sessionInput struct {
	from caller
	Body struct {
		Code      string `json:"code,omitempty" maxLength:"128" doc:"The code after #code= in the address that the node opened. It works once, for 60 seconds."`
		Browser   string `json:"browser,omitempty" maxLength:"64" doc:"Instead of a code: the id of a browser that stays signed in. Without a signature, the answer is a question to sign."`
		Question  string `json:"question,omitempty" maxLength:"128" doc:"The question that was signed."`
		Signature []byte `json:"signature,omitempty" maxLength:"128" doc:"An ECDSA signature with SHA-256 over 'DeMes 1 browser', a zero byte and the question, in WebCrypto's format, as base64."`
		Pairing   string `json:"pairing,omitempty" maxLength:"128" doc:"Instead of a code: the secret after #pair= in the address from POST /pairing, or its typed code. It works only at that origin."`
		Key       []byte `json:"key,omitempty" maxLength:"128" doc:"With pairing: the browser's public key, as for POST /browsers."`
	}
}

// Resolve implements huma.Resolver.
func (in *sessionInput) Resolve(ctx huma.Context) []error {
	in.from = callerOf(ctx)
	return nil
}

type sessionOutput struct {
	Browser  string `json:"browser,omitempty" doc:"After pairing: the id of the browser."`
	Token    string `json:"token,omitempty"`
	Question string `json:"question,omitempty" doc:"Sign it within 60 seconds."`
}

func (s *Server) openSession(_ context.Context, in *sessionInput) (*answer[sessionOutput], error) {
	body := in.Body
	if body.Pairing != "" {
		return s.pair(in.from, body.Pairing, body.Key)
	}
	if body.Browser != "" && len(body.Signature) == 0 {
		return answered(sessionOutput{Question: s.browsers.question(body.Browser)}, nil)
	}
	if body.Browser != "" {
		token, ok := s.browsers.signIn(body.Browser, body.Question, body.Signature)
		if !ok {
			return nil, newProblem(http.StatusUnauthorized, codeSession, "This browser is no longer signed in", "Open the page with demes open.")
		}
		return answered(sessionOutput{Token: token}, nil)
	}
	if body.Code == "" {
		return nil, badField("body.code", "is missing; sign in with a code or as a known browser")
	}
	maker := s.codes.take(body.Code)
	if maker == nil {
		return nil, newProblem(http.StatusUnauthorized, codeSession, "This address has expired or was already used",
			"Open the page again with demes open.")
	}
	if maker.browser != "" { // the token of the start would outlast its sign-out
		return answered(sessionOutput{Token: s.browsers.share(maker)}, nil)
	}
	return answered(sessionOutput{Token: s.cfg.Token}, nil)
}

// list makes an empty list of none, so that no answer says null for a list.
func list[T any](items []T) []T {
	if items == nil {
		return []T{}
	}
	return items
}
