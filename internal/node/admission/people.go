package admission

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/ops"
	"github.com/demes-chat/demes/internal/node/rounds"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/node/servers"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/profile"
)

// FounderConfig holds the dependencies of a Founder.
type FounderConfig struct {
	Me             *profile.Profile
	Consent        *profile.Consent
	Store          journal.Store
	Chats          *runner.Set
	Directory      *directory.Directory
	Rounds         *rounds.Rounds
	ChatOps        *ops.ChatOps
	MessageOps     *ops.MessageOps
	Inviter        *Inviter
	Offerer        *Offerer
	Relays         *RelayChooser
	Invitee        *Invitee
	Prekeys        *Prekeys
	Offers         *invites.Offers
	ServerRequests *servers.Requests
	Joins          func() *join.Joins // returns nil while the node is opening
	ChatConfig     func() session.Config
	Now            func() demes.Now
	Log            *slog.Logger
}

// Founder founds chats with people whom the user knows from other chats, and adds such people.
type Founder struct {
	cfg       FounderConfig
	foundings foundings
}

// OpenFounder loads the plans that were interrupted.
func OpenFounder(cfg FounderConfig) (*Founder, error) {
	f := &Founder{cfg: cfg}
	return f, f.foundings.load(f.cfg.Store)
}

// Part returns the part that has a chat's invitations sent without delay, and notices its stranded guests.
func (f *Founder) Part(r *runner.Runner) runner.Part { return &founderPart{cfg: &f.cfg, r: r} }

type founderPart struct {
	runner.NoPart
	cfg              *FounderConfig
	r                *runner.Runner
	hasStrandedGuest atomic.Bool
}

// Applied starts a round if the user has written in a chat whose offers may wait for that.
func (p *founderPart) Applied(c *chat.Chat, _ demes.Now, hasChanges bool) {
	isMessage := func(item journal.OutboxItem) bool { return item.Kind == demes.KindMessage }
	hasWritten := hasChanges && slices.ContainsFunc(c.Outbox().Unsigned(), isMessage)
	if hasWritten && p.cfg.Offers.ProgressOf(p.r.ID).IsPosting {
		p.cfg.Rounds.Request()
	}
}

func (p *founderPart) Summarized(c *chat.Chat) {
	isMember := p.r.Summary().IsLive() && !c.Facts().IsKeeper()
	p.hasStrandedGuest.Store(isMember && len(strandedGuests(c)) > 0)
}

// Message starts a conversation: it creates a chat and invites people whom the user knows from other chats. With
// an empty title, the chat is named after its members, and an existing untitled chat with the same people is
// reused. It fails while this device is still joining a private chat that the only person has offered.
func (f *Founder) Message(ctx context.Context, title string, people []demes.AccountID) (demes.ChatView, error) {
	return f.StartWith(ctx, title, people, true)
}

// StartWith is Message. Without withServer, a new chat does not get the user's home server.
func (f *Founder) StartWith(ctx context.Context, title string, people []demes.AccountID, withServer bool) (demes.ChatView, error) {
	if title == "" && len(people) == 1 {
		if err := f.awaitOfferedChat(ctx, people[0]); err != nil {
			return demes.ChatView{}, err
		}
	}
	return f.openChatWith(ctx, title, people, withServer)
}

const (
	// offeredChatTimeout is how long Message waits to be let into a chat whose founder is connected.
	offeredChatTimeout = 5 * time.Second
	offeredChatPoll    = 50 * time.Millisecond
)

// awaitOfferedChat returns a user-facing error if the only private chat with an account is one that this device is
// still joining. While the account is connected, it first waits for that join.
func (f *Founder) awaitOfferedChat(ctx context.Context, with demes.AccountID) error {
	f.cfg.Invitee.AcceptMailedOffers(context.WithoutCancel(ctx)) // one may have been read a moment ago
	ctx, cancel := context.WithTimeout(ctx, offeredChatTimeout)
	defer cancel()
	isTheirs := func(j demes.JoinView) bool { return j.PrivateWith.Account == with.String() }
	for slices.ContainsFunc(f.cfg.Joins().OfferedChats(), isTheirs) && f.untitledChatWith([]demes.AccountID{with}) == nil {
		if len(f.cfg.Directory.OnlineDevicesOf(with)) == 0 || !timing.Sleep(ctx, offeredChatPoll) {
			return demes.Problem(demes.CodeWrongPhase, "This person has already begun a chat with you",
				"It is in your list of chats. You can write there after they have opened DeMes again.")
		}
	}
	return nil
}

// openChatWith returns the untitled chat with these people if title is empty and there is one, and otherwise founds a
// chat and invites them.
func (f *Founder) openChatWith(ctx context.Context, title string, people []demes.AccountID, withServer bool) (demes.ChatView, error) {
	if title == "" {
		if r := f.untitledChatWith(people); r != nil {
			return f.cfg.ChatOps.Chat(ctx, r.ID)
		}
	}
	if err := f.checkCanInviteAll(people); err != nil {
		return demes.ChatView{}, err
	}
	return f.foundByPlan(ctx, &founding{Title: title, People: people, WithServer: withServer})
}

// untitledChatWith returns the untitled chat of the user and exactly these people, or nil if there is none. If they
// have begun several at once, it returns the one whose id is first as text, so that all of them go on in the same.
func (f *Founder) untitledChatWith(people []demes.AccountID) *runner.Runner {
	byID := func(a, b *runner.Runner) int { return strings.Compare(a.ID.String(), b.ID.String()) }
	for _, r := range slices.SortedFunc(slices.Values(f.cfg.Chats.All()), byID) {
		s := r.Summary()
		if s.Title != "" || !s.IsLive() {
			continue
		}
		there := map[string]bool{}
		for _, m := range s.Members {
			if !m.IsKeeper {
				there[m.Account.String()] = true
			}
		}
		for _, p := range r.Feed.Last().Invited {
			there[p.Account] = true
		}
		missing := func(p demes.AccountID) bool { return !there[p.String()] }
		if len(there) == len(people)+1 && !slices.ContainsFunc(people, missing) {
			return r
		}
	}
	return nil
}

// checkCanInviteAll returns a user-facing error unless all these people could join a new chat without an invite link.
func (f *Founder) checkCanInviteAll(people []demes.AccountID) error {
	for _, account := range people {
		if err := f.checkCanInviteDirectly(account); err != nil {
			return err
		}
		if f.cfg.Relays.usesOnlyBrowsers(account) && len(f.cfg.Directory.CarriersTo(account)) == 0 {
			return errNeedsMailbox
		}
	}
	return nil
}

// checkCanInviteDirectly returns a user-facing error unless the user may add an account to a chat without an
// invite link. The account must belong to another person, share a chat with the user, and not be blocked.
func (f *Founder) checkCanInviteDirectly(account demes.AccountID) error {
	if account != f.cfg.Me.Account && f.cfg.Directory.NameOf(account) != "" {
		return f.checkUnblocked(account)
	}
	return demes.Problem(demes.CodeUnknownMember, "You share no chat with this person", "Send them an invite link instead.")
}

// AddPeople invites people whom the user knows from other chats. They join as soon as they are online. They read
// from now on, or everything if the chat's history is on.
func (f *Founder) AddPeople(ctx context.Context, id demes.ChatID, people []demes.AccountID) error {
	if err := f.cfg.ChatOps.AcceptByManaging(ctx, id); err != nil {
		return err
	}
	return f.addPeople(ctx, id, people, 0)
}

// addPeople is AddPeople with the Guest.AddedAt of all. Those of a new chat are admitted by their prekeys, if any.
func (f *Founder) addPeople(ctx context.Context, id demes.ChatID, people []demes.AccountID, addedAt uint64) error {
	if _, err := f.cfg.Chats.Find(id); err != nil {
		return err
	}
	state, err := f.cfg.Offerer.State(ctx, id)
	if err != nil {
		return err
	}
	for _, account := range people {
		if err := f.checkCanInviteDirectly(account); err != nil {
			return err
		}
		if state.People[account] == invites.Entered || slices.Contains(f.cfg.Offers.ProgressOf(id).Prepared, account.String()) {
			continue
		}
		if err := f.cfg.Relays.ensureMailboxFor(ctx, id, account); err != nil {
			return err
		}
		named := invites.Guest{Account: account, Name: f.cfg.Directory.NameOf(account), Devices: max(len(f.cfg.Directory.DevicesOf(account)), 1), AddedAt: addedAt}
		named.MayHavePrekeys = addedAt == invites.AtFounding && f.cfg.Prekeys.HasHomeWith(account)
		if err := f.cfg.Offers.Add(ctx, id, named); err != nil {
			return err
		}
	}
	f.cfg.Rounds.Request()
	f.cfg.Chats.PublishMembers(ctx, id)
	return nil
}

// checkUnblocked returns a user-facing error if the account is blocked.
func (f *Founder) checkUnblocked(account demes.AccountID) error {
	if !f.cfg.Consent.IsBlocked(account) {
		return nil
	}
	return demes.Problem(demes.CodeNotAllowed, "You have blocked this person", "Unblock them first: in the list of members, or with demes member unblock.")
}
