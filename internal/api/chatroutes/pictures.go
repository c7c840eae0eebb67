package chatroutes

import (
	"context"
	"io"
	"net/http"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/route"
	"github.com/demes-chat/demes/internal/files/picture"
	"github.com/demes-chat/demes/internal/node"
)

func registerPictures(r *route.Registry) {
	own := route.Operation("set-picture", http.MethodPut, "/picture", http.StatusNoContent, "Set the picture of this user, for all their chats and devices")
	chat := route.Operation("set-chat-picture", http.MethodPut, "/chats/{chat}/picture", http.StatusAccepted, "Set the picture of a chat. Only the founder and admins can do that")
	for _, operation := range []*huma.Operation{&own, &chat} {
		operation.RequestBody = &huma.RequestBody{
			Required: true, Content: map[string]*huma.MediaType{route.AnyType: route.RawBytes()},
			Description: "A JPEG, PNG, GIF, WebP or BMP file of at most 32 MB and 256 megapixels, and 128 MB when decoded. Its middle square is shrunk to 256 pixels, without metadata.",
		}
		operation.BodyReadTimeout = -1 // a photo may come over a slow network
	}
	route.RegisterLong(r, own, setPicture)
	route.RegisterLong(r, chat, setChatPicture)
	route.Register(r, route.Operation("remove-picture", http.MethodDelete, "/picture", http.StatusNoContent, "Remove the picture of this user"), removePicture)
	route.Register(r, route.Operation("remove-chat-picture", http.MethodDelete, "/chats/{chat}/picture", http.StatusAccepted, "Remove the picture of a chat"), removeChatPicture)
	read := route.Operation("read-picture", http.MethodGet, "/pictures/{picture}", http.StatusOK, "The picture of this user, a chat or a member. The same id always has the same bytes")
	read.Responses = map[string]*huma.Response{"200": {Description: "The picture.", Content: map[string]*huma.MediaType{"image/jpeg": route.RawBytes()}}}
	route.Register(r, read, readPicture)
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
		return nil, &demes.Error{Code: demes.CodeBadInput, Title: "The file did not arrive completely", Detail: "Send the file again.", Cause: err}
	}
	return photo, nil
}

func setPicture(_ context.Context, n *node.Node, in *PhotoInput) (*route.Empty, error) {
	photo, err := in.photo()
	if err != nil {
		return nil, err
	}
	return route.Done(n.SetPicture(photo))
}

func removePicture(_ context.Context, n *node.Node, _ *route.Empty) (*route.Empty, error) {
	return route.Done(n.SetPicture(nil))
}

type chatPhotoInput struct {
	route.ChatPath
	PhotoInput
}

func setChatPicture(ctx context.Context, n *node.Node, in *chatPhotoInput) (*route.Empty, error) {
	photo, err := in.photo()
	if err != nil {
		return nil, err
	}
	return route.Done(n.SetChatPicture(ctx, in.ChatID(), photo))
}

func removeChatPicture(ctx context.Context, n *node.Node, in *route.ChatPath) (*route.Empty, error) {
	return route.Done(n.SetChatPicture(ctx, in.ChatID(), nil))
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
