package admission

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/wire"
)

// Mail leaves an invite link for an account's devices on store-and-forward relay servers, so that the devices need
// not be online.
func (o *Offerer) Mail(ctx context.Context, to demes.AccountID, link *wire.Link, wakes bool) invites.Mailing {
	id, carriers := demes.ChatID(wire.HashOf(link.GetChat())), o.cfg.Directory.CarriersTo(to)
	if len(carriers) == 0 {
		return invites.Unmailable
	}
	relays := o.cfg.Mail.Relays(id)
	// The invitees join through the new chat's mailbox, so nothing is sent unless that chat has one.
	if len(relays) == 0 {
		// There may have been none to inherit when the person was invited. The next call retries.
		_ = o.cfg.Relays.ensureMailboxFor(ctx, id, to)
		return invites.Unposted
	}
	link.Contacts[0].Relays = relays
	o.addLaterServer(ctx, link)
	var posted, isComing, owesPush atomic.Bool // the chats' goroutines write them
	// The link itself travels through the mailboxes of chats that the user already shares with the account.
	for device, carrier := range carriers {
		d := dispatch.Dispatch{
			To: device, Topic: offerTopic(id), Version: demes.Sum(wire.Marshal(link)),
			Frame: &wire.Frame{Kind: &wire.Frame_Offer{Offer: link}}, TTL: join.PromptTTL.Milliseconds(),
		}
		if wakes {
			d.Steps = []string{join.Step(id)}
		}
		_ = o.cfg.Chats.Mutate(ctx, carrier, func(c *chat.Chat, now demes.Now) error { // the next call retries
			m := c.At(now).Mailbox()
			m.Dispatches().Send(d)
			posted.CompareAndSwap(false, m.Dispatches().IsPosted(d.To, d.Topic))
			isComing.CompareAndSwap(false, m.Writer().MayDispatchSoon())
			mayBePosted := m.Dispatches().IsPosted(d.To, d.Topic) || m.Writer().MayDispatchSoon()
			owesPush.CompareAndSwap(false, mayBePosted && c.PushMemos().Owes(d.To, join.Step(id)))
			return nil
		})
	}
	switch {
	case posted.Load() && wakes && !owesPush.Load():
		return invites.Announced
	case posted.Load():
		return invites.Posted
	case isComing.Load():
		return invites.Unposted
	}
	return invites.Unmailable
}

// addLaterServer names a chat's server in a link that was made before that was added. Its guest can then be woken.
func (o *Offerer) addLaterServer(ctx context.Context, link *wire.Link) {
	if slices.ContainsFunc(link.GetContacts(), (*wire.Contact).GetKeeper) {
		return
	}
	server, _ := o.cfg.Chats.Read(ctx, demes.ChatID(wire.HashOf(link.GetChat())), func(_ *runner.Runner, c *chat.Chat) (demes.DeviceID, error) {
		if hasForeignServer(c, link.GetContacts()[0].GetRelays()) {
			return demes.DeviceID{}, nil
		}
		return c.PushMemos().Pusher(), nil
	})
	if !server.IsZero() {
		link.Contacts = append(link.Contacts, &wire.Contact{Device: server[:], Keeper: true, WakesGuests: true})
	}
}

// Withdraw stops sending a chat invitation to the given account through store-and-forward relay servers.
func (o *Offerer) Withdraw(ctx context.Context, id demes.ChatID, to demes.AccountID) {
	for device, carrier := range o.cfg.Directory.CarriersTo(to) {
		o.cfg.Directory.InMailbox(ctx, carrier, func(m *dispatch.Queue) { m.Withdraw(device, offerTopic(id)) })
	}
}

func offerTopic(id demes.ChatID) string { return "offer " + id.String() }
