package node

import (
	"context"
	"maps"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/account"
	"github.com/demes-chat/demes/internal/node/admission"
	"github.com/demes-chat/demes/internal/node/devices"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// Limits for devices that are not members yet (spec/members.md#joining).
const (
	// maxJoinRequests limits the requests that are handled concurrently.
	maxJoinRequests = 64
	// longPollTimeout is how long a response is held back in the hope of a final outcome: less than the join
	// protocol's ten-second timeout. With more than maxLongPolls active requests, responses are immediate.
	longPollTimeout = 8 * time.Second
	maxLongPolls    = maxJoinRequests * 3 / 4
	// Each IP address is rate limited to joinsPerSecond with a burst of joinBurst. That is enough for an office that
	// joins together, where each device polls every two seconds.
	joinBurst      = 192
	joinsPerSecond = 4
	// maxRateLimiters limits the addresses whose rate is tracked.
	maxRateLimiters = 256
)

// joinServer rate limits the requests of the join protocol, and passes each to the component that answers its kind. The client
// side is package join.
type joinServer struct {
	chats     *runner.Set
	linker    *devices.Linker
	service   *servers.Service
	door      *admission.Door
	invitee   *admission.Invitee
	ownChats  *account.OwnChats
	vacancies *account.Vacancies
	now       func() demes.Now

	mu       sync.Mutex
	active   int                      // requests that are being handled
	limiters map[string]*rate.Limiter // by address
}

// HandleJoin rate limits one request of the join protocol, dispatches it by kind, and returns the encoded
// response. It may block until a pending join is decided.
func (d *joinServer) HandleJoin(ctx context.Context, from demes.DeviceID, address string, raw []byte) []byte {
	address = sourceIP(address)
	hold, ok := d.acquire(address)
	if !ok {
		return join.Refusal(demes.CodeTooMany)
	}
	defer d.release()
	d.chats.AwaitAll() // a member who connects asks about every chat, which must not start them all at once
	request := &wire.JoinAsk{}
	if len(raw) > wire.MaxJoinAsk || wire.Unmarshal(raw, request) != nil {
		return join.Refusal(demes.CodeRefused)
	}
	if request.GetDevice() != nil {
		return wire.Marshal(d.linker.HandleRequest(ctx, hold, from, address, request.GetDevice()))
	}
	if ask := request.GetServe(); ask != nil {
		return d.service.HandleServe(ctx, hold, from, ask)
	}
	if chats := request.GetHoldings(); len(chats) > 0 {
		return d.service.HandleCheck(ctx, from, chats)
	}
	if ask := request.GetAccountFile(); ask != nil {
		return d.service.HandleAccountFile(ctx, from, ask)
	}
	if link := request.GetOffer(); link != nil {
		return join.AnswerToPrompt(d.invitee.HandleOffer(ctx, from, link, demes.AccountID{}))
	}
	if own := request.GetOwn(); own != nil {
		return join.AnswerToPrompt(d.ownChats.HandleOwnChat(ctx, from, profile.NewReturn(own)))
	}
	if offer := request.GetVacancy(); offer != nil {
		return join.AnswerToPrompt(d.vacancies.HandleVacancy(from, offer))
	}
	if request.GetRequest() == nil && request.GetAdvert() == nil {
		return d.door.AnswerLobbyQuery(ctx, address)
	}
	return d.door.HandleRequest(ctx, hold, from, address, request)
}

// acquire reserves a slot for a join request from an address; ok is false if the concurrency or rate limit is
// exceeded. hold is how long the response may be delayed, and is 0 under load.
func (d *joinServer) acquire(address string) (hold time.Duration, ok bool) {
	now := time.UnixMilli(d.now().Mono)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.active >= maxJoinRequests || !d.allow(address, now) {
		return 0, false
	}
	d.active++
	if d.active > maxLongPolls {
		return 0, true
	}
	return longPollTimeout, true
}

// release frees the request slot that acquire reserved.
func (d *joinServer) release() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.active--
}

// allow reports whether an address is within its rate limit, and if so consumes a token. d.mu must be held.
func (d *joinServer) allow(address string, now time.Time) bool {
	if d.limiters[address] == nil {
		if len(d.limiters) >= maxRateLimiters {
			maps.DeleteFunc(d.limiters, func(_ string, l *rate.Limiter) bool { return l.TokensAt(now) >= joinBurst })
		}
		if len(d.limiters) >= maxRateLimiters {
			return false
		}
		d.limiters[address] = rate.NewLimiter(joinsPerSecond, joinBurst)
	}
	return d.limiters[address].AllowN(now, 1)
}

// sourceIP returns the IP address in a multiaddress, or "relay" if the connection is relayed, because the
// requester's own address is then unknown. Other strings are returned unchanged.
func sourceIP(address string) string {
	if !strings.HasPrefix(address, "/") {
		return address
	}
	parts := strings.Split(address, "/")
	hasIP := len(parts) >= 3 && (parts[1] == "ip4" || parts[1] == "ip6")
	if strings.Contains(address, "/p2p-circuit") || !hasIP {
		return "relay"
	}
	return parts[2]
}
