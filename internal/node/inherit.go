package node

import (
	"context"
	"slices"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/wire"
)

var errNeedsMailbox = demes.Problem(demes.CodeUnreachable, "Somebody who uses a browser can join only through a mailbox",
	"Turn on the mailbox in this chat and on this device, and add them again.")

// inheritMailbox gives a chat the relays and spares of a chat that the user shares with an invitee, so that people
// who are never online together can join and write. It does nothing if there is no such chat, or no consent.
func (cs *chats) inheritMailbox(ctx context.Context, id demes.ChatID, people []demes.AccountID) error {
	for _, account := range people {
		carriers := cs.carriersTo(account)
		if devices := demes.SortedDevices(carriers); len(devices) > 0 {
			return cs.inheritFrom(ctx, id, carriers[devices[0]])
		}
	}
	return nil
}

// inheritFrom gives a chat the relays and spares of another, unless it has some.
func (cs *chats) inheritFrom(ctx context.Context, id, other demes.ChatID) error {
	relays, spares := cs.mail.RelaysToInherit(other)
	return cs.mutate(ctx, id, func(c *chat.Chat, now demes.Now) error {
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
func (cs *chats) ensureMailboxFor(ctx context.Context, id demes.ChatID, account demes.AccountID) error {
	if cs.canJoinByLink(account) {
		return nil
	}
	status, err := readChat(ctx, cs, id, func(_ *runner, c *chat.Chat) (mailboxStatus, error) {
		return mailboxStatus{isOn: cs.mail.MayUse(courier.Chosen(c)), wasOn: c.Mailbox().Boxes().Version() > 0, mayChange: c.Mailbox().Boxes().MaySetRelays()}, nil
	})
	if err != nil || status.isOn {
		return err
	}
	mayTurnOn := status.mayChange && !status.wasOn
	if mayTurnOn && len(cs.carriersTo(account)) > 0 {
		return cs.inheritMailbox(ctx, id, []demes.AccountID{account})
	}
	if cs.usesOnlyBrowsers(account) {
		return errNeedsMailbox
	}
	return nil
}

// canJoinByLink reports whether a person has an installed device online that could dial this one. A browser joins only
// by mail, and has no address.
func (cs *chats) canJoinByLink(account demes.AccountID) bool {
	isLinked := func(d memberDevice) bool { return !d.isBrowser && cs.links.IsUp(d.id) }
	return !wire.IsBrowser(cs.addresses()) && slices.ContainsFunc(slices.Collect(cs.sharedDevices(account)), isLinked)
}

// usesOnlyBrowsers reports whether all known devices of a person run in a browser.
func (cs *chats) usesOnlyBrowsers(account demes.AccountID) bool {
	all := slices.Collect(cs.sharedDevices(account))
	return len(all) > 0 && !slices.ContainsFunc(all, func(d memberDevice) bool { return !d.isBrowser })
}
