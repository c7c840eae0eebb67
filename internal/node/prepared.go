package node

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/node/prepared"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/view"
	"github.com/demes-chat/demes/internal/wire"
)

// preparer gives package prepared access to the chats. It implements prepared.Chats.
type preparer struct{ *Node }

func (n *Node) openPrepared() (err error) {
	cfg := prepared.Config{
		Store: n.store, Chats: preparer{n}, Self: n.me.Device, IsCopy: n.cfg.Restored, IsBlocked: n.consent.IsBlocked,
		Revoked: n.countRevokedOfOthers, Now: n.now, Log: n.log,
	}
	if n.preparedChats, err = prepared.OpenStock(cfg); err == nil {
		n.preparedJoins, err = prepared.OpenRequests(cfg)
	}
	return err
}

func (s *services) countRevokedOfOthers() (count int) {
	for who := range s.revocations.Devices() {
		if who.Account != s.me.Account {
			count++
		}
	}
	return count
}

// Homes omits a chat with a problem, such as that this device is an old copy.
func (p preparer) Homes() (homes []prepared.Home) {
	for _, r := range p.runners() {
		v := r.feed.Last()
		if v.Request != nil || view.IsTroubled(&v) || !slices.ContainsFunc(v.Members, servers.IsHomeServer) {
			continue
		}
		readers := r.mailReaders()
		home := prepared.Home{Chat: r.id, Others: map[demes.DeviceID]demes.AccountID{}}
		for d, account := range readers {
			isRemoved := slices.ContainsFunc(v.Removing, func(who demes.PersonView) bool { return who.Account == account.String() })
			if account != p.me.Account && !isRemoved {
				home.Others[d] = account
			}
		}
		if len(readers) > 0 && len(readers) <= prepared.MaxDevices+1 {
			homes = append(homes, home)
		}
	}
	return homes
}

func (p preparer) Has(id demes.ChatID) bool {
	return p.runner(id) != nil || p.isDeleted(id) || p.joins.IsJoining(id)
}

func (p preparer) Prepare(isGroup bool) (chat.Founding, error) {
	title := ""
	if isGroup {
		title = chat.UntitledGroup
	}
	return chat.Prepare(p.chatConfig(), p.now(), title, p.me.Name(), randomNonce(), p.addresses())
}

func (p preparer) Ask(link *wire.Link) (letter, secrets []byte, err error) {
	return p.joins.AskInAdvance(link)
}

func (p preparer) Mail(ctx context.Context, id demes.ChatID, do func(*dispatch.Queue)) {
	p.inMailbox(ctx, id, do)
}

// reviewPrepared handles the frames about prepared chats that have arrived, and sends those that are due.
func (cs *chats) reviewPrepared(ctx context.Context) {
	if cs.keeper {
		return
	}
	for _, one := range cs.mailedLists.drain() {
		cs.preparedJoins.Step(one.from, one.body)
	}
	for _, one := range cs.mailedAnswers.drain() {
		cs.preparedChats.Step(one.from, one.body)
	}
	cs.preparedJoins.Review(ctx)
	cs.preparedChats.Review(ctx)
}

// invitePrepared writes the invite with which a person has asked to join a prepared chat, and queues its offer. One use
// is left, so that the invitation can be cancelled.
func (cs *chats) invitePrepared(ctx context.Context, id demes.ChatID, to demes.PersonView, named invites.Guest, guest prepared.Guest) error {
	named.Devices++
	link, err := cs.inviteByName(ctx, id, guest.Secret, named, invites.OfferLifetime)
	if err != nil {
		return err
	}
	return cs.offers.AddPrepared(id, to, link, guest.Requests, guest.IsComplete)
}
