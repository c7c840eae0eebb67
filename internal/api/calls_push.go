package api

import (
	"context"
	"encoding/base64"
	"net/http"
	"strings"
	"time"

	"github.com/demes-chat/demes/internal/api/problem"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/api/signin"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/push"
)

// PushView says which browsers get notifications through their push service.
type PushView struct {
	Key           string             `json:"key" doc:"The node's public key (RFC 8292) as base64url: the applicationServerKey of a subscription."`
	Subscriptions []PushSubscription `json:"subscriptions"`
	Lapsed        []string           `json:"lapsed" doc:"The browsers whose subscription their service has ended. Their page renews it when it is opened."`
}

// PushSubscription is a browser that gets pushes. Its endpoint and keys are never shown.
type PushSubscription struct {
	Browser  string     `json:"browser" doc:"Its id."`
	Name     string     `json:"name" doc:"What the browser says it is."`
	Service  string     `json:"service" doc:"The origin of its push service."`
	Since    time.Time  `json:"since"`
	PushedAt *time.Time `json:"pushed_at,omitempty" doc:"When the service last took a push, since the node was started."`
	Problem  string     `json:"problem,omitempty" doc:"Why the last push failed."`
}

func (s *Server) registerPush() {
	route.Register(s.routes, route.Operation("get-push", http.MethodGet, "/push", http.StatusOK, "The browsers that get Web Push, and the key to subscribe with"), s.getPush)
	route.Register(s.routes, route.Operation("subscribe-to-push", http.MethodPut, "/push/{id}", http.StatusOK, "Turn Web Push on for a browser that stays signed in, or renew its subscription"), s.subscribe)
	route.Register(s.routes, route.Operation("unsubscribe-from-push", http.MethodDelete, "/push/{id}", http.StatusAccepted, "Turn Web Push off for a browser"), s.unsubscribe)
}

// setPushNode starts sending Web Push notifications for n. A nil n stops them.
func (s *Server) setPushNode(n *node.Node) {
	var next *push.Sender
	if n != nil {
		next = push.Open(n, s.cfg.Push, s.sessions.HasBrowser, s.cfg.Log)
	}
	if old := s.pusher.Swap(next); old != nil {
		old.Close()
	}
}

// sender returns the push sender, or an error if the profile has been locked since the request was admitted.
func (s *Server) sender() (*push.Sender, error) {
	if sender := s.pusher.Load(); sender != nil {
		return sender, nil
	}
	return nil, problem.Locked()
}

func (s *Server) getPush(context.Context, *node.Node, *route.Empty) (*route.Answer[PushView], error) {
	sender, err := s.sender()
	if err != nil {
		return nil, err
	}
	names := map[string]string{}
	for _, b := range s.sessions.Browsers() {
		names[b.ID] = b.Name
	}
	view := PushView{Subscriptions: []PushSubscription{}, Lapsed: []string{}}
	for _, status := range sender.List() {
		if status.Service == "" {
			view.Lapsed = append(view.Lapsed, status.Browser)
			continue
		}
		one := PushSubscription{Browser: status.Browser, Name: names[status.Browser], Service: status.Service, Since: status.Since, Problem: status.Problem}
		if !status.Pushed.IsZero() {
			one.PushedAt = &status.Pushed
		}
		view.Subscriptions = append(view.Subscriptions, one)
	}
	view.Key, err = sender.Key()
	return route.Answered(view, err)
}

// PushKeys are the keys of a browser's subscription.
type PushKeys struct {
	P256DH string `json:"p256dh" maxLength:"128" doc:"As base64url."`
	Auth   string `json:"auth" maxLength:"128" doc:"As base64url."`
}

type subscribeInput struct {
	ID   string `path:"id" maxLength:"64" doc:"The id of the browser."`
	Body struct {
		Endpoint string   `json:"endpoint" doc:"An https address of at most 2,048 characters. It must be public, unless the node was started with --push-service."`
		Keys     PushKeys `json:"keys"`
		Expires  *float64 `json:"expirationTime,omitempty" nullable:"true" doc:"Not used. With it, the body can be what PushSubscription.toJSON() returns."`
		Language string   `json:"language,omitempty" doc:"Of the notifications, such as de or zh-Hans. One that DeMes does not speak gives English. Without it, the language stays."`
		Local    bool     `json:"local,omitempty" doc:"The browser is on the node's computer. It gets no push of what a page or the system has shown there."`
		Renew    bool     `json:"renew,omitempty" doc:"Only replace a subscription: refuse if push is off for this browser."`
	}
}

func (s *Server) subscribe(ctx context.Context, n *node.Node, in *subscribeInput) (*route.Answer[PushView], error) {
	sender, err := s.sender()
	switch {
	case err != nil:
		return nil, err
	case n.Describe().Keeper:
		return nil, problem.Keeper()
	case !s.sessions.HasBrowser(in.ID):
		return nil, signin.UnknownBrowser()
	}
	body := in.Body
	const maxLanguageTag = 35 // RFC 5646 §4.4.1
	if len(body.Language) > maxLanguageTag {
		body.Language = "en"
	}
	to := push.Subscription{Endpoint: body.Endpoint, Key: fromBase64(body.Keys.P256DH), Auth: fromBase64(body.Keys.Auth), Language: body.Language, Local: body.Local}
	if err := sender.Subscribe(in.ID, to, body.Renew); err != nil {
		return nil, err
	}
	return s.getPush(ctx, n, nil)
}

func (s *Server) unsubscribe(_ context.Context, _ *node.Node, in *signin.BrowserPath) (*route.Empty, error) {
	sender, err := s.sender()
	if err != nil {
		return nil, err
	}
	if !s.sessions.HasBrowser(in.ID) {
		return nil, signin.UnknownBrowser()
	}
	return route.Done(sender.Unsubscribe(in.ID))
}

// fromBase64 reads base64 in either alphabet, with or without padding. It returns nil for anything else.
func fromBase64(text string) []byte {
	raw, err := base64.RawURLEncoding.DecodeString(strings.NewReplacer("+", "-", "/", "_").Replace(strings.TrimRight(text, "=")))
	if err != nil {
		return nil
	}
	return raw
}

// dropSignedOut ends the pushes to browsers that are signed out.
func (s *Server) dropSignedOut() {
	if sender := s.pusher.Load(); sender != nil {
		sender.DropSignedOut()
	}
}
