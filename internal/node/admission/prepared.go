package admission

import (
	"context"
	"log/slog"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/ops"
	"github.com/demes-chat/demes/internal/node/prepared"
	"github.com/demes-chat/demes/internal/node/rounds"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// PreparerConfig holds the dependencies of a Preparer.
type PreparerConfig struct {
	Me          *profile.Profile
	IsKeeper    bool
	IsCopy      bool // the profile is an old copy
	Consent     *profile.Consent
	Revocations *profile.Revocations
	Store       journal.Store
	Chats       *runner.Set
	Directory   *directory.Directory
	Joins       func() *join.Joins // returns nil while the node is opening
	ChatConfig  func() session.Config
	Addresses   func() []string // that this device advertises
	Now         func() demes.Now
	Log         *slog.Logger
}

// Preparer runs both sides of the prepared chats. It implements prepared.Chats.
type Preparer struct {
	cfg      PreparerConfig
	stock    *prepared.Stock
	requests *prepared.Requests
	lists    rounds.Queue[*wire.Prepared]
	answers  rounds.Queue[*wire.PreparedJoin]
}

// OpenPreparer loads the prepared chats, and this device's requests for those of others.
func OpenPreparer(cfg PreparerConfig) (p *Preparer, err error) {
	p = &Preparer{cfg: cfg}
	both := prepared.Config{
		Store: p.cfg.Store, Chats: p, Self: p.cfg.Me.Device, IsCopy: p.cfg.IsCopy, IsBlocked: p.cfg.Consent.IsBlocked,
		Revoked: p.countRevokedOfOthers, Now: p.cfg.Now, Log: p.cfg.Log,
	}
	if p.stock, err = prepared.OpenStock(both); err != nil {
		return nil, err
	}
	p.requests, err = prepared.OpenRequests(both)
	return p, err
}

// Requests returns this device's requests for the prepared chats of others.
func (p *Preparer) Requests() *prepared.Requests { return p.requests }

// QueueList queues the mailed list of another device's prepared chats.
func (p *Preparer) QueueList(from demes.DeviceID, list *wire.Prepared) {
	p.lists.Add(from, list, join.MaxBrought)
}

// QueueAnswer queues a mailed request for a prepared chat of this device.
func (p *Preparer) QueueAnswer(from demes.DeviceID, answer *wire.PreparedJoin) {
	p.answers.Add(from, answer, join.MaxBrought)
}

// Homes omits a chat with a problem, such as that this device is an old copy.
func (p *Preparer) Homes() (homes []prepared.Home) {
	for _, r := range p.cfg.Chats.All() {
		s := r.Summary()
		isHealthy := !s.IsTroubled && !r.IsStopped()
		if s.IsRequest || !isHealthy || !slices.ContainsFunc(s.Members, summary.Member.IsHomeServer) {
			continue
		}
		readers := p.cfg.Directory.MailReaders(r)
		home := prepared.Home{Chat: r.ID, Others: map[demes.DeviceID]demes.AccountID{}}
		for _, m := range s.Members {
			_, isReader := readers[m.Device]
			if isReader && m.Account != p.cfg.Me.Account && !m.IsBeingRemoved {
				home.Others[m.Device] = m.Account
			}
		}
		if len(readers) > 0 && len(readers) <= prepared.MaxDevices+1 {
			homes = append(homes, home)
		}
	}
	return homes
}

func (p *Preparer) countRevokedOfOthers() (count int) {
	for who := range p.cfg.Revocations.Devices() {
		if who.Account != p.cfg.Me.Account {
			count++
		}
	}
	return count
}

func (p *Preparer) Has(id demes.ChatID) bool {
	return p.cfg.Chats.Runner(id) != nil || p.cfg.Chats.IsDeleted(id) || p.cfg.Joins().IsJoining(id)
}

func (p *Preparer) Prepare(isGroup bool) (chat.Founding, error) {
	title := ""
	if isGroup {
		title = chat.UntitledGroup
	}
	return chat.Prepare(p.cfg.ChatConfig(), p.cfg.Now(), title, p.cfg.Me.Name(), ops.RandomNonce(), p.cfg.Addresses())
}

func (p *Preparer) Ask(link *wire.Link) (letter, secrets []byte, err error) {
	return p.cfg.Joins().AskInAdvance(link)
}

func (p *Preparer) Mail(ctx context.Context, id demes.ChatID, do func(*dispatch.Queue)) {
	p.cfg.Directory.InMailbox(ctx, id, do)
}

// Review handles the frames about prepared chats that have arrived, and sends those that are due.
func (p *Preparer) Review(ctx context.Context) {
	if p.cfg.IsKeeper {
		return
	}
	p.lists.Handle(p.cfg.Log, func(from demes.DeviceID, list *wire.Prepared) error {
		p.requests.Step(from, list)
		return nil
	})
	p.answers.Handle(p.cfg.Log, func(from demes.DeviceID, answer *wire.PreparedJoin) error {
		p.stock.Step(from, answer)
		return nil
	})
	p.requests.Review(ctx)
	p.stock.Review(ctx)
}
