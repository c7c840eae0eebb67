package api

import (
	"context"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/picture"
	"github.com/demes-chat/demes/internal/node"
)

func (s *Server) registerBoard() {
	const pin = "/chats/{chat}/messages/{device}/{seq}/pin"
	register(s, call("list-pins", http.MethodGet, "/chats/{chat}/pins", http.StatusOK, "The pinned messages of a chat, the one that was pinned last first"), listPins)
	register(s, call("pin-message", http.MethodPut, pin, http.StatusAccepted, "Pin a message for everyone, if the chat has may_pin. The 21st unpins the oldest"), pinMessage(true))
	register(s, call("unpin-message", http.MethodDelete, pin, http.StatusAccepted, "Unpin a message"), pinMessage(false))

	own := call("set-picture", http.MethodPut, "/picture", http.StatusNoContent, "Set the picture of this user, for all their chats and devices")
	chat := call("set-chat-picture", http.MethodPut, "/chats/{chat}/picture", http.StatusAccepted, "Set the picture of a chat. Only the founder and admins can do that")
	for _, operation := range []*huma.Operation{&own, &chat} {
		operation.RequestBody = &huma.RequestBody{
			Required: true, Content: map[string]*huma.MediaType{anyType: rawBytes()},
			Description: "A JPEG, PNG, GIF, WebP or BMP file of at most 32 MB and 64 megapixels, and 128 MB when decoded. Its middle square is shrunk to 256 pixels, without metadata.",
		}
		operation.BodyReadTimeout = -1 // a photo may come over a slow network
	}
	registerLong(s, own, setPicture)
	registerLong(s, chat, setChatPicture)
	register(s, call("remove-picture", http.MethodDelete, "/picture", http.StatusNoContent, "Remove the picture of this user"), removePicture)
	register(s, call("remove-chat-picture", http.MethodDelete, "/chats/{chat}/picture", http.StatusAccepted, "Remove the picture of a chat"), removeChatPicture)
	read := call("read-picture", http.MethodGet, "/pictures/{picture}", http.StatusOK, "The picture of this user, a chat or a member. The same id always has the same bytes")
	read.Responses = map[string]*huma.Response{"200": {Description: "The picture.", Content: map[string]*huma.MediaType{"image/jpeg": rawBytes()}}}
	register(s, read, readPicture)
}

func listPins(ctx context.Context, n *node.Node, in *ChatPath) (*answer[demes.PinsView], error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	pinned, err := n.Pins(ctx, id)
	for i := range pinned {
		pinned[i] = read(pinned[i])
	}
	return answered(demes.PinsView{Messages: list(pinned)}, err)
}

func pinMessage(on bool) func(context.Context, *node.Node, *MessagePath) (*empty, error) {
	return func(ctx context.Context, n *node.Node, in *MessagePath) (*empty, error) {
		chat, message, err := messageOf(*in)
		if err != nil {
			return nil, err
		}
		return done(n.Pin(ctx, chat, message, on))
	}
}

// description cleans a description as it was typed or saved.
func description(text string) string {
	return strings.TrimSpace(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text))
}

// PhotoInput is a request whose body is a photo.
type PhotoInput struct {
	body io.Reader
	size int64 // as announced; 0: unknown
}

// Resolve implements huma.Resolver.
func (in *PhotoInput) Resolve(ctx huma.Context) []error {
	in.body = ctx.BodyReader()
	in.size, _ = strconv.ParseInt(ctx.Header("Content-Length"), 10, 64)
	return nil
}

// photo reads the body. It is never nil.
func (in *PhotoInput) photo() ([]byte, error) {
	if in.size > demes.MaxPhoto {
		return nil, picture.TooLarge()
	}
	photo, err := io.ReadAll(io.LimitReader(in.body, demes.MaxPhoto+1))
	if err != nil {
		return nil, &demes.Error{Code: demes.CodeBadInput, Title: "The file did not arrive completely", Detail: "Send it again.", Cause: err}
	}
	return photo, nil
}

func setPicture(_ context.Context, n *node.Node, in *PhotoInput) (*empty, error) {
	photo, err := in.photo()
	if err != nil {
		return nil, err
	}
	return done(n.SetPicture(photo))
}

func removePicture(_ context.Context, n *node.Node, _ *empty) (*empty, error) {
	return done(n.SetPicture(nil))
}

type chatPhotoInput struct {
	ChatPath
	PhotoInput
}

func setChatPicture(ctx context.Context, n *node.Node, in *chatPhotoInput) (*empty, error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	photo, err := in.photo()
	if err != nil {
		return nil, err
	}
	return done(n.SetChatPicture(ctx, id, photo))
}

func removeChatPicture(ctx context.Context, n *node.Node, in *ChatPath) (*empty, error) {
	id, err := chatID(in.Chat)
	if err != nil {
		return nil, err
	}
	return done(n.SetChatPicture(ctx, id, nil))
}

type pictureInput struct {
	Picture string `path:"picture" maxLength:"256" doc:"The id that the node, a chat or a member has as its picture."`
}

func readPicture(ctx context.Context, n *node.Node, in *pictureInput) (*huma.StreamResponse, error) {
	jpeg, err := n.Picture(ctx, in.Picture)
	if err != nil {
		return nil, err
	}
	return &huma.StreamResponse{Body: func(ctx huma.Context) {
		ctx.SetHeader("Content-Type", "image/jpeg")
		_, _ = ctx.BodyWriter().Write(jpeg) // the caller has gone
	}}, nil
}
