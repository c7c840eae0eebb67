package ops

import (
	"context"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/files/picture"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
)

// PictureOpsConfig holds the dependencies of a PictureOps.
type PictureOpsConfig struct {
	Portrait *profile.Portrait
	Chats    *runner.Set
	Now      func() demes.Now
}

// PictureOps sets and serves the pictures of the user and the chats.
type PictureOps struct {
	cfg       PictureOpsConfig
	shrinking sync.Mutex // keeps only one decoded photo in memory at a time
}

// NewPictureOps returns a PictureOps with the given dependencies.
func NewPictureOps(cfg PictureOpsConfig) *PictureOps { return &PictureOps{cfg: cfg} }

// SetChatPicture sets a chat's picture to a scaled-down photo. A nil photo removes the picture.
func (o *PictureOps) SetChatPicture(ctx context.Context, id demes.ChatID, photo []byte) error {
	small, err := o.shrink(photo)
	if err != nil {
		return err
	}
	return o.cfg.Chats.MutateAsMember(ctx, id, func(c *chat.Chat, now demes.Now) error { return c.At(now).Metadata().SetPicture(small) })
}

// Picture returns the JPEG with the given picture id, which may belong to the user, a chat or a member.
func (o *PictureOps) Picture(ctx context.Context, id string) ([]byte, error) {
	if own, _ := o.cfg.Portrait.Get(); id != "" && demes.PictureID(own) == id {
		return own, nil
	}
	for _, r := range o.cfg.Chats.All() {
		v := r.Feed.Last()
		if v.Picture != id && !slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Picture == id }) {
			continue
		}
		if found, _ := o.cfg.Chats.Query(ctx, r.ID, nil, func(c *chat.Chat) ([]byte, error) { return c.Views().Provisional().Picture(id), nil }); len(found) > 0 {
			return found, nil
		}
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return nil, demes.Problem(demes.CodeUnknownFile, "There is no such picture", "It may have been changed. Open the chat again.")
}

// SetPicture sets the user's profile picture to a scaled-down photo. A nil photo removes the picture.
func (o *PictureOps) SetPicture(photo []byte) error {
	small, err := o.shrink(photo)
	if err != nil {
		return err
	}
	defer o.cfg.Chats.WakeAll()
	return o.cfg.Portrait.Choose(small, o.cfg.Now().Wall)
}

// shrink scales a photo down to a square profile or chat picture. It returns nil for a nil photo.
func (o *PictureOps) shrink(photo []byte) ([]byte, error) {
	if photo == nil {
		return nil, nil
	}
	o.shrinking.Lock()
	defer o.shrinking.Unlock()
	return picture.Make(photo)
}
