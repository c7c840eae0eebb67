package account

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/journey"
	"github.com/demes-chat/demes/internal/node/ops"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/push/wake"
)

// PeopleConfig holds the dependencies of a People.
type PeopleConfig struct {
	Me        *profile.Profile
	Consent   *profile.Consent
	Verified  *profile.Verified
	Hiding    *journey.Hiding
	Chats     *runner.Set
	Directory *directory.Directory
	Waking    *wake.Service
	ChatOps   *ops.ChatOps
	Joins     func() *join.Joins // returns nil while the node is opening
	Now       func() demes.Now
}

// People blocks and verifies other people, and sets what the user hides from them (spec/members.md#consent).
type People struct {
	cfg PeopleConfig
}

// NewPeople returns a People with the given dependencies.
func NewPeople(cfg PeopleConfig) *People { return &People{cfg: cfg} }

// Blocked lists the people whom the user has blocked.
func (p *People) Blocked(context.Context) []demes.BlockedView { return p.cfg.Consent.Blocked() }

// SetBlocked blocks or unblocks an account, with all its devices.
func (p *People) SetBlocked(ctx context.Context, account demes.AccountID, blocked bool) error {
	if err := p.cfg.Consent.SetBlocked(account, p.cfg.Directory.LastNameOf(account), blocked, p.cfg.Now()); err != nil {
		return err
	}
	p.cfg.Chats.RefreshAll(ctx)
	p.cfg.Joins().PublishOffers(account)
	p.cfg.Waking.Notify() // a blocked person's offer must not wake this browser
	return nil
}

// Privacy returns the user's privacy settings: what is hidden from the members of their chats.
func (p *People) Privacy() demes.Privacy {
	return demes.Privacy{HideTimes: p.cfg.Hiding.IsOn(), HideRead: p.cfg.Consent.HidesRead(), HideLastSeen: p.cfg.Consent.Unseen()%2 == 1}
}

// SetPrivacy updates and persists the user's privacy settings.
func (p *People) SetPrivacy(ctx context.Context, change demes.PrivacyChange) error {
	if change.HideTimes != nil {
		if err := p.cfg.Hiding.Set(*change.HideTimes); err != nil {
			return err
		}
	}
	before := p.cfg.Consent.Version()
	if err := p.cfg.Consent.SetPrivacy(change, p.cfg.Now()); err != nil {
		return err
	}
	if p.cfg.Consent.Version() != before {
		p.cfg.Chats.RefreshAll(ctx)
	}
	return nil
}
