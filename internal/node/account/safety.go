package account

import (
	"context"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/identity"
)

// Safety returns the safety number (key fingerprint) for the user and another member, and whether the user has
// verified it. The caller draws the QR code.
func (p *People) Safety(ctx context.Context, id demes.ChatID, account demes.AccountID) (demes.SafetyView, error) {
	if account == p.cfg.Me.Account {
		return demes.SafetyView{}, ownAccountError()
	}
	v, err := p.cfg.ChatOps.Chat(ctx, id)
	if err != nil {
		return demes.SafetyView{}, err
	}
	name := account.String()
	at := slices.IndexFunc(v.Members, func(m demes.MemberView) bool { return m.Account == name })
	if at < 0 {
		return demes.SafetyView{}, noSuchMemberError()
	}
	if _, err := p.cfg.ChatOps.Chats(ctx); err != nil { // building the views updates the account's devices in n.verified
		return demes.SafetyView{}, err
	}
	verified, changed := p.cfg.Verified.State(name)
	return demes.SafetyView{
		Account: name, Name: v.Members[at].Name, Digits: identity.SafetyOf(p.cfg.Me.Account, account).String(),
		Verified: verified, Changed: changed,
	}, nil
}

// SetVerified persists whether the user has verified an account's safety number. The verification covers the
// devices that the account currently has in any chat.
func (p *People) SetVerified(ctx context.Context, account demes.AccountID, verified bool) error {
	if account == p.cfg.Me.Account {
		return ownAccountError()
	}
	views, err := p.cfg.ChatOps.Chats(ctx)
	if err != nil {
		return err
	}
	name := account.String()
	var shared []string // chats where the account is
	for _, v := range views {
		if slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Account == name }) {
			shared = append(shared, v.ID)
		}
	}
	at := time.UnixMilli(p.cfg.Now().Wall).UTC()
	switch {
	case !verified:
		err = p.cfg.Verified.Unmark(name, at)
	case len(shared) == 0:
		err = noSuchMemberError()
	default:
		err = p.cfg.Verified.Mark(name, views, at)
	}
	if err != nil {
		return err
	}
	return p.republish(ctx, shared)
}

// republish refreshes the given chats in the UI, after the user has verified or unverified a member.
func (p *People) republish(ctx context.Context, chats []string) error {
	for _, r := range p.cfg.Chats.All() {
		if slices.Contains(chats, r.ID.String()) {
			p.cfg.Chats.PublishMembers(ctx, r.ID)
		}
	}
	return ctx.Err()
}

func ownAccountError() error {
	return demes.Problem(demes.CodeBadInput, "This is your own account", "A safety number compares your account with somebody else's.")
}

func noSuchMemberError() error {
	return demes.Problem(demes.CodeUnknownMember, "Nobody of that account is in a chat with you", "Choose one of the chat's members.")
}
