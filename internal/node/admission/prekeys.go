package admission

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/invites"
	"github.com/demes-chat/demes/internal/node/prekey"
	"github.com/demes-chat/demes/internal/node/rounds"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/wire"
)

// PrekeysConfig holds the dependencies of Prekeys.
type PrekeysConfig struct {
	IsKeeper  bool
	Ring      *prekey.Ring
	Chats     *runner.Set
	Directory *directory.Directory
	Rounds    *rounds.Rounds
	Log       *slog.Logger
}

// Prekeys leaves this device's prekey at the servers of its home chats, and fetches those of other people.
type Prekeys struct {
	cfg PrekeysConfig
}

// NewPrekeys returns Prekeys with the given dependencies.
func NewPrekeys(cfg PrekeysConfig) *Prekeys { return &Prekeys{cfg: cfg} }

// homeServerOf returns the server of a home chat that the user has accepted, and that has no problem.
func homeServerOf(r *runner.Runner) (server demes.DeviceID, isHome bool) {
	s := r.Summary()
	at := slices.IndexFunc(s.Members, summary.Member.IsHomeServer)
	if at < 0 || !s.IsLive() || s.IsRequest || s.IsTroubled || r.IsStopped() {
		return server, false
	}
	return s.Members[at].Device, true
}

// Part returns the part that publishes the prekey in a chat.
func (p *Prekeys) Part(r *runner.Runner) runner.Part { return &prekeyPart{cfg: &p.cfg, r: r} }

type prekeyPart struct {
	runner.NoPart
	cfg *PrekeysConfig
	r   *runner.Runner

	server demes.DeviceID // zero: it is no home chat
	// settled is the prekey that the server has, while no offer waits in the chat's mailbox. Otherwise it is nil.
	settled atomic.Pointer[[]byte]
}

func (p *prekeyPart) Summarized(*chat.Chat) {
	if !p.cfg.IsKeeper {
		p.server, _ = homeServerOf(p.r)
	}
}

// Receive starts a round, in which an offer may wait for the server's answer.
func (p *prekeyPart) Receive(_ *chat.Chat, _ demes.Now, _ demes.DeviceID, f *wire.Frame) (isTaken bool) {
	if len(f.GetPrekeys().GetDevices()) > 0 && !p.cfg.IsKeeper {
		p.cfg.Rounds.Request()
	}
	return false
}

func (p *prekeyPart) Applied(c *chat.Chat, now demes.Now, _ bool) {
	if p.server.IsZero() {
		return
	}
	letter := p.cfg.Ring.Current()
	isPublished := letter != nil && c.At(now).Prekeys().Publish(p.server, letter)
	if !isPublished || !c.Mailbox().IsRead() || c.Mailbox().Dispatches().HasUnhandled() {
		p.settled.Store(nil)
	} else if p.settled.Swap(&letter) == nil {
		p.cfg.Log.Info("the server has this device's prekey", "chat", p.r.ID.Short())
	}
}

// Review renews the prekey, and erases the secrets of earlier ones. Call it after the mailed offers are handled.
func (p *Prekeys) Review(context.Context) {
	homes := slices.DeleteFunc(slices.Clone(p.cfg.Chats.All()), func(r *runner.Runner) bool {
		_, isHome := homeServerOf(r)
		return !isHome || p.cfg.IsKeeper
	})
	if err := p.review(homes); err != nil {
		p.cfg.Log.Warn("the prekey is not renewed", "err", err)
	}
}

func (p *Prekeys) review(homes []*runner.Runner) error {
	if len(homes) == 0 {
		return p.cfg.Ring.Prune(nil)
	}
	isNew, err := p.cfg.Ring.Renew()
	if isNew || err != nil {
		p.cfg.Chats.WakeAll()
		return err
	}
	current := p.cfg.Ring.Current()
	isUnsettled := func(r *runner.Runner) bool {
		settled := r.Part[*prekeyPart]().settled.Load()
		return settled == nil || !slices.Equal(*settled, current)
	}
	if slices.ContainsFunc(homes, isUnsettled) {
		return nil
	}
	return p.cfg.Ring.Prune(current)
}

// homeOf returns the oldest home chat with a person, its server, and the person's devices there. r is nil if there is none.
func (p *Prekeys) homeOf(person demes.AccountID) (r *runner.Runner, server demes.DeviceID, devices []demes.DeviceID) {
	for _, r := range p.cfg.Chats.All() {
		server, isHome := homeServerOf(r)
		var devices []demes.DeviceID
		for m := range r.Summary().People {
			if m.Account == person && !m.IsLeaving && !m.IsBeingRemoved {
				devices = append(devices, m.Device)
			}
		}
		if isHome && len(devices) > 0 && len(p.cfg.Directory.MailReaders(r)) > 0 {
			return r, server, devices
		}
	}
	return nil, server, nil
}

// HasHomeWith reports whether a server may have a person's prekeys.
func (p *Prekeys) HasHomeWith(person demes.AccountID) bool {
	r, _, _ := p.homeOf(person)
	return r != nil
}

// Fetch asks for a person's prekeys. It does not wait for a server without a link if the person has one.
func (p *Prekeys) Fetch(ctx context.Context, person demes.AccountID) (found invites.Prekeys, isAnswered bool) {
	r, server, devices := p.homeOf(person)
	if r == nil {
		return found, true
	}
	isOnline := len(p.cfg.Directory.OnlineDevicesOf(person)) > 0
	result := make(chan invites.Prekeys, 1)
	_ = r.Mutate(ctx, func(c *chat.Chat, now demes.Now) error { // the next call retries
		letters, isAnswered := c.At(now).Prekeys().Fetch(server, devices)
		if isAnswered || isOnline && !c.Peers().IsConnected(server) {
			result <- invites.Prekeys{Letters: letters, IsComplete: len(letters) == len(devices)}
		}
		return nil
	})
	if len(result) == 0 {
		return found, false
	}
	return <-result, true
}
