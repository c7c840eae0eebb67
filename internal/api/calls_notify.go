package api

import (
	"context"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/notify"
)

func (s *Server) registerNotifications() {
	route.Register(s.routes, route.Operation("get-notifications", http.MethodGet, "/notifications", http.StatusOK, "Whether the notifications of this device have a sound, and how much they show"), getNotifySettings)
	route.Register(s.routes, route.Operation("change-notifications", http.MethodPatch, "/notifications", http.StatusOK, "Change the sound of notifications, or how much they show"), changeNotifySettings)
	route.Register(s.routes, route.Operation("offer-to-notify", http.MethodPost, "/notifications/offers", http.StatusOK,
		"For a page: say what it can do about a notify event, and learn whether it is the one to tell the user"), s.offerToNotify)
	route.RegisterWithoutNode(s.routes, route.Operation("notify-on-desktop", http.MethodPost, "/desktop/notifications", http.StatusAccepted,
		"Leave the last notify event of a chat to the system. That also happens by itself, unless a page offers to show it"), leaveToSystem)
}

func getNotifySettings(_ context.Context, n *node.Node, _ *route.Empty) (*route.Answer[demes.NotifySettings], error) {
	return route.Answered(n.NotifySettings(), nil)
}

type notifySettingsInput struct {
	Body struct {
		Sound *bool             `json:"sound,omitempty"`
		Show  *demes.NotifyShow `json:"show,omitempty" enum:"text,name,nothing"`
	}
}

func changeNotifySettings(_ context.Context, n *node.Node, in *notifySettingsInput) (*route.Answer[demes.NotifySettings], error) {
	return route.Answered(n.ChangeNotifySettings(demes.NotifyChange(in.Body)))
}

type offerInput struct {
	Body struct {
		Chat   string         `json:"chat" maxLength:"64" doc:"Of the event."`
		Run    string         `json:"run" maxLength:"128" doc:"Of the event."`
		Seq    uint64         `json:"seq" doc:"Of the event."`
		Can    notify.Ability `json:"can" enum:"seen,allowed,unable" doc:"The user looks at the page; or it may show notifications; or neither."`
		Screen string         `json:"screen,omitempty" maxLength:"64" doc:"Missing on the node's own computer. Elsewhere, a text that all tabs of the browser share."`
	}
}

type offerOutput struct {
	Chosen bool `json:"chosen" doc:"This page tells the user as well as it can. Nothing else on its screen does."`
}

func (s *Server) offerToNotify(ctx context.Context, _ *node.Node, in *offerInput) (*route.Answer[offerOutput], error) {
	b := in.Body
	if _, err := route.ChatID(b.Chat); err != nil {
		return nil, err
	}
	chosen := s.chooser.Answer(ctx, notify.StreamID{Run: b.Run, Seq: b.Seq}, notify.Offer{Screen: b.Screen, Can: b.Can})
	if chosen && b.Screen == "" && b.Can != notify.Unable {
		s.markShownLocally(b.Chat, b.Seq)
	}
	return route.Answered(offerOutput{chosen}, nil)
}

// NotifyBySystem calls show for a notify event, unless a browser tab on this computer notifies the user. With
// Config.SystemNotifies, it must be called for every notify event. If unseen is set, no tab is asked.
func (s *Server) NotifyBySystem(ctx context.Context, event demes.LiveEvent, unseen bool, show func() (shown bool)) {
	if s.chooser.NotifySystem(ctx, notify.StreamID{Run: event.Run, Seq: event.Seq}, unseen, show) {
		s.markShownLocally(event.Chat, event.Seq)
	}
}

// markShownLocally records that a notification was shown on this computer, so that a push to a local browser does
// not repeat it.
func (s *Server) markShownLocally(chat string, seq uint64) {
	if sender := s.pusher.Load(); sender != nil {
		sender.MarkShownLocally(chat, seq)
	}
}

type notifyInput struct {
	Body struct {
		Chat string `json:"chat" maxLength:"64"`
	}
}

// leaveToSystem has nothing to do: a page that makes no offer has left the notification to the system.
func leaveToSystem(_ context.Context, in *notifyInput) (*route.Empty, error) {
	_, err := route.ChatID(in.Body.Chat)
	return route.Done(err)
}
