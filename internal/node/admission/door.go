package admission

import (
	"cmp"
	"context"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/devices"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/ops"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// DoorConfig holds the dependencies of a Door.
type DoorConfig struct {
	Me            *profile.Profile
	Store         journal.Store
	Chats         *runner.Set
	ChatOps       *ops.ChatOps
	Inviter       *Inviter
	DeviceUpdates *devices.Syncer
}

// Door answers the join requests of devices that are not members yet.
type Door struct {
	cfg DoorConfig
}

// NewDoor returns a Door with the given dependencies.
func NewDoor(cfg DoorConfig) *Door { return &Door{cfg: cfg} }

// AnswerLobbyQuery tells a device without an invite which chat it may ask to join, and returns the encoded
// response. The response reveals no member except this device.
func (dr *Door) AnswerLobbyQuery(ctx context.Context, address string) []byte {
	r := dr.chatForUninvited()
	// A chat that has already started is revealed only to the local network, and without its title.
	if r == nil || knocksOf(r) == knocksLive && !wire.IsLocal(address) {
		return join.Refusal(demes.CodeRefused)
	}
	answer, err := r.Query(ctx, nil, func(c *chat.Chat) (*wire.JoinAnswer, error) {
		named := &wire.JoinAnswer{State: wire.JoinAnswer_KNOCKING, Chat: r.ID[:], Device: dr.cfg.Me.Device[:], Suite: uint32(c.Facts().State().Suite)}
		if c.Facts().Phase() == demes.PhaseLobby { // not the title that is shown, which may name the members
			named.Title = cmp.Or(c.Views().Provisional().Title, c.Facts().State().Title)
		}
		return named, nil
	})
	if err != nil {
		return join.Refusal(demes.CodeRefused)
	}
	return wire.Marshal(answer)
}

// HandleRequest returns the encoded response to a request that names a chat. hold is how long that may be delayed.
func (dr *Door) HandleRequest(ctx context.Context, hold time.Duration, from demes.DeviceID, address string, request *wire.JoinAsk) []byte {
	body := &wire.JoinBody{}
	if wire.Unmarshal(request.GetRequest().GetBody(), body) != nil {
		return join.Refusal(demes.CodeRefused)
	}
	id := body.GetChat()
	if request.GetRequest() == nil {
		id = request.GetAdvert().GetChat()
	}
	r := dr.cfg.Chats.Runner(demes.ChatID(wire.HashOf(id)))
	if r == nil {
		return join.Refusal(demes.CodeRefused)
	}
	dr.cfg.DeviceUpdates.HandleJoinRevocations(from, request.GetRevocations())
	if hold == 0 || request.GetAdvert() != nil { // a delayed advert (log position) would be stale
		answer, _ := dr.answerJoin(ctx, r, from, address, request)
		return answer
	}
	return dr.longPollJoin(ctx, hold, r, from, address, request)
}

// longPollJoin returns the encoded response to a join request, waiting up to hold for the request to be
// decided. It checks again whenever the chat's membership changes. On timeout, it returns the latest "still
// waiting" response.
func (dr *Door) longPollJoin(ctx context.Context, hold time.Duration, r *runner.Runner, from demes.DeviceID, address string, request *wire.JoinAsk) []byte {
	ctx, cancel := context.WithTimeout(ctx, hold)
	defer cancel()
	for {
		changed := r.WatchMembers()
		answer, final := dr.answerJoin(ctx, r, from, address, request)
		if final {
			return answer
		}
		for waits := true; waits; {
			select {
			case <-changed:
			case <-r.Done():
				return answer
			case <-ctx.Done():
				return answer
			}
			changed = r.WatchMembers()
			waits, _ = r.Query(ctx, nil, func(c *chat.Chat) (bool, error) { return c.Membership().IsAdmitted(from), nil })
		}
	}
}

// answerJoin passes a join request to the chat and returns the encoded response. final is false while the joining
// device still awaits a decision.
func (dr *Door) answerJoin(ctx context.Context, r *runner.Runner, from demes.DeviceID, address string, request *wire.JoinAsk) (answer []byte, final bool) {
	var state wire.JoinAnswer_State // only the chat's goroutine writes it
	var raw []byte
	answer, err := r.Query(context.WithoutCancel(ctx), func(c *chat.Chat, now demes.Now) error {
		reply := c.HandleJoinRequest(now, from, address, request)
		dr.cfg.Inviter.addReferrals(c, from, request, reply)
		state, raw = reply.GetState(), wire.Marshal(reply) // the chat may change the reply's base later
		return nil
	}, func(*chat.Chat) ([]byte, error) { return raw, nil })
	if runner.IsUnknownChat(err) {
		return join.Refusal(demes.CodeRefused), true
	}
	if err != nil { // such as a full disk, which does not invalidate the invite: the guest retries
		return join.Refusal(demes.CodeTooMany), true
	}
	return answer, state != wire.JoinAnswer_WAITING && state != wire.JoinAnswer_KNOCKING
}
