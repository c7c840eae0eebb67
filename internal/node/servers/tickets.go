package servers

import (
	"context"
	"crypto/hmac"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/wire"
)

// A ticket is the server's record of a chat, under its own MAC. Members store it, so a server that is restored from a
// backup gets its later decisions back (spec/server.md#checking-a-server).

// rejoinTTL is for how long the server tries to join a forgotten chat after a device has named it.
const rejoinTTL = 10 * time.Minute

// visitor is a device that checks the server.
type visitor struct {
	device   demes.DeviceID
	account  demes.AccountID // zero unless it is in one of the server's chats
	chats    []demes.ChatID
	isAtHome bool
}

// HandleCheck returns the encoded answer to a device that asks whether this server holds its chats. The server joins
// those again that it has forgotten.
func (s *Service) HandleCheck(ctx context.Context, from demes.DeviceID, asked []*wire.Holding) []byte {
	switch {
	case s.cfg.Web == nil || len(asked) > wire.MaxHoldings:
		return join.Refusal(demes.CodeRefused)
	case s.cfg.Joins() == nil:
		return join.Refusal(demes.CodeTooMany)
	}
	v := visitor{device: from}
	v.chats, v.account = s.kept.ChatsOf(ctx, from)
	v.isAtHome = slices.ContainsFunc(v.chats, s.admissions.IsHome)
	answer := &wire.JoinAnswer{State: wire.JoinAnswer_WELCOME}
	if len(v.chats) > 0 {
		answer.Shelf = s.shelf.Stamps(v.account)
	}
	for _, one := range asked {
		answer.Holdings = append(answer.Holdings, &wire.Holding{Chat: one.GetChat(), Ticket: s.check(ctx, v, one)})
	}
	return wire.Marshal(answer)
}

// check returns a chat's ticket, or nil unless the chat is dropped, or held with the visitor in it.
func (s *Service) check(ctx context.Context, v visitor, asked *wire.Holding) *wire.Ticket {
	id, shown := demes.ChatID(wire.HashOf(asked.GetChat())), asked.GetTicket()
	isAuthentic := slices.Equal(shown.GetChat(), id[:]) && hmac.Equal(shown.GetMac(), wire.TicketMAC(s.cfg.Me.Key, shown))
	if !isAuthentic {
		shown = nil
	}
	before := s.admissions.record(id)
	if err := s.admissions.recall(ctx, v, asked, shown); err != nil {
		s.cfg.Log.Warn("a chat that this server has forgotten is not taken again", "chat", id.Short(), "err", err)
	}
	current := s.admissions.record(id)
	isDropped := current.GetStanding() == wire.Ticket_DROPPED
	if current.GetStanding() != before.GetStanding() && s.kept.Serves(id) {
		s.cfg.Chats.WakeAll() // the chat sends new offers
	}
	if !isDropped && !slices.Contains(v.chats, id) {
		return nil
	}
	current.Mac = wire.TicketMAC(s.cfg.Me.Key, current)
	return current
}

// AdmitLink records that the operator gives this server a chat's link. It refuses that of a dropped chat, because a
// service may be given the same link at each start.
func (s *Service) AdmitLink(text string) error {
	link, err := wire.GetLink(text)
	if s.cfg.Web == nil || err != nil {
		return nil //nolint:nilerr // the join reports a bad link
	}
	id := demes.ChatID(wire.HashOf(link.GetChat()))
	if s.admissions.IsDropped(id) {
		return demes.Problem(demes.CodeNotAllowed, "This server has dropped that chat", "Give an admin of that chat a link from: demes node setup-link")
	}
	return s.admissions.recordLink(id)
}

// record returns a chat's ticket without its MAC. It is meaningful only for a chat that the server knows.
func (a *Admissions) record(id demes.ChatID) *wire.Ticket {
	state := a.state.Load()
	decided := state.Decided[id.String()]
	v := &wire.Ticket{Chat: id[:], Standing: wire.Ticket_HOME, DecidedMs: decided.At}
	if one, isBrought := state.Brought[id.String()]; isBrought {
		v.Standing, v.By, v.Tag = wire.Ticket_BROUGHT, one.By, one.Tag
	}
	if decided.IsDropped {
		v.Standing = wire.Ticket_DROPPED
	}
	return v
}

// recall adopts an authentic ticket, unless the operator has decided since. Without one, a visitor of a home chat
// brings the chat. If the server lacks the chat, recall starts the join before it unlocks: bring deletes the record of a
// chat without one, which would then count as a home chat.
func (a *Admissions) recall(ctx context.Context, v visitor, asked *wire.Holding, shown *wire.Ticket) error {
	id := demes.ChatID(wire.HashOf(asked.GetChat()))
	a.mu.Lock()
	defer a.mu.Unlock()
	decided, isStored := a.state.Load().Decided[id.String()], a.keeper.Has(id)
	isNewer := shown.GetDecidedMs() > decided.At
	if !isNewer && (isStored || decided.IsDropped) {
		return nil
	}
	next := a.edit()
	var isAdmitted bool
	switch {
	case shown != nil && shown.GetDecidedMs() >= decided.At:
		isAdmitted = a.adopt(ctx, next, id, shown)
	case v.isAtHome && decided.At == 0:
		isAdmitted = a.bring(ctx, next, id, brought{By: v.account.String(), Tag: asked.GetTag()}) == ""
	}
	if !isAdmitted {
		return nil
	}
	if err := a.commit(next); err != nil || a.IsDropped(id) || a.keeper.Serves(id) {
		return err
	}
	// Members welcome a keeper that their log lists without an invite. So the secret only has to be the same for each request.
	link := &wire.Link{
		Chat: id[:], Account: asked.GetAccount(), Secret: id[:16], ServerTag: asked.GetTag(), NotAfterMs: a.now().Wall + rejoinTTL.Milliseconds(),
	}
	return a.keeper.Join(ctx, v.device, link)
}

// adopt makes a ticket the record of its chat in a state. It returns false if the chat may not be brought.
func (a *Admissions) adopt(ctx context.Context, next *admitted, id demes.ChatID, v *wire.Ticket) bool {
	one := brought{By: v.GetBy(), Tag: v.GetTag()}
	switch {
	case v.GetStanding() != wire.Ticket_BROUGHT:
		delete(next.Brought, id.String())
	case one.By == "": // a former home chat counts against nobody's limit
		next.Brought[id.String()] = one
	case a.bring(ctx, next, id, one) != "":
		return false
	}
	if v.GetDecidedMs() != 0 {
		next.Decided[id.String()] = decision{At: v.GetDecidedMs(), IsDropped: v.GetStanding() == wire.Ticket_DROPPED}
	}
	return true
}
