package node

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/devices"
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

// joinServer handles join requests from devices that are not members yet. The client side is package join.
type joinServer struct {
	chats     *chats
	announcer *announcer
	linker    *devices.Linker

	mu       sync.Mutex
	active   int                      // requests that are being handled
	limiters map[string]*rate.Limiter // by address
}

// refusal returns an encoded response that rejects a join request with the given code. Callers use one code for an
// unknown chat, a bad invite and a chat that admits nobody, so that strangers cannot tell these cases apart.
func refusal(code demes.Code) []byte {
	return wire.Marshal(&wire.JoinAnswer{State: wire.JoinAnswer_REFUSED, Code: string(code)})
}

// The errors of a prompt to join a chat.
var (
	errPromptRefused  = errors.New("the prompt is refused")
	errPromptTooEarly = errors.New("this device cannot join a further chat now")
)

// answerToPrompt encodes the outcome of a prompt to join a chat. Only errPromptRefused is final.
func answerToPrompt(err error) []byte {
	switch {
	case err == nil:
		return wire.Marshal(&wire.JoinAnswer{State: wire.JoinAnswer_WAITING})
	case errors.Is(err, errPromptRefused):
		return refusal(demes.CodeRefused)
	}
	return refusal(demes.CodeTooMany)
}

// HandleJoin rate limits one request of the join protocol, dispatches it by kind, and returns the encoded
// response. It may block until a pending join is decided.
func (d *joinServer) HandleJoin(ctx context.Context, from demes.DeviceID, address string, raw []byte) []byte {
	address = sourceIP(address)
	hold, ok := d.acquire(address)
	if !ok {
		return refusal(demes.CodeTooMany)
	}
	defer d.release()
	d.chats.awaitAll() // a member who connects asks about every chat, which must not start them all at once
	request := &wire.JoinAsk{}
	if len(raw) > wire.MaxJoinAsk || wire.Unmarshal(raw, request) != nil {
		return refusal(demes.CodeRefused)
	}
	if request.GetDevice() != nil {
		return wire.Marshal(d.linker.HandleRequest(ctx, hold, from, address, request.GetDevice()))
	}
	if ask := request.GetServe(); ask != nil {
		return d.announcer.handleServe(ctx, hold, from, ask)
	}
	if ask := request.GetAccountFile(); ask != nil {
		return d.chats.handleAccountFile(ctx, from, ask)
	}
	if link := request.GetOffer(); link != nil {
		return answerToPrompt(d.announcer.handleOffer(ctx, from, link, demes.AccountID{}))
	}
	if own := request.GetOwn(); own != nil {
		return answerToPrompt(d.announcer.handleOwnChat(ctx, from, profile.NewReturn(own)))
	}
	if place := request.GetPlace(); place != nil {
		return answerToPrompt(d.announcer.handleVacancy(from, place))
	}
	if request.GetRequest() == nil && request.GetCard() == nil {
		return d.chats.answerLobbyQuery(ctx, address)
	}
	body := &wire.JoinBody{}
	if wire.Unmarshal(request.GetRequest().GetBody(), body) != nil {
		return refusal(demes.CodeRefused)
	}
	id := body.GetChat()
	if request.GetRequest() == nil {
		id = request.GetCard().GetChat()
	}
	r := d.chats.runner(demes.ChatID(wire.HashOf(id)))
	if r == nil {
		return refusal(demes.CodeRefused)
	}
	d.chats.deviceUpdates.HandleJoinRevocations(from, request.GetRevocations())
	if hold == 0 || request.GetCard() != nil { // a delayed card (log position) would be stale
		answer, _ := r.answerJoin(ctx, from, address, request)
		return answer
	}
	return r.longPollJoin(ctx, from, address, request)
}

// answerLobbyQuery tells a device without an invite which chat it may ask to join, and returns the encoded
// response. The response reveals no member except this device.
func (cs *chats) answerLobbyQuery(ctx context.Context, address string) []byte {
	r := cs.chatForUninvited()
	// A chat that has already started is revealed only to the local network, and without its title.
	if r == nil || r.knocks.Load() == knocksLive && !wire.IsLocal(address) {
		return refusal(demes.CodeRefused)
	}
	answer, err := submitToRunner(ctx, r, nil, func(c *chat.Chat) (*wire.JoinAnswer, error) {
		named := &wire.JoinAnswer{State: wire.JoinAnswer_KNOCKING, Chat: r.id[:], Device: cs.me.Device[:], Suite: uint32(c.Facts().State().Suite)}
		if c.Facts().Phase() == demes.PhaseLobby { // not the title that is shown, which may name the members
			named.Title = cmp.Or(c.Views().Provisional().Title, c.Facts().State().Title)
		}
		return named, nil
	})
	if err != nil {
		return refusal(demes.CodeRefused)
	}
	return wire.Marshal(answer)
}

// longPollJoin returns the encoded response to a join request, waiting up to longPollTimeout for the request to be
// decided. It checks again whenever the chat's membership changes. On timeout, it returns the latest "still
// waiting" response.
func (r *runner) longPollJoin(ctx context.Context, from demes.DeviceID, address string, request *wire.JoinAsk) []byte {
	ctx, cancel := context.WithTimeout(ctx, longPollTimeout)
	defer cancel()
	for {
		changed := r.watchMembers()
		answer, final := r.answerJoin(ctx, from, address, request)
		if final {
			return answer
		}
		for waits := true; waits; {
			select {
			case <-changed:
			case <-r.done:
				return answer
			case <-ctx.Done():
				return answer
			}
			changed = r.watchMembers()
			waits, _ = submitToRunner(ctx, r, nil, func(c *chat.Chat) (bool, error) { return c.Membership().IsAdmitted(from), nil })
		}
	}
}

// answerJoin passes a join request to the chat and returns the encoded response. final is false while the joining
// device still awaits a decision.
func (r *runner) answerJoin(ctx context.Context, from demes.DeviceID, address string, request *wire.JoinAsk) (answer []byte, final bool) {
	var state wire.JoinAnswer_State // only the chat's goroutine writes it
	var raw []byte
	answer, err := submitToRunner(context.WithoutCancel(ctx), r, func(c *chat.Chat, now demes.Now) error {
		reply := c.HandleJoinRequest(now, from, address, request)
		r.addReferrals(c, from, request, reply)
		state, raw = reply.GetState(), wire.Marshal(reply) // the chat may change the reply's base later
		return nil
	}, func(*chat.Chat) ([]byte, error) { return raw, nil })
	if isUnknownChat(err) {
		return refusal(demes.CodeRefused), true
	}
	if err != nil { // such as a full disk, which does not invalidate the invite: the guest retries
		return refusal(demes.CodeTooMany), true
	}
	return answer, state != wire.JoinAnswer_WAITING && state != wire.JoinAnswer_KNOCKING
}

// acquire reserves a slot for a join request from an address; ok is false if the concurrency or rate limit is
// exceeded. hold is how long the response may be delayed, and is 0 under load.
func (d *joinServer) acquire(address string) (hold time.Duration, ok bool) {
	now := time.UnixMilli(d.chats.now().Mono)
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
