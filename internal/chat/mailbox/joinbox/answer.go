package joinbox

import (
	"bytes"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/mailbox/inventory"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// yieldDelay is how long a member leaves a welcome to a connected member whom the joiner names before it, in ms. Each
	// welcome is followed by a copy of the history.
	yieldDelay = 5_000
	// partialWelcomeDelay is how long after a request a member whose log begins after the joiner's addition leaves the
	// welcome to those who were there, in ms.
	partialWelcomeDelay = 3 * 24 * 3_600_000
	// attemptsBeforeWaiting is how many submissions, about three seconds, must leave a request open before the joiner
	// is told whom it waits for.
	attemptsBeforeWaiting = 2
)

// answer lets the chat admit a guest, and posts the response that is due from this device. isDone means that none
// ever will be.
func (b *Boxes) answer(one *Guest) (isDone bool) {
	d, ask, self, believes := one.Device, one.Letter.GetJoin(), b.facts.Self(), b.believedBy(one)
	responders := append(slices.Clone(believes), self)
	join, isOpen := b.CheckJoin(d, one.Box, ask)
	if !isOpen {
		return true
	}
	b.membership.JoinServer().PersistBase(d)
	if !b.retainIfServed(one, join) || b.hasFinalResponse(one, responders) {
		return true
	}
	if b.namesNoMember(one, believes) {
		return b.adviseNewLink(one, believes)
	}
	reply := b.decide(d, ask, join)
	if reply.GetState() == wire.JoinAnswer_REFUSED && b.owner.MayBeBehind() {
		return false // a guest who is refused gives up, although it may be a member
	}
	if reply.GetState() == wire.JoinAnswer_WAITING {
		b.retain(d, one.Letter, join)
	} else if reply.GetState() == wire.JoinAnswer_REFUSED && !b.facts.State().IsMember(d) {
		b.Forget(d)
	}
	isBelieved := slices.Contains(believes, self) || len(believes) == 0 && join.OwnInvite
	// The devices that a guest believes may be lost: a chat that has continued without one retains it as a member.
	believesOnlyDevices := len(believes) > 0 && len(one.Letter.GetBelievesAccounts()) == 0 && !ask.GetReturns()
	isOrphaned := believesOnlyDevices && !slices.ContainsFunc(believes, b.peers.IsConnected)
	switch {
	case !isBelieved && isFinal(ask, reply) && isOrphaned:
		return b.adviseNewLink(one, believes)
	case !isBelieved:
		return isFinal(ask, reply)
	case reply.GetState() == wire.JoinAnswer_WELCOME:
		return b.welcome(one, believes, reply)
	case b.guests.ownPosts >= maxGuests:
		return false
	case isFinal(ask, reply):
		return b.post(one, reply) == 0
	}
	isDue := one.attempts >= attemptsBeforeWaiting && b.guests.AnsweredUntil(one, responders, false) == 0
	if !isDue || reply.GetState() != wire.JoinAnswer_WAITING {
		return false
	}
	return b.post(one, &wire.JoinAnswer{State: wire.JoinAnswer_WAITING, Contacts: b.voters(), OwnVoters: reply.GetOwnVoters(), NeedsOwn: reply.GetNeedsOwn()}) == 0
}

// believedBy returns the devices whose response a joiner accepts: those that it names, and then the other members'
// devices of the accounts that it names.
func (b *Boxes) believedBy(one *Guest) (all []demes.DeviceID) {
	for _, raw := range one.Letter.GetBelieves() {
		all = append(all, wire.Device(raw))
	}
	accounts := map[demes.AccountID]bool{}
	for _, raw := range one.Letter.GetBelievesAccounts() {
		accounts[demes.AccountID(wire.HashOf(raw))] = true
	}
	members := b.facts.State().Members
	for _, d := range demes.SortedDevices(members) {
		who := wire.AccountDevice{Account: members[d].Account, Device: d}
		isFurther := accounts[who.Account] && d != one.Device && !slices.Contains(all, d)
		if isFurther && !b.roster.HasRevoked(who) {
			all = append(all, d)
		}
	}
	return all
}

// retainIfServed stores the request of a member. It deletes that of one who is no longer served, and then returns
// false if it is out.
func (b *Boxes) retainIfServed(one *Guest, join MailedJoin) bool {
	d := one.Device
	if b.owner.MayServe(d) {
		b.retain(d, one.Letter, join)
	} else if b.facts.State().Members[d] != nil && b.RequestedAt(d) != 0 {
		b.Forget(d)
		return !b.roster.IsOut(d) // a farewell may be from an earlier membership
	}
	return true
}

// hasFinalResponse reports whether the relays hold a welcome or a refusal that needs no new copy. Only the response to a
// stored request is an obligation.
func (b *Boxes) hasFinalResponse(one *Guest, responders []demes.DeviceID) bool {
	until, since := b.guests.AnsweredUntil(one, responders, true), b.RequestedAt(one.Device)
	if since == 0 {
		return until != 0
	}
	key := inventory.Key{Kind: inventory.Welcome, Reader: one.Device}
	o := b.owed.Find(key)
	if o == nil || o.Version != one.Letter.GetNumber() {
		o = b.owed.Put(inventory.Obligation{Key: key, Version: one.Letter.GetNumber(), Ends: timing.Wall(since + session.ServiceTimeout)})
	}
	if b.isLeftBehind(o) {
		return false
	}
	if until > o.HeldUntil {
		o.Hold(until)
		b.owner.Persist()
	}
	return !b.owed.IsDue(o)
}

// isLeftBehind reports whether this device has posted a welcome before the mailbox moved, for a guest whose offer now
// names only the new relays. The guest of a link keeps reading the old ones.
func (b *Boxes) isLeftBehind(welcome *inventory.Obligation) bool {
	member, relays := b.facts.State().Members[welcome.Reader], b.relaysVersion()
	isOffered := member != nil && member.IsRequested()
	return isOffered && len(welcome.Detail) > 0 && !bytes.Equal(welcome.Detail, relays[:])
}

// recordRelays persists the relays that a posted response was meant for.
func (b *Boxes) recordRelays(guest demes.DeviceID, relays demes.Hash) {
	if o := b.owed.Find(inventory.Key{Kind: inventory.Welcome, Reader: guest}); o != nil {
		o.Detail = relays[:]
		b.owner.Persist()
	}
}

// decide returns the chat's reply to a valid request.
func (b *Boxes) decide(d demes.DeviceID, ask *wire.JoinAsk, join MailedJoin) *wire.JoinAnswer {
	if join.Late || join.Former && join.Spent {
		return b.refusal(join)
	}
	reply := b.owner.HandleJoin(d, ask)
	switch {
	case reply.GetState() != wire.JoinAnswer_WAITING:
	case join.Spent:
		return b.refusal(join)
	default:
		b.Accept(d, join)
	}
	return reply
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

// orphanedHint returns the response that advises a guest to ask for a new link.
func orphanedHint() *wire.JoinAnswer {
	return &wire.JoinAnswer{State: wire.JoinAnswer_WAITING, Code: string(demes.CodeUnknownMember)}
}

// adviseNewLink posts orphanedHint, unless a member has done so.
func (b *Boxes) adviseNewLink(one *Guest, believes []demes.DeviceID) (isDone bool) {
	unnamed := slices.DeleteFunc(demes.SortedDevices(b.facts.State().Members), func(d demes.DeviceID) bool { return slices.Contains(believes, d) })
	isAdvised := b.guests.AnsweredUntil(one, append(unnamed, b.facts.Self()), false) != 0
	return isAdvised || b.guests.ownPosts >= maxGuests || b.post(one, orphanedHint()) == 0
}

// welcome posts a welcome, and schedules the history that follows it, unless it yields to another member.
func (b *Boxes) welcome(one *Guest, believes []demes.DeviceID, reply *wire.JoinAnswer) (isDone bool) {
	namedEarlier := believes[:max(0, slices.Index(believes, b.facts.Self()))]
	if one.yieldUntil == 0 && slices.ContainsFunc(namedEarlier, b.peers.IsConnected) {
		one.yieldUntil = b.now() + yieldDelay
	}
	if b.now() < one.yieldUntil || b.yieldsToOlder(one, believes) {
		return false
	}
	size := b.post(one, reply)
	if size > 0 {
		b.owner.Welcomed(one.Device, one.Letter.GetAsk(), reply.GetBase().GetState().GetIndex(), size)
	}
	return size == 0
}

// yieldsToOlder reports whether this device joined too late to give a guest a base without a gap and with its MLS
// welcome, and a member whom it believes may still do so.
func (b *Boxes) yieldsToOlder(one *Guest, believes []demes.DeviceID) bool {
	members := b.facts.State().Members
	joiner := members[one.Device]
	wasThere := func(other demes.DeviceID) bool {
		return !b.roster.IsOut(other) && members[other].SinceIndex < joiner.SinceIndex
	}
	age := b.facts.Now().Wall - int64(one.Letter.GetNumber())
	isRecent := max(age, -age) < partialWelcomeDelay
	isPartial := joiner.LastSeq == 0 && !wasThere(b.facts.Self())
	return isRecent && isPartial && slices.ContainsFunc(believes, wasThere)
}

// post queues a response, and returns its size. That is 0 if the request's key cannot be used.
func (b *Boxes) post(one *Guest, reply *wire.JoinAnswer) (size int) {
	if me := b.facts.State().Members[b.facts.Self()]; me != nil && len(one.Letter.GetBelievesAccounts()) > 0 {
		reply.Cert = me.Cert
	}
	response, isSealed := one.Seal(b.facts.Config().Key, reply)
	if !isSealed {
		return 0
	}
	relays := b.relaysVersion()
	one.isPosting = b.owner.Post(one.Device, one.Box, response, func() {
		b.recordRelays(one.Device, relays)
		b.Step(response.Label, one.Box, timing.Wall(b.facts.Now().Wall))
	})
	return len(response.Whole)
}

// voters returns the members of the chat's council, with their names.
func (b *Boxes) voters() (all []*wire.Contact) {
	for _, d := range b.hosts.Deciders() {
		if b.facts.State().IsMember(d) {
			all = append(all, &wire.Contact{Device: d[:], Name: b.roster.Name(d), Votes: true})
		}
	}
	return all
}
