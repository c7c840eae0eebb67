package admission

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/summary"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/node/directory"
	"github.com/demes-chat/demes/internal/node/links"
	"github.com/demes-chat/demes/internal/node/runner"
	"github.com/demes-chat/demes/internal/wire"
)

// RelayChooserConfig holds the dependencies of a RelayChooser.
type RelayChooserConfig struct {
	Chats     *runner.Set
	Directory *directory.Directory
	Links     *links.Table
	Mail      *courier.Mailboxes
	Addresses func() []string // that this device advertises
}

// RelayChooser gives a chat the relays of another, so that its invitees can join by mail.
type RelayChooser struct {
	cfg RelayChooserConfig
}

// NewRelayChooser returns a RelayChooser with the given dependencies.
func NewRelayChooser(cfg RelayChooserConfig) *RelayChooser { return &RelayChooser{cfg: cfg} }

var errNeedsMailbox = demes.Problem(demes.CodeUnreachable, "Somebody who uses a browser can join only through a mailbox",
	"Turn on the mailbox in this chat and on this device, and add them again.")

// inheritMailbox gives a chat the relays and spares of a chat that the user shares with an invitee, so that people
// who are never online together can join and write. It does nothing if there is no such chat, or no consent.
func (rc *RelayChooser) inheritMailbox(ctx context.Context, id demes.ChatID, people []demes.AccountID) error {
	for _, account := range people {
		carriers := rc.cfg.Directory.CarriersTo(account)
		if devices := demes.SortedDevices(carriers); len(devices) > 0 {
			return rc.inheritFrom(ctx, id, carriers[devices[0]])
		}
	}
	return nil
}

// inheritFrom gives a chat the relays and spares of another, unless it has some.
func (rc *RelayChooser) inheritFrom(ctx context.Context, id, other demes.ChatID) error {
	relays, spares := rc.cfg.Mail.RelaysToInherit(other)
	return rc.cfg.Chats.Mutate(ctx, id, func(c *chat.Chat, now demes.Now) error {
		if len(courier.Chosen(c)) > 0 {
			return nil
		}
		return c.At(now).Mailbox().Boxes().SetRelays(relays, spares...)
	})
}

// mailboxStatus is what decides whether adding a person turns on a chat's mailbox.
type mailboxStatus struct{ isOn, wasOn, mayChange bool }

// ensureMailboxFor turns on a chat's mailbox for an invitee who cannot join over a link now, unless somebody has turned it off.
// It returns an error if the invitee could never join.
func (rc *RelayChooser) ensureMailboxFor(ctx context.Context, id demes.ChatID, account demes.AccountID) error {
	if rc.canJoinByLink(account) {
		return nil
	}
	status, err := rc.cfg.Chats.Read(ctx, id, func(_ *runner.Runner, c *chat.Chat) (mailboxStatus, error) {
		return mailboxStatus{isOn: rc.cfg.Mail.MayUse(courier.Chosen(c)), wasOn: c.Mailbox().Boxes().Version() > 0, mayChange: c.Mailbox().Boxes().MaySetRelays()}, nil
	})
	if err != nil || status.isOn {
		return err
	}
	mayTurnOn := status.mayChange && !status.wasOn
	if mayTurnOn && len(rc.cfg.Directory.CarriersTo(account)) > 0 {
		return rc.inheritMailbox(ctx, id, []demes.AccountID{account})
	}
	if rc.usesOnlyBrowsers(account) {
		return errNeedsMailbox
	}
	return nil
}

// canJoinByLink reports whether a person has an installed device online that could dial this one. A browser joins only
// by mail, and has no address.
func (rc *RelayChooser) canJoinByLink(account demes.AccountID) bool {
	isLinked := func(d summary.Member) bool { return !d.IsBrowser && rc.cfg.Links.IsUp(d.Device) }
	return !wire.IsBrowser(rc.cfg.Addresses()) && slices.ContainsFunc(rc.cfg.Directory.SharedDevices(account), isLinked)
}

// usesOnlyBrowsers reports whether all known devices of a person run in a browser.
func (rc *RelayChooser) usesOnlyBrowsers(account demes.AccountID) bool {
	all := rc.cfg.Directory.SharedDevices(account)
	return len(all) > 0 && !slices.ContainsFunc(all, func(d summary.Member) bool { return !d.IsBrowser })
}
