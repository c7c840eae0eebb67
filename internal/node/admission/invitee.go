package admission

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/rounds"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// InviteeConfig holds the dependencies of an Invitee.
type InviteeConfig struct {
	Me        *profile.Profile
	IsKeeper  bool
	Consent   *profile.Consent
	Chats     *runner.Set
	Directory *directory.Directory
	Joins     func() *join.Joins // returns nil while the node is opening
	Now       func() demes.Now
	Log       *slog.Logger
}

// Invitee handles the invitations by name that this device gets.
type Invitee struct {
	cfg    InviteeConfig
	mailed rounds.Queue[mailedOffer]
}

// NewInvitee returns an Invitee with the given dependencies.
func NewInvitee(cfg InviteeConfig) *Invitee { return &Invitee{cfg: cfg} }

// mailedOffer is an offer that has come in a letter.
type mailedOffer struct {
	link   *wire.Link
	leaver demes.AccountID // its sender, if that has left the accepted chat in which it came
}

// HandleOffer starts joining a chat to which a member of another shared chat has invited the user. It refuses if the
// inviter is blocked or a stranger, or if the user has left or deleted the offered chat. See mailedOffer for leaver.
func (iv *Invitee) HandleOffer(ctx context.Context, from demes.DeviceID, link *wire.Link, leaver demes.AccountID) error {
	id := demes.ChatID(wire.HashOf(link.GetChat()))
	r := iv.cfg.Chats.Runner(id)
	by := demes.AccountID(wire.HashOf(link.GetAccount()))
	shared := 0
	for _, m := range iv.cfg.Directory.SharedDevices(by) {
		if m.Device == from {
			shared++
		}
	}
	isKnown := shared > 0 && iv.cfg.Directory.MayBringChats(by) || leaver == by && by != demes.AccountID{}
	mayOffer := isKnown && shared < join.MaxBrought && !iv.cfg.Consent.IsBlocked(by)
	wasLeft := r != nil && !r.Summary().IsLive() || iv.cfg.Chats.IsDeleted(id)
	if !mayOffer || wasLeft || iv.cfg.IsKeeper {
		return join.ErrPromptRefused
	}
	joins := iv.cfg.Joins()
	if joins == nil {
		return join.ErrPromptTooEarly
	}
	if err := iv.recordChatRequest(id, by, joins); err != nil {
		return err
	}
	return joins.AcceptOffer(ctx, link)
}

// QueueOffer queues an offer that a letter of c has brought.
func (iv *Invitee) QueueOffer(c *chat.Chat, from demes.DeviceID, link *wire.Link) {
	offer := mailedOffer{link: link}
	if roster := c.Roster(); roster.HasLeftFreely(from) && !iv.cfg.Consent.IsRequest(c.Facts().ChatID()) {
		offer.leaver = roster.PersonOf(from)
	}
	iv.mailed.Add(from, offer, join.MaxBrought)
}

// AcceptMailedOffers starts joining each chat whose invitation arrived through a store-and-forward relay server.
// No response is sent: the inviter sees only the resulting join request, if any.
func (iv *Invitee) AcceptMailedOffers(ctx context.Context) (isDone bool) {
	return iv.mailed.Handle(iv.cfg.Log, func(from demes.DeviceID, offer mailedOffer) error {
		return iv.HandleOffer(ctx, from, offer.link, offer.leaver)
	})
}

// recordChatRequest records that the given account is adding the user to a chat, so that the chat awaits the
// user's acceptance. It does nothing if the account is the user's own, or if this device already has the chat or
// is joining it.
func (iv *Invitee) recordChatRequest(id demes.ChatID, by demes.AccountID, joins *join.Joins) error {
	if by == iv.cfg.Me.Account || iv.cfg.Chats.Runner(id) != nil || joins.IsJoining(id) {
		return nil
	}
	person := demes.PersonView{Account: by.String(), Name: cmp.Or(iv.cfg.Directory.NameOf(by), by.String()[:8])}
	if err := iv.cfg.Consent.Request(id, person, iv.cfg.Now()); err != nil {
		return fmt.Errorf("note a request: %w", err)
	}
	return nil
}
