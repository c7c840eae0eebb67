package account

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/wire"
)

// A person who rejoins a chat does so on one device. That device notifies their other devices, which left with it,
// so that they follow (spec/members.md#leaving).

const (
	// followerTimeout limits a request to one address of such a device.
	followerTimeout = 3 * time.Second
	// followerRetryInterval is the time between two notifications of the same device.
	followerRetryInterval = 15 * time.Second
)

// follower is another device of the user that has yet to rejoin a chat.
type follower struct {
	device    demes.DeviceID
	addresses []string // its last known addresses
}

// followersOf returns the user's other devices that should follow this one back into a chat that the user has left
// and recently rejoined. They need to rejoin too, because leaving removes all of a user's devices.
func followersOf(c *chat.Chat) (out []follower) {
	if c.Facts().Phase() != demes.PhaseLive && c.Facts().Phase() != demes.PhaseLobby {
		return nil
	}
	for d := range c.Facts().State().Gone {
		if c.Roster().IsMine(d) && c.Roster().MayFollow(d) {
			out = append(out, follower{d, links.TrimAddresses(c.Roster().LastAddresses(d))})
		}
	}
	return out
}

// Part returns the part that tells other goroutines which of the user's devices should follow this one into a chat.
func (o *OwnChats) Part(*runner.Runner) runner.Part { return &followPart{} }

type followPart struct {
	runner.NoPart
	followers atomic.Pointer[[]follower] // as of the last summary; nil: there was none
}

func (p *followPart) Summarized(c *chat.Chat) { p.followers.Store(new(followersOf(c))) }

// NotifyFollowers prompts the followers of all chats. Calls must not overlap.
func (o *OwnChats) NotifyFollowers(ctx context.Context) {
	for _, r := range o.cfg.Chats.All() {
		o.notifyFollowers(ctx, r)
	}
}

// notifyFollowers prompts the user's other devices to rejoin r's chat, after the user has left it and come back on
// this device. It dials their last known addresses, because they may have no connection to this device.
func (o *OwnChats) notifyFollowers(ctx context.Context, r *runner.Runner) {
	followers := r.Part[*followPart]().followers.Load()
	if followers == nil {
		return
	}
	for _, f := range *followers {
		name := "follow " + r.ID.String() + " " + f.device.String()
		if !o.sent.IsDue(name, o.cfg.Now().Mono, followerRetryInterval, o.cfg.Directory.SleepCheck(f.device)) {
			continue
		}
		o.cfg.Chats.PublishMembers(ctx, r.ID) // rebuilds the followers, whose time to rejoin may have expired
		if one, _ := o.joinInfo(ctx, r.ID, directory.MaxLinkContacts); one != nil {
			one.Again = true
			o.sendToFollower(ctx, f, wire.Marshal(&wire.JoinAsk{Own: one}))
		}
		o.sent.Sent(name, o.cfg.Now().Mono)
	}
}

// sendToFollower sends a join protocol request to another of the user's devices, trying its addresses in order
// until one responds.
func (o *OwnChats) sendToFollower(ctx context.Context, f follower, request []byte) {
	addresses := f.addresses
	if o.cfg.Links.IsUp(f.device) || len(addresses) == 0 {
		addresses = []string{""}
	}
	for _, address := range addresses {
		ctx, cancel := context.WithTimeout(ctx, followerTimeout)
		_, _, err := o.cfg.Network.Join(ctx, wire.Target{Device: f.device[:], Address: address}, request)
		cancel()
		if err == nil {
			return
		}
	}
}

// acceptsRejoinFrom reports whether to obey a peer's prompt to rejoin a chat that this device has left. The peer
// must be an unrevoked device of the same user. knownToBeOwn is true if the caller has already verified that the
// peer belongs to the user.
func acceptsRejoinFrom(ctx context.Context, r *runner.Runner, from demes.DeviceID, knownToBeOwn bool) bool {
	yes, err := r.Query(ctx, nil, func(c *chat.Chat) (bool, error) {
		if c.Facts().Phase() != demes.PhaseLeft {
			return false, nil
		}
		isOwnDevice := knownToBeOwn || c.Roster().IsMine(from)
		return isOwnDevice && !c.Roster().WasRevoked(from), nil
	})
	return err == nil && yes
}
