package mailbox

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/joinbox"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// yieldDelay is how long a member leaves a welcome to a connected member whom the joiner names before it. Each
	// welcome is followed by a copy of the history.
	yieldDelay = 5 * time.Second
	// partialWelcomeDelay is how long after a request a member whose log begins after the joiner's addition leaves the
	// welcome to those who were there.
	partialWelcomeDelay = 3 * 24 * time.Hour
	// attemptsBeforeWaiting is how many submissions, about three seconds, must leave a request open before the joiner
	// is told whom it waits for.
	attemptsBeforeWaiting = 2
)

// submitJoinRequests runs first, and then hands the chat the given join requests, all in one turn: so one commit takes
// them all. It queues the responses that are due, and drops the requests that need nothing more from this device. It
// returns false if ctx is canceled first.
func (co *Courier) submitJoinRequests(ctx context.Context, devices []demes.DeviceID, first func(*chat.Chat)) bool {
	open := co.guests.open
	for _, d := range devices {
		if revoked := open[d].letter.GetJoin().GetRevocations(); !open[d].announced && len(revoked) > 0 {
			co.ms.cfg.OnRevocations(d, revoked)
			open[d].announced = true
		}
	}
	type result struct {
		answer   *wire.LetterBody
		isDone   bool
		isMember bool
	}
	results := map[demes.DeviceID]result{} // only the chat's goroutine uses it until the call has returned
	submit := func(c *chat.Chat) {
		first(c)
		if !c.Mailbox().IsRead() {
			return
		}
		for _, d := range devices {
			// A device that may be an old copy decides nothing. It still welcomes a member, who may have to confirm it.
			if !c.Facts().Checked() && !c.Facts().State().IsMember(d) {
				continue
			}
			answer, isDone := co.answerJoin(c, d, open[d])
			results[d] = result{answer, isDone, c.Facts().State().IsMember(d)}
		}
	}
	if !co.doWithRetry(ctx, submit) {
		return false
	}
	for _, d := range devices {
		r := results[d]
		switch {
		case !r.isDone:
			open[d].answer = r.answer
			co.scheduleResubmit(open[d])
		case r.isMember || open[d].fallback == nil:
			delete(open, d)
		default:
			open[d] = open[d].fallback
			open[d].attempts, open[d].retryAt = 0, time.Time{}
			co.signal()
		}
	}
	return true
}

// decide returns the chat's reply to a valid request.
func decide(c *chat.Chat, d demes.DeviceID, ask *wire.JoinAsk, join joinbox.MailedJoin) *wire.JoinAnswer {
	refusal := &wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(demes.CodeRefused)}
	if join.Late || join.Former && join.Spent {
		return refusal
	}
	reply := c.HandleMailedJoin(d, ask)
	switch {
	case reply.GetState() != wire.JoinAnswer_WAITING:
	case join.Spent:
		return refusal
	default:
		c.Mailbox().JoinBoxes().Accept(d, join)
	}
	return reply
}

// answerJoin lets the chat admit the device d, and returns the letter with the response that this device should post
// now, or nil. isDone means that it never will. It runs in the chat's goroutine, while the courier's waits.
func (co *Courier) answerJoin(c *chat.Chat, d demes.DeviceID, one *guest) (answer *wire.LetterBody, isDone bool) {
	ask, self, believes := one.letter.GetJoin(), co.ms.self(), one.believes(c, d)
	responders := append(slices.Clone(believes), self)
	join, isOpen := c.Mailbox().JoinBoxes().CheckJoin(d, demes.Hash(one.box), ask)
	if !isOpen {
		return nil, true
	}
	c.Membership().JoinServer().PersistBase(d)
	if !retainIfAdmitted(c, d, one, join) {
		return nil, true
	}
	boxes := c.Mailbox().JoinBoxes()
	if boxes.RequestedAt(d) != 0 {
		co.guests.expireResponses(one, responders)
	}
	if co.guests.isAnswered(one, responders, true) {
		return nil, true
	}
	reply := decide(c, d, ask, join)
	if reply.GetState() == wire.JoinAnswer_WAITING {
		boxes.Retain(d, one.letter, join)
	} else if reply.GetState() == wire.JoinAnswer_REFUSED && !c.Facts().State().IsMember(d) {
		boxes.Forget(d)
	}
	isBelieved := slices.Contains(believes, self) || len(believes) == 0 && join.OwnInvite
	switch {
	case !isBelieved && isFinal(ask, reply) && isOrphaned(c, ask, believes):
		return co.adviseNewLink(c, one, believes)
	case !isBelieved:
		return nil, isFinal(ask, reply)
	case reply.GetState() == wire.JoinAnswer_WELCOME:
		return co.welcome(c, d, one, reply)
	case co.guests.ownPosts >= maxGuests:
		return nil, false
	case isFinal(ask, reply):
		return encloseAsMember(c, one.letter, reply)
	}
	// A joiner of an earlier release would take WAITING for a refusal.
	isDue := len(believes) > 0 && one.attempts >= attemptsBeforeWaiting && !co.guests.isAnswered(one, responders, false)
	if !isDue || reply.GetState() != wire.JoinAnswer_WAITING {
		return nil, false
	}
	return encloseAsMember(c, one.letter, &wire.JoinAnswer{
		State: wire.JoinAnswer_WAITING, Contacts: voters(c), OwnVoters: reply.GetOwnVoters(), NeedsOwn: reply.GetNeedsOwn(),
	})
}

// isOrphaned reports whether a guest believes only devices that are offline. They may be lost: a chat that has
// continued without a device retains it as a member.
func isOrphaned(c *chat.Chat, ask *wire.JoinAsk, believes []demes.DeviceID) bool {
	return !ask.GetReturns() && len(believes) > 0 && !slices.ContainsFunc(believes, c.Peers().IsConnected)
}

// orphanedHint returns the response that advises a guest to ask for a new link.
func orphanedHint() *wire.JoinAnswer {
	return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING, Code: string(demes.CodeUnknownMember)}
}

// adviseNewLink returns the letter with orphanedHint, unless a member has posted it already.
func (co *Courier) adviseNewLink(c *chat.Chat, one *guest, believes []demes.DeviceID) (answer *wire.LetterBody, isDone bool) {
	unnamed := slices.DeleteFunc(demes.SortedDevices(c.Facts().State().Members), func(d demes.DeviceID) bool { return slices.Contains(believes, d) })
	if co.guests.ownPosts >= maxGuests || co.guests.isAnswered(one, append(unnamed, co.ms.self()), false) {
		return nil, true
	}
	return encloseResponse(one.letter, orphanedHint())
}

// welcome returns the letter with the welcome of the device d, and schedules the history that follows it. It returns
// nil while it yields to another member.
func (co *Courier) welcome(c *chat.Chat, d demes.DeviceID, one *guest, reply *wire.JoinAnswer) (answer *wire.LetterBody, isDone bool) {
	believes := one.believes(c, d)
	namedEarlier := believes[:max(0, slices.Index(believes, co.ms.self()))]
	if one.yieldUntil.IsZero() && slices.ContainsFunc(namedEarlier, c.Peers().IsConnected) {
		one.yieldUntil = time.Now().Add(yieldDelay)
	}
	if time.Now().Before(one.yieldUntil) || yieldsToOlder(c, d, one) {
		return nil, false
	}
	answer, isDone = encloseAsMember(c, one.letter, reply)
	if answer != nil {
		c.Mailbox().Welcomed(d, one.letter.GetAsk(), reply.GetBase().GetState().GetIndex(), len(answer.GetEnclosures()[0].GetSealed()))
	}
	return answer, isDone
}

// yieldsToOlder reports whether this device joined too late to give d a base without a gap and with its MLS welcome,
// and a member whom d believes may still do so.
func yieldsToOlder(c *chat.Chat, d demes.DeviceID, one *guest) bool {
	members := c.Facts().State().Members
	joiner := members[d]
	wasThere := func(other demes.DeviceID) bool {
		return !c.Roster().IsOut(other) && members[other].SinceIndex < joiner.SinceIndex
	}
	age := time.Since(time.UnixMilli(int64(one.letter.GetNumber())))
	isRecent := age.Abs() < partialWelcomeDelay
	isPartial := joiner.LastSeq == 0 && !wasThere(c.Facts().Self())
	return isRecent && isPartial && slices.ContainsFunc(one.believes(c, d), wasThere)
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

// encloseAsMember is like encloseResponse, and adds this device's certificate if the joiner believes accounts.
func encloseAsMember(c *chat.Chat, request *wire.LetterBody, reply *wire.JoinAnswer) (answer *wire.LetterBody, isInvalid bool) {
	me := c.Facts().State().Members[c.Facts().Self()]
	if me != nil && len(request.GetBelievesAccounts()) > 0 {
		reply.Cert = me.Cert
	}
	return encloseResponse(request, reply)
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
	for _, d := range c.Hosts().Deciders() {
		if c.Facts().State().IsMember(d) {
			all = append(all, &wire.Contact{Device: d[:], Name: c.Roster().Name(d), Votes: true})
		}
	}
	return all
}
