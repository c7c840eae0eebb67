package servers

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/node/ops"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/wire"
)

// Inviter makes and cancels invite links; see admission.Inviter.
type Inviter interface {
	Invites(ctx context.Context, id demes.ChatID) ([]demes.OpenInviteView, error)
	InviteID(link string) string
	InviteKeeper(ctx context.Context, id demes.ChatID) (link string, expires time.Time, err error)
	CancelUnused(ctx context.Context, id demes.ChatID, link string)
}

// Network is the part of the transport that this package uses.
type Network interface {
	Join(ctx context.Context, contact wire.Target, ask []byte) (answer []byte, from demes.DeviceID, err error)
	Expect(ctx context.Context, invite ed25519.PublicKey)
	Addresses() []string
}

// MemberChatsConfig holds the dependencies of a MemberChats.
type MemberChatsConfig struct {
	Chats   *runner.Set
	Network Network
	Mail    *courier.Mailboxes
	ChatOps *ops.ChatOps
	Inviter Inviter
}

// MemberChats gives a member's requests to servers access to the chats. It implements Chats.
type MemberChats struct {
	cfg MemberChatsConfig
}

// NewMemberChats returns a MemberChats with the given dependencies.
func NewMemberChats(cfg MemberChatsConfig) *MemberChats { return &MemberChats{cfg: cfg} }

func (mc *MemberChats) Summaries() (all []*summary.Chat) {
	for _, r := range mc.cfg.Chats.All() {
		if s := r.Summary(); s.IsIn() && !s.IsRequest {
			all = append(all, s)
		}
	}
	return all
}

func (mc *MemberChats) Summary(ctx context.Context, id demes.ChatID) (*summary.Chat, error) {
	s, err := mc.cfg.Chats.Read(ctx, id, func(_ *runner.Runner, c *chat.Chat) (*summary.Chat, error) { return c.Summary(), nil })
	return cmp.Or(s, &summary.Chat{ID: id}), err
}

func (mc *MemberChats) Title(id demes.ChatID) string {
	if r := mc.cfg.Chats.Lookup(id); r != nil {
		return r.Feed.Last().Title
	}
	return ""
}

func (mc *MemberChats) CheckMayChoose(ctx context.Context, id demes.ChatID) error {
	_, err := mc.cfg.Chats.Read(ctx, id, func(_ *runner.Runner, c *chat.Chat) (bool, error) { return true, c.Mailbox().Boxes().CheckSetRelays() })
	return err
}

func (mc *MemberChats) KeeperLink(ctx context.Context, id demes.ChatID, old string) (string, error) {
	open, err := mc.cfg.Inviter.Invites(ctx, id)
	if err != nil {
		return "", err
	}
	if old != "" && slices.ContainsFunc(open, func(i demes.OpenInviteView) bool { return i.ID == mc.cfg.Inviter.InviteID(old) }) {
		return old, nil
	}
	link, _, err := mc.cfg.Inviter.InviteKeeper(ctx, id)
	return link, err
}

func (mc *MemberChats) Use(ctx context.Context, id demes.ChatID, keeper demes.DeviceID, takesApp bool) error {
	if takesApp {
		_, err := mc.cfg.Mail.Operations().UseServer(ctx, id, keeper, true)
		return err
	}
	return mc.cfg.Mail.Operations().UseServerMailbox(ctx, id, keeper)
}

func (mc *MemberChats) Locate(ctx context.Context, id demes.ChatID, keeper demes.DeviceID) (string, []string, error) {
	type location struct {
		tag       string
		addresses []string
	}
	found, err := mc.cfg.Chats.Read(ctx, id, func(_ *runner.Runner, c *chat.Chat) (location, error) {
		state := c.Facts().State()
		found := location{tag: wire.ServerTag(state.Group.ID())}
		if k := state.Keepers[keeper]; k != nil {
			found.addresses = slices.Clone(k.Addresses)
		}
		return found, nil
	})
	return found.tag, found.addresses, err
}

func (mc *MemberChats) Ask(ctx context.Context, to wire.Target, request []byte) ([]byte, error) {
	answer, _, err := mc.cfg.Network.Join(ctx, to, request)
	return answer, err
}

func (mc *MemberChats) RemoveMember(ctx context.Context, id demes.ChatID, device demes.DeviceID) error {
	return mc.cfg.ChatOps.RemoveMember(ctx, id, device)
}

func (mc *MemberChats) CancelUnused(ctx context.Context, id demes.ChatID, link string) {
	mc.cfg.Inviter.CancelUnused(ctx, id, link)
}

func (mc *MemberChats) Show(ctx context.Context, id demes.ChatID) {
	mc.cfg.Chats.PublishMembers(ctx, id)
}
