package api

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
)

func (s *Server) registerApps() {
	const app = "/chats/{chat}/apps/{device}/{seq}"
	register(s, call("list-apps", http.MethodGet, "/chats/{chat}/apps", http.StatusOK, "The messages of a chat that have a mini app, the newest first"), listApps)
	register(s, call("start-app", http.MethodPost, app+"/runs", http.StatusCreated, "Start a mini app: its files are served until others are started"), s.startApp)
	register(s, call("list-app-updates", http.MethodGet, app+"/updates", http.StatusOK, "What the copies of a mini app have told each other, in the order of the chat"), listUpdates)
	register(s, call("update-app", http.MethodPost, app+"/updates", http.StatusAccepted, "Tell all copies of a mini app something"), updateApp)
	register(s, call("store-for-app", http.MethodPut, app+"/storage", http.StatusNoContent, "Replace what a mini app has stored on this device"), storeForApp)
}

type appsOutput struct {
	Apps []demes.MessageView `json:"apps"`
}

func listApps(ctx context.Context, n *node.Node, in *ChatPath) (*answer[appsOutput], error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	apps, err := n.Apps(ctx, id)
	return answered(appsOutput{list(apps)}, err)
}

type runOutput struct {
	Path string `json:"path" doc:"Where the app is served. Show it only in a sandboxed frame."`
	Own  bool   `json:"own" doc:"It comes with DeMes."`

	Stored map[string]string `json:"stored,omitempty" doc:"What the app has stored on this device."`
}

func (s *Server) startApp(ctx context.Context, n *node.Node, in *MessagePath) (*answer[runOutput], error) {
	chat, message, err := messageOf(*in)
	if err != nil {
		return nil, err
	}
	app, err := n.OpenApp(ctx, chat, message)
	if err != nil {
		return nil, err
	}
	stored, err := n.AppStorage(ctx, chat, message)
	if err != nil {
		return nil, err
	}
	return answered(runOutput{s.runs.start(app), app.Own, stored}, nil)
}

type appStorageInput struct {
	MessagePath
	Body struct {
		Items map[string]string `json:"items" doc:"All that it has stored, by name. At most 256 KiB."`
	}
}

func storeForApp(ctx context.Context, n *node.Node, in *appStorageInput) (*empty, error) {
	chat, message, err := messageOf(in.MessagePath)
	if err != nil {
		return nil, err
	}
	return done(n.StoreForApp(ctx, chat, message, in.Body.Items))
}

type updatesInput struct {
	MessagePath
	After uint64 `query:"after" doc:"Only updates with a higher serial."`
}

func listUpdates(ctx context.Context, n *node.Node, in *updatesInput) (*answer[demes.AppUpdatesView], error) {
	chat, message, err := messageOf(in.MessagePath)
	if err != nil {
		return nil, err
	}
	return answered(n.AppUpdates(ctx, chat, message, in.After))
}

type updateInput struct {
	MessagePath
	Body struct {
		Payload  json.RawMessage `json:"payload" doc:"Any JSON. At most 16 KiB."`
		Info     string          `json:"info,omitempty" maxLength:"1000" doc:"What has happened, in a few words. The chat shows it."`
		Document string          `json:"document,omitempty" maxLength:"1000" doc:"The new name of what people edit in the app."`
		Summary  string          `json:"summary,omitempty" maxLength:"1000" doc:"How things stand now, in a few words."`
		Href     string          `json:"href,omitempty" maxLength:"1000" doc:"The place in the app where it happened, such as index.html#day2. The app opens there from the chat."`

		Notify map[string]string `json:"notify,omitempty" doc:"A text for each account that should get a notification. * is everybody."`
	}
}

func updateApp(ctx context.Context, n *node.Node, in *updateInput) (*empty, error) {
	chat, message, err := messageOf(in.MessagePath)
	if err != nil {
		return nil, err
	}
	return done(n.UpdateApp(ctx, chat, message, demes.AppUpdate(in.Body)))
}
