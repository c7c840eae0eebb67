package account

import (
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/view/live"
	"github.com/demes-chat/demes/internal/wire"
)

// maxPortraitSkew is how far in the future a picture's timestamp may be, in ms. A device with a wrong clock must
// not keep the others from choosing a picture.
const maxPortraitSkew = 24 * 3_600_000

// Part returns the part that compares the user's name and picture in a chat with those in the profile. The newer
// replaces the older. So they reach all chats, also later ones, and through them the user's other devices (spec/contents.md#the-board).
func (s *Self) Part(*runner.Runner) runner.Part { return &selfPart{cfg: &s.cfg} }

type selfPart struct {
	runner.NoPart
	cfg           *SelfConfig
	announcedName int64    // the timestamp of the display name that is queued in the chat
	compared      [2]int64 // the timestamps of the two pictures that syncPortrait last acted on
}

func (p *selfPart) Applied(c *chat.Chat, now demes.Now, _ bool) {
	p.syncPortrait(c, now)
	p.publishAcceptance(c, now)
	p.syncName(c, now)
}

// syncPortrait sends no picture to a chat that the user has not agreed to be in.
func (p *selfPart) syncPortrait(c *chat.Chat, now demes.Now) {
	own, ownMs := p.cfg.Portrait.Get()
	there := c.Metadata().Portrait(p.cfg.Me.Account)
	times := [2]int64{ownMs, there.GetChosenMs()}
	switch {
	case ownMs == there.GetChosenMs() || times == p.compared:
	case ownMs < there.GetChosenMs() && there.GetChosenMs() <= now.Wall+maxPortraitSkew:
		if err := p.cfg.Portrait.Adopt(there.GetPicture(), there.GetChosenMs()); err != nil {
			p.cfg.Log.Warn("the picture from another device is not stored", "err", err)
		}
		p.compared = times
		p.cfg.Chats.WakeAll()
	case ownMs == 0 || len(own) == 0 && there == nil:
	case c.Facts().Phase() == demes.PhaseLive && !c.Roster().IsSilent() && c.At(now).Metadata().SetPortrait(own, ownMs) == nil:
		p.compared = times
	}
}

// syncName keeps a name that was chosen when joining the chat until the user's next rename.
func (p *selfPart) syncName(c *chat.Chat, now demes.Now) {
	user := p.cfg.Me
	own, there, me := user.ChosenName(), c.Roster().ChosenName(user.Account), c.Facts().State().Members[user.Device]
	switch {
	case there.GetChosenMs() > own.GetChosenMs():
		if user.ChooseName(there.GetName(), there.GetChosenMs()) == nil { // otherwise retried in the next turn
			p.cfg.Hub.Publish(demes.LiveEvent{Type: live.EventAccount})
			p.cfg.Chats.WakeAll()
		}
	case me == nil || own.GetChosenMs() <= me.SinceMs && !me.IsRequested(): // a prekey can be months old
	case me.Name != own.GetName() || c.Roster().Name(user.Device) != own.GetName():
		_ = p.announceName(c, now, me.Addresses) // if the chat rejects it now, it is retried in the next turn
	case there.GetChosenMs() == own.GetChosenMs():
		p.announcedName = 0 // an address update that was written meanwhile still has the old name
	}
}

// announceName queues an event that sets the user's display name in the chat. It does nothing if that name is
// already queued, or this device is not a member.
func (p *selfPart) announceName(c *chat.Chat, now demes.Now, addresses []string) error {
	chosen := p.cfg.Me.ChosenName()
	if p.announcedName == chosen.GetChosenMs() || !c.Facts().State().IsMember(c.Facts().Self()) {
		return nil
	}
	if c.Facts().Phase() == demes.PhaseLeft || c.Facts().Phase() == demes.PhaseRemoved {
		return nil
	}
	if c.Roster().IsSecluded() {
		addresses = c.Facts().State().Members[c.Facts().Self()].Addresses
	} else if wire.IsRequest(addresses) { // the acceptance has not settled yet
		addresses = p.cfg.Addresses()
	}
	err := c.At(now).Outbox().PublishName(chosen, addresses)
	if err == nil {
		p.announcedName = chosen.GetChosenMs()
	}
	return err
}

// publishAcceptance replaces the address that marks this device as a request, once the user has accepted the chat.
func (p *selfPart) publishAcceptance(c *chat.Chat, now demes.Now) {
	me := c.Facts().State().Members[p.cfg.Me.Device]
	if !me.IsRequested() || c.Roster().IsSecluded() || isChangingProfile(c) {
		return
	}
	_ = c.At(now).Outbox().Rename(me.Name, p.cfg.Addresses()) // if the chat rejects it now, it is retried in the next turn
}

// isChangingProfile reports whether this device has written a name or addresses that have not settled.
func isChangingProfile(c *chat.Chat) bool {
	isUnsigned := slices.ContainsFunc(c.Outbox().Unsigned(), func(item journal.OutboxItem) bool { return item.Kind == demes.KindProfile })
	own := c.Facts().Pending().Logs[c.Facts().Self()]
	return isUnsigned || slices.ContainsFunc(own, func(e *demes.Event) bool { return e.Kind == demes.KindProfile })
}
