package node

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/wire"
)

// offerTTL is how long an invitation is retransmitted to a person who has not joined.
const offerTTL = 90 * 24 * time.Hour

// mailed is the body of a frame that has arrived through a chat's mailbox.
type mailed[T any] struct {
	from demes.DeviceID
	body T
}

// mailedOffer is an offer that has come in a letter.
type mailedOffer struct {
	link   *wire.Link
	leaver demes.AccountID // its sender, if that has left the accepted chat in which it came
}

// mailedQueue passes mailed frames to the announcer's goroutine, because handling them must not block a chat's
// goroutine. It is safe for concurrent use.
type mailedQueue[T any] struct {
	mu     sync.Mutex
	queued []mailed[T]
}

// add queues a frame, unless its sender already has maxPerSender frames in the queue.
func (q *mailedQueue[T]) add(from demes.DeviceID, body T, maxPerSender int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	waiting := 0
	for _, other := range q.queued {
		if other.from == from {
			waiting++
		}
	}
	if waiting < maxPerSender {
		q.queued = append(q.queued, mailed[T]{from, body})
	}
}

func (q *mailedQueue[T]) drain() []mailed[T] {
	q.mu.Lock()
	defer q.mu.Unlock()
	queued := q.queued
	q.queued = nil
	return queued
}

// handleEach passes the queued frames to handle. One that meets a storage error stays queued, because its sender does
// not repeat it soon. The round is then unfinished, and so the chats store no position beyond its letter.
func handleEach[T any](a *announcer, q *mailedQueue[T], handle func(from demes.DeviceID, body T) error) {
	for _, one := range q.drain() {
		err := handle(one.from, one.body)
		if err != nil {
			a.chats.log.Debug("a mailed frame has had no effect", "from", one.from.Short(), "err", err)
		}
		if journal.IsStorageError(err) {
			q.add(one.from, one.body, math.MaxInt)
			a.isUnfinished = true
		}
	}
}

// acceptMailedOffers starts joining each chat whose invitation arrived through a store-and-forward relay server.
// No response is sent: the inviter sees only the resulting join request, if any.
func (a *announcer) acceptMailedOffers(ctx context.Context) {
	handleEach(a, &a.chats.mailedOffers, func(from demes.DeviceID, offer mailedOffer) error {
		return a.handleOffer(ctx, from, offer.link, offer.leaver)
	})
}

// Mail leaves an invite link for an account's devices on store-and-forward relay servers, so that the devices need
// not be online.
func (o offerer) Mail(ctx context.Context, to demes.AccountID, link *wire.Link, wakes bool) invites.Mailing {
	id, carriers := demes.ChatID(wire.HashOf(link.GetChat())), o.carriersTo(to)
	if len(carriers) == 0 {
		return invites.Unmailable
	}
	relays := o.mail.Relays(id)
	// The invitees join through the new chat's mailbox, so nothing is sent unless that chat has one.
	if len(relays) == 0 {
		// There may have been none to inherit when the person was invited. The next call retries.
		_ = o.ensureMailboxFor(ctx, id, to)
		return invites.Unposted
	}
	link.Contacts[0].Relays = relays
	o.addLaterServer(ctx, link)
	var posted, isComing, owesPush atomic.Bool // the chats' goroutines write them
	// The link itself travels through the mailboxes of chats that the user already shares with the account.
	for device, carrier := range carriers {
		d := dispatch.Dispatch{
			To: device, Topic: offerTopic(id), Version: demes.Sum(wire.Marshal(link)),
			Frame: &wire.Frame{Kind: &wire.Frame_Offer{Offer: link}}, TTL: offerTTL.Milliseconds(),
		}
		if wakes {
			d.Steps = []string{joinStep(id)}
		}
		_ = o.mutate(ctx, carrier, func(c *chat.Chat, now demes.Now) error { // the next call retries
			m := c.At(now).Mailbox()
			m.Dispatches().Send(d)
			posted.CompareAndSwap(false, m.Dispatches().IsPosted(d.To, d.Topic))
			isComing.CompareAndSwap(false, m.Writer().MayDispatchSoon())
			mayBePosted := m.Dispatches().IsPosted(d.To, d.Topic) || m.Writer().MayDispatchSoon()
			owesPush.CompareAndSwap(false, mayBePosted && c.PushNotes().Owes(d.To, joinStep(id)))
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
func (o offerer) addLaterServer(ctx context.Context, link *wire.Link) {
	if slices.ContainsFunc(link.GetContacts(), (*wire.Contact).GetKeeper) {
		return
	}
	server, _ := readChat(ctx, o.chats, demes.ChatID(wire.HashOf(link.GetChat())), func(_ *runner, c *chat.Chat) (demes.DeviceID, error) {
		if hasForeignServer(c, link.GetContacts()[0].GetRelays()) {
			return demes.DeviceID{}, nil
		}
		return c.PushNotes().Pusher(), nil
	})
	if !server.IsZero() {
		link.Contacts = append(link.Contacts, &wire.Contact{Device: server[:], Keeper: true, WakesGuests: true})
	}
}

// Withdraw stops sending a chat invitation to the given account through store-and-forward relay servers.
func (o offerer) Withdraw(ctx context.Context, id demes.ChatID, to demes.AccountID) {
	for device, carrier := range o.carriersTo(to) {
		o.inMailbox(ctx, carrier, func(m *dispatch.Queue) { m.Withdraw(device, offerTopic(id)) })
	}
}

// joinStep names the step of joining a chat. A closed browser is woken for it once, whichever frame asks for it.
func joinStep(id demes.ChatID) string { return id.String() }

func offerTopic(id demes.ChatID) string { return "offer " + id.String() }

// inMailbox runs the callback on a chat's goroutine, and passes it the chat's mailbox (its store-and-forward
// delivery component). A failure is only logged.
func (cs *chats) inMailbox(ctx context.Context, id demes.ChatID, do func(*dispatch.Queue)) {
	err := cs.mutate(ctx, id, func(c *chat.Chat, now demes.Now) error {
		do(c.At(now).Mailbox().Dispatches())
		return nil
	})
	if err != nil {
		cs.log.Debug("a mailbox call failed", "chat", id.Short(), "err", err)
	}
}

// carriersTo maps each device of an account to a "carrier": a shared chat whose relay servers can hold data for
// the device while it is offline. If several chats qualify, it picks the oldest: a later one may be a request that
// the person has not accepted, which wakes nobody. A new device has joined its chats in any order, so the log decides.
func (cs *chats) carriersTo(account demes.AccountID) map[demes.DeviceID]demes.ChatID {
	carriers := map[demes.DeviceID]demes.ChatID{}
	carriersSince := map[demes.DeviceID]int64{}
	for _, r := range cs.runners() {
		for device, owner := range r.mailReaders() {
			if owner != account {
				continue
			}
			sinceMs := r.members.Load().sinceMs
			if oldest, isKnown := carriersSince[device]; !isKnown || sinceMs < oldest {
				carriers[device], carriersSince[device] = r.id, sinceMs
			}
		}
	}
	return carriers
}
