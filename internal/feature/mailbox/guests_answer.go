package mailbox

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// yieldDelay is how long a member leaves a welcome to a connected member whom the joiner names before it. Each
	// welcome is followed by a copy of the history.
	yieldDelay = 5 * time.Second
	// attemptsBeforeWaiting is how many submissions, about three seconds, must leave a request open before the joiner
	// is told whom it waits for.
	attemptsBeforeWaiting = 2
)

// submitJoinRequest hands the chat a join request that arrived through Nostr relays from the device d. It queues the
// response, if one is due, and drops a request that needs nothing more from this device.
func (co *Courier) submitJoinRequest(ctx context.Context, d demes.DeviceID, one *guest) {
	if revoked := one.letter.GetJoin().GetRevocations(); !one.announced && len(revoked) > 0 {
		co.ms.cfg.OnRevocations(d, revoked)
		one.announced = true
	}
	var isDone bool // only the chat's goroutine uses these until the call has returned
	var answer *wire.LetterBody
	if !co.doWithRetry(ctx, func(c *chat.Chat) { answer, isDone = co.answerJoin(c, d, one) }) {
		return
	}
	if isDone {
		delete(co.guests.open, d)
		return
	}
	one.answer = answer
	co.scheduleResubmit(one)
}

// answerJoin lets the chat admit the device d, and returns the letter with the response that this device should post
// now, or nil. isDone means that it never will. It runs in the chat's goroutine, while the courier's waits.
func (co *Courier) answerJoin(c *chat.Chat, d demes.DeviceID, one *guest) (answer *wire.LetterBody, isDone bool) {
	ask, self, believes := one.letter.GetJoin(), co.ms.self(), one.believes()
	join, isOpen := c.Mailbox().JoinBoxes().CheckJoin(d, demes.Hash(one.box), ask)
	if !isOpen {
		return nil, true
	}
	c.Membership().JoinServer().PersistBase(d)
	if co.guests.isAnswered(one, self, true) {
		return nil, true
	}
	reply := c.HandleJoinRequest(c.Facts().Now(), d, "relay", ask)
	if join.Spent && reply.GetState() == wire.JoinAnswer_WAITING {
		reply = &wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(demes.CodeRefused)}
	}
	isBelieved := slices.Contains(believes, self) || len(believes) == 0 && join.OwnInvite
	switch {
	case !isBelieved:
		return nil, isFinal(ask, reply)
	case reply.GetState() == wire.JoinAnswer_WELCOME:
		return co.welcome(c, d, one, reply)
	case co.guests.ownPosts >= maxGuests:
		return nil, false
	case isFinal(ask, reply):
		return encloseResponse(one.letter, reply)
	}
	// A joiner of an earlier release would take WAITING for a refusal.
	isDue := len(believes) > 0 && one.attempts >= attemptsBeforeWaiting && !co.guests.isAnswered(one, self, false)
	if !isDue || reply.GetState() != wire.JoinAnswer_WAITING {
		return nil, false
	}
	return encloseResponse(one.letter, &wire.JoinAnswer{State: wire.JoinAnswer_WAITING, Contacts: voters(c)})
}

// welcome returns the letter with the welcome of the device d, and schedules the history that follows it. It returns
// nil while it yields to another member.
func (co *Courier) welcome(c *chat.Chat, d demes.DeviceID, one *guest, reply *wire.JoinAnswer) (answer *wire.LetterBody, isDone bool) {
	believes := one.believes()
	namedEarlier := believes[:max(0, slices.Index(believes, co.ms.self()))]
	if one.yieldUntil.IsZero() && slices.ContainsFunc(namedEarlier, c.Peers().IsConnected) {
		one.yieldUntil = time.Now().Add(yieldDelay)
	}
	if time.Now().Before(one.yieldUntil) {
		return nil, false
	}
	answer, isDone = encloseResponse(one.letter, reply)
	if answer != nil {
		c.Mailbox().Welcomed(d, one.letter.GetAsk().GetKey(), reply.GetBase().GetState().GetIndex())
	}
	return answer, isDone
}

// isFinal reports whether a response ends a join. A member that is behind may not know the account of a returning
// device yet, so a plain refusal of one does not.
func isFinal(ask *wire.JoinAsk, reply *wire.JoinAnswer) bool {
	if reply.GetState() != wire.JoinAnswer_REFUSED {
		return reply.GetState() == wire.JoinAnswer_WELCOME
	}
	code := demes.Code(reply.GetCode())
	mayBeUnknown := ask.GetReturns() && code == demes.CodeRefused && !reply.GetOut()
	return code != demes.CodeTooMany && !mayBeUnknown
}

// encloseResponse returns the letter that answers a request, with the reply encrypted to the request's key.
// isInvalid means that this key cannot be used.
func encloseResponse(request *wire.LetterBody, reply *wire.JoinAnswer) (answer *wire.LetterBody, isInvalid bool) {
	sealed, err := wire.Enclose(request.GetAsk().GetKey(), reply)
	if err != nil {
		return nil, true
	}
	return &wire.LetterBody{
		Chat: request.GetChat(), Number: request.GetNumber(), More: reply.GetState() == wire.JoinAnswer_WAITING, Enclosures: []*wire.Enclosure{sealed},
	}, false
}

// voters returns the members of the chat's council, with their names.
func voters(c *chat.Chat) (all []*wire.Contact) {
	for _, d := range c.Facts().State().Council {
		all = append(all, &wire.Contact{Device: d[:], Name: c.Roster().Name(d), Votes: true})
	}
	return all
}
