package node

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/pace"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// valueOffers is the profile's value with the offers that are still open.
	valueOffers = "offers"
	// maxOffers bounds these: a chat cannot have more open invites either.
	maxOffers = 256
	// offerFor is how long an offer waits for a person who is offline.
	offerFor = 90 * 24 * time.Hour
	// offerEvery is the pause between two looks at who is online.
	offerEvery = 2 * time.Second
	// offerAgain is when a device that took an offer, but is not in the chat yet, gets it
	// again.
	offerAgain = time.Minute
	// MaxBrought bounds the chats that this device shares with somebody who brings it into
	// another one: nobody can fill the list with chats.
	MaxBrought = 32
)

// offer is an invite for somebody whom this device knows from another chat.
type offer struct {
	Chat    string `json:"chat"`
	Account string `json:"account"`
	Name    string `json:"name"`
	Link    string `json:"link"`
	History bool   `json:"history,omitempty"` // the link shares the history
}

// offers brings people into chats without a link that they have to paste
// (docs/protocol.md#offers). An offer waits until one of the person's devices is online.
type offers struct {
	chats  *chats
	cancel context.CancelFunc
	done   chan struct{}

	// Only the goroutine uses these.
	sent  map[string]int64          // Mono ms when an offer was taken
	own   []demes.DeviceID          // this user's devices
	told  map[demes.DeviceID]uint64 // the version of the blocks and requests that each of these has
	views uint64                    // how many views had been built when own was read from them

	mu    sync.Mutex
	open  []offer
	joins *join.Joins // nil: the node is still opening
}

// openOffers loads the offers of a profile.
func openOffers(cs *chats) (*offers, error) {
	o := &offers{chats: cs, done: make(chan struct{}), sent: map[string]int64{}, told: map[demes.DeviceID]uint64{}}
	raw, err := cs.store.Value(valueOffers)
	if err == nil && len(raw) > 0 {
		err = json.Unmarshal(raw, &o.open)
	}
	return o, err
}

// start begins to send offers, and to take those of others.
func (o *offers) start(joins *join.Joins) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.joins = joins
	ctx, cancel := context.WithCancel(context.Background())
	o.cancel = cancel
	go o.run(ctx)
}

// close returns when no offer is sent any more.
func (o *offers) close() {
	o.cancel()
	<-o.done
}

func (o *offers) run(ctx context.Context) {
	defer close(o.done)
	look := time.NewTimer(pace.Until(offerEvery))
	defer look.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-look.C:
			o.look(ctx)
			o.chats.purgeParted() // on this timer, so that an idle node wakes up no more often
			look.Reset(pace.Until(offerEvery))
		}
	}
}

// all returns the open offers.
func (o *offers) all() []offer {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.open)
}

// of returns the people who have an offer for a chat.
func (o *offers) of(chat demes.ChatID) (out []demes.PersonView) {
	for _, one := range o.all() {
		if one.Chat == chat.String() {
			out = append(out, demes.PersonView{Account: one.Account, Name: one.Name})
		}
	}
	return out
}

// update stores what change makes of the open offers.
func (o *offers) update(change func([]offer) []offer) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	next := change(slices.Clone(o.open))
	if len(next) > maxOffers {
		return demes.Problem(demes.CodeTooMany, "Too many people have not answered yet", "Wait until some of them have come online.")
	}
	raw, err := json.Marshal(next)
	if err == nil {
		err = o.chats.store.SetValue(valueOffers, raw)
	}
	if err != nil {
		return fmt.Errorf("store offers: %w", err)
	}
	o.open = next
	return nil
}

// look sends the offers whose people are online, and closes those that are over.
func (o *offers) look(ctx context.Context) {
	for _, one := range o.all() {
		id, _ := demes.ParseChatID(one.Chat) // a wrong one has no runner
		r := o.chats.runner(id)
		if r != nil && !one.isOver(r.feed.Last(), o.chats.now()) && o.pursue(ctx, r, one) {
			continue
		}
		err := o.update(func(all []offer) []offer {
			return slices.DeleteFunc(all, func(other offer) bool { return other == one })
		})
		if err != nil {
			o.chats.log.Warn("an offer stays open", "err", err)
			return
		}
		delete(o.sent, one.Link)
		if r != nil {
			r.showMembers(ctx)
		}
	}
	o.offerPlaces(ctx)
	for _, r := range o.chats.runners() {
		o.callFollowers(ctx, r)
	}
	if own := o.tellConsent(ctx, o.ownOnline()); len(own) > 0 {
		for _, r := range o.chats.runners() {
			o.share(ctx, r, own)
		}
	}
}

// isOver reports whether the person is in the chat, or cannot come in with this offer.
func (one offer) isOver(v demes.ChatView, now demes.Now) bool {
	link, err := wire.GetLink(one.Link)
	return err != nil || now.Wall > link.GetNotAfterMs() || v.Phase == demes.PhaseLeft || v.Phase == demes.PhaseRemoved ||
		slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Account == one.Account })
}

// pursue sends an offer, or gives it a new link if a removal has cancelled its own. It reports
// whether the offer stays open.
func (o *offers) pursue(ctx context.Context, r *runner, one offer) bool {
	key, _ := inviteKey(one.Link)                   // isOver has read it
	account, _ := demes.ParseAccountID(one.Account) // this device wrote it
	if o.chats.consent.IsBlocked(account) {
		return false
	}
	type fate struct{ cancelled, renews bool }
	is, err := ask(ctx, r, nil, func(c *chat.Chat) (fate, error) {
		why := c.Membership.Cancelled(key)
		return fate{why != nil, why.GetRemoval() && !c.WasRemoved(account) && c.State.MayInvite(c.Self)}, nil
	})
	switch {
	case err != nil:
		return true
	case !is.cancelled:
		return !o.isRefused(ctx, one)
	case is.renews:
		if err := o.renew(ctx, r.id, one); err != nil {
			o.chats.log.Warn("an offer has no new link yet", "err", err)
		}
	}
	return is.renews
}

// renew replaces the link of an offer by one that ends at the same time.
func (o *offers) renew(ctx context.Context, id demes.ChatID, one offer) error {
	old, _ := wire.GetLink(one.Link) // isOver has read it
	left := time.Duration(old.GetNotAfterMs()-o.chats.now().Wall) * time.Millisecond
	link, _, err := calls{o.chats}.Invite(ctx, id, 1, min(left, offerFor), one.History)
	if err != nil {
		return err
	}
	delete(o.sent, one.Link)
	return o.update(func(all []offer) []offer {
		if at := slices.Index(all, one); at >= 0 {
			all[at].Link = link
		}
		return all
	})
}

// isRefused sends an offer to a device of the person that is online, and reports whether it
// turns the offer down.
func (o *offers) isRefused(ctx context.Context, one offer) bool {
	if at, sent := o.sent[one.Link]; sent && o.chats.now().Mono-at < offerAgain.Milliseconds() {
		return false
	}
	link, _ := wire.GetLink(one.Link) // isOver has read it
	ask := wire.Marshal(&wire.JoinAsk{Offer: link})
	for _, device := range o.chats.online(one.Account) {
		raw, _, err := o.chats.transport.Join(ctx, wire.Target{Device: device[:]}, ask)
		answer := &wire.JoinAnswer{}
		if err != nil || wire.Unmarshal(raw, answer) != nil || answer.GetCode() == string(demes.CodeTooMany) {
			continue // the next look asks again
		}
		if answer.GetState() == wire.JoinAnswer_REFUSED {
			return true
		}
		o.sent[one.Link] = o.chats.now().Mono
		break // this one tells the person's other devices
	}
	return false
}

// ready returns what joins chats; nil while the node is opening.
func (o *offers) ready() *join.Joins {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.joins
}

// take joins the chat that a member of another chat brings this device into. Somebody who has
// left or deleted a chat does not come back by an offer.
func (o *offers) take(ctx context.Context, from demes.DeviceID, link *wire.Link) []byte {
	shared, account := 0, ""
	o.chats.with(func(m demes.MemberView) {
		if m.Device == from.String() {
			shared, account = shared+1, m.Account
		}
	})
	id := demes.ChatID(wire.HashOf(link.GetChat()))
	r := o.chats.runner(id)
	by := demes.AccountID(wire.HashOf(link.GetAccount()))
	if shared == 0 || shared >= MaxBrought || account != by.String() || o.chats.consent.IsBlocked(by) ||
		r != nil && r.feed.Last().Phase != demes.PhaseLive || o.chats.isDeleted(id) {
		return refused(demes.CodeRefused)
	}
	joins := o.ready()
	if joins == nil || o.noteRequest(id, by, joins) != nil || joins.Take(ctx, link) != nil {
		return refused(demes.CodeTooMany)
	}
	return wire.Marshal(&wire.JoinAnswer{State: wire.JoinAnswer_WAITING})
}
