package node

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// ownOnline returns this user's other devices that are connected. It reads the members of all chats only
// if one of them has changed.
func (o *offers) ownOnline() []demes.DeviceID {
	if views := o.chats.feeds.Views(); views != o.views {
		o.views, o.own = views, o.chats.devicesOf(o.chats.me.Account.String())
	}
	return slices.DeleteFunc(slices.Clone(o.own), func(d demes.DeviceID) bool { return !o.chats.links.IsUp(d) })
}

// share tells this user's other devices that are online of a chat that they are not in. They need no invite. For a
// device that was in the chat before, see callFollowers.
func (o *offers) share(ctx context.Context, r *runner, own []demes.DeviceID) {
	v := r.feed.Last()
	if v.Phase != demes.PhaseLive {
		return
	}
	for _, device := range own {
		name := v.ID + " " + device.String()
		at, sent := o.sent[name]
		if sent && o.chats.now().Mono-at < offerAgain.Milliseconds() ||
			slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Device == device.String() }) {
			continue
		}
		o.sent[name] = o.chats.now().Mono
		if one := r.forNewDevice(ctx, device); one != nil {
			// Without an answer, it hears of the chat again.
			_, _, _ = o.chats.transport.Join(ctx, wire.Target{Device: device[:]}, wire.Marshal(&wire.JoinAsk{Own: one}))
		}
	}
}

// forNewDevice is forOwnDevice, but nil for a device that was in the chat before.
func (r *runner) forNewDevice(ctx context.Context, device demes.DeviceID) *wire.AddedChat {
	former, err := ask(ctx, r, nil, func(c *chat.Chat) (bool, error) {
		_, was := c.State.Gone[device]
		return was, nil
	})
	if err != nil || former {
		return nil
	}
	one, _ := r.forOwnDevice(ctx, maxLinkContacts) // an error leaves it nil
	return one
}

// takeOwn joins a chat that another device of this account is in.
func (o *offers) takeOwn(ctx context.Context, from demes.DeviceID, one *wire.AddedChat) []byte {
	wanted := slices.Contains(o.chats.devicesOf(o.chats.me.Account.String()), from)
	id := demes.ChatID(wire.HashOf(one.GetChat()))
	if r := o.chats.runner(id); r != nil {
		wanted = one.GetAgain() && r.isCalledBy(ctx, from, wanted)
	}
	joins := o.ready()
	if !wanted || joins == nil || o.chats.isDeleted(id) {
		return refused(demes.CodeRefused)
	}
	if err := joins.Return(profile.NewReturn(one)); err != nil {
		o.chats.log.Warn("a chat of another device cannot be joined", "err", err)
		return refused(demes.CodeTooMany)
	}
	return wire.Marshal(&wire.JoinAnswer{State: wire.JoinAnswer_WAITING})
}
