package api

import (
	"context"
	"encoding/json"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/api/site"
	"github.com/demes-chat/demes/internal/node"
)

func (s *Server) registerNode() {
	route.Register(s.routes, route.Operation("describe-node", http.MethodGet, "/node", http.StatusOK, "This node"),
		func(_ context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.NodeView], error) {
			return route.Answered(describeNode(n), nil)
		})
	route.Register(s.routes, route.Operation("rename-node", http.MethodPatch, "/node", http.StatusOK, "Change the user's name"), renameNode)
	route.Register(s.routes, route.Operation("get-outbox-key", http.MethodGet, "/node/outbox-key", http.StatusOK, "The key under which a page stores what it has yet to hand to this node"), getOutboxKey)
	route.Register(s.routes, route.Operation("show-network", http.MethodGet, "/network", http.StatusOK, "How this node is connected, and who can connect to it"),
		func(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.NetworkView], error) {
			return route.Answered(n.Network(ctx), nil)
		})
	route.Register(s.routes, route.Operation("get-network-settings", http.MethodGet, "/network/settings", http.StatusOK, "Whether this node may ask the BitTorrent DHT and the router, and use mailboxes"),
		func(ctx context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.NetworkSettings], error) {
			return route.Answered(n.NetworkSettings(ctx), nil)
		})
	route.Register(s.routes, route.Operation("change-network-settings", http.MethodPatch, "/network/settings", http.StatusOK, "Turn each on or off, at once and for later starts"), changeNetwork)
	route.RegisterWithoutNode(s.routes, route.Operation("shut-down", http.MethodPost, "/shutdown", http.StatusAccepted, "Stop the node. It first hands over the chats that it hosts"),
		func(context.Context, *route.Empty) (*route.Empty, error) {
			if s.cfg.Shutdown != nil {
				s.cfg.Shutdown()
			}
			return &route.Empty{}, nil
		})
}

func describeNode(n *node.Node) demes.NodeView {
	view := n.Describe()
	view.Addresses = route.List(view.Addresses)
	return view
}

type renameInput struct {
	Body struct {
		Name string `json:"name" doc:"One line, at most 64 characters."`
	}
}

func renameNode(ctx context.Context, n *node.Node, in *renameInput) (*route.Answer[demes.NodeView], error) {
	name, err := route.CleanLine("name", in.Body.Name, demes.MaxName)
	if err != nil {
		return nil, err
	}
	if err := n.Rename(ctx, name); err != nil {
		return nil, err
	}
	return route.Answered(describeNode(n), nil)
}

type networkInput struct {
	Body struct {
		DHT         *bool   `json:"dht,omitempty" doc:"Look for members in the BitTorrent DHT when there is no other way to them."`
		PortMapping *bool   `json:"port_mapping,omitempty" doc:"Ask the router to open a port for invited people and for members elsewhere."`
		Mailboxes   *bool   `json:"mailboxes,omitempty" doc:"Leave and fetch sealed letters at the relays of chats that have a mailbox. Set it only after the user has agreed: relays see the IP address, and when and how much is sent."`
		WebApp      *string `json:"web_app,omitempty" maxLength:"4096" doc:"The https address of the browser app that invitations name. Empty: none. Whoever controls it can take the keys of the guests who join there."`
	}
}

func changeNetwork(ctx context.Context, n *node.Node, in *networkInput) (*route.Answer[demes.NetworkSettings], error) {
	change := demes.NetworkChange(in.Body)
	if change == (demes.NetworkChange{}) {
		return nil, problem.BadField("body", "must have dht, port_mapping, mailboxes or web_app")
	}
	err := n.ChangeNetworkSettings(ctx, change)
	return route.Answered(n.NetworkSettings(ctx), err)
}

func (s *Server) registerPower() {
	route.Register(s.routes, route.Operation("get-power", http.MethodGet, "/power", http.StatusOK, "Whether this node sleeps, and whether it runs on battery"), getPower)
	route.Register(s.routes, route.Operation("set-power", http.MethodPut, "/power", http.StatusOK, "Put this node to sleep, or wake it. It always starts awake"), setPower)
}

func getPower(_ context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.Power], error) {
	return route.Answered(n.Power(), nil)
}

type powerInput struct {
	Body struct {
		Mode    demes.PowerMode `json:"mode" enum:"awake,asleep" doc:"Asleep, a node stays reachable with little traffic, hosts and votes only while no other device can, and fetches no large files unasked."`
		Battery *bool           `json:"battery,omitempty" doc:"On battery, a device ranks behind mains power as host. Until this is given, the node finds out by itself."`
		Phone   *bool           `json:"phone,omitempty" doc:"A phone hosts and votes only while no other device can, even when it is awake. Absent: as before."`
	}
}

func setPower(ctx context.Context, n *node.Node, in *powerInput) (*route.Answer[demes.Power], error) {
	if err := n.ChangePower(demes.PowerChange(in.Body)); err != nil {
		return nil, err
	}
	return getPower(ctx, n, nil)
}

type outboxKey struct {
	Key []byte `json:"key" doc:"32 bytes for AES-GCM. They stay the same for as long as the device does."`
}

func getOutboxKey(_ context.Context, n *node.Node, _ *route.Empty) (*route.Answer[outboxKey], error) {
	key, err := n.OutboxKey()
	return route.Answered(outboxKey{Key: key}, err)
}

func (s *Server) registerStorage() {
	route.Register(s.routes, route.Operation("get-storage", http.MethodGet, "/storage", http.StatusOK, "How much of this device's disk the files of all chats take"), getStorage)
	route.Register(s.routes, route.Operation("change-storage", http.MethodPatch, "/storage", http.StatusOK, "Change how much they may take. Files that are here stay"), changeStorage)
	route.Register(s.routes, route.Operation("drop-files", http.MethodPost, "/storage/drop", http.StatusOK, "Drop files from this device, and keep their messages"), dropFiles)
}

func dropFiles(ctx context.Context, n *node.Node, in *struct{ Body demes.DropFiles }) (*route.Answer[demes.DroppedFiles], error) {
	result, err := n.DropFiles(ctx, in.Body)
	return route.Answered(result, err)
}

func getStorage(ctx context.Context, n *node.Node, _ *struct{}) (*route.Answer[demes.StorageView], error) {
	view, err := n.Storage(ctx)
	return route.Answered(view, err)
}

type storageInput struct {
	Body struct {
		Limit int64 `json:"limit" minimum:"0" doc:"In bytes. One chat may take a quarter of it, and what one device sends to a chat a tenth."`
	}
}

func changeStorage(ctx context.Context, n *node.Node, in *storageInput) (*route.Answer[demes.StorageView], error) {
	if err := n.SetStorage(ctx, in.Body.Limit); err != nil {
		return nil, err
	}
	return getStorage(ctx, n, nil)
}

// contact serves the addresses at which another node on this machine can knock (ask to join without an invite). It
// works without a token, so it is for programs only, and discloses nothing unless a lobby is open.
func (s *Server) contact(w http.ResponseWriter, r *http.Request) {
	if site.FromBrowser(r) || s.guard.IsFront(r.Host) {
		problem.Write(w, problem.Foreign())
		return
	}
	var contact demes.Contact
	ok := false
	if n := s.node.Load(); n != nil { // while it is locked it takes no knocks either
		contact, ok = n.Contact(r.Context())
	}
	if !ok {
		problem.Write(w, problem.New(http.StatusNotFound, problem.CodeNoLobby, "There is no chat to join here",
			"Create a chat on that node first."))
		return
	}
	contact.Addresses = route.List(contact.Addresses)
	writeJSON(w, contact)
}

func describeContact(spec *huma.OpenAPI) {
	op := route.Operation("get-contact", http.MethodGet, "/contact", http.StatusOK, "How to ask to join a chat of this node; for programs on this machine, not for web pages")
	op.Security = []map[string][]string{}
	op.Responses = map[string]*huma.Response{
		"200":     jsonResponse(spec, "People can ask to join a chat of this node", reflect.TypeFor[demes.Contact]()),
		"default": problemResponse(spec),
	}
	spec.AddOperation(&op)
}

func writeJSON(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(value) // a client that is gone needs no answer
}
