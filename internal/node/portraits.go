package node

import (
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/picture"
	"github.com/demes-chat/demes/internal/profile"
)

// Each chat compares the user's picture with the one that it has of them, and the newer one
// replaces the other. So a picture reaches all chats, also later ones, and through them the
// user's other devices (spec/contents.md#the-board).

// maxPortraitSkew is how far in the future a picture's timestamp may be, in ms. A device with a wrong clock must
// not keep the others from choosing a picture.
const maxPortraitSkew = 24 * 3_600_000

// portraits holds the user's profile picture, and scales photos down to pictures.
type portraits struct {
	*profile.Portrait
	shrinking sync.Mutex // keeps only one decoded photo in memory at a time
}

// shrink scales a photo down to a square profile or chat picture. It returns nil for a nil photo.
func (p *portraits) shrink(photo []byte) ([]byte, error) {
	if photo == nil {
		return nil, nil
	}
	p.shrinking.Lock()
	defer p.shrinking.Unlock()
	return picture.Make(photo)
}

// id returns the id of the user's profile picture, or "" if there is none.
func (p *portraits) id() string {
	own, _ := p.Get()
	return demes.PictureID(own)
}

// SetPicture sets the user's profile picture to a scaled-down photo. A nil photo removes the picture.
func (n *Node) SetPicture(photo []byte) error {
	small, err := n.portraits.shrink(photo)
	if err != nil {
		return err
	}
	defer n.profileChanged()
	return n.portraits.Choose(small, n.now().Wall)
}

// syncPortrait compares the user's picture in the chat with the picture in the profile, and overwrites the older
// with the newer. It sends no picture to a chat that the user has not agreed to be in.
func (r *runner) syncPortrait(now demes.Now) {
	own, ownMs := r.portraits.Get()
	there := r.chat.Metadata().Portrait(r.me.Account)
	times := [2]int64{ownMs, there.GetChosenMs()}
	switch {
	case ownMs == there.GetChosenMs() || times == r.compared:
	case ownMs < there.GetChosenMs() && there.GetChosenMs() <= now.Wall+maxPortraitSkew:
		if err := r.portraits.Adopt(there.GetPicture(), there.GetChosenMs()); err != nil {
			r.log.Warn("the picture from another device is not stored", "err", err)
		}
		r.compared = times
		r.profileChanged()
	case ownMs == 0 || len(own) == 0 && there == nil:
	case r.chat.Facts().Phase() == demes.PhaseLive && !r.chat.Roster().IsSilent() && r.chat.At(now).Metadata().SetPortrait(own, ownMs) == nil:
		r.compared = times
	}
}
