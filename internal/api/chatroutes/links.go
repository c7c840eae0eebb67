package chatroutes

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/chat/feature/locations"
	"github.com/demes-chat/demes/internal/node"
)

// registerLinks adds what prepares a message with a link or a place.
func registerLinks(r *route.Registry) {
	route.Register(r, route.Operation("get-link-previews", http.MethodGet, "/link-previews", http.StatusOK, "Whether this device may fetch pages for previews. At first it may not"),
		func(_ context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.LinkPreviewSettings], error) {
			return route.Answered(n.LinkPreviews())
		})
	route.Register(r, route.Operation("set-link-previews", http.MethodPut, "/link-previews", http.StatusOK, "Turn link previews on or off. A site then sees this device's IP address"),
		func(_ context.Context, n *node.Node, in *route.Answer[demes.LinkPreviewSettings]) (*route.Answer[demes.LinkPreviewSettings], error) {
			return route.Answered(in.Body, n.SetLinkPreviews(in.Body))
		})
	route.Register(r, route.Operation("preview-link", http.MethodPost, "/link-previews", http.StatusOK, "Fetch the preview for the first https link of a text. To send it, give it to send-message"),
		func(ctx context.Context, n *node.Node, in *textInput) (*route.Answer[demes.LinkPreview], error) {
			return route.Answered(n.PreviewLink(ctx, in.Body.Text))
		})
	route.Register(r, route.Operation("read-location", http.MethodPost, "/locations", http.StatusOK, "Find the place in a geo: address, the link of a map, or coordinates. Nothing is fetched"),
		func(_ context.Context, _ *node.Node, in *textInput) (*route.Answer[locationOutput], error) {
			at, err := locations.Read(in.Body.Text)
			return route.Answered(locationOutput{at, locations.Text(at)}, err)
		})
}

type textInput struct {
	Body struct {
		Text string `json:"text" maxLength:"16384"`
	}
}

type locationOutput struct {
	demes.LocationView
	Text string `json:"text" doc:"Send this to share the place. Further lines are its label."`
}
