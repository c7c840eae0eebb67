package mailbox

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/feature/mailbox/nostr"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/wire"
)

const (
	// maxGuests bounds, for one chat, both the open join requests from relays and the responses other than welcomes
	// that are posted.
	maxGuests = 256
	// maxRequestsPerGuest bounds the open requests of one device, each of which is for another link.
	maxRequestsPerGuest = 8
	// maxResponses bounds the remembered responses of other devices. Beyond it, a request may be answered twice.
	maxResponses = 8 * maxGuests
	// postRetryDelay is the delay before a join request or response that no relay has accepted is posted again.
	postRetryDelay = 5 * time.Second
	// maxResubmits limits how often an open request is retried while the chat's state stays the same. The retries take
	// about four minutes, after which they no longer wake a sleeping device.
	maxResubmits = 8
	// requestsTimeout is how long a chat that has read its letters waits for the join requests.
	requestsTimeout = time.Second
)

// resubmitBackoff spaces the retries of an open request. The chat may drop a request, or postpone it for a reason
// that passes without a new entry, because it expects joiners to repeat theirs.
var resubmitBackoff = timing.Backoff[time.Duration]{Min: time.Second, Max: 2 * time.Minute}

// guests holds the join requests that guests and further devices of members have posted to Nostr relays.
type guests struct {
	open         map[demes.DeviceID]*guest // the newest of each device
	responses    map[response]heldResponse
	reopenedAt   time.Time         // when the stored requests were last added to open
	ownPosts     int               // how many of the responses are this device's
	submittedAt  membershipVersion // the version at which the requests were last submitted to the chat
	readingSince time.Time         // since when the chat waits for the requests; zero: it does not
	failed       bool              // no relay has accepted the last response
	waiting      atomic.Bool       // a response is not posted yet
}

// response identifies a response that the relays hold.
type response struct {
	key   demes.Hash // of the key in the request
	from  demes.DeviceID
	final bool // a welcome or a refusal
}

// heldResponse describes the newest copy of a response.
type heldResponse struct {
	covers   uint64 // the number of the newest request that it answers
	postedAt time.Time
}

type guest struct {
	letter     *wire.LetterBody
	box        nostr.Secret
	announced  bool             // the node has been given the revocations in the request
	attempts   int              // submissions to the chat since its state last changed
	retryAt    time.Time        // of the next submission
	yieldUntil time.Time        // until then, another member that is online may welcome the device
	answer     *wire.LetterBody // the response that waits to be posted, or nil
	fallback   *guest           // the request to try if this one ends without a membership, or nil
}

// isDue reports whether the request should be submitted to the chat now.
func (one *guest) isDue() bool {
	return one.answer == nil && one.attempts <= maxResubmits && !time.Now().Before(one.retryAt)
}

// believes returns the devices whose response the joiner accepts: those that it names, and then the other members'
// devices of the accounts that it names. A joiner of an earlier release names none.
func (one *guest) believes(c *chat.Chat, joiner demes.DeviceID) (all []demes.DeviceID) {
	for _, raw := range one.letter.GetBelieves() {
		all = append(all, wire.Device(raw))
	}
	accounts := map[demes.AccountID]bool{}
	for _, raw := range one.letter.GetBelievesAccounts() {
		accounts[demes.AccountID(wire.HashOf(raw))] = true
	}
	members := c.Facts().State().Members
	for _, d := range demes.SortedDevices(members) {
		who := wire.AccountDevice{Account: members[d].Account, Device: d}
		isFurther := accounts[who.Account] && d != joiner && !slices.Contains(all, d)
		if isFurther && !c.Roster().HasRevoked(who) {
			all = append(all, d)
		}
	}
	return all
}

// handleLetter records a join request, or a response to one, that was read from a Nostr relay. Requests are stored
// to be answered later.
func (g *guests) handleLetter(l nostr.Letter, id demes.ChatID, self demes.DeviceID) {
	body, from, err := wire.OpenLetter(l.Body, id)
	if err != nil {
		return
	}
	if g.open == nil {
		g.open = map[demes.DeviceID]*guest{}
	}
	isRequest := body.GetJoin() != nil && hasReplyKey(body) && len(l.Body) <= wire.MaxJoinAsk
	hasRoom := g.open[from] != nil || len(g.open) < maxGuests
	switch {
	case !isRequest:
		g.recordResponse(body, from, from == self, l.WrittenAt())
	case from != self && hasRoom:
		g.open[from] = withRequest(g.open[from], &guest{letter: body, box: l.Secret})
	}
}

// withRequest adds a request to those of a device, and returns the newest. A device repeats its request for each link
// that it has opened, so the newest may be that of a dead link. Its fallbacks are the newest of each other box.
func withRequest(newest, added *guest) *guest {
	all := []*guest{added}
	for one := newest; one != nil; one = one.fallback {
		switch {
		case one.box != added.box:
			all = append(all, one)
		case one.letter.GetNumber() >= added.letter.GetNumber():
			return newest
		}
	}
	slices.SortStableFunc(all, func(a, b *guest) int { return cmp.Compare(a.letter.GetNumber(), b.letter.GetNumber()) })
	var head *guest
	for _, one := range all[max(0, len(all)-maxRequestsPerGuest):] {
		one.fallback = head
		head = one
	}
	return head
}

// hasReplyKey reports whether a letter has a key to which a response can be encrypted.
func hasReplyKey(body *wire.LetterBody) bool {
	return len(body.GetAsk().GetKey()) == wire.EnvelopeKeyBytes
}

// recordResponse records that the relays hold a letter with a response. A response of an earlier release has no
// number, and covers all requests with its key.
func (g *guests) recordResponse(body *wire.LetterBody, from demes.DeviceID, own bool, postedAt time.Time) {
	if len(body.GetEnclosures()) == 0 || !own && len(g.responses) >= maxResponses {
		return
	}
	if g.responses == nil {
		g.responses = map[response]heldResponse{}
	}
	r, covers := response{wire.HashOf(body.GetEnclosures()[0].GetKeyHash()), from, !body.GetMore()}, body.GetNumber()
	if covers == 0 {
		covers = math.MaxUint64
	}
	held, exists := g.responses[r]
	if own && !exists {
		g.ownPosts++
	}
	posted := max(held.postedAt.UnixMilli(), min(postedAt.UnixMilli(), time.Now().UnixMilli()))
	g.responses[r] = heldResponse{max(held.covers, covers), time.UnixMilli(posted)}
}

// isAnswered reports whether the relays hold a response to the request, from one of the given devices. final selects
// between final responses and those that tell the joiner to wait.
func (g *guests) isAnswered(one *guest, by []demes.DeviceID, final bool) bool {
	key := demes.Sum(one.letter.GetAsk().GetKey())
	return slices.ContainsFunc(by, func(from demes.DeviceID) bool {
		held, exists := g.responses[response{key, from, final}]
		return exists && held.covers >= one.letter.GetNumber()
	})
}

// self returns the id of this device.
func (ms *Mailboxes) self() demes.DeviceID {
	return demes.DeviceID(ms.cfg.Key.Public().(ed25519.PublicKey))
}

// readJoinRequests reads the join requests that were posted to Nostr relays. It reports whether all have arrived, and
// otherwise whether more are about to.
func (co *Courier) readJoinRequests() (caughtUp, isReading bool) {
	if co.invites == nil {
		co.guests.open = nil
		return false, false
	}
	batch := co.invites.mail.Drain()
	for _, l := range batch.Letters {
		co.guests.handleLetter(l, co.id, co.ms.self())
	}
	return batch.CaughtUp, !batch.CaughtUp && slices.ContainsFunc(co.invites.mail.States(), isReadable)
}

func isReadable(s nostr.RelayState) bool { return s.State == nostr.Ready }

// awaitsRequests reports whether the chat has to wait for join requests that are being read. Anybody with a link can
// fill their box, so the wait ends after requestsTimeout.
func (co *Courier) awaitsRequests(isReading bool) bool {
	g := &co.guests
	if !isReading {
		g.readingSince = time.Time{}
		return false
	}
	if g.readingSince.IsZero() {
		g.readingSince = time.Now()
		time.AfterFunc(requestsTimeout, co.signal)
	}
	return time.Since(g.readingSince) < requestsTimeout
}

// due returns the devices whose requests should be submitted, oldest first: after each change of the chat's state,
// and in between with backoff.
func (g *guests) due(members membershipVersion) (devices []demes.DeviceID) {
	for _, d := range demes.SortedDevices(g.open) {
		one := g.open[d]
		if members != g.submittedAt {
			one.attempts, one.retryAt = 0, time.Time{}
		}
		if one.isDue() {
			devices = append(devices, d)
		}
	}
	slices.SortStableFunc(devices, func(a, b demes.DeviceID) int {
		return cmp.Compare(g.open[a].letter.GetNumber(), g.open[b].letter.GetNumber())
	})
	g.submittedAt = members
	return devices
}

// reportRead tells the chat whether its boxes are read, and submits the open join requests. The chat makes a commit
// as soon as it may post, so it learns of both at once.
func (co *Courier) reportRead(ctx context.Context, status readStatus) {
	g, s := &co.guests, co.snapshot()
	caughtUp, isReading := co.readJoinRequests()
	awaitsRequests := status.read && status != co.reported && co.awaitsRequests(isReading)
	isNews := status != co.reported && s.plan.Version == status.version && !awaitsRequests
	if isNews {
		g.submittedAt = membershipVersion{} // the chat may have ignored the last submission
	}
	var due []demes.DeviceID
	if caughtUp && status.read && s.plan.Version == status.version {
		co.reopenRequests(ctx)
		due = g.due(s.members)
	}
	report := func(c *chat.Chat) {
		if isNews {
			co.reportTime(c)
			c.Mailbox().SetRead(status.version, status.read)
		}
	}
	if isNews || len(due) > 0 {
		if co.submitJoinRequests(ctx, due, report) && isNews {
			co.reported = status
		}
	}
	waiting := false
	for _, one := range g.open {
		waiting = waiting || one.answer != nil
	}
	g.waiting.Store(waiting)
}

// scheduleResubmit counts a submission of a join request, and wakes the courier when the next one is due.
func (co *Courier) scheduleResubmit(one *guest) {
	delay := resubmitBackoff.Delay(one.attempts)
	one.attempts++
	one.retryAt = time.Now().Add(delay)
	if one.attempts <= maxResubmits {
		time.AfterFunc(delay, co.signal)
	}
}

// hasResponse reports whether a response to a join request waits to be posted.
func (g *guests) hasResponse() bool {
	for _, one := range g.open {
		if one.answer != nil {
			return true
		}
	}
	return false
}

// postJoinResponse starts posting one queued response to a join request, in the background. It reports whether a
// post was started.
func (co *Courier) postJoinResponse(ctx context.Context) bool {
	// After a failed post, waiting chat messages go first, so that they are not starved.
	if co.guests.failed && co.snapshot().due {
		co.guests.failed = false
		return false
	}
	for _, one := range co.guests.open {
		if one.answer == nil {
			continue
		}
		box, raw := co.invites.mail, wire.SealLetter(co.ms.cfg.Key, one.answer)
		co.inBackground(func() func() {
			if box.Ready(ctx) == nil && box.Post(ctx, one.box, raw) == nil {
				return func() {
					co.guests.recordResponse(one.answer, co.ms.self(), true, time.Now())
					one.answer = nil
				}
			}
			timing.Sleep(ctx, postRetryDelay)
			return func() { co.guests.failed = true }
		})
		return true
	}
	return false
}
