package account

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/join"
	"github.com/demes-chat/demes/internal/node/rounds"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/platform/timing"
	"github.com/demes-chat/demes/internal/profile"
	"github.com/demes-chat/demes/internal/wire"
)

// reofferInterval is the time after which a vacancy is offered again to a device that has not joined yet.
const reofferInterval = time.Minute

// VacanciesConfig holds the dependencies of a Vacancies.
type VacanciesConfig struct {
	Me          *profile.Profile
	Consent     *profile.Consent
	Revocations *profile.Revocations
	Returns     *profile.Returns
	Chats       *runner.Set
	Directory   *directory.Directory
	Network     Network
	Joins       func() *join.Joins // returns nil while the node is opening
	Addresses   func() []string    // that this device advertises
	Now         func() demes.Now
	Log         *slog.Logger
}

// Vacancies offers the seat of a revoked device to its person's other devices, and takes such offers.
type Vacancies struct {
	cfg    VacanciesConfig
	mailed rounds.Queue[*wire.AddedChat]

	sent timing.Repeats // when each offer was last sent; only OfferVacancies uses it
	// Only MailVacancies uses these.
	queued map[vacancy]demes.ChatID // the chat in whose mailbox each offer is queued
	seen   map[vacancy]demes.ChatID // in the last round
}

// NewVacancies returns a Vacancies with the given dependencies.
func NewVacancies(cfg VacanciesConfig) *Vacancies { return &Vacancies{cfg: cfg} }

// A person who has revoked a device may not know all of its chats: the 24 words bring none. So the members of
// such a chat offer the revoked device's place to the person's other devices (spec/members.md#revocations).

// OfferVacancies keeps other people from losing a chat when one of their devices is revoked. For each such
// "vacancy" in a chat, it prompts the owner's other online devices to join as a replacement.
func (vs *Vacancies) OfferVacancies(ctx context.Context) {
	if len(vs.cfg.Revocations.Devices()) == 0 {
		return
	}
	for _, r := range vs.cfg.Chats.All() {
		s := r.Summary()
		for _, account := range s.Vacant {
			for _, device := range vs.cfg.Directory.OnlineDevicesOf(account) {
				if !s.Lists(device) && account != vs.cfg.Me.Account {
					vs.offerVacancy(ctx, r, wire.AccountDevice{Account: account, Device: device})
				}
			}
		}
	}
}

// offerVacancy prompts a device to join r's chat as the replacement for a revoked device of the same account. It
// skips a device that was prompted recently.
func (vs *Vacancies) offerVacancy(ctx context.Context, r *runner.Runner, to wire.AccountDevice) {
	name := r.ID.String() + " " + to.Device.String()
	if !vs.sent.IsDue(name, vs.cfg.Now().Mono, reofferInterval, vs.cfg.Directory.SleepCheck(to.Device)) {
		return
	}
	vs.sent.Sent(name, vs.cfg.Now().Mono)
	offer, err := r.Query(ctx, nil, func(c *chat.Chat) (*wire.AddedChat, error) { return vs.vacancyFor(r, c, to), nil })
	if err == nil && offer != nil {
		// If the request is lost, the offer is repeated.
		_, _, _ = vs.cfg.Network.Join(ctx, wire.Target{Device: to.Device[:]}, wire.Marshal(&wire.JoinAsk{Vacancy: offer}))
	}
}

// vacancyFor returns the chat's id, title and members to contact, so that the given device can join in place of a
// revoked device of its account. It returns nil if the place cannot be offered.
func (vs *Vacancies) vacancyFor(r *runner.Runner, c *chat.Chat, to wire.AccountDevice) *wire.AddedChat {
	// The given device must be neither an ex-member nor revoked, and the local device must still be a member.
	if _, was := c.Facts().State().Gone[to.Device]; was || c.Facts().Gone() || c.Roster().HasRevoked(to) {
		return nil
	}
	view := c.View()
	offer := &wire.AddedChat{Chat: r.ID[:], Suite: uint32(c.Facts().State().Suite), Title: view.Title, Contacts: directory.Contacts(c, vs.cfg.Addresses(), directory.MaxLinkContacts)}
	if relays := c.Mailbox().Boxes().Relays(); len(relays) > 0 {
		offer.Relays, offer.ReturnKey = relays, wire.ReturnKey(c.Facts().Found())
	}
	if server := c.PushMemos().Pusher(); !server.IsZero() {
		offer.Server = server[:]
	}
	var others []demes.PersonView
	for _, one := range offer.Contacts {
		m := c.Facts().State().Members[wire.Device(one.GetDevice())]
		one.Account = m.Cert.GetAccount()
		if m.Account == to.Account {
			continue
		}
		one.Name = m.Name
		if person := (demes.PersonView{Account: m.Account.String(), Name: m.Name}); !slices.Contains(others, person) {
			others = append(others, person)
		}
	}
	if view.Untitled {
		offer.Title = demes.NamesTitle(others)
	}
	return offer
}

// HandleVacancy starts joining a chat when a peer reports a "vacancy": one of the user's devices was a member and
// has been revoked, so this device may replace it.
func (vs *Vacancies) HandleVacancy(from demes.DeviceID, offer *wire.AddedChat) error {
	// The peer must share another chat with this device. It cannot trick the user into a new chat, because the join
	// succeeds only if the revoked device was a member.
	joins := vs.cfg.Joins()
	sender, known := vs.cfg.Directory.AccountOf(from)
	id := demes.ChatID(wire.HashOf(offer.GetChat()))
	mayAccept := known && vs.cfg.Directory.MayBringChats(sender) && joins != nil && vs.hasRevokedOwn()
	if !mayAccept || vs.cfg.Chats.Runner(id) != nil || vs.cfg.Chats.IsDeleted(id) {
		return join.ErrPromptRefused
	}
	waiting, err := vs.cfg.Returns.All()
	if err != nil {
		return err
	}
	waiting = slices.DeleteFunc(waiting, func(r profile.Return) bool { return !r.Offered })
	if len(waiting) >= join.MaxBrought || vs.cfg.Chats.CheckCanAdd() != nil {
		return join.ErrPromptTooEarly
	}
	one := profile.NewReturn(offer)
	one.Offered = true
	if vs.cfg.Consent.IsBlocked(sender) { // its relays would see this device's address
		one.Relays = nil
	}
	if err := joins.Return(one); err != nil {
		vs.cfg.Log.Warn("a chat of a revoked device cannot be joined", "err", err)
		return err
	}
	return nil
}

// hasRevokedOwn reports whether this account has revoked a device.
func (vs *Vacancies) hasRevokedOwn() bool {
	for who := range vs.cfg.Revocations.Devices() {
		if who.Account == vs.cfg.Me.Account {
			return true
		}
	}
	return false
}
